//! The log, its snapshot, and the indices that clients are told, which leave out hidden entries.

use contracts::raft::{Command, Entry, LogIndex, Snapshot, Term};
use serde::{Deserialize, Serialize};

/// The command of a blank entry that is applied.
pub(crate) const BLANK: &str = "";
/// The command of a blank entry that clients neither get nor count.
pub(crate) const HIDDEN: &str = "hidden";

pub(crate) fn is_hidden(entry: &Entry) -> bool {
    matches!(&entry.command, Command::Text(text) if **text == *HIDDEN)
}

/// The entries after a snapshot.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Log {
    /// The index of the snapshot's last entry.
    pub(crate) base: LogIndex,
    pub(crate) base_term: Term,
    /// Its index is as clients count.
    pub(crate) snapshot: Snapshot,
    pub(crate) entries: Vec<Entry>,
}

impl Log {
    pub(crate) fn last_index(&self) -> LogIndex {
        self.base + self.entries.len() as LogIndex
    }

    /// The term and the index of the last entry, as voters compare them.
    pub(crate) fn end(&self) -> (Term, LogIndex) {
        (self.entries.last().map_or(self.base_term, |entry| entry.term), self.last_index())
    }

    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(self.base)? {
            0 => Some(self.base_term),
            place => self.entries.get(place as usize - 1).map(|entry| entry.term),
        }
    }

    /// The entries after `index`, which is in the log or its base.
    pub(crate) fn after(&self, index: LogIndex) -> &[Entry] {
        &self.entries[(index - self.base) as usize..]
    }

    pub(crate) fn drop_after(&mut self, index: LogIndex) {
        self.entries.truncate((index - self.base) as usize);
    }

    /// The index that clients are told for the entry at `index`.
    pub(crate) fn told(&self, index: LogIndex) -> LogIndex {
        let entries = &self.entries[..(index - self.base) as usize];
        self.snapshot.index + entries.iter().filter(|entry| !is_hidden(entry)).count() as LogIndex
    }

    /// The index of the entry that clients know as `told`; none if the snapshot includes it.
    pub(crate) fn index_of(&self, told: LogIndex) -> Option<LogIndex> {
        let mut counted = (self.base + 1..).zip(&self.entries).filter(|(_, it)| !is_hidden(it));
        counted.nth(told.checked_sub(self.snapshot.index + 1)? as usize).map(|(index, _)| index)
    }

    /// Replaces the log up to `index` by `snapshot`, and all of it if it has another `term` there.
    pub(crate) fn compact(&mut self, index: LogIndex, term: Term, snapshot: Snapshot) {
        let matches = self.term_at(index) == Some(term);
        let entries = if matches { self.after(index).to_vec() } else { Vec::new() };
        *self = Self { base: index, base_term: term, snapshot, entries };
    }
}
