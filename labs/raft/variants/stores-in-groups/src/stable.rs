//! State that survives a crash (Figure 2, "Persistent state on all servers").

use contracts::raft::{Entry, LogIndex, ServerId, Term};

/// The term, vote and log in memory, with a cache of the encoded log entries.
#[derive(Debug, Default)]
pub(crate) struct PersistentState {
    term: Term,
    voted_for: Option<ServerId>,
    entries: Vec<Entry>,
    /// The encoded log entries, concatenated.
    encoded_entries: Vec<u8>,
    /// End offset of each entry in `encoded_entries`.
    entry_ends: Vec<usize>,
    /// Number of changes since the state was loaded.
    version: u64,
}

impl PersistentState {
    /// Decodes the persistent state from `bytes`. If `bytes` is empty, returns the state of a new
    /// server.
    ///
    /// # Panics
    /// Panics if `bytes` is not a valid encoded state.
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let mut stable = Self::default();
        if bytes.is_empty() {
            return stable;
        }
        const EXPECT_MESSAGE: &str = "the storage holds what a server saved";
        let (header, mut rest) = postcard::take_from_bytes(bytes).expect(EXPECT_MESSAGE);
        (stable.term, stable.voted_for) = header;
        while !rest.is_empty() {
            let entry;
            (entry, rest) = postcard::take_from_bytes(rest).expect(EXPECT_MESSAGE);
            stable.append(entry);
        }
        stable.version = 0;
        stable
    }

    /// Encodes the term, the vote and the log for the persister.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let header = (self.term, self.voted_for);
        let mut bytes = postcard::to_vec(&header).expect("a header can be encoded");
        bytes.extend_from_slice(&self.encoded_entries);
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

    /// Advances to the later term `term`, and clears the vote.
    pub(crate) fn enter_term(&mut self, term: Term) {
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
        postcard::to_extend(&entry, &mut self.encoded_entries)
            .expect("an entry can be encoded into memory");
        self.entry_ends.push(self.encoded_entries.len());
        self.entries.push(entry);
        self.version += 1;
    }

    /// Deletes all log entries after index `last`.
    pub(crate) fn truncate(&mut self, last: LogIndex) {
        self.entries.truncate(last as usize);
        self.entry_ends.truncate(last as usize);
        self.encoded_entries.truncate(self.entry_ends.last().copied().unwrap_or(0));
        self.version += 1;
    }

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

    /// Returns whether a log that ends with `last_term` and `last_index` is at least as up to date
    /// as the local log (§5.4.1).
    pub(crate) fn is_no_newer_than(&self, last_term: Term, last_index: LogIndex) -> bool {
        (last_term, last_index) >= (self.last_term(), self.last_index())
    }
}
