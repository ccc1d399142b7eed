//! Reports runs that failed because of the machine and not because of the submission.

use protocol::{Failure, FailureKind};

use crate::model::{Report, TestReport};
use crate::remarks::listed;
use crate::units::plural;
use crate::verdict::TestVerdict;

/// Converts `failure` into an undetermined failure, which is not counted against the submission.
///
/// If the run is marked as [`is_disturbed`](protocol::RunOutcome::is_disturbed), the test's verdict
/// is undetermined unless all other runs fail. An exploration still fails if any other run fails.
pub fn undetermined(failure: &Failure) -> Failure {
    let message = protocol::cut(&format!(
        "a problem with the grading machine may have caused this failure: {}",
        failure.message
    ));
    let details = failure.details.clone();
    let (hint, key) = (failure.hint.clone(), failure.key);
    Failure { details, hint, key, ..Failure::new(FailureKind::Undetermined, message) }
}

impl Report {
    /// Removes the undetermined runs, which neither passed nor failed, from each test for which
    /// `should_discard` returns `true`. The removed runs are excused. A test without other runs
    /// counts as not run.
    pub fn discard_undetermined_runs(&mut self, should_discard: impl Fn(&TestReport) -> bool) {
        self.amend_tests(|test| {
            if test.errors == 0 || !should_discard(test) {
                return;
            }
            let discarded = std::mem::take(&mut test.errors);
            if test.runs > 0 {
                test.excuse_runs(discarded);
                test.update_verdict();
            }
            if test.verdict == TestVerdict::Pass {
                test.failures.clear();
            }
        });
    }

    /// Returns a remark that lists the tests in which a failed run was replaced by a second run.
    /// Returns `None` if no run was replaced.
    pub fn disturbed(&self) -> Option<String> {
        let tests = || self.tests().filter(|test| test.disturbed_runs > 0);
        let names = listed(&tests().map(|test| test.id.as_str()).collect::<Vec<_>>())?;
        let runs = plural(tests().map(|test| test.disturbed_runs).sum(), "failure");
        Some(format!(
            "{runs} did not repeat with the same seed, so the result of the retry is used. \
             Affected tests: {names}"
        ))
    }
}
