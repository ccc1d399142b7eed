//! Runs a cluster of servers that a test can crash, restart and disconnect.
//!
//! A *server* is a member of the cluster. It has an ID, starting at 0, and persistent storage. An
//! *incarnation* lasts from a start of the server to its next crash. An *instance* is the
//! submission's object during one incarnation. A server is *running* while it has an instance. It
//! is *connected* while it can send and receive messages.
//!
//! A *client* is like a server, but it only sends RPCs and never receives any. Client IDs follow
//! the server IDs. Most functions that take a `server` also accept a client.
//!
//! Start with [`Cluster`]. [`Topology`] adds groups and roles.

// | module | purpose |
// | --- | --- |
// | `topology` | defines groups and roles |
// | `links` | connects and disconnects servers |
// | `holds` | holds back selected messages, and releases them later |
// | `faults` | duplicates requests, drops replies, and ends all faults |
// | `machines` | pauses a server, and makes its clock drift |
// | `saves` | crashes a server right after it persists its state |
// | `servers` | the trait for servers of any kind |
// | `objects` | implements that trait for the objects of a contract, which most labs use |
// | `message_log` | writes the RPCs of those objects to the trace |
// | `observer` | lets a lab reuse the checkers of another lab that it builds on |

mod faults;
mod holds;
mod links;
mod machines;
mod message_log;
mod objects;
mod observer;
mod saves;
mod servers;
pub(crate) mod stalls;
mod topology;

use std::fmt;
use std::sync::{Arc, Weak};

use labapi::Persister;
use labrpc::{Mesh, Server};
use labrt::thread::{self, JoinHandle};
use labrt::trace;
use protocol::trace::{ServerName, TraceEvent};
use rand::RngExt;

use self::faults::Faults;
pub use self::holds::{Hold, Messages};
pub use self::links::Sent;
pub use self::message_log::MessageFormatter;
pub use self::objects::Objects;
pub use self::observer::Observer;
use self::saves::SaveCrash;
pub use self::servers::{ClusterEvent, Servers, StartContext};
pub use self::topology::Topology;
use crate::bookkeeping::Lock;
use crate::{Context, Result};

/// The ID of a server or a client within its cluster. IDs start at 0.
pub type ServerId = usize;

/// Identifies one lifetime of a server, from a start to the next crash.
///
/// ```
/// # labkit::doctest::run(|ctx| { let cluster = labkit::doctest::cluster(ctx, 3)?;
/// let (_, first) = cluster.instance(1).unwrap();
/// cluster.restart(1)?;
/// assert_eq!((first.server, first.number, cluster.is_alive(first)), (1, 1, false));
/// # Ok(()) });
/// ```
///
#[doc(inline)]
pub use protocol::cluster::Incarnation;
/// Formats a list of server IDs for use in a message.
///
/// ```
/// assert_eq!(labkit::cluster::name_servers(&[0, 2, 3]), "servers 0, 2 and 3");
/// ```
///
#[doc(inline)]
pub use protocol::cluster::name_servers;

/// A set of servers on the test's network, with methods that inject faults. `S` creates and
/// observes the servers. For a lab with the contract `C`, `S` is [`Objects<C>`].
///
/// All clones control the same cluster. Any thread may [call](Self::call) a server, but only the
/// test's main thread may start, crash, connect or disconnect servers.
///
/// ```
/// # use labkit::{cluster::*, doctest::*};
/// # run(|ctx| {
/// let cluster = Cluster::<Objects<Store>>::of(ctx, 3, |_server| (), |_server, _event| Ok(()))?;
/// cluster.call(0, &put("x", "1"), SECOND);
/// cluster.restart(2)?;
/// assert_eq!(cluster.call(2, &get("x"), SECOND).as_deref(), Some("1"));
/// # Ok(()) });
/// ```
///
/// Two clusters in one test cannot reach each other, but they share the per-server columns of the
/// log. For groups that must communicate, use one cluster with a [`Topology`].
pub struct Cluster<S: Servers>(Arc<ClusterInner<S>>);

struct ClusterInner<S: Servers> {
    ctx: Context,
    topology: Topology,
    /// The names of the servers and clients, and the state of their links.
    mesh: Mesh,
    members: Lock<Vec<Member<S::Instance>>>,
    faults: Arc<Lock<Faults>>,
    lab: S,
}

