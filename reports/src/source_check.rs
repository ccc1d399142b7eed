//! A test that checks the sources and runs nothing, as those of the suite `style` do.

use protocol::{Failure, TestInfo};
use serde::{Deserialize, Serialize};

use crate::model::{FailureGroup, TestReport};
use crate::verdict::{Counts, TestVerdict};

/// The result of such a test. It has no seed and no cost, and would be the same another time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SourceCheck {
    /// Full id of the test: `style/formatting`.
    pub test: String,
    /// The finding; `None` when everything was checked and nothing was found.
    pub failure: Option<Failure>,
    /// The command that checks once more.
    pub replay: String,
}

impl SourceCheck {
    /// The report on `test`, which was checked with this result, or not yet. Reports have one set
    /// of counts for all tests, in which a check counts as 1.
    pub(crate) fn report(check: Option<&Self>, test: &TestInfo) -> TestReport {
        let counts = check.map_or_else(Counts::default, Self::counts);
        let Counts { runs, failed, errors, .. } = counts;
        TestReport {
            verdict: TestVerdict::of(counts),
            runs,
            failed,
            errors,
            failures: check.and_then(Self::finding).into_iter().collect(),
            ..TestReport::planned(test, 1)
        }
    }

    fn counts(&self) -> Counts {
        let mut counts = Counts::default();
        counts.add(self.failure.as_ref().map(|failure| failure.kind));
        counts
    }

    fn finding(&self) -> Option<FailureGroup> {
        // It quotes what stands in the sources.
        let failure = self.failure.clone()?.harmless();
        Some(FailureGroup::of(failure, self.replay.clone()))
    }
}
