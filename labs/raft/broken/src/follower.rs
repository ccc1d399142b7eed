//! A follower (Figure 2, "AppendEntries RPC"; §5.3).

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, LogIndex};

use crate::rules::{Heard, Message};
use crate::state::{State, Step};

impl State {
    /// Handles an incoming AppendEntries.
    pub(crate) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        if self.killed {
            return self.append_reply(false, 0);
        }
        let (rules, entries) = (self.rules, !args.entries.is_empty());
        self.step = Step::Append { entries, success: false };
        self.observe(Message::AppendEntries, args.term);
        if !(rules.is_current)(self, Message::AppendEntries, args.term) {
            self.heard(Heard::OldLeader);
            return self.append_reply(false, 0);
        }
        if !(rules.follows)(self, &args) {
            return self.append_reply(false, args.prev_log_index + 1);
        }
        (rules.gives_way)(self, &args);
        self.heard(Heard::Leader { entries });

        let prev = args.prev_log_index;
        if !(rules.is_consistent)(&self.saved.log, &args) {
            let hint = (rules.hint)(&self.saved.log, prev, args.prev_log_term);
            return self.append_reply(false, hint);
        }
        self.step = Step::Append { entries, success: true };
        let last_new = prev + args.entries.len() as LogIndex;
        (rules.merge)(&mut self.saved, prev, args.entries);
        let last = self.saved.log.last_index();
        self.commit_up_to((rules.follows_commit)(args.leader_commit, last_new, last));
        self.append_reply(true, last_new + 1)
    }

    fn append_reply(&self, success: bool, next_index: LogIndex) -> AppendEntriesReply {
        AppendEntriesReply { term: self.saved.term, success, next_index }
    }
}
