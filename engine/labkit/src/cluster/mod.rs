//! Servers that crash, restart and lose their links.
//!
//! A *server* is a place in the cluster, numbered from 0, with its storage. An *instance* is one
//! *life* of the submission's code on a server, from its start to its crash. A server *runs* while
//! it has a living instance; it is *connected* while messages to and from it may pass.
//!
//! A *client* is a place like a server, numbered after the servers. It calls them, and nobody calls
//! it.
//!
//! | module | what |
//! | --- | --- |
//! | `links` | connects and disconnects servers |
//! | `holds` | holds chosen messages, and releases them later |
//! | `faults` | duplicates requests, loses replies, and heals everything |
//! | `machines` | pauses a server, and lets its clock drift |
//! | `saves` | crashes one right after a save |
//! | `objects` | servers that are the objects of a contract: what most labs need |
//! | `observer` | the checkers of another lab, on which those servers build |

mod faults;
mod holds;
mod links;
mod machines;
mod objects;
mod observer;
mod saves;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Weak};

use labapi::Persister;
use labrpc::{ClientEnd, Server};
use labrt::thread::{self, JoinHandle};
use labrt::trace;
use protocol::trace::{ServerName, TraceEvent};
use rand::RngExt;

use self::faults::Faults;
pub use self::holds::{Hold, Messages};
pub use self::links::Sent;
pub use self::objects::{Objects, Words};
pub use self::observer::Observer;
use self::saves::SaveCrash;
use crate::bookkeeping::Lock;
use crate::{Context, Result};

/// A server's number within its cluster: `0..n`.
pub type ServerId = usize;

pub use protocol::cluster::{Life, name_servers};

/// The inputs that a life begins with.
#[derive(Debug)]
pub struct Birth {
    /// The life.
    pub life: Life,
    /// Client ends to all servers, indexed by server number.
    pub peers: Vec<ClientEnd>,
    /// A copy of what the life before it had saved.
    pub storage: Persister,
}

/// How a lab makes and watches the instances of a cluster.
pub trait Servers: Sized + Send + Sync + 'static {
    /// A test's handle on one life.
    type Instance: Clone + Send + 'static;

    /// Makes an instance, and the server that answers its peers.
    fn start(cluster: &Cluster<Self>, birth: Birth) -> Result<(Self::Instance, Server)>;

    /// Ends an instance that is cut off and has no storage any more.
    fn stop(cluster: &Cluster<Self>, life: Life, instance: Self::Instance) {
        let _ = (cluster, life, instance);
    }

    /// Returns `end`, which leads from a life to a server, with whatever listens at it.
    fn tap(&self, from: Life, to: ServerId, end: ClientEnd) -> ClientEnd;

    /// Lets each of the next `count` saves of `instance` reach its storage by itself.
    fn separate_saves(instance: &Self::Instance, count: u32);

    /// Is told what gets worse before it happens, and what gets better afterwards. So a checker
    /// never takes a server for connected, or a network for reliable, that is not.
    fn changed(&self, change: Change) {
        let _ = change;
    }
}

/// A change of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// A server is connected, or disconnected.
    Connected(ServerId, bool),
    /// The network is reliable, or is not.
    Reliable(bool),
    /// Most replies come late, or none do.
    Reordering(bool),
    /// A life has saved so many bytes.
    Saved(Life, usize),
    /// A life is off the network for good.
    CutOff(Life),
    /// It has crashed right after a save. It is stopped a little later.
    Struck(Life),
    /// The life's storage is about to be copied for the next. Only here may a listener wait.
    Ending(Life),
}

/// A cluster on the test's network. Clones drive the same cluster.
///
/// Any thread may call a server. Only the test's main thread starts, crashes, connects and
/// disconnects.
pub struct Cluster<S: Servers>(Arc<Shared<S>>);

struct Shared<S: Servers> {
    ctx: Context,
    servers: usize,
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
    /// Starts and connects `size` servers.
    pub fn new(ctx: &Context, size: usize, lab: impl FnOnce() -> S) -> Result<Self> {
        Self::with_clients(ctx, size, 0, lab)
    }

    /// Starts and connects so many servers, and then so many clients.
    pub fn with_clients(
        ctx: &Context,
        servers: usize,
        clients: usize,
        lab: impl FnOnce() -> S,
    ) -> Result<Self> {
        ctx.set_servers(servers as u32);
        let nodes = 0..servers + clients;
        let name = |node| {
            if node < servers { ServerName(node).to_string() } else { format!("client {node}") }
        };
        let place = |shared: &Weak<Shared<S>>, server| Place {
            instance: None,
            life: 0,
            is_cut_off: false,
            connected: false,
            cut: BTreeSet::new(),
            persister: saves::persister(shared, Life { server, number: 1 }, Arc::default()),
            save_crash: SaveCrash::Off,
            ends: Vec::new(),
        };
        let cluster = Self(Arc::new_cyclic(|shared| Shared {
            ctx: ctx.clone(),
            servers,
            names: nodes.clone().map(|node| name(node).into()).collect(),
            places: Lock::new(nodes.clone().map(|node| place(shared, node)).collect()),
            faults: Arc::default(),
            lab: lab(),
        }));
        nodes.clone().try_for_each(|node| cluster.start(node))?;
        cluster.connect_all(nodes);
        Ok(cluster)
    }

