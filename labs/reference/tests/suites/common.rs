//! Runs one test of a suite in a world of its own.

use contracts::Submission;
use harness::Work;
pub(crate) use harness::here::Run;
use labkit::{Suite, Test};
use labrt::world::Config;

/// Runs `test` once in a world of its own, which the runtime must not have to end.
pub(crate) fn run(test: &'static Test, submission: Submission, config: Config) -> Run {
    let run = harness::here::run(Work::Test(suite_of(test), test), submission, config, |same| same);
    assert!(!run.is_verdict, "{}: {:?}", test.course_name, run.result);
    run
}

/// The test of that name.
pub(crate) fn find(course_name: &str) -> &'static Test {
    harness::suites()
        .flat_map(|suite| suite.tests)
        .find(|test| test.course_name == course_name)
        .unwrap_or_else(|| panic!("no test is named {course_name}"))
}

/// The suite that `test` belongs to.
fn suite_of(test: &Test) -> &'static Suite {
    let has = |suite: &&Suite| suite.tests.iter().any(|t| t.course_name == test.course_name);
    harness::suites().find(has).expect("a test belongs to a suite")
}

/// The suites of Raft, those that drive a cluster and the one that looks inside a server.
pub(crate) fn raft_suites() -> impl Iterator<Item = &'static Suite> {
    let is_its = |need| matches!(need, "raft" | "raft-internals");
    harness::suites().filter(move |suite| suite.needs.is_some_and(is_its))
}
