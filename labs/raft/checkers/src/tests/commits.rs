//! Tests the checks that decide which entries are committed and which servers may apply them.

use super::*;

#[test]
fn checker_allows_a_commit_only_after_a_majority_stores_the_entry() {
    let mut cluster = replicated_cluster();
    cluster.apply(0, 1).unwrap();
    cluster.deliver(1, &append_request(1, 0, position(2, 1), &[], 2), true).unwrap();
    cluster.apply(1, 1).unwrap();
    let expected = "no follower acknowledged index 3 to server 0, the leader of term 1";
    assert_violation(cluster.apply(1, 3), CommitRule, expected);

    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_sent_append(0, &append_request(1, 0, EMPTY_LOG, &[1], 0)).unwrap();
    assert_violation(cluster.apply(0, 1), CommitRule, "server 0 applied the entry at index 1");
    assert_violation(
        cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 1), true),
        CommitRule,
        "announced that index 1 is committed",
    );
}

#[test]
fn checker_allows_a_commit_when_entries_were_sent_out_of_order() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_sent_append(0, &append_request(1, 0, position(2, 1), &[1], 0)).unwrap();
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster.apply(0, 1).unwrap();
}

/// Reproduces Figure 8 (c) of the Raft paper. The entry of term 2 is stored on a majority, but the
/// leader of term 4 must not commit it by counting replicas.
#[test]
fn checker_rejects_committing_an_old_term_entry_by_counting_replicas() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 2, EMPTY_LOG).unwrap();
    cluster.0.check_sent_append(0, &append_request(2, 0, EMPTY_LOG, &[2], 0)).unwrap();
    cluster.elect(0, 2, 4, position(1, 2)).unwrap();
    cluster.deliver(2, &append_request(4, 0, EMPTY_LOG, &[2], 0), true).unwrap();
    let committed = append_request(4, 0, position(1, 2), &[4], 1);
    assert_violation(
        cluster.0.check_sent_append(0, &committed),
        CommitRule,
        "only together with an entry of term 4",
    );

    let honest = append_request(4, 0, position(1, 2), &[4], 0);
    cluster.deliver(2, &honest, true).unwrap();
    cluster.deliver(2, &append_request(4, 0, position(2, 4), &[], 2), true).unwrap();
}

#[test]
fn checker_rejects_a_leader_that_lacks_a_committed_entry() {
    let mut cluster = replicated_cluster();
    cluster.deliver(1, &append_request(1, 0, position(2, 1), &[], 2), true).unwrap();
    // Clear what the checkers know about each server's log, so that they cannot check the logs of
    // the voters.
    for server in &mut cluster.0.servers[..3] {
        server.held_log = HeldLog::default();
    }
    assert_violation(
        cluster.elect(1, 2, 2, position(1, 1)),
        LeaderCompleteness,
        "lacks the entry at index 2 of term 1",
    );
}

#[test]
fn checker_rejects_applying_a_command_other_than_the_committed_command() {
    let mut cluster = replicated_cluster();
    let verdict = cluster.0.check_apply(1, 2, text_command(&"x"));
    assert_violation(
        verdict,
        StateMachineSafety,
        "a majority of the servers stores a different command",
    );
}

/// Reproduces the scenario `servers 3; until 0.826s; 0.823 submit; 0.825 crash leader`, and the
/// election that follows the crash.
#[test]
fn checker_allows_overwriting_an_entry_that_a_crashed_leader_lost() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_accepted_command(0, Position { index: 1, term: 1 }, int_hash(1)).unwrap();
    // The leader sends the entry before persisting it, and then crashes. Two of the three servers
    // appear to store the entry.
    cluster.deliver_and_lose_reply(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster.restart(0);
    cluster.elect(2, 0, 2, EMPTY_LOG).unwrap();
    cluster.deliver(0, &conflicting_append(), true).unwrap();
    cluster.0.check_apply(2, 1, text_command(&"other")).unwrap();
    cluster.deliver(1, &Append { commit: 1, ..conflicting_append() }, true).unwrap();
    cluster.0.check_apply(1, 1, text_command(&"other")).unwrap();
}

/// Returns an AppendEntries request from server 2, the leader of term 2, with the command "other"
/// at index 1.
fn conflicting_append() -> Append {
    let command = text_hash("other");
    Append {
        entries: vec![EntrySeen { term: 2, command }],
        ..append_request(2, 2, EMPTY_LOG, &[], 0)
    }
}

#[test]
fn late_request_from_an_old_leader_does_not_replace_a_committed_entry() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.0.check_sent_append(0, &append_request(1, 0, EMPTY_LOG, &[1, 1], 0)).unwrap();
    let late = append_request(1, 0, EMPTY_LOG, &[1, 1], 0);
    let ticket = cluster.0.begin_append(1, &late);
    cluster.restart(0);
    cluster.elect(2, 0, 2, EMPTY_LOG).unwrap();
    cluster.deliver(0, &conflicting_append(), true).unwrap();
    // Server 1 accepts the old leader's request, because it has not seen term 2 yet.
    cluster.finish_append(1, ticket, &late, true).unwrap();
    cluster.0.check_apply(2, 1, text_command(&"other")).unwrap();
}

