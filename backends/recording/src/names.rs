//! A Raft's own names for the methods of Figure 2, which the checkers call by the contract's.

use raft_checkers::{APPEND_ENTRIES, INSTALL_SNAPSHOT, REQUEST_VOTE};

use crate::values::bare;

const METHODS: [&str; 3] = [REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT];

/// The name under which each of [`METHODS`] was first called.
#[derive(Debug, Default)]
pub(crate) struct OwnNames([Option<String>; 3]);

impl OwnNames {
    /// Notes that a call of `own` was read as one of `method`.
    pub(crate) fn note(&mut self, method: &str, own: &str) {
        if let Some(place) = METHODS.iter().position(|known| *known == method) {
            self.0[place].get_or_insert_with(|| own.chars().take(100).collect());
        }
    }

    /// Returns `text` with the Raft's names in place of the contract's.
    pub(crate) fn put_in(&self, text: &str) -> String {
        let known =
            METHODS.iter().zip(&self.0).filter_map(|(method, own)| Some((method, own.as_ref()?)));
        known.fold(text.to_owned(), |text, (method, own)| {
            let pieces = text.split(method).map(|piece| piece.replace(bare(method), bare(own)));
            pieces.collect::<Vec<_>>().join(own)
        })
    }
}
