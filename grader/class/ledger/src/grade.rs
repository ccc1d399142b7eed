//! The output of [`decide`](crate::decide()) for one row of the class summary.

use jiff::Timestamp;
use reports::class::{GraceDays, HandedIn, Question};

use crate::doubt::{Doubt, id_of};
use crate::hand_in::{Assumptions, HandInId, Work};
use crate::penalty::{Adjustment, When};
use crate::team::SharedWork;

/// The grade of one row, or the steps that are still needed to compute the grade.
#[derive(Clone, Debug, Default)]
pub struct Grade {
    /// The ID of the row in the class summary. This is the student's ID, or `<student>/<folder>` if
    /// the student has one row per package.
    pub row: String,
    /// The index of the student in `Policy::students`.
    pub student: usize,
    /// The final points. `None` while the graded work still has to be read or tested.
    pub points: Option<f64>,
    /// The work that is graded. `None` if nothing was submitted.
    pub counted: Option<Box<Counted>>,
    /// Notes for the reports, which say that the instructor chose or excluded a submission.
    pub ruling_notes: Vec<String>,
    pub adjustment: Adjustment,
    pub grace: Option<GraceDays>,
    /// The file reads and test runs that are still needed before the grade and its questions are
    /// final.
    pub needs: Vec<Need>,
    /// The unanswered questions. The grade is provisional while there are any.
    pub questions: Vec<Question>,
    /// All uncertain facts that came up while computing this grade, in order. Includes those that
    /// the instructor has answered.
    pub doubts: Vec<Doubt>,
    pub basis: Basis,
}

impl Grade {
    /// Returns the graded work, unless the student submitted nothing that can be tested.
    pub fn package(&self) -> Option<&Counted> {
        self.counted.as_deref().filter(|counted| counted.work.is_package())
    }

    pub fn has_package(&self) -> bool {
        self.package().is_some()
    }
}

/// The work that determines a grade.
#[derive(Clone, Debug, Default)]
pub struct Counted {
    pub hand_in: HandInId,
    /// The answers that were assumed when deciding which of the submitted files to use.
    pub assumptions: Assumptions,
    pub work: Work,
    pub when: When,
    /// The platform's metadata, with a note for each decision that the student should know about.
    pub handed_in: HandedIn,
    pub rule: Rule,
    /// Whether the instructor chose this work with `--use`. For a copy that the instructor has
    /// repaired, whether the instructor chose the original.
    pub is_chosen: bool,
    /// Explains why the current download has no testable upload from the student. `None` if the
    /// download has such an upload.
    pub why_gone: Option<String>,
    /// Applies to tests that failed in the simulation, but passed on the real clock or in a second
    /// attempt. If true, the original simulated runs of these tests are graded.
    pub overrules_real_clock: bool,
    /// Whether a run costs points if it passed the course's Go test, but violated safety.
    pub charges_unsafe_runs: bool,
}

/// The reason why a hand-in was selected for the grade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rule {
    Latest,
    Best,
    /// All of the student's solutions are too late for any points.
    OnlyLateWork,
    /// No hand-in contains a solution.
    #[default]
    NoSolution,
    Repair,
    /// The current download contains this submission instead of a later one, which an earlier
    /// download contained.
    CurrentDownload,
    /// The instructor chose the hand-in.
    Ruling,
    /// Another version of the grader chose the hand-in.
    Pinned,
}

/// Data that the caller must add to the ledger before it calls `decide` again.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// Read a commit of the current clone, and record it as a hand-in.
    Commit { account: String, commit: String, folder: String, branch: Option<String> },
    /// Read a submission's files again, assuming different answers about which files to use.
    Reading { hand_in: HandInId, assumptions: Assumptions },
    /// Test the work with this digest.
    Run { hand_in: HandInId, assumptions: Assumptions, digest: String },
}

/// The facts that a grade is based on. The ledger [records](crate::ledger::Ledger::record_basis)
/// them, so that a later invocation can detect a change.
#[derive(Clone, Debug, Default)]
pub struct Basis {
    /// New entries for [`Ledger::statements`](crate::ledger::Ledger::statements).
    pub(crate) statements: Vec<(String, String)>,
    /// New values for [`HandIn::stated_time`](crate::hand_in::HandIn::stated_time).
    pub(crate) stated_times: Vec<(HandInId, Option<Timestamp>)>,
    /// The grace days used in earlier labs. `None` while the grade is not final.
    pub(crate) grace_spent: Option<u64>,
    /// Whether no test runs, file reads or answers are still needed for this grade. Questions about
    /// the whole class, or about who owns an upload, are not considered.
    pub(crate) is_final: bool,
    /// Whether the student is now in a group, although the student list had no groups when the work
    /// was first seen.
    pub(crate) has_new_group: bool,
    /// The new value for [`Ledger::shared_work`](crate::ledger::Ledger::shared_work).
    pub(crate) shared_work: Option<SharedWork>,
}

/// Returns the name of the report on a version that was tested only for comparison. The report is
/// for the instructor, and `digest` identifies the version.
pub fn other_report(digest: &str) -> String {
    format!("other-{}", id_of(&[digest]))
}
