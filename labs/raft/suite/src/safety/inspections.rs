//! Looks into servers that are under way.
//!
//! A server that was killed owes no answer: it may have let go of everything, or ended the thread
//! that would give it. So nobody is killed while somebody looks.

use labrt::sync::{Condvar, Mutex};
use raft_api::ServerId;

/// The looks, by server.
#[derive(Debug)]
pub(super) struct Inspections(Vec<InspectedServer>);

/// A server.
#[derive(Debug, Default)]
struct InspectedServer {
    /// How many looks into it are under way.
    now: Mutex<usize>,
    over: Condvar,
}

/// A look that is under way until this is dropped.
#[derive(Debug)]
pub(super) struct Inspection<'a>(&'a InspectedServer);

impl Inspections {
    pub(super) fn new(servers: usize) -> Self {
        Self(std::iter::repeat_with(InspectedServer::default).take(servers).collect())
    }

    /// A look into `server` begins.
    pub(super) fn begin(&self, server: ServerId) -> Inspection<'_> {
        let looked = &self.0[server];
        *looked.now.lock() += 1;
        Inspection(looked)
    }

    /// Waits until no look into `server` is under way.
    pub(super) fn wait(&self, server: ServerId) {
        let InspectedServer { now, over } = &self.0[server];
        drop(over.wait_while(now.lock(), |now| *now > 0));
    }
}

impl Drop for Inspection<'_> {
    fn drop(&mut self) {
        *self.0.now.lock() -= 1;
        self.0.over.notify_all();
    }
}
