//! The state that a server must not lose in a crash (Figure 2, "Persistent state").

use contracts::raft::{Entry, LogIndex, Persister, ServerId, Term};
use serde::{Deserialize, Serialize};

use crate::log::Log;
use crate::rules::Rules;

/// The state that is saved, always as a whole.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Saved {
    pub(crate) term: Term,
    pub(crate) voted_for: Option<ServerId>,
    pub(crate) log: Log,
    /// How much was applied. The paper does not save this, and no correct server uses it.
    pub(crate) applied: LogIndex,
    #[serde(skip)]
    pub(crate) changed: Changed,
}

/// What is not yet saved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Changed {
    pub(crate) term: bool,
    pub(crate) vote: bool,
    pub(crate) log: bool,
}

impl Saved {
    /// The state that `persister` holds; that of a first start if it is empty.
    pub(crate) fn load(persister: &Persister) -> Self {
        match &*persister.load() {
            [] => Self::default(),
            bytes => postcard::from_bytes(bytes).expect("the state that was saved"),
        }
    }

    /// Writes the state if it has changed.
    pub(crate) fn save(&mut self, rules: &Rules, persister: &Persister) {
        if std::mem::take(&mut self.changed) != Changed::default() {
            (rules.writes)(persister, self);
        }
    }

    /// Writes the state in one save.
    pub(crate) fn write(&self, persister: &Persister) {
        persister.save(postcard::to_stdvec(self).expect("a state can be encoded"));
    }

    /// Enters `term`, in which `vote` has this server's vote.
    pub(crate) fn enter_term(&mut self, term: Term, vote: Option<ServerId>) {
        (self.term, self.voted_for) = (term, vote);
        self.changed.term = true;
    }

    pub(crate) fn vote_for(&mut self, candidate: ServerId) {
        self.changed.vote |= self.voted_for != Some(candidate);
        self.voted_for = Some(candidate);
    }

    /// Puts `entries` behind `index`, in the place of what stands there.
    pub(crate) fn replace_behind(
        &mut self,
        index: LogIndex,
        entries: impl IntoIterator<Item = Entry>,
    ) {
        let before = self.log.last_index();
        self.log.0.truncate(index as usize);
        let kept = self.log.last_index();
        self.log.0.extend(entries);
        self.changed.log |= kept < before || self.log.last_index() > kept;
    }
}
