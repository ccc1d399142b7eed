//! The part of a report on one suite.

use protocol::Clock;
use serde::{Deserialize, Serialize};

use super::{Spread, TestReport};

/// One suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SuiteReport {
    /// Short id: `part2`.
    pub id: String,
    /// A title.
    pub title: String,
    /// The course it comes from.
    pub course: String,
    /// The clock that its runs were on, where it is another than the session's; `None` otherwise.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default, with = "Option<crate::schema::Names<Clock>>"))]
    pub clock: Option<Clock>,
    /// Whether its tests read the submission's sources and run nothing. Each is then done once,
    /// which counts as a run; there are no seeds, rates and costs.
    #[serde(default, rename = "reads")]
    #[cfg_attr(test, schemars(!default))]
    pub evidence: Evidence,
    /// Seconds on the clock in use within which one iteration of all its tests should end.
    pub budget_s: f64,
    /// Seconds on the clock in use that one iteration takes: the sum of the tests' medians. `None`
    /// until every test has been measured.
    pub iteration_s: Option<f64>,
    /// Whether an iteration takes longer than the budget. It says so; it fails nothing.
    pub slow: bool,
    /// The selected tests, in the course's order.
    pub tests: Vec<TestReport>,
}

impl SuiteReport {
    /// Whether its tests run the submission, and so have seeds, rates and costs.
    pub fn has_runs(&self) -> bool {
        self.evidence == Evidence::Runs
    }

    /// Whether the submission does not have the contract that the suite tests.
    pub fn is_absent(&self) -> bool {
        self.tests.iter().all(TestReport::is_absent)
    }
}

/// What the verdicts on a suite's tests rest on. In JSON it is `reads`, true for the sources.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(from = "bool", into = "bool")]
pub enum Evidence {
    /// Runs of the submission.
    #[default]
    Runs,
    /// One check of its sources for each test; there are no seeds, rates and costs.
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

/// How long the iterations took of suites that have a time limit as a whole. An iteration is one
/// run of each of their selected tests; it takes the sum of what these took.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IterationReport {
    /// Name of the suites as a whole: `COMP385 Raft`.
    pub name: String,
    /// Ids of the suites.
    pub suites: Vec<String>,
    /// Seconds on the clock in use that an iteration may take.
    pub limit_s: f64,
    /// Iterations of which every run ended.
    pub ended: u64,
    /// Those of them in which some run left no record, so that what they took is not known.
    pub unmeasured: u64,
    /// Iterations that took longer than the limit, also when some of their runs are missing: each
    /// is a failure of the suites as a whole.
    pub over: u64,
    /// Seconds on the clock in use that an iteration took; `None` until one was measured.
    pub iteration_s: Option<Spread<f64>>,
    /// The earliest iterations that took longer than the limit; ten at most.
    #[cfg_attr(test, schemars(length(max = crate::iterations::OVER_CAP)))]
    pub earliest_over: Vec<IterationTime>,
}

/// Time that one iteration took.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IterationTime {
    /// Number of the iteration, from 0.
    pub iteration: u64,
    /// Seconds on the clock in use, of those of its runs that left a record.
    pub time_s: f64,
}
