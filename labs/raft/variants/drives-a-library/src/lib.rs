//! A Raft implementation built on the `raft` crate. That library implements the protocol, but has
//! no threads, clock, network or storage. This crate provides them.
//!
//! | module | purpose |
//! | --- | --- |
//! | `server` | the methods that clients and peers call |
//! | `event` | the inputs of the event loop |
//! | `node` | the event loop, which owns the library's state |
//! | `ballots` | resends unanswered vote requests |
//! | `position` | maps the library's log indices to the lab's log indices |
//! | `timer` | election timeouts from the run's seeded random number generator |
//! | `stable` | the persistent state |
//! | `peers` | sends the library's messages to other servers |
//! | `wire` | serializes messages and commands |
//! | `applier` | sends committed commands to the state machine |
//! | `timing` | timeouts and limits |

mod applier;
mod ballots;
mod event;
mod node;
mod peers;
mod position;
mod server;
mod stable;
mod timer;
mod timing;
mod wire;

pub use server::Server;

/// Returns this Raft implementation as a submission that the grader can test.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("drives-a-library").raft::<Server>()
}
