//! State that survives a crash (Figure 2, "Persistent state on all servers").

use contracts::raft::{Entry, LogIndex, ServerId, Term};

/// Term, vote and log, and the bytes that a disk holds of them.
#[derive(Debug, Default)]
pub(crate) struct Stable {
    term: Term,
    voted_for: Option<ServerId>,
    entries: Vec<Entry>,
    /// The entries, encoded one after the other, and where each ends.
    encoded: Vec<u8>,
    ends: Vec<usize>,
    /// How often anything has changed.
    version: u64,
}

impl Stable {
    /// The state that `bytes` hold.
    ///
    /// # Panics
    /// When they hold something that no server has saved.
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let mut stable = Self::default();
        if bytes.is_empty() {
            return stable;
        }
        const WHY: &str = "the storage holds what a server saved";
        let (header, mut rest) = postcard::take_from_bytes(bytes).expect(WHY);
        (stable.term, stable.voted_for) = header;
        while !rest.is_empty() {
            let entry;
            (entry, rest) = postcard::take_from_bytes(rest).expect(WHY);
            stable.append(entry);
        }
        stable.version = 0;
        stable
    }

    /// The bytes to save.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let header = (self.term, self.voted_for);
        let mut bytes = postcard::to_stdvec(&header).expect("a header can be encoded");
        bytes.extend_from_slice(&self.encoded);
        bytes
    }

    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    pub(crate) fn term(&self) -> Term {
        self.term
    }

    pub(crate) fn voted_for(&self) -> Option<ServerId> {
        self.voted_for
    }

    /// Enters a later term, in which nobody has this server's vote yet.
    pub(crate) fn enter(&mut self, term: Term) {
        (self.term, self.voted_for) = (term, None);
        self.version += 1;
    }

    pub(crate) fn vote_for(&mut self, candidate: ServerId) {
        if self.voted_for != Some(candidate) {
            self.voted_for = Some(candidate);
            self.version += 1;
        }
    }

    pub(crate) fn append(&mut self, entry: Entry) {
        postcard::to_io(&entry, &mut self.encoded).expect("an entry can be encoded into memory");
        self.ends.push(self.encoded.len());
        self.entries.push(entry);
        self.version += 1;
    }

    /// Deletes all entries after `last`.
    pub(crate) fn truncate(&mut self, last: LogIndex) {
        self.entries.truncate(last as usize);
        self.ends.truncate(last as usize);
        self.encoded.truncate(self.ends.last().copied().unwrap_or(0));
        self.version += 1;
    }

    /// The index of the last entry; 0 when there is none.
    pub(crate) fn last_index(&self) -> LogIndex {
        self.entries.len() as LogIndex
    }

    /// The term of the last entry; 0 when there is none.
    pub(crate) fn last_term(&self) -> Term {
        self.entries.last().map_or(0, |entry| entry.term)
    }

    /// The term at `index`; `None` past the end. The sentinel at 0 has term 0.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(1) {
            None => Some(0),
            Some(slot) => self.entries.get(slot as usize).map(|entry| entry.term),
        }
    }

    /// At most `limit` entries from `first` on.
    pub(crate) fn from(&self, first: LogIndex, limit: usize) -> &[Entry] {
        let rest = &self.entries[first as usize - 1..];
        &rest[..rest.len().min(limit)]
    }

    /// Where a leader should go on that believed this log to have `term` at `index`; `None` when it
    /// has (§5.3).
    pub(crate) fn conflict(&self, index: LogIndex, term: Term) -> Option<LogIndex> {
        match self.term_at(index) {
            None => Some(self.last_index() + 1),
            Some(own) if own == term => None,
            // Terms never fall along a log, so those before the first of `own` are smaller.
            Some(own) => Some(self.entries.partition_point(|e| e.term < own) as LogIndex + 1),
        }
    }

    /// Whether a log that ends like this is at least as up to date as this one (§5.4.1).
    pub(crate) fn is_behind_or_at(&self, last_term: Term, last_index: LogIndex) -> bool {
        (last_term, last_index) >= (self.last_term(), self.last_index())
    }
}
