//! The suites and tests that a harness holds.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Clock, Limits};

/// One test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TestInfo {
    /// Full id, suite included: `part2/consensus-no-failure`.
    pub id: String,
    /// The course's own name: `TestConsensusNoFailurePart2`.
    pub course_name: String,
    /// One line: what a correct solution shows.
    pub description: String,
    /// The course's numbered steps.
    pub steps: Vec<String>,
    /// Weight in a score.
    pub points: u32,
    /// Limits for one run.
    pub limits: Limits,
}

/// Suites whose time a course limits as a whole.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Together {
    /// Common name of the suites, the same in each of them.
    pub name: String,
    /// Seconds on the clock in use that one iteration of all their tests may take.
    pub limit_s: f64,
}

impl fmt::Display for Together {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} s for all of {}", self.limit_s, self.name)
    }
}

/// One suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SuiteInfo {
    /// Short id: `part2`.
    pub id: String,
    /// A title.
    pub title: String,
    /// The course it comes from.
    pub course: String,
    /// Seconds on the clock in use within which one iteration of all its tests should end; beyond
    /// it the run still counts but is marked slow.
    pub budget_s: f64,
    /// The suites that it is timed with, and their limit; none where nothing limits them as a
    /// whole.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub together: Option<Together>,
    /// The only clock that its tests run on; none where either will do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clock: Option<Clock>,
    /// How much of the machine a run takes on the real clock.
    #[serde(default, skip_serializing_if = "Weight::is_normal")]
    pub effort: Weight,
    /// How the tests use a submission.
    #[serde(default, skip_serializing_if = "SuiteKind::is_runs")]
    pub kind: SuiteKind,
    /// Whether a run starts further processes, which talk to each other.
    #[serde(default, skip_serializing_if = "is_false")]
    pub processes: bool,
    /// Whether the submission's servers live in processes of their own.
    #[serde(default, skip_serializing_if = "is_false")]
    pub nodes: bool,
    /// The kind of the contract that it tests; none where it tests the toolkit itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs: Option<String>,
    /// Whether the submission implements that contract.
    pub implemented: bool,
    /// The tests, in the course's order.
    pub tests: Vec<TestInfo>,
}

impl SuiteInfo {
    /// Whether it tests the contract of this kind.
    pub fn tests_kind(&self, kind: &str) -> bool {
        self.needs.as_deref() == Some(kind)
    }

    /// The clock that its tests run on when `wanted` is asked for.
    pub fn clock(&self, wanted: Clock) -> Clock {
        self.clock.unwrap_or(wanted)
    }
}

/// How the tests of a suite use a submission.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuiteKind {
    /// They run it, as often as is asked for.
    #[default]
    Runs,
    /// They read its sources. Each is done once, and has no seed, no clock and no traffic.
    Reads,
    /// They run it on scenarios that are drawn, for a time or until one fails.
    Explores,
}

impl SuiteKind {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn is_runs(&self) -> bool {
        *self == Self::Runs
    }
}

/// How much of the machine a run takes on the real clock. It decides how many runs are made at a
/// time.
#[derive(Clone, Copy, Debug, Default, Eq, Serialize, Deserialize)]
pub enum Weight {
    /// The run sleeps for nearly all of its time, and being woken late does it no harm.
    #[serde(rename = "least")]
    Light,
    /// The run mostly sleeps, and must be woken in time.
    #[default]
    #[serde(rename = "usual")]
    Normal,
    /// The run keeps more than one core busy, so it has the machine to itself.
    #[serde(rename = "most")]
    Heavy,
    // The names of version 0.3. Unlike constants, variants can be imported. Each is equal to its
    // successor, and is read back as that.
    #[doc(hidden)]
    #[serde(rename(serialize = "least"), skip_deserializing)]
    Least,
    #[doc(hidden)]
    #[serde(rename(serialize = "usual"), skip_deserializing)]
    Usual,
    #[doc(hidden)]
    #[serde(rename(serialize = "most"), skip_deserializing)]
    Most,
}

#[doc(hidden)]
pub use Weight as Effort;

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

/// Answer to `list` of a program that hosts a submission and knows no suites.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// [`PROTOCOL`](crate::PROTOCOL) of the program.
    pub protocol: u32,
    /// Name of the submission.
    pub submission: String,
    /// Kinds of the contracts that the submission implements.
    pub contracts: Vec<String>,
}

/// Answer of `harness list`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Catalogue {
    /// [`PROTOCOL`](crate::PROTOCOL) of the harness.
    pub protocol: u32,
    /// Name of the submission that is linked in.
    pub submission: String,
    /// Folders of the submission's source, which a suite may look at, as far as the harness was
    /// told.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sources: Vec<PathBuf>,
    /// The suites, in the order in which they are run.
    pub suites: Vec<SuiteInfo>,
    /// The limits that a course can set in the tests of a suite, by the suite's id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub limits: BTreeMap<String, Vec<NamedLimit>>,
    /// Full ids of the tests that have no function to run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub without_run: Vec<String>,
    /// Kinds of the contracts to which scenarios can be played; `None` if the harness does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explorers: Option<Vec<String>>,
}

/// A limit inside a test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NamedLimit {
    /// The limit's key in the settings: `idle-rpcs`.
    pub name: String,
    /// The value in the published test.
    pub default: f64,
    /// A description for `grader list`.
    pub about: String,
}
