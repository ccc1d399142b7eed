//! The entries of the journal, and the rows and test results that follow from the entries.

use std::collections::BTreeMap;
use std::sync::Arc;

use class_ledger::ledger::TestResult;
use reports::class::{Question, Row, Status};
use reports::counts::SuiteCounts;
use serde::{Deserialize, Serialize};

use crate::graded_version::GradedVersion;

/// One line of the journal. It contains the test result of one submission, and the summary row that
/// was last written for that result.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct JournalEntry {
    /// The content digest of the submission. An empty digest is a special marker that discards all
    /// earlier test results of `account`.
    pub(crate) digest: String,
    /// The name under which the submission was uploaded (its account in the ledger). `None` in
    /// lines written by grader version 1.2 or earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) account: Option<String>,
    /// Whether the entry only records a test result and is not displayed as a summary row.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_other: bool,
    /// The pass and fail counts of each suite, from which the points are computed. Empty if the
    /// tests were not run.
    #[serde(default)]
    pub(crate) counts: Vec<SuiteCounts>,
    /// A one-line remark on how the submission was graded, such as a build error or a timeout. The
    /// remark does not depend on the points.
    pub(crate) cause: Option<String>,
    /// The time limit in seconds, if the tests did not finish within that limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) exceeded_limit_s: Option<u64>,
    /// The questions for the instructor that the test runs raised, including answered questions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) questions: Vec<Question>,
    /// See [`TestResult::dispute_key`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) dispute_key: Option<String>,
    /// Whether the instructor's exceptions table has an exception for this student.
    #[serde(default)]
    pub(crate) is_exception: bool,
    /// Whether the grader has checked that a zero score was not caused by a fault of the grading
    /// machine. This is `false` in lines from grader versions that lack this check.
    #[serde(default)]
    pub(crate) is_verified: bool,
    /// The time zone of the class. `None` if the class has no due date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) time_zone: Option<String>,
    /// The line in the row's reports that states which upload or commit was graded. `None` if
    /// nothing was submitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) graded_version: Option<GradedVersion>,
    /// A hash of the settings and other inputs from which the points and reports were generated. If
    /// the hash changes, the points and reports are regenerated.
    #[serde(default)]
    pub(crate) marked: String,
    pub(crate) row: Row,
}

impl JournalEntry {
    /// Creates an entry for the submission with this `digest`, with the given `row` and no test
    /// results.
    pub(crate) fn new(account: &str, digest: &str, row: Row) -> Self {
        Self {
            digest: digest.to_owned(),
            account: Some(account.to_owned()),
            is_verified: true,
            row,
            ..Self::default()
        }
    }

    /// Returns whether the row has a submission. An upload that contains no package does not count
    /// as a submission.
    pub(crate) fn has_work(&self) -> bool {
        !matches!(self.row.status, Status::NoSubmission | Status::Unreadable)
    }

    /// Returns whether the score is a zero that a fault of the grading machine may have caused.
    /// This means that `is_verified` is `false`, and that the submission failed to build, failed to
    /// start or ran out of time before any test ran.
    pub(crate) fn is_unverified_zero(&self) -> bool {
        let row = &self.row;
        let did_not_finish =
            matches!(row.status, Status::DoesNotBuild | Status::NoTests | Status::OutOfTime);
        !self.is_verified && did_not_finish && row.runs == 0 && row.score.points <= 0.0
    }

    /// Returns whether the points can be recomputed from this entry. Returns `false` if tests ran
    /// but their counts are missing, because recomputing would then give zero points.
    pub(crate) fn can_be_rescored(&self) -> bool {
        !(self.row.status.has_report() && self.counts.is_empty())
    }

    /// Returns whether both entries come from the same test runs of the same submission.
    pub(crate) fn is_same_result(&self, other: &Self) -> bool {
        let time = |entry: &Self| entry.row.wall_s.to_bits();
        self.account == other.account && self.digest == other.digest && time(self) == time(other)
    }

    pub(crate) fn to_test_result(&self) -> TestResult {
        TestResult {
            status: self.row.status,
            counts: self.counts.clone(),
            questions: self.questions.clone(),
            dispute_key: self.dispute_key.clone(),
        }
    }
}

/// The current rows and test results of a class, as obtained by replaying its journal.
#[derive(Debug, Default)]
pub struct RecordedGrades {
    /// The latest journal entry for each summary row, keyed by row ID.
    rows: BTreeMap<String, Arc<JournalEntry>>,
    /// The latest journal entry for each test result, keyed by account and then by submission
    /// digest.
    results: BTreeMap<String, BTreeMap<String, Arc<JournalEntry>>>,
    pub(crate) is_version_1: bool,
}

impl RecordedGrades {
    /// Returns the latest journal entry for the row `id`.
    pub(crate) fn get(&self, id: &str) -> Option<&JournalEntry> {
        self.rows.get(id).map(|entry| &**entry)
    }

    /// Returns the latest journal entry of every row, ordered by row ID.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &JournalEntry> + Clone {
        self.rows.values().map(|entry| &**entry)
    }

    pub(crate) fn result(&self, account: &str, digest: &str) -> Option<&JournalEntry> {
        self.results.get(account)?.get(digest).map(|entry| &**entry)
    }

    pub(crate) fn results(&self) -> impl Iterator<Item = &JournalEntry> {
        self.results.values().flat_map(BTreeMap::values).map(|entry| &**entry)
    }

    /// Updates the rows and results in memory with one journal entry.
    pub(crate) fn insert(&mut self, entry: JournalEntry) {
        let shared_entry = Arc::new(entry);
        if let Some(account) = shared_entry.account.as_ref().filter(|account| !account.is_empty()) {
            let results = self.results.entry(account.clone()).or_default();
            if shared_entry.digest.is_empty() {
                results.clear();
            } else {
                results.insert(shared_entry.digest.clone(), shared_entry.clone());
            }
        }
        if !shared_entry.is_other {
            self.rows.insert(shared_entry.row.id.clone(), shared_entry);
        }
    }
}
