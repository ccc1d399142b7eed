//! The run counts and verdicts of tests, which are all the data that is needed to compute points.

use serde::{Deserialize, Serialize};

use crate::model::{Report, SuiteReport, TestReport};
use crate::second_opinion::verdict_from_counts;
use crate::units::is_zero;
use crate::verdict::TestVerdict;

/// The run counts and verdicts of the tests of one suite.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuiteCounts {
    /// ID of the suite.
    pub(crate) suite: String,
    /// The counts of each selected test of the suite.
    pub tests: Vec<TestCounts>,
}

/// The run counts and the verdict of one test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct TestCounts {
    /// Full ID of the test.
    pub test: String,
    /// Weight of the test in the score.
    pub weight: u32,
    /// The verdict by which the test is scored. See [`TestReport::scored_verdict`].
    pub verdict: TestVerdict,
    /// Number of runs that were planned.
    pub planned: u64,
    /// See [`TestReport::excused_runs`].
    #[serde(default, skip_serializing_if = "is_zero")]
    pub excused: u64,
    /// Number of runs that passed or failed.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
    /// Number of runs that neither passed nor failed, for example because of an error in the
    /// toolkit.
    pub errors: u64,
    /// Whether a property could not be observed because of the submission's design.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unobserved: bool,
    /// Whether the test is graded as passed because it passed on the real clock, regardless of its
    /// simulated runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub passes_on_real_clock: bool,
    /// Number of runs that are graded as passed because a second attempt passed, although the
    /// first, simulated attempt did not.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub replaced: u64,
    /// Number of runs that are graded as passed, although they violated a safety property. See
    /// [`TestReport::unsafe_runs`].
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unsafe_runs: u64,
    /// Whether a run had a safety violation that must cost points. See
    /// [`TestReport::deducts_for_violations`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_costly_violation: bool,
    /// See [`TestReport::deducts_for_failures`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deducts_for_failures: bool,
    /// See [`TestReport::has_unchecked_raft`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unchecked_raft: bool,
}

impl TestCounts {
    /// Discards the passes from the real clock and from second attempts, so that the original
    /// simulated runs are graded.
    pub fn overrule_real_clock(&mut self) {
        self.passes_on_real_clock = false;
        if self.replaced > 0 {
            self.failed += std::mem::take(&mut self.replaced);
            self.verdict = verdict_from_counts(self.runs, self.failed, self.errors);
        }
    }

    /// Counts the runs that violated a safety property as failed.
    pub fn charge_unsafe_runs(&mut self) {
        if self.unsafe_runs > 0 {
            self.failed += std::mem::take(&mut self.unsafe_runs);
            self.verdict = verdict_from_counts(self.runs, self.failed, self.errors);
        }
    }

    /// Returns the number of runs that passed.
    pub(crate) fn passed(&self) -> u64 {
        self.runs.saturating_sub(self.failed)
    }
}

impl SuiteCounts {
    /// Returns the counts of each suite in `report`.
    pub fn from_report(report: &Report) -> Vec<Self> {
        report.suites.iter().map(Self::from).collect()
    }
}

impl From<&SuiteReport> for SuiteCounts {
    fn from(suite: &SuiteReport) -> Self {
        Self { suite: suite.id.clone(), tests: suite.tests.iter().map(TestCounts::from).collect() }
    }
}

impl From<&TestReport> for TestCounts {
    fn from(test: &TestReport) -> Self {
        Self {
            test: test.id.clone(),
            weight: test.points,
            verdict: test.scored_verdict(),
            planned: test.planned,
            excused: test.excused_runs,
            runs: test.runs,
            failed: test.runs.saturating_sub(test.scored_as_passed()),
            errors: test.errors,
            unobserved: test.has_unobserved(),
            passes_on_real_clock: test.passes_on_real_clock(),
            replaced: if test.is_overruled() { 0 } else { test.replaced_runs },
            unsafe_runs: test.uncharged_unsafe_runs(),
            has_costly_violation: test.has_costly_violation(),
            deducts_for_failures: test.deducts_for_failures,
            has_unchecked_raft: test.has_unchecked_raft,
        }
    }
}
