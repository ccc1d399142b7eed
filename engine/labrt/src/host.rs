//! Lets a simulation act as the host of [guests](crate::guest), which are simulations in other
//! processes that share its clock.
//!
//! The host has one proxy thread for each guest. The proxy thread [waits](Notify) until the guest
//! has input or needs to run. It [freezes the host](run_frozen) while the guest runs, and then
//! calls [`pass`] to advance the clock by the time that the guest used.
//!
//! All times in this module are on the clock of the proxy thread's [machine](crate::machine). That
//! machine therefore also acts as the guest's machine.
//!
//! ```
//! use labrt::host::{self, Notify};
//! use labrt::time::Duration;
//! use labrt::world::{self, Config};
//!
//! let outcome = world::run(Config::sim(1), || {
//!     let mail = Notify::new();
//!     let for_guest = mail.clone();
//!     let proxy = labrt::thread::spawn(move || {
//!         for_guest.wait(None);
//!         host::go_last();
//!         // At this point, a judge sends the input to the guest and reads the response.
//!         let took = host::run_frozen(|| Duration::from_secs(2));
//!         host::pass(took, Duration::ZERO);
//!     });
//!     mail.notify_one();
//!     proxy.join().unwrap();
//!     world::elapsed()
//! });
//! assert_eq!(outcome.returned().unwrap().as_secs(), 2);
//! ```

use std::panic::Location;
use std::sync::{Arc, Mutex, PoisonError};

use crate::context::{self, Runtime};
use crate::os::clocks;
use crate::sim::task::Waiter;
use crate::time::{Duration, to_nanos};

pub use crate::os::debugger::show_to_debugger;

/// Calls `start` to spawn a process for guest simulations. Afterwards, this thread [cannot read the
/// system's clocks](crate::guest::forgo_clocks), just like a guest. The CPU switches faster between
/// two processes if both have this restriction.
pub fn start_guests<T>(start: impl FnOnce() -> T) -> T {
    clocks::enable_cpu_counter();
    let result = start();
    // Ignore errors, because a failure only makes context switches slower.
    let _ = clocks::disable_direct_access();
    result
}

/// Prepares the heap, and allocates stacks for `threads` lab threads. Call this function once,
/// in a single-threaded process. Forks of the process then need no system calls to set up this
/// memory.
pub fn prepare_memory(threads: usize) {
    crate::os::memory::grow_heap_in_steps();
    crate::os::worker::arena::prepare();
    crate::sim::coroutine::prepare_stacks(threads);
}

/// Reserves address space for the stacks of `threads` additional lab threads. Call this function
/// after [`prepare_memory`].
pub fn reserve_stacks(threads: usize) {
    crate::sim::coroutine::reserve_stacks(threads);
}

/// Preallocates the stack and heap for the OS thread that will run a simulation. Call this function
/// after [`prepare_memory`]. The heap gets about `bytes` bytes. Do not ask for more than 3 MiB. The
/// process is single-threaded again when this function returns.
pub fn prepare_thread(bytes: usize) {
    crate::os::memory::prepare_thread(bytes);
}

/// Runs `work` while the simulation is frozen, so that no other thread runs and no simulated time
/// passes.
///
/// Inside `work`, the standard library's clock, locks and sleep use the operating system. `work`
/// must not call labrt. On the real clock, this function only calls `work`.
pub fn run_frozen<T>(work: impl FnOnce() -> T) -> T {
    match context::runtime() {
        Runtime::Sim(sim) => sim.run_frozen(work),
        Runtime::Real => work(),
    }
}

/// Runs `call`, which makes one blocking system call while the host is [frozen](run_frozen). The
/// system call fails with `EINTR` after at most a few dozen milliseconds, and possibly at once.
///
/// Returns `None` without running `call` if this thread is not running a simulation.
pub fn call_briefly<T>(call: impl FnOnce() -> T) -> Option<T> {
    context::current_sim().map(|sim| sim.slow_call().run(call))
}

/// Advances the clock by `time`, the length of a guest's time slice. `worked` is the part of `time`
/// during which the guest's threads were running and not waiting.
///
/// This is not a scheduling point. In a run on the real clock, this function does nothing.
pub fn pass(time: Duration, worked: Duration) {
    if let Some(sim) = context::sim_in_task() {
        sim.advance_clock(to_nanos(time), to_nanos(worked));
    }
}

/// Returns the next time at which another thread of the simulation can run. This is the current
/// time if a thread is already runnable. Returns `None` outside a simulation, or if all other
/// threads are waiting for each other or for the calling thread.
pub fn next_event() -> Option<Duration> {
    let sim = context::sim_in_task()?;
    let next = sim.next_event_time();
    (next != u64::MAX).then(|| Duration::from_nanos(next))
}

/// Blocks until no other thread is runnable at the current time. Threads that are woken in the
/// meantime also run first. The clock advances only by the steps of those threads.
///
/// If several threads wait in this function, they continue one at a time. In a run on the real
/// clock, this function does nothing.
#[track_caller]
pub fn go_last() {
    if let Some(sim) = context::sim_in_task() {
        sim.wait_until_idle(Location::caller());
    }
}

/// A notification that wakes one thread of a simulation.
///
/// Notifying is not a scheduling point. If no thread is waiting, the notification is stored for the
/// next wait. Clones share their state.
///
/// ```
/// use labrt::host::Notify;
/// use labrt::time::Duration;
/// use labrt::world::{self, Config};
///
/// let outcome = world::run(Config::sim(1), || {
///     let notify = Notify::new();
///     notify.notify_one();
///     notify.wait(Some(Duration::from_secs(5))); // returns at once
///     world::elapsed().as_secs()
/// });
/// assert_eq!(outcome.returned().unwrap(), 0);
/// ```
#[derive(Clone, Debug, Default)]
pub struct Notify(Arc<Mutex<NotifyState>>);

#[derive(Debug, Default)]
enum NotifyState {
    /// No notification has arrived since the last wait.
    #[default]
    Idle,
    Notified,
    /// This thread is waiting for a notification.
    Waiting(Waiter),
}

impl Notify {
    /// Creates a `Notify` with no stored notification.
    pub fn new() -> Self {
        Self::default()
    }

    /// Wakes the waiting thread. If no thread is waiting, the next call to `wait` returns
    /// immediately.
    pub fn notify_one(&self) {
        let previous = std::mem::replace(&mut *self.state(), NotifyState::Notified);
        if let (NotifyState::Waiting(waiter), Some(sim)) = (previous, context::sim_in_task())
            && sim.wake(waiter, 0)
        {
            *self.state() = NotifyState::Idle;
        }
    }

    /// Blocks until a notification arrives or the clock reaches `until`. Only one thread may wait
    /// at a time.
    #[track_caller]
    pub fn wait(&self, until: Option<Duration>) {
        let is_notified = matches!(std::mem::take(&mut *self.state()), NotifyState::Notified);
        if is_notified {
            return;
        }
        if let Some(sim) = context::sim_in_task() {
            let register = |waiter| *self.state() = NotifyState::Waiting(waiter);
            sim.wait_until(until.map(to_nanos), register, Location::caller());
        }
    }

    fn state(&self) -> std::sync::MutexGuard<'_, NotifyState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
