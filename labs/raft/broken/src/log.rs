//! The log.

use contracts::raft::{Entry, LogIndex, Term};
use serde::{Deserialize, Serialize};

/// Term and index of an entry, in the order in which logs are compared (§5.4.1).
pub(crate) type Position = (Term, LogIndex);

/// The entries; the first has index 1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Log(pub(crate) Vec<Entry>);

impl Log {
    /// 0 when the log is empty.
    pub(crate) fn last_index(&self) -> LogIndex {
        self.0.len() as LogIndex
    }

    /// Of the last entry; zeros when the log is empty.
    pub(crate) fn last(&self) -> Position {
        (self.0.last().map_or(0, |entry| entry.term), self.last_index())
    }

    /// The term of the entry at `index`, 0 at index 0; `None` when there is no entry.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(1) {
            None => Some(0),
            Some(before) => self.0.get(before as usize).map(|entry| entry.term),
        }
    }

    /// The entries behind `index`; none when the log ends there or before.
    pub(crate) fn behind(&self, index: LogIndex) -> &[Entry] {
        self.0.get(index as usize..).unwrap_or_default()
    }

    /// How many of `entries` stand behind `prev` already.
    pub(crate) fn stored(&self, prev: LogIndex, entries: &[Entry]) -> LogIndex {
        let pairs = self.behind(prev).iter().zip(entries);
        pairs.take_while(|(own, new)| own.term == new.term).count() as LogIndex
    }

    /// Where a leader should go on that was refused at `prev`: the first index of the term that
    /// stands there, or the end of a log that is too short (§5.3).
    pub(crate) fn hint(&self, prev: LogIndex) -> LogIndex {
        self.term_at(prev).map_or(self.last_index() + 1, |term| self.first_of(term))
    }

    /// The index at which `term` begins, or would. Terms never decrease along a log.
    pub(crate) fn first_of(&self, term: Term) -> LogIndex {
        self.0.partition_point(|entry| entry.term < term) as LogIndex + 1
    }
}
