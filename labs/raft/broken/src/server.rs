//! Implements the `Raft` trait, with the server's lock and threads.
//!
//! The sender thread waits until requests are due, and then sends them. Each request gets a
//! separate thread, because a reply may take seconds. The applier thread sends committed entries to
//! the state machine.

use std::sync::Arc;

use contracts::raft::{
    APPEND_ENTRIES, ApplyMsg, Command, Config, Persister, REQUEST_VOTE, Raft, SERVICE, ServerId,
    Started, Term,
};
use labrpc::{ClientEnd, Service};
use labrt::sync::{Condvar, Mutex};
use labrt::thread;
use labrt::time::Instant;

use crate::persistence::{Saved, UnsavedChanges};
use crate::rules::{PAPER_RULES, Rules, SaveTiming};
use crate::state::{Reply, Request, State, StepKind};

/// A Raft server that follows a configurable set of `Rules`.
pub(crate) struct Server {
    pub(crate) rules: &'static Rules,
    pub(crate) state: Mutex<State>,
    /// Wakes the sender thread when a request or an election becomes due earlier than the thread
    /// expects.
    pub(crate) wake_sender: Condvar,
    /// Wakes the applier thread when the commit index changes.
    pub(crate) wake_applier: Condvar,
    pub(crate) peers: Vec<ClientEnd>,
    persister: Persister,
}

impl Server {
    /// Creates a server without spawning its threads.
    pub(crate) fn new(state: State, peers: Vec<ClientEnd>, persister: Persister) -> Self {
        Self {
            rules: state.rules,
            state: Mutex::new(state),
            wake_sender: Condvar::new(),
            wake_applier: Condvar::new(),
            peers,
            persister,
        }
    }

    /// Like [`Raft::make`], but the server follows `rules`.
    pub(crate) fn make_with(rules: &'static Rules, config: Config) -> Arc<Self> {
        let Config { peers, me, persister, apply } = config;
        let others = (0..peers.len()).filter(|id| *id != me);
        let mut state = State::new(rules, me, others, Saved::load(&persister));
        (rules.after_loading)(&mut state);
        let server = Arc::new(Self::new(state, peers, persister));
        server.spawn("sender", Self::run_sender);
        server.spawn("applier", move |server| (rules.apply)(server, &apply));
        (rules.on_created)(&server);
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

    /// Runs `action` while holding the server's lock. Unless a bug in the server's `Rules` prevents
    /// it, all changes are saved before the lock is released. Afterwards, wakes the sender and
    /// applier threads if they have new work.
    pub(crate) fn with_state<T>(&self, action: impl FnOnce(&mut State) -> T) -> T {
        let mut state = self.state.lock();
        (state.step, state.commit_changed) = (StepKind::Local, false);
        let result = action(&mut state);
        match (self.rules.save_timing)(&state) {
            SaveTiming::Now => state.persistent.save(self.rules, &self.persister),
            SaveTiming::Later => {}
            SaveTiming::Never => state.persistent.changed = UnsavedChanges::default(),
        }
        (self.rules.after_step)(&state);
        let killed = state.killed;
        let wake_time = state.sender_wake_time;
        let is_sooner = state
            .next_deadline()
            .is_some_and(|due| wake_time.is_none_or(|wake_time| due < wake_time));
        let commit_changed = state.commit_changed;
        drop(state);
        if killed || is_sooner {
            self.wake_sender.notify_one();
        }
        if killed || commit_changed {
            self.wake_applier.notify_one();
        }
        result
    }

    /// Saves the persistent state if it has changed.
    pub(crate) fn save(&self) {
        self.state.lock().persistent.save(self.rules, &self.persister);
    }

    fn run_sender(self: &Arc<Self>) {
        while !self.state.lock().killed {
            for (peer, request) in self.with_state(State::due_requests) {
                (self.rules.send)(self, peer, request);
            }
            (self.rules.pause)(self);
        }
    }

    /// Sleeps until the next request or election timeout is due, or until the sender thread is
    /// woken.
    pub(crate) fn sleep_until_due(&self) {
        let mut state = self.state.lock();
        let due = state.next_deadline();
        if state.killed || due.is_some_and(|due| due <= Instant::now()) {
            return;
        }
        state.sender_wake_time = due;
        let mut state = match due {
            Some(due) => self.wake_sender.wait_timeout(state, due - Instant::now()).0,
            None => self.wake_sender.wait(state),
        };
        state.sender_wake_time = None;
    }

    /// Sends `request` to `peer`, and waits for the reply. Returns `None` if the call fails.
    pub(crate) fn call(&self, peer: ServerId, request: &Request) -> Option<Reply> {
        let end = &self.peers[peer];
        match request {
            Request::Vote(args) => end.call(REQUEST_VOTE, args).ok().map(Reply::Vote),
            Request::Append(args) => end.call(APPEND_ENTRIES, args).ok().map(Reply::Append),
        }
    }

    /// Sends `request` to `peer`, waits for the reply, and updates the server's state with the
    /// result.
    pub(crate) fn call_and_handle(&self, peer: ServerId, request: &Request) {
        let answer = self.call(peer, request);
        self.with_state(|state| state.end_call(peer, request, answer));
    }

    /// Waits for committed entries that have not been applied yet, and returns them. Returns `None`
    /// once the server has been killed.
    pub(crate) fn await_committed(&self) -> Option<Vec<ApplyMsg>> {
        let mut state = self.state.lock();
        while !state.killed {
            let messages = state.take_committed();
            if !messages.is_empty() {
                return Some(messages);
            }
            state = self.wake_applier.wait(state);
        }
        None
    }
}

impl Raft for Server {
    fn make(config: Config) -> Arc<Self> {
        Self::make_with(&PAPER_RULES, config)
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
                .method("RequestVote", move |args| {
                    voter.with_state(|state| state.request_vote(&args))
                })
                .method("AppendEntries", move |args| {
                    self.with_state(|state| state.append_entries(args))
                }),
        ]
    }
}