#[test]
fn commit_index_that_a_deposed_leader_repeats_does_not_accuse_a_later_leader() {
    let mut cluster = Cluster::new();
    for (leader, voter, term) in [(0, 1, 1), (1, 2, 2), (2, 1, 3)] {
        cluster.elect(leader, voter, term, EMPTY_LOG).unwrap();
    }
    cluster.deliver(0, &append_request(3, 2, EMPTY_LOG, &[3], 0), true).unwrap();
    cluster.0.servers[0].known_commit = 1;
    cluster.0.check_commit_claim(0, &append_request(1, 0, EMPTY_LOG, &[], 1)).unwrap();
}

#[test]
fn checker_rejects_a_follower_that_applies_before_learning_of_the_commit() {
    let mut cluster = replicated_cluster_of_size(5);
    cluster.0.check_sent_append(0, &append_request(1, 0, position(2, 1), &[], 2)).unwrap();
    cluster.apply(0, 2).unwrap();
    assert_violation(
        cluster.apply(1, 1),
        NothingButMessages,
        "has received do not show that any entry is committed",
    );
    cluster.deliver(1, &append_request(1, 0, position(2, 1), &[], 1), true).unwrap();
    cluster.apply(1, 1).unwrap();
    assert_violation(
        cluster.apply(1, 2),
        NothingButMessages,
        "show only that the entries up to index 1 are committed",
    );
}

#[test]
fn leader_may_commit_only_after_receiving_the_acknowledgement() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.deliver_and_lose_reply(1, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    assert_violation(
        cluster.apply(0, 1),
        CommitRule,
        "has received do not show that any entry is committed",
    );
    let claim = append_request(1, 0, position(1, 1), &[], 1);
    assert_violation(
        cluster.0.check_sent_append(0, &claim),
        CommitRule,
        "has received do not show that any entry is committed",
    );
    let life = cluster.incarnation(0);
    cluster.0.record_ack_received(life.server, 1, 1, 1);
    cluster.0.check_sent_append(0, &claim).unwrap();
    cluster.apply(0, 1).unwrap();
}

/// Generates the logs of the leaders of terms 1, 2 and so on. A log is the list of the terms of its
/// entries. Each leader keeps a prefix of the previous leader's log and appends new entries.
fn leader_logs() -> impl Strategy<Value = Vec<Vec<Term>>> {
    prop::collection::vec((0..6usize, 1..4usize), 1..6).prop_map(|leaders| {
        let mut log: Vec<Term> = Vec::new();
        let grow = |(term, (prefix_len, added_count)): (Term, (usize, usize))| {
            log.truncate(prefix_len);
            log.extend(std::iter::repeat_n(term, added_count));
            log.clone()
        };
        (1..).zip(leaders).map(grow).collect()
    })
}

proptest! {
    /// Each leader appears to have replicated its log to a majority (itself and one follower). The
    /// committable entries must be the log of the latest of these leaders, regardless of the order
    /// in which the acknowledgements are reported.
    #[test]
    fn committable_entries_come_from_the_latest_leader_with_a_majority(
        (logs, order) in leader_logs().prop_flat_map(|logs| {
            let order: Vec<usize> = (0..logs.len()).collect();
            (Just(logs), Just(order).prop_shuffle())
        })
    ) {
        let mut state = Checkers::new(3, true, false);
        for (term, log) in (1..).zip(&logs) {
            let append = append_request(term, 0, EMPTY_LOG, log, 0);
            state.entry_tree.record_entries(0, EMPTY_LOG, &append.entries, |_, _| ()).unwrap();
            let leader = Leader::new(0, 3, None, Duration::ZERO);
            let leader = Leader { log: ObservedLog { end: append.last(), ..leader.log }, ..leader };
            state.leaders.insert(term, leader);
        }
        let mut latest = 0;
        for leader in order {
            let term = leader as Term + 1;
            let last = append_request(term, 0, EMPTY_LOG, &logs[leader], 0).last();
            state.record_ack(1, term, last, StorageProof::Acknowledged);
            latest = latest.max(leader);
            prop_assert_eq!(state.commits.terms(), logs[latest].clone());
            for index in 1..=state.commits.last_committable() {
                prop_assert_eq!(state.commits.majority_of(index).len(), 2);
            }
        }
    }
}

#[test]
fn entry_on_all_servers_may_commit_before_the_leader_has_sent_its_later_entries() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.elect(0, 1, 2, position(3, 1)).unwrap();
    for to in [1, 2] {
        cluster.deliver(to, &append_request(2, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    }
    cluster.apply(0, 1).unwrap();
    assert_violation(cluster.apply(0, 2), CommitRule, "no follower acknowledged index 2");
}
