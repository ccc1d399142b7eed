//! How the driver's own checks, and the course's demands, name what is wrong.
//!
//! The checkers that watch the whole run see most bugs before a test does, so they are left out
//! here, except where a demand is meant.

use broken_raft::{closed, submission};
use labkit::{Context, FailureKind};

use crate::run::{Run, find, run, run_with};

/// The seeds with which each Raft is run.
const SEEDS: std::ops::Range<u64> = 0..5;

/// Rafts, faulty or unusual, tests, and the beginning of the step and a part of the message with
/// which each run fails.
const FAILURES: &[(&str, &str, &str, &str)] = &[
    ("applies-newest-first", "part2/rpc-efficiency", "3. Start", ", expected index "),
    (
        "applies-everything-at-each-commit",
        "part2/consensus-no-failure",
        "2. Agree",
        "applied 100 at index 1, expected index 2",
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
        ", expected index 1: since its start it has applied nothing",
    ),
    (
        "says-that-it-leads",
        "part1/election-no-failure",
        "2. Wait for a leader",
        "expected at most one leader a term; servers 0 and 1 both claim to lead term",
    ),
    (
        "refuses-logs-like-its-own",
        "part1/election-no-failure",
        "2. Wait for a leader",
        "expected one leader among servers 0, 1 and 2; after 10 tries (",
    ),
    (
        "elected-by-a-minority",
        "part1/election-with-failure",
        "7. Expect no leader",
        "expected no leader, since server ",
    ),
    (
        "restarts-its-timer-for-itself-only",
        "part1/election-no-failure",
        "4. Expect the term unchanged",
        " to last, since nothing failed; after 2 s it is term ",
    ),
    (
        "applies-under-the-lock",
        "raft-plus/slow-state-machine",
        "",
        " to remain leader, but server ",
    ),
    ("forgets-its-log", "part3/basic-persistence", "", " at index 1"),
    (
        "refuses-the-first-entries",
        "part2/consensus-no-failure",
        "2. Agree",
        "expected 5 servers to agree on command 100; after 2.",
    ),
    ("refuses-the-first-entries", "part3/basic-persistence", "1. Agree", "times, last by server"),
    (
        "counts-itself-twice",
        "part2/consensus-without-quorum",
        "4. Expect that nobody commits it",
        "have applied 20 there",
    ),
    (
        "begins-with-an-entry-of-its-own",
        "part2/consensus-no-failure",
        "2. Agree",
        "expected command 100 at index 1; it is at index 2",
    ),
    (
        "counts-indices-from-zero",
        "part2/consensus-no-failure",
        "2. Agree",
        "accepted 100 at index 0; the first index is 1",
    ),
    (
        "refuses-logs-like-its-own",
        "part2/consensus-no-failure",
        "2. Agree",
        "expected 5 servers to agree on command 100; after 10.0 s none of servers 0, 1, 2, 3 and 4 \
         has accepted it",
    ),
    ("sends-heartbeats-too-often", "part2/rpc-efficiency", "", " RPCs "),
    (
        "kill-takes-two-seconds",
        "4a/initial-election",
        "End: stop all servers",
        "kill took longer than 1 s; it must return at once",
    ),
];

#[test]
fn a_failure_says_what_is_wrong_and_at_which_step() {
    for &(bug, test, at, part) in FAILURES {
        for seed in SEEDS {
            let run = run_with(Context::without_checkers, closed(bug), find(test), seed);
            let failed = run.failed.unwrap_or_else(|| panic!("{bug} passes {test}, seed {seed}"));
            let message = failed.1;
            assert!(message.contains(part), "{bug}, seed {seed}: {part:?} is not in {message:?}");
            let step = run.step.unwrap_or_default();
            assert!(step.starts_with(at), "{bug}, seed {seed}: at step {step:?}");
        }
    }
}

