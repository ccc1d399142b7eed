//! The contract's server: one lock, a ticker, an applier, and a thread for each message.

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

/// How long the ticker sleeps between two looks.
const TICK: Duration = Duration::from_millis(10);

/// A server.
#[derive(Debug)]
pub(crate) struct Server {
    state: Mutex<State>,
    /// Something was committed, or the server was killed.
    committed: Condvar,
    peers: Vec<ClientEnd>,
}

impl Server {
    /// Changes the state, and wakes the applier when there is something for it.
    fn with<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        let before = state.commit_index;
        let result = change(&mut state);
        if state.commit_index > before || state.killed {
            self.committed.notify_one();
        }
        result
    }

    fn run_ticker(self: &Arc<Self>) {
        while !self.state.lock().killed {
            for (peer, message) in self.with(|state| state.tick(Instant::now())) {
                let server = Arc::clone(self);
                thread::spawn(move || server.send(peer, &message));
            }
            thread::sleep(TICK);
        }
    }

    /// Sends a message and waits for its answer, which may take seconds.
    fn send(&self, peer: ServerId, message: &Message) {
        match message {
            Message::Ballot(args) => {
                if let Ok(reply) = self.peers[peer].call(REQUEST_VOTE, args) {
                    self.with(|state| state.ballot_answered(peer, args, &reply));
                }
            }
            Message::Append(args) => {
                if let Ok(reply) = self.peers[peer].call(APPEND_ENTRIES, args) {
                    self.with(|state| state.append_answered(peer, args, &reply));
                }
            }
        }
    }

    fn run_applier(&self, apply: &Sender<ApplyMsg>) {
        let mut applied = 0;
        loop {
            let mut state = self.state.lock();
            while state.commit_index == applied && !state.killed {
                state = self.committed.wait(state);
            }
            if state.killed {
                return;
            }
            let commands = state.commands(applied, state.commit_index);
            drop(state);
            for command in commands {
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
        let server = Arc::new(Self { state, committed: Condvar::new(), peers });
        let (ticker, applier) = (Arc::clone(&server), Arc::clone(&server));
        thread::Builder::new().name("ticker").spawn(move || ticker.run_ticker());
        thread::Builder::new().name("applier").spawn(move || applier.run_applier(&apply));
        server
    }

    fn start(&self, command: Command) -> Option<Started> {
        self.with(|state| state.start(command))
    }

    fn state(&self) -> (Term, bool) {
        let state = self.state.lock();
        (state.term(), state.is_leader())
    }

    fn kill(&self) {
        self.with(|state| state.killed = true);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let voter = Arc::clone(&self);
        vec![
            Service::new(SERVICE)
                .method("RequestVote", move |args| voter.with(|state| state.request_vote(&args)))
                .method("AppendEntries", move |args| self.with(|state| state.append_entries(args))),
        ]
    }
}
