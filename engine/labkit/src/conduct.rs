//! Enforces two rules for the code of a suite: a test must not return before its client threads
//! finish, and a checker must never block.
//!
//! If the suite breaks a rule, the failure blames the suite, because the submission is not
//! responsible for the result. A blocking checker is reported only if the run fails.

use std::collections::BTreeMap;
use std::panic::Location;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use labrt::thread::{self, Builder, JoinHandle};
use labrt::time::Duration;
use labrt::{waits, world};

use crate::bookkeeping::{self, Lock};
use crate::{Failure, Result};

/// Threshold from which a wait counts as long. The delays that the scheduler injects last only
/// milliseconds, so they cannot cause such a wait.
pub(crate) const LONG_WAIT: Duration = Duration::from_secs(1);
/// Polling interval while waiting for a client thread to finish.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Number of events at which even a correct checker may be busy for seconds.
const EVENT_FLOOD_THRESHOLD: u64 = 10_000;

type SourceLocation = &'static Location<'static>;

/// Tracks the client threads and checker calls of a suite during one run, to detect mistakes in the
/// suite. The tracking never causes a thread switch.
#[derive(Debug, Default)]
pub struct Conduct {
    /// The client threads that have not finished, keyed by the order in which they were spawned.
    clients: Lock<BTreeMap<u64, ClientThread>>,
    clients_started: AtomicU64,
    /// The checker calls that are in progress or took a long time, keyed by the sequence number of
    /// the checked event.
    checker_calls: Lock<BTreeMap<u64, Wait>>,
    event_count: AtomicU64,
}

#[derive(Clone, Debug)]
struct ClientThread {
    name: String,
    spawned_at: SourceLocation,
    has_started: bool,
}

/// An interval of simulated time during which the suite's code was blocked at a source location.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    location: SourceLocation,
    since: Duration,
    until: Option<Duration>,
}

impl Wait {
    /// Runs `work`, and records it in `waits` under `key` while it is running. The entry is removed
    /// afterwards, unless `work` took at least `LONG_WAIT`.
    pub(crate) fn track<T>(
        waits: &Lock<BTreeMap<u64, Self>>,
        key: u64,
        location: SourceLocation,
        work: impl FnOnce() -> T,
    ) -> T {
        if world::clock() != labrt::Clock::Sim {
            // Skip the tracking on the real clock, because a busy machine can delay any thread.
            return work();
        }
        let since = world::elapsed();
        waits.lock().insert(key, Self { location, since, until: None });
        let result = work();
        let now = world::elapsed();
        if now.saturating_sub(since) < LONG_WAIT {
            waits.lock().remove(&key);
        } else {
            waits.lock().insert(key, Self { location, since, until: Some(now) });
        }
        result
    }

    /// Returns the source location of the first wait in `waits` that lasted at least `LONG_WAIT`.
    /// An unfinished wait is measured up to `end`, the time at which the run ended.
    fn first_long_location(waits: &Lock<BTreeMap<u64, Self>>, end: Duration) -> Option<String> {
        let is_long =
            |wait: &&Self| wait.until.unwrap_or(end).saturating_sub(wait.since) >= LONG_WAIT;
        waits.try_lock()?.values().find(is_long).map(|wait| wait.location.to_string())
    }
}

impl Conduct {
    /// Spawns a client thread that must finish before the test returns.
    #[track_caller]
    pub(crate) fn spawn_client<T: Send + 'static>(
        self: &Arc<Self>,
        name: String,
        body: impl FnOnce() -> T + Send + 'static,
    ) -> JoinHandle<T> {
        let (conduct, key) = (self.clone(), self.clients_started.fetch_add(1, Ordering::Relaxed));
        let client =
            ClientThread { name: name.clone(), spawned_at: Location::caller(), has_started: false };
        self.clients.lock().insert(key, client);
        Builder::new().name(name).spawn(move || {
            conduct.clients.lock().entry(key).and_modify(|client| client.has_started = true);
            let value = body();
            conduct.clients.lock().remove(&key);
            value
        })
    }

    /// Returns an error if a client thread is still running after the test has returned, because
    /// the checks of that client would be lost.
    ///
    /// A client that has already sent its result to the test may need a few more steps to exit, so
    /// this function waits briefly for such a client.
    pub fn expect_no_clients(&self) -> Result {
        let deadline = world::elapsed() + LONG_WAIT;
        loop {
            let clients: Vec<ClientThread> = self.clients.lock().values().cloned().collect();
            if clients.is_empty() {
                return Ok(());
            }
            let threads = waits::here();
            let is_still_working = |client: &&ClientThread| {
                let is_blocked = threads
                    .iter()
                    .any(|thread| thread.name == client.name && thread.wait.is_some());
                is_blocked || !client.has_started || world::elapsed() >= deadline
            };
            if let Some(ClientThread { name, spawned_at, .. }) =
                clients.iter().find(is_still_working)
            {
                let reason = format!(
                    "the test returned while its client thread `{name}` was still running. Wait \
                     for the thread with `threads::join`. If the thread does not have to finish, \
                     start it with `background` instead"
                );
                return Err(Failure::of_suite(&reason, Some(spawned_at.to_string())));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Runs `checker` on one event, and records whether the call blocks. `location` is where the
    /// suite registered the checker.
    pub(crate) fn check(
        &self,
        location: SourceLocation,
        checker: impl FnOnce() -> Result,
    ) -> Result {
        Wait::track(
            &self.checker_calls,
            self.event_count.fetch_add(1, Ordering::Relaxed),
            location,
            checker,
        )
    }

    /// Returns whether the submission has emitted so many events that it may be to blame for a busy
    /// checker.
    pub fn is_flooded(&self) -> bool {
        self.event_count.load(Ordering::Relaxed) >= EVENT_FLOOD_THRESHOLD
    }

    /// Returns a failure that blames the suite if a `Lock` or a checker blocked the run for a long
    /// time. `end` is the simulated time at which the run ended.
    pub fn stall(&self, end: Duration) -> Option<Failure> {
        let lock_message = "a thread is blocked on a `bookkeeping::Lock` that was not released. Do \
                            not hold such a lock during a call, a sleep or a second `lock`";
        let checker_message = "a checker callback blocked, which also blocks the server that sent \
                               the event. A checker must return immediately";
        [(&bookkeeping::LOCK_WAITS, lock_message), (&self.checker_calls, checker_message)]
            .into_iter()
            .find_map(|(waits, reason)| {
                Some(Failure::of_suite(reason, Some(Wait::first_long_location(waits, end)?)))
            })
    }
}
