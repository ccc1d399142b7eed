//! How a candidate and a leader handle the answers to their messages.

use contracts::raft::{
    AppendEntriesArgs, AppendEntriesReply, LogIndex, RequestVoteArgs, RequestVoteReply, ServerId,
    Term,
};

use crate::state::{Follower, Role, State};

impl State {
    /// Whether an answer to what was asked in the term `asked` still counts. A later term in it
    /// ends this one.
    fn is_current(&mut self, asked: Term, answered: Term) -> bool {
        if self.killed {
            return false;
        }
        if answered > self.term() {
            self.enter(answered);
        }
        asked == self.term() && answered == self.term()
    }

    pub(crate) fn ballot_answered(
        &mut self,
        from: ServerId,
        args: &RequestVoteArgs,
        reply: &RequestVoteReply,
    ) {
        if !self.is_current(args.term, reply.term) {
            return;
        }
        if let Role::Candidate { votes, refusals } = &mut self.role {
            let answers = if reply.vote_granted { votes } else { refusals };
            answers.insert(from);
            self.count_votes();
        }
    }

    /// A candidate with a majority's votes leads.
    pub(crate) fn count_votes(&mut self) {
        if let Role::Candidate { votes, .. } = &self.role
            && self.is_majority(votes.len())
        {
            let follower = Follower { next: self.last_index() + 1, matched: 0 };
            self.role = Role::Leader { followers: vec![follower; self.servers()] };
            self.send_soon();
        }
    }

    pub(crate) fn append_answered(
        &mut self,
        from: ServerId,
        args: &AppendEntriesArgs,
        reply: &AppendEntriesReply,
    ) {
        if !self.is_current(args.term, reply.term) {
            return;
        }
        let Role::Leader { followers } = &mut self.role else {
            return;
        };
        let follower = &mut followers[from];
        if reply.success {
            let matched = args.prev_log_index + args.entries.len() as LogIndex;
            follower.matched = follower.matched.max(matched);
            follower.next = follower.next.max(follower.matched + 1);
            self.commit_what_a_majority_stores();
        } else if args.prev_log_index > follower.matched {
            let hint = reply.next_index.min(args.prev_log_index);
            follower.next = follower.next.min(hint).max(follower.matched + 1);
            self.send_soon();
        }
    }

    /// Commits up to the last entry of this term that a majority stores, and all before it
    /// (§5.4.2).
    pub(crate) fn commit_what_a_majority_stores(&mut self) {
        let Role::Leader { followers } = &self.role else {
            return;
        };
        let is_stored = |index: &LogIndex| {
            // The leader itself, whose own place among the followers stays at 0, is one more.
            self.is_majority(1 + followers.iter().filter(|f| f.matched >= *index).count())
        };
        let of_this_term = |index: &LogIndex| self.term_at(*index) == Some(self.term());
        let newest = (self.commit_index + 1..=self.last_index())
            .rev()
            .take_while(of_this_term)
            .find(is_stored);
        if let Some(index) = newest {
            self.commit_index = index;
        }
    }
}
