//! The documentation leads where it says, and repeats the code word for word.
//!
//! | module | what |
//! | --- | --- |
//! | `files` | the pages of this repository |
//! | `links` | links and anchors, and the table of contents |
//! | `manifests` | which libraries have unit tests and doctests |
//! | `repeated` | the parts of pages that the code writes |
//! | `settings` | the keys of `grader.toml`, in such a part |

#![allow(clippy::disallowed_methods, reason = "it reads files")]

mod files;
mod links;
mod manifests;
mod repeated;
mod settings;
