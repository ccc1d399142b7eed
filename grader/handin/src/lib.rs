//! Determines which files of an upload belong to the submission. Both a single run and the grading
//! of a class use this crate. The crate is internal to the `grader` command.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`archives`] | recognizes archives by their file names |
//! | [`clutter`] | recognizes files that systems and tools generate |
//! | [`folders`] | walks folder trees, with limits on depth and size |
//! | [`files`] | creates safe folder names, and decodes text files |
//! | `found` | the result of searching a folder for a submission |
//! | `points` | a validated number of points |
//! | `error` | the error type of this crate |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "work is read outside every world"
)]
#![allow(clippy::missing_errors_doc, reason = "`Error` says when each of its kinds occurs")]

pub mod archives;
pub mod clutter;
mod error;
pub mod files;
pub mod folders;
mod found;
mod points;

pub use error::{Error, Result};
pub use found::{Found, Gradable, NoPackage};
pub use points::Points;
