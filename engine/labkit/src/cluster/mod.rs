//! Servers that crash, restart and lose their links.
//!
//! A *server* is a place in the cluster, numbered from 0, with its storage. An *incarnation* lasts
//! from a start of the server to its next crash, and an *instance* is the submission's object
//! during that time. A server *runs* while it has an instance. It is *connected* while messages to
//! and from it may pass.
//!
//! A *client* is a place like a server, numbered after the servers. It calls them, and nobody calls
//! it. Functions that take a `server` also take a client.
//!
//! Begin with [`Cluster`]. [`Topology`] adds groups and roles.

// | module | what |
// | --- | --- |
// | `topology` | names groups and roles |
// | `links` | connects and disconnects servers |
// | `holds` | holds chosen messages, and releases them later |
// | `faults` | duplicates requests, loses replies, and heals everything |
// | `machines` | pauses a server, and lets its clock drift |
// | `saves` | crashes one right after a save |
// | `servers` | the trait for servers of any kind |
// | `objects` | servers that are the objects of a contract: what most labs need |
// | `remarks` | writes their messages into the trace |
// | `observer` | the checkers of another lab, on which those servers build |

mod faults;
mod holds;
mod links;
mod machines;
mod objects;
mod observer;
mod remarks;
mod saves;
mod servers;
mod topology;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Weak};

use labapi::Persister;
use labrpc::Server;
use labrt::thread::{self, JoinHandle};
use labrt::trace;
use protocol::trace::{ServerName, TraceEvent};
use rand::RngExt;

use self::faults::Faults;
pub use self::holds::{Hold, Messages};
pub use self::links::Sent;
pub use self::objects::Objects;
pub use self::observer::Observer;
pub use self::remarks::MessageFormatter;
use self::saves::SaveCrash;
pub use self::servers::{ClusterEvent, Servers, StartContext};
pub use self::topology::Topology;
use crate::bookkeeping::Lock;
#[doc(hidden)]
#[expect(deprecated, reason = "they keep their earlier paths")]
pub use crate::deprecated::{Birth, Change, Life, Words};
use crate::{Context, Result};

/// The number of a server or a client within its cluster, from 0.
pub type ServerId = usize;

/// Tells a server's instances apart.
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
/// Returns `servers` as words for a message.
///
/// ```
/// assert_eq!(labkit::cluster::name_servers(&[0, 2, 3]), "servers 0, 2 and 3");
/// ```
///
#[doc(inline)]
pub use protocol::cluster::name_servers;

/// Servers on the test's network, and the faults that a test can give them. `S` makes and watches
/// the servers; for a lab with a contract `C` it is [`Objects<C>`].
///
/// Clones drive the same cluster. Any thread may [call](Self::call) a server, but only the test's
/// main thread may start, crash, connect and disconnect one.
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
/// Two clusters in one test cannot reach each other, but share the columns of the log. For groups
/// that work together, use one cluster with a [`Topology`].
pub struct Cluster<S: Servers>(Arc<Shared<S>>);

struct Shared<S: Servers> {
    ctx: Context,
    topology: Topology,
    /// The names of servers and clients on the network and on their threads: "server 2".
    names: Vec<Arc<str>>,
    places: Lock<Vec<Place<S::Instance>>>,
    faults: Arc<Lock<Faults>>,
    lab: S,
}

/// The part of a server that stays when its instance goes.
struct Place<I> {
    instance: Option<I>,
    /// The number of its last life; 0 before the first start.
    life: u32,
    /// Whether that life is off the network for good.
    is_cut_off: bool,
    connected: bool,
    /// Servers that calls from here do not reach, although both are connected.
    cut: BTreeSet<ServerId>,
    persister: Persister,
    save_crash: SaveCrash,
    /// Names of the client ends that lead from here to each server; empty before the first start.
    ends: Vec<Arc<str>>,
}

impl<S: Servers> Cluster<S> {
    /// Starts and connects `size` servers. `lab` returns what makes and watches them.
    /// [`Cluster::of`] is the short form for [`Objects`].
    pub fn new(ctx: &Context, size: usize, lab: impl FnOnce() -> S) -> Result<Self> {
        Self::with_clients(ctx, size, 0, lab)
    }

    /// Starts and connects `servers` servers and then `clients` clients. `lab` returns what makes
    /// and watches them. A client is an object of the same contract, so its `Init` should say that
    /// it is one.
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

