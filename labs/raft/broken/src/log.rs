//! Stores the entries of the Raft log, and looks them up by index or term.

use contracts::raft::{Entry, LogIndex, Term};
use serde::{Deserialize, Serialize};

/// Term and index of a log entry. The term comes first, so that comparing two positions shows which
/// log is more up to date (§5.4.1).
pub(crate) type Position = (Term, LogIndex);

/// The entries of a Raft log. The first entry has index 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Log(pub(crate) Vec<Entry>);

impl Log {
    /// Returns the index of the last entry, or 0 if the log is empty.
    pub(crate) fn last_index(&self) -> LogIndex {
        self.0.len() as LogIndex
    }

    /// Returns the term and index of the last entry, or `(0, 0)` if the log is empty.
    pub(crate) fn last_position(&self) -> Position {
        (self.0.last().map_or(0, |entry| entry.term), self.last_index())
    }

    /// Returns the term of the entry at `index`, or `None` if the log is too short. Index 0 has
    /// term 0.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(1) {
            None => Some(0),
            Some(offset) => self.0.get(offset as usize).map(|entry| entry.term),
        }
    }

    /// Returns the entries after `index`. The slice is empty if the log ends at or before `index`.
    pub(crate) fn entries_after(&self, index: LogIndex) -> &[Entry] {
        self.0.get(index as usize..).unwrap_or_default()
    }

    /// Returns how many of the leading `entries` the log already contains after the index `prev`.
    pub(crate) fn count_matching(&self, prev: LogIndex, entries: &[Entry]) -> LogIndex {
        let pairs = self.entries_after(prev).iter().zip(entries);
        pairs.take_while(|(existing, new)| existing.term == new.term).count() as LogIndex
    }

    /// Returns the index from which a leader should retry after a mismatch at `prev` (§5.3). This
    /// is the first index of the conflicting term, or the index after the last entry if the log is
    /// too short.
    pub(crate) fn conflict_hint(&self, prev: LogIndex) -> LogIndex {
        self.term_at(prev).map_or(self.last_index() + 1, |term| self.first_index_of_term(term))
    }

    /// Returns the first index of `term`, or the index at which the term would begin if it has no
    /// entries. Binary search works because the terms in a log never decrease.
    pub(crate) fn first_index_of_term(&self, term: Term) -> LogIndex {
        self.0.partition_point(|entry| entry.term < term) as LogIndex + 1
    }
}
