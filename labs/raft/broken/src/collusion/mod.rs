//! Servers that share more than messages.
//!
//! Where all servers run in one process, a `static`, or a file, carries what only an RPC may carry.
//! Nothing goes wrong while everybody is connected; where they are not, such a server knows what
//! nobody can have told it.
//!
//! | module | what is shared |
//! | --- | --- |
//! | `log` | entries, or that they are committed |
//! | `election` | terms, votes, and who leads |
//! | `storage` | the state that should be on a server's own disk |

#![allow(clippy::disallowed_types, reason = "its locks are to go around the runtime")]

mod election;
mod log;
mod storage;

use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::Named;

/// All servers that collude.
pub(crate) static ALL: &[Named] = &[log::SHARED, election::SHARED, storage::SHARED];

/// A value that all servers of the process see.
struct Board<T>(Mutex<T>);

impl<T> Board<T> {
    const fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    fn look(&self) -> MutexGuard<'_, T> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
