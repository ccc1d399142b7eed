//! The checkers of another lab, on which this one builds.

use std::sync::Arc;

use labapi::Persister;
use labrpc::tap::{HandleTap, SendTap};

use super::{ClusterEvent, Incarnation, ServerId};

/// Watches the messages, saves and crashes of a cluster of [`Objects`](super::Objects) whose events
/// have the type `E`. Its functions must not wait, and by default watch nothing.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// struct SmallSaves(labkit::Context);
///
/// impl Observer<Stored> for SmallSaves {
///     fn on_event(&self, event: ClusterEvent) {
///         if let ClusterEvent::Saved(by, 1000..) = event {
///             self.0.warn(format!("server {} saves a kilobyte", by.server));
///         }
///     }
/// }
///
/// let objects = Objects::<Store>::new(|_| (), |_, _| Ok(())).observed_by(SmallSaves(ctx.clone()));
/// Cluster::new(ctx, 3, || objects)?.call(0, &put("x", &"1".repeat(1000)), SECOND);
/// # assert_eq!(ctx.tally().warnings.len(), 3);
/// # Ok(()) });
/// ```
pub trait Observer<E>: Send + Sync {
    /// Called before `life` of a server or client is made. Returns the tap for the requests that it
    /// handles, if they are to be watched.
    fn starts(&self, life: Incarnation) -> Option<Arc<dyn HandleTap>> {
        let _ = life;
        None
    }

    /// Called after [`starts`](Self::starts), with the storage that `life` gets.
    #[doc(hidden)]
    fn restores(&self, life: Incarnation, storage: &Persister) {
        let _ = (life, storage);
    }

    /// Returns the tap for the calls of `from` to the server `to`, if they are to be watched.
    fn link(&self, from: Incarnation, to: ServerId) -> Option<Arc<dyn SendTap>> {
        let _ = (from, to);
        None
    }

    /// Called with each event of a living server. Returns whether the event was meant for this
    /// observer; then neither the trace nor the lab's own check gets it.
    fn takes(&self, life: Incarnation, event: &E) -> bool {
        let _ = (life, event);
        false
    }

    /// Called with each change of the cluster.
    fn on_event(&self, event: ClusterEvent) {
        let _ = event;
    }
}
