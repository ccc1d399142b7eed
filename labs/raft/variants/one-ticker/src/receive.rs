//! A server's handling of messages from others (Figure 2, "receiver implementation").

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, RequestVoteArgs, RequestVoteReply};

use crate::state::{Role, State};

impl State {
    pub(crate) fn request_vote(&mut self, args: &RequestVoteArgs) -> RequestVoteReply {
        if args.term > self.term() && !self.killed {
            self.enter(args.term);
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
            self.enter(args.term);
        }
        self.role = Role::Follower;
        self.restart_timer();

        let (term, prev) = (self.term(), args.prev_log_index);
        match self.term_at(prev) {
            Some(stored) if stored == args.prev_log_term => {}
            // What is committed matches in any case; the rest of a log that differs is sent again.
            Some(_) => {
                let next_index = self.commit_index + 1;
                return AppendEntriesReply { term, success: false, next_index };
            }
            None => {
                let next_index = self.last_index() + 1;
                return AppendEntriesReply { term, success: false, next_index };
            }
        }
        let differs = (prev + 1..)
            .zip(&args.entries)
            .position(|(index, entry)| self.term_at(index) != Some(entry.term));
        if let Some(first) = differs {
            self.replace_after(prev + first as u64, &args.entries[first..]);
        }
        let matched = prev + args.entries.len() as u64;
        self.commit_index = self.commit_index.max(args.leader_commit.min(matched));
        AppendEntriesReply { term, success: true, next_index: matched + 1 }
    }
}
