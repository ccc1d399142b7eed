//! The rules for a suite's own code: a test outlives its clients, and a checker never waits.
//!
//! A run in which the suite breaks one is undetermined, since its result is not the submission's.

use std::collections::BTreeMap;
use std::panic::Location;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labrt::thread::{self, Builder, JoinHandle};
use labrt::time::Duration;
use labrt::{waits, world};

use crate::bookkeeping::{self, Lock};
use crate::{Failure, Result};

/// A wait of this length is none of the scheduler's delays, which last milliseconds.
pub(crate) const LONG_WAIT: Duration = Duration::from_secs(1);
/// Time between two looks at a client that is about to end.
const POLL: Duration = Duration::from_millis(10);
/// So many events can keep a sound checker busy for seconds.
const FLOOD: u64 = 10_000;

type Place = &'static Location<'static>;

/// The record of what a suite's own code does in one run. Keeping it is no scheduling point.
#[derive(Debug, Default)]
pub struct Conduct {
    /// The clients that have not ended, by the order of their start.
    clients: Lock<BTreeMap<u64, Client>>,
    clients_started: AtomicU64,
    /// The calls of checkers that are under way or took long, by the number of their event.
    checks: Lock<BTreeMap<u64, Wait>>,
    events: AtomicU64,
}

#[derive(Clone, Debug)]
struct Client {
    name: String,
    at: Place,
    has_begun: bool,
}

/// A stretch of the world's time in which the suite's code at some place did not go on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    at: Place,
    since: Duration,
    until: Option<Duration>,
}

impl Wait {
    /// Does `work`, and notes it in `waits` under `key` meanwhile. The note stays if it took long.
    pub(crate) fn during<T>(
        waits: &Lock<BTreeMap<u64, Self>>,
        key: u64,
        at: Place,
        work: impl FnOnce() -> T,
    ) -> T {
        if world::clock() != labrt::Clock::Sim {
            // On the real clock, a busy machine can hold up any thread.
            return work();
        }
        let since = world::elapsed();
        waits.lock().insert(key, Self { at, since, until: None });
        let done = work();
        let now = world::elapsed();
        if now.saturating_sub(since) < LONG_WAIT {
            waits.lock().remove(&key);
        } else {
            waits.lock().insert(key, Self { at, since, until: Some(now) });
        }
        done
    }

    /// The place of the first long one of `waits`, in a world that has ended at `end`.
    fn first_long(waits: &Lock<BTreeMap<u64, Self>>, end: Duration) -> Option<String> {
        let is_long = |it: &&Self| it.until.unwrap_or(end).saturating_sub(it.since) >= LONG_WAIT;
        waits.try_lock()?.values().find(is_long).map(|wait| wait.at.to_string())
    }
}

impl Conduct {
    /// Starts a thread that must have ended when its test does.
    #[track_caller]
    pub(crate) fn spawn_client<T: Send + 'static>(
        self: &Arc<Self>,
        name: String,
        body: impl FnOnce() -> T + Send + 'static,
    ) -> JoinHandle<T> {
        let (conduct, key) = (self.clone(), self.clients_started.fetch_add(1, Ordering::Relaxed));
        let client = Client { name: name.clone(), at: Location::caller(), has_begun: false };
        self.clients.lock().insert(key, client);
        Builder::new().name(name).spawn(move || {
            conduct.clients.lock().entry(key).and_modify(|client| client.has_begun = true);
            let value = body();
            conduct.clients.lock().remove(&key);
            value
        })
    }

    /// Refuses a test that has returned while a client runs, whose checks would be lost.
    ///
    /// A client that has told the test its result may still need some steps to end. It gets them.
    pub fn expect_no_clients(&self) -> Result {
        let deadline = world::elapsed() + LONG_WAIT;
        loop {
            let clients: Vec<Client> = self.clients.lock().values().cloned().collect();
            if clients.is_empty() {
                return Ok(());
            }
            let threads = waits::here();
            let is_at_work = |client: &&Client| {
                let waits = threads.iter().any(|it| it.name == client.name && it.wait.is_some());
                waits || !client.has_begun || world::elapsed() >= deadline
            };
            if let Some(Client { name, at, .. }) = clients.iter().find(is_at_work) {
                let why = format!(
                    "the test ended while its client `{name}` was running; wait for it with \
                     `threads::join`, or start it with `background` if it need not end"
                );
                return Err(Failure::of_suite(&why, Some(at.to_string())));
            }
            thread::sleep(POLL);
        }
    }

    /// Has the checker that was made `at` this place look at one event.
    pub(crate) fn check(&self, at: Place, checker: impl FnOnce() -> Result) -> Result {
        Wait::during(&self.checks, self.events.fetch_add(1, Ordering::Relaxed), at, checker)
    }

    /// Whether the submission has emitted so many events that a busy checker may be its doing.
    pub fn is_flooded(&self) -> bool {
        self.events.load(Ordering::Relaxed) >= FLOOD
    }

    /// The suite's mistake, if it has held up a run that ended at `end` on the world's clock.
    pub fn stall(&self, end: Duration) -> Option<Failure> {
        let of_lock = "a thread waits for a `bookkeeping::Lock` that is not released; never hold \
                       one across a call, a sleep or a second `lock`";
        let of_checker = "a checker waits, which holds up its server; it must return at once";
        [(&bookkeeping::WAITS, of_lock), (&self.checks, of_checker)].into_iter().find_map(
            |(waits, why)| Some(Failure::of_suite(why, Some(Wait::first_long(waits, end)?))),
        )
    }
}
