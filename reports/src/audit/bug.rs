//! The audit result for a deliberately faulty solution (a bug), including whether the tests caught
//! it as expected.

use serde::{Deserialize, Serialize};

use super::detection::Detection;
use super::explored::Explored;
use crate::model::FailureGroup;
use crate::model::{Report, TestReport};
use crate::verdict::TestVerdict;

/// The metadata of a deliberately faulty solution (a bug), which is known before the audit runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct BugDescription {
    /// Name of the lab that the bug belongs to, such as `raft`.
    pub lab: String,
    /// Name of the bug, which is also the name of its folder.
    pub name: String,
    /// One-line description of the bug.
    pub title: String,
    /// The correctness rule that the bug violates.
    pub breaks: String,
    /// IDs of the suites that are expected to catch the bug.
    pub suites: Vec<String>,
    /// Full IDs of the tests that are intended to catch the bug.
    pub tests: Vec<String>,
    /// Explanation of how students typically introduce the bug.
    pub origin: String,
    /// Whether an exploration is expected to find the bug.
    pub explore: bool,
    /// Whether the bug only wastes resources and causes no failure. If so, a run that produces a
    /// warning counts as catching the bug.
    #[serde(default)]
    pub warns: bool,
    /// An optional free-form note about the bug.
    pub note: Option<String>,
}

/// The audit status of a bug, which records whether and how the bug was caught.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum BugStatus {
    /// The suites that should catch the bug do so with a probability of at least 99 % within the
    /// audit's number of iterations. If specific tests are intended to catch the bug, those tests
    /// also reach this probability.
    Caught,
    /// The suites that should catch the bug do so with a probability of at least 99 %. The specific
    /// tests that are intended to catch the bug do not reach this probability.
    Elsewhere,
    /// The suites that should catch the bug sometimes do so, but with a probability below 99 %.
    Seldom,
    /// The suites that should catch the bug never caught it.
    Missed,
    /// The suites that should catch the bug do not reach a probability of 99 %, but an exploration
    /// found the bug as expected.
    Explored,
    /// The suites that should catch the bug do not reach a probability of 99 %. An exploration is
    /// expected to find the bug, but no exploration was run.
    NotExplored,
    /// There is no result, because the faulty solution does not build or its runs produced no
    /// verdict.
    Broken,
}

impl BugStatus {
    /// Returns whether this status is a failure of the audit, because the bug was not caught as
    /// expected.
    pub(crate) fn fails_audit(self) -> bool {
        !matches!(self, Self::Caught | Self::Explored | Self::NotExplored)
    }
}

impl std::fmt::Display for BugStatus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(match self {
            Self::Caught => "caught",
            Self::Elsewhere => "caught, but not by the tests meant for it",
            Self::Seldom => "caught too seldom",
            Self::Missed => "missed",
            Self::Explored => "found by exploring",
            Self::NotExplored => "not explored",
            Self::Broken => "broken",
        })
    }
}

/// The result of running one suite against a faulty solution.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SuiteDetection {
    /// ID of the suite.
    pub(crate) suite: String,
    /// How reliably the suite's iterations caught the bug. `None` if no iteration was completed.
    pub(crate) detection: Option<Detection>,
}

/// The result of running one test against a faulty solution.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestDetection {
    /// Full ID of the test.
    pub test: String,
    /// How reliably the test's runs caught the bug. `None` if no run produced a verdict.
    pub(crate) detection: Option<Detection>,
    /// One-line message of the test's first listed failure. `None` if no run failed.
    pub message: Option<String>,
}

/// A deliberately faulty solution, with the results of running the suites against it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Bug {
    /// The metadata of the bug, which is known before the audit runs.
    #[serde(flatten)]
    pub about: BugDescription,
    /// Whether and how the bug was caught.
    pub status: BugStatus,
    /// The reason why the result is missing or incomplete. `None` if there was no problem.
    pub reason: Option<String>,
    /// The combined result of all suites that are expected to catch the bug.
    pub together: Option<Detection>,
    /// The combined result of the tests that are intended to catch the bug.
    pub meant: Option<Detection>,
    /// The individual result of each suite that was run against the bug.
    pub by_suite: Vec<SuiteDetection>,
    /// The individual result of each test that was run against the bug.
    pub by_test: Vec<TestDetection>,
    /// The result of searching for the bug by exploration. `None` if no exploration was run.
    pub explored: Option<Explored>,
    /// Wall-clock time in seconds that auditing the bug took, including the build.
    pub wall_s: f64,
}

