//! What a course hands out, and what it gets back. This crate is a part of the command `grader`,
//! and no public interface.
//!
//! | module | what |
//! | --- | --- |
//! | [`scaffold`] | starters, and the files for other machines |
//! | [`intake`] | the submissions in what a student handed in; `grader-intake` reads the rest |
//! | [`workers`] | many submissions at a time on one machine |
//! | [`proof`] | a course's reference and starter, graded before any student is |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the grader lives outside every world"
)]
#![allow(
    missing_docs,
    clippy::missing_errors_doc,
    clippy::return_self_not_must_use,
    rustdoc::private_intra_doc_links,
    reason = "only the command uses this crate"
)]

pub mod intake;
pub mod proof;
pub mod scaffold;
pub mod workers;

use backend::{exit, files, machine, signals, terminal};
use grader_core::{build, cli, grading, lab, language, package, plan, session, settings};
use reports::suggest;
