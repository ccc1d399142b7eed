//! Matches the students of a class with their uploads. This step does not unpack any upload.
//!
//! | module | purpose |
//! | --- | --- |
//! | `author`, `queries` | the uploader of a submission, and the IDs and names to look up |
//! | `matching` | finds the row of the student list for each upload, by IDs and names |
//! | `owners` | asks about the uploads and students that remain unmatched |
//! | `enrolment` | collects the students and their accounts during the matching |
//! | `by_names`, `by_paths` | enrol the students from a student list without paths or with paths |
//! | `read` | runs all these steps for a download |
//! | [`leavers`] | handles students who were removed from the student list |

mod author;
mod by_names;
mod by_paths;
mod enrolment;
pub mod leavers;
mod matching;
mod owners;
mod queries;
mod read;

pub use enrolment::{Inbox, NO_UPLOAD_MESSAGE, Roster};
pub(crate) use owners::MAX_TEAM_SIZE;
pub use read::{RosterReader, UNPACKED};