/// The state of one server or client, which outlives its individual instances.
struct Member<I> {
    instance: Option<I>,
    /// The number of the server's latest incarnation, or 0 before the first start.
    incarnation: u32,
    /// Whether the latest incarnation has been permanently removed from the network.
    is_cut_off: bool,
    persister: Persister,
    save_crash: SaveCrash,
}

impl<S: Servers> Cluster<S> {
    /// Starts and connects `size` servers. `lab` returns the `Servers` implementation that creates
    /// and observes them. For [`Objects`], [`Cluster::of`] is a shortcut.
    pub fn new(ctx: &Context, size: usize, lab: impl FnOnce() -> S) -> Result<Self> {
        Self::with_clients(ctx, size, 0, lab)
    }

    /// Starts and connects `servers` servers and then `clients` clients. `lab` returns the
    /// `Servers` implementation that creates and observes them. Clients implement the same contract
    /// as servers, so the contract's `Init` should specify whether an object is a client.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| {
    /// let objects = Objects::<Store>::new(|_| (), |_, _| Ok(()));
    /// let cluster = Cluster::with_clients(ctx, 3, 2, || objects)?;
    /// assert_eq!((cluster.servers(), cluster.clients()), (0..3, 3..5));
    /// # Ok(()) });
    /// ```
    pub fn with_clients(
        ctx: &Context,
        servers: usize,
        clients: usize,
        lab: impl FnOnce() -> S,
    ) -> Result<Self> {
        Self::with_topology(ctx, &Topology::new().group("", servers).clients(clients), lab)
    }

    /// Starts and connects the servers and clients of `topology`. `lab` returns the `Servers`
    /// implementation that creates and observes them, usually [`Objects`]. See `Topology` for an
    /// example.
    pub fn with_topology(
        ctx: &Context,
        topology: &Topology,
        lab: impl FnOnce() -> S,
    ) -> Result<Self> {
        ctx.set_servers(topology.size() as u32);
        let nodes = 0..topology.size() + topology.clients;
        let new_member = |shared: &Weak<ClusterInner<S>>, server| Member {
            instance: None,
            incarnation: 0,
            is_cut_off: false,
            persister: saves::new_persister(
                shared,
                Incarnation { server, number: 1 },
                Arc::default(),
            ),
            save_crash: SaveCrash::Off,
        };
        let links = topology.clone();
        let mesh = Mesh::unwired(
            ctx.network().clone(),
            unused_names(ctx, topology),
            topology.size(),
            move |from, to| links.has_link(from, to),
        );
        let cluster = Self(Arc::new_cyclic(|shared| ClusterInner {
            ctx: ctx.clone(),
            topology: topology.clone(),
            mesh,
            members: Lock::new(nodes.clone().map(|node| new_member(shared, node)).collect()),
            faults: Arc::default(),
            lab: lab(),
        }));
        nodes.clone().try_for_each(|node| cluster.start(node))?;
        cluster.connect_all(nodes);
        Ok(cluster)
    }

    /// Returns the test's context.
    pub fn ctx(&self) -> &Context {
        &self.0.ctx
    }

    /// Returns the cluster's groups and roles.
    pub fn topology(&self) -> &Topology {
        &self.0.topology
    }

    /// Returns the `Servers` implementation that creates and observes the servers.
    pub fn lab(&self) -> &S {
        &self.0.lab
    }

    /// Returns the name of `server`, such as `server 2`. This name identifies the server on the
    /// network and appears in thread names.
    pub fn name(&self, server: ServerId) -> Arc<str> {
        self.0.mesh.name(server)
    }

    /// Begins step `number` (1-based) of the test. See [`Context::step`].
    pub fn step(&self, number: usize) {
        self.ctx().step(number);
    }

    /// Returns the IDs of all servers, including crashed servers.
    pub fn servers(&self) -> std::ops::Range<ServerId> {
        0..self.size()
    }

    /// Returns the number of servers, without the clients.
    pub fn size(&self) -> usize {
        self.0.topology.size()
    }

    /// Returns the IDs of all clients.
    pub fn clients(&self) -> std::ops::Range<ServerId> {
        self.size()..self.size() + self.0.topology.clients
    }

    /// Returns the size in bytes of the state that `server` saved most recently.
    pub fn stored_bytes(&self, server: ServerId) -> usize {
        let persister = self.0.members.lock()[server].persister.clone();
        persister.size()
    }

    /// Returns the ID that is `distance` higher than `server`, wrapping around after the last
    /// server.
    pub fn after(&self, server: ServerId, distance: usize) -> ServerId {
        (server + distance) % self.size()
    }

