//! A Raft implementation whose protocol logic is a pure state machine.
//!
//! The [`core`] receives an event and the current time, and returns actions: persist state, send a
//! request, or apply entries. The core does not spawn threads, take locks or read the clock. Its
//! random number generator is seeded by the caller, so the same events produce the same actions.
//! The [`shell`] holds the lock, waits for deadlines, and executes the actions.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`message`] | events and actions |
//! | [`core`] | the protocol state and its single entry point, `step` |
//! | [`voting`], [`following`], [`leading`] | elections, and both sides of replication |
//! | [`progress`] | the leader's replication state for one follower |
//! | [`durable`] | term, vote and log |
//! | [`shell`] | lock, threads, network and storage |
//! | [`server`] | implements the `Raft` trait |
//! | [`internals`] | gives the white-box suite access to the core |
//! | [`timing`] | timeouts and limits |

mod core;
mod durable;
mod following;
mod internals;
mod leading;
mod message;
mod progress;
mod server;
mod shell;
mod timing;
mod voting;

/// Returns this Raft implementation as a submission that the grader can test.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("core-without-io").open_raft::<server::Server>()
}
