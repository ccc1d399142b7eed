//! A Raft with one ticker and one lock.
//!
//! | module | what |
//! | --- | --- |
//! | [`server`] | the contract's trait, the lock, and the threads |
//! | [`state`] | what the lock protects, and what is due at a tick |
//! | [`receive`] | Figure 2's "receiver implementation" of both messages |
//! | [`reply`] | what a candidate and a leader make of the answers |

mod receive;
mod reply;
mod server;
mod state;

/// The submission.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("one-ticker").raft::<server::Server>()
}
