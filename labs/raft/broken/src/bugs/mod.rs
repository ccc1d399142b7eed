//! The rules that are broken, each by the name that it has in `labs/raft/bugs`.
//!
//! | module | what is broken |
//! | --- | --- |
//! | `elections` | who stands, who votes, who wins, and the election timer |
//! | `terms` | what a server does that hears of another term or another leader |
//! | `followers` | what a follower makes of AppendEntries |
//! | `leaders` | what a leader sends, learns from answers, and commits |
//! | `storage` | when a server saves, and what it makes of that after a restart |
//! | `threads` | locks and waits; how entries are applied; `make`, `start`, `state` and `kill` |

mod elections;
mod followers;
mod leaders;
mod storage;
mod terms;
mod threads;

use crate::Named;

/// All bugs.
pub(crate) static ALL: &[Named] =
    &[elections::BUGS, terms::BUGS, followers::BUGS, leaders::BUGS, storage::BUGS, threads::BUGS];
