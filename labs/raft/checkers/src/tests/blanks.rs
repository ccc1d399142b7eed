//! Tests with blank (no-op) log entries. A Raft may skip these entries when it numbers the indices
//! that it returns to clients.

use super::*;
use crate::AppliedLog;

/// Returns a cluster whose leader, server 0, has committed a blank entry followed by two entries
/// with the given command hashes.
fn cluster_with_blank_entry(commands: [u64; 2]) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_accepted_command(0, position(1, 1), int_hash(1)).unwrap();
    let entry = |command| EntrySeen { term: 1, command };
    let entries = [text_hash(""), commands[0], commands[1]].map(entry).to_vec();
    cluster
        .deliver(1, &Append { entries, ..append_request(1, 0, EMPTY_LOG, &[], 0) }, true)
        .unwrap();
    cluster.0.check_accepted_command(0, position(2, 1), int_hash(2)).unwrap();
    cluster.deliver(1, &append_request(1, 0, position(3, 1), &[], 3), true).unwrap();
    cluster
}

#[test]
fn checker_accepts_noop_entries_that_are_hidden_from_clients() {
    let mut cluster = cluster_with_blank_entry([1, 2].map(int_hash));
    assert!(cluster.0.is_blank_at(1));
    cluster.apply(1, 1).unwrap();
    cluster.apply(1, 2).unwrap();
    assert!(!cluster.0.is_blank_at(1), "it has no index now");
    cluster.assert_no_warnings();
    assert_violation(
        cluster.apply(1, 3),
        StateMachineSafety,
        "a majority of the servers stores a different command",
    );
    assert_violation(
        cluster.apply(2, 1),
        NothingButMessages,
        "never received that command in any message",
    );
    let twice = cluster.0.check_accepted_command(0, position(2, 1), int_hash(9));
    assert_violation(twice, LeaderAppendOnly, "assigned index 2 to two different commands");
}

#[test]
fn checker_accepts_entries_that_wrap_the_client_command() {
    let mut cluster = cluster_with_blank_entry(["[1]", "[2]"].map(text_hash));
    cluster.apply(1, 1).unwrap();
    assert_violation(
        cluster.apply(1, 4),
        CommitRule,
        "server 1, a follower, applied index 4 before",
    );
}

#[test]
fn not_reapplying_entries_after_a_restart_violates_only_a_course_rule() {
    let mut log = AppliedLog::new(2);
    log.record(0, 1, &7).unwrap();
    log.skip_to(0, 0);
    let title =
        |verdict: SafetyResult<bool>| Cluster::new().0.failure(&verdict.unwrap_err()).title();
    assert_eq!(title(log.record(0, 2, &8)), "check failed (course rule: every index is applied)");
    assert_eq!(title(log.record(0, 3, &9)), "safety violated (no gaps)");
    assert_eq!(title(log.record(1, 2, &8)), "safety violated (no gaps)");
}
