//! The trait that a lab implements to put servers of any kind into a cluster.

use labapi::Persister;
use labrpc::{ClientEnd, Server};

use super::{Cluster, Incarnation, ServerId};
use crate::Result;

/// What a new instance is made from. [`Servers`] has an example.
#[derive(Debug)]
pub struct StartContext {
    /// The incarnation that begins.
    pub life: Incarnation,
    /// Client ends to all servers, indexed by server number.
    pub peers: Vec<ClientEnd>,
    /// The storage, with what the incarnation before had saved.
    pub storage: Persister,
}

/// Makes and watches the instances of a cluster. Most labs use [`Objects`](super::Objects).
/// Implement it for servers that are no objects of a contract, such as stand-ins that the test
/// provides.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// use labrpc::{ClientEnd, Server, Service};
///
/// struct Echoes;
///
/// impl Servers for Echoes {
///     type Instance = Vec<ClientEnd>;
///
///     fn start(_: &Cluster<Self>, it: StartContext) -> labkit::Result<(Self::Instance, Server)> {
///         Ok((it.peers, Server::new().service(Service::new("Echo").method("Say", |n: u8| n))))
///     }
///
///     fn tap(&self, _: Incarnation, _: ServerId, end: ClientEnd) -> ClientEnd {
///         end
///     }
///
///     fn separate_saves(_: &Self::Instance, _: u32) {}
/// }
///
/// let (peers, _) = Cluster::new(ctx, 2, || Echoes)?.instance(0).unwrap();
/// assert_eq!(peers[1].call("Echo.Say", &7_u8), Ok(7_u8));
/// # Ok(()) });
/// ```
pub trait Servers: Sized + Send + Sync + 'static {
    /// The test's handle on one incarnation.
    type Instance: Clone + Send + 'static;

    /// Makes an instance of `cluster` from `start`. Returns it, and the RPC server for its peers.
    fn start(cluster: &Cluster<Self>, start: StartContext) -> Result<(Self::Instance, Server)>;

    /// Ends `instance`, of the incarnation `life`. It is off the network and has no storage by
    /// then. The default drops it.
    fn stop(cluster: &Cluster<Self>, life: Incarnation, instance: Self::Instance) {
        let _ = (cluster, life, instance);
    }

    /// Returns `end`, which leads from the incarnation `from` to the server `to`, with any
    /// [tap](labrpc::tap) that is to see its calls.
    fn tap(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd;

    /// Lets each of the next `count` saves of `instance` reach its storage by itself.
    fn separate_saves(instance: &Self::Instance, count: u32);

    /// Is called before a crash or a cut, and after a start or a heal. So a checker never takes a
    /// server for connected, or a network for reliable, that is not.
    fn on_event(&self, event: ClusterEvent) {
        #[expect(deprecated, reason = "an earlier suite implements only that")]
        self.changed(event.into());
    }

    #[doc(hidden)]
    #[deprecated = "implement `on_event`"]
    #[allow(deprecated, reason = "both have their earlier names")]
    fn changed(&self, change: super::Change) {
        let _ = change;
    }
}

/// A change of a cluster. [`Observer`](super::Observer) has an example.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterEvent {
    /// The server is connected (`true`) or disconnected.
    Connected(ServerId, bool),
    /// The network becomes reliable (`true`) or unreliable.
    Reliable(bool),
    /// Long reordering is switched on (`true`) or off.
    Reordering(bool),
    /// The incarnation has saved this many bytes.
    Saved(Incarnation, usize),
    /// The incarnation is off the network for good.
    CutOff(Incarnation),
    /// The incarnation has crashed right after a save. It is stopped a little later.
    CrashedAfterSave(Incarnation),
    /// The incarnation's storage is about to be copied for the next. Only here may a listener wait.
    Ending(Incarnation),
}
