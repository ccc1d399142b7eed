//! The lock, the threads, and the contract.
//!
//! One thread waits until something is due and sends it. Each request has a thread of its own,
//! since an answer may take seconds. Another thread hands over what is committed.

use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, ApplyMsg, Command, Config, Persister, REQUEST_VOTE, Raft, SERVICE, ServerId,
    Started, Term,
};
use labrpc::{ClientEnd, Service};
use labrt::sync::{Condvar, Mutex};
use labrt::thread;
use labrt::time::Instant;

use crate::rules::{PAPER, Rules, Saving};
use crate::saved::{Changed, Saved};
use crate::state::{Answer, Request, State, Step};

/// A server.
pub(crate) struct Server {
    pub(crate) rules: &'static Rules,
    pub(crate) state: Mutex<State>,
    /// Something is due sooner than it was.
    pub(crate) sooner: Condvar,
    /// Something was committed.
    pub(crate) committed: Condvar,
    pub(crate) peers: Vec<ClientEnd>,
    persister: Persister,
}

impl Server {
    /// A server without threads.
    pub(crate) fn new(state: State, peers: Vec<ClientEnd>, persister: Persister) -> Self {
        Self {
            rules: state.rules,
            state: Mutex::new(state),
            sooner: Condvar::new(),
            committed: Condvar::new(),
            peers,
            persister,
        }
    }

    /// [`Raft::make`], for a server that follows `rules`.
    pub(crate) fn make_with(rules: &'static Rules, config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let others = (0..peers.len()).filter(|id| *id != me);
        let mut state = State::new(rules, me, others, Saved::load(&persister));
        (rules.after_loading)(&mut state);
        let server = Arc::new(Self::new(state, peers, persister));
        server.spawn("sender", Self::send_what_is_due);
        server.spawn("applier", move |server| (rules.apply)(server, &apply));
        (rules.made)(&server);
        server
    }

    pub(crate) fn spawn(
        self: &Arc<Self>,
        name: &'static str,
        body: impl FnOnce(&Arc<Self>) + Send + 'static,
    ) {
        let server = Arc::clone(self);
        thread::Builder::new().name(name).spawn(move || body(&server));
    }

    /// Takes the lock for `action`. What happens there is saved before anybody hears of it, and
    /// wakes whom it concerns.
    pub(crate) fn enter<T>(&self, action: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        (state.step, state.commits) = (Step::Own, false);
        let result = action(&mut state);
        match (self.rules.saves)(&state) {
            Saving::Now => state.saved.save(self.rules, &self.persister),
            Saving::Later => {}
            Saving::Never => state.saved.changed = Changed::default(),
        }
        (self.rules.shares)(&state);
        let killed = state.killed;
        let until = state.sleeps_until;
        let is_sooner = state.next_due().is_some_and(|due| until.is_none_or(|until| due < until));
        let commits = state.commits;
        drop(state);
        if killed || is_sooner {
            self.sooner.notify_one();
        }
        if killed || commits {
            self.committed.notify_one();
        }
        result
    }

    /// Saves what has changed.
    pub(crate) fn save(&self) {
        self.state.lock().saved.save(self.rules, &self.persister);
    }

    fn send_what_is_due(self: &Arc<Self>) {
        while !self.state.lock().killed {
            for (peer, request) in self.enter(State::due) {
                (self.rules.send)(self, peer, request);
            }
            (self.rules.pause)(self);
        }
    }

    /// Sleeps until something is due.
    pub(crate) fn pause(&self) {
        let mut state = self.state.lock();
        let due = state.next_due();
        if state.killed || due.is_some_and(|due| due <= Instant::now()) {
            return;
        }
        state.sleeps_until = due;
        let mut state = match due {
            Some(due) => self.sooner.wait_timeout(state, due - Instant::now()).0,
            None => self.sooner.wait(state),
        };
        state.sleeps_until = None;
    }

    /// Sends a request and waits for the answer; `None` when none came.
    pub(crate) fn call(&self, peer: ServerId, request: &Request) -> Option<Answer> {
        let end = &self.peers[peer];
        match request {
            Request::Vote(args) => end.call(REQUEST_VOTE, args).ok().map(Answer::Vote),
            Request::Append(args) => end.call(APPEND_ENTRIES, args).ok().map(Answer::Append),
        }
    }

    /// Sends a request and handles the answer.
    pub(crate) fn exchange(&self, peer: ServerId, request: &Request) {
        let answer = self.call(peer, request);
        self.enter(|state| state.end_call(peer, request, answer));
    }

    /// Waits for committed entries that were not applied; `None` once the server was killed.
    pub(crate) fn await_committed(&self) -> Option<Vec<ApplyMsg>> {
        let mut state = self.state.lock();
        while !state.killed {
            let messages = state.take_committed();
            if !messages.is_empty() {
                return Some(messages);
            }
            state = self.committed.wait(state);
        }
        None
    }
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        Self::make_with(&PAPER, config)
    }

    fn start(&self, command: Command) -> Option<Started> {
        (self.rules.start)(self, command)
    }

    fn state(&self) -> (Term, bool) {
        (self.rules.state)(self)
    }

    fn kill(&self) {
        (self.rules.kill)(self);
    }

    fn services(self: Arc<Self>) -> Vec<Service> {
        let voter = Arc::clone(&self);
        vec![
            Service::new(SERVICE)
                .method("RequestVote", move |args| voter.enter(|state| state.request_vote(&args)))
                .method("AppendEntries", move |args| self.enter(|s| s.append_entries(args))),
        ]
    }
}
