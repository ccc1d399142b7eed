//! Helpers that look up a test of a suite and run it in a new simulation.

use std::fs;
use std::path::{Path, PathBuf};

use contracts::Submission;
use harness::{Work, here};
use labkit::context::Tally;
use labkit::{Context, FailureKind, Suite, Test};
use labrt::time::Duration;
use labrt::world::Config;
use toml::{Table, Value};

/// The outcome of one run of a test.
#[derive(Debug)]
pub(crate) struct RunOutcome {
    /// The kind and message of the failure, or `None` if the run passed. The kind is `None` if the
    /// runtime had to stop the run.
    pub(crate) failure: Option<(Option<FailureKind>, String)>,
    /// The name of the violated property or course requirement, if any.
    pub(crate) property: Option<Box<str>>,
    /// The step of the test in which the failure was detected.
    pub(crate) step: Option<String>,
    pub(crate) warnings: Vec<String>,
    /// Lines that describe the test's inputs and calls. Only some tests record these lines.
    pub(crate) description: Vec<String>,
    /// The properties that could not be checked because the submission uses custom messages.
    pub(crate) unobserved: Vec<&'static str>,
}

/// A test together with the suite that contains it.
pub(crate) type SuiteTest = (&'static Suite, &'static Test);

/// Returns the test whose full ID (`suite/test`) is `id`. Panics if there is no such test.
pub(crate) fn find_test(id: &str) -> SuiteTest {
    let (suite, test) = id.split_once('/').expect("a full id");
    let suite = harness::suites().find(|candidate| candidate.id == suite).expect("a suite");
    (suite, suite.tests.iter().find(|candidate| candidate.id == test).expect("a test"))
}

/// Returns all tests that run a Raft cluster.
pub(crate) fn cluster_tests() -> impl Iterator<Item = SuiteTest> {
    let suites = harness::suites().filter(|suite| suite.needs == Some("raft"));
    suites.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
}

/// Returns the folder that contains the descriptions of the bugs.
pub(crate) fn bugs_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../bugs")
}

/// The description of a bug, parsed from its `bug.toml` file.
pub(crate) struct BugInfo {
    /// The tests that are expected to detect the bug.
    pub(crate) tests: Vec<SuiteTest>,
    /// Whether the bug is harmless, so that a warning is enough to detect it.
    only_warns: bool,
}

impl BugInfo {
    pub(crate) fn load(bug: &str) -> Self {
        let text = fs::read_to_string(bugs_folder().join(bug).join("bug.toml"));
        let text = text.unwrap_or_else(|error| panic!("{bug}: cannot read bug.toml: {error}"));
        let table: Table = text.parse().expect("TOML");
        let tests = table["tests"].as_array().expect("a list").iter().filter_map(Value::as_str);
        let warns = table.get("warns").and_then(Value::as_bool) == Some(true);
        Self { tests: tests.map(find_test).collect(), only_warns: warns }
    }

    /// Returns whether `run` detected the bug. A failure detects any bug. A warning detects a bug
    /// only if the bug is harmless (`only_warns`).
    pub(crate) fn is_detected_by(&self, run: &RunOutcome) -> bool {
        run.failure.is_some() || self.only_warns && !run.warnings.is_empty()
    }
}

/// Runs a test once, on the simulated clock.
pub(crate) fn run(submission: Submission, test: SuiteTest, seed: u64) -> RunOutcome {
    run_with_context(|context| context, submission, test, seed)
}

/// Runs a test once on the simulated clock, like `run`. The callback `adapt` can modify the test's
/// `Context` first.
pub(crate) fn run_with_context(
    adapt: fn(Context) -> Context,
    submission: Submission,
    (suite, test): SuiteTest,
    seed: u64,
) -> RunOutcome {
    let time_limit = Some(Duration::from_secs_f64(test.time_limit_s));
    let config = Config { time_limit, ..Config::sim(seed) };
    let here::Run { result, is_verdict, tally, .. } =
        here::run(Work::Test(suite, test), submission, config, adapt);
    let failure = result.err();
    let Tally { warnings, account, watched, .. } = tally;
    let property = failure.as_ref().and_then(|failure| failure.property.clone());
    let step = failure.as_ref().and_then(|failure| failure.step.clone());
    let kind_and_message =
        failure.map(|failure| ((!is_verdict).then_some(failure.kind), failure.message));
    let hidden = watched
        .iter()
        .filter(|coverage| coverage.avoidable)
        .map(|coverage| coverage.property)
        .collect();
    RunOutcome {
        failure: kind_and_message,
        property,
        step,
        warnings: warnings.into_iter().map(|warning| warning.message).collect(),
        description: account,
        unobserved: hidden,
    }
}
