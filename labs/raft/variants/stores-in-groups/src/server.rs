//! Implements the `Raft` trait. This module contains the server's lock and spawns its threads.

use std::sync::{Arc, OnceLock};

use contracts::raft::{Command, Config, Raft, SERVICE, ServerId, Started, Term};
use labrpc::{ClientEnd, Service};
use labrt::sync::{Condvar, Mutex, MutexGuard};
use labrt::thread;
use rand::RngExt;

use crate::stable::PersistentState;
use crate::state::{Signals, State};

/// A Raft server that batches its disk writes. All threads of the server share this value.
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

    /// Spawns a named thread that calls `body` with this server.
    pub(crate) fn spawn(
        self: &Arc<Self>,
        name: &'static str,
        body: impl FnOnce(&Arc<Self>) + Send + 'static,
    ) {
        let server = Arc::clone(self);
        thread::Builder::new().name(name).spawn(move || body(&server));
    }
}

/// Returns whether the servers of this process use PreVote before they start an election.
fn uses_pre_vote() -> bool {
    /// The PreVote setting, which acts like a program flag. It is chosen at random once, and
    /// applies to all servers in the process, also after a restart.
    static USES_PRE_VOTE: OnceLock<bool> = OnceLock::new();
    let random_choice = labrt::rand::rng().random_bool(0.5);
    *USES_PRE_VOTE.get_or_init(|| random_choice)
}

fn signals(server_count: usize) -> Arc<Signals> {
    Arc::new(Signals {
        state_changed: Condvar::new(),
        write_finished: Condvar::new(),
        timer_wakeup: Condvar::new(),
        commit_advanced: Condvar::new(),
        replicator_wakeups: (0..server_count).map(|_: ServerId| Condvar::new()).collect(),
    })
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let signals = signals(peers.len());
        let stable = PersistentState::decode(&persister.load());
        let state = State::new(me, peers.len(), stable, uses_pre_vote(), Arc::clone(&signals));
        let others: Vec<ServerId> = state.others().collect();
        let server = Arc::new(Self { peers, state: Mutex::new(state), signals });
        server.spawn("writer", move |server| server.run_writer(&persister));
        server.spawn("timer", Self::run_timer);
        server.spawn("applier", move |server| server.apply(&apply));
        for peer in others {
            server.spawn("replicator", move |server| server.replicate(peer));
        }
        server
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.lock().start(command)
    }

    /// Returns the term that is on disk, and whether this server is the leader of that term. A
    /// leader always persists its term before it is elected.
    fn state(&self) -> (Term, bool) {
        let state = self.lock();
        (state.on_disk.term, state.is_leader() && state.on_disk.term == state.term())
    }

    fn kill(&self) {
        self.lock().killed = true;
        let Signals {
            state_changed,
            write_finished,
            timer_wakeup,
            commit_advanced,
            replicator_wakeups,
        } = &*self.signals;
        [state_changed, write_finished, timer_wakeup, commit_advanced]
            .into_iter()
            .chain(replicator_wakeups)
            .for_each(Condvar::notify_all);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let (voter, pre_voter) = (Arc::clone(&self), Arc::clone(&self));
        vec![
            Service::new(SERVICE)
                .method("RequestVote", move |args| voter.request_vote(&args))
                .method("PreVote", move |args| pre_voter.pre_vote(&args))
                .method("AppendEntries", move |args| self.append_entries(args)),
        ]
    }
}
