//! Runs a test in a world of its own.

use std::fs;
use std::path::{Path, PathBuf};

use contracts::Submission;
use harness::{Work, here};
use labkit::{Context, FailureKind, Suite, Tally, Test};
use labrt::time::Duration;
use labrt::world::Config;
use toml::{Table, Value};

/// The outcome of a run.
#[derive(Debug)]
pub(crate) struct Run {
    /// What is wrong, if something is; without a kind when the run itself had to be ended.
    pub(crate) failed: Option<(Option<FailureKind>, String)>,
    /// The property or the demand that is broken, if one is.
    pub(crate) property: Option<Box<str>>,
    /// The step of the test at which it was seen.
    pub(crate) step: Option<String>,
    pub(crate) warnings: Vec<String>,
    /// What was given and called, for tests that say so.
    pub(crate) account: Vec<String>,
    /// The properties that the submission's own messages left unobserved.
    pub(crate) hidden: Vec<&'static str>,
}

/// A test, and its suite.
pub(crate) type Found = (&'static Suite, &'static Test);

/// The test with this full id.
pub(crate) fn find(id: &str) -> Found {
    let (suite, test) = id.split_once('/').expect("a full id");
    let suite = harness::suites().find(|known| known.id == suite).expect("a suite");
    (suite, suite.tests.iter().find(|known| known.id == test).expect("a test"))
}

/// The tests that run a cluster.
pub(crate) fn cluster_tests() -> impl Iterator<Item = Found> {
    let suites = harness::suites().filter(|suite| suite.needs == Some("raft"));
    suites.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
}

/// The folder with the descriptions of the bugs.
pub(crate) fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../bugs")
}

/// A bug's `bug.toml`.
pub(crate) struct About {
    /// The tests that are meant for it.
    pub(crate) tests: Vec<Found>,
    warns: bool,
}

impl About {
    pub(crate) fn of(bug: &str) -> Self {
        let text = fs::read_to_string(folder().join(bug).join("bug.toml"));
        let text = text.unwrap_or_else(|why| panic!("{bug}: cannot read bug.toml: {why}"));
        let about: Table = text.parse().expect("TOML");
        let tests = about["tests"].as_array().expect("a list").iter().filter_map(Value::as_str);
        let warns = about.get("warns").and_then(Value::as_bool) == Some(true);
        Self { tests: tests.map(find).collect(), warns }
    }

    /// A run sees a bug when it fails, or when it warns and the bug does no harm.
    pub(crate) fn is_seen_in(&self, run: &Run) -> bool {
        run.failed.is_some() || self.warns && !run.warnings.is_empty()
    }
}

/// Runs a test once, on the simulated clock.
pub(crate) fn run(submission: Submission, test: Found, seed: u64) -> Run {
    run_with(|context| context, submission, test, seed)
}

/// The same in a context that `adapt` may change.
pub(crate) fn run_with(
    adapt: fn(Context) -> Context,
    submission: Submission,
    (suite, test): Found,
    seed: u64,
) -> Run {
    let time_limit = Some(Duration::from_secs_f64(test.time_limit_s));
    let config = Config { time_limit, ..Config::sim(seed) };
    let here::Run { result, is_verdict, tally, .. } =
        here::run(Work::Test(suite, test), submission, config, adapt);
    let failure = result.err();
    let Tally { warnings, account, watched, .. } = tally;
    let property = failure.as_ref().and_then(|failure| failure.property.clone());
    let step = failure.as_ref().and_then(|failure| failure.step.clone());
    let failed = failure.map(|failure| ((!is_verdict).then_some(failure.kind), failure.message));
    let hidden = watched.iter().filter(|of| of.avoidable).map(|of| of.property).collect();
    Run { failed, property, step, warnings, account, hidden }
}
