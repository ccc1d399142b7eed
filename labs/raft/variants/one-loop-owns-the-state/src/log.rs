//! The Raft log (§5.3). The first entry has index 1.

use contracts::raft::{Entry, LogIndex, Term};
use serde::{Deserialize, Serialize};

/// The log entries of one server.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Log {
    entries: Vec<Entry>,
}

impl Log {
    /// Returns the index of the last entry, or 0 if the log is empty.
    pub(crate) fn last_index(&self) -> LogIndex {
        self.entries.len() as LogIndex
    }

    /// Returns the term of the last entry, or 0 if the log is empty.
    pub(crate) fn last_term(&self) -> Term {
        self.entries.last().map_or(0, |entry| entry.term)
    }

    /// Returns the term of the entry at `index`, or `None` if `index` is past the end of the log.
    /// Index 0 is a sentinel with term 0.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(1) {
            None => Some(0),
            Some(slot) => self.entries.get(slot as usize).map(|entry| entry.term),
        }
    }

    /// Returns up to `limit` entries, starting at log index `first`.
    pub(crate) fn entries_from(&self, first: LogIndex, limit: usize) -> &[Entry] {
        let rest = &self.entries[first as usize - 1..];
        &rest[..rest.len().min(limit)]
    }

    /// Appends `entry` to the end of the log.
    pub(crate) fn push(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// Deletes all entries after index `last`.
    pub(crate) fn truncate(&mut self, last: LogIndex) {
        self.entries.truncate(last as usize);
    }

    /// Runs the log consistency check (§5.3). Returns `None` if the entry at `index` has `term`.
    /// Otherwise returns the index from which the leader should retry.
    pub(crate) fn conflict_hint(&self, index: LogIndex, term: Term) -> Option<LogIndex> {
        match self.term_at(index) {
            None => Some(self.last_index() + 1),
            Some(local_term) if local_term == term => None,
            // Terms never decrease along the log, so a binary search finds the first entry of
            // `local_term`.
            Some(local_term) => {
                Some(self.entries.partition_point(|entry| entry.term < local_term) as LogIndex + 1)
            }
        }
    }
}
