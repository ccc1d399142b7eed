//! Provides a condition variable that works in a simulation and on the real clock.

use std::panic::Location;
use std::sync::{self, PoisonError};

use super::mutex::MutexGuard;
use super::object::ObjectId;
use crate::context::{self, Runtime};
use crate::sim::ObjectKind;
use crate::sim::task::{WaitFor, WakeReason};
use crate::time::{Duration, to_nanos};

/// A condition variable, like [`std::sync::Condvar`].
///
/// On the real clock, a thread can wake up without a notification. Always wait in a loop that
/// checks the condition again.
///
/// ```
/// use std::sync::Arc;
///
/// use labrt::sync::{Condvar, Mutex};
/// use labrt::thread;
///
/// let committed = Arc::new((Mutex::new(0), Condvar::new()));
/// let shared = Arc::clone(&committed);
/// thread::spawn(move || {
///     *shared.0.lock() = 3;
///     shared.1.notify_all();
/// });
/// let mut index = committed.0.lock();
/// while *index < 3 {
///     index = committed.1.wait(index);
/// }
/// ```
#[derive(Debug)]
pub struct Condvar {
    id: ObjectId,
    real: sync::Condvar,
}

impl Condvar {
    /// Creates a condition variable with no waiting threads.
    pub const fn new() -> Self {
        Self { id: ObjectId::new(ObjectKind::Condvar), real: sync::Condvar::new() }
    }

    /// Releases the guard's lock, blocks until a notification arrives, and then takes the lock
    /// again.
    #[track_caller]
    pub fn wait<'a, T>(&self, guard: MutexGuard<'a, T>) -> MutexGuard<'a, T> {
        self.wait_with_timeout(guard, None, Location::caller()).0
    }

    /// Blocks as long as `condition` returns `true` for the protected data.
    #[track_caller]
    pub fn wait_while<'a, T>(
        &self,
        mut guard: MutexGuard<'a, T>,
        mut condition: impl FnMut(&mut T) -> bool,
    ) -> MutexGuard<'a, T> {
        let location = Location::caller();
        while condition(&mut guard) {
            guard = self.wait_with_timeout(guard, None, location).0;
        }
        guard
    }

    /// Like [`wait`](Self::wait), but blocks for no longer than `timeout`. The returned flag is
    /// `true` if the wait timed out.
    ///
    /// ```
    /// use labrt::sync::{Condvar, Mutex};
    /// use labrt::time::Duration;
    /// use labrt::world::{Config, run};
    ///
    /// // A server waits for a command to be applied, but no leader commits it.
    /// let outcome = run(Config::sim(1), || {
    ///     let (applied, changed) = (Mutex::new(0), Condvar::new());
    ///     let (index, timed_out) = changed.wait_timeout(applied.lock(), Duration::from_secs(1));
    ///     (*index, timed_out)
    /// });
    /// assert_eq!(outcome.returned().unwrap(), (0, true));
    /// ```
    #[track_caller]
    pub fn wait_timeout<'a, T>(
        &self,
        guard: MutexGuard<'a, T>,
        timeout: Duration,
    ) -> (MutexGuard<'a, T>, bool) {
        self.wait_with_timeout(guard, Some(timeout), Location::caller())
    }

    fn wait_with_timeout<'a, T>(
        &self,
        mut guard: MutexGuard<'a, T>,
        timeout: Option<Duration>,
        location: &'static Location<'static>,
    ) -> (MutexGuard<'a, T>, bool) {
        let mutex = guard.mutex();
        let Runtime::Sim(sim) = context::runtime() else {
            let (data, timed_out) = self.wait_real(guard.into_std(), timeout);
            return (MutexGuard::from_std(data, mutex, location), timed_out);
        };
        let condvar = self.id.get(sim);
        let deadline = timeout.map(|timeout| sim.local_now().saturating_add(to_nanos(timeout)));
        let waiter = sim.enqueue_condvar(condvar);
        guard.release();
        let timed_out =
            sim.block(WaitFor::Condvar, condvar, deadline, location) == WakeReason::TimedOut;
        if timed_out {
            sim.leave_condvar(condvar, waiter);
        }
        (mutex.lock_at(location), timed_out)
    }

    fn wait_real<'a, T>(
        &self,
        data: sync::MutexGuard<'a, T>,
        timeout: Option<Duration>,
    ) -> (sync::MutexGuard<'a, T>, bool) {
        match timeout {
            None => (self.real.wait(data).unwrap_or_else(PoisonError::into_inner), false),
            Some(timeout) => {
                let (data, result) =
                    self.real.wait_timeout(data, timeout).unwrap_or_else(PoisonError::into_inner);
                (data, result.timed_out())
            }
        }
    }

    /// Wakes one waiting thread. Does nothing if no thread is waiting.
    #[track_caller]
    pub fn notify_one(&self) {
        self.notify(false, Location::caller());
    }

    /// Wakes all threads that are waiting on this condition variable.
    #[track_caller]
    pub fn notify_all(&self) {
        self.notify(true, Location::caller());
    }

    fn notify(&self, wake_all: bool, location: &'static Location<'static>) {
        match context::runtime() {
            Runtime::Sim(sim) => sim.notify(self.id.get(sim), wake_all, location),
            Runtime::Real if wake_all => self.real.notify_all(),
            Runtime::Real => self.real.notify_one(),
        }
    }
}

impl Default for Condvar {
    fn default() -> Self {
        Self::new()
    }
}
