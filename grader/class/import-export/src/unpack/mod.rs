//! Reads archives, and manages the folder into which they are unpacked.
//!
//! | module | purpose |
//! | --- | --- |
//! | `kind` | detects the type of a file from its content |
//! | [`content`] | hashes files and folders |
//! | `refusal` | describes why an archive cannot be read |
//! | [`archive`] | reads the entries of zip and tar files |
//! | `extract` | writes archive entries to disk, within size limits |
//! | `shared` | stores the toolkit's files once for a whole class |
//! | `slim` | removes the toolkit and build output from the archives inside a download |
//! | [`edits`] | detects manual changes in an unpacked folder |
//! | [`workspace`] | manages the folder that contains everything that is unpacked |

pub mod archive;
pub mod content;
pub mod edits;
pub(crate) mod extract;
pub(crate) mod kind;
pub(crate) mod refusal;
pub(crate) mod shared;
pub(crate) mod slim;
pub mod workspace;
