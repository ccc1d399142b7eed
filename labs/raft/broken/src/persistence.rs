//! Loads and saves the state that a server must not lose in a crash (Figure 2, "Persistent state").

use contracts::raft::{Entry, LogIndex, Persister, ServerId, Term};
use serde::{Deserialize, Serialize};

use crate::log::Log;
use crate::rules::Rules;

/// A server's persistent state, which is always saved as a whole.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Saved {
    pub(crate) term: Term,
    pub(crate) voted_for: Option<ServerId>,
    pub(crate) log: Log,
    /// Index of the last applied entry. The paper does not persist this index, and only a buggy
    /// server reads it.
    pub(crate) applied: LogIndex,
    #[serde(skip)]
    pub(crate) changed: UnsavedChanges,
}

/// Flags for the parts of the persistent state that have changed since the last save.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnsavedChanges {
    pub(crate) term: bool,
    pub(crate) vote: bool,
    pub(crate) log: bool,
}

impl Saved {
    /// Loads the state from `persister`. Returns the initial state of a new server if nothing has
    /// been saved.
    pub(crate) fn load(persister: &Persister) -> Self {
        match &*persister.load() {
            [] => Self::default(),
            bytes => postcard::from_bytes(bytes).expect("the state that was saved"),
        }
    }

    /// Saves the state if it has changed since the last save.
    pub(crate) fn save(&mut self, rules: &Rules, persister: &Persister) {
        if std::mem::take(&mut self.changed) != UnsavedChanges::default() {
            (rules.write_state)(persister, self);
        }
    }

    /// Serializes the whole state, and saves it in a single write.
    pub(crate) fn write(&self, persister: &Persister) {
        persister.save(postcard::to_vec(self).expect("a state can be encoded"));
    }

    /// Sets the current term to `term`, and the server's vote in that term to `vote`.
    pub(crate) fn enter_term(&mut self, term: Term, vote: Option<ServerId>) {
        (self.term, self.voted_for) = (term, vote);
        self.changed.term = true;
    }

    pub(crate) fn vote_for(&mut self, candidate: ServerId) {
        self.changed.vote |= self.voted_for != Some(candidate);
        self.voted_for = Some(candidate);
    }

    /// Replaces all log entries after `index` with `entries`.
    pub(crate) fn replace_after(
        &mut self,
        index: LogIndex,
        entries: impl IntoIterator<Item = Entry>,
    ) {
        let old_last_index = self.log.last_index();
        self.log.0.truncate(index as usize);
        let last_kept_index = self.log.last_index();
        self.log.0.extend(entries);
        self.changed.log |=
            last_kept_index < old_last_index || self.log.last_index() > last_kept_index;
    }
}
