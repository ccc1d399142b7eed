//! Helpers that look up a test of a suite and run it in a new simulation.

use contracts::Submission;
use harness::Work;
pub(crate) use harness::here::Run;
use labkit::{Suite, Test};
use labrt::world::Config;

/// Runs `test` once in a new simulation. Panics if the runtime has to stop the run.
pub(crate) fn run(test: &'static Test, submission: Submission, config: Config) -> Run {
    let run =
        harness::here::run(Work::Test(suite_of(test), test), submission, config, |context| context);
    assert!(!run.is_verdict, "{}: {:?}", test.course_name, run.result);
    run
}

/// Returns the test whose name in the course is `course_name`. Panics if there is no such test.
pub(crate) fn find_test(course_name: &str) -> &'static Test {
    harness::suites()
        .flat_map(|suite| suite.tests)
        .find(|test| test.course_name == course_name)
        .unwrap_or_else(|| panic!("no test is named {course_name}"))
}

/// Returns the suite that contains `test`.
fn suite_of(test: &Test) -> &'static Suite {
    let contains_test =
        |suite: &&Suite| suite.tests.iter().any(|t| t.course_name == test.course_name);
    harness::suites().find(contains_test).expect("a test belongs to a suite")
}

/// Returns the Raft suites, both the cluster suites and the suite that inspects the internal state
/// of a server.
pub(crate) fn raft_suites() -> impl Iterator<Item = &'static Suite> {
    let is_raft = |need| matches!(need, "raft" | "raft-internals");
    harness::suites().filter(move |suite| suite.needs.is_some_and(is_raft))
}
