//! A Raft implementation in which one thread owns all state.
//!
//! Each server is an event loop with an inbox channel. Requests from other servers, replies and
//! client commands all arrive as an [`event`]. The [`node`] handles one event at a time. A caller
//! that needs a response includes a reply channel in the event. No state is shared, so no lock is
//! needed.
//!
//! Operations that can block run on separate threads: each call to another server, and the applier.
//! These threads send an event to the inbox when their work is done.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`server`] | implements the `Raft` trait by sending events to the inbox |
//! | [`event`] | the inputs of the event loop |
//! | [`node`] | the event loop and the state that it owns |
//! | [`follower`], [`candidate`], [`leader`] | the rules for each role from Figure 2 of the paper |
//! | [`peer`] | the leader's replication state for one follower |
//! | [`calls`] | calls to other servers, each on a separate thread |
//! | [`applier`] | sends committed entries to the state machine |
//! | [`log`], [`stable`] | the log and the persistent state |
//! | [`timing`] | timeouts and limits |

mod applier;
mod calls;
mod candidate;
mod event;
mod follower;
mod leader;
mod log;
mod node;
mod peer;
mod server;
mod stable;
mod timing;

/// Returns this Raft implementation as a submission that the grader can test.
pub fn submission() -> contracts::Submission {
    contracts::Submission::new("one-loop-owns-the-state").raft::<server::Server>()
}
