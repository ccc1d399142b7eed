//! Describes the suites and tests that a harness contains.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Clock, Limits};

/// The description of one test in the catalogue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TestInfo {
    /// The test's full ID, including the suite, such as `part2/consensus-no-failure`.
    pub id: String,
    /// The course's own name for the test, such as `TestConsensusNoFailurePart2`.
    pub course_name: String,
    /// A one-line description of the behaviour that the test checks.
    pub description: String,
    /// The names of the test's numbered steps.
    pub steps: Vec<String>,
    /// The points that the test contributes to a score.
    pub points: u32,
    /// The limits for one run of the test.
    pub limits: Limits,
}

/// A time limit that applies to several suites together.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Together {
    /// The name of the shared limit. All suites that share the limit use the same name.
    pub name: String,
    /// Maximum time for one iteration of all suites that share this limit, in seconds on the run's
    /// clock (simulated or real).
    pub limit_s: f64,
}

impl fmt::Display for Together {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} s in total for {}", self.limit_s, self.name)
    }
}

/// The description of one suite in the catalogue.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct SuiteInfo {
    /// The suite's ID, such as `part2`.
    pub id: String,
    /// The suite's heading in reports.
    pub title: String,
    /// The name of the course that the suite comes from.
    pub course: String,
    /// Time budget for one iteration of the suite, in seconds on the run's clock (simulated or
    /// real). An iteration that takes longer is still graded, but is marked as slow.
    pub budget_s: f64,
    /// The time limit that this suite shares with other suites, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub together: Option<Together>,
    /// The only clock that the suite's tests run on, or `None` if they run on both the simulated
    /// and the real clock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock: Option<Clock>,
    /// How much load one run puts on the machine when it uses the real clock.
    #[serde(default, skip_serializing_if = "Weight::is_normal")]
    pub effort: Weight,
    /// Whether the suite runs the submission, reads its source code, or explores random scenarios.
    #[serde(default, skip_serializing_if = "SuiteKind::is_runs")]
    pub kind: SuiteKind,
    /// Whether a run starts subprocesses that communicate with each other.
    #[serde(default, skip_serializing_if = "is_false")]
    pub processes: bool,
    /// Whether the submission's servers run in separate processes when a run is isolated.
    #[serde(default, skip_serializing_if = "is_false")]
    pub nodes: bool,
    /// Whether a safety violation always costs points in this suite, and so does any failure of a
    /// test without points.
    #[serde(default, skip_serializing_if = "is_false")]
    pub deducts_for_violations: bool,
    /// The kind of the contract that the suite tests, or `None` if the suite tests the toolkit
    /// itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs: Option<String>,
    /// Whether the submission implements the contract that the suite tests.
    pub implemented: bool,
    /// The suite's tests, in the order that the course defines.
    pub tests: Vec<TestInfo>,
}

impl SuiteInfo {
    /// Returns whether the suite tests the contract of the given `kind`.
    pub fn tests_kind(&self, kind: &str) -> bool {
        self.needs.as_deref() == Some(kind)
    }

    /// Returns the clock that the suite's tests run on. This is `requested`, unless the suite
    /// requires a specific clock.
    pub fn clock(&self, requested: Clock) -> Clock {
        self.clock.unwrap_or(requested)
    }
}

/// How the tests of a suite use a submission.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuiteKind {
    /// The tests run the submission as many times as requested.
    #[default]
    Runs,
    /// The tests read the submission's source code. Each test runs once, without a seed, a clock or
    /// network traffic.
    Reads,
    /// The tests run the submission on random scenarios, until the time is up or a scenario fails.
    Explores,
}

impl SuiteKind {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn is_runs(&self) -> bool {
        *self == Self::Runs
    }
}

/// How much load one run puts on the machine when it uses the real clock. The weight determines how
/// many runs execute in parallel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Weight {
    /// The run sleeps nearly all the time, and tolerates late wake-ups.
    #[serde(rename = "least")]
    Light,
    /// The run mostly sleeps, but needs timely wake-ups.
    #[default]
    #[serde(rename = "usual")]
    Normal,
    /// The run keeps more than one core busy, so no other run executes at the same time.
    #[serde(rename = "most")]
    Heavy,
}

impl Weight {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn is_normal(&self) -> bool {
        *self == Self::Normal
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_false(flag: &bool) -> bool {
    !flag
}

/// The response to the `list` command from a program that hosts a submission but contains no
/// suites.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// The [`PROTOCOL`](crate::PROTOCOL) version of the program.
    pub protocol: u32,
    /// Name of the submission.
    pub submission: String,
    /// Kinds of the contracts that the submission implements.
    pub contracts: Vec<String>,
    /// Whether `submission()` registers a closure that captures a value. All servers of one process
    /// share that value.
    #[serde(default, skip_serializing_if = "is_false")]
    pub captures_state: bool,
}

/// The output of `harness list`, which describes the available suites and tests.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Catalogue {
    /// The [`PROTOCOL`](crate::PROTOCOL) version of the harness.
    pub protocol: u32,
    /// Name of the submission that the harness tests. Empty if there is no submission.
    pub submission: String,
    /// The suites, in the order in which they are run.
    pub suites: Vec<SuiteInfo>,
    /// The limits that a course can override in each suite, keyed by suite ID.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub limits: BTreeMap<String, Vec<NamedLimit>>,
    /// Full IDs of the tests that do not set a `run` function.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_run: Vec<String>,
    /// The names (`Contract::KIND`) of the contracts that can be tested with random scenarios.
    /// `None` if the harness does not report this list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explorers: Option<Vec<String>>,
    /// See [`Offer::captures_state`].
    #[serde(default, skip_serializing_if = "is_false")]
    pub captures_state: bool,
}

/// A limit that a test uses and that a course can override by name.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NamedLimit {
    /// The limit's key in the settings file, such as `idle-rpcs`.
    pub name: String,
    /// The value that is used if the course does not override the limit.
    pub default: f64,
    /// The description of the limit that `grader list` prints.
    pub about: String,
}