    /// Returns a random server, chosen from the run's seed. The server may be crashed or
    /// disconnected.
    pub fn random_server(&self) -> ServerId {
        labrt::rand::rng().random_range(self.servers())
    }

    /// Returns the servers that are not crashed.
    pub fn running(&self) -> Vec<ServerId> {
        self.servers_where(|member| member.instance.is_some())
    }

    /// Returns `true` if `server` is running, and `false` if it is crashed.
    pub fn is_running(&self, server: ServerId) -> bool {
        self.0.members.lock()[server].instance.is_some()
    }

    fn servers_where(&self, condition: impl Fn(&Member<S::Instance>) -> bool) -> Vec<ServerId> {
        let members = self.0.members.lock();
        self.servers().filter(|i| condition(&members[*i])).collect()
    }

    /// Returns the current instance and incarnation of `server`, or `None` if the server is
    /// crashed.
    pub fn instance(&self, server: ServerId) -> Option<(S::Instance, Incarnation)> {
        let member = &self.0.members.lock()[server];
        Some((member.instance.clone()?, Incarnation { server, number: member.incarnation }))
    }

    /// Returns whether `incarnation` has started and has not crashed.
    pub fn is_alive(&self, incarnation: Incarnation) -> bool {
        let member = &self.0.members.lock()[incarnation.server];
        member.incarnation == incarnation.number && !member.is_cut_off
    }

    /// Starts a new instance of `server` with the state that the previous instance saved. If the
    /// server is running, it is crashed first. The server stays disconnected until you
    /// [connect](Self::connect) it.
    pub fn start(&self, server: ServerId) -> Result {
        self.start_with(server, |start| S::start(self, start))
    }

    /// Starts `server` like [`start`](Self::start), but creates the instance with `make` instead of
    /// [`Servers::start`].
    pub fn start_with(
        &self,
        server: ServerId,
        make: impl FnOnce(StartContext) -> Result<(S::Instance, Server)>,
    ) -> Result {
        self.crash(server);
        let is_client = server >= self.size();
        let name = self.name(server);
        assert!(
            !self.ctx().network().has_server(&name),
            "cannot start {name}, because a newer cluster on the same network already uses this \
             name"
        );
        let lane = self.0.topology.lane_label(server).unwrap_or_else(|| format!("start {name}"));
        trace::emit(TraceEvent::Start, server as u32, is_client.into(), format_args!("{lane}"));
        let incarnation = {
            let member = &mut self.0.members.lock()[server];
            (member.incarnation, member.is_cut_off) = (member.incarnation + 1, false);
            Incarnation { server, number: member.incarnation }
        };
        let peers = self.create_client_ends(incarnation);
        let storage = self.0.members.lock()[server].persister.clone();
        let (instance, services) = make(StartContext { life: incarnation, peers, storage })?;
        self.0.members.lock()[server].instance = Some(instance);
        self.ctx().network().add_server(name, services);
        Ok(())
    }

    /// Stops `server` as if its machine had lost power. Only its saved state survives. Does nothing
    /// if the server is already crashed.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// cluster.crash(1);
    /// assert_eq!(cluster.call(1, &get("x"), SECOND), None);
    /// cluster.start(1)?;
    /// cluster.connect(1);
    /// assert_eq!(cluster.running(), [0, 1, 2]);
    /// # Ok(()) });
    /// ```
    pub fn crash(&self, server: ServerId) {
        self.end_incarnation(server, TraceEvent::Crash, "crash");
    }

    /// Stops the current incarnation of `server`, if there is any, and records `event` in the
    /// trace.
    fn end_incarnation(&self, server: ServerId, event: TraceEvent, verb: &str) {
        let Some((_, incarnation)) = self.instance(server) else { return };
        self.disconnect(server);
        trace_action(event, server, verb);
        self.cut_off(incarnation);
        // Resume the server if it is paused, so that its threads can exit.
        self.resume(server);
        self.lab().on_event(ClusterEvent::Ending(incarnation));
        let (persister, save_crash) = {
            let member = &mut self.0.members.lock()[server];
            (member.persister.clone(), std::mem::take(&mut member.save_crash))
        };
        // Replace the storage before stopping the old instance, so that a late write from the old
        // instance cannot reach the next instance.
        let state = match save_crash {
            SaveCrash::Triggered(state) => state,
            SaveCrash::Off | SaveCrash::Armed(..) => persister.load(),
        };
        let next = Incarnation { number: incarnation.number + 1, ..incarnation };
        let persister = saves::new_persister(&Arc::downgrade(&self.0), next, state);
        let instance = {
            let member = &mut self.0.members.lock()[server];
            member.persister = persister;
            member.instance.take()
        };
        if let Some(instance) = instance {
            S::stop(self, incarnation, instance);
        }
        if event == TraceEvent::Crash {
            labrt::machine::crash(&self.name(server));
        }
    }

