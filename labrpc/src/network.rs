//! Defines `Network`, with which a test manages client ends and servers, enables faults and reads
//! counters.

// This file uses `std` locks for speed. In a simulation, each `labrt` lock is a scheduling point,
// and three such points per RPC would cost more than the RPC itself. The `std` locks are never held
// across a call into `labrt` or into user code.
#![allow(
    clippy::disallowed_types,
    reason = "a lock under which nothing can wait needs no scheduler"
)]

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::Limits;
use protocol::trace::{ServerName, TraceEvent};
use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::counters::Counters;
use crate::end::NetworkEnd;
use crate::event::record;
use crate::fault::{Conditions, Fate, ReplyFate};
use crate::questions::Questions;
use crate::routing::{AbortedCalls, EndId, RoutingTable, ServerChange};
use crate::server::ServerInstance;
use crate::{ClientEnd, Knobs, Mesh, Name, Server};

/// A simulated network. Clones are handles to the same network.
///
/// A caller sends its RPCs through a *client end* ([`ClientEnd`]), which is a connection to one
/// server. [`mesh`](Self::mesh) creates all client ends for a group of servers, and returns a
/// [`Mesh`] that can partition the group.
///
/// A new network is [reliable](Self::reliable), and
/// [long reordering](Self::long_reordering) is disabled. The network's [`Knobs`] specify whether
/// [long delays](Self::long_delays) are enabled at the start.
///
/// When a request is sent, the network decides which server receives it, and whether the request or
/// its reply will be lost or delayed. Changing the network's settings or connections afterwards
/// does not stop a request that is already on its way. However, the caller gets an error if its
/// client end is disabled, or the server is removed, before the server's handler returns.
///
/// The test chooses the names of client ends and servers, so an unknown name is a bug in the test.
/// Some methods panic on an unknown name, as their documentation states.
///
/// ```
/// use labrpc::{Network, Server, Service};
///
/// let network = Network::new();
/// let end = network.make_end("0 to 1");
/// let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
/// network.add_server("1", Server::new().service(raft));
/// network.connect("0 to 1", "1");
/// network.enable("0 to 1", true);
/// assert_eq!(end.call("Raft.Term", &()), Ok(3_u64));
/// assert_eq!(network.rpc_count("1"), 1);
/// ```
#[derive(Clone)]
pub struct Network(Arc<NetworkState>);

/// The state that all clones of a `Network` share.
#[derive(Default)]
pub(crate) struct NetworkState {
    pub(crate) knobs: Knobs,
    reliable: AtomicBool,
    long_delays: AtomicBool,
    long_reordering: AtomicBool,
    pub(crate) counters: Counters,
    routing_table: Mutex<RoutingTable>,
    questions: Mutex<Questions>,
    /// The random number generator for faults. It is seeded from the `labrt` generator on first
    /// use.
    rng: Mutex<Option<Xoshiro256PlusPlus>>,
}

impl Network {
    /// Creates a network with the delays and loss rates of the COMP385 course.
    pub fn new() -> Self {
        Self::with_knobs(Knobs::comp385())
    }

    /// Creates a network with the delays and loss rates in `knobs`.
    pub fn with_knobs(knobs: Knobs) -> Self {
        Self(Arc::new(NetworkState {
            knobs,
            reliable: AtomicBool::new(true),
            long_delays: AtomicBool::new(knobs.long_delays),
            ..NetworkState::default()
        }))
    }

    /// Creates a full mesh of `size` servers, in which every server can call every server. The
    /// servers handle no calls until you [start](Mesh::start) them. See [`Mesh`] for an example.
    ///
    /// # Panics
    ///
    /// Panics if the network already uses the name of a server in the mesh, such as `server 0`. A
    /// network can therefore have only one mesh.
    pub fn mesh(&self, size: usize) -> Mesh {
        let names: Vec<Name> = (0..size).map(|id| ServerName(id).to_string().into()).collect();
        let is_used = |name: &&Name| self.0.routing_table().server_id(name).is_some();
        if let Some(name) = names.iter().find(is_used) {
            panic!(
                "cannot create a mesh, because the network already uses the name {name:?}. Create \
                 a separate `Network` for each mesh"
            );
        }
        let mesh = Mesh::unwired(self.clone(), names, size, |_, _| true);
        for id in 0..size {
            mesh.renew_ends(id);
            mesh.connect(id);
        }
        mesh
    }

