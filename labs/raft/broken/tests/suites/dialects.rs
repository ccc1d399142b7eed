//! A student's own messages neither hide a bug nor make one.

use broken_raft::{Dialect, RIGHT, bugs, closed};
use labkit::Context;
use testkit::campaign;

use crate::run::{About, Found, cluster_tests, find, run, run_with};

/// The dialects that leave everything observed.
const HARMLESS: [Dialect; 3] = [Dialect::Hello, Dialect::OwnReply, Dialect::OwnTypes];

#[test]
#[ignore = "slow"]
fn a_correct_raft_passes_every_test_in_every_dialect() {
    // In CI, each dialect gets a different third of the tests.
    let step = campaign::size(3, 1);
    for (index, dialect) in Dialect::ALL.into_iter().enumerate() {
        // `4b` has the workloads of `part4`, which take the longest.
        let tests = cluster_tests().filter(|(suite, _)| suite.id != "part4");
        for (seed, test) in (0..).zip(tests).skip(index % step).step_by(step) {
            let raft = if seed % 2 == 0 { closed(RIGHT) } else { raft::submission() };
            let run = run(dialect.of(raft), test, seed);
            let name = format!("{} in {dialect:?}", test.1.course_name);
            assert_eq!(run.failed, None, "{name}");
            if HARMLESS.contains(&dialect) {
                assert_eq!((run.hidden, run.warnings), (vec![], vec![]), "{name}");
            }
        }
    }
}

#[test]
fn hidden_messages_leave_only_their_own_properties_unobserved() {
    let hidden = |dialect: Dialect| run(dialect.of(closed(RIGHT)), find("4b/backup"), 1).hidden;
    let some = hidden(Dialect::SomeHidden);
    assert!(some.contains(&"commit rule") && !some.contains(&"one vote a term"), "{some:?}");
    let all = hidden(Dialect::AllHidden);
    assert!(all.contains(&"commit rule") && all.contains(&"one vote a term"), "{all:?}");
    assert_eq!(hidden(Dialect::OwnHeartbeats), [""; 0]);
}

/// Only the tests that are meant for a bug count here; the example `dialects` tries all.
#[test]
#[ignore = "slow"]
fn nineteen_of_twenty_bugs_are_still_caught_with_an_rpc_or_a_reply_of_their_own() {
    let is_caught = |bug, dialect: Option<Dialect>| {
        let about = About::of(bug);
        let spoken = || dialect.into_iter().fold(closed(bug), |raft, dialect| dialect.of(raft));
        let tests = about.tests.iter().filter(|(suite, _)| suite.id != "p2unit");
        let sees = |test: &Found, seed| about.is_seen_in(&run(spoken(), *test, seed));
        (0..8).any(|seed| tests.clone().any(|test| sees(test, seed)))
    };
    let (mut caught, mut with_hello, mut with_reply) = (Vec::new(), Vec::new(), Vec::new());
    for bug in bugs() {
        // Only a bug that the first dialect misses is also run without one, to see if it is hidden.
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

/// Bugs, the directed test for each, and the harm that it shows.
const STEERED: &[(&str, &str, &str)] = &[
    ("commits-older-terms", "raft-plus/figure8-steered", "applied different commands"),
    ("accepts-stale-appends", "raft-plus/deposed-leader", "applied different commands"),
    ("votes-twice-in-a-term", "raft-plus/second-candidate", "both claim to lead"),
    ("forgets-its-vote", "raft-plus/second-candidate", "both claim to lead"),
    ("saves-term-and-vote-apart", "raft-plus/votes-between-saves", "both claim to lead"),
    ("saves-its-log-in-a-second-write", "raft-plus/entries-between-saves", " applied "),
];

#[test]
fn directed_tests_see_the_harm_without_the_checkers() {
    for (bug, test, harm) in STEERED {
        for seed in 0..3 {
            let run = run_with(Context::without_checkers, closed(bug), find(test), seed);
            let (_, message) = run.failed.unwrap_or_else(|| panic!("{bug} passes, seed {seed}"));
            assert!(message.contains(harm), "{bug}, seed {seed}: {message}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_blank_entry_passes_raft_plus_and_is_named_by_the_courses_tests() {
    let mut named = 0;
    for (seed, test) in (0..).zip(cluster_tests()) {
        let Some((_, message)) = run(closed("adds-a-blank-entry"), test, seed).failed else {
            continue;
        };
        assert_ne!(test.0.id, "raft-plus", "{}: {message}", test.1.id);
        assert!(message.contains("has added a blank entry at index 1 (§8)"), "{message}");
        named += 1;
    }
    assert!(named >= 5, "{named}");
}
