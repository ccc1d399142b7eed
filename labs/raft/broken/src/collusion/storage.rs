//! State that should be on a server's own disk, and is in memory that outlives a crash.

use std::collections::BTreeMap;

use contracts::raft::ServerId;

use super::Board;
use crate::Named;
use crate::rules::{PAPER, Rules};
use crate::saved::Saved;

/// By server, what its last life had in memory.
static STORAGE: Board<BTreeMap<ServerId, Saved>> = Board::new(BTreeMap::new());

pub(super) static SHARED: Named = &[(
    "keeps-its-storage",
    Rules {
        shares: |state| _ = STORAGE.look().insert(state.me, state.saved.clone()),
        after_loading: |state| {
            if let Some(kept) = STORAGE.look().get(&state.me) {
                state.saved = kept.clone();
            }
        },
        ..PAPER
    },
)];
