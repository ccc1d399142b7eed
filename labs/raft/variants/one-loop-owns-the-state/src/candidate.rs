//! The candidate's side of leader election (§5.2).

use contracts::raft::{RequestVoteArgs, RequestVoteReply, ServerId, Term};
use tracing::debug;

use crate::node::{Node, Role};

impl Node {
    /// Starts an election. The server enters a new term, votes for itself, and requests votes from
    /// its peers.
    pub(crate) fn start_election(&mut self) {
        self.stable.enter_term(self.term() + 1);
        self.stable.vote_for(self.me);
        self.restart_timer();
        self.role = Role::Candidate([self.me].into());
        debug!(server = self.me, term = self.term(), "stands for election");

        let request = RequestVoteArgs {
            term: self.term(),
            candidate_id: self.me,
            last_log_index: self.log().last_index(),
            last_log_term: self.log().last_term(),
        };
        self.stable.save();
        for peer in self.peer_ids() {
            if self.calls.may_call(peer) {
                self.calls.request_vote(peer, request.clone());
            }
        }
        self.lead_if_elected();
    }

    /// Handles the reply from server `from` to a vote request that was sent in `term`. The vote is
    /// counted only if `term` is still the current term.
    pub(crate) fn handle_vote_reply(
        &mut self,
        from: ServerId,
        term: Term,
        reply: &RequestVoteReply,
    ) {
        self.observe_term(reply.term);
        let is_valid_vote = reply.vote_granted && term == self.term();
        if let Role::Candidate(votes) = &mut self.role
            && is_valid_vote
        {
            votes.insert(from);
            self.lead_if_elected();
        }
    }

    fn lead_if_elected(&mut self) {
        if let Role::Candidate(votes) = &self.role
            && votes.len() >= self.majority()
        {
            self.become_leader();
        }
    }
}
