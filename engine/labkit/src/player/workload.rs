//! The part of a scenario's meaning that a lab supplies.

use labrt::time::Duration;
use scenario::{Access, Trigger};

use crate::cluster::ServerId;

/// Says what a scenario's `submit`, `read`, `write` and `leader` mean in a lab, and which faults it
/// must survive. [`Player`](super::Player) has an example.
pub trait Workload {
    /// Begins `count` fresh requests at each of `servers`. It should not wait for them, or later
    /// faults come late. `servers` is empty if the scenario means the leader and there is none.
    ///
    /// Returns the text that follows `submit` in the run's history, such as `: server 2 accepts 7`.
    fn submit(&mut self, servers: &[ServerId], count: u32) -> String;

    /// Lets `client` begin `count` reads or writes, as `access` says, without waiting for them.
    /// Returns whether it did; a client that is still in a call need not. Implement it if
    /// `lab.toml` has `explore-clients`.
    fn call(&mut self, client: ServerId, access: Access, count: u32) -> bool {
        let _ = (client, access, count);
        false
    }

    /// Returns the running server that `leader` means; `None` if there is none, as by default. It
    /// must not wait for a paused server.
    fn leader(&self) -> Option<ServerId> {
        None
    }

    /// Returns whether solutions must survive `fault` of `server` at this moment. If not, the
    /// server is spared, and the run's history says so. By default they must survive all.
    ///
    /// For faults that are never due, use `explore-without` in `lab.toml`.
    fn tolerates(&self, fault: ServerFault, server: ServerId) -> bool {
        let _ = (fault, server);
        true
    }

    /// Waits at most `timeout` for the next server that does what `trigger` names, and returns it.
    /// The default finds none, since triggers are Raft's.
    fn next(&self, trigger: Trigger, timeout: Duration) -> Option<ServerId> {
        let _ = (trigger, timeout);
        None
    }

    /// Is called when `server` has started again and is not connected yet.
    fn restarted(&self, server: ServerId) {
        let _ = server;
    }

    /// Is called when a server is back: it was started and connected, or it was resumed.
    fn rejoined(&self) {}
}

/// A fault of one server, which [`Workload::tolerates`] can refuse. [`Player`](super::Player) has
/// an example.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServerFault {
    /// The server crashes, and perhaps restarts at once.
    Crash,
    /// The server is cut off from all others.
    Disconnect,
    /// The server's threads stand still.
    Pause,
}
