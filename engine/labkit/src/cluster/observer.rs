//! The checkers of another lab, on which this one builds.

use std::sync::Arc;

use labrpc::tap::{HandleTap, SendTap};

use super::{Change, Life, ServerId};

/// Watches the servers of a cluster of [`Objects`](super::Objects) whose events have the type `E`.
/// Its functions run on the thread on which something happens, and must not wait.
pub trait Observer<E>: Send + Sync {
    /// Called before `life` of a server or client is made. Returns the tap for the requests that it
    /// handles, if they are to be watched.
    fn starts(&self, life: Life) -> Option<Arc<dyn HandleTap>>;

    /// Returns the tap for the calls of `from` to the server `to`, if they are to be watched.
    fn link(&self, from: Life, to: ServerId) -> Option<Arc<dyn SendTap>>;

    /// Called with each event of a living server. Returns whether the event was meant for this
    /// observer; then neither the trace nor the lab's own check gets it.
    fn takes(&self, life: Life, event: &E) -> bool;

    /// Called with each change of the cluster.
    fn changed(&self, change: Change);
}
