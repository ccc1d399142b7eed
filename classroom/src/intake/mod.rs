//! From what students handed in to submissions.
//!
//! ```text
//! download ─► uploads, one for each student or group ─► unpacked ─► submissions
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | [`download`] | a class as its platform delivers it, sorted into uploads |
//! | `items` | the files and folders at its top |
//! | `file_names` | Canvas's and Moodle's names for files |
//! | [`pattern`] | any other platform's names for files |
//! | `gradescope` | the metadata of Gradescope's export |
//! | [`autograder`] | the times that Gradescope gives an autograder |
//! | [`upload`] | the submission that counts in one upload |
//! | `content` | a hash of its files |
//! | `search` | all candidates for it |
//! | `untested` | all else that could be work |
//! | `versions` | other versions of tested files, and the package with them |
//! | `kind` | what a file is, by its content |
//! | `origin` | the numbers under which feedback on them goes back |
//! | `choice` | the questions that they raise |
//! | [`finder`] | the caller's part: what a submission is |
//! | [`clutter`] | the files that are nobody's work |
//! | [`folders`] | bounded walks through folders |
//! | [`repository`] | the commits of a student's repository |
//! | [`archive`] | the entries of zip and tar files |
//! | `extract` | those entries on the disk, within limits |
//! | [`workspace`] | the folder for all that is unpacked |
//! | [`edits`] | what a person has changed there |

pub mod archive;
mod choice;
pub(crate) mod content;
pub mod download;
pub mod edits;
mod extract;
mod file_names;
pub mod finder;
mod gradescope;
mod items;
mod kind;
mod origin;
pub mod pattern;
pub mod repository;
mod search;
mod untested;
pub mod upload;
mod versions;
pub mod workspace;

pub use file_names::without_copy_number;
pub use handin::{autograder, clutter, folders};
