//! Tests that custom RPCs and message types in a student's Raft (see `Dialect`) neither hide a bug
//! nor make a correct Raft fail.

use broken_raft::{Dialect, RIGHT, bugs, closed};
use labkit::Context;
use testkit::campaign;

use crate::run::{BugInfo, SuiteTest, cluster_tests, find_test, run, run_with_context};

/// The dialects (variants of the RPC messages) in which the checkers can still observe every
/// property.
const OBSERVABLE_DIALECTS: [Dialect; 3] = [Dialect::Hello, Dialect::OwnReply, Dialect::OwnTypes];

#[test]
#[ignore = "slow"]
fn correct_raft_passes_the_tests_with_custom_message_formats() {
    // In CI, each dialect runs a different third of the tests.
    let step = campaign::sample_or_full(3, 1);
    for (index, dialect) in Dialect::ALL.into_iter().enumerate() {
        // Skip the slowest suite, `part4`, because the suite `4b` has the same workloads.
        let tests = cluster_tests().filter(|(suite, _)| suite.id != "part4");
        for (seed, test) in (0..).zip(tests).skip(index % step).step_by(step) {
            let raft = if seed % 2 == 0 { closed(RIGHT) } else { raft::submission() };
            let run = run(dialect.of(raft), test, seed);
            let name = format!("{} in {dialect:?}", test.1.course_name);
            assert_eq!(run.failure, None, "{name}");
            if OBSERVABLE_DIALECTS.contains(&dialect) {
                assert_eq!((run.unobserved, run.warnings), (vec![], vec![]), "{name}");
            }
        }
    }
}

#[test]
fn unreadable_messages_disable_only_the_related_checks() {
    let hidden =
        |dialect: Dialect| run(dialect.of(closed(RIGHT)), find_test("4b/backup"), 1).unobserved;
    let some = hidden(Dialect::SomeHidden);
    assert!(some.contains(&"commit rule") && !some.contains(&"one vote a term"), "{some:?}");
    let all = hidden(Dialect::AllHidden);
    assert!(all.contains(&"commit rule") && all.contains(&"one vote a term"), "{all:?}");
    assert_eq!(hidden(Dialect::OwnHeartbeats), [""; 0]);
}

/// For each bug, this test runs only the tests that its `bug.toml` lists. The example program
/// `dialects` tries all tests.
#[test]
#[ignore = "slow"]
fn tests_still_catch_95_percent_of_bugs_when_raft_uses_custom_rpcs() {
    let is_caught = |bug, dialect: Option<Dialect>| {
        let about = BugInfo::load(bug);
        let make_submission =
            || dialect.into_iter().fold(closed(bug), |raft, dialect| dialect.of(raft));
        let tests = about.tests.iter().filter(|(suite, _)| suite.id != "p2unit");
        let detects_bug =
            |test: &SuiteTest, seed| about.is_detected_by(&run(make_submission(), *test, seed));
        (0..8).any(|seed| tests.clone().any(|test| detects_bug(test, seed)))
    };
    let (mut caught, mut with_hello, mut with_reply) = (Vec::new(), Vec::new(), Vec::new());
    for bug in bugs() {
        // If the bug is missed with `Dialect::Hello`, run it again without a dialect, to check
        // whether the dialect is what hides the bug.
        let is_missed = !is_caught(bug, Some(Dialect::Hello));
        if !is_missed || is_caught(bug, None) {
            caught.push(bug);
            with_hello.extend(is_missed.then_some(bug));
            with_reply.extend((!is_caught(bug, Some(Dialect::OwnReply))).then_some(bug));
        }
    }
    assert!(caught.len() > 70, "{caught:?}");
    for (dialect, missed) in [(Dialect::Hello, with_hello), (Dialect::OwnReply, with_reply)] {
        assert!(20 * missed.len() <= caught.len(), "{dialect:?} hides {missed:?}");
    }
}

/// Cases for tests that steer a cluster into a specific situation. Each is a bug, the ID of the
/// test that targets the bug, and a substring of the expected failure message.
const DIRECTED_TESTS: &[(&str, &str, &str)] = &[
    ("commits-older-terms", "raft-plus/figure8-steered", "applied different commands"),
    ("accepts-stale-appends", "raft-plus/deposed-leader", "applied different commands"),
    ("votes-twice-in-a-term", "raft-plus/second-candidate", "both claim to be the leader"),
    ("forgets-its-vote", "raft-plus/second-candidate", "both claim to be the leader"),
    ("saves-term-and-vote-apart", "raft-plus/votes-between-saves", "both claim to be the leader"),
    ("saves-its-log-in-a-second-write", "raft-plus/entries-between-saves", " applied "),
];

#[test]
fn targeted_tests_catch_bugs_even_with_the_checkers_disabled() {
    for (bug, test, harm) in DIRECTED_TESTS {
        for seed in 0..3 {
            let run =
                run_with_context(Context::without_checkers, closed(bug), find_test(test), seed);
            let (_, message) = run.failure.unwrap_or_else(|| panic!("{bug} passes, seed {seed}"));
            assert!(message.contains(harm), "{bug}, seed {seed}: {message}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn noop_entries_fail_some_course_tests_but_pass_the_raft_plus_suite() {
    let mut failure_count = 0;
    for (seed, test) in (0..).zip(cluster_tests()) {
        let Some((_, message)) = run(closed("adds-a-blank-entry"), test, seed).failure else {
            continue;
        };
        assert_ne!(test.0.id, "raft-plus", "{}: {message}", test.1.id);
        assert!(
            message.contains("added a blank (no-op) entry at index 1. Raft allows this (§8)"),
            "{message}"
        );
        failure_count += 1;
    }
    assert!(failure_count >= 5, "{failure_count}");
}