    /// Permanently removes an incarnation from the network. The server must already be
    /// disconnected.
    fn cut_off(&self, incarnation: Incarnation) {
        self.ctx().network().delete_server(&self.name(incarnation.server));
        self.0.members.lock()[incarnation.server].is_cut_off = true;
        self.lab().on_event(ClusterEvent::CutOff(incarnation));
    }

    /// Crashes `server` if it is running, then starts and connects it again.
    pub fn restart(&self, server: ServerId) -> Result {
        self.disconnect(server);
        self.start(server)?;
        self.connect(server);
        Ok(())
    }

    /// Runs `f` on a new test thread that appears in logs as `name`. If `f` returns an error, the
    /// run fails immediately. The test must [join](crate::threads::join) the thread. If the thread
    /// is still running when the test ends, that is a mistake of the suite, and the run's result is
    /// undetermined.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// let writer = cluster.client("writer".into(), |cluster| {
    ///     Ok(cluster.call(0, &put("x", "1"), SECOND))
    /// });
    /// cluster.call(1, &put("y", "2"), SECOND);
    /// assert!(labkit::threads::join(writer).is_some());
    /// # Ok(()) });
    /// ```
    #[track_caller]
    pub fn client<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.ctx().conduct().spawn_client(name, self.fail_run_on_error(f))
    }

    /// Spawns a thread like [`client`](Self::client), but the thread may still be running when the
    /// test ends. Use it, for example, for a call to a minority partition. Any checks that the
    /// thread has not reached by the end of the test are skipped.
    #[track_caller]
    pub fn background<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        thread::Builder::new().name(name).spawn(self.fail_run_on_error(f))
    }

    /// Wraps `f` in a thread body that fails the run immediately if `f` returns an error.
    fn fail_run_on_error<T, F>(&self, f: F) -> impl FnOnce() -> T + Send + use<S, T, F>
    where
        F: FnOnce(&Self) -> Result<T> + Send,
    {
        let cluster = self.clone();
        move || f(&cluster).unwrap_or_else(|failure| cluster.ctx().fail(failure))
    }

    /// Returns how many RPCs have reached the cluster's servers so far.
    pub fn rpcs_received(&self) -> u64 {
        let network = self.ctx().network();
        self.servers().chain(self.clients()).map(|node| network.rpc_count(&self.name(node))).sum()
    }

    /// Stops every instance at the end of a test, without waiting for the threads of the instances
    /// to exit.
    pub fn stop(&self) {
        self.ctx().at("Stop all servers at the end of the test");
        for server in self.servers().chain(self.clients()) {
            self.end_incarnation(server, TraceEvent::Stop, "stop");
        }
    }
}

impl<S: Servers> Clone for Cluster<S> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<S: Servers> fmt::Debug for Cluster<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster")
            .field("running", &self.running())
            .field("connected", &self.connected())
            .finish_non_exhaustive()
    }
}

/// Returns a name for each server and client of `topology`. The names differ from those of all
/// servers that are currently on the network.
fn unused_names(ctx: &Context, topology: &Topology) -> Vec<Arc<str>> {
    let names = |cluster| {
        let suffix = if cluster == 1 { String::new() } else { format!(" of cluster {cluster}") };
        let servers = (0..topology.size()).map(|id| format!("{}{suffix}", ServerName(id)));
        let clients =
            (topology.size()..).take(topology.clients).map(|id| format!("client {id}{suffix}"));
        servers.chain(clients).map(Arc::from).collect()
    };
    let are_free = |names: &Vec<Arc<str>>| !names.iter().any(|name| ctx.network().has_server(name));
    (1..u32::MAX)
        .map(names)
        .find(are_free)
        .expect("a test should create fewer than `u32::MAX` clusters")
}

/// Records in the trace that the test performs an action, such as a crash, on `server`.
fn trace_action(event: TraceEvent, server: ServerId, verb: &str) {
    trace::emit(event, server as u32, 0, format_args!("{verb} server {server}"));
}

#[cfg(test)]
mod tests;
