//! The network as a test driver sees it: ends, servers, faults, counters.

// In a simulated world a labrt lock is a point of choice, and three of them an RPC would cost more
// than the RPC. The locks of this file are never held across a call into labrt or into user code.
#![allow(
    clippy::disallowed_types,
    reason = "a lock under which nothing can wait needs no scheduler"
)]

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::trace::TraceEvent;
use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use crate::counters::Counters;
use crate::end::NetworkEnd;
use crate::event::record;
use crate::fault::{Conditions, Fate, ReplyFate};
use crate::questions::Questions;
use crate::routing::{CutOff, EndId, Replaced, RoutingTable};
use crate::server::Instance;
use crate::{ClientEnd, Knobs, Name, Server};

/// A network. Clones are handles on the same one.
///
/// It starts reliable, without long reordering, and with long delays as its knobs have them. Modes
/// and connections are read once for each call, when its request is sent; a change while a request
/// is on its way does not stop it.
///
/// Ends and servers have names. What the names mean is the driver's business, so a name that this
/// network does not know is a bug in the driver, and panics where the method says so.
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
pub struct Network(Arc<Shared>);

/// State that all handles on a network share.
pub(crate) struct Shared {
    pub(crate) knobs: Knobs,
    reliable: AtomicBool,
    long_delays: AtomicBool,
    long_reordering: AtomicBool,
    pub(crate) counters: Counters,
    board: Mutex<RoutingTable>,
    questions: Mutex<Questions>,
    /// The network's own stream of draws; seeded from the world when the first fault is drawn.
    draws: Mutex<Option<Xoshiro256PlusPlus>>,
}

impl Network {
    /// A network with the knobs of COMP385.
    pub fn new() -> Self {
        Self::with_knobs(Knobs::comp385())
    }

    /// A network with these knobs.
    pub fn with_knobs(knobs: Knobs) -> Self {
        Self(Arc::new(Shared {
            knobs,
            reliable: AtomicBool::new(true),
            long_delays: AtomicBool::new(knobs.long_delays),
            long_reordering: AtomicBool::new(false),
            counters: Counters::default(),
            board: Mutex::default(),
            questions: Mutex::default(),
            draws: Mutex::default(),
        }))
    }

    /// Makes a client end. It is disabled and leads nowhere until [`connect`](Self::connect) and
    /// [`enable`](Self::enable).
    ///
    /// # Panics
    ///
    /// When there is an end of this name already. Ends are never removed.
    pub fn make_end(&self, name: impl Into<Name>) -> ClientEnd {
        let name = name.into();
        let id = self.0.board().make_end(name.clone());
        let Some(id) = id else {
            panic!("the network has an end named {name:?} already");
        };
        record(TraceEvent::MakeEnd, id.0, 0, format_args!("{name}"));
        let network = self.0.clone();
        ClientEnd::here(NetworkEnd {
            network,
            id,
            name,
            sender: None,
            requests: &[],
            tap: None,
            interceptor: None,
        })
    }

    /// Leads `end` to `server`, which need not be there yet. It does not enable the end.
    ///
    /// # Panics
    ///
    /// When there is no end of this name.
    pub fn connect(&self, end: &str, server: impl Into<Name>) {
        let server = server.into();
        let id = self.0.end(end);
        let to = self.0.board().connect(id, &server);
        let text = format_args!("{end} to {server}");
        record(TraceEvent::ConnectEnd, id.0, to.0.into(), text);
    }

    /// Enables or disables `end`. Disabling fails at once those of its calls whose handlers run,
    /// and discards their replies. Replies that are on their way still arrive.
    ///
    /// # Panics
    ///
    /// When there is no end of this name.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// # let network = Network::new();
    /// # network.long_delays(false);
    /// # let ends = [0, 1, 2].map(|from| {
    /// #     let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
    /// #     network.add_server(from.to_string(), Server::new().service(raft));
    /// #     [0, 1, 2].map(|to| {
    /// #         let end = network.make_end(format!("{from} to {to}"));
    /// #         network.connect(end.name(), to.to_string());
    /// #         end
    /// #     })
    /// # });
    /// // Server 2 is on the other side of a partition.
    /// let side = [0, 0, 1];
    /// for (from, to) in (0..9).map(|pair| (pair / 3, pair % 3)) {
    ///     network.enable(&format!("{from} to {to}"), side[from] == side[to]);
    /// }
    /// let term = |from: usize, to: usize| ends[from][to].call::<_, u64>("Raft.Term", &()).ok();
    /// assert_eq!([term(0, 1), term(0, 2), term(2, 0)], [Some(3), None, None]);
    /// ```
    pub fn enable(&self, end: &str, enabled: bool) {
        let id = self.0.end(end);
        if enabled {
            self.0.board().enable(id);
            record(TraceEvent::Enable, id.0, 0, format_args!("{end}"));
        } else {
            let cut_off = self.0.board().disable(id);
            record(
                TraceEvent::Disable,
                id.0,
                cut_off.len(),
                format_args!("{end}, cutting off {} calls", cut_off.len()),
            );
            cut_off.wake();
        }
    }

