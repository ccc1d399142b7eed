//! Tests the checks of terms, votes and leader elections.

use super::*;

#[test]
fn checker_rejects_two_leaders_in_the_same_term() {
    let mut cluster = replicated_cluster();
    assert_violation(
        cluster.0.record_leader(2, 1),
        ElectionSafety,
        "servers 0 and 2 both claim to be the leader of term 1",
    );
}

#[test]
fn follower_that_accepts_a_command_is_not_reported_as_elected() {
    let mut cluster = replicated_cluster();
    let violation = cluster.0.check_accepted_command(2, position(3, 1), int_hash(3)).unwrap_err();
    let failure = cluster.0.failure(&violation);
    assert!(
        failure.full_message().contains("Look at the function that starts agreement"),
        "{failure:?}"
    );
    let events = failure.details.join("\n");
    assert!(events.contains("server 2 accepts a command at index 3"), "{events}");
    assert!(!events.contains("server 2 becomes the leader"), "{events}");
}

#[test]
fn checker_rejects_a_leader_without_a_majority_of_votes() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    assert_violation(
        cluster.0.record_leader(2, 1),
        ElectionSafety,
        "only server 2 voted for this leader",
    );
}

#[test]
fn error_explains_why_the_self_vote_of_a_leader_is_not_counted() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    cluster.grant_vote(0, 2, 1, EMPTY_LOG).unwrap();
    cluster.grant_vote(2, 1, 1, EMPTY_LOG).unwrap();
    assert_violation(
        cluster.0.record_leader(2, 1),
        ElectionSafety,
        "only server 0 voted for this leader. The leader's vote for itself does not count, because \
         server 2 voted for server 1 in this term",
    );
}

#[test]
fn checker_rejects_a_leader_that_reports_the_wrong_term() {
    let mut cluster = replicated_cluster();
    cluster.elect(2, 1, 2, position(2, 1)).unwrap();
    let expected = "server 0 won the election for term 1, but reported that it is the leader of \
                    term 2";
    assert_violation(cluster.0.check_reported_leader(0, 2), ElectionSafety, expected);
}

#[test]
fn checker_rejects_append_entries_with_a_term_that_the_sender_did_not_win() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    let heartbeat = append_request(2, 2, EMPTY_LOG, &[], 0);
    let asks = "server 2 requested votes for term 1, but sent an AppendEntries with term 2";
    assert_violation(cluster.0.check_sent_append(2, &heartbeat), ElectionSafety, asks);

    let mut cluster = Cluster::new();
    cluster.elect(2, 1, 1, EMPTY_LOG).unwrap();
    let leads = "server 2 won the election for term 1, but sent an AppendEntries with term 2";
    assert_violation(cluster.0.check_sent_append(2, &heartbeat), ElectionSafety, leads);
}

#[test]
fn checker_rejects_two_votes_in_one_term_even_across_a_restart() {
    let mut cluster = Cluster::new();
    cluster.grant_vote(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 2, 4, EMPTY_LOG).unwrap();
    assert_violation(
        cluster.grant_vote(1, 0, 4, EMPTY_LOG),
        OneVoteATerm,
        "had already voted for server 2",
    );

    let mut cluster = Cluster::new();
    cluster.grant_vote(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.restart(1);
    assert_violation(
        cluster.grant_vote(1, 2, 3, EMPTY_LOG),
        OneVoteATerm,
        "server 0 in the same term. The voter restarted in between",
    );
    assert_violation(
        cluster.request_votes(1, 3, EMPTY_LOG),
        OneVoteATerm,
        "voted for itself in term 3, although server 1 had already",
    );

    let mut cluster = Cluster::new();
    cluster.elect(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.deliver(0, &append_request(3, 1, EMPTY_LOG, &[], 0), true).unwrap();
    (0..2).for_each(|server| cluster.restart(server));
    assert_violation(
        cluster.grant_vote(1, 2, 3, EMPTY_LOG),
        OneVoteATerm,
        "itself in the same term. In between, the voter was the leader of that term",
    );
    assert_violation(
        cluster.grant_vote(0, 2, 3, EMPTY_LOG),
        OneVoteATerm,
        "In between, the voter followed the leader of that term",
    );
}

#[test]
fn checker_rejects_a_term_that_decreases_after_a_restart() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 5, position(2, 1)).unwrap();
    // A lower term is allowed here, because the server may have built this request in an earlier
    // term, without a restart in between.
    cluster.request_votes(2, 4, position(2, 1)).unwrap();
    cluster.restart(2);
    assert_violation(
        cluster.0.check_reported_term(2, 5, 4),
        TermsNeverGoBack,
        "it had already reached term 5 before its last restart",
    );
    assert_violation(
        cluster.request_votes(2, 2, position(2, 1)),
        TermsNeverGoBack,
        "it had already reached term 5 before the restart",
    );
}

#[test]
fn checker_reports_a_server_that_accepts_a_request_from_an_older_term() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 5, position(2, 1)).unwrap();
    let late = append_request(1, 0, position(2, 1), &[1], 0);
    cluster.deliver(2, &late, false).unwrap();
    assert_violation(
        cluster.deliver(2, &late, true),
        StaleTermsAreRefused,
        "server 2 was already in term 5",
    );
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 5, position(2, 1)).unwrap();
    assert_violation(
        cluster.grant_vote(2, 0, 4, position(2, 1)),
        StaleTermsAreRefused,
        "in the old term 4, although server 2 was already in term 5",
    );
}

#[test]
fn checker_rejects_a_vote_for_a_candidate_with_an_outdated_log() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 2, position(2, 1)).unwrap();
    assert_violation(
        cluster.grant_vote(2, 0, 3, position(1, 1)),
        ElectionRestriction,
        "the voter had acknowledged index 2 of term 1",
    );
}

#[test]
fn candidate_may_count_a_vote_only_after_receiving_the_reply() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 2, 1, EMPTY_LOG).unwrap();
    assert_violation(
        cluster.0.record_leader(2, 1),
        ElectionSafety,
        "but the server had not yet received any of these votes",
    );
}

#[test]
fn vote_missing_from_internal_state_is_only_a_warning_after_a_restart_without_rival_candidates() {
    for (has_restarted, has_rival) in [(true, false), (true, true), (false, false)] {
        let mut cluster = Cluster::new();
        cluster.request_votes(0, 1, EMPTY_LOG).unwrap();
        cluster.grant_vote(1, 0, 1, EMPTY_LOG).unwrap();
        if has_rival {
            cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
        }
        if has_restarted {
            cluster.restart(1);
        }
        let before = cluster.0.known_state(1);
        let inner = Inner { current_term: 1, ..Inner::default() };
        let verdict = cluster.0.inspected(cluster.incarnation(1), before, EMPTY_LOG, &inner);
        if has_restarted && !has_rival {
            verdict.unwrap();
            cluster.assert_warning("now shows no vote in that term");
        } else {
            assert_violation(verdict, OneVoteATerm, "now shows no vote in that term");
        }
    }
}
