//! From what students handed in to submissions that can be built.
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
//! | `gradescope` | the metadata of Gradescope's export |
//! | [`upload`] | the submissions in one upload |
//! | [`repository`] | the commits of a student's repository |
//! | [`finder`] | the submissions in a folder |
//! | [`starter`] | starter packages, and single files laid over them |
//! | `archive` | the entries of zip and tar files |
//! | `extract` | those entries on the disk, within limits |
//! | [`workspace`] | the folder for all that is unpacked |
//! | `named` | the one submission that `-S` names |

pub(crate) mod archive;
pub(crate) mod download;
mod extract;
mod file_names;
pub(crate) mod finder;
mod gradescope;
mod items;
mod named;
pub(crate) mod repository;
pub(crate) mod starter;
pub(crate) mod upload;
pub(crate) mod workspace;

pub(crate) use named::source;
