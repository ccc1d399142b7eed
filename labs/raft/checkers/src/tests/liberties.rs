//! Tests that unusual but safe behaviour of a Raft causes at most a warning. If the behaviour later
//! causes harm, the checkers must report a violation.

use super::*;

#[test]
fn follower_that_rejects_a_matching_append_entries_gets_only_a_warning() {
    let mut cluster = replicated_cluster();
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), false).unwrap();
    cluster.assert_warning(
        "as if the entry at index 2 of term 1 were missing. However, server 2 had acknowledged \
         that entry",
    );
    let lost = cluster.request_votes(2, 2, position(1, 1)).expect_err("now it says so");
    let details = cluster.0.failure(&lost).details;
    assert!(
        details[0].starts_with("earlier in this run, server 2 rejected an AppendEntries"),
        "{details:?}"
    );
}

#[test]
fn follower_may_reject_a_late_request_below_the_commit_index() {
    let mut cluster = replicated_cluster();
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[], 2), true).unwrap();
    cluster.deliver(2, &append_request(1, 0, position(1, 1), &[1, 1], 0), false).unwrap();
    cluster.assert_no_warnings();
}

#[test]
fn follower_may_acknowledge_only_some_entries_of_a_request() {
    let mut cluster = replicated_cluster();
    let more = append_request(1, 0, position(2, 1), &[1, 1], 0);
    cluster.0.check_sent_append(0, &more).unwrap();
    let ticket = cluster.0.begin_append(2, &more);
    let reply = AppendEntriesReply { term: 1, success: true, next_index: 4 };
    cluster.0.end_append(2, ticket, &more, &reply).unwrap();
    cluster.request_votes(2, 2, position(3, 1)).unwrap();
    assert_violation(
        cluster.request_votes(2, 3, position(2, 1)),
        AcknowledgedEntriesStay,
        "lost the entry at index 3",
    );
}

#[test]
fn follower_may_acknowledge_the_entries_of_another_pending_request() {
    let mut cluster = replicated_cluster();
    let (more, heartbeat) =
        (append_request(1, 0, position(2, 1), &[1], 0), append_request(1, 0, EMPTY_LOG, &[], 0));
    cluster.0.check_sent_append(0, &more).unwrap();
    cluster.0.begin_append(2, &more);
    let ticket = cluster.0.begin_append(2, &heartbeat);
    let reply = AppendEntriesReply { term: 1, success: true, next_index: 4 };
    cluster.0.end_append(2, ticket, &heartbeat, &reply).unwrap();
    assert_eq!(cluster.0.commits.last_committable(), 3);
}

#[test]
fn heartbeat_accepted_without_a_log_check_is_not_an_acknowledgement() {
    let mut cluster = replicated_cluster();
    cluster.0.check_sent_append(0, &append_request(1, 0, position(2, 1), &[1], 0)).unwrap();
    cluster.deliver(2, &append_request(1, 0, position(3, 1), &[], 0), true).unwrap();
    cluster.assert_warning(
        "(log matching): server 2 accepted an AppendEntries with prevLogIndex 3 and prevLogTerm 1",
    );
    cluster.request_votes(2, 2, position(2, 1)).unwrap();
    let claim = cluster.0.check_sent_append(0, &append_request(1, 0, position(3, 1), &[], 3));
    assert_violation(claim, CommitRule, "no follower acknowledged index 3");
}

#[test]
fn follower_may_drop_uncommitted_entries_that_the_new_leader_lacks() {
    let with_tail = || {
        let mut cluster = replicated_cluster();
        cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), true).unwrap();
        cluster.restart(0);
        cluster.elect(1, 0, 2, position(2, 1)).unwrap();
        cluster
    };
    with_tail().request_votes(2, 3, position(2, 1)).unwrap();
    with_tail().grant_vote(2, 1, 3, position(2, 1)).unwrap();
    assert_violation(
        with_tail().request_votes(2, 3, position(1, 1)),
        AcknowledgedEntriesStay,
        "lost the entry at index 2",
    );
    assert_violation(
        with_tail().grant_vote(2, 1, 3, position(1, 1)),
        ElectionRestriction,
        "the voter had acknowledged index 2",
    );
}

#[test]
fn error_for_lost_entries_cites_the_request_that_truncated_the_log() {
    let mut cluster = replicated_cluster();
    cluster.deliver(2, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    let vote = cluster.grant_vote(2, 1, 2, position(1, 1));
    assert_violation(vote, AcknowledgedEntriesStay, "an AppendEntries that ends at index 1");
}

#[test]
fn failed_candidate_that_forgets_the_term_on_restart_gets_only_a_warning() {
    let mut cluster = replicated_cluster();
    cluster.request_votes(2, 2, position(2, 1)).unwrap();
    cluster.restart(2);
    cluster.0.check_reported_term(2, 2, 1).unwrap();
    cluster.assert_warning(
        "reported term 1, but it had already reached term 2 before its last restart",
    );
    cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 0), true).unwrap();
    cluster.assert_warning("(stale terms are refused)");
    // Server 2 becomes a candidate in term 2 again, this time with a longer log.
    cluster.elect(2, 1, 2, position(3, 1)).unwrap();
    assert_eq!(cluster.0.leaders[&2].log_at_election, Some(position(3, 1)));
}