impl Bug {
    /// Creates the result for a bug that could not be audited for the given `reason`.
    pub fn broken(about: BugDescription, reason: String) -> Self {
        Self {
            about,
            status: BugStatus::Broken,
            reason: Some(reason),
            together: None,
            meant: None,
            by_suite: Vec::new(),
            by_test: Vec::new(),
            explored: None,
            wall_s: 0.0,
        }
    }

    /// Creates the result for a bug from `report`, which covers up to `count` iterations of each
    /// suite.
    pub fn judged(about: BugDescription, report: &Report, count: u64) -> Self {
        let tests = || report.tests();
        let in_bug_suites = |test: &&TestReport| {
            let suite = test.id.split('/').next().unwrap_or_default();
            about.suites.iter().any(|id| id == suite)
        };
        let together = Detection::from_tests(tests().filter(in_bug_suites));
        let intended = Detection::from_tests(tests().filter(|test| about.tests.contains(&test.id)));
        let is_implemented = |test: &&TestReport| test.verdict != TestVerdict::NotImplemented;
        let by_suite = report
            .suites
            .iter()
            .filter(|suite| suite.tests.iter().any(|test| is_implemented(&test)))
            .map(|suite| SuiteDetection {
                suite: suite.id.clone(),
                detection: Detection::from_tests(&suite.tests),
            })
            .collect();
        let by_test = tests()
            .filter(is_implemented)
            .map(|test| TestDetection {
                test: test.id.clone(),
                detection: Detection::from_tests([test]),
                message: test.failures.first().map(FailureGroup::full_message),
            })
            .collect();
        let status = status_from_suites(&about, count, together, intended);
        Self {
            about,
            status,
            reason: None,
            together,
            meant: intended,
            by_suite,
            by_test,
            explored: None,
            wall_s: 0.0,
        }
    }

    /// Adds the result of an exploration, and updates the status if it was `NotExplored`.
    #[must_use]
    pub fn explored(mut self, explored: Explored) -> Self {
        if self.status == BugStatus::NotExplored {
            self.status = match (&explored.found, self.together) {
                (Some(_), _) => BugStatus::Explored,
                (None, Some(Detection { caught: 1.., .. })) => BugStatus::Seldom,
                (None, _) => BugStatus::Missed,
            };
        }
        self.explored = Some(explored);
        self
    }

    /// Returns whether the bug is almost certain to remain [caught](BugStatus::Caught), so that no
    /// further iterations are needed. "Caught" means a probability of at least 99 % within `count`
    /// iterations.
    pub fn is_settled(&self, count: u64) -> bool {
        let settled =
            |result: Option<Detection>| result.is_some_and(|stats| stats.is_settled_in(count));
        let intended_settled = self.about.tests.is_empty() || settled(self.meant);
        settled(self.together) && intended_settled
    }

    /// Returns the IDs of the tests that catch the bug with a probability of at least 99 % within
    /// `count` iterations.
    pub(crate) fn caught_by(&self, count: u64) -> impl Iterator<Item = &str> {
        let is_reliable = move |test: &&TestDetection| {
            test.detection.is_some_and(|detection| detection.is_sure_in(count))
        };
        self.by_test.iter().filter(is_reliable).map(|test| test.test.as_str())
    }
}

/// Computes the status of a bug from the results of the suites, without considering an exploration.
fn status_from_suites(
    about: &BugDescription,
    count: u64,
    together: Option<Detection>,
    intended: Option<Detection>,
) -> BugStatus {
    let is_reliable =
        |detection: Option<Detection>| detection.is_some_and(|stats| stats.is_sure_in(count));
    match together {
        _ if is_reliable(together) && is_reliable(intended) => BugStatus::Caught,
        _ if is_reliable(together) && !about.tests.is_empty() => BugStatus::Elsewhere,
        _ if is_reliable(together) => BugStatus::Caught,
        _ if about.explore => BugStatus::NotExplored,
        Some(detection) if detection.caught > 0 => BugStatus::Seldom,
        Some(_) => BugStatus::Missed,
        None => BugStatus::Broken,
    }
}
