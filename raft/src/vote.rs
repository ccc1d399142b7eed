//! Handles incoming RequestVote requests (Figure 2, "RequestVote RPC"; §5.2, §5.4.1).

use contracts::raft::{RequestVoteArgs, RequestVoteReply};
use tracing::{debug, trace};

use crate::state::State;

/// Voting methods that run while the server's lock is held.
impl State {
    /// Handles an incoming RequestVote request and returns the reply.
    pub(crate) fn request_vote(&mut self, args: &RequestVoteArgs) -> RequestVoteReply {
        trace!(
            server = self.me,
            candidate = args.candidate_id,
            term = args.term,
            "received RequestVote"
        );
        let vote_granted = !self.killed && self.try_grant_vote(args);
        RequestVoteReply { term: self.current_term(), vote_granted }
    }

    /// Votes for the candidate in `args` if the rules allow it. Returns `true` if the vote is
    /// granted.
    fn try_grant_vote(&mut self, args: &RequestVoteArgs) -> bool {
        self.observe_term(args.term);
        if args.term < self.current_term() || !self.may_vote_for(args) {
            return false;
        }
        debug!(server = self.me, candidate = args.candidate_id, term = args.term, "vote granted");
        self.stable.vote_for(args.candidate_id);
        self.restart_timer();
        true
    }

    /// Returns `true` if this server has not voted for another candidate in this term (§5.2), and
    /// the candidate's log is at least as up-to-date as this server's log (§5.4.1).
    ///
    /// The log with the later last term is more up-to-date. If the last terms are equal, the longer
    /// log is more up-to-date. This check ensures that an elected leader has every committed entry.
    fn may_vote_for(&self, args: &RequestVoteArgs) -> bool {
        let is_vote_available = match self.stable.voted_for() {
            None => true,
            Some(candidate) => candidate == args.candidate_id,
        };
        let candidate_log_end = (args.last_log_term, args.last_log_index);
        let own_log_end = (self.log().last_term(), self.log().last_index());
        is_vote_available && candidate_log_end >= own_log_end
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{entry, follower};

    fn vote_request(term: u64, last_entry: (u64, u64)) -> RequestVoteArgs {
        let (last_log_index, last_log_term) = last_entry;
        RequestVoteArgs { term, candidate_id: 1, last_log_index, last_log_term }
    }

    #[test]
    fn granted_vote_is_recorded_in_the_persistent_state() {
        let mut state = follower();
        assert!(state.request_vote(&vote_request(1, (0, 0))).vote_granted);
        assert_eq!((state.current_term(), state.stable.voted_for()), (1, Some(1)));
    }

    #[test]
    fn voter_rejects_a_candidate_with_an_outdated_log_but_adopts_the_term() {
        let mut state = follower();
        state.stable.enter_term(1);
        state.stable.append(entry(1));
        let reply = state.request_vote(&vote_request(2, (0, 0)));
        assert_eq!(reply, RequestVoteReply { term: 2, vote_granted: false });
        assert_eq!(state.stable.voted_for(), None);
    }

    #[test]
    fn killed_server_rejects_vote_requests() {
        let mut state = follower();
        state.kill();
        let reply = state.request_vote(&vote_request(9, (9, 9)));
        assert_eq!(reply, RequestVoteReply { term: 0, vote_granted: false });
        assert_eq!((state.current_term(), state.stable.voted_for()), (0, None));
    }
}