/// The kind of a failure, and the name of what is demanded; none where it has no name.
type Demand = (FailureKind, Option<&'static str>);

/// Bugs, tests, the demand of the course that they do not meet, and a part of the message.
const DEMANDS: &[(&str, &str, Demand, &str)] = &[
    (
        "sends-heartbeats-too-often",
        "4a/initial-election",
        (FailureKind::Check, Some("few heartbeats")),
        "expected at most 10 requests a second from leader ",
    ),
    (
        "refuses-logs-like-its-own",
        "4b/basic-agree",
        (FailureKind::Liveness, Some("new leader in time")),
        "expected a new leader within 5 s: servers 0, 1 and 2 have been up and connected on a \
         reliable network since 0.0",
    ),
    (
        "start-asks-another-server",
        "4b/basic-agree",
        (FailureKind::Check, None),
        ": start calls Raft.Hello at server ",
    ),
    (
        "make-asks-another-server",
        "4b/basic-agree",
        (FailureKind::Check, None),
        ": make calls Raft.Hello at server ",
    ),
];

#[test]
fn a_server_that_refuses_its_leader_is_not_blamed_for_lost_entries() {
    for test in ["raft-plus/restarts-right-after", "raft-plus/restarts-in-elections"] {
        let Run { failed, warnings, .. } =
            run(closed("follows-only-whom-it-voted-for"), find(test), 1);
        assert_eq!(failed, None);
        let named = "(leaders are followed): server ";
        assert!(matches!(&warnings[..], [one] if one.contains(named)), "{warnings:?}");
    }
}

#[test]
fn a_demand_that_is_not_met_is_named() {
    for &(bug, test, (kind, demand), part) in DEMANDS {
        for seed in SEEDS {
            let Run { failed, property, .. } = run(closed(bug), find(test), seed);
            let (found, message) =
                failed.unwrap_or_else(|| panic!("{bug} passes {test}, seed {seed}"));
            assert!(message.contains(part), "{bug}, seed {seed}: {part:?} is not in {message:?}");
            assert_eq!(
                (found, property.as_deref()),
                (Some(kind), demand),
                "{bug}, seed {seed}: {message}"
            );
        }
    }
}

/// COMP385 counts heartbeats in one test only.
#[test]
fn what_a_course_does_not_demand_is_no_failure() {
    let test = find("part1/election-no-failure");
    for bug in ["sends-heartbeats-too-often", "heartbeats-under-two-names"] {
        assert_eq!(run(submission(bug), test, 1).failed, None, "{bug}");
    }
}

/// Bugs that are slow, wasteful, or wrong in the eyes of another course; tests; and a part of
/// each warning with which a run passes.
const WARNINGS: &[(&str, &str, &str)] = &[
    ("kill-takes-two-seconds", "part1/election-no-failure", ": kill "),
    ("start-asks-another-server", "part2/consensus-no-failure", ": start calls Raft.Hello"),
    ("make-asks-another-server", "part2/consensus-no-failure", ": make "),
    (
        "restarts-its-timer-for-itself-only",
        "4a/initial-election",
        " to last, since nothing failed; after 2 s it is term ",
    ),
    (
        "heartbeats-under-two-names",
        "4a/initial-election",
        "with those of Raft.Hello there are more",
    ),
    ("waits-before-its-first-heartbeat", "4a/initial-election", " won term 1 at 0."),
    (
        "entries-wait-for-a-heartbeat",
        "raft-plus/prompt-entries",
        "entries are sent late: half of the commands are applied ",
    ),
    (
        "sends-everything-at-each-start",
        "raft-plus/entries-travel-once",
        "entries are sent again and again: ",
    ),
    ("sends-the-whole-log", "part2/consensus-no-failure", "sends server "),
    (
        "sends-entries-to-silent-servers",
        "raft-plus/absent-follower",
        "was away for 20 s and missed 20 commands of 5000 bytes",
    ),
    (
        "calls-without-a-bound",
        "raft-plus/waiting-calls",
        " threads after 60 s in which no answer came from ",
    ),
    (
        "asks-for-votes-once",
        "raft-plus/lost-ballots",
        "candidates do not repeat unanswered vote requests: ",
    ),
    (
        "asks-for-votes-without-a-pause",
        "raft-plus/lost-ballots",
        "servers repeat unanswered calls without a pause: ",
    ),
];

#[test]
fn what_is_slow_or_wasteful_passes_with_a_warning() {
    for &(bug, test, part) in WARNINGS {
        for seed in SEEDS {
            let Run { failed, warnings, .. } = run(closed(bug), find(test), seed);
            assert_eq!(failed, None, "{bug}, seed {seed}");
            assert!(!warnings.is_empty(), "{bug}, seed {seed}");
            let others: Vec<_> = warnings.iter().filter(|one| !one.contains(part)).collect();
            assert_eq!(others, [""; 0], "{bug}, seed {seed}");
        }
    }
}

/// A leader out of contact may step down, and bring a later term along when it is back.
#[test]
fn a_leader_that_steps_down_alone_passes() {
    for seed in SEEDS {
        let test = find("part1/election-with-failure");
        let Run { failed, warnings, .. } = run(closed("steps-down-when-alone"), test, seed);
        assert_eq!((failed, &warnings[..]), (None, &[][..]), "seed {seed}");
    }
}
