//! Handles the RPC replies that a candidate or leader receives.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, LogIndex, RequestVoteArgs, RequestVoteReply, ServerId,
    Term,
};

use crate::state::{Follower, Role, State};

impl State {
    /// Returns whether a reply should be processed: the server is alive, and both terms equal the
    /// current term. If `reply_term` is newer, the server first enters that term as a follower.
    fn check_reply_term(&mut self, request_term: Term, reply_term: Term) -> bool {
        if self.killed {
            return false;
        }
        if reply_term > self.term() {
            self.enter_term(reply_term);
        }
        request_term == self.term() && reply_term == self.term()
    }

    pub(crate) fn handle_vote_reply(
        &mut self,
        from: ServerId,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) {
        if !self.check_reply_term(args.term, reply.term) {
            return;
        }
        if let Role::Candidate { votes, refusals } = &mut self.role {
            let voters = if reply.vote_granted { votes } else { refusals };
            voters.insert(from);
            self.lead_if_elected();
        }
    }

    /// Makes this server the leader if it is a candidate with votes from a majority.
    pub(crate) fn lead_if_elected(&mut self) {
        if let Role::Candidate { votes, .. } = &self.role
            && self.is_majority(votes.len())
        {
            let follower = Follower { next_index: self.last_index() + 1, match_index: 0 };
            self.role = Role::Leader { followers: vec![follower; self.server_count()] };
            self.broadcast_on_next_tick();
        }
    }

    pub(crate) fn handle_append_reply(
        &mut self,
        from: ServerId,
        args: &AppendEntriesArgs,
        reply: &AppendEntriesReply,
    ) {
        if !self.check_reply_term(args.term, reply.term) {
            return;
        }
        let Role::Leader { followers } = &mut self.role else {
            return;
        };
        let follower = &mut followers[from];
        if reply.success {
            let match_index = args.prev_log_index + args.entries.len() as LogIndex;
            follower.match_index = follower.match_index.max(match_index);
            follower.next_index = follower.next_index.max(follower.match_index + 1);
            self.advance_commit_index();
        } else if args.prev_log_index > follower.match_index {
            let hint = reply.next_index.min(args.prev_log_index);
            follower.next_index = follower.next_index.min(hint).max(follower.match_index + 1);
            self.broadcast_on_next_tick();
        }
    }

    /// Advances the commit index to the last entry of the current term that a majority has stored.
    /// This also commits all earlier entries (§5.4.2).
    pub(crate) fn advance_commit_index(&mut self) {
        let Role::Leader { followers } = &self.role else {
            return;
        };
        let is_stored = |index: &LogIndex| {
            // Add 1 for the leader, because `match_index` stays 0 in the leader's own element of
            // `followers`.
            self.is_majority(
                1 + followers.iter().filter(|follower| follower.match_index >= *index).count(),
            )
        };
        let is_in_current_term = |index: &LogIndex| self.term_at(*index) == Some(self.term());
        let new_commit_index = (self.commit_index + 1..=self.last_index())
            .rev()
            .take_while(is_in_current_term)
            .find(is_stored);
        if let Some(index) = new_commit_index {
            self.commit_index = index;
        }
    }
}
