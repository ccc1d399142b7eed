//! Implements two-phase commit. Either all servers commit a transaction or no server does, even if
//! servers crash.

use std::sync::Arc;

use labapi::{Env, Object};
use labrpc::Service;
use two_phase_commit_api::{Call, Event, TwoPhaseCommit};

/// The state of one server, which is either the coordinator or a participant.
#[allow(dead_code, reason = "your design may not use all of this")]
pub struct Server {
    /// This server's number. The server with the number `COORDINATOR` is the coordinator.
    me: usize,
    /// The server's peers, storage and event sender. Emit an event with `env.events.emit(…)`.
    env: Env<Event>,
}

impl Server {
    /// Starts a server.
    ///
    /// After a crash, `env.storage.load()` returns the data that the server had saved. Emit the
    /// saved events again, and resume the transactions that are in doubt (prepared but not
    /// decided).
    pub fn new(me: usize, env: Env<Event>) -> Arc<Self> {
        Arc::new(Self { me, env })
    }
}

impl Object<TwoPhaseCommit> for Server {
    fn call(&self, call: Call) {
        match call {
            Call::Execute(txn, vote) => todo!("remember the vote until the coordinator asks"),
            Call::Begin(txn) => todo!("in a new thread, collect the votes and decide"),
        }
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        todo!("provide RPC methods to request a vote, and to send or request a decision")
    }
}
