//! Defines the trait that a lab implements to run servers of any kind in a cluster.

use labapi::Persister;
use labrpc::{ClientEnd, Server};

use super::{Cluster, Incarnation, ServerId};
use crate::Result;

/// The inputs for creating a new server instance. See [`Servers`] for an example.
#[derive(Debug)]
pub struct StartContext {
    /// The incarnation that is starting.
    pub life: Incarnation,
    /// The RPC endpoints for calling each server, indexed by server ID.
    pub peers: Vec<ClientEnd>,
    /// The server's storage, which contains the state that the previous incarnation saved.
    pub storage: Persister,
}

/// Creates and observes the server instances of a cluster. Most labs use
/// [`Objects`](super::Objects). Implement this trait for servers that do not implement a contract,
/// such as mock servers that the test provides.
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
    /// The handle through which the test accesses one incarnation of a server.
    type Instance: Clone + Send + 'static;

    /// Creates a server instance for `cluster` from `start`. Returns the instance and the RPC
    /// server that handles calls from its peers.
    fn start(cluster: &Cluster<Self>, start: StartContext) -> Result<(Self::Instance, Server)>;

    /// Stops `instance`, which belongs to `incarnation`. At this point, the instance is already
    /// detached from the network and from its storage. The default implementation drops the
    /// instance.
    fn stop(cluster: &Cluster<Self>, incarnation: Incarnation, instance: Self::Instance) {
        let _ = (cluster, incarnation, instance);
    }

    /// Attaches any [taps](labrpc::tap) that should observe the calls through `end`, and returns
    /// `end`. The calls go from the incarnation `from` to the server `to`.
    fn tap(&self, from: Incarnation, to: ServerId, end: ClientEnd) -> ClientEnd;

    /// Makes each of the next `count` saves of `instance` reach the storage separately, so that a
    /// crash can happen between them. Otherwise, an instance in another process may merge
    /// consecutive saves.
    fn separate_saves(instance: &Self::Instance, count: u32);

    /// Called for each change in the cluster.
    ///
    /// A disconnect or the start of a network fault is reported before it takes effect. A connect
    /// or the end of a network fault is reported afterwards. A checker therefore never wrongly
    /// assumes that a server is connected or that the network is reliable.
    fn on_event(&self, event: ClusterEvent) {
        let _ = event;
    }
}

/// A change in a cluster. See [`Observer`](super::Observer) for an example.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterEvent {
    /// The server is connected (`true`) or disconnected.
    Connected(ServerId, bool),
    /// The network becomes reliable (`true`) or unreliable.
    Reliable(bool),
    /// The network starts (`true`) or stops reordering replies with long delays.
    Reordering(bool),
    /// The incarnation has saved its state. The second field is the size in bytes.
    Saved(Incarnation, usize),
    /// The incarnation has been permanently removed from the network.
    CutOff(Incarnation),
    /// The incarnation has crashed right after a save. Its instance is stopped shortly afterwards.
    CrashedAfterSave(Incarnation),
    /// The incarnation's storage is about to be copied for the next incarnation. This is the only
    /// event whose handler may block.
    Ending(Incarnation),
}