    /// Starts and connects the servers and clients of `topology`, whose page has an example. `lab`
    /// returns what makes and watches them, usually [`Objects`].
    pub fn with_topology(
        ctx: &Context,
        topology: &Topology,
        lab: impl FnOnce() -> S,
    ) -> Result<Self> {
        ctx.set_servers(topology.size() as u32);
        let nodes = 0..topology.size() + topology.clients;
        let place = |shared: &Weak<Shared<S>>, server| Place {
            instance: None,
            life: 0,
            is_cut_off: false,
            connected: false,
            cut: BTreeSet::new(),
            persister: saves::persister(shared, Incarnation { server, number: 1 }, Arc::default()),
            save_crash: SaveCrash::Off,
            ends: Vec::new(),
        };
        let cluster = Self(Arc::new_cyclic(|shared| Shared {
            ctx: ctx.clone(),
            topology: topology.clone(),
            names: free_names(ctx, topology),
            places: Lock::new(nodes.clone().map(|node| place(shared, node)).collect()),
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

    /// Returns the value that makes and watches the servers.
    pub fn lab(&self) -> &S {
        &self.0.lab
    }

    /// Returns the name of `server` on the network and on its threads, such as `server 2`.
    pub fn name(&self, server: ServerId) -> Arc<str> {
        Arc::clone(&self.0.names[server])
    }

    /// Begins the step `number` of the test, counted from 1; see [`Context::step`].
    pub fn step(&self, number: usize) {
        self.ctx().step(number);
    }

    /// Returns the numbers of all servers, whether or not they run.
    pub fn servers(&self) -> std::ops::Range<ServerId> {
        0..self.size()
    }

    /// Returns the number of servers, without the clients.
    pub fn size(&self) -> usize {
        self.0.topology.size()
    }

    /// Returns the numbers of all clients.
    pub fn clients(&self) -> std::ops::Range<ServerId> {
        self.size()..self.0.names.len()
    }

    /// Returns the size of what `server` has saved last, in bytes.
    pub fn stored_bytes(&self, server: ServerId) -> usize {
        let persister = self.0.places.lock()[server].persister.clone();
        persister.size()
    }

    /// Returns the server `distance` places after `server`. After the last comes the first.
    pub fn after(&self, server: ServerId, distance: usize) -> ServerId {
        (server + distance) % self.size()
    }

    /// Returns a server that is drawn from the run's seed. It may be crashed or disconnected.
    pub fn random_server(&self) -> ServerId {
        labrt::rand::rng().random_range(self.servers())
    }

    /// Returns the servers that are not crashed.
    pub fn running(&self) -> Vec<ServerId> {
        self.servers_where(|place| place.instance.is_some())
    }

    /// Returns whether `server` is not crashed.
    pub fn is_running(&self, server: ServerId) -> bool {
        self.0.places.lock()[server].instance.is_some()
    }

    fn servers_where(&self, condition: impl Fn(&Place<S::Instance>) -> bool) -> Vec<ServerId> {
        let places = self.0.places.lock();
        self.servers().filter(|i| condition(&places[*i])).collect()
    }

    /// Returns the instance that runs on `server`, and its incarnation; `None` if it is crashed.
    pub fn instance(&self, server: ServerId) -> Option<(S::Instance, Incarnation)> {
        let place = &self.0.places.lock()[server];
        Some((place.instance.clone()?, Incarnation { server, number: place.life }))
    }

    /// Returns whether the incarnation `life` has begun and has not crashed.
    pub fn is_alive(&self, life: Incarnation) -> bool {
        let place = &self.0.places.lock()[life.server];
        place.life == life.number && !place.is_cut_off
    }

    /// Gives `server` a new instance, with what the last one had saved. A running instance is
    /// crashed first. The server stays disconnected until you [connect](Self::connect) it.
    pub fn start(&self, server: ServerId) -> Result {
        self.start_with(server, |start| S::start(self, start))
    }

    /// Like [`start`](Self::start), with `make` in place of [`Servers::start`].
    pub fn start_with(
        &self,
        server: ServerId,
        make: impl FnOnce(StartContext) -> Result<(S::Instance, Server)>,
    ) -> Result {
        self.crash(server);
        let (is_client, name) = (server >= self.size(), &self.0.names[server]);
        assert!(!self.ctx().network().has_server(name), "a later cluster has taken {name}'s place");
        let lane = self.0.topology.lane(server).unwrap_or_else(|| format!("start {name}"));
        trace::emit(TraceEvent::Start, server as u32, is_client.into(), format_args!("{lane}"));
        let life = {
            let place = &mut self.0.places.lock()[server];
            (place.life, place.is_cut_off) = (place.life + 1, false);
            Incarnation { server, number: place.life }
        };
        let (peers, ends) = self.fresh_ends(life);
        let storage = {
            let place = &mut self.0.places.lock()[server];
            place.ends = ends;
            place.persister.clone()
        };
        let (instance, services) = make(StartContext { life, peers, storage })?;
        self.0.places.lock()[server].instance = Some(instance);
        self.ctx().network().add_server(self.name(server), services);
        Ok(())
    }

    /// Stops `server` as if its machine had lost power. Only what it has saved stays. It does
    /// nothing to a server that is crashed already.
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
        self.end_life(server, TraceEvent::Crash, "crash");
    }

    /// Ends the life of `server`, if it has one, and records it as `event`.
    fn end_life(&self, server: ServerId, event: TraceEvent, verb: &str) {
        let Some((_, life)) = self.instance(server) else { return };
        self.disconnect(server);
        trace(event, server, verb);
        self.cut_off(life);
        // Its threads must be able to end.
        self.resume(server);
        self.lab().on_event(ClusterEvent::Ending(life));
        let (persister, save_crash) = {
            let place = &mut self.0.places.lock()[server];
            (place.persister.clone(), std::mem::take(&mut place.save_crash))
        };
        // Before the stop: a late write of the old instance must not reach the new one.
        let state = match save_crash {
            SaveCrash::Struck(state) => state,
            SaveCrash::Off | SaveCrash::Armed(..) => persister.load(),
        };
        let next = Incarnation { number: life.number + 1, ..life };
        let persister = saves::persister(&Arc::downgrade(&self.0), next, state);
        let instance = {
            let place = &mut self.0.places.lock()[server];
            place.persister = persister;
            place.instance.take()
        };
        if let Some(instance) = instance {
            S::stop(self, life, instance);
        }
        if event == TraceEvent::Crash {
            labrt::machine::crash(&self.name(server));
        }
    }

    /// Takes a disconnected life off the network.
    fn cut_off(&self, life: Incarnation) {
        self.ctx().network().delete_server(&self.0.names[life.server]);
        self.0.places.lock()[life.server].is_cut_off = true;
        self.lab().on_event(ClusterEvent::CutOff(life));
    }

    /// Crashes `server` if it runs, starts it, and connects it.
    pub fn restart(&self, server: ServerId) -> Result {
        self.disconnect(server);
        self.start(server)?;
        self.connect(server);
        Ok(())
    }

    /// Runs `f` on a new thread of the test, which logs call `name`. If `f` returns an error, the
    /// run fails at once. The test must [join](crate::threads::join) the thread, or the run is
    /// undetermined.
    ///
    /// ```
    /// # use labkit::{cluster::*, doctest::*};
    /// # run(|ctx| { let cluster = cluster(ctx, 3)?;
    /// let writer = cluster.client("writer".into(), |it| Ok(it.call(0, &put("x", "1"), SECOND)));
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
        self.ctx().conduct().spawn_client(name, self.failing_at_once(f))
    }

    /// Like [`client`](Self::client), for a thread that may still run when the test ends: a call
    /// into a minority, say. What it has not checked by then is not checked.
    #[track_caller]
    pub fn background<T: Send + 'static>(
        &self,
        name: String,
        f: impl FnOnce(&Self) -> Result<T> + Send + 'static,
    ) -> JoinHandle<T> {
        thread::Builder::new().name(name).spawn(self.failing_at_once(f))
    }

    /// Makes `f` the body of a thread, which ends the run at an error.
    fn failing_at_once<T, F>(&self, f: F) -> impl FnOnce() -> T + Send + use<S, T, F>
    where
        F: FnOnce(&Self) -> Result<T> + Send,
    {
        let cluster = self.clone();
        move || f(&cluster).unwrap_or_else(|failure| cluster.ctx().fail(failure))
    }

    /// Returns how many RPCs have reached any of the servers so far.
    pub fn rpcs_received(&self) -> u64 {
        let network = self.ctx().network();
        self.0.names.iter().map(|name| network.rpc_count(name)).sum()
    }

    /// Stops every instance at the end of a test. It does not wait for their threads to end.
    pub fn stop(&self) {
        self.ctx().at("End: stop all servers");
        for server in self.servers().chain(self.clients()) {
            self.end_life(server, TraceEvent::Stop, "stop");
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

/// Returns names for servers and clients that no running cluster has.
fn free_names(ctx: &Context, topology: &Topology) -> Vec<Arc<str>> {
    let names = |cluster| {
        let of = if cluster == 1 { String::new() } else { format!(" of cluster {cluster}") };
        let servers = (0..topology.size()).map(|it| format!("{}{of}", ServerName(it)));
        let clients =
            (topology.size()..).take(topology.clients).map(|it| format!("client {it}{of}"));
        servers.chain(clients).map(Arc::from).collect()
    };
    let are_free = |names: &Vec<Arc<str>>| !names.iter().any(|it| ctx.network().has_server(it));
    (1..u32::MAX).map(names).find(are_free).expect("there are fewer clusters")
}

/// Records what the driver does to a server.
fn trace(event: TraceEvent, server: ServerId, verb: &str) {
    trace::emit(event, server as u32, 0, format_args!("{verb} server {server}"));
}

#[cfg(test)]
mod tests;
