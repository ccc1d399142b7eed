//! The follower's side of log replication (§5.3).

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, LogIndex};

use crate::core::Core;

impl Core {
    /// Handles an AppendEntries request and returns the reply.
    pub(crate) fn append_entries(&mut self, args: &AppendEntriesArgs) -> AppendEntriesReply {
        let term = self.durable.term().max(args.term);
        if args.term < term {
            return AppendEntriesReply { term, success: false, next_index: 0 };
        }
        self.observe_term(args.term);
        // If this server is a candidate in the same term, the sender has won the election.
        self.step_down();
        self.restart_timer();

        if let Some(next_index) = self.conflict_hint(args) {
            return AppendEntriesReply { term, success: false, next_index };
        }
        self.store_entries(args);
        let last = args.prev_log_index + args.entries.len() as LogIndex;
        self.commit_index = self.commit_index.max(args.leader_commit.min(last));
        AppendEntriesReply { term, success: true, next_index: last + 1 }
    }

    /// Runs the log consistency check. Returns `None` if the log contains the entry before the new
    /// entries. Otherwise returns the index from which the leader should retry.
    fn conflict_hint(&self, args: &AppendEntriesArgs) -> Option<LogIndex> {
        match self.durable.term_at(args.prev_log_index) {
            None => Some(self.durable.last_index() + 1),
            Some(term) if term == args.prev_log_term => None,
            Some(_) => Some(self.durable.start_of_term_at(args.prev_log_index)),
        }
    }

    /// Stores the entries of the request that the log does not contain yet. The log is truncated
    /// only at a conflicting entry, because newer requests from the same leader may have arrived
    /// first.
    fn store_entries(&mut self, args: &AppendEntriesArgs) {
        let indices = args.prev_log_index + 1..;
        let stored_count = indices
            .zip(&args.entries)
            .take_while(|(index, entry)| self.durable.term_at(*index) == Some(entry.term))
            .count();
        if stored_count < args.entries.len() {
            let prev = args.prev_log_index + stored_count as LogIndex;
            self.durable.replace_after(prev, &args.entries[stored_count..]);
        }
    }
}
