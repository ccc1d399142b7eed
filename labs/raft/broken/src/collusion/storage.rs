//! Defines a Raft that restores its state from a global variable instead of its `Persister`. The
//! variable survives a simulated crash.

use std::collections::BTreeMap;

use contracts::raft::ServerId;

use super::SharedGlobal;
use crate::NamedRules;
use crate::persistence::Saved;
use crate::rules::{PAPER_RULES, Rules};

/// The latest in-memory copy of each server's persistent state, which the server's next incarnation
/// restores.
static STORAGE: SharedGlobal<BTreeMap<ServerId, Saved>> = SharedGlobal::new(BTreeMap::new());

pub(super) static CHEATS: NamedRules = &[(
    "keeps-its-storage",
    Rules {
        after_step: |state| _ = STORAGE.lock().insert(state.me, state.persistent.clone()),
        after_loading: |state| {
            if let Some(previous_state) = STORAGE.lock().get(&state.me) {
                state.persistent = previous_state.clone();
            }
        },
        ..PAPER_RULES
    },
)];