    /// Creates a client end. The end is unconnected and disabled until you call
    /// [`connect`](Self::connect) and [`enable`](Self::enable).
    ///
    /// # Panics
    ///
    /// Panics if an end with this name already exists. Ends are never removed.
    pub fn make_end(&self, name: impl Into<Name>) -> ClientEnd {
        let name = name.into();
        let id = self.0.routing_table().make_end(name.clone());
        let Some(id) = id else {
            panic!("the network already has a `ClientEnd` named {name:?}. Choose a different name");
        };
        record(TraceEvent::MakeEnd, id.0, 0, format_args!("{name}"));
        let network = self.0.clone();
        ClientEnd::from_network_end(NetworkEnd {
            network,
            id,
            name,
            sender: None,
            request_methods: &[],
            tap: None,
            interceptor: None,
        })
    }

    /// Connects the client end `end` to `server`, which does not have to exist yet. Does not enable
    /// the end.
    ///
    /// # Panics
    ///
    /// Panics if no end has this name.
    pub fn connect(&self, end: &str, server: impl Into<Name>) {
        let server = server.into();
        let id = self.0.end_id(end);
        let server_id = self.0.routing_table().connect(id, &server);
        let text = format_args!("{end} to {server}");
        record(TraceEvent::ConnectEnd, id.0, server_id.0.into(), text);
    }

    /// Enables or disables the client end `end`.
    ///
    /// When an end is disabled, its calls fail immediately if their handlers are running. The
    /// replies of those handlers are discarded. Replies that are already in flight still arrive.
    ///
    /// To disable all ends between groups of servers, use [`Mesh::partition`].
    ///
    /// # Panics
    ///
    /// Panics if no end has this name.
    pub fn enable(&self, end: &str, enabled: bool) {
        let id = self.0.end_id(end);
        if enabled {
            self.0.routing_table().enable(id);
            record(TraceEvent::Enable, id.0, 0, format_args!("{end}"));
        } else {
            let aborted = self.0.routing_table().disable(id);
            record(
                TraceEvent::Disable,
                id.0,
                aborted.len(),
                format_args!("{end}, aborting {} pending calls", aborted.len()),
            );
            aborted.fail_all();
        }
    }

    /// Adds `server` under `name`. An existing server with this name is replaced, as if it had been
    /// deleted first. The count of incoming calls for the name is not reset.
    pub fn add_server(&self, name: impl Into<Name>, server: Server) {
        let name = name.into();
        let instance = Arc::new(ServerInstance { name: name.clone(), server });
        let change = self.0.routing_table().add_server(instance);
        change.finish(TraceEvent::AddServer, &name);
    }

    /// Removes the server called `name`, if it exists.
    ///
    /// Calls to the server fail immediately if their handlers are running. The replies of those
    /// handlers are discarded. Replies that are already in flight still arrive.
    ///
    /// ```
    /// # use labrpc::{Network, RpcError, Server, Service};
    /// use labrt::thread::{sleep, spawn};
    /// use labrt::time::Duration;
    /// use labrt::world::{Config, run};
    ///
    /// // The handler takes an hour, but its server crashes after a second.
    /// let outcome = run(Config::sim(1), || {
    /// #     let network = Network::new();
    /// #     let end = network.make_end("0 to 1");
    /// #     let hour = |(): ()| sleep(Duration::from_hours(1));
    /// #     let raft = Service::new("Raft").method("Start", hour);
    /// #     network.add_server("1", Server::new().service(raft));
    /// #     network.connect("0 to 1", "1");
    /// #     network.enable("0 to 1", true);
    ///     let client = spawn(move || end.call::<_, ()>("Raft.Start", &()));
    ///     sleep(Duration::from_secs(1));
    ///     network.delete_server("1");
    ///     client.join().unwrap()
    /// });
    /// assert!(outcome.stats.time < Duration::from_secs(2));
    /// assert_eq!(outcome.returned().unwrap(), Err(RpcError::Failed));
    /// ```
    pub fn delete_server(&self, name: &str) {
        let change = {
            let mut table = self.0.routing_table();
            table.server_id(name).map(|server| table.delete_server(server))
        };
        if let Some(change) = change {
            change.finish(TraceEvent::DeleteServer, name);
        }
    }

    /// Makes the network reliable (`true`) or unreliable (`false`). An unreliable network loses
    /// some requests and replies, and adds short delays to requests.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// use labrt::world::{Config, run};
    ///
    /// let replies = |seed| {
    ///     let outcome = run(Config::sim(seed), || {
    /// #         let network = Network::new();
    /// #         let end = network.make_end("0 to 1");
    /// #         let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
    /// #         network.add_server("1", Server::new().service(raft));
    /// #         network.connect("0 to 1", "1");
    /// #         network.enable("0 to 1", true);
    ///         network.reliable(false);
    ///         (0..100).map(|_| end.call::<_, u64>("Raft.Term", &()).is_ok()).collect::<Vec<_>>()
    ///     });
    ///     outcome.returned().unwrap()
    /// };
    /// assert!(replies(1).contains(&false));
    /// assert_eq!(replies(1), replies(1), "the same seed loses the same calls");
    /// ```
    pub fn reliable(&self, on: bool) {
        set_mode(&self.0.reliable, on, TraceEvent::Reliable);
    }

