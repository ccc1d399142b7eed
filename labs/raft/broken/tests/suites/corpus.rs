//! Tests that each bug in `labs/raft/bugs` is caught by the tests that target it.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::fs;

use broken_raft::{RIGHT, bugs, closed, submission};
use raft_suite::p2unit;

use crate::run::{BugInfo, RunOutcome, SuiteTest, bugs_folder, find_test, run};

/// Number of seeds to try for each bug, because a race condition does not show up in every run.
const SEEDS_PER_BUG: u64 = 8;

#[test]
#[ignore = "slow"]
fn correct_raft_passes_every_test_without_a_warning() {
    for suite in harness::suites() {
        if !matches!(suite.needs, Some("raft" | "raft-internals")) {
            continue;
        }
        for test in suite.tests {
            for (seed, make) in [submission, closed, closed].into_iter().enumerate() {
                let RunOutcome { failure, warnings, .. } =
                    run(make(RIGHT), (suite, test), seed as u64);
                assert_eq!(failure, None, "{} with seed {seed}", test.course_name);
                assert_eq!(warnings, [""; 0], "{} with seed {seed}", test.course_name);
            }
        }
    }
}

/// Returns the names of the tests that target `bug` but miss it with every seed.
fn tests_missing_bug(bug: &'static str) -> Vec<String> {
    let bug_info = BugInfo::load(bug);
    let misses_bug = |test: &&SuiteTest| {
        !(0..SEEDS_PER_BUG).any(|seed| bug_info.is_detected_by(&run(submission(bug), **test, seed)))
    };
    let missing_tests = bug_info.tests.iter().filter(misses_bug);
    missing_tests.map(|(suite, test)| format!("{bug}: {}/{}", suite.id, test.id)).collect()
}

#[test]
fn each_known_bug_is_caught_by_all_tests_listed_for_that_bug() {
    let blind: Vec<String> = bugs().flat_map(tests_missing_bug).collect();
    assert_eq!(blind, [""; 0]);
}

/// The corpus entries that have neither sources nor a `changes.toml` must be exactly the bugs that
/// `broken_raft` implements.
#[test]
fn each_known_bug_has_a_description_folder() {
    let mut described = BTreeSet::new();
    for entry in fs::read_dir(bugs_folder()).expect("a folder") {
        let entry = entry.expect("an entry").path();
        if !entry.join("changes.toml").exists() && !entry.join("src").exists() {
            described.insert(entry.file_name().expect("a name").to_string_lossy().into_owned());
        }
    }
    assert_eq!(described, bugs().map(str::to_owned).collect());
}

/// For each bug, the snapshot contains the message of the first failing `p2unit` test, and then the
/// IDs of all failing tests. If the snapshot changes, check that each test still fails only for the
/// bugs that it targets.
#[test]
#[ignore = "slow"]
fn each_test_in_the_p2unit_suite_catches_at_least_one_bug() {
    let (mut report, mut finders) = (String::new(), BTreeSet::new());
    for bug in bugs() {
        let tests = p2unit::SUITE
            .tests
            .iter()
            .map(|test| (test.id, run(submission(bug), (&p2unit::SUITE, test), 1)));
        let failed: Vec<_> = tests.filter(|(_, run)| run.failure.is_some()).collect();
        if let Some((_, RunOutcome { failure: Some((_, message)), description, .. })) =
            failed.first()
        {
            let _ = writeln!(report, "{bug}: {message}\n    {}", description.join("\n    "));
        }
        for (id, _) in failed {
            let _ = writeln!(report, "  {id}");
            finders.insert(id);
        }
    }
    insta::assert_snapshot!(report);
    let idle = p2unit::SUITE.tests.iter().map(|test| test.id).filter(|id| !finders.contains(id));
    assert_eq!(idle.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn follower_that_copies_leader_commit_with_an_empty_log_gets_a_warning() {
    let test = find_test("p2unit/append-entries-empty-log");
    let RunOutcome { failure, warnings, .. } =
        run(submission("takes-over-the-leaders-commit-index"), test, 1);
    assert_eq!(
        (failure, &warnings[..]),
        (
            None,
            &["a follower with an empty log copied the leader's commit index (10) from a \
               heartbeat. The course's published test expects 10, so this test passes. The Raft \
               paper requires the commit index to stay 0 (Figure 2, AppendEntries rule 5)"
                .to_owned()][..]
        )
    );
}

#[test]
fn leader_that_accepts_a_command_after_kill_gets_a_warning() {
    let test = find_test("raft-plus/killed-servers-end");
    let warnings = run(submission("lives-on-after-kill"), test, 1).warnings;
    let expected = "a leader accepted a command after it was killed";
    assert!(warnings.iter().any(|warning| warning.starts_with(expected)), "{warnings:?}");
}

/// Each entry has a bug, a test that always fails with that bug, and the properties that the
/// failure may report as violated. In these runs, the checkers see the servers' messages but not
/// their internal state.
const EXPECTED_PROPERTIES: &[(&str, &str, &[&str])] = &[
    ("votes-twice-in-a-term", "part4/unreliable-figure8", &["one vote a term"]),
    (
        "votes-whatever-the-log",
        "part2/consensus-with-quorum",
        &["election restriction", "leader completeness"],
    ),
    (
        "overwrites-its-log",
        "part2/concurrent-consensus",
        &["leader append-only", "log matching", "state-machine safety"],
    ),
    ("counts-itself-twice", "part2/concurrent-consensus", &["commit rule"]),
    (
        "takes-over-the-leaders-commit-index",
        "raft-plus/minority",
        &["commit rule", "state-machine safety"],
    ),
    (
        "trusts-heartbeats",
        "part2/partition-reconnect",
        &["log matching", "acknowledged entries stay", "state-machine safety"],
    ),
    ("truncates-what-matches", "raft-plus/lost-answers", &["acknowledged entries stay"]),
    ("truncates-what-matches", "raft-plus/late-entries", &["acknowledged entries stay"]),
    ("keeps-match-indices-of-earlier-terms", "raft-plus/returning-leader", &["commit rule"]),
    (
        "goes-on-applying-after-a-restart",
        "part3/recovery-with-lagging-followers",
        &["course rule: every index is applied"],
    ),
    ("sends-the-whole-log", "4b/rpc-bytes", &["course rule: few bytes"]),
    ("sends-heartbeats-too-often", "part2/rpc-efficiency", &["course rule: few RPCs"]),
    ("adds-a-blank-entry", "part2/consensus-no-failure", &["course rule: no blank entries"]),
    ("applies-newest-first", "part2/rpc-efficiency", &["no gaps"]),
    (
        "forgets-its-log",
        "part3/basic-persistence",
        &["acknowledged entries stay", "election restriction"],
    ),
];

#[test]
fn failure_reports_which_raft_property_was_violated() {
    for (bug, id, properties) in EXPECTED_PROPERTIES {
        for seed in 0..3 {
            let run = run(closed(bug), find_test(id), seed);
            let names_it = run.property.as_deref().is_some_and(|name| properties.contains(&name));
            assert!(names_it, "{bug}: {:?} breaks {:?}", run.failure, run.property);
        }
    }
}
