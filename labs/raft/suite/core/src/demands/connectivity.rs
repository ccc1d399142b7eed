//! Tracks which servers are running and connected, and when this last changed.

use labrt::time::Duration;
use raft_api::ServerId;

/// The state of the servers and the network, as the test has set it. A server is *up* if it is
/// running and connected.
#[derive(Clone, Debug)]
pub(super) struct Connectivity {
    running: Vec<bool>,
    connected: Vec<bool>,
    reliable: bool,
    reordering: bool,
    /// The time of the last change to the set of running, connected servers or to the network's
    /// reliability.
    changed_at: Duration,
}

impl Connectivity {
    pub(super) fn new(servers: usize, reliable: bool, now: Duration) -> Self {
        Self {
            running: vec![false; servers],
            connected: vec![false; servers],
            reliable,
            reordering: false,
            changed_at: now,
        }
    }

    /// Applies `change`. Returns whether it changed the set of running, connected servers or the
    /// network's reliability.
    pub(super) fn update(&mut self, now: Duration, change: impl FnOnce(&mut Self)) -> bool {
        let before = (self.available_servers(), self.is_reliable());
        change(self);
        let changed = before != (self.available_servers(), self.is_reliable());
        if changed {
            self.changed_at = now;
        }
        changed
    }

    pub(super) fn set_running(&mut self, server: ServerId, is_running: bool) {
        self.running[server] = is_running;
    }

    pub(super) fn set_connected(&mut self, server: ServerId, is_connected: bool) {
        self.connected[server] = is_connected;
    }

    pub(super) fn set_reliable(&mut self, reliable: bool) {
        self.reliable = reliable;
    }

    pub(super) fn set_reordering(&mut self, reordering: bool) {
        self.reordering = reordering;
    }

    /// Returns whether the network neither loses nor reorders messages.
    pub(super) fn is_reliable(&self) -> bool {
        self.reliable && !self.reordering
    }

    /// Returns whether `server` exists, is running and is connected.
    pub(super) fn is_up(&self, server: ServerId) -> bool {
        self.running.get(server) == Some(&true) && self.connected[server]
    }

    /// Returns whether requests from the server `from` can reach a different server `to`.
    pub(super) fn can_reach(&self, from: ServerId, to: ServerId) -> bool {
        from != to && self.is_up(from) && self.is_up(to)
    }

    /// Returns the servers that are running and connected.
    pub(super) fn available_servers(&self) -> Vec<ServerId> {
        (0..self.running.len()).filter(|server| self.is_up(*server)).collect()
    }

    /// Returns whether the servers are expected to elect a leader. This is the case if the network
    /// is reliable, and a majority of the servers is running and connected.
    pub(super) fn can_elect(&self) -> bool {
        self.is_reliable() && self.available_servers().len() > self.running.len() / 2
    }

    /// Returns the time of the last change to the set of running, connected servers or to the
    /// network's reliability.
    pub(super) fn changed_at(&self) -> Duration {
        self.changed_at
    }
}
