//! Tests with opaque messages, which are custom RPCs that the checkers cannot decode. Such a
//! message disables only the checks of data that the message could have carried.

use super::*;

impl Cluster {
    /// Reports the arrival of an opaque message whose content no server has sent before.
    fn send_new_opaque(&mut self, from: ServerId, to: ServerId) {
        self.send_opaque(from, to, self.0.opaque_newest_entries.len() as u64);
    }

    fn send_opaque(&mut self, from: ServerId, to: ServerId, message: u64) {
        self.0.coverage.record_opaque_method("Raft.Own");
        self.0.record_opaque_message(from, to, message);
        self.0.propagate_knowledge(from, to);
    }

    fn start_command(&mut self, leader: ServerId, index: LogIndex, term: Term) {
        let command = int_hash(index.cast_signed());
        self.0.check_accepted_command(leader, Position { index, term }, command).unwrap();
    }

    fn unobserved_properties(&self) -> Vec<&'static str> {
        let watched = self.0.coverage.summary().into_iter();
        watched
            .filter(|watched| watched.hidden.is_some())
            .map(|watched| watched.property.name())
            .collect()
    }
}

#[test]
fn opaque_message_older_than_an_entry_does_not_justify_a_commit() {
    let mut cluster = replicated_cluster();
    cluster.send_new_opaque(0, 1);
    cluster.start_command(0, 3, 1);
    cluster.send_new_opaque(2, 1);
    cluster.send_opaque(0, 1, 0);
    assert_eq!(cluster.unobserved_properties(), [""; 0]);
    assert_violation(cluster.apply(0, 3), CommitRule, "no follower acknowledged index 3");
}

#[test]
fn opaque_message_that_may_carry_an_entry_disables_only_log_checks() {
    let mut cluster = replicated_cluster();
    cluster.start_command(0, 3, 1);
    cluster.send_new_opaque(0, 1);
    cluster.apply(0, 3).unwrap();
    let unobserved = cluster.unobserved_properties();
    assert!(unobserved.contains(&"commit rule") && !unobserved.contains(&"one vote a term"));
    cluster.grant_vote(2, 1, 2, position(2, 1)).unwrap();
    assert_violation(
        cluster.grant_vote(2, 0, 2, position(3, 1)),
        OneVoteATerm,
        "had already voted for server 1",
    );
}

#[test]
fn opaque_message_does_not_justify_committing_an_old_term_entry() {
    let mut cluster = replicated_cluster();
    cluster.start_command(0, 3, 1);
    cluster.elect(0, 1, 3, position(3, 1)).unwrap();
    cluster.deliver(1, &append_request(3, 0, position(2, 1), &[1], 2), true).unwrap();
    cluster.send_new_opaque(0, 1);
    cluster.send_new_opaque(1, 0);
    assert_violation(cluster.apply(0, 3), CommitRule, "the entry is from an earlier term");
}

#[test]
fn checker_allows_a_commit_of_entries_sent_in_opaque_messages() {
    let mut cluster = replicated_cluster();
    cluster.start_command(0, 3, 1);
    cluster.start_command(0, 4, 1);
    cluster.elect(0, 1, 2, position(4, 1)).unwrap();
    cluster.deliver(1, &append_request(2, 0, position(3, 1), &[1], 2), false).unwrap();
    cluster.send_new_opaque(0, 1);
    cluster.deliver(1, &append_request(2, 0, position(4, 1), &[2], 2), true).unwrap();
    cluster.apply(0, 3).unwrap();
    assert!(cluster.unobserved_properties().contains(&"commit rule"));
}

#[test]
fn opaque_message_may_carry_a_vote_only_after_the_election_started() {
    let mut cluster = replicated_cluster();
    cluster.send_new_opaque(1, 2);
    cluster.request_votes(2, 2, position(2, 1)).unwrap();
    assert_violation(cluster.0.record_leader(2, 2), ElectionSafety, "without a majority");

    let mut cluster = replicated_cluster();
    cluster.request_votes(2, 2, position(2, 1)).unwrap();
    cluster.send_new_opaque(1, 2);
    cluster.0.record_leader(2, 2).unwrap();
    let unobserved = cluster.unobserved_properties();
    assert!(unobserved.contains(&"one vote a term") && !unobserved.contains(&"commit rule"));
}

#[test]
fn opaque_message_from_a_new_leader_may_remove_only_uncommitted_entries() {
    let with_third_entry = || {
        let mut cluster = replicated_cluster();
        cluster.deliver(2, &append_request(1, 0, position(2, 1), &[1], 2), true).unwrap();
        cluster.elect(1, 0, 2, position(2, 1)).unwrap();
        cluster.send_new_opaque(1, 2);
        cluster
    };
    with_third_entry().request_votes(2, 3, position(2, 1)).unwrap();
    assert_violation(
        with_third_entry().request_votes(2, 3, position(1, 1)),
        AcknowledgedEntriesStay,
        "lost the entry at index 2",
    );
}
