//! State that must survive a crash: term, vote and log (Figure 2).

use contracts::raft::{Entry, LogIndex, ServerId, Term};
use serde::{Deserialize, Serialize};

/// The persistent state of a server. This type does no I/O. It only records that it has changed,
/// and the caller saves the result of [`encode_if_changed`](Self::encode_if_changed).
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct DurableState {
    term: Term,
    voted_for: Option<ServerId>,
    log: Vec<Entry>,
    #[serde(skip)]
    changed: bool,
}

impl DurableState {
    /// Creates a persistent state with the given term, vote and log.
    pub(crate) fn new(term: Term, voted_for: Option<ServerId>, log: Vec<Entry>) -> Self {
        Self { term, voted_for, log, changed: true }
    }

    /// Decodes the persistent state from `bytes`. If `bytes` is empty, returns the state of a new
    /// server.
    ///
    /// # Panics
    /// Panics if `bytes` is not a valid encoded state.
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        if bytes.is_empty() {
            return Self::default();
        }
        postcard::from_bytes(bytes).expect("the storage holds what a server saved")
    }

    /// Returns the encoded state, or `None` if the state has not changed since the previous call.
    pub(crate) fn encode_if_changed(&mut self) -> Option<Vec<u8>> {
        std::mem::take(&mut self.changed)
            .then(|| postcard::to_vec(self).expect("the state can be encoded"))
    }

    pub(crate) fn term(&self) -> Term {
        self.term
    }

    pub(crate) fn voted_for(&self) -> Option<ServerId> {
        self.voted_for
    }

    /// Returns all log entries. The first element is the entry at log index 1.
    pub(crate) fn entries(&self) -> &[Entry] {
        &self.log
    }

    /// Returns the entries from log index `first` to the end of the log.
    pub(crate) fn entries_from(&self, first: LogIndex) -> &[Entry] {
        &self.log[first as usize - 1..]
    }

    pub(crate) fn last_index(&self) -> LogIndex {
        self.log.len() as LogIndex
    }

    pub(crate) fn last_term(&self) -> Term {
        self.log.last().map_or(0, |entry| entry.term)
    }

    /// Returns the term of the entry at `index`, or `None` if `index` is past the end of the log.
    /// Index 0 is a sentinel with term 0.
    pub(crate) fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == 0 {
            return Some(0);
        }
        self.log.get(index as usize - 1).map(|entry| entry.term)
    }

    /// Returns the index of the first entry that has the same term as the entry at `index`.
    pub(crate) fn start_of_term_at(&self, index: LogIndex) -> LogIndex {
        let term = self.term_at(index);
        (1..=index).rev().take_while(|i| self.term_at(*i) == term).last().unwrap_or(index)
    }

    /// Advances to the later term `term`, and clears the vote.
    pub(crate) fn enter_term(&mut self, term: Term) {
        self.term = term;
        self.voted_for = None;
        self.changed = true;
    }

    pub(crate) fn vote_for(&mut self, candidate: ServerId) {
        self.voted_for = Some(candidate);
        self.changed = true;
    }

    pub(crate) fn append(&mut self, entry: Entry) {
        self.log.push(entry);
        self.changed = true;
    }

    /// Replaces all entries after index `prev` with `entries`.
    pub(crate) fn replace_after(&mut self, prev: LogIndex, entries: &[Entry]) {
        self.log.truncate(prev as usize);
        self.log.extend_from_slice(entries);
        self.changed = true;
    }
}
