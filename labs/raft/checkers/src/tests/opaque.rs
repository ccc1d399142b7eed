//! Opaque messages excuse what they could have carried, and nothing else.

use super::*;

impl Cluster {
    /// A message that no server has sent before.
    fn opaque(&mut self, from: ServerId, to: ServerId) {
        self.repeats(from, to, self.0.opaque_newest_entries.len() as u64);
    }

    fn repeats(&mut self, from: ServerId, to: ServerId, message: u64) {
        self.0.coverage.record_opaque_method("Raft.Own");
        self.0.record_opaque_message(from, to, message);
        self.0.propagate_knowledge(from, to);
    }

    fn starts_command(&mut self, leader: ServerId, index: LogIndex, term: Term) {
        let command = int_hash(index.cast_signed());
        self.0.check_accepted_command(leader, Position { index, term }, command).unwrap();
    }

    fn unobserved(&self) -> Vec<&'static str> {
        let watched = self.0.coverage.summary().into_iter();
        watched.filter(|watched| watched.hidden.is_some()).map(|it| it.property.name()).collect()
    }
}

#[test]
fn a_message_from_before_an_entry_existed_does_not_excuse_its_commit() {
    let mut cluster = replicated();
    cluster.opaque(0, 1);
    cluster.starts_command(0, 3, 1);
    cluster.opaque(2, 1);
    cluster.repeats(0, 1, 0);
    assert_eq!(cluster.unobserved(), [""; 0]);
    violates(cluster.applies(0, 3), CommitRule, "no other server has acknowledged it");
}

#[test]
fn a_message_that_may_have_carried_the_entry_stops_only_the_checks_of_entries() {
    let mut cluster = replicated();
    cluster.starts_command(0, 3, 1);
    cluster.opaque(0, 1);
    cluster.applies(0, 3).unwrap();
    let unobserved = cluster.unobserved();
    assert!(unobserved.contains(&"commit rule") && !unobserved.contains(&"one vote a term"));
    cluster.votes(2, 1, 2, at(2, 1)).unwrap();
    violates(cluster.votes(2, 0, 2, at(3, 1)), OneVoteATerm, "had voted for server 1");
}

#[test]
fn no_message_commits_an_entry_of_an_earlier_term() {
    let mut cluster = replicated();
    cluster.starts_command(0, 3, 1);
    cluster.elect(0, 1, 3, at(3, 1)).unwrap();
    cluster.answer(1, &append(3, 0, at(2, 1), &[1], 2), true).unwrap();
    cluster.opaque(0, 1);
    cluster.opaque(1, 0);
    violates(cluster.applies(0, 3), CommitRule, "an entry of an earlier term");
}

#[test]
fn a_majority_may_hold_entries_that_were_never_read() {
    let mut cluster = replicated();
    cluster.starts_command(0, 3, 1);
    cluster.starts_command(0, 4, 1);
    cluster.elect(0, 1, 2, at(4, 1)).unwrap();
    cluster.answer(1, &append(2, 0, at(3, 1), &[1], 2), false).unwrap();
    cluster.opaque(0, 1);
    cluster.answer(1, &append(2, 0, at(4, 1), &[2], 2), true).unwrap();
    cluster.applies(0, 3).unwrap();
    assert!(cluster.unobserved().contains(&"commit rule"));
}

#[test]
fn only_a_message_since_the_candidacy_may_have_carried_votes() {
    let mut cluster = replicated();
    cluster.opaque(1, 2);
    cluster.asks(2, 2, at(2, 1)).unwrap();
    violates(cluster.0.record_leader(2, 2), ElectionSafety, "without a majority");

    let mut cluster = replicated();
    cluster.asks(2, 2, at(2, 1)).unwrap();
    cluster.opaque(1, 2);
    cluster.0.record_leader(2, 2).unwrap();
    let unobserved = cluster.unobserved();
    assert!(unobserved.contains(&"one vote a term") && !unobserved.contains(&"commit rule"));
}

#[test]
fn a_later_leader_may_cut_a_log_out_of_sight_but_not_what_was_committed() {
    let with_third_entry = || {
        let mut cluster = replicated();
        cluster.answer(2, &append(1, 0, at(2, 1), &[1], 2), true).unwrap();
        cluster.elect(1, 0, 2, at(2, 1)).unwrap();
        cluster.opaque(1, 2);
        cluster
    };
    with_third_entry().asks(2, 3, at(2, 1)).unwrap();
    violates(with_third_entry().asks(2, 3, at(1, 1)), AcknowledgedEntriesStay, "has lost index 2");
}
