//! A whole class: every submission read, run and reported on, several at once.
//!
//! ```text
//! download ─► record ─► books ─► decide ─► publish ─► summary, exports
//!               ▲         ▲        │
//!               │         └─ runs ◄┤  work without a result
//!               └──────────────────┘  commits and versions that were not read yet
//! ```
//!
//! `grader-intake` reads and `grader-ledger` decides. This crate keeps the ledger on the disk, and
//! does what a decision needs. A result's reports are on the disk before its line in the journal
//! is, so whatever ends a call, the next one goes on where it stopped.
//!
//! This crate is a part of the command `grader`, and no public interface. A module uses only those
//! above it in this table.
//!
//! | module | what |
//! | --- | --- |
//! | [`folders`], [`lock`] | the grades folder, and the right to write to it |
//! | [`journal`] | the results, and the row that was written last for each student |
//! | [`copies`], [`results`] | the files of each hand-in, and the reports on each result |
//! | [`plan`] | flags, environment and settings, resolved |
//! | [`books`] | the ledger, the answers and the facts, on the disk |
//! | [`record`] | uploads and commits as hand-ins in the ledger |
//! | [`grace`], [`policy`] | the days that earlier labs used, and all else about each student |
//! | [`rulings`], [`upgrade`] | answers as rulings, and the classes of earlier versions |
//! | [`checks`] | mistakes of the instructor for which a call is refused |
//! | [`naming`], [`repairs`] | the rows that flags name, and the instructor's edits of uploads |
//! | [`class`] | a class that is read, with its decision |
//! | [`choice`] | the rows that one call grades |
//! | [`examiner`], [`grade`], [`progress`] | builds and runs of one work |
//! | [`pages`], [`places`], [`writer`] | the reports on one row |
//! | [`publish`], [`merge`] | rows from grades, and results from other machines |
//! | [`questions`], [`summary`], [`export`], [`feedback`] | what is written for the whole class |
//! | [`withdrawal`], [`runs`] | the results that must go, and the runs that a decision needs |
//! | [`overview`], [`call`] | one call, in order |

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

mod books;
pub mod call;
mod checks;
mod choice;
pub mod class;
mod copies;
pub mod examiner;
pub mod export;
mod feedback;
pub mod folders;
mod grace;
mod grade;
pub mod journal;
pub mod lock;
mod merge;
mod naming;
mod overview;
mod pages;
mod places;
pub mod plan;
mod policy;
mod progress;
mod publish;
mod questions;
mod record;
mod repairs;
mod results;
mod rulings;
mod runs;
pub mod summary;
mod upgrade;
mod withdrawal;
mod writer;

#[cfg(test)]
mod histories;
#[cfg(test)]
mod roster_tests;
#[cfg(test)]
mod terms;

use backend::{exit, files, machine, signals, terminal};
use grader_core::{build, cli, grading, session, settings};
use grader_course::{intake, proof, workers};
use reports::suggest;

/// Makes a pipe with a name, which nobody writes to.
#[cfg(test)]
fn make_pipe(path: &std::path::Path) {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let mode = Mode::RUSR | Mode::WUSR;
    mknodat(CWD, path, FileType::Fifo, mode, 0).expect("a pipe");
}
