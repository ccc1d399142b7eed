//! Tests that the failure reports for the built-in bugs cite only events that really happened,
//! and that their hints name the faulty part.

use std::path::PathBuf;

use broken_raft::{bugs, closed, submission};
use citations::Verification;
use citations::hints::{HintScore, faulty_parts};
use contracts::Submission;
use harness::{Work, here};
use labkit::Failure;
use labrt::time::Duration;
use labrt::world::Config;
use reports::Trace;
use testkit::{Folder, campaign};

use crate::run::{BugInfo, SuiteTest, cluster_tests, find_test};

/// Runs a test once, and returns its failure. Writes the trace to the file `trace`, if given.
fn failure_of(
    submission: Submission,
    (suite, test): SuiteTest,
    seed: u64,
    trace: Option<PathBuf>,
) -> Option<Failure> {
    let time_limit = Some(Duration::from_secs_f64(test.time_limit_s));
    let config = Config { time_limit, trace, ..Config::sim(seed) };
    here::run(Work::Test(suite, test), submission, config, |context| context).result.err()
}

/// Runs a test once. If the run fails with a report that needs a check, repeats the run with a
/// trace and returns the failure and the trace.
fn failure_with_trace(
    submission: impl Fn() -> Submission,
    test: SuiteTest,
    seed: u64,
) -> Option<(Failure, Trace)> {
    failure_of(submission(), test, seed, None).filter(citations::needs_check)?;
    let folder = Folder::open_in(&std::env::temp_dir());
    let file = folder.path("trace.jsonl");
    let failure = failure_of(submission(), test, seed, Some(file.clone()))?;
    Some((failure, Trace::read(&file).expect("a trace")))
}

/// Runs each bug in the tests that target it, and in random scenarios. With `LAB_FULL=1`, also runs
/// each bug in every other test of a cluster.
#[test]
#[ignore = "slow"]
fn every_hint_names_a_faulty_part_of_the_raft() {
    let mut score = HintScore::default();
    let drawn = find_test("raft-plus/drawn-scenarios");
    for bug in bugs() {
        let faulty = faulty_parts("raft", bug).expect("a bug.toml");
        let targeted = BugInfo::load(bug).tests.into_iter().chain([drawn]);
        let others = cluster_tests().filter(|_| campaign::is_full()).enumerate();
        let runs = targeted.flat_map(|test| (0..4).map(move |seed| (seed, test)));
        for (seed, test) in runs.chain(others.map(|(index, test)| (index + 4, test))) {
            // The checkers see the internal state of the servers only for even seeds.
            let make =
                if seed % 2 == 0 || test.0.needs != Some("raft") { submission } else { closed };
            if let Some(failure) = failure_of(make(bug), test, seed as u64, None) {
                let name = format!("{bug} in {}/{}, seed {seed}", test.0.id, test.1.id);
                score.check(&name, &faulty, &failure);
            }
        }
    }
    score.assert_right(450);
}

#[test]
#[ignore = "slow"]
fn every_event_cited_in_a_failure_message_is_in_the_trace() {
    let mut verification = Verification::default();
    let drawn = find_test("raft-plus/drawn-scenarios");
    for bug in bugs() {
        let tests = BugInfo::load(bug).tests.into_iter().chain([drawn]);
        // The unit tests of `p2unit` call a single server directly, so their traces have no RPCs.
        for test in tests.filter(|(suite, _)| suite.needs == Some("raft")) {
            for seed in 0..campaign::sample_or_full(2, 12) {
                // The checkers see the internal state of the servers only for even seeds.
                let make = if seed % 2 == 0 { submission } else { closed };
                if let Some((failure, trace)) = failure_with_trace(|| make(bug), test, seed) {
                    let name = format!("{bug} in {}, seed {seed}", test.1.id);
                    verification.check(&name, &failure, &trace);
                }
            }
        }
    }

    verification.assert_true(1000);
}

#[test]
fn verification_detects_a_cited_event_that_is_not_in_the_trace() {
    let test = find_test("part3/basic-persistence");
    let (mut failure, trace) =
        failure_with_trace(|| closed("forgets-its-log"), test, 1).expect("a failure");
    let citation = "server 1 acknowledges the entries up to index 99 of term 1 to server 0, the \
                    leader of term 1";
    failure.details.push(format!("  9.000000 s  {citation}"));
    let mut verification = Verification::default();
    verification.check("run", &failure, &trace);
    assert_eq!(verification.problems, [format!("run: the trace does not show `{citation}`")]);
}
