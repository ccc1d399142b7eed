//! Implements `grader class`, which reads, tests and reports on all submissions of a class. Several
//! submissions are graded in parallel.
//!
//! ```text
//! download ─► record ─► state ─► decide ─► publish ─► summary, exports
//!               ▲         ▲        │
//!               │         └─ runs ◄┤  work without a result
//!               └──────────────────┘  commits and versions that were not read yet
//! ```
//!
//! `class-import-export` reads the uploads, and `class-ledger` computes the grades. This crate
//! stores the ledger on disk. It also reads and tests the submissions that `class-ledger` still
//! needs for a grade. The reports for a test result are written before the result is added to the
//! journal, so the next invocation can resume after any interruption.
//!
//! This crate is internal to the `grader` command and is not a public API. Each module uses only
//! the modules above it in this table.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`stored_keys`] | strings that graded classes contain, and that must never change |
//! | [`folders`], [`lock`] | the layout of the grades folder, and its lock |
//! | [`journal`] | the log of test results and of the rows written for each student |
//! | [`snapshot`], [`copies`] | selects and stores copies of submissions |
//! | [`removed_rows`], [`results`] | the reports for rows that are gone, and for each result |
//! | [`regrade`] | sets the test results aside for `--regrade` |
//! | [`input_paths`] | the remembered paths of the student list and other tables |
//! | [`plan`] | the resolved flags, environment variables and settings |
//! | [`state`], [`term`] | the stored ledger, answers and `facts.json`, and the earlier labs |
//! | [`canvas_files`] | the teams file, and Canvas's report on late assignments |
//! | [`other_folders`] | recognizes a download that another grades folder has graded |
//! | [`record`], [`restore`] | records uploads and commits in the ledger, and restores copies |
//! | [`earlier_rows`] | matches the students to their rows in an earlier lab |
//! | [`grace`], [`policy`] | grace days used in earlier labs, and the rules for each student |
//! | [`copied_exceptions`] | recognizes the exceptions of another lab |
//! | [`answers`] | applies the instructor's answers |
//! | [`checks`] | rejects likely mistakes of the instructor |
//! | [`row_lookup`], [`repairs`] | finds rows by name, and manages the instructor's edits |
//! | [`class`] | a loaded class, and its computed grades |
//! | [`rulings`] | applies `--use`, `--ignore` and `--withdraw` |
//! | [`point_changes`] | names the rows whose points have changed |
//! | [`graded_version`] | describes which upload or commit was graded |
//! | [`selection`] | selects the rows that one invocation grades |
//! | [`examiner`], [`grade`], [`progress`] | builds and tests one submission |
//! | [`student_view`], [`redaction`], [`writer`] | writes the reports for one row |
//! | [`publish`], [`merge`] | writes graded rows, and merges results from other machines |
//! | [`questions`], [`summary`], [`export`], [`feedback`] | output for the whole class |
//! | [`withdrawal`], [`runs`] | withdraws invalid results, and runs the missing tests |
//! | [`overview`], [`invocation`] | the steps of one invocation, in order |
//!
//! [`old_classes`] converts the classes that earlier versions stored. It is outside this order,
//! because each module that reads stored data calls it.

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

mod answers;
mod canvas_files;
mod checks;
pub mod class;
mod copied_exceptions;
mod copies;
mod earlier_rows;
pub mod examiner;
mod export;
mod feedback;
pub mod folders;
mod grace;
mod grade;
mod graded_version;
mod input_paths;
pub mod invocation;
pub mod journal;
mod lock;
mod merge;
mod old_classes;
mod other_folders;
mod overview;
pub mod plan;
mod point_changes;
mod policy;
mod progress;
mod publish;
mod questions;
mod record;
mod redaction;
mod regrade;
mod removed_rows;
mod repairs;
mod restore;
mod results;
mod row_lookup;
mod rulings;
mod runs;
mod selection;
mod snapshot;
mod state;
mod stored_keys;
mod student_view;
pub mod summary;
mod term;
mod withdrawal;
mod writer;

#[cfg(test)]
mod histories;
#[cfg(test)]
mod roster_tests;
#[cfg(test)]
mod simulation;
#[cfg(test)]
mod stored_key_tests;
#[cfg(test)]
mod terms;
#[cfg(test)]
mod tests;

use grader_base::{exit, files, machine, signals, terminal};
use grader_core::{build, cli, grading, session, settings};
use grader_course::{intake, proof, workers};
use reports::suggest;

/// Creates a named pipe (FIFO) at `path` that has no writer.
#[cfg(test)]
fn create_fifo(path: &std::path::Path) {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let mode = Mode::RUSR | Mode::WUSR;
    mknodat(CWD, path, FileType::Fifo, mode, 0).expect("a pipe");
}
