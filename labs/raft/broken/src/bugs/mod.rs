//! Defines the rules of each bug. A bug has the same name as its folder in `labs/raft/bugs`.
//!
//! | module | bugs in |
//! | --- | --- |
//! | `elections` | starting elections, granting and counting votes, and the election timer |
//! | `terms` | handling messages from another term or another leader |
//! | `followers` | handling AppendEntries |
//! | `leaders` | sending entries, handling replies, and committing |
//! | `storage` | saving state, and restoring it after a restart |
//! | `threads` | locking, waiting, applying entries, and `make`, `start`, `state` and `kill` |

mod elections;
mod followers;
mod leaders;
mod storage;
mod terms;
mod threads;

use crate::NamedRules;

/// All bugs, grouped by module.
pub(crate) static ALL: &[NamedRules] =
    &[elections::BUGS, terms::BUGS, followers::BUGS, leaders::BUGS, storage::BUGS, threads::BUGS];
