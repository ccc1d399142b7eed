//! A whole class: every submission built, run and reported on, several at once.
//!
//! ```text
//! roster ─► journal: graded already? ─► workers: build ─► run ─► reports ─► journal
//!                                                                          └─► summary
//! ```
//!
//! The journal is the truth: an append-only file with a line for each submission that is done. A
//! submission's reports are on the disk before its line is, so whatever ends the command, and be it
//! the machine, the next one goes on where it stopped: nothing is graded twice and nothing is lost.
//!
//! The crate `classroom` reads the roster, and decides on lateness and exports. This crate is
//! a part of the command `grader`, and no public interface.
//!
//! | module | what |
//! | --- | --- |
//! | [`call`] | all of one call, in order |
//! | [`examiner`] | the part of it that builds and runs |
//! | [`overview`] | the lines that say how the class was read |
//! | [`state`] | the state of each before anything is graded |
//! | [`plan`] | the plan: flags, environment and settings file, resolved |
//! | [`journal`] | the journal of what is done |
//! | [`grades`] | its latest result for each submission |
//! | [`grade`] | one submission, from its folder to its row |
//! | [`writer`] | its points, and its reports |
//! | [`progress`] | the line that is shown for each when it is done |
//! | [`review`] | the questions that hold a row back |
//! | [`alternatives`] | grades for the work that other answers would let count |
//! | [`weighing`] | whether a question matters, by those grades |
//! | [`plausibility`] | those about the class as a whole |
//! | [`summary`] | the summary of the class so far |
//! | [`export`] | its grades for a platform |
//! | [`feedback`] | the students' pages for that platform |
//! | [`pages`] | the parts of a report that students see |
//! | [`places`] | paths that students do not see |
//! | [`recheck`] | zeros of earlier versions, which the machine may have caused |
//! | [`choice`] | which of them one call grades |
//! | [`merge`] | grades that are taken over from other machines and from partners |
//! | [`repairs`] | the instructor's edits, which count in place of uploads |
//! | [`take_over`] | the decisions that a regrading takes from an earlier grading |
//! | [`rescore`] | new points for what was graded before |
//! | [`upgrade`] | a class that another version of the grader began |
//! | [`folders`] | where the reports on each submission go |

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

pub(crate) mod alternatives;
pub mod call;
pub mod choice;
pub mod examiner;
pub mod export;
pub(crate) mod feedback;
pub mod folders;
pub mod grade;
pub mod grades;
pub mod journal;
pub mod merge;
pub(crate) mod overview;
pub mod pages;
pub mod places;
pub mod plan;
pub(crate) mod plausibility;
pub mod progress;
pub(crate) mod recheck;
pub(crate) mod repairs;
pub(crate) mod rescore;
pub mod review;
pub mod state;
pub mod summary;
pub(crate) mod take_over;
pub(crate) mod upgrade;
mod weighing;
pub mod writer;

#[cfg(test)]
mod histories;
#[cfg(test)]
mod roster_tests;

use backend::{exit, files, machine, signals, terminal};
use grader_core::plan::submission::Source;
use grader_core::{build, cli, grading, session, settings};
use grader_course::{intake, proof, workers};
use reports::suggest;

/// A submission that is to be graded.
pub type Entry = classroom::entry::Entry<Source>;
/// The submissions of a class.
pub(crate) type Roster = classroom::roster::Roster<Source>;

/// Makes a pipe with a name, which nobody writes to.
#[cfg(test)]
fn make_pipe(path: &std::path::Path) {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let mode = Mode::RUSR | Mode::WUSR;
    mknodat(CWD, path, FileType::Fifo, mode, 0).expect("a pipe");
}
