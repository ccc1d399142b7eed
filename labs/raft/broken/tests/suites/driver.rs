//! Tests the failure messages and warnings that come from the cluster test driver and from course
//! requirements.
//!
//! The safety checkers that watch the whole run detect most bugs before the driver does. The test
//! of the driver's messages therefore disables the checkers.

use broken_raft::{closed, submission};
use labkit::{Context, FailureKind};

use crate::run::{RunOutcome, find_test, run, run_with_context};

/// The seeds with which each Raft implementation is run.
const SEEDS: std::ops::Range<u64> = 0..5;

/// Runs that must fail. Each case has the name of a faulty or unusual Raft, a test ID, a prefix of
/// the step that fails, and a substring of the failure message.
const EXPECTED_FAILURES: &[(&str, &str, &str, &str)] = &[
    (
        "applies-newest-first",
        "part2/rpc-efficiency",
        "3. Submit",
        ", but the next index to apply was ",
    ),
    (
        "applies-everything-at-each-commit",
        "part2/consensus-no-failure",
        "2. Commit",
        "applied command 100 at index 1, but the next index to apply was 2",
    ),
    (
        "takes-over-the-leaders-commit-index",
        "raft-plus/minority",
        "",
        "applied different commands at index ",
    ),
    (
        "goes-on-applying-after-a-restart",
        "part3/recovery-with-lagging-followers",
        "",
        ", but the next index to apply was 1. Since its start, the server had applied nothing",
    ),
    (
        "says-that-it-leads",
        "part1/election-no-failure",
        "2. Wait for a leader",
        "servers 0 and 1 both claim to be the leader of term",
    ),
    (
        "refuses-logs-like-its-own",
        "part1/election-no-failure",
        "2. Wait for a leader",
        "expected a leader among servers 0, 1 and 2, but no server claimed to be the leader for ",
    ),
    (
        "elected-by-a-minority",
        "part1/election-with-failure",
        "7. Check that the only connected server does not become the leader",
        "expected no leader, because server ",
    ),
    (
        "restarts-its-timer-for-itself-only",
        "part1/election-no-failure",
        "4. Wait 2 s (by default), and check that the term has not changed",
        " within 2 s, although no server or network link failed",
    ),
    (
        "applies-under-the-lock",
        "raft-plus/slow-state-machine",
        "",
        " to remain the leader, but server ",
    ),
    ("forgets-its-log", "part3/basic-persistence", "", " at index 1"),
    (
        "refuses-the-first-entries",
        "part2/consensus-no-failure",
        "2. Commit",
        "expected 5 servers to apply command 100 within 2.",
    ),
    (
        "refuses-the-first-entries",
        "part3/basic-persistence",
        "1. Commit",
        "times, most recently by server",
    ),
    (
        "counts-itself-twice",
        "part2/consensus-without-quorum",
        "4. Check that no server commits the command",
        "have already applied command 20 at that index",
    ),
    (
        "begins-with-an-entry-of-its-own",
        "part2/consensus-no-failure",
        "2. Commit",
        "expected command 100 at log index 1, but the command is at index 2",
    ),
    (
        "counts-indices-from-zero",
        "part2/consensus-no-failure",
        "2. Commit",
        "accepted command 100 at index 0, but log indices must start at 1",
    ),
    (
        "refuses-logs-like-its-own",
        "part2/consensus-no-failure",
        "2. Commit",
        "expected 5 servers to apply command 100 within 10.0 s, but no server accepted it",
    ),
    ("sends-heartbeats-too-often", "part2/rpc-efficiency", "", " RPCs "),
    (
        "kill-takes-two-seconds",
        "4a/initial-election",
        "Stop all servers at the end of the test",
        "the call to `kill` took longer than 1 s. This method must return immediately",
    ),
];

#[test]
fn failure_reports_the_problem_and_the_test_step() {
    for &(bug, test, step_prefix, part) in EXPECTED_FAILURES {
        for seed in SEEDS {
            let run =
                run_with_context(Context::without_checkers, closed(bug), find_test(test), seed);
            let failed = run.failure.unwrap_or_else(|| panic!("{bug} passes {test}, seed {seed}"));
            let message = failed.1;
            assert!(message.contains(part), "{bug}, seed {seed}: {part:?} is not in {message:?}");
            let step = run.step.unwrap_or_default();
            assert!(step.starts_with(step_prefix), "{bug}, seed {seed}: at step {step:?}");
        }
    }
}