    /// Adds a server, or replaces the one of this name as if it had been deleted first. Its count
    /// of incoming calls goes on.
    pub fn add_server(&self, name: impl Into<Name>, server: Server) {
        let name = name.into();
        let instance = Arc::new(Instance { name: name.clone(), server });
        let replaced = self.0.board().add_server(instance);
        replaced.settle(TraceEvent::AddServer, &name);
    }

    /// Removes a server; without one of this name nothing happens. Calls whose handlers run fail at
    /// once, and the handlers' replies are discarded. Replies that are on their way still arrive.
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
        let replaced = {
            let mut board = self.0.board();
            board.server(name).map(|server| board.delete_server(server))
        };
        if let Some(replaced) = replaced {
            replaced.settle(TraceEvent::DeleteServer, name);
        }
    }

    /// Switches losses and short delays of requests, and losses of replies, off or on.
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
        switch(&self.0.reliable, on, TraceEvent::Reliable);
    }

    /// Switches between long and short waits for calls that reach nobody.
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
        switch(&self.0.long_delays, on, TraceEvent::LongDelays);
    }

    /// Says that the server `owner` sends through the connected `end`, in place of its earlier
    /// ends to that server. Only then can a [one-way message](ClientEnd::send) count as an answer.
    ///
    /// # Panics
    ///
    /// When there is no end of this name.
    pub fn assign(&self, end: &str, owner: impl Into<Name>) {
        let end = self.0.end(end);
        self.0.board().assign(end, &owner.into());
    }

    /// Makes most replies late, or none.
    ///
    /// ```
    /// # use labrpc::{Network, Server, Service};
    /// use labrt::world::{Config, run};
    ///
    /// // Twenty calls start at once, and replies overtake each other.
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
        switch(&self.0.long_reordering, on, TraceEvent::LongReordering);
    }

    /// Whether a server of this name was added and not deleted since.
    pub fn has_server(&self, name: &str) -> bool {
        self.0.board().runs(name)
    }

    /// Calls that arrived at `server`, over all its restarts; 0 for a name never seen.
    pub fn rpc_count(&self, server: &str) -> u64 {
        let board = self.0.board();
        board.server(server).map_or(0, |id| board.incoming(id))
    }

    /// One-way messages that arrived at any server. [`rpc_count`](Self::rpc_count) includes them.
    pub fn one_way_count(&self) -> u64 {
        self.0.counters.one_way()
    }

    /// Calls sent, also those that were lost or reached nobody.
    pub fn total_count(&self) -> u64 {
        self.0.counters.calls()
    }

    /// Bytes of encoded arguments sent and of encoded replies delivered.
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
    /// // A short text takes one byte more than it has, for its length.
    /// assert_eq!(network.total_bytes(), 4 + 5 + 4);
    /// ```
    pub fn total_bytes(&self) -> u64 {
        self.0.counters.bytes()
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

fn switch(mode: &AtomicBool, on: bool, event: TraceEvent) {
    mode.store(on, Ordering::Relaxed);
    let text = if on { "on" } else { "off" };
    record(event, 0, on.into(), format_args!("{text}"));
}

impl Shared {
    /// The routing table, for as long as one look or one change takes.
    pub(crate) fn board(&self) -> MutexGuard<'_, RoutingTable> {
        self.board.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn end(&self, name: &str) -> EndId {
        let id = self.board().end(name);
        id.unwrap_or_else(|| panic!("the network has no end named {name:?}"))
    }

    /// The one-way messages that may still get an answer.
    pub(crate) fn questions(&self) -> MutexGuard<'_, Questions> {
        self.questions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Decides what happens to a call that is sent now.
    pub(crate) fn decide(&self, reachable: bool) -> Fate {
        self.draw(reachable, Fate::decide).unwrap_or(Fate::PROMPT)
    }

    /// Decides what happens to a one-way answer that is sent now.
    pub(crate) fn decide_reply(&self) -> ReplyFate {
        self.draw(true, ReplyFate::decide).unwrap_or(ReplyFate::PROMPT)
    }

    /// Draws a fate under the present conditions; none if they are perfect.
    fn draw<T>(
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
        self.seed_draws();
        let mut draws = self.draws();
        Some(decide(&self.knobs, conditions, draws.as_mut().expect("seeded just now")))
    }

    /// Seeds the draws from the world, unless that was done; the world is asked without the lock.
    fn seed_draws(&self) {
        if labrt::diagnosis::has_branched() {
            *self.draws() = None;
        }
        let seeded = self.draws().is_some();
        if !seeded {
            let seed = labrt::rand::rng().random();
            self.draws().get_or_insert_with(|| Xoshiro256PlusPlus::seed_from_u64(seed));
        }
    }

    fn draws(&self) -> MutexGuard<'_, Option<Xoshiro256PlusPlus>> {
        self.draws.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CutOff {
    fn len(&self) -> u64 {
        self.0.len() as u64
    }

    /// Fails the calls.
    fn wake(self) {
        for caller in self.0 {
            caller.set(None);
        }
    }
}

impl Replaced {
    /// Records the change, fails the calls that it cut off, and lets go of the old instance.
    fn settle(self, event: TraceEvent, name: &str) {
        let calls = self.cut_off.len();
        let text = format_args!("{name}, cutting off {calls} calls");
        record(event, self.server.0, calls, text);
        self.cut_off.wake();
        drop(self.old);
    }
}