    /// Sets whether calls to an unreachable server fail after a long delay (`true`) or a short
    /// delay (`false`).
    ///
    /// ```
    /// use labrpc::Network;
    /// use labrt::world::{Config, run};
    ///
    /// let wait = |long| {
    ///     let outcome = run(Config::sim(1), move || {
    ///         let network = Network::new();
    ///         network.long_delays(long);
    ///         network.make_end("to nobody").call::<_, u64>("Raft.Term", &()).unwrap_err();
    ///     });
    ///     outcome.stats.time
    /// };
    /// assert!(wait(true) > 10 * wait(false));
    /// ```
    pub fn long_delays(&self, on: bool) {
        set_mode(&self.0.long_delays, on, TraceEvent::LongDelays);
    }

    /// Tells the network that the server `owner` sends its messages through the client end named
    /// `end`. Call [`connect`](Self::connect) for that end first.
    ///
    /// The network uses the owner to recognize answers to [one-way messages](ClientEnd::send). If
    /// server B sends a one-way message to server A shortly after receiving one from A, then B's
    /// message counts as the answer. If `owner` is assigned several ends to the same server, the
    /// network expects its answers only on the most recently assigned end.
    ///
    /// # Panics
    ///
    /// Panics if no end has this name.
    pub fn assign(&self, end: &str, owner: impl Into<Name>) {
        let end = self.0.end_id(end);
        self.0.routing_table().assign(end, &owner.into());
    }

    /// Enables or disables long reordering. While it is enabled, most replies get a long random
    /// delay, so they arrive out of order.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// use labrt::world::{Config, run};
    ///
    /// // Twenty calls start at the same time, and their replies arrive out of order.
    /// let replies = run(Config::sim(1), || {
    /// #     let network = Network::new();
    /// #     let end = network.make_end("0 to 1");
    /// #     let raft = Service::new("Raft").method("Append", |index: u32| index);
    /// #     network.add_server("1", Server::new().service(raft));
    /// #     network.connect("0 to 1", "1");
    /// #     network.enable("0 to 1", true);
    ///     network.long_reordering(true);
    ///     let (replies, received) = labrt::channel::unbounded();
    ///     for index in 0..20_u32 {
    ///         let (end, replies) = (end.clone(), replies.clone());
    ///         let call = move || end.call::<_, u32>("Raft.Append", &index).unwrap();
    ///         labrt::thread::spawn(move || replies.send(call()));
    ///     }
    ///     received.iter().take(20).collect::<Vec<_>>()
    /// });
    /// assert!(!replies.returned().unwrap().is_sorted());
    /// ```
    pub fn long_reordering(&self, on: bool) {
        set_mode(&self.0.long_reordering, on, TraceEvent::LongReordering);
    }

    /// Returns `true` if a server called `name` has been added and has not been deleted since.
    pub fn has_server(&self, name: &str) -> bool {
        self.0.routing_table().is_running(name)
    }

    /// Returns the number of calls that have arrived at `server`, including calls before its
    /// restarts. Returns 0 for an unknown name.
    pub fn rpc_count(&self, server: &str) -> u64 {
        let table = self.0.routing_table();
        table.server_id(server).map_or(0, |id| table.incoming_calls(id))
    }

    /// Returns the number of one-way messages that have arrived at any server.
    /// [`rpc_count`](Self::rpc_count) also counts these messages.
    pub fn one_way_count(&self) -> u64 {
        self.0.counters.one_way_count()
    }

    /// Returns the number of calls that were sent, including lost calls and calls to unreachable
    /// servers.
    pub fn total_count(&self) -> u64 {
        self.0.counters.calls()
    }

    /// Returns the total encoded size, in bytes, of all sent arguments and delivered replies.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// # let network = Network::new();
    /// # let end = network.make_end("0 to 1");
    /// # let raft = Service::new("Raft").method("Start", |command: String| command + "!");
    /// # network.add_server("1", Server::new().service(raft));
    /// # network.connect("0 to 1", "1");
    /// # network.enable("0 to 1", true);
    /// # network.long_delays(false);
    /// assert_eq!(end.call::<_, String>("Raft.Start", &"put").unwrap(), "put!");
    /// network.enable("0 to 1", false);
    /// assert!(end.call::<_, String>("Raft.Start", &"put").is_err());
    /// // The second call was sent, but did not arrive.
    /// assert_eq!((network.total_count(), network.rpc_count("1")), (2, 1));
    /// // The encoding of a short string has one extra byte for the length.
    /// assert_eq!(network.total_bytes(), 4 + 5 + 4);
    /// ```
    pub fn total_bytes(&self) -> u64 {
        self.0.counters.bytes()
    }

