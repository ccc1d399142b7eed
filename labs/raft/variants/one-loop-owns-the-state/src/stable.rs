//! State that survives a crash (Figure 2, "Persistent state on all servers").

use contracts::raft::{Entry, LogIndex, Persister, ServerId, Term};
use serde::{Deserialize, Serialize};

use crate::log::Log;

/// The term, vote and log, in the form in which they are persisted.
#[derive(Debug, Default, Serialize, Deserialize)]
struct SavedState {
    term: Term,
    voted_for: Option<ServerId>,
    log: Log,
}

/// The persistent state of a server. Changes are made in memory. Call [`save`](Self::save) before
/// sending any message that depends on the changes.
#[derive(Debug)]
pub(crate) struct PersistentState {
    saved: SavedState,
    changed: bool,
    persister: Persister,
}

impl PersistentState {
    /// Loads the state from `persister`.
    ///
    /// # Panics
    /// Panics if the stored bytes are not a valid encoded state.
    pub(crate) fn load(persister: Persister) -> Self {
        let bytes = persister.load();
        let saved = if bytes.is_empty() {
            SavedState::default()
        } else {
            postcard::from_bytes(&bytes).expect("the storage holds what a server saved")
        };
        Self { saved, changed: false, persister }
    }

    pub(crate) fn term(&self) -> Term {
        self.saved.term
    }

    pub(crate) fn voted_for(&self) -> Option<ServerId> {
        self.saved.voted_for
    }

    pub(crate) fn log(&self) -> &Log {
        &self.saved.log
    }

    /// Advances to the later term `term`, and clears the vote.
    pub(crate) fn enter_term(&mut self, term: Term) {
        (self.saved.term, self.saved.voted_for) = (term, None);
        self.changed = true;
    }

    pub(crate) fn vote_for(&mut self, candidate: ServerId) {
        self.saved.voted_for = Some(candidate);
        self.changed = true;
    }

    pub(crate) fn append(&mut self, entry: Entry) {
        self.saved.log.push(entry);
        self.changed = true;
    }

    /// Deletes all log entries after index `last`.
    pub(crate) fn truncate(&mut self, last: LogIndex) {
        self.saved.log.truncate(last);
        self.changed = true;
    }

    /// Persists the state if it has changed since the previous save.
    pub(crate) fn save(&mut self) {
        if std::mem::take(&mut self.changed) {
            let bytes = postcard::to_vec(&self.saved).expect("the state can be encoded");
            self.persister.save(bytes);
        }
    }
}
