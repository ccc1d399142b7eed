//! Provides `Slot`, which passes a single value from one thread to another.

use std::fmt;
use std::panic::Location;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::Thread;
use std::time::{Duration, Instant};

use crate::context::{self, Runtime};
use crate::foreign_thread;
use crate::real::pool;
use crate::sim::Sim;
use crate::sim::task::{WaitFor, Waiter};
use crate::thread::Detached;

/// How long a waiting thread spins on the real clock if the value is likely to arrive soon.
const SPIN_DURATION: Duration = Duration::from_micros(30);

/// A container for a single value that one thread waits for, such as the reply to an RPC or the
/// result of a thread.
///
/// Clones refer to the same slot. Only the first value that is set is stored.
///
/// ```
/// use labrt::sync::Slot;
/// use labrt::time::Duration;
///
/// let vote = Slot::new();
/// assert_eq!(vote.wait_timeout(Duration::from_millis(1)), None);
/// let peer = vote.clone();
/// labrt::thread::spawn(move || peer.set("granted"));
/// assert_eq!(vote.wait(), "granted");
/// assert!(!vote.set("refused"));
/// ```
pub struct Slot<T> {
    shared: Arc<Shared<T>>,
}

struct Shared<T> {
    state: Mutex<State<T>>,
    /// Whether a value was set. A spinning thread can read this flag without taking the lock.
    is_set: AtomicBool,
}

struct State<T> {
    value: Option<T>,
    waiting: WaitingThread,
}

enum WaitingThread {
    Nobody,
    /// A lab thread is waiting in the simulation with this ID.
    Sim(u64, Waiter),
    Real(Thread),
}

impl<T> Slot<T> {
    /// Creates an empty slot.
    pub fn new() -> Self {
        let state = State { value: None, waiting: WaitingThread::Nobody };
        let shared = Shared { state: Mutex::new(state), is_set: AtomicBool::new(false) };
        Self { shared: Arc::new(shared) }
    }

    /// Sets the value, and wakes the waiting thread. If a value was already set, drops `value` and
    /// returns `false`. This is not a scheduling point.
    pub fn set(&self, value: T) -> bool {
        let mut state = self.state();
        if self.is_set() {
            return false;
        }
        state.value = Some(value);
        self.shared.is_set.store(true, Ordering::Release);
        let waiting = std::mem::replace(&mut state.waiting, WaitingThread::Nobody);
        drop(state);
        match waiting {
            WaitingThread::Nobody => {}
            WaitingThread::Sim(sim_id, waiter) => match context::runtime() {
                Runtime::Sim(sim) if sim.id() == sim_id => {
                    sim.wake(waiter, 0);
                }
                _ => foreign_thread::panic_on_outside_use("a slot"),
            },
            WaitingThread::Real(thread) => thread.unpark(),
        }
        true
    }

    /// Returns whether a value was set. This is not a scheduling point.
    pub fn is_set(&self) -> bool {
        self.shared.is_set.load(Ordering::Acquire)
    }

    /// Blocks until the value is set, and takes it.
    ///
    /// # Panics
    /// Panics if the value was already taken.
    #[track_caller]
    pub fn wait(&self) -> T {
        self.wait_for(WaitFor::Reply(None), Location::caller())
    }

    /// Like [`wait`](Self::wait), but tells the search for deadlocks that `thread` sets the value.
    #[doc(hidden)]
    #[track_caller]
    pub fn wait_for_thread(&self, thread: Detached) -> T {
        self.wait_for(WaitFor::Reply(thread.0), Location::caller())
    }

    /// Like [`wait`](Self::wait), but blocks for no longer than `timeout`. Returns `None` if no
    /// value is available by then.
    #[track_caller]
    pub fn wait_timeout(&self, timeout: Duration) -> Option<T> {
        if !self.is_set() {
            match context::runtime() {
                Runtime::Sim(sim) => {
                    let ns = u64::try_from(timeout.as_nanos()).unwrap_or(u64::MAX);
                    let deadline = sim.local_now().saturating_add(ns);
                    self.wait_sim(sim, WaitFor::Reply(None), Some(deadline), Location::caller());
                }
                Runtime::Real => self.wait_real(Instant::now().checked_add(timeout)),
            }
        }
        self.state().value.take()
    }

    /// Like [`wait`](Self::wait), but diagnostics show `reason` as the reason for the wait.
    pub(crate) fn wait_for(&self, reason: WaitFor, location: &'static Location<'static>) -> T {
        if !self.is_set() {
            match context::runtime() {
                Runtime::Sim(sim) => self.wait_sim(sim, reason, None, location),
                Runtime::Real => self.wait_real(None),
            }
        }
        self.state().value.take().expect("a slot's value is taken once")
    }

    fn wait_sim(
        &self,
        sim: &Sim,
        reason: WaitFor,
        deadline: Option<u64>,
        location: &'static Location<'static>,
    ) {
        self.state().waiting = WaitingThread::Sim(sim.id(), sim.next_waiter());
        sim.block(reason, 0, deadline, location);
    }

    fn wait_real(&self, deadline: Option<Instant>) {
        if pool::last_worker_was_spinning() && pool::spin_until(SPIN_DURATION, || self.is_set()) {
            return;
        }
        {
            let mut state = self.state();
            if self.is_set() {
                return;
            }
            state.waiting = WaitingThread::Real(std::thread::current());
        }
        while !self.is_set() {
            match deadline.map(|deadline| deadline.saturating_duration_since(Instant::now())) {
                None => std::thread::park(),
                Some(Duration::ZERO) => return,
                Some(remaining) => std::thread::park_timeout(remaining),
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State<T>> {
        self.shared.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> Clone for Slot<T> {
    fn clone(&self) -> Self {
        Self { shared: Arc::clone(&self.shared) }
    }
}

impl<T> Default for Slot<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> fmt::Debug for Slot<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Slot").field("is_set", &self.is_set()).finish_non_exhaustive()
    }
}
