//! Defines the lab-specific behaviour that is needed to execute a scenario.

use labrt::time::Duration;
use scenario::{Access, Trigger};

use crate::cluster::ServerId;

/// Defines what the scenario keywords `submit`, `read`, `write` and `leader` mean in a lab, and
/// which faults a solution must survive. See [`Player`](super::Player) for an example.
pub trait Workload {
    /// Starts `count` new requests at each of `servers`. This method should not wait for the
    /// requests, because that would delay later faults. `servers` may be empty, for example if the
    /// scenario targets the leader and there is no leader.
    ///
    /// Returns the text that follows `submit` in the run's history, such as `: server 2 accepts 7`.
    fn submit(&mut self, servers: &[ServerId], count: u32) -> String;

    /// Makes `client` start `count` reads or writes, depending on `access`, without waiting for
    /// them. Returns whether the calls were started. It may return `false` if the client is still
    /// busy with an earlier call. Implement this method if `lab.toml` sets `explore-clients`.
    fn call(&mut self, client: ServerId, access: Access, count: u32) -> bool {
        let _ = (client, access, count);
        false
    }

    /// Returns the running server that is the current leader, or `None` if there is no leader. The
    /// default implementation returns `None`. This method must not block on a paused server.
    fn leader(&self) -> Option<ServerId> {
        None
    }

    /// Returns whether a solution must survive `fault` on `server` at this moment. If not, the
    /// fault is skipped, and the run's history records that. By default, a solution must survive
    /// all faults.
    ///
    /// To exclude a kind of fault entirely, use `explore-without` in `lab.toml`.
    fn tolerates(&self, fault: ServerFault, server: ServerId) -> bool {
        let _ = (fault, server);
        true
    }

    /// Waits up to `timeout` for the next server that fires `trigger`, and returns that server. The
    /// default implementation returns `None`, because the triggers are specific to Raft.
    fn next(&self, trigger: Trigger, timeout: Duration) -> Option<ServerId> {
        let _ = (trigger, timeout);
        None
    }

    /// Called after `server` has restarted, before it is connected.
    fn restarted(&self, server: ServerId) {
        let _ = server;
    }

    /// Called after a server has been restarted and connected, or has been resumed after a pause.
    fn rejoined(&self) {}
}

/// A fault that affects one server. [`Workload::tolerates`] decides whether the fault is injected.
/// See [`Player`](super::Player) for an example.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServerFault {
    /// The server crashes, and may restart immediately.
    Crash,
    /// The server is disconnected from all other servers.
    Disconnect,
    /// The server's threads are suspended.
    Pause,
}
