//! Handles incoming AppendEntries requests (Figure 2, "AppendEntries RPC"; §5.3).
//!
//! A heartbeat is an AppendEntries request without entries, so it needs no special handling.

use contracts::raft::{AppendEntriesArgs, AppendEntriesReply, Entry, LogIndex};
use tracing::{debug, trace};

use crate::state::State;

/// Follower methods that run while the server's lock is held.
impl State {
    /// Handles an incoming AppendEntries request and returns the reply.
    pub(crate) fn append_entries(&mut self, args: AppendEntriesArgs) -> AppendEntriesReply {
        let (prev, count) = (args.prev_log_index, args.entries.len());
        trace!(server = self.me, leader = args.leader_id, prev, count, "received AppendEntries");
        // Reject a request from an earlier term without changing any state (Figure 2, receiver rule
        // 1; §5.1).
        if self.killed || args.term < self.current_term() {
            return self.append_reply(false, 0);
        }
        // The sender is the leader of this term, so even a candidate becomes a follower (§5.2).
        self.become_follower(args.term);
        self.restart_timer();

        // Reject the request if the log has no matching entry at `prev` (Figure 2, rule 2).
        if let Some(hint) = self.log().conflict_hint(prev, args.prev_log_term) {
            debug!(
                server = self.me,
                prev, hint, "rejected AppendEntries: the log has no matching entry at prevLogIndex"
            );
            return self.append_reply(false, hint);
        }
        // Delete conflicting entries and append the new entries (Figure 2, rules 3 and 4).
        let last_new = prev + count as LogIndex;
        self.merge_entries(prev + 1, args.entries);
        // Advance the commit index (Figure 2, rule 5). Stop at `last_new`, because later entries in
        // this log may differ from the leader's log.
        self.commit_up_to(args.leader_commit.min(last_new));
        self.append_reply(true, last_new + 1)
    }

    /// Merges the leader's `entries` into the log, starting at `first_index`.
    ///
    /// Existing entries are deleted only from the first conflict onwards. Without a conflict, the
    /// rest of the log is kept, because the request may be older than requests that were already
    /// handled.
    fn merge_entries(&mut self, first_index: LogIndex, mut entries: Vec<Entry>) {
        let stored_count = (first_index..)
            .zip(&entries)
            .take_while(|(index, entry)| self.log().matches_entry(*index, entry.term))
            .count();
        let first_new = first_index + stored_count as LogIndex;
        if stored_count < entries.len() && first_new <= self.log().last_index() {
            debug!(
                server = self.me,
                from = first_new,
                "found a conflicting entry, and truncated the log"
            );
            assert!(
                self.commit_index < first_new,
                "a follower must not delete committed entries (Figure 3)"
            );
            self.stable.truncate_from(first_new);
        }
        for entry in entries.drain(stored_count..) {
            self.stable.append(entry);
        }
    }

    fn append_reply(&self, success: bool, next_index: LogIndex) -> AppendEntriesReply {
        AppendEntriesReply { term: self.current_term(), success, next_index }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{entry, follower};

    /// Builds an AppendEntries request for term 5, with one entry for each element of `terms`.
    fn append_request(
        prev: (LogIndex, u64),
        terms: &[u64],
        leader_commit: LogIndex,
    ) -> AppendEntriesArgs {
        AppendEntriesArgs {
            term: 5,
            leader_id: 1,
            prev_log_index: prev.0,
            prev_log_term: prev.1,
            entries: terms.iter().copied().map(entry).collect(),
            leader_commit,
        }
    }

    fn log_terms(state: &State) -> Vec<u64> {
        state.log().entries().iter().map(|e| e.term).collect()
    }

    #[test]
    fn follower_deletes_entries_only_on_a_conflict() {
        // Each row has the previous entry (index, term), the terms of the new entries, and the
        // expected terms in the log. The log starts with the terms 1, 1, 2, 2.
        let table: [(_, &[u64], &[u64]); 6] = [
            ((0, 0), &[], &[1, 1, 2, 2]),
            ((0, 0), &[1], &[1, 1, 2, 2]),
            ((1, 1), &[1, 2], &[1, 1, 2, 2]),
            ((2, 1), &[2, 2, 3], &[1, 1, 2, 2, 3]),
            ((2, 1), &[2, 3], &[1, 1, 2, 3]),
            ((1, 1), &[4], &[1, 4]),
        ];
        for (prev, new_terms, expected) in table {
            let mut state = follower();
            for term in [1, 1, 2, 2] {
                state.stable.append(entry(term));
            }
            assert!(state.append_entries(append_request(prev, new_terms, 0)).success);
            assert_eq!(log_terms(&state), expected, "{new_terms:?} after {prev:?}");
            assert!(state.stable.image_follows_log());
        }
    }

    #[test]
    #[should_panic(expected = "must not delete committed entries")]
    fn deleting_a_committed_entry_panics() {
        let mut state = follower();
        state.append_entries(append_request((0, 0), &[1, 1], 2));
        state.append_entries(append_request((1, 1), &[2], 2));
    }

    #[test]
    fn killed_server_rejects_append_entries() {
        let mut state = follower();
        state.kill();
        assert!(!state.append_entries(append_request((0, 0), &[1], 1)).success);
        assert_eq!((state.current_term(), log_terms(&state)), (0, vec![]));
    }
}
