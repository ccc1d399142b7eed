//! Saves and restores the state that survives a crash: the term, the vote and the log (Figure 2,
//! "Persistent state").

use contracts::raft::{Entry, Persister, ServerId, Term};
use serde::{Deserialize, Serialize};

use super::State;

/// The part of the server's state that is saved to stable storage.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Saved {
    /// The saved value of [`State::current_term`].
    pub(super) current_term: Term,
    /// The saved value of [`State::voted_for`].
    pub(super) voted_for: Option<ServerId>,
    /// The saved value of [`State::log`].
    pub(super) log: Vec<Entry>,
}

impl State {
    /// Saves the term, the vote and the log together.
    ///
    /// Call this method whenever one of these three values changes, while you still hold the lock.
    /// The save must happen before you return a reply or send a vote request.
    ///
    /// `postcard::to_vec` converts any `Serialize` value to bytes, and `self.persister.save`
    /// stores the bytes.
    #[allow(dead_code, reason = "you need this only from part 3 onwards")]
    pub(super) fn persist(&self) {
        // Write this function in part 3. Until then, the server saves nothing.
    }
}

/// Returns the state that was last saved in `persister`. If nothing was saved, returns the default
/// state of a new server.
///
/// `persister.load` returns the saved bytes, and `postcard::from_bytes` decodes them.
#[allow(dead_code, reason = "you need this only from part 3 onwards")]
pub(super) fn restore(persister: &Persister) -> Saved {
    // Write this function in part 3. Until then, the server always starts with an empty state.
    Saved::default()
}
