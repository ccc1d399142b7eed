//! Implements the Raft log and its snapshot. Also converts between log indices and the indices that
//! clients see, which do not count hidden blank entries.

use contracts::raft::{Command, Entry, LogIndex, Snapshot, Term};
use serde::{Deserialize, Serialize};

/// The command of a blank (no-op) entry that is applied like other entries.
pub(crate) const BLANK_COMMAND: &str = "";
/// The command of a blank (no-op) entry that is not applied, and not counted in the indices that
/// clients see.
pub(crate) const HIDDEN_COMMAND: &str = "hidden";

pub(crate) fn is_hidden(entry: &Entry) -> bool {
    matches!(&entry.command, Command::Text(text) if **text == *HIDDEN_COMMAND)
}

/// A Raft log, which consists of a snapshot and the entries after it.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Log {
    /// The index of the snapshot's last entry.
    pub(crate) base: LogIndex,
    pub(crate) base_term: Term,
    /// The latest snapshot. Its `index` is the index that clients see, which does not count hidden
    /// entries.
    pub(crate) snapshot: Snapshot,
    pub(crate) entries: Vec<Entry>,
}

impl Log {
    pub(crate) fn last_index(&self) -> LogIndex {
        self.base + self.entries.len() as LogIndex
    }

    /// Returns the term and the index of the last entry, in the order in which voters compare them.
    pub(crate) fn last_term_and_index(&self) -> (Term, LogIndex) {
        (self.entries.last().map_or(self.base_term, |entry| entry.term), self.last_index())
    }

    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(self.base)? {
            0 => Some(self.base_term),
            offset => self.entries.get(offset as usize - 1).map(|entry| entry.term),
        }
    }

    /// Returns the entries after `index`, which must be between `base` and the last index.
    pub(crate) fn entries_after(&self, index: LogIndex) -> &[Entry] {
        &self.entries[(index - self.base) as usize..]
    }

    pub(crate) fn drop_after(&mut self, index: LogIndex) {
        self.entries.truncate((index - self.base) as usize);
    }

    /// Converts the log index `index` to the index that clients see, which does not count hidden
    /// entries.
    pub(crate) fn client_index(&self, index: LogIndex) -> LogIndex {
        let entries = &self.entries[..(index - self.base) as usize];
        self.snapshot.index + entries.iter().filter(|entry| !is_hidden(entry)).count() as LogIndex
    }

    /// Converts an index that clients see to a log index. Returns `None` if that entry is in the
    /// snapshot or beyond the end of the log.
    pub(crate) fn log_index(&self, client_index: LogIndex) -> Option<LogIndex> {
        let mut counted =
            (self.base + 1..).zip(&self.entries).filter(|(_, entry)| !is_hidden(entry));
        counted
            .nth(client_index.checked_sub(self.snapshot.index + 1)? as usize)
            .map(|(index, _)| index)
    }

    /// Replaces the entries up to `index` with `snapshot`. Also discards all later entries, unless
    /// the entry at `index` has the given `term`.
    pub(crate) fn compact(&mut self, index: LogIndex, term: Term, snapshot: Snapshot) {
        let matches = self.term_at(index) == Some(term);
        let entries = if matches { self.entries_after(index).to_vec() } else { Vec::new() };
        *self = Self { base: index, base_term: term, snapshot, entries };
    }
}
