//! Manages the state that survives a crash. This state consists of the term, the vote, the log
//! (Figure 2, "Persistent state on all servers") and the latest snapshot (§7).

use contracts::raft::{Entry, LogIndex, Persister, ServerId, Snapshot, Term};

use crate::image::{Header, Image, SnapshotWithTerm};
use crate::log::Log;

/// The persistent state of a server.
///
/// Each method that modifies the state sets the `changed` flag. Changes to the log also update the
/// encoded `image`. [`save`](Self::save) writes the image to storage if the flag is set.
#[derive(Debug)]
pub(crate) struct Persistent {
    current_term: Term,
    voted_for: Option<ServerId>,
    /// The latest snapshot, which replaces the entries before the start of `log`.
    snapshot: Snapshot,
    log: Log,
    image: Image,
    changed: bool,
    storage: Persister,
}

impl Persistent {
    /// Loads the persistent state from `storage`. Returns the state of a new server if the storage
    /// is empty.
    ///
    /// # Panics
    /// Panics if the stored bytes cannot be decoded.
    pub(crate) fn restore(storage: Persister) -> Self {
        let saved = storage.load();
        let (image, header, (snapshot, base_term), entries) = if saved.is_empty() {
            (
                Image::new(&SnapshotWithTerm::default()),
                Header::default(),
                SnapshotWithTerm::default(),
                Vec::new(),
            )
        } else {
            Image::decode(&saved).unwrap_or_else(|error| panic!("cannot restart: {error}"))
        };
        Self {
            current_term: header.current_term(),
            voted_for: header.voted_for(),
            log: Log::with_base(snapshot.index, base_term, entries),
            snapshot,
            image,
            changed: false,
            storage,
        }
    }

    /// Returns the latest term that this server has seen.
    pub(crate) fn current_term(&self) -> Term {
        self.current_term
    }

    /// Returns the candidate that this server voted for in the current term, if any.
    pub(crate) fn voted_for(&self) -> Option<ServerId> {
        self.voted_for
    }

    /// Returns a read-only reference to the log.
    pub(crate) fn log(&self) -> &Log {
        &self.log
    }

    /// Returns the latest snapshot. If there has been no snapshot yet, the result has index 0.
    pub(crate) fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// Advances to the later term `term` and clears the vote (§5.1).
    pub(crate) fn enter_term(&mut self, term: Term) {
        assert!(term > self.current_term, "a new term must be higher than the current term (§5.1)");
        self.current_term = term;
        self.voted_for = None;
        self.changed = true;
    }

    /// Records a vote for `candidate`. Panics if this server has already voted for a different
    /// candidate in the current term (§5.2).
    pub(crate) fn vote_for(&mut self, candidate: ServerId) {
        match self.voted_for {
            None => {
                self.voted_for = Some(candidate);
                self.changed = true;
            }
            Some(previous_vote) => {
                assert_eq!(
                    previous_vote, candidate,
                    "a server may vote for at most one candidate in each term (§5.2)"
                );
            }
        }
    }

    /// Appends an entry and returns its index.
    pub(crate) fn append(&mut self, entry: Entry) -> LogIndex {
        self.image.push(&entry);
        self.changed = true;
        self.log.append(entry)
    }

    /// Deletes the entry at index `first` and all later entries.
    pub(crate) fn truncate_from(&mut self, first: LogIndex) {
        self.log.truncate_from(first);
        self.image.truncate(self.log.entries().len());
        self.changed = true;
    }

    /// Replaces the log entries up to `snapshot.index` with `snapshot`. `term` is the term of the
    /// entry at that index. The next save writes the snapshot and the shortened log together.
    pub(crate) fn compact(&mut self, snapshot: Snapshot, term: Term) {
        self.log.compact(snapshot.index, term);
        self.image = Image::new(&(snapshot.clone(), term));
        self.log.entries().iter().for_each(|entry| self.image.push(entry));
        self.snapshot = snapshot;
        self.changed = true;
    }

    /// Writes the state to stable storage if it has changed since the last save.
    pub(crate) fn save(&mut self) {
        if std::mem::take(&mut self.changed) {
            let header = Header::new(self.current_term, self.voted_for);
            self.image.set_header(header);
            self.storage.save(self.image.bytes());
        }
    }

    /// Returns `true` if `image`, the encoded copy of the state, has the same number of entries as
    /// the log. The invariant checks use this method.
    pub(crate) fn image_follows_log(&self) -> bool {
        self.image.entry_count() == self.log.entries().len()
    }
}

#[cfg(test)]
mod tests {
    use contracts::raft::Command;

    use super::*;

    fn entry(term: Term, value: i64) -> Entry {
        Entry { term, command: Command::Int(value) }
    }

    #[test]
    fn restore_from_empty_storage_returns_the_initial_state() {
        let state = Persistent::restore(Persister::new());
        assert_eq!((state.current_term(), state.voted_for()), (0, None));
        assert_eq!(state.log().last_index(), 0);
    }

    #[test]
    fn restore_returns_the_saved_state_without_unsaved_changes() {
        let storage = Persister::new();
        let mut state = Persistent::restore(storage.clone());
        state.enter_term(7);
        state.vote_for(2);
        for value in 1..=3 {
            state.append(entry(7, value));
        }
        state.truncate_from(3);
        state.append(entry(7, 4));
        state.save();
        state.enter_term(8);

        let restored = Persistent::restore(storage.copy());
        assert_eq!((restored.current_term(), restored.voted_for()), (7, Some(2)));
        assert_eq!(restored.log().entries(), [entry(7, 1), entry(7, 2), entry(7, 4)]);
        assert!(restored.image_follows_log());
    }

    #[test]
    fn save_writes_nothing_if_the_state_is_unchanged() {
        let storage = Persister::new();
        let mut state = Persistent::restore(storage.clone());
        state.save();
        assert_eq!(storage.size(), 0);
    }

    #[test]
    #[should_panic(expected = "cannot restart: the saved state is corrupt at byte 0 of 3")]
    fn restore_panics_on_corrupt_data() {
        let storage = Persister::new();
        storage.save([1, 2, 3]);
        Persistent::restore(storage);
    }

    #[test]
    #[should_panic(expected = "at most one candidate in each term")]
    fn voting_for_two_candidates_in_one_term_panics() {
        let mut state = Persistent::restore(Persister::new());
        state.enter_term(1);
        state.vote_for(1);
        state.vote_for(2);
    }
}
