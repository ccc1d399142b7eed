//! Defines the follower, candidate and leader roles, and the transitions between them (§5.1, Figure
//! 4).
//!
//! A transition that is not in Figure 4 indicates a bug in this crate, and causes a panic.

use std::collections::BTreeSet;

use contracts::raft::{ServerId, Term};
use labrt::time::Instant;
use tracing::info;

use crate::commit::majority;
use crate::progress::Progress;
use crate::state::State;
use crate::timing::BALLOT;

/// A server's role, together with the state that only exists in that role.
#[derive(Debug)]
pub(crate) enum Role {
    /// A passive server that responds to requests from leaders and candidates.
    Follower,
    /// A server that is trying to be elected leader.
    Candidate {
        /// The servers that have voted for this candidate in the current term, including the
        /// candidate itself.
        votes: BTreeSet<ServerId>,
        /// The servers that have not replied to this candidate's RequestVote.
        unanswered: BTreeSet<ServerId>,
        /// Time at which to resend RequestVote to the servers in `unanswered`.
        resend_at: Instant,
    },
    /// The elected server, which handles all client requests.
    Leader {
        /// The replication state of each other server, in the order of `State::others`.
        followers: Vec<Progress>,
    },
}

impl Role {
    /// Creates the role of a new candidate, which has voted for itself and is waiting for replies
    /// from `others`.
    pub(crate) fn candidate(me: ServerId, others: &[ServerId]) -> Self {
        Self::Candidate {
            votes: BTreeSet::from([me]),
            unanswered: others.iter().copied().collect(),
            resend_at: Instant::now() + BALLOT,
        }
    }
}

/// Role transitions, which run while the server's lock is held.
impl State {
    /// Makes this server a follower in `term` (Figure 4, "discovers current leader or new term"). A
    /// leader may only step down for a later term. A candidate also steps down in its current term.
    pub(crate) fn become_follower(&mut self, term: Term) {
        let is_later_term = term > self.current_term();
        assert!(
            is_later_term || term == self.current_term(),
            "the current term must never decrease (§5.1)"
        );
        assert!(
            is_later_term || !matches!(self.role, Role::Leader { .. }),
            "server {} is the leader of term {term}, but heard from another leader of the same \
             term (§5.2, election safety)",
            self.me
        );
        if is_later_term {
            self.stable.enter_term(term);
        }
        match std::mem::replace(&mut self.role, Role::Follower) {
            Role::Follower => return,
            Role::Candidate { .. } => {}
            // A leader does not use its election timer. Restart the timer, and wake the election
            // thread, which waits while this server is the leader.
            Role::Leader { .. } => {
                self.timer.restart();
                self.signals.timer.notify_one();
            }
        }
        info!(server = self.me, term, "follower");
    }

    /// Makes this server a candidate, which increments its term and votes for itself (Figure 4,
    /// "times out, starts election" and "times out, new election").
    pub(crate) fn become_candidate(&mut self) {
        assert!(
            !matches!(self.role, Role::Leader { .. }),
            "a leader must not start an election (Figure 4)"
        );
        self.stable.enter_term(self.current_term() + 1);
        self.stable.vote_for(self.me);
        self.role = Role::candidate(self.me, &self.others);
        info!(server = self.me, term = self.current_term(), "candidate");
    }

    /// Makes this candidate the leader (Figure 4, "receives votes from majority of servers"). Wakes
    /// the replicator threads, so that the first AppendEntries requests are sent immediately.
    pub(crate) fn become_leader(&mut self) {
        let Role::Candidate { votes, .. } = &self.role else {
            panic!("only a candidate may become the leader (Figure 4)");
        };
        assert!(
            votes.len() >= majority(self.cluster_size()),
            "a candidate needs a majority of the votes to become the leader (§5.2)"
        );
        let (next_index, now) = (self.log().last_index() + 1, Instant::now());
        let progress = |id: &ServerId| Progress::new(*id, next_index, 0, now);
        self.role = Role::Leader { followers: self.others.iter().map(progress).collect() };
        info!(server = self.me, term = self.current_term(), "leader");
        self.signals.replicate_to_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{add_vote, follower, leader};

    #[test]
    fn role_transitions_follow_figure_4_of_the_raft_paper() {
        let mut state = follower();
        state.become_candidate();
        assert_eq!((state.current_term(), state.stable.voted_for()), (1, Some(0)));
        state.become_candidate();
        assert_eq!(state.current_term(), 2);
        add_vote(&mut state, 1);
        state.become_leader();
        assert!(state.is_leader());
        state.become_follower(5);
        assert_eq!((state.current_term(), state.stable.voted_for()), (5, None));
        assert!(matches!(state.role, Role::Follower));
    }

    #[test]
    fn stepping_down_in_the_same_term_does_not_clear_voted_for() {
        let mut state = follower();
        state.become_candidate();
        state.become_follower(1);
        assert_eq!((state.current_term(), state.stable.voted_for()), (1, Some(0)));
    }

    #[test]
    #[should_panic(expected = "only a candidate may become the leader")]
    fn transition_from_follower_to_leader_panics() {
        follower().become_leader();
    }

    #[test]
    #[should_panic(expected = "a candidate needs a majority of the votes")]
    fn becoming_leader_without_a_majority_panics() {
        let mut state = follower();
        state.become_candidate();
        state.become_leader();
    }

    #[test]
    #[should_panic(expected = "a leader must not start an election")]
    fn transition_from_leader_to_candidate_panics() {
        leader(0).become_candidate();
    }

    #[test]
    #[should_panic(expected = "election safety")]
    fn leader_panics_on_a_second_leader_in_the_same_term() {
        leader(0).become_follower(1);
    }

    #[test]
    #[should_panic(expected = "the current term must never decrease")]
    fn moving_to_an_earlier_term_panics() {
        let mut state = follower();
        state.become_candidate();
        state.become_follower(0);
    }
}
