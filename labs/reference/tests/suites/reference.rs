//! Runs the suites on the reference Raft and the reference bank, on the simulated clock and on the
//! real clock.

use harness::Work;
use labkit::Test;
use labrt::time::Duration;
use labrt::world::Config;
use raft_suite::{Setup, on_cluster};

use crate::common::{self, Run, find_test, raft_suites};

fn run(test: &'static Test, config: Config) -> Run {
    let submission = raft::submission().bank::<bank::Bank>();
    common::run(test, submission, config)
}

#[test]
fn reference_raft_passes_every_test_on_the_simulated_clock() {
    for suite in raft_suites() {
        for test in suite.tests {
            for seed in 0..5 {
                let Run { result, mut tally, stats, .. } = run(test, Config::sim(seed));
                assert_eq!(result, Ok(()), "{} with seed {seed}", test.course_name);
                assert!(stats.time.as_secs_f64() < test.time_limit_s, "{}", test.course_name);
                assert_eq!(tally.warnings, [], "{}", test.course_name);
                // Skip the test that runs random scenarios, because its steps depend on the
                // scenario.
                if suite.needs == Some("raft") && test.id != scenario::DRAWN_TEST {
                    assert_eq!(
                        tally.steps.pop().as_deref(),
                        Some("Stop all servers at the end of the test")
                    );
                    assert_eq!(tally.steps, test.steps, "{}", test.course_name);
                }
            }
        }
    }
}

#[test]
fn same_seed_reproduces_the_same_run() {
    for test in raft_suite::part2::SUITE.tests {
        let hash = |seed| run(test, Config::sim(seed)).stats.hash;
        let (once, again, other) = (hash(1), hash(1), hash(2));
        assert_eq!(once, again, "{}", test.course_name);
        assert_ne!(once, other, "{}", test.course_name);
    }
}

#[test]
fn test_result_includes_the_number_of_commits() {
    let run = run(find_test("TestConsensusNoFailurePart2"), Config::sim(1));
    assert_eq!(run.tally.commits, 3);
}

#[test]
fn passing_test_reports_how_often_each_requirement_was_checked() {
    let run = run(find_test("TestInitialElection4A"), Config::sim(1));
    let checks = |demand: &str| {
        let mut watched = run.tally.watched.iter();
        let watched = watched.find(|watched| watched.property == demand).expect("a demand");
        watched.not_observed.is_none().then_some(watched.checks)
    };
    assert!(checks("few heartbeats") > Some(20), "{:?}", run.tally.watched);
    assert_eq!(checks("new leader in time"), Some(1), "{:?}", run.tally.watched);
}

#[test]
fn every_lab_test_has_a_unique_id_and_complete_metadata() {
    let tests: Vec<&Test> = harness::suites().flat_map(|suite| suite.tests).collect();
    for test in &tests {
        let same = tests.iter().filter(|other| other.course_name == test.course_name);
        assert_eq!(same.count(), 1, "{}", test.course_name);
        assert!(!test.id.is_empty() && !test.description.is_empty(), "{test:?}");
        assert!(test.time_limit_s > 0.0, "{test:?}");
    }
    for suite in harness::suites() {
        for test in suite.tests {
            // Tests that were added to a suite later have 0 points, because they must not change
            // the point totals that were already released.
            let is_drawn = test.id == scenario::DRAWN_TEST;
            let may_be_free = is_drawn
                || ["snapshots", "kv"].contains(&suite.id)
                || ["channels-quit-closed", "mutex-quit-closed", "three-reduces", "kept-votes"]
                    .contains(&test.id);
            assert!(test.points > 0 || may_be_free, "{test:?}");
            assert!(test.points == 0 || !is_drawn, "{test:?}");
            let same = suite.tests.iter().filter(|other| other.id == test.id);
            assert_eq!(same.count(), 1, "{}/{}", suite.id, test.id);
        }
    }
}

/// A test of agreement that tolerates any number of elections. The course tests expect a stable
/// leader, which a busy machine does not guarantee on the real clock.
const EVENTUAL_AGREEMENT: &Test = &Test {
    id: "eventual-agreement",
    course_name: "TestEventualAgreement",
    description: "Five servers elect a leader and agree on three commands",
    run: |ctx| {
        on_cluster(ctx, Setup::comp385(5), |cluster| {
            for command in 1..=3_i64 {
                cluster.agree_within(command, 5, Duration::from_mins(2))?;
            }
            Ok(())
        })
    },
    ..Test::DEFAULT
};

#[test]
fn reference_raft_reaches_agreement_on_the_real_clock() {
    let suite = raft_suites().find(|suite| suite.id == "part2").expect("the suite part2");
    let work = Work::Test(suite, EVENTUAL_AGREEMENT);
    let run = harness::here::run(work, raft::submission(), Config::real(1), |context| context);
    assert_eq!(run.result, Ok(()));
}

#[test]
fn reference_bank_passes_every_test_on_the_simulated_clock() {
    for test in bank_suite::SUITE.tests {
        for seed in 0..20 {
            let Run { result, tally, stats, .. } = run(test, Config::sim(seed));
            assert_eq!(result, Ok(()), "{} with seed {seed}", test.course_name);
            assert!(stats.time.as_secs_f64() < test.time_limit_s, "{}", test.course_name);
            assert_eq!(tally.steps, test.steps, "{}", test.course_name);
            assert_eq!(tally.warnings, [], "{}", test.course_name);
            for watched in tally.watched {
                // The `logging` check is not observed here, because log lines are not counted when
                // the submission runs inside the test process.
                let is_observed = test.id != "logging";
                assert_eq!(watched.not_observed.is_none(), is_observed, "{watched:?}");
            }
        }
    }
}

#[test]
fn reference_bank_passes_the_short_tests_on_the_real_clock() {
    for course_name in ["TestFewTransfers", "TestCreateAccountOnce", "TestMoneyIsConserved"] {
        let run = run(find_test(course_name), Config::real(1));
        assert_eq!(run.result, Ok(()), "{course_name}");
        assert_eq!(run.tally.warnings, [], "{course_name}");
    }
}

#[test]
fn check_that_pauses_threads_is_reported_as_skipped_on_the_real_clock() {
    let run = run(find_test("TestPausedTransfer"), Config::real(1));
    assert_eq!(run.result, Ok(()));
    let not_observed: Vec<_> =
        run.tally.watched.iter().map(|w| w.not_observed.as_deref()).collect();
    assert_eq!(not_observed, [Some("threads can be paused only on the simulated clock")]);
}
