//! The students of a class, and the uploads of each. No upload is opened for this.
//!
//! | module | what |
//! | --- | --- |
//! | `matching` | the line of the list for each upload, as far as ids and names say it |
//! | `owners` | questions about the uploads and students that are left |
//! | `enrolment` | the members and their accounts, while they are found |
//! | `by_names`, `by_paths` | the members of a class by a list without and with paths |
//! | `read` | all of that for a download |
//! | [`leavers`] | students who are no longer on the list |

mod by_names;
mod by_paths;
mod enrolment;
pub mod leavers;
mod matching;
mod owners;
mod read;

pub use enrolment::{ABSENT, Inbox, Roster};
pub use read::{RosterReader, UNPACKED};
