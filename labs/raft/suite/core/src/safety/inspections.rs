//! Tracks inspections in progress. An inspection is a call that reads the internal state of a
//! server.
//!
//! A killed server does not have to answer an inspection. It may have dropped its state, or stopped
//! the thread that would answer. A server is therefore not killed while it is being inspected.

use labrt::sync::{Condvar, Mutex};
use raft_api::ServerId;

/// The state inspections that are in progress, indexed by server ID.
#[derive(Debug)]
pub(super) struct Inspections(Vec<InspectedServer>);

/// A counter of the state inspections that are in progress on one server.
#[derive(Debug, Default)]
struct InspectedServer {
    /// Number of inspections of this server that are in progress.
    in_progress: Mutex<usize>,
    finished: Condvar,
}

/// A guard that marks an inspection of a server as in progress until the guard is dropped.
#[derive(Debug)]
pub(super) struct Inspection<'a>(&'a InspectedServer);

impl Inspections {
    pub(super) fn new(servers: usize) -> Self {
        Self(std::iter::repeat_with(InspectedServer::default).take(servers).collect())
    }

    /// Registers a new inspection of `server`. The inspection lasts until the returned guard is
    /// dropped.
    pub(super) fn begin(&self, server: ServerId) -> Inspection<'_> {
        let inspected_server = &self.0[server];
        *inspected_server.in_progress.lock() += 1;
        Inspection(inspected_server)
    }

    /// Waits until no inspection of `server` is in progress.
    pub(super) fn wait(&self, server: ServerId) {
        let InspectedServer { in_progress, finished } = &self.0[server];
        drop(finished.wait_while(in_progress.lock(), |count| *count > 0));
    }
}

impl Drop for Inspection<'_> {
    fn drop(&mut self) {
        *self.0.in_progress.lock() -= 1;
        self.0.finished.notify_all();
    }
}
