//! The results of tests in numbers: all that is needed to compute points.

use serde::{Deserialize, Serialize};

use crate::model::{Report, SuiteReport, TestReport};
use crate::second_opinion::verdict_of;
use crate::units::is_zero;
use crate::verdict::TestVerdict;

/// A suite, in numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuiteCounts {
    /// Id of the suite.
    pub suite: String,
    /// The selected tests of the suite.
    pub tests: Vec<TestCounts>,
}

/// A test, in numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TestCounts {
    /// Full id of the test.
    pub test: String,
    /// Weight of the test in a score.
    pub weight: u32,
    /// Verdict on the test.
    pub verdict: TestVerdict,
    /// Runs asked for.
    pub planned: u64,
    /// Runs that passed or failed.
    pub runs: u64,
    /// Those that failed.
    pub failed: u64,
    /// Runs in which the toolkit itself failed.
    pub errors: u64,
    /// Whether the submission's own choices left a property unobserved.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unobserved: bool,
    /// Whether the real clock's pass counts in place of the simulated runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub passes_on_real_clock: bool,
    /// Runs that count as passed in place of a simulated attempt that did not pass.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub replaced: u64,
}

impl TestCounts {
    /// Lets the simulated runs count, whatever has replaced them.
    pub fn overrule_real_clock(&mut self) {
        self.passes_on_real_clock = false;
        if self.replaced > 0 {
            self.failed += std::mem::take(&mut self.replaced);
            self.verdict = verdict_of(self.runs, self.failed, self.errors);
        }
    }

    /// Runs that passed.
    pub fn passed(&self) -> u64 {
        self.runs.saturating_sub(self.failed)
    }
}

impl SuiteCounts {
    /// The counts of all suites of the report.
    pub fn of(report: &Report) -> Vec<Self> {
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
            verdict: test.verdict,
            planned: test.planned,
            runs: test.runs,
            failed: test.failed,
            errors: test.errors,
            unobserved: test.has_unobserved(),
            passes_on_real_clock: test.passes_on_real_clock(),
            replaced: if test.is_overruled() { 0 } else { test.replaced_runs },
        }
    }
}
