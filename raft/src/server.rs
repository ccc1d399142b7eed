//! Defines the Raft server, starts its threads, and implements the methods that clients and peers
//! call.

use std::sync::Arc;

use contracts::raft::{
    Command, Compacted, Config, Persister, Raft, SERVICE, ServerId, Snapshot, Snapshots, Started,
    Term, Updates,
};
use labrpc::{ClientEnd, Service};
use labrt::sync::Mutex;
use labrt::thread;

use crate::persist::Persistent;
use crate::state::{Signals, State};

/// A Raft server. Its methods come from the traits [`Raft`] and [`Snapshots`]. Create a server with
/// [`Raft::make`] or [`Snapshots::make_with_snapshots`].
// The server's methods acquire its lock themselves, so the caller must not hold the lock.
#[derive(Debug)]
pub struct Server {
    pub(crate) state: Mutex<State>,
    pub(crate) signals: Arc<Signals>,
    pub(crate) peers: Vec<ClientEnd>,
}

impl Server {
    /// Creates a server without starting its threads.
    pub(crate) fn new(state: State, peers: Vec<ClientEnd>) -> Self {
        Self { signals: Arc::clone(&state.signals), state: Mutex::new(state), peers }
    }

    /// Returns the state in which a server starts. The server is a follower, and its persistent
    /// state is loaded from `persister`.
    pub(crate) fn initial_state(me: ServerId, servers: usize, persister: Persister) -> State {
        let others = (0..servers).filter(|id| *id != me).collect();
        State::new(me, others, Persistent::restore(persister))
    }

    /// Spawns a thread named `name`, which calls `body` with this server.
    pub(crate) fn spawn(
        self: &Arc<Self>,
        name: &'static str,
        body: impl FnOnce(&Arc<Self>) + Send + 'static,
    ) {
        let server = Arc::clone(self);
        thread::Builder::new().name(name).spawn(move || body(&server));
    }
}

impl Snapshots for Server {
    fn make_with_snapshots(config: Config<Updates>) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let servers = peers.len();
        assert!(me < servers, "`me` is {me}, but it must be an index of the {servers} `peers`");
        let state = Self::initial_state(me, servers, persister);
        let others = state.others.clone();
        let server = Arc::new(Self::new(state, peers));
        server.spawn("elections", Self::run_elections);
        for peer in others {
            server.spawn("replicator", move |server| server.replicate_to(peer));
        }
        server.spawn("applier", move |server| server.apply_committed(apply));
        server
    }

    fn snapshot(&self, snapshot: Snapshot) {
        self.lock().take_snapshot(snapshot);
    }

    fn inspect(&self) -> Option<Compacted> {
        let state = self.lock();
        let (last_included_index, last_included_term) = state.log().base();
        Some(Compacted {
            last_included_index,
            last_included_term,
            state: state.to_contract_state(),
        })
    }
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        Self::make_with_snapshots(config.into())
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.lock().start(command)
    }

    fn state(&self) -> (Term, bool) {
        let state = self.lock();
        (state.current_term(), state.is_leader())
    }

    fn kill(&self) {
        self.lock().kill();
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let (voter, installer) = (Arc::clone(&self), Arc::clone(&self));
        vec![
            Service::new(SERVICE)
                .method("RequestVote", move |args| voter.lock().request_vote(&args))
                .method("InstallSnapshot", move |args| installer.lock().install_snapshot(args))
                .method("AppendEntries", move |args| self.lock().append_entries(args)),
        ]
    }
}
