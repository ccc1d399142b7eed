//! Tests the checks of log contents and log replication.

use super::*;

#[test]
fn checker_reports_a_server_that_loses_acknowledged_entries() {
    let mut cluster = replicated_cluster();
    cluster.restart(2);
    assert_violation(
        cluster.request_votes(2, 2, EMPTY_LOG),
        AcknowledgedEntriesStay,
        "its log is empty",
    );

    let mut cluster = replicated_cluster();
    cluster.elect(2, 1, 2, position(2, 1)).unwrap();
    let started = Position { index: 2, term: 2 };
    let verdict = cluster.0.check_accepted_command(2, started, int_hash(9));
    assert_violation(
        verdict,
        LeaderAppendOnly,
        "although its log already ended with index 2 of term 1",
    );
}

#[test]
fn follower_may_reject_a_request_while_a_conflicting_request_is_pending() {
    let mut cluster = replicated_cluster();
    // Server 2 receives a third entry, and then server 1 becomes leader without that entry.
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), true).unwrap();
    cluster.elect(1, 0, 2, position(2, 1)).unwrap();
    let other = append_request(2, 1, position(2, 1), &[2], 0);
    cluster.0.check_sent_append(1, &other).unwrap();
    let ticket = cluster.0.begin_append(2, &other);
    // Server 2 may refuse, because the pending request may already have removed its entry of term
    // 1.
    cluster.deliver(2, &append_request(2, 1, position(3, 2), &[2], 0), false).unwrap();
    cluster.finish_append(2, ticket, &other, true).unwrap();
    cluster.deliver(2, &append_request(2, 1, position(3, 2), &[2], 0), true).unwrap();
}

#[test]
fn follower_may_delete_entries_that_conflict_with_a_heartbeat() {
    let mut cluster = replicated_cluster();
    // Server 2 receives an entry at index 3. Then server 1 becomes leader and puts a different
    // entry at that index.
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), true).unwrap();
    cluster.elect(1, 0, 2, position(2, 1)).unwrap();
    cluster.deliver(0, &append_request(2, 1, position(2, 1), &[2], 0), true).unwrap();
    cluster.deliver(2, &append_request(2, 1, position(2, 1), &[], 0), true).unwrap();
    cluster.deliver(2, &append_request(2, 1, position(3, 2), &[], 0), false).unwrap();
    cluster.request_votes(2, 3, position(2, 1)).unwrap();
}

#[test]
fn slow_request_from_an_old_leader_does_not_excuse_the_loss_of_newer_entries() {
    let mut cluster = replicated_cluster();
    let old = append_request(1, 0, position(2, 1), &[1], 0);
    cluster.0.check_sent_append(0, &old).unwrap();
    let ticket = cluster.0.begin_append(2, &old);
    cluster.elect(1, 2, 2, position(2, 1)).unwrap();
    cluster.deliver(2, &append_request(2, 1, position(2, 1), &[2], 0), true).unwrap();
    cluster.finish_append(2, ticket, &old, true).unwrap();
    let violation = cluster.request_votes(2, 3, position(3, 1)).unwrap_err();
    assert_eq!(violation.property, Property::AcknowledgedEntriesStay);
}

#[test]
fn checker_accepts_concurrent_append_entries_that_arrive_out_of_order() {
    let mut cluster = replicated_cluster();
    // Server 1 becomes leader without the last entry of server 2. The new leader's second request
    // then arrives before its first request.
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), true).unwrap();
    cluster.elect(1, 0, 2, position(2, 1)).unwrap();
    let (first, second) = (
        append_request(2, 1, position(2, 1), &[2], 0),
        append_request(2, 1, position(3, 2), &[2], 0),
    );
    for append in [&first, &second] {
        cluster.0.check_sent_append(1, append).unwrap();
    }
    let overtakes = cluster.0.begin_append(2, &second);
    let ticket = cluster.0.begin_append(2, &first);
    cluster.finish_append(2, ticket, &first, true).unwrap();
    cluster.finish_append(2, overtakes, &second, true).unwrap();
}

#[test]
fn checker_reports_a_leader_that_overwrites_a_log_entry() {
    let mut cluster = replicated_cluster();
    assert_violation(
        cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).and_then(|()| {
            let started = Position { index: 2, term: 1 };
            cluster.0.check_accepted_command(0, started, int_hash(9))
        }),
        LeaderAppendOnly,
        "assigned index 2 to two different commands",
    );

    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_accepted_command(0, Position { index: 1, term: 1 }, int_hash(9)).unwrap();
    assert_violation(
        cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true),
        LeaderAppendOnly,
        "returned index 1 for a client's command, but sent a different command for that index",
    );
}

#[test]
fn checker_reports_a_follower_that_accepts_entries_after_a_log_gap() {
    let mut cluster = replicated_cluster();
    cluster.0.check_sent_append(0, &append_request(1, 0, position(2, 1), &[1, 1], 0)).unwrap();
    assert_violation(
        cluster.deliver(2, &append_request(1, 0, position(4, 1), &[1], 0), true),
        LogMatching,
        "prevLogIndex 4 and prevLogTerm 1 from server 0, the leader of term 1. However, server 2 \
         was never sent",
    );
}

