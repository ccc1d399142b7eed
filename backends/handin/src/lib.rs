//! Handed-in work: which of its files count, and when it came. One run needs this as much as a
//! class does. The crate is internal; `classroom` exports what is public of it.
//!
//! | module | what |
//! | --- | --- |
//! | [`clutter`] | the files that are nobody's work |
//! | [`folders`] | bounded walks through folders |
//! | [`files`] | names of folders, and text as people save it |
//! | `found` | a folder with a submission, or the reason why it has none |
//! | [`time`] | dates and times as people write them |
//! | [`autograder`] | the times that Gradescope gives an autograder |
//! | [`lateness`] | how late work is, and what that costs |
//! | `points` | a number of points |
//! | `error` | why work cannot be read |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "work is read outside every world"
)]
#![allow(clippy::missing_errors_doc, reason = "`Error` says when each of its kinds occurs")]

pub mod autograder;
pub mod clutter;
mod error;
pub mod files;
pub mod folders;
mod found;
pub mod lateness;
mod points;
pub mod time;

pub use error::{Error, Result};
pub use found::{Found, Gradable, NoPackage};
pub use points::Points;
