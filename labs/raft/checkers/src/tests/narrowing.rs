//! Tests that a hint names only the parts that the run leaves open.

use protocol::hint::Part::{
    self, AcceptingCommands, Applying, ChangingTerms, CountingVotes, RequestingVotes, Saving,
    StoringEntries, Voting,
};

use super::*;
use crate::{AppliedLog, Violation};

impl Cluster {
    /// Returns the parts that the hint for the violation in `verdict` names.
    #[track_caller]
    fn suspects<T: std::fmt::Debug>(&self, verdict: SafetyResult<T>) -> Vec<Part> {
        let failure = self.0.failure(&verdict.expect_err("a violation"));
        failure.hint.expect("a hint").parts().to_vec()
    }

    /// Reports that `candidate` requests votes, and that `voter` adopts `term` but refuses.
    fn lose_vote(&mut self, voter: ServerId, candidate: ServerId, term: Term, last: Position) {
        self.request_votes(candidate, term, last).unwrap();
        self.0.record_vote_refusal(voter, &vote_request(candidate, term, last), term);
    }
}

/// Returns a cluster in which server 2 has acknowledged two entries, and has then accepted a
/// delayed request that contains only the first entry.
fn cluster_with_delayed_request() -> Cluster {
    let mut cluster = replicated_cluster_of_size(5);
    cluster.deliver(2, &append_request(1, 0, EMPTY_LOG, &[1], 0), true).unwrap();
    cluster
}

#[test]
fn log_that_ends_with_a_delayed_request_is_blamed_only_on_the_handler() {
    let mut cluster = cluster_with_delayed_request();
    let verdict = cluster.request_votes(2, 2, position(1, 1));
    assert_eq!(cluster.suspects(verdict), [StoringEntries]);

    let mut without_delay = replicated_cluster();
    let verdict = without_delay.request_votes(2, 2, position(1, 1));
    assert_eq!(without_delay.suspects(verdict), [StoringEntries, RequestingVotes]);
}

#[test]
fn vote_handler_is_not_blamed_after_a_follower_was_seen_to_lack_its_entry() {
    for (is_seen, expected) in [(false, &[StoringEntries, Voting][..]), (true, &[StoringEntries])] {
        let mut cluster = cluster_with_delayed_request();
        if is_seen {
            cluster.deliver(2, &append_request(1, 0, position(2, 1), &[], 0), false).unwrap();
        }
        let verdict = cluster.grant_vote(2, 3, 2, position(1, 1));
        assert_eq!(cluster.suspects(verdict), expected);
    }
}

#[test]
fn vote_handler_is_cleared_only_by_refusing_a_similar_log() {
    for (last, expected) in
        [(EMPTY_LOG, &[StoringEntries][..]), (position(1, 1), &[Voting, StoringEntries])]
    {
        let mut cluster = replicated_cluster_of_size(5);
        cluster.lose_vote(1, 3, 2, EMPTY_LOG);
        let verdict = cluster.grant_vote(2, 4, 3, last);
        assert_eq!(cluster.suspects(verdict), expected);
    }
}

#[test]
fn voter_that_applied_the_entry_after_its_restart_is_blamed_only_for_its_vote() {
    let all_parts = &[Saving, Voting, StoringEntries][..];
    for (applied_index, expected) in [(0, all_parts), (2, &[Voting])] {
        let mut cluster = replicated_cluster_of_size(5);
        cluster.restart(2);
        cluster.0.has_applied_up_to(cluster.incarnation(2), Some(applied_index));
        let verdict = cluster.grant_vote(2, 3, 2, EMPTY_LOG);
        assert_eq!(cluster.suspects(verdict), expected);
    }
}

#[test]
fn second_vote_is_not_blamed_on_a_handler_that_has_refused_a_second_vote() {
    for (has_refused, expected) in [(false, &[Voting, ChangingTerms][..]), (true, &[ChangingTerms])]
    {
        let mut cluster = Cluster::new();
        cluster.grant_vote(2, 0, 1, EMPTY_LOG).unwrap();
        if has_refused {
            cluster.lose_vote(2, 1, 1, EMPTY_LOG);
        }
        let verdict = cluster.grant_vote(2, 1, 1, EMPTY_LOG);
        assert_eq!(cluster.suspects(verdict), expected);
    }
}

#[test]
fn candidate_that_wins_its_own_term_too_early_is_blamed_only_for_counting() {
    let mut cluster = Cluster::new();
    cluster.request_votes(0, 1, EMPTY_LOG).unwrap();
    let verdict = cluster.0.record_leader(0, 1);
    assert_eq!(cluster.suspects(verdict), [CountingVotes]);
}

#[test]
fn leader_that_keeps_leading_in_a_later_term_is_blamed_first_for_not_stepping_down() {
    let mut cluster = replicated_cluster();
    cluster.request_votes(1, 2, position(2, 1)).unwrap();
    let verdict = cluster.0.check_leader_term(0, 2, "AppendEntries");
    assert_eq!(cluster.suspects(verdict)[0], ChangingTerms);
}

#[test]
fn overwritten_entry_is_blamed_on_the_handler_only_if_the_leader_received_a_request() {
    let both_parts = &[AcceptingCommands, StoringEntries][..];
    for (has_received, expected) in [(false, &[AcceptingCommands][..]), (true, both_parts)] {
        let mut cluster = Cluster::new();
        cluster.elect(0, 1, 2, EMPTY_LOG).unwrap();
        cluster.0.check_accepted_command(0, position(1, 2), int_hash(1)).unwrap();
        if has_received {
            cluster.0.begin_append(0, &append_request(1, 2, EMPTY_LOG, &[], 0));
        }
        let verdict = cluster.0.check_accepted_command(0, position(1, 2), int_hash(2));
        assert_eq!(cluster.suspects(verdict), expected);
    }
}

#[test]
fn gap_is_blamed_on_persistence_only_directly_after_a_restart() {
    for (last_applied, expected) in [(0, &[Applying, Saving][..]), (1, &[Applying])] {
        let mut cluster = Cluster::new();
        cluster.restart(0);
        let mut applied = AppliedLog::new(3);
        applied.skip_to(0, last_applied);
        assert_eq!(cluster.suspects(applied.record(0, 3, &7)), expected);
    }
}

#[test]
fn hint_omits_snapshots_and_persistence_if_the_run_used_neither() {
    let hint = protocol::hint::Hint::at([Part::SendingSnapshots, Saving, Applying]);
    let violation = Violation::new(CommitRule, String::new()).hint(hint);
    let mut cluster = replicated_cluster();
    assert_eq!(cluster.suspects::<()>(Err(violation.clone())), [Applying]);
    cluster.restart(1);
    // A request that the checkers cannot parse may contain a snapshot.
    cluster.0.other_requests += 1;
    assert_eq!(cluster.suspects::<()>(Err(violation)), [Part::SendingSnapshots, Saving, Applying]);
}

#[test]
fn wrong_term_for_an_empty_log_is_blamed_on_the_request_that_contains_it() {
    let wrong = position(0, 1);
    for (in_vote, in_append, part) in
        [(wrong, EMPTY_LOG, RequestingVotes), (EMPTY_LOG, wrong, Part::SendingEntries)]
    {
        let mut cluster = Cluster::new();
        cluster.elect(0, 1, 1, in_vote).unwrap();
        let verdict = cluster.deliver(1, &append_request(1, 0, in_append, &[], 0), false);
        assert_eq!(cluster.suspects(verdict), [part]);
    }
}
