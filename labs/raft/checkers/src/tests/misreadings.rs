//! Tests that the indices which leaders return override the checkers' reading of custom messages.

use super::*;

/// Returns a cluster in which server 0 leads term 1, and has accepted the commands 1 to `count`.
fn cluster_with_commands(count: LogIndex) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    (1..=count).for_each(|index| accept(&mut cluster, index, index).unwrap());
    cluster
}

fn accept(cluster: &mut Cluster, index: LogIndex, command: LogIndex) -> SafetyResult {
    let leader = cluster.incarnation(0);
    cluster.0.accepted(leader, 1, position(index, 1), int_hash(command.cast_signed()))
}

/// Builds a custom request of term 1 that has the given `commands` after `prev_index`.
fn custom_append(prev_index: LogIndex, commands: &[i64]) -> Append {
    let entry = |command: &i64| EntrySeen { term: 1, command: int_hash(*command) };
    Append {
        entries: commands.iter().map(entry).collect(),
        placement: Placement::Inferred,
        ..append_request(1, 0, position(prev_index, prev_index.min(1)), &[], 0)
    }
}

fn hidden_reason(cluster: &Cluster, property: Property) -> Option<String> {
    cluster.0.watched().into_iter().find(|watched| watched.property == property)?.hidden
}

#[track_caller]
fn assert_entries_are_unobserved(cluster: &Cluster) {
    assert!(hidden_reason(cluster, LogMatching).unwrap().contains("do not match the indices"));
    assert_eq!(hidden_reason(cluster, StateMachineSafety), None);
    assert_eq!(hidden_reason(cluster, OneVoteATerm), None);
}

#[test]
fn custom_request_with_expected_indices_keeps_log_checks_enabled() {
    let mut cluster = cluster_with_commands(3);
    for append in [custom_append(0, &[1, 2]), custom_append(1, &[2, 3]), custom_append(0, &[1])] {
        cluster.deliver(1, &append, true).unwrap();
    }
    assert_eq!(hidden_reason(&cluster, LogMatching), None);
}

#[test]
fn custom_request_with_a_duplicated_command_disables_log_checks() {
    let mut cluster = cluster_with_commands(1);
    cluster.deliver(1, &custom_append(0, &[1]), true).unwrap();
    cluster.deliver(1, &custom_append(1, &[1]), true).unwrap();
    assert_entries_are_unobserved(&cluster);
}

#[test]
fn custom_request_with_reordered_entries_disables_log_checks() {
    let mut cluster = cluster_with_commands(2);
    cluster.deliver(1, &custom_append(0, &[2, 1]), true).unwrap();
    assert_entries_are_unobserved(&cluster);
}

#[test]
fn index_mismatch_found_after_a_custom_request_disables_log_checks() {
    let mut cluster = cluster_with_commands(0);
    cluster.deliver(1, &custom_append(0, &[2]), true).unwrap();
    accept(&mut cluster, 1, 1).unwrap();
    assert_entries_are_unobserved(&cluster);
}

#[test]
fn standard_request_with_reordered_entries_is_a_violation() {
    let mut cluster = cluster_with_commands(2);
    let append = Append { placement: Placement::Defined, ..custom_append(0, &[2, 1]) };
    assert_violation(cluster.deliver(1, &append, true), LeaderAppendOnly, "a different command");
}

#[test]
fn two_commands_at_one_index_are_a_violation_even_with_custom_requests() {
    let mut cluster = cluster_with_commands(1);
    cluster.deliver(1, &custom_append(0, &[1]), true).unwrap();
    assert_violation(accept(&mut cluster, 1, 2), LeaderAppendOnly, "two different commands");
}