#[test]
fn entries_received_during_a_crash_may_have_been_persisted() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    let late = append_request(1, 0, EMPTY_LOG, &[1], 0);
    cluster.0.check_sent_append(0, &late).unwrap();
    let life = cluster.incarnation(2);
    cluster.0.crashes(life);
    cluster.0.begins(life, &Request::Append(late));
    cluster.0.starts(Incarnation { number: 2, ..life });
    cluster.deliver(2, &append_request(1, 0, position(1, 1), &[], 0), true).unwrap();

    let later = append_request(1, 0, position(1, 1), &[1], 0);
    cluster.0.check_sent_append(0, &later).unwrap();
    cluster.restart(2);
    cluster.0.begins(Incarnation { number: 2, ..life }, &Request::Append(later));
    let verdict = cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), true);
    assert_violation(
        verdict,
        LogMatching,
        "server 2 was never sent an entry with that index and term",
    );
}

#[test]
fn checker_counts_entries_sent_by_a_leader_as_stored_by_that_leader() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    // The leader crashes before it returns the index of this entry to its client.
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster.restart(0);
    cluster.elect(1, 2, 2, position(1, 1)).unwrap();
    cluster.deliver(0, &append_request(2, 1, position(1, 1), &[], 0), true).unwrap();
}

#[test]
fn checker_rejects_a_request_that_contradicts_known_log_entries() {
    let mut cluster = replicated_cluster();
    cluster.elect(1, 2, 2, position(2, 1)).unwrap();
    assert_violation(
        cluster.deliver(2, &append_request(2, 1, position(1, 1), &[2, 1], 0), true),
        LeaderAppendOnly,
        "conflicts",
    );
    let mut cluster = replicated_cluster();
    let other = [EntrySeen { term: 1, command: text_hash("other") }];
    let append = Append { entries: other.to_vec(), ..append_request(1, 0, EMPTY_LOG, &[], 0) };
    assert_violation(
        cluster.deliver(2, &append, true),
        LogMatching,
        "different commands at index 1",
    );
}

#[test]
fn checker_reports_a_server_that_uses_an_entry_that_was_never_received() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster.0.check_sent_append(0, &append_request(1, 0, position(1, 1), &[], 1)).unwrap();
    cluster.apply(0, 1).unwrap();
    assert_violation(
        cluster.apply(2, 1),
        NothingButMessages,
        "applied command 1 at index 1, but never received",
    );

    // Server 2 never received the entry, so it also must not claim the entry as a candidate or send
    // the entry as a leader.
    assert_violation(
        cluster.request_votes(2, 2, position(1, 1)),
        NothingButMessages,
        "ends with the entry at index 1 of term 1. However, no server ever sent",
    );
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster.elect(2, 0, 2, EMPTY_LOG).unwrap();
    let passed_on = append_request(2, 2, EMPTY_LOG, &[1, 2], 0);
    assert_violation(
        cluster.0.check_sent_append(2, &passed_on),
        NothingButMessages,
        "sent a request as the leader of term 2 that refers to the entry at index 1 of term \
         1",
    );
}

#[test]
fn restarted_leader_may_have_an_entry_that_was_never_sent() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    // Server 0 appended a command to its log, but crashes and restarts before it sends the entry.
    cluster.restart(0);
    cluster.elect(0, 1, 2, position(1, 1)).unwrap();
    cluster.deliver(1, &append_request(2, 0, EMPTY_LOG, &[1, 2], 0), true).unwrap();
}

#[test]
fn checker_rejects_a_match_index_above_the_acknowledged_index() {
    let mut cluster = replicated_cluster();
    let inner = |matched: [LogIndex; 2]| Inner {
        leads: true,
        current_term: 1,
        voted_for: Some(0),
        log: (1..=2).map(|i| EntrySeen { term: 1, command: int_hash(i) }).collect(),
        followers: (1..=2).zip(matched).collect(),
        ..Inner::default()
    };
    let inspect = |cluster: &mut Cluster, matched| {
        let before = cluster.0.known_state(0);
        cluster.0.inspected(cluster.incarnation(0), before, Position::default(), &inner(matched))
    };
    inspect(&mut cluster, [0, 2]).unwrap();
    inspect(&mut cluster, [1, 2]).unwrap();
    inspect(&mut cluster, [0, 2]).unwrap();
    cluster.assert_warning("has matchIndex 0 for server 1, but that matchIndex was previously 1");
    let too_much = "has matchIndex 3 for server 2, but server 2 has acknowledged only the entries \
                    up to index 2";
    assert_violation(inspect(&mut cluster, [1, 3]), MatchIndex, too_much);
    // Two concurrent inspections of a server's state may be reported in the opposite order.
    let before = cluster.0.known_state(0);
    inspect(&mut cluster, [2, 2]).unwrap();
    cluster
        .0
        .inspected(cluster.incarnation(0), before, Position::default(), &inner([1, 2]))
        .unwrap();
}