/// The kind of a failure, and the name of the violated course requirement. The name is `None` if
/// the requirement is unnamed.
type Requirement = (FailureKind, Option<&'static str>);

/// Runs that violate a course requirement. Each case has a bug, a test ID, the violated
/// requirement, and a substring of the failure message.
const VIOLATED_REQUIREMENTS: &[(&str, &str, Requirement, &str)] = &[
    (
        "sends-heartbeats-too-often",
        "4a/initial-election",
        (FailureKind::Check, Some("few heartbeats")),
        "expected at most 10 requests per second from leader ",
    ),
    (
        "refuses-logs-like-its-own",
        "4b/basic-agree",
        (FailureKind::Liveness, Some("new leader in time")),
        "expected a new leader within 5 s, but servers 0, 1 and 2 have had no leader since 0.0",
    ),
    (
        "start-asks-another-server",
        "4b/basic-agree",
        (FailureKind::Check, None),
        ": `start` sends the RPC `Raft.Hello` to server ",
    ),
    (
        "make-asks-another-server",
        "4b/basic-agree",
        (FailureKind::Check, None),
        ": `make` sends the RPC `Raft.Hello` to server ",
    ),
];

#[test]
fn follower_that_rejects_the_leader_is_not_blamed_for_lost_entries() {
    for test in ["raft-plus/restarts-right-after", "raft-plus/restarts-in-elections"] {
        let RunOutcome { failure, warnings, .. } =
            run(closed("follows-only-whom-it-voted-for"), find_test(test), 1);
        assert_eq!(failure, None);
        let expected = "(leaders are followed): server ";
        assert!(matches!(&warnings[..], [warning] if warning.contains(expected)), "{warnings:?}");
    }
}

#[test]
fn failure_reports_which_course_requirement_was_violated() {
    for &(bug, test, (kind, demand), part) in VIOLATED_REQUIREMENTS {
        for seed in SEEDS {
            let RunOutcome { failure, property, .. } = run(closed(bug), find_test(test), seed);
            let (found, message) =
                failure.unwrap_or_else(|| panic!("{bug} passes {test}, seed {seed}"));
            assert!(message.contains(part), "{bug}, seed {seed}: {part:?} is not in {message:?}");
            assert_eq!(
                (found, property.as_deref()),
                (Some(kind), demand),
                "{bug}, seed {seed}: {message}"
            );
        }
    }
}

/// The suites of the course COMP385 limit the number of heartbeats in one test only, so a Raft that
/// sends too many passes the election test.
#[test]
fn election_test_without_a_heartbeat_limit_accepts_frequent_heartbeats() {
    let test = find_test("part1/election-no-failure");
    for bug in ["sends-heartbeats-too-often", "heartbeats-under-two-names"] {
        assert_eq!(run(submission(bug), test, 1).failure, None, "{bug}");
    }
}

/// Runs that must pass with warnings, because the bug is only slow, wasteful, or forbidden by
/// another course. Each case has a bug, a test ID, and a substring of every warning.
const EXPECTED_WARNINGS: &[(&str, &str, &str)] = &[
    ("kill-takes-two-seconds", "part1/election-no-failure", " `kill` "),
    (
        "start-asks-another-server",
        "part2/consensus-no-failure",
        ": `start` sends the RPC `Raft.Hello`",
    ),
    ("make-asks-another-server", "part2/consensus-no-failure", " `make` "),
    (
        "restarts-its-timer-for-itself-only",
        "4a/initial-election",
        " within 2 s, although no server or network link failed",
    ),
    (
        "heartbeats-under-two-names",
        "4a/initial-election",
        "The leader exceeds this limit if its `Raft.Hello` RPCs are counted",
    ),
    (
        "waits-before-its-first-heartbeat",
        "4a/initial-election",
        " won the election for term 1 at 0.",
    ),
    (
        "entries-wait-for-a-heartbeat",
        "raft-plus/prompt-entries",
        "the leader sends new entries late. Half of the commands took ",
    ),
    (
        "sends-everything-at-each-start",
        "raft-plus/entries-travel-once",
        "the leader sends the same entries many times. ",
    ),
    ("sends-the-whole-log", "part2/consensus-no-failure", "keeps resending entries up to index "),
    (
        "sends-entries-to-silent-servers",
        "raft-plus/absent-follower",
        "was disconnected for 20 s and missed 20 commands of 5000 bytes",
    ),
    (
        "calls-without-a-bound",
        "raft-plus/waiting-calls",
        " threads after 60 s without a reply from ",
    ),
    (
        "asks-for-votes-once",
        "raft-plus/lost-ballots",
        "candidates do not resend unanswered vote requests, ",
    ),
    (
        "asks-for-votes-without-a-pause",
        "raft-plus/lost-ballots",
        "servers resend unanswered requests without a pause. ",
    ),
];

#[test]
fn slow_or_wasteful_raft_passes_with_a_warning() {
    for &(bug, test, part) in EXPECTED_WARNINGS {
        for seed in SEEDS {
            let RunOutcome { failure, warnings, .. } = run(closed(bug), find_test(test), seed);
            assert_eq!(failure, None, "{bug}, seed {seed}");
            assert!(!warnings.is_empty(), "{bug}, seed {seed}");
            let others: Vec<_> =
                warnings.iter().filter(|warning| !warning.contains(part)).collect();
            assert_eq!(others, [""; 0], "{bug}, seed {seed}");
        }
    }
}

/// A disconnected leader is allowed to step down, and to have a higher term when it reconnects.
#[test]
fn election_test_allows_a_disconnected_leader_to_step_down() {
    for seed in SEEDS {
        let test = find_test("part1/election-with-failure");
        let RunOutcome { failure, warnings, .. } = run(closed("steps-down-when-alone"), test, seed);
        assert_eq!((failure, &warnings[..]), (None, &[][..]), "seed {seed}");
    }
}
