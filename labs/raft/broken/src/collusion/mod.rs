//! Defines Rafts whose servers cheat by sharing data outside of RPCs.
//!
//! If all servers run in one process, they can pass data through a `static` or a file. The cheating
//! is invisible while all servers are connected. A disconnected server, however, then has
//! information that no message can have given it.
//!
//! | module | shared data |
//! | --- | --- |
//! | `log` | log entries, or the commit index |
//! | `election` | terms, votes, and the current leader |
//! | `storage` | the state that a server should save with its `Persister` |

#![allow(clippy::disallowed_types, reason = "its locks are to go around the runtime")]

mod election;
mod log;
mod storage;

use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::NamedRules;

/// All Rafts whose servers share data outside of RPCs, grouped by module.
pub(crate) static ALL: &[NamedRules] = &[log::CHEATS, election::CHEATS, storage::CHEATS];

/// A global value that all servers in the process can read and write.
struct SharedGlobal<T>(Mutex<T>);

impl<T> SharedGlobal<T> {
    const fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
