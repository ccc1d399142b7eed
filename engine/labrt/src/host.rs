//! A world that is the host of [guests](crate::guest), each in a process of its own.
//!
//! One of its threads stands for a guest. It [waits](Notify) until there is something for the guest
//! or the guest wants to run, [stands still](stand_still) while the guest does, and lets the time
//! [pass] that this took. All times here are on the clock of that thread's
//! [machine](crate::machine), which so becomes the guest's.
//!
//! ```
//! use labrt::host::{self, Notify};
//! use labrt::time::Duration;
//! use labrt::world::{self, Config};
//!
//! let outcome = world::run(Config::sim(1), || {
//!     let mail = Notify::new();
//!     let for_guest = mail.clone();
//!     let stand_in = labrt::thread::spawn(move || {
//!         for_guest.wait(None);
//!         host::go_last();
//!         // Here a judge sends the mail to the guest's process and reads its answer.
//!         let took = host::stand_still(|| Duration::from_secs(2));
//!         host::pass(took, Duration::ZERO);
//!     });
//!     mail.notify_one();
//!     stand_in.join().unwrap();
//!     world::elapsed()
//! });
//! assert_eq!(outcome.returned().unwrap().as_secs(), 2);
//! ```

use std::ops::Range;
use std::panic::Location;
use std::sync::{Arc, Mutex, PoisonError};

use crate::context::{self, Current};
use crate::os::clocks;
use crate::sim::task::Waiter;
use crate::time::{Duration, nanos};

#[doc(hidden)]
pub use crate::os::debugger::show_to_debugger;

/// Starts a process for guests by `start`, and leaves this thread [without the machine's
/// clocks](crate::guest::forgo_clocks), as guests are: the processor changes from one process to
/// another faster where neither has them.
pub fn start_guests<T>(start: impl FnOnce() -> T) -> T {
    clocks::give_back();
    let started = start();
    // Where it is not possible, nothing is lost but time.
    let _ = clocks::take_away();
    started
}

/// Prepares the heap, and stacks for so many `threads`, in a process that has one thread. Its forks
/// then need no system calls for them.
pub fn prepare_memory(threads: usize) {
    crate::os::memory::grow_heap_in_steps();
    crate::sim::coroutine::prepare_stacks(threads);
}

/// Keeps addresses for the stacks of so many further `threads`, after [`prepare_memory`].
#[doc(hidden)]
pub fn reserve_stacks(threads: usize) {
    crate::sim::coroutine::reserve_stacks(threads);
}

/// Makes the [reserved](reserve_stacks) stacks ready for use, and returns their addresses.
#[doc(hidden)]
pub fn open_reserved_stacks() -> Range<usize> {
    crate::sim::coroutine::open_reserved_stacks()
}

/// Prepares the OS thread of a world after [`prepare_memory`], with a heap of about `bytes`, and
/// at most 3 MiB. The process has one thread again afterwards.
#[doc(hidden)]
pub fn prepare_thread(bytes: usize) {
    crate::os::memory::prepare_thread(bytes);
}

/// Does `work` while nothing else in the world moves and no time passes on its clock. In there the
/// clock, the locks and the sleep of the standard library are the system's, and nothing of labrt's
/// may be called. In the real world it is just done.
pub fn stand_still<T>(work: impl FnOnce() -> T) -> T {
    match context::current() {
        Current::Sim(sim) => sim.stand_still(work),
        Current::Real => work(),
    }
}

/// Lets the time pass that a guest's turn took. Its threads were busy for `worked` of it, and
/// waited for the rest. No point of choice; nothing on the real clock.
pub fn pass(time: Duration, worked: Duration) {
    if let Some(sim) = context::sim_in_task() {
        sim.pass(nanos(time), nanos(worked));
    }
}

/// The moment at which another thread of the world wants to run: now, if one can;
/// none when all wait for each other or for the running one.
pub fn next_event() -> Option<Duration> {
    let sim = context::sim_in_task()?;
    let next = sim.next_event();
    (next != u64::MAX).then(|| Duration::from_nanos(next))
}

/// Lets all others go first that can run at this moment, and those that they wake, and so on. Time
/// passes only by their steps. Of several who wait so, one goes after the other. Nothing on the
/// real clock.
#[track_caller]
pub fn go_last() {
    if let Some(sim) = context::sim_in_task() {
        sim.go_last(Location::caller());
    }
}

/// Wakes one thread of a simulated world. A notification is no point of choice, and is not lost
/// when nobody waits yet. Clones share their state.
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
pub struct Notify(Arc<Mutex<State>>);

#[derive(Debug, Default)]
enum State {
    /// Not notified since the last wait.
    #[default]
    Idle,
    Notified,
    /// Not notified, and this thread waits for it.
    Awaited(Waiter),
}

impl Notify {
    /// One without a notification so far.
    pub fn new() -> Self {
        Self::default()
    }

    /// Wakes who waits, or who will.
    pub fn notify_one(&self) {
        let before = std::mem::replace(&mut *self.state(), State::Notified);
        if let (State::Awaited(waiter), Some(sim)) = (before, context::sim_in_task())
            && sim.wake(waiter, 0)
        {
            *self.state() = State::Idle;
        }
    }

    /// Waits for a notification, or until that moment. One thread does so at a time.
    #[track_caller]
    pub fn wait(&self, until: Option<Duration>) {
        let is_notified = matches!(std::mem::take(&mut *self.state()), State::Notified);
        if is_notified {
            return;
        }
        if let Some(sim) = context::sim_in_task() {
            let awaits = |waiter| *self.state() = State::Awaited(waiter);
            sim.wait_until(until.map(nanos), awaits, Location::caller());
        }
    }

    fn state(&self) -> std::sync::MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
