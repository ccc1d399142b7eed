//! Implements the `Raft` trait with one lock, a ticker, an applier, and one thread per request.

use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, ApplyMsg, Command, Config, REQUEST_VOTE, Raft, SERVICE, ServerId, Started, Term,
};
use labrpc::{ClientEnd, Service};
use labrt::channel::Sender;
use labrt::sync::{Condvar, Mutex};
use labrt::thread;
use labrt::time::{Duration, Instant};

use crate::state::{Message, State};

/// Time that the ticker thread sleeps between two checks of the timers.
const TICK: Duration = Duration::from_millis(10);

/// A Raft server whose mutable state is protected by a single lock.
#[derive(Debug)]
pub(crate) struct Server {
    state: Mutex<State>,
    /// Wakes the applier thread when the commit index advances or the server is killed.
    applier_wakeup: Condvar,
    peers: Vec<ClientEnd>,
}

impl Server {
    /// Calls `change` under the lock. Wakes the applier thread after a commit or a kill.
    fn with_state<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        let before = state.commit_index;
        let result = change(&mut state);
        if state.commit_index > before || state.killed {
            self.applier_wakeup.notify_one();
        }
        result
    }

    fn run_ticker(self: &Arc<Self>) {
        while !self.state.lock().killed {
            for (peer, message) in self.with_state(|state| state.tick(Instant::now())) {
                let server = Arc::clone(self);
                thread::spawn(move || server.send(peer, &message));
            }
            thread::sleep(TICK);
        }
    }

    /// Sends `message` to `peer` and handles the reply. The call can block for seconds.
    fn send(&self, peer: ServerId, message: &Message) {
        match message {
            Message::RequestVote(args) => {
                if let Ok(reply) = self.peers[peer].call(REQUEST_VOTE, args) {
                    self.with_state(|state| state.handle_vote_reply(peer, args, &reply));
                }
            }
            Message::AppendEntries(args) => {
                if let Ok(reply) = self.peers[peer].call(APPEND_ENTRIES, args) {
                    self.with_state(|state| state.handle_append_reply(peer, args, &reply));
                }
            }
        }
    }

    fn run_applier(&self, apply: &Sender<ApplyMsg>) {
        let mut applied = 0;
        loop {
            let mut state = self.state.lock();
            while state.commit_index == applied && !state.killed {
                state = self.applier_wakeup.wait(state);
            }
            if state.killed {
                return;
            }
            let batch = state.commands_between(applied, state.commit_index);
            drop(state);
            for command in batch {
                applied += 1;
                if apply.send(ApplyMsg { index: applied, command }).is_err() {
                    return;
                }
            }
        }
    }
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let state = Mutex::new(State::new(me, peers.len(), persister));
        let server = Arc::new(Self { state, applier_wakeup: Condvar::new(), peers });
        let (ticker, applier) = (Arc::clone(&server), Arc::clone(&server));
        thread::Builder::new().name("ticker").spawn(move || ticker.run_ticker());
        thread::Builder::new().name("applier").spawn(move || applier.run_applier(&apply));
        server
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.with_state(|state| state.start(command))
    }

    fn state(&self) -> (Term, bool) {
        let state = self.state.lock();
        (state.term(), state.is_leader())
    }

    fn kill(&self) {
        self.with_state(|state| state.killed = true);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let voter = Arc::clone(&self);
        vec![
            Service::new(SERVICE)
                .method("RequestVote", move |args| {
                    voter.with_state(|state| state.request_vote(&args))
                })
                .method("AppendEntries", move |args| {
                    self.with_state(|state| state.append_entries(args))
                }),
        ]
    }
}
