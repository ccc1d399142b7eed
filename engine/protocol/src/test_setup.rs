//! Defines what `grader` tells a package's test executable, so that `cargo test` judges the package
//! as `grader run` does.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Clock, Isolation, Limits, Locks, Policy, SuiteInfo};

/// Environment variable that contains the path of a file with a [`TestSetup`] as JSON.
pub const SETUP_MARKER: &str = "LAB_HARNESS_SETUP";

/// Environment variable that contains the path of a test executable into which cargo has linked the
/// suites. The script that `grader` writes for `cargo test` then starts that executable.
pub const LINKED_MARKER: &str = "LAB_HARNESS_LINKED";

/// The tests of a package, and the settings with which `cargo test` runs them.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct TestSetup {
    /// The suites, including the scenarios of the course and of the package.
    pub suites: Vec<SuiteInfo>,
    /// IDs of the suites that run without a filter, even if the package does not implement them.
    pub required_suites: BTreeSet<String>,
    /// IDs of the suites that were not built, because the package does not mention their lab.
    pub unbuilt_suites: BTreeSet<String>,
    /// The changes that the settings make to each test, keyed by full test ID.
    pub overrides: BTreeMap<String, TestOverrides>,
    /// The locks in the package's compiled code, or `None` if the code was not searched.
    pub locks: Option<Locks>,
    /// Whether the servers are known to share no state, such as a static variable, if they run in
    /// one process. [`Isolation::Auto`] then does not isolate the first run of each test.
    pub shares_no_state: bool,
    /// The clock from the settings file.
    pub clock: Option<Clock>,
    /// The scheduling policy from the settings file.
    pub policy: Option<Policy>,
    /// The isolation from the settings file.
    pub isolation: Option<Isolation>,
    /// The file that remembers the package's failed tests. `None` in CI, and without a history.
    pub failure_memory: Option<PathBuf>,
}

/// The changes that a settings file makes to one test.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct TestOverrides {
    /// See [`Request::scenario`](crate::Request::scenario).
    pub scenario: Option<String>,
    /// See [`Request::limits`](crate::Request::limits).
    pub limits: Limits,
    /// See [`Request::named_limits`](crate::Request::named_limits).
    pub named_limits: BTreeMap<String, f64>,
}
