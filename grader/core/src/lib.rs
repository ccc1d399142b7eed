//! From flags to a report on one submission. This crate is a part of the command `grader`, and no
//! public interface. It depends on nothing that is there for classes.
//!
//! ```text
//! flags ─► plan      which submission, suites, tests, seeds, clock, limits
//!       ─► build     a harness with the submission inside; its catalogue of tests
//!       ─► session   one process per run, some at a time; events as they happen
//!       ─► report    what was found, for people and as JSON
//! ```
//!
//! | module | what |
//! | --- | --- |
//! | [`cli`] | raw flags and how their values are written |
//! | [`settings`] | `grader.toml` |
//! | [`plan`] | both, resolved |
//! | [`build`] | from a submission to a harness |
//! | [`grading`] | one submission, from its harness to its report |
//! | [`session`] | its runs: queue, workers, events, progress, logs |
//! | [`explore`] | drawn scenarios, what they find, and how that is made smaller |
//! | [`lab`] | the labs, and the files, crates and suites of each |
//! | [`language`] | the languages of packages that are not in Rust |
//! | [`history`] | past sessions, kept on this machine |
//! | [`outputs`] | where reports go, format by format |
//! | [`package`] | a submission's package |
//! | [`trace`] | the trace of a run, and what happened in it |
//!
//! Errors, the terminal and the checks of the machine are in the crate [`backend`].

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

pub mod build;
pub mod cli;
pub mod explore;
pub mod grading;
pub mod history;
pub mod lab;
pub mod language;
pub mod outputs;
pub mod package;
pub mod plan;
pub mod session;
pub mod settings;
pub mod trace;

use backend::{exit, files, machine, process, signals, terminal};
use reports::suggest;
