//! Leader election, for both voters and candidates (§5.2, §5.4.1).

use contracts::raft::{RequestVoteArgs, RequestVoteReply, ServerId, Term};
use tracing::debug;

use crate::core::{Core, Role};
use crate::message::Request;

impl Core {
    /// Advances to `term` and becomes a follower, if `term` is newer than the current term (§5.1).
    pub(crate) fn observe_term(&mut self, term: Term) {
        if term > self.durable.term() {
            self.durable.enter_term(term);
            self.step_down();
        }
    }

    /// Makes this server a follower. A former leader restarts its election timer, because the timer
    /// does not run on a leader.
    pub(crate) fn step_down(&mut self) {
        if self.is_leader() {
            self.restart_timer();
        }
        self.role = Role::Follower;
    }

    /// Handles a RequestVote request and returns the reply.
    pub(crate) fn request_vote(&mut self, args: &RequestVoteArgs) -> RequestVoteReply {
        self.observe_term(args.term);
        let vote_granted = args.term == self.durable.term() && self.may_vote_for(args);
        if vote_granted {
            self.durable.vote_for(args.candidate_id);
            self.restart_timer();
        }
        RequestVoteReply { term: self.durable.term(), vote_granted }
    }

    /// Returns whether this server may vote for the candidate. The server must not have voted for
    /// another candidate in this term. The candidate's log must be at least as up to date as the
    /// local log.
    fn may_vote_for(&self, args: &RequestVoteArgs) -> bool {
        let vote = self.durable.voted_for();
        let candidate_log_end = (args.last_log_term, args.last_log_index);
        let local_log_end = (self.durable.last_term(), self.durable.last_index());
        vote.is_none_or(|candidate| candidate == args.candidate_id)
            && candidate_log_end >= local_log_end
    }

    /// Starts an election in a new term.
    pub(crate) fn start_election(&mut self) {
        self.durable.enter_term(self.durable.term() + 1);
        self.durable.vote_for(self.me);
        self.restart_timer();
        self.role = Role::Candidate { votes: [self.me].into() };
        debug!(server = self.me, term = self.durable.term(), "stands for election");
        let request = RequestVoteArgs {
            term: self.durable.term(),
            candidate_id: self.me,
            last_log_index: self.durable.last_index(),
            last_log_term: self.durable.last_term(),
        };
        for peer in self.others.clone() {
            if self.may_call(peer) {
                self.send(peer, Request::Vote(request.clone()));
            }
        }
        self.lead_if_elected();
    }

    /// Handles a RequestVote reply. A vote is counted only in the term for which it was granted.
    pub(crate) fn handle_vote_reply(
        &mut self,
        from: ServerId,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) {
        self.observe_term(reply.term);
        let term = self.durable.term();
        let is_valid_vote = reply.vote_granted && args.term == term && reply.term == term;
        if let Role::Candidate { votes } = &mut self.role
            && is_valid_vote
        {
            votes.insert(from);
            self.lead_if_elected();
        }
    }

    fn lead_if_elected(&mut self) {
        if let Role::Candidate { votes } = &self.role
            && votes.len() >= self.majority()
        {
            self.become_leader();
        }
    }
}
