//! Implements the follower's side of log replication (Figure 2, "AppendEntries RPC", and §5.3).

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, LogIndex};

use crate::rules::{MessageKind, TimerEvent};
use crate::state::{State, StepKind};

impl State {
    /// Handles an incoming AppendEntries.
    pub(crate) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        if self.killed {
            return self.append_reply(false, 0);
        }
        let (rules, has_entries) = (self.rules, !args.entries.is_empty());
        self.step = StepKind::Append { has_entries, success: false };
        self.observe_term(MessageKind::AppendEntries, args.term);
        if !(rules.is_current)(self, MessageKind::AppendEntries, args.term) {
            self.on_timer_event(TimerEvent::StaleAppend);
            return self.append_reply(false, 0);
        }
        if !(rules.accepts_leader)(self, &args) {
            return self.append_reply(false, args.prev_log_index + 1);
        }
        (rules.step_down_for_leader)(self, &args);
        self.on_timer_event(TimerEvent::LeaderAppend { has_entries });

        let prev = args.prev_log_index;
        if !(rules.is_consistent)(&self.persistent.log, &args) {
            let hint = (rules.conflict_hint)(&self.persistent.log, prev, args.prev_log_term);
            return self.append_reply(false, hint);
        }
        self.step = StepKind::Append { has_entries, success: true };
        let last_new = prev + args.entries.len() as LogIndex;
        (rules.merge_entries)(&mut self.persistent, prev, args.entries);
        let last = self.persistent.log.last_index();
        self.commit_up_to((rules.follower_commit_index)(args.leader_commit, last_new, last));
        self.append_reply(true, last_new + 1)
    }

    fn append_reply(&self, success: bool, next_index: LogIndex) -> AppendEntriesReply {
        AppendEntriesReply { term: self.persistent.term, success, next_index }
    }
}
