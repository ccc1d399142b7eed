//! Grades one submission, from parsing the command-line flags to writing the report.
//!
//! This crate is an internal part of the `grader` command and has no stable API. It does not depend
//! on the crates that grade whole classes.
//!
//! ```text
//! flags ─► plan      which submission, suites, tests, seeds, clock, limits
//!       ─► build     a harness with the submission inside; its catalogue of tests
//!       ─► session   one process per run, some at a time; events as they happen
//!       ─► report    what was found, for people and as JSON
//! ```
//!
//! | module | purpose |
//! | --- | --- |
//! | [`cli`] | defines the command-line flags and parses their values |
//! | [`settings`] | reads `grader.toml` |
//! | [`plan`] | combines the flags and the settings into a plan |
//! | [`build`] | builds the harness for a submission |
//! | [`grading`] | runs the tests of one submission and creates its report |
//! | [`session`] | executes the runs: queue, workers, events and logs |
//! | [`progress`] | draws the progress bars of a session |
//! | [`explore`] | runs random scenarios and shrinks the failing scenarios |
//! | [`embedded`] | unpacks the toolkit's sources, which the executable contains |
//! | [`lab`] | describes each lab with its files, crates and suites |
//! | [`language`] | describes the supported languages other than Rust |
//! | [`history`] | stores past sessions on this machine |
//! | `memo` | stores the result of slow work until a file changes |
//! | [`outputs`] | writes the report in each requested format |
//! | [`package`] | identifies the Rust package of a submission |
//! | [`trace`] | reads the trace of a run |
//!
//! The [build cache](grader_base::cache), error types, terminal output and machine checks are in
//! the crate [`grader_base`].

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
pub mod embedded;
pub mod explore;
pub mod grading;
pub mod history;
pub mod lab;
pub mod language;
mod memo;
pub mod outputs;
pub mod package;
pub mod plan;
pub mod progress;
pub mod session;
pub mod settings;
pub mod trace;

use grader_base::{exit, files, machine, process, signals, terminal};
use reports::suggest;
use shared_features as _;
