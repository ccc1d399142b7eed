//! Two-phase commit: all servers commit a transaction or none does, although they crash.

use std::sync::Arc;

use labapi::{Env, Object};
use labrpc::Service;
use two_phase_commit_api::{Call, Event, TwoPhaseCommit};

/// The coordinator or a participant.
pub struct Server {
    /// This server's number; `COORDINATOR` coordinates.
    me: usize,
    /// Peers, storage, and `events.emit(…)`.
    env: Env<Event>,
}

impl Server {
    /// Starts a server. After a crash, `env.storage.load()` has what it had saved: emit those
    /// events again, and resume the transactions that are in doubt.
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
        todo!("methods to ask for a vote, and to tell or ask for a decision")
    }
}
