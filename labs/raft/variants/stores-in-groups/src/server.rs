//! The contract's server: its lock and its threads.

use std::sync::{Arc, OnceLock};

use contracts::raft::{Command, Config, Raft, SERVICE, ServerId, Started, Term};
use labrpc::{ClientEnd, Service};
use labrt::sync::{Condvar, Mutex, MutexGuard};
use labrt::thread;
use rand::RngExt;

use crate::stable::Stable;
use crate::state::{Signals, State};

/// A server.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) peers: Vec<ClientEnd>,
    state: Mutex<State>,
    pub(crate) signals: Arc<Signals>,
}

impl Server {
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Starts a thread of this server.
    pub(crate) fn spawn(
        self: &Arc<Self>,
        name: &'static str,
        body: impl FnOnce(&Arc<Self>) + Send + 'static,
    ) {
        let server = Arc::clone(self);
        thread::Builder::new().name(name).spawn(move || body(&server));
    }
}

/// Whether the servers of this run ask before they stand for election.
fn asks_first() -> bool {
    /// A flag of the program, so to say: drawn once, and the same for all servers and all their
    /// lives.
    static ASKS_FIRST: OnceLock<bool> = OnceLock::new();
    let drawn = labrt::rand::rng().random_bool(0.5);
    *ASKS_FIRST.get_or_init(|| drawn)
}

fn signals(servers: usize) -> Arc<Signals> {
    Arc::new(Signals {
        changed: Condvar::new(),
        stored: Condvar::new(),
        timer: Condvar::new(),
        commit: Condvar::new(),
        send: (0..servers).map(|_: ServerId| Condvar::new()).collect(),
    })
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let signals = signals(peers.len());
        let stable = Stable::decode(&persister.load());
        let state = State::new(me, peers.len(), stable, asks_first(), Arc::clone(&signals));
        let others: Vec<ServerId> = state.others().collect();
        let server = Arc::new(Self { peers, state: Mutex::new(state), signals });
        server.spawn("writer", move |server| server.write(&persister));
        server.spawn("timer", Self::keep_time);
        server.spawn("applier", move |server| server.apply(&apply));
        for peer in others {
            server.spawn("replicator", move |server| server.replicate(peer));
        }
        server
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.lock().start(command)
    }

    /// Says what is stored. A leader has stored its term before it was elected.
    fn state(&self) -> (Term, bool) {
        let state = self.lock();
        (state.stored.term, state.leads() && state.stored.term == state.term())
    }

    fn kill(&self) {
        self.lock().killed = true;
        let Signals { changed, stored, timer, commit, send } = &*self.signals;
        [changed, stored, timer, commit].into_iter().chain(send).for_each(Condvar::notify_all);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let (voter, asked) = (Arc::clone(&self), Arc::clone(&self));
        vec![
            Service::new(SERVICE)
                .method("RequestVote", move |args| voter.request_vote(&args))
                .method("PreVote", move |args| asked.pre_vote(&args))
                .method("AppendEntries", move |args| self.append_entries(args)),
        ]
    }
}
