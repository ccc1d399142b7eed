//! Reports on tests that only check the source code and execute no runs, such as the tests of the
//! `style` suite.

use protocol::{Failure, TestInfo};
use serde::{Deserialize, Serialize};

use crate::model::{FailureGroup, TestReport};
use crate::verdict::{Counts, TestVerdict};

/// The result of a test that only checks the source code. The check is deterministic, and has no
/// seed and no measurements.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SourceCheck {
    /// Full ID of the test, such as `style/formatting`.
    pub test: String,
    /// The problem that the check found. `None` if the check was complete and found no problem.
    pub failure: Option<Failure>,
    /// The shell command that repeats the check.
    pub replay: String,
}

impl SourceCheck {
    /// Builds the report for `test` from the result `check`, which is `None` if the check has not
    /// run yet. A check counts as one run, because reports use the same counters for all tests.
    pub(crate) fn test_report(check: Option<&Self>, test: &TestInfo) -> TestReport {
        let counts = check.map_or_else(Counts::default, Self::counts);
        let Counts { runs, failed, errors, .. } = counts;
        TestReport {
            verdict: TestVerdict::from_counts(counts),
            runs,
            failed,
            errors,
            failures: check.and_then(Self::failure_group).into_iter().collect(),
            ..TestReport::planned(test, 1)
        }
    }

    fn counts(&self) -> Counts {
        let mut counts = Counts::default();
        counts.add(self.failure.as_ref().map(|failure| failure.kind));
        counts
    }

    fn failure_group(&self) -> Option<FailureGroup> {
        // Sanitize the failure, because it quotes the submission's source code.
        let failure = self.failure.clone()?.harmless();
        Some(FailureGroup::from_failure(failure, self.replay.clone()))
    }
}
