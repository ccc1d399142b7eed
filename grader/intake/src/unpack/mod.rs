//! Archives, and the folder into which they are unpacked.
//!
//! | module | what |
//! | --- | --- |
//! | `kind` | what a file is, by its content |
//! | [`content`] | a hash of files |
//! | [`archive`] | the entries of zip and tar files |
//! | `extract` | those entries on the disk, within limits |
//! | [`edits`] | what a person has changed in an unpacked folder |
//! | [`workspace`] | the folder for all that is unpacked |

pub mod archive;
pub mod content;
pub mod edits;
pub(crate) mod extract;
pub(crate) mod kind;
pub mod workspace;