    /// Makes the first call beyond the RPC limit or the byte limit in `limits` end the run. The
    /// other arguments are the traffic of the same run on other networks.
    #[doc(hidden)]
    pub fn enforce_limits(&self, limits: Limits, earlier_calls: u64, earlier_bytes: u64) {
        self.0.counters.set_limits(limits, earlier_calls, earlier_bytes);
    }
}

impl Default for Network {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network")
            .field("calls", &self.total_count())
            .field("bytes", &self.total_bytes())
            .finish_non_exhaustive()
    }
}

fn set_mode(mode: &AtomicBool, on: bool, event: TraceEvent) {
    mode.store(on, Ordering::Relaxed);
    let text = if on { "on" } else { "off" };
    record(event, 0, on.into(), format_args!("{text}"));
}

impl NetworkState {
    /// Locks the routing table. Hold the guard only for a single lookup or update.
    pub(crate) fn routing_table(&self) -> MutexGuard<'_, RoutingTable> {
        self.routing_table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn end_id(&self, name: &str) -> EndId {
        let id = self.routing_table().end_id(name);
        id.unwrap_or_else(|| {
            panic!(
                "the network has no `ClientEnd` named {name:?}. Create the `ClientEnd` with \
                 `make_end` first"
            )
        })
    }

    /// Locks the table of one-way messages that may still get an answer.
    pub(crate) fn questions(&self) -> MutexGuard<'_, Questions> {
        self.questions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Decides whether the messages of a new call are delivered, delayed or lost.
    pub(crate) fn decide_call(&self, reachable: bool) -> Fate {
        self.decide_randomly(reachable, Fate::decide).unwrap_or(Fate::NO_DELAY)
    }

    /// Decides whether a one-way message that answers another message is delivered, delayed or
    /// lost.
    pub(crate) fn decide_reply(&self) -> ReplyFate {
        self.decide_randomly(true, ReplyFate::decide).unwrap_or(ReplyFate::NO_DELAY)
    }

    /// Calls `decide` with the current network conditions and the random number generator. Returns
    /// `None` without calling it if the conditions allow no faults or delays.
    fn decide_randomly<T>(
        &self,
        reachable: bool,
        decide: impl FnOnce(&Knobs, Conditions, &mut Xoshiro256PlusPlus) -> T,
    ) -> Option<T> {
        let conditions = Conditions {
            reachable,
            reliable: self.reliable.load(Ordering::Relaxed),
            long_delays: self.long_delays.load(Ordering::Relaxed),
            long_reordering: self.long_reordering.load(Ordering::Relaxed),
        };
        if conditions.are_perfect(&self.knobs) {
            return None;
        }
        let mut rng = self.lock_seeded_rng();
        Some(decide(&self.knobs, conditions, rng.as_mut().expect("seeded just now")))
    }

    /// Locks the network's random number generator. If it has no seed yet, seeds it from the
    /// `labrt` generator. The lock is not held during the calls into `labrt`.
    fn lock_seeded_rng(&self) -> MutexGuard<'_, Option<Xoshiro256PlusPlus>> {
        // A diagnostic replay can branch off from the original run. After the branch, seed the
        // generator again, so that the faults do not depend on the original seed.
        let has_branched = labrt::diagnosis::has_branched();
        let mut rng = self.lock_rng();
        if has_branched || rng.is_none() {
            std::hint::cold_path();
            *rng = None;
            drop(rng);
            let seed = labrt::rand::rng().random();
            rng = self.lock_rng();
            rng.get_or_insert_with(|| Xoshiro256PlusPlus::seed_from_u64(seed));
        }
        rng
    }

    fn lock_rng(&self) -> MutexGuard<'_, Option<Xoshiro256PlusPlus>> {
        self.rng.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl AbortedCalls {
    fn len(&self) -> u64 {
        self.0.len() as u64
    }

    /// Wakes the waiting callers without a reply, so that their calls fail.
    fn fail_all(self) {
        for caller in self.0 {
            caller.set(None);
        }
    }
}

impl ServerChange {
    /// Records the server change in the trace, fails the aborted calls, and drops the old server
    /// instance.
    fn finish(self, event: TraceEvent, name: &str) {
        let aborted_count = self.aborted.len();
        let text = format_args!("{name}, aborting {aborted_count} pending calls");
        record(event, self.server.0, aborted_count, text);
        self.aborted.fail_all();
        drop(self.old_instance);
    }
}
