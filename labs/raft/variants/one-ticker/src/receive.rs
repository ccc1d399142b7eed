//! Handles requests from other servers (Figure 2, "receiver implementation").

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, RequestVoteArgs, RequestVoteReply};

use crate::state::{Role, State};

impl State {
    pub(crate) fn request_vote(&mut self, args: &RequestVoteArgs) -> RequestVoteReply {
        if args.term > self.term() && !self.killed {
            self.enter_term(args.term);
        }
        let last = self.last_index();
        let up_to_date =
            (Some(args.last_log_term), args.last_log_index) >= (self.term_at(last), last);
        let vote_granted = !self.killed
            && args.term == self.term()
            && up_to_date
            && self.vote_for(args.candidate_id);
        if vote_granted {
            self.restart_timer();
        }
        RequestVoteReply { term: self.term(), vote_granted }
    }

    pub(crate) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        if self.killed || args.term < self.term() {
            return AppendEntriesReply { term: self.term(), success: false, next_index: 0 };
        }
        if args.term > self.term() {
            self.enter_term(args.term);
        }
        self.role = Role::Follower;
        self.restart_timer();

        let (term, prev) = (self.term(), args.prev_log_index);
        match self.term_at(prev) {
            Some(local_term) if local_term == args.prev_log_term => {}
            // Committed entries always match the leader's log, so ask the leader to resend
            // everything after the commit index.
            Some(_) => {
                let next_index = self.commit_index + 1;
                return AppendEntriesReply { term, success: false, next_index };
            }
            None => {
                let next_index = self.last_index() + 1;
                return AppendEntriesReply { term, success: false, next_index };
            }
        }
        let first_mismatch = (prev + 1..)
            .zip(&args.entries)
            .position(|(index, entry)| self.term_at(index) != Some(entry.term));
        if let Some(first) = first_mismatch {
            self.replace_after(prev + first as u64, &args.entries[first..]);
        }
        let match_index = prev + args.entries.len() as u64;
        self.commit_index = self.commit_index.max(args.leader_commit.min(match_index));
        AppendEntriesReply { term, success: true, next_index: match_index + 1 }
    }
}
