//! Handles followers that commit early in clusters in which two servers are a majority.
//!
//! In such a cluster, a follower that has an entry of its leader's term knows that the entry is
//! committed, because the leader has the entry too. The follower may act on this before the leader
//! announces the commit, and even before the follower's reply is observed.

use raft_trace::Property::CommitRule;

use crate::server::StorageProof;
use crate::traffic::Position;
use crate::{Checkers, LogIndex, ServerId, Violation};

impl Checkers {
    /// Handles a `server` that treats `index` as committed before the messages show that commit.
    /// This is allowed, with a warning, if two servers are a majority and a leader has sent the
    /// entry to `server`.
    pub(crate) fn allow_early_commit(&mut self, server: ServerId, index: LogIndex) {
        let last_committable = self.commits.last_committable();
        if index <= self.servers[server].known_commit.min(last_committable) {
            return;
        }
        if let Some(end) = self.early_commit_end(server).filter(|end| index <= end.index) {
            self.record_early_commit(server, end, index > last_committable);
            self.warn_of_early_commit(server, index);
        }
    }

    /// Returns whether `server` may have committed `command` at or after `index` by counting only
    /// itself and the leader as a majority. If so, that commit is recorded.
    pub(crate) fn try_early_commit(
        &mut self,
        server: ServerId,
        index: LogIndex,
        command: u64,
    ) -> bool {
        let Some(end) = self.early_commit_end(server) else { return false };
        let log =
            std::iter::successors(Some(end), |position| self.entry_tree.predecessor(*position));
        let mut log_suffix = log.take_while(|position| position.index >= index);
        let position = log_suffix.find(|position| {
            self.entry_tree.command_at(*position).is_some_and(|entry_command| {
                entry_command == command || position.index == index && self.may_wrap(entry_command)
            })
        });
        let Some(position) = position else { return false };
        // A server that applies a committed entry under a wrong index has not committed early.
        if position.index > self.servers[server].known_commit.min(self.commits.last_committable()) {
            self.warn_of_early_commit(server, index);
        }
        self.record_early_commit(server, end, true);
        true
    }

    /// Returns the position of the last entry of the longest log that `server` may have received
    /// from a leader. That entry must be from the leader's own term, and the checkers must have
    /// observed all entries of the log. Returns `None` if there is no such log, or if the size of a
    /// majority is not 2.
    fn early_commit_end(&self, server: ServerId) -> Option<Position> {
        let newest_entry = self.servers[server].newest_from_leader;
        let max_index = newest_entry.index.min(self.entry_tree.entry_count() as LogIndex);
        let mut ends = (1..=max_index).rev().map(|index| Position { index, ..newest_entry });
        (self.majority() == 2)
            .then(|| ends.find(|end| self.entry_tree.term_at(*end, 0).is_some()))?
    }

    /// Records that the log of `server` counts as committed up to `end`. If `is_new_ack` is true,
    /// also records that `server` stores the log up to `end`.
    fn record_early_commit(&mut self, server: ServerId, end: Position, is_new_ack: bool) {
        if is_new_ack {
            self.record_ack(server, end.term, end, StorageProof::Received);
        }
        let known_commit = &mut self.servers[server].known_commit;
        *known_commit = end.index.max(*known_commit);
    }

    fn warn_of_early_commit(&mut self, server: ServerId, index: LogIndex) {
        let message = format!(
            "server {server} treated index {index} as committed, but no message had shown that \
             commit. This is safe only in a cluster in which two servers are a majority"
        );
        self.record_departure(Violation::new(CommitRule, message).servers([server]));
    }
}
