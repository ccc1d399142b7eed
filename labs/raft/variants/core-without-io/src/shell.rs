//! Executes the actions of `Core`. This module contains the lock, the threads, and all network and
//! storage access.

use std::sync::Arc;

use contracts::raft::{APPEND_ENTRIES, ApplyMsg, Persister, REQUEST_VOTE, ServerId};
use labrpc::ClientEnd;
use labrt::channel::{Receiver, Sender, bounded};
use labrt::sync::{Condvar, Mutex};
use labrt::thread;
use labrt::time::{Duration, Instant};

use crate::core::Core;
use crate::message::{Action, Answer, Event, Request, RpcExchange};

/// The I/O layer around the `Core` of one server.
#[derive(Debug)]
pub(crate) struct Shell {
    /// The state of the running server. `None` after the server is killed.
    live: Mutex<Option<LiveState>>,
    /// Wakes the timer thread when the next deadline moves earlier, or when the server is killed.
    timer_wakeup: Condvar,
    peers: Vec<ClientEnd>,
    started_at: Instant,
}

/// The part of a server's state that is dropped when the server is killed.
#[derive(Debug)]
struct LiveState {
    core: Core,
    persister: Persister,
    applier: Sender<Vec<ApplyMsg>>,
}

impl Shell {
    /// Creates a shell without starting its threads. Also returns the receiver for the batches of
    /// entries to apply.
    pub(crate) fn new(
        core: Core,
        persister: Persister,
        peers: Vec<ClientEnd>,
    ) -> (Arc<Self>, Receiver<Vec<ApplyMsg>>) {
        // The core produces one batch at a time, so a capacity of 1 never blocks the sender.
        let (applier, batches) = bounded(1);
        let live = Mutex::new(Some(LiveState { core, persister, applier }));
        let shell = Self { live, timer_wakeup: Condvar::new(), peers, started_at: Instant::now() };
        (Arc::new(shell), batches)
    }

    /// Returns the time since the server started. The core uses this value as its clock.
    pub(crate) fn now(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// Passes `event` to the core and executes the resulting actions. Returns `None` if the event
    /// has no response, or if the server has been killed.
    pub(crate) fn handle_event(self: &Arc<Self>, event: Event) -> Option<Answer> {
        let mut live = self.live.lock();
        let LiveState { core, persister, applier } = live.as_mut()?;
        let deadline = core.next_deadline();
        let actions = core.step(event, self.now());
        if is_sooner(core.next_deadline(), deadline) {
            self.timer_wakeup.notify_one();
        }
        let mut answer = None;
        for action in actions {
            match action {
                Action::Save(bytes) => persister.save(bytes),
                Action::Send(peer, request) => self.send(peer, request),
                // Ignore the error, which only means that the applier thread has exited.
                Action::Apply(messages) => _ = applier.send(messages),
                Action::Answer(response) => answer = Some(response),
            }
        }
        answer
    }

    /// Sends `request` to `peer` on a new thread, because a call can block for seconds.
    fn send(self: &Arc<Self>, peer: ServerId, request: Request) {
        let shell = Arc::clone(self);
        thread::Builder::new().name("call").spawn(move || {
            let end = &shell.peers[peer];
            let exchange = match request {
                Request::Vote(args) => {
                    let reply = end.call(REQUEST_VOTE, &args).ok();
                    RpcExchange::Vote(args, reply)
                }
                Request::Append(args) => {
                    let reply = end.call(APPEND_ENTRIES, &args).ok();
                    RpcExchange::Append(args, reply)
                }
            };
            shell.handle_event(Event::Answered { from: peer, exchange });
        });
    }

    /// Spawns the timer thread and the applier thread.
    pub(crate) fn spawn_threads(
        self: &Arc<Self>,
        batches: Receiver<Vec<ApplyMsg>>,
        apply: Sender<ApplyMsg>,
    ) {
        let (timer, applier) = (Arc::clone(self), Arc::clone(self));
        thread::Builder::new().name("timer").spawn(move || timer.run_timer());
        thread::Builder::new().name("applier").spawn(move || applier.run_applier(&batches, &apply));
    }

    /// Calls `callback` on the core while holding the lock, without executing any actions. Returns
    /// `None` if the server has been killed.
    pub(crate) fn with_core<T>(&self, callback: impl FnOnce(&mut Core) -> T) -> Option<T> {
        self.live.lock().as_mut().map(|live| callback(&mut live.core))
    }

    /// Drops the core, which makes the timer thread and the applier thread exit.
    pub(crate) fn kill(&self) {
        *self.live.lock() = None;
        self.timer_wakeup.notify_all();
    }

    /// Runs the timer thread, which sends `Event::Tick` to the core at each deadline.
    fn run_timer(self: &Arc<Self>) {
        while self.await_deadline() {
            self.handle_event(Event::Tick);
        }
    }

    /// Blocks until the core's next deadline, which may change during the wait. Returns `false` if
    /// the server has been killed.
    fn await_deadline(&self) -> bool {
        let mut live = self.live.lock();
        while let Some(LiveState { core, .. }) = live.as_ref() {
            let remaining = core.next_deadline().map(|at| at.saturating_sub(self.now()));
            live = match remaining {
                Some(Duration::ZERO) => return true,
                Some(remaining) => self.timer_wakeup.wait_timeout(live, remaining).0,
                None => self.timer_wakeup.wait(live),
            };
        }
        false
    }

    /// Runs the applier thread, which sends committed entries to the state machine. This needs a
    /// separate thread, because the state machine may be slow. The thread exits after the core is
    /// dropped.
    fn run_applier(self: &Arc<Self>, batches: &Receiver<Vec<ApplyMsg>>, apply: &Sender<ApplyMsg>) {
        for batch in batches {
            for message in batch {
                let index = message.index;
                if apply.send(message).is_err() {
                    return;
                }
                self.handle_event(Event::Applied(index));
            }
        }
    }
}

fn is_sooner(deadline: Option<Duration>, previous: Option<Duration>) -> bool {
    deadline.is_some_and(|new_deadline| previous.is_none_or(|previous| new_deadline < previous))
}
