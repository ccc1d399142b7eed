//! Scores the runs of a Go test that passed the course's test, but violated a safety property.
//!
//! Such a run fails, because it proves a bug. But a course has promised its points for passing its
//! own tests, so the run costs points only if the instructor decides so.

use crate::model::{Report, TestReport};
use crate::remarks::listed;
use crate::second_opinion::verdict_from_counts;
use crate::verdict::TestVerdict;

impl TestReport {
    /// Returns the number of failed runs that are scored as passed.
    pub(crate) fn uncharged_unsafe_runs(&self) -> u64 {
        if self.charges_unsafe_runs { 0 } else { self.unsafe_runs.min(self.failed) }
    }

    /// Returns the number of runs that are scored as passed.
    pub fn scored_as_passed(&self) -> u64 {
        self.passed() + self.uncharged_unsafe_runs()
    }

    /// Returns the verdict by which the test is scored. Unlike `verdict`, it treats the
    /// `unsafe_runs` and the `replaced_runs` as passed, unless the instructor has decided
    /// otherwise.
    pub fn scored_verdict(&self) -> TestVerdict {
        let failed = self.failed - self.uncharged_unsafe_runs();
        let is_disturbed = self.verdict == TestVerdict::Undetermined && failed > 0;
        if is_disturbed || (failed == self.failed && self.replaced_runs == 0) {
            return self.verdict;
        }
        verdict_from_counts(self.runs, failed, self.errors)
    }

    /// Returns whether the test is scored, and some of its failed runs cost no points.
    pub(crate) fn keeps_points_for_unsafe_runs(&self) -> bool {
        self.score.is_some() && self.uncharged_unsafe_runs() > 0
    }
}

impl Report {
    /// Sets whether a run costs points if it passed the course's test but violated safety.
    pub fn charge_unsafe_runs(&mut self, is_charged: bool) {
        self.amend_tests(|test| test.charges_unsafe_runs = is_charged && test.unsafe_runs > 0);
    }

    /// Returns a remark that lists the tests with failed runs that cost no points. Returns `None`
    /// if there are no such tests.
    pub(crate) fn uncharged_violations(&self) -> Option<String> {
        let tests = self.tests().filter(|test| test.keeps_points_for_unsafe_runs());
        let tests = listed(&tests.map(|test| test.id.as_str()).collect::<Vec<_>>())?;
        Some(format!(
            "a safety violation costs no points if the course's own test passed in that run. This \
             applies to: {tests}"
        ))
    }
}
