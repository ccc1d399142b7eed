//! Tests the checks of terms, votes and leader elections.

use super::*;

#[test]
fn two_leaders_of_a_term() {
    let mut cluster = replicated_cluster();
    assert_violation(
        cluster.0.record_leader(2, 1),
        ElectionSafety,
        "servers 0 and 2 both claim to lead term 1",
    );
}

#[test]
fn a_leader_without_a_majority() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    assert_violation(cluster.0.record_leader(2, 1), ElectionSafety, "only server 2 voted for it");
}

#[test]
fn a_role_and_a_term_of_two_moments() {
    let mut cluster = replicated_cluster();
    cluster.elect(2, 1, 2, position(2, 1)).unwrap();
    let expected = "server 0 leads term 1, but says that it leads term 2: it reads its role and";
    assert_violation(cluster.0.check_reported_leader(0, 2), ElectionSafety, expected);
}

#[test]
fn a_message_that_contradicts_its_sender_is_named_as_such() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    let heartbeat = append_request(2, 2, EMPTY_LOG, &[], 0);
    let asks = "server 2 asks for votes in term 1, but its AppendEntries carries term 2";
    assert_violation(cluster.0.check_sent_append(2, &heartbeat), ElectionSafety, asks);

    let mut cluster = Cluster::new();
    cluster.elect(2, 1, 1, EMPTY_LOG).unwrap();
    let leads = "server 2 leads term 1, but its AppendEntries carries term 2";
    assert_violation(cluster.0.check_sent_append(2, &heartbeat), ElectionSafety, leads);
}

#[test]
fn one_vote_a_term_also_over_a_restart() {
    let mut cluster = Cluster::new();
    cluster.grant_vote(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 2, 4, EMPTY_LOG).unwrap();
    assert_violation(
        cluster.grant_vote(1, 0, 4, EMPTY_LOG),
        OneVoteATerm,
        "but had voted for server 2",
    );

    let mut cluster = Cluster::new();
    cluster.grant_vote(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.restart(1);
    assert_violation(
        cluster.grant_vote(1, 2, 3, EMPTY_LOG),
        OneVoteATerm,
        "server 0, before its restart",
    );
    assert_violation(
        cluster.request_votes(1, 3, EMPTY_LOG),
        OneVoteATerm,
        "votes for itself in term 3, but had",
    );

    let mut cluster = Cluster::new();
    cluster.elect(1, 0, 3, EMPTY_LOG).unwrap();
    cluster.deliver(0, &append_request(3, 1, EMPTY_LOG, &[], 0), true).unwrap();
    (0..2).for_each(|server| cluster.restart(server));
    assert_violation(
        cluster.grant_vote(1, 2, 3, EMPTY_LOG),
        OneVoteATerm,
        "itself, before it led that term",
    );
    assert_violation(
        cluster.grant_vote(0, 2, 3, EMPTY_LOG),
        OneVoteATerm,
        "before it followed that term's",
    );
}

#[test]
fn terms_go_on_over_a_restart_and_when_asked() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 5, position(2, 1)).unwrap();
    // A lower term is allowed here, because the server may have built this request in an earlier
    // term, without a restart in between.
    cluster.request_votes(2, 4, position(2, 1)).unwrap();
    cluster.restart(2);
    assert_violation(
        cluster.0.check_reported_term(2, 5, 4),
        TermsNeverGoBack,
        "it was already in term 5, before",
    );
    assert_violation(
        cluster.request_votes(2, 2, position(2, 1)),
        TermsNeverGoBack,
        "before the restart it was already in term 5",
    );
}

#[test]
fn a_request_of_an_older_term_is_refused() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 5, position(2, 1)).unwrap();
    let late = append_request(1, 0, position(2, 1), &[1], 0);
    cluster.deliver(2, &late, false).unwrap();
    assert_violation(
        cluster.deliver(2, &late, true),
        StaleTermsAreRefused,
        "it was already in term 5",
    );
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 5, position(2, 1)).unwrap();
    assert_violation(
        cluster.grant_vote(2, 0, 4, position(2, 1)),
        StaleTermsAreRefused,
        "in term 4, although it was already in term 5",
    );
}

#[test]
fn a_vote_for_a_log_that_is_less_up_to_date() {
    let mut cluster = replicated_cluster();
    cluster.grant_vote(2, 1, 2, position(2, 1)).unwrap();
    assert_violation(
        cluster.grant_vote(2, 0, 3, position(1, 1)),
        ElectionRestriction,
        "its own had index 2 of term 1",
    );
}

#[test]
fn a_vote_counts_when_the_candidate_hears_of_it() {
    let mut cluster = Cluster::new();
    cluster.request_votes(2, 1, EMPTY_LOG).unwrap();
    cluster.grant_vote(1, 2, 1, EMPTY_LOG).unwrap();
    assert_violation(
        cluster.0.record_leader(2, 1),
        ElectionSafety,
        "but none of their votes had reached it by then",
    );
}
