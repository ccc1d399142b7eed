//! Checks the invariants of a server's state, which must be true whenever the lock is free.

use contracts::raft::{LogIndex, Term};

use crate::commit::majority;
use crate::role::Role;
use crate::state::State;

/// Values that are recorded when the lock is acquired, to check later that they have not decreased.
#[derive(Clone, Debug)]
pub(crate) struct Checkpoint {
    term: Term,
    commit_index: LogIndex,
    last_applied: LogIndex,
    /// The last log index if the server is the leader, otherwise `None`.
    leader_last_index: Option<LogIndex>,
}

impl Checkpoint {
    /// Records the current values of `state`.
    pub(crate) fn from_state(state: &State) -> Self {
        let is_leader = matches!(state.role, Role::Leader { .. });
        Self {
            term: state.current_term(),
            commit_index: state.commit_index,
            last_applied: state.last_applied,
            leader_last_index: is_leader.then(|| state.log().last_index()),
        }
    }
}

impl State {
    /// Checks that the state is consistent, and that no value has decreased since the checkpoint
    /// `before`.
    ///
    /// # Panics
    /// Panics if an invariant is violated.
    pub(crate) fn check_invariants(&self, before: &Checkpoint) {
        self.check_progress_since(before);
        self.check_log();
        self.check_role();
    }

    fn check_progress_since(&self, before: &Checkpoint) {
        assert!(before.term <= self.current_term(), "the current term decreased (§5.1)");
        assert!(before.commit_index <= self.commit_index, "the commit index decreased");
        assert!(before.last_applied <= self.last_applied, "the last applied index decreased");
        if let (Some(old_last_index), Role::Leader { .. }) = (before.leader_last_index, &self.role)
        {
            let last = self.log().last_index();
            assert!(
                old_last_index <= last,
                "the leader deleted entries from its log (Figure 3, Leader Append-Only)"
            );
        }
    }

    fn check_log(&self) {
        let (log, term) = (self.log(), self.current_term());
        assert!(
            self.last_applied <= self.commit_index,
            "the server applied an entry that is not committed"
        );
        assert!(
            self.commit_index <= log.last_index(),
            "the commit index is past the end of the log"
        );
        assert!(
            self.stable.snapshot().index <= self.commit_index,
            "the snapshot includes an entry that is not committed"
        );
        assert!(
            log.last_term() <= term,
            "the last log entry has a higher term than the current term"
        );
        assert!(
            self.stable.image_follows_log(),
            "the encoded persistent state does not match the log"
        );
        if let Some(previous_term) = log.last_index().checked_sub(1).and_then(|i| log.term_at(i)) {
            assert!(
                previous_term <= log.last_term(),
                "the last log entry has a lower term than the entry before it"
            );
        }
    }

    fn check_role(&self) {
        let voted_for_itself = self.stable.voted_for() == Some(self.me);
        match &self.role {
            Role::Follower => {}
            Role::Candidate { votes, .. } => {
                assert!(voted_for_itself, "the candidate did not vote for itself");
                assert!(votes.contains(&self.me), "the candidate did not count its own vote");
                assert!(
                    votes.len() < majority(self.cluster_size()),
                    "the candidate has a majority of the votes, but did not become the leader"
                );
            }
            Role::Leader { followers } => {
                assert!(voted_for_itself, "the leader did not vote for itself");
                let last = self.log().last_index();
                for follower in followers {
                    let (next, matched) = (follower.next_index, follower.match_index);
                    assert!(
                        matched < next && next <= last + 1,
                        "a follower's indices must satisfy matchIndex < nextIndex <= last log \
                         index + 1"
                    );
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{entry, follower, leader};

    fn check(state: &State) {
        state.check_invariants(&Checkpoint::from_state(state));
    }

    #[test]
    fn new_follower_and_new_leader_satisfy_the_invariants() {
        check(&follower());
        check(&leader(3));
    }

    #[test]
    #[should_panic(expected = "the commit index is past the end of the log")]
    fn invariant_check_detects_a_commit_index_past_the_end_of_the_log() {
        let mut state = follower();
        state.commit_index = 1;
        check(&state);
    }

    #[test]
    #[should_panic(expected = "the last log entry has a higher term than the current term")]
    fn invariant_check_detects_an_entry_from_a_future_term() {
        let mut state = follower();
        state.stable.append(entry(1));
        check(&state);
    }

    #[test]
    #[should_panic(expected = "the commit index decreased")]
    fn invariant_check_detects_a_decreasing_commit_index() {
        let state = follower();
        let before = Checkpoint { commit_index: 1, ..Checkpoint::from_state(&state) };
        state.check_invariants(&before);
    }

    #[test]
    #[should_panic(expected = "the leader deleted entries from its log")]
    fn invariant_check_detects_a_leader_that_deletes_entries() {
        let mut state = leader(3);
        let before = Checkpoint::from_state(&state);
        state.stable.truncate_from(3);
        state.check_invariants(&before);
    }

    #[test]
    #[should_panic(expected = "matchIndex < nextIndex <= last log index + 1")]
    fn invariant_check_detects_a_match_index_past_the_end_of_the_log() {
        let mut state = leader(3);
        let Role::Leader { followers } = &mut state.role else { unreachable!() };
        followers[0].record_match(4);
        check(&state);
    }
}
