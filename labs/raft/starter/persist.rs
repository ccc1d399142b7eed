//! State that survives a crash: the term, the vote and the log (Figure 2, "Persistent state").

use contracts::raft::{Entry, Persister, ServerId, Term};
use serde::{Deserialize, Serialize};

use super::State;

/// The state that is saved.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Saved {
    /// See [`State::current_term`].
    pub(super) current_term: Term,
    /// See [`State::voted_for`].
    pub(super) voted_for: Option<ServerId>,
    /// See [`State::log`].
    pub(super) log: Vec<Entry>,
}

impl State {
    /// Saves the term, the vote and the log together.
    ///
    /// Call it wherever one of the three changes, while the lock is still held, and in any case
    /// before anybody outside can know of the change: before an answer is returned, before a ballot
    /// or an entry is sent. `postcard::to_stdvec` makes bytes of anything that is `Serialize`;
    /// `self.persister.save` takes them.
    pub(super) fn persist(&self) {
        // Write this in part 3. Until then nothing is saved.
    }
}

/// The state last saved in `persister`. If nothing was saved, it is the default, with which a new
/// server begins. `persister.load` gives the bytes, and `postcard::from_bytes` reads them.
pub(super) fn restore(persister: &Persister) -> Saved {
    // Write this in part 3. Until then every start is a first start.
    Saved::default()
}
