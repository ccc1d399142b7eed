//! Generates the files that a course gives to students, and processes the work that students
//! submit. This crate is part of the `grader` command and is not a public interface.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`scaffold`] | generates starters, and the files that set up the toolkit on other machines |
//! | [`intake`] | finds the submissions in an upload that `class-import-export` has unpacked |
//! | [`workers`] | grades many submissions concurrently on one machine |
//! | [`grading_time`] | estimates how long an autograder takes for a correct solution |
//! | [`proof`] | checks a course's tests by grading its reference solution and its starter |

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

pub mod grading_time;
pub mod intake;
pub mod proof;
pub mod scaffold;
pub mod workers;

use grader_base::{exit, files, machine, signals, terminal};
use grader_core::{
    build, cli, embedded, grading, lab, language, package, plan, progress, session, settings,
};
use reports::suggest;