#[test]
fn server_may_repeat_an_earlier_reply_in_a_later_term() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(1, 2, 5, position(2, 1)).unwrap();
    cluster.deliver(1, &append_request(1, 0, EMPTY_LOG, &[1, 1], 0), true).unwrap();
    cluster.assert_warning("(stale terms are refused)");
    cluster.grant_vote(1, 0, 1, EMPTY_LOG).unwrap();
}

#[test]
fn candidate_that_votes_for_another_server_loses_the_self_vote() {
    let mut cluster = Cluster::new();
    cluster.request_votes(1, 3, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 2, 3, EMPTY_LOG).unwrap();
    cluster.assert_warning(
        "voted for server 2 in term 3, although server 1 had already started its own election",
    );
    assert_violation(
        cluster.elect(1, 0, 3, EMPTY_LOG),
        ElectionSafety,
        "only server 0 voted for this leader",
    );
}

#[test]
fn second_vote_in_an_already_decided_election_causes_only_a_warning() {
    let mut cluster = Cluster::new();
    cluster.grant_vote(2, 1, 1, EMPTY_LOG).unwrap();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.grant_vote(2, 0, 1, EMPTY_LOG).unwrap();
    cluster.assert_warning("(one vote a term)");

    // The checkers may also see the two votes in the opposite order.
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 0, 1, EMPTY_LOG).unwrap();
    cluster.grant_vote(2, 1, 1, EMPTY_LOG).unwrap();
    cluster.assert_warning("(one vote a term)");
}

#[test]
fn leader_may_commit_an_old_term_entry_that_every_server_stores() {
    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
    cluster.restart(0);
    cluster.elect(0, 1, 2, position(1, 1)).unwrap();
    let claim = append_request(2, 0, position(1, 1), &[], 1);
    cluster.deliver(1, &append_request(2, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    assert_violation(
        cluster.0.check_sent_append(0, &claim),
        CommitRule,
        "the entry is from an earlier term",
    );
    cluster.deliver(2, &append_request(2, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster.0.check_sent_append(0, &claim).unwrap();
    cluster.assert_no_warnings();
}

#[test]
fn follower_that_infers_a_commit_in_a_three_server_cluster_gets_a_warning() {
    let mut cluster = replicated_cluster();
    cluster.apply(1, 1).unwrap();
    cluster.assert_warning("safe only in a cluster in which two servers are a majority");
}

#[test]
fn nonstandard_numbering_in_messages_is_not_a_safety_violation() {
    let mut cluster = Cluster::new();
    cluster.0.check_sent_append(2, &append_request(0, 0, EMPTY_LOG, &[], 0)).unwrap();
    cluster.assert_warning("server 2 sent an AppendEntries with term 0");

    let hidden =
        |cluster: &Cluster| cluster.0.watched().into_iter().find_map(|coverage| coverage.hidden);
    let mut cluster = Cluster::new();
    cluster.0.check_vote_request(cluster.incarnation(1), &vote_request(2, 1, EMPTY_LOG)).unwrap();
    cluster.assert_warning("its RequestVote specifies server 2 as the candidate");
    cluster.0.record_leader(1, 1).unwrap();
    assert!(hidden(&cluster).unwrap().contains("Number the servers from 0"));

    let mut cluster = Cluster::new();
    cluster.elect(0, 1, 2, position(1, 1)).unwrap();
    cluster.deliver(1, &append_request(2, 0, position(1, 1), &[2], 1), true).unwrap();
    assert!(hidden(&cluster).unwrap().contains("entries that no leader created"));
}

#[test]
fn extra_message_field_may_acknowledge_entries_of_a_pending_request() {
    for restarts in [false, true] {
        let mut cluster = Cluster::new();
        cluster.elect(0, 1, 1, EMPTY_LOG).unwrap();
        let request = append_request(1, 0, EMPTY_LOG, &[1], 0);
        cluster.0.check_sent_append(0, &request).unwrap();
        cluster.0.propagate_knowledge(1, 0);
        assert_violation(cluster.apply(0, 1), CommitRule, "A commit requires a majority");

        cluster.0.begin_append(1, &request);
        if restarts {
            cluster.restart(1);
        }
        cluster.0.propagate_knowledge(1, 0);
        cluster.apply(0, 1).unwrap();
    }
}
