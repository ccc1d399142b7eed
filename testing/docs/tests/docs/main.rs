//! Tests that the links in the documentation are valid, and that its generated sections match the
//! code.
//!
//! | module | purpose |
//! | --- | --- |
//! | `counts` | generates the sections that count the tests and the solutions of the corpus |
//! | `files` | finds the Markdown files of this repository |
//! | `layout` | checks the folder, the name and the dependencies of each crate |
//! | `libraries` | checks the programs in the READMEs of `raft` and `labrpc` |
//! | `links` | checks links, anchors and the table of contents |
//! | `manifests` | checks that manifests declare which libraries have unit tests and doctests |
//! | `repeated` | checks the sections of pages that are generated from the code |
//! | `settings` | generates the sections that list the settings and the limits of a run |

#![allow(clippy::disallowed_methods, reason = "it reads files")]

mod counts;
mod files;
mod layout;
mod libraries;
mod links;
mod manifests;
mod repeated;
mod settings;
