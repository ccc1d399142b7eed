//! Lets a lab reuse the checkers of another lab that it builds on.

use std::sync::Arc;

use labapi::Persister;
use labrpc::tap::{HandleTap, SendTap};

use super::{ClusterEvent, Incarnation, ServerId};

/// Observes the messages, saves and crashes in a cluster of [`Objects`](super::Objects) that emit
/// events of type `E`. The methods must not block. Their default implementations do nothing.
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
    /// Called before a server or client starts a new `incarnation`. Returns a tap that observes the
    /// requests which the incarnation handles, or `None` to not observe them.
    fn starts(&self, incarnation: Incarnation) -> Option<Arc<dyn HandleTap>> {
        let _ = incarnation;
        None
    }

    /// Called after [`starts`](Self::starts), with the storage that `incarnation` starts from.
    #[doc(hidden)]
    fn restores(&self, incarnation: Incarnation, storage: &Persister) {
        let _ = (incarnation, storage);
    }

    /// Returns a tap that observes the calls from the incarnation `from` to the server `to`, or
    /// `None` to not observe them.
    fn link(&self, from: Incarnation, to: ServerId) -> Option<Arc<dyn SendTap>> {
        let _ = (from, to);
        None
    }

    /// Called for each event that a running server emits. Returns `true` to consume the event. A
    /// consumed event is neither written to the trace nor passed to the lab's checker.
    fn takes(&self, incarnation: Incarnation, event: &E) -> bool {
        let _ = (incarnation, event);
        false
    }

    /// Called for each change in the cluster, such as a disconnect or a save.
    fn on_event(&self, event: ClusterEvent) {
        let _ = event;
    }
}