    /// The test's context.
    pub fn ctx(&self) -> &Context {
        &self.0.ctx
    }

    /// The lab's own part of the cluster.
    pub fn lab(&self) -> &S {
        &self.0.lab
    }

    /// The name of `server` on the network and on its threads.
    pub fn name(&self, server: ServerId) -> Arc<str> {
        Arc::clone(&self.0.names[server])
    }

    /// Says at which step the test is, counted from 1.
    pub fn step(&self, number: usize) {
        self.ctx().step(number);
    }

    /// All servers.
    pub fn servers(&self) -> std::ops::Range<ServerId> {
        0..self.size()
    }

    /// Number of servers.
    pub fn size(&self) -> usize {
        self.0.servers
    }

    /// All clients.
    pub fn clients(&self) -> std::ops::Range<ServerId> {
        self.size()..self.0.names.len()
    }

    /// The size of what `server` has saved, in bytes.
    pub fn stored_bytes(&self, server: ServerId) -> usize {
        let persister = self.0.places.lock()[server].persister.clone();
        persister.size()
    }

    /// The server `distance` places after `server`; after the last comes the first.
    pub fn after(&self, server: ServerId, distance: usize) -> ServerId {
        (server + distance) % self.size()
    }

    /// A server drawn at random, whatever its state.
    pub fn random_server(&self) -> ServerId {
        labrt::rand::rng().random_range(self.servers())
    }

    /// The servers that run.
    pub fn running(&self) -> Vec<ServerId> {
        self.servers_where(|place| place.instance.is_some())
    }

    /// Whether `server` runs.
    pub fn is_running(&self, server: ServerId) -> bool {
        self.0.places.lock()[server].instance.is_some()
    }

    fn servers_where(&self, condition: impl Fn(&Place<S::Instance>) -> bool) -> Vec<ServerId> {
        let places = self.0.places.lock();
        self.servers().filter(|i| condition(&places[*i])).collect()
    }

    /// The instance that runs on `server`, and its life.
    pub fn instance(&self, server: ServerId) -> Option<(S::Instance, Life)> {
        let place = &self.0.places.lock()[server];
        Some((place.instance.clone()?, Life { server, number: place.life }))
    }

    /// Whether `life` has begun and not crashed.
    pub fn is_alive(&self, life: Life) -> bool {
        let place = &self.0.places.lock()[life.server];
        place.life == life.number && !place.is_cut_off
    }

    /// Gives `server` a new instance, made from a copy of what the last one had persisted. It
    /// cannot be reached until it is connected. A running instance is crashed first.
    pub fn start(&self, server: ServerId) -> Result {
        self.start_with(server, |birth| S::start(self, birth))
    }

    /// Like [`start`](Self::start), with `make` in place of [`Servers::start`].
    pub fn start_with(
        &self,
        server: ServerId,
        make: impl FnOnce(Birth) -> Result<(S::Instance, Server)>,
    ) -> Result {
        self.crash(server);
        let (is_client, name) = (server >= self.size(), &self.0.names[server]);
        trace::emit(
            TraceEvent::Start,
            server as u32,
            is_client.into(),
            format_args!("start {name}"),
        );
        let life = {
            let place = &mut self.0.places.lock()[server];
            (place.life, place.is_cut_off) = (place.life + 1, false);
            Life { server, number: place.life }
        };
        let (peers, ends) = self.fresh_ends(life);
        let storage = {
            let place = &mut self.0.places.lock()[server];
            place.ends = ends;
            place.persister.clone()
        };
        let (instance, services) = make(Birth { life, peers, storage })?;
        self.0.places.lock()[server].instance = Some(instance);
        self.ctx().network().add_server(self.name(server), services);
        Ok(())
    }

    /// Stops the instance of `server` as if its machine had lost power. Without an instance it does
    /// nothing.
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
        self.lab().changed(Change::Ending(life));
        let (persister, save_crash) = {
            let place = &mut self.0.places.lock()[server];
            (place.persister.clone(), std::mem::take(&mut place.save_crash))
        };
        // Before the stop: a late write of the old instance must not reach the new one.
        let state = match save_crash {
            SaveCrash::Struck(state) => state,
            SaveCrash::Off | SaveCrash::Armed(..) => persister.load(),
        };
        let next = Life { number: life.number + 1, ..life };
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
    fn cut_off(&self, life: Life) {
        self.ctx().network().delete_server(&self.0.names[life.server]);
        self.0.places.lock()[life.server].is_cut_off = true;
        self.lab().changed(Change::CutOff(life));
    }

    /// Disconnects, starts and connects `server`.
    pub fn restart(&self, server: ServerId) -> Result {
        self.disconnect(server);
        self.start(server)?;
        self.connect(server);
        Ok(())
    }

    /// Starts a thread of the test that drives the cluster beside the main one. An error ends the
    /// test at once. The test must [wait](crate::threads::join) for it, or the run is undetermined.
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

    /// RPCs received so far, summed over the servers.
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

/// Records what the driver does to a server.
fn trace(event: TraceEvent, server: ServerId, verb: &str) {
    trace::emit(event, server as u32, 0, format_args!("{verb} server {server}"));
}

#[cfg(test)]
mod tests;
