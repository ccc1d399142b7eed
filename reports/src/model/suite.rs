//! The types that store the results of one test suite in a report.

use protocol::Clock;
use serde::{Deserialize, Serialize};

use super::{Spread, TestReport};

/// The results of one test suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SuiteReport {
    /// Short ID of the suite, for example `part2`.
    pub id: String,
    /// The human-readable title of the suite.
    pub title: String,
    /// The course that the suite comes from.
    pub course: String,
    /// The clock that the suite's runs used, or `None` if they used the session's clock.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default, with = "Option<crate::schema::Names<Clock>>"))]
    pub clock: Option<Clock>,
    /// Whether the suite's tests check the submission's source code instead of running it. Each
    /// such check is performed once and is counted as one run. A source check has no seeds, failure
    /// rates or resource costs.
    #[serde(default, rename = "reads")]
    #[cfg_attr(test, schemars(!default))]
    pub(crate) evidence: Evidence,
    /// The expected maximum duration of one iteration of all the suite's tests, in seconds on the
    /// clock in use (simulated or real).
    pub(crate) budget_s: f64,
    /// The duration of one iteration, in seconds on the clock in use (simulated or real). This is
    /// the sum of the tests' median durations. `None` until every test has been measured.
    pub iteration_s: Option<f64>,
    /// Whether one iteration takes longer than `budget_s`. This is only reported, and does not fail
    /// any test.
    pub slow: bool,
    /// The results of the selected tests, in the order that the course defines.
    pub tests: Vec<TestReport>,
}

impl SuiteReport {
    /// Returns `true` if the suite's tests run the submission. Only such tests have seeds, failure
    /// rates and resource costs.
    pub(crate) fn has_runs(&self) -> bool {
        self.evidence == Evidence::Runs
    }

    /// Returns `true` if the submission does not implement the contract (trait) that the suite
    /// tests.
    pub(crate) fn is_absent(&self) -> bool {
        self.tests.iter().all(TestReport::is_absent)
    }
}

/// The kind of evidence that a suite's verdicts are based on. In JSON, this is the boolean `reads`,
/// which is true for source code checks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(from = "bool", into = "bool")]
pub enum Evidence {
    /// The verdicts are based on running the submission.
    #[default]
    Runs,
    /// Each verdict is based on one check of the source code. Such a check has no seeds, failure
    /// rates or resource costs.
    Sources,
}

impl From<bool> for Evidence {
    fn from(reads: bool) -> Self {
        if reads { Self::Sources } else { Self::Runs }
    }
}

impl From<Evidence> for bool {
    fn from(evidence: Evidence) -> Self {
        evidence == Evidence::Sources
    }
}

/// The iteration times of a group of suites that share one time limit. An iteration is one run of
/// each selected test in the group, and its duration is the sum of the run durations.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IterationReport {
    /// Name of the group of suites, for example `COMP385 Raft`.
    pub name: String,
    /// IDs of the suites that share the time limit.
    pub suites: Vec<String>,
    /// The time limit for one iteration, in seconds on the clock in use (simulated or real).
    pub limit_s: f64,
    /// Number of iterations in which every run finished.
    pub ended: u64,
    /// Number of finished iterations whose duration is unknown, because a run wrote no result
    /// record.
    pub unmeasured: u64,
    /// Number of iterations that exceeded the time limit, even if some of their runs did not
    /// finish. Each such iteration is a failure of the whole group of suites.
    pub over: u64,
    /// The minimum, median and maximum duration of an iteration, in seconds on the clock in use
    /// (simulated or real). `None` until an iteration has been measured.
    pub iteration_s: Option<Spread<f64>>,
    /// The first iterations that exceeded the time limit, up to ten.
    #[cfg_attr(test, schemars(length(max = crate::iterations::OVER_CAP)))]
    pub earliest_over: Vec<IterationTime>,
}

/// The duration of one iteration of a group of suites.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IterationTime {
    /// Zero-based index of the iteration.
    pub iteration: u64,
    /// Total duration of the iteration's runs, in seconds on the clock in use (simulated or real).
    /// Runs that wrote no result record are not included.
    pub time_s: f64,
}
