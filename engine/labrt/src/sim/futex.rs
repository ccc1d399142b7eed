//! Simulates the futexes that the standard library's locks use.
//!
//! `std::sync::Mutex`, `Condvar`, `RwLock` and `OnceLock` block on a futex, which is a word of
//! memory that is identified by its address. This module blocks the lab thread instead of the OS
//! thread, so that std's locks work inside a simulation. Addresses are only compared for equality,
//! never by order.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Sim;
use super::task::{Slot, WaitFor, Waiter, WakeReason};
use crate::os::{self, Frames};

/// The threads that are waiting on futexes, in order of arrival.
#[derive(Default)]
pub(crate) struct Futexes {
    waits: Vec<FutexWait>,
}

pub(super) struct FutexWait {
    address: usize,
    /// The value of the futex when the wait started.
    value: u32,
    waiter: Waiter,
    /// The backtrace of the waiting thread.
    pub(super) frames: Box<Frames>,
    /// The time at which the futex last woke another thread, in simulated nanoseconds. For a lock,
    /// this shows that the lock was released in the meantime.
    pub(super) last_wake: u64,
}

impl Futexes {
    /// Returns the waits, keyed by the slot of the waiting thread.
    pub(super) fn by_slot(&self) -> BTreeMap<Slot, &FutexWait> {
        self.waits.iter().map(|wait| (wait.waiter.slot, wait)).collect()
    }

    /// Removes and returns the waiters whose futex value has changed.
    ///
    /// A lab thread that changes a futex also wakes the waiters. A change without a wake-up
    /// therefore comes from an OS thread outside the simulation. For example, such a thread may
    /// have released the lock of stdout. If `should_retry` is true, this function polls for a short
    /// wall-clock time, so that such a thread can release its lock.
    #[cold]
    pub(super) fn take_changed(&mut self, should_retry: bool) -> Vec<Waiter> {
        self.poll_changed(should_retry, || std::thread::sleep(Duration::from_millis(2)))
    }

    /// Returns whether no thread is waiting on a futex.
    pub(super) fn is_empty(&self) -> bool {
        self.waits.is_empty()
    }

    /// Like [`take_changed`](Self::take_changed), but calls `pause` between two attempts.
    fn poll_changed(&mut self, should_retry: bool, pause: impl Fn()) -> Vec<Waiter> {
        const MAX_ATTEMPTS: u32 = 50;
        for attempt in 0..MAX_ATTEMPTS {
            if attempt > 0 {
                pause();
            }
            let has_changed = |wait: &mut FutexWait| os::read_futex(wait.address) != wait.value;
            let waiters: Vec<Waiter> =
                self.waits.extract_if(.., has_changed).map(|wait| wait.waiter).collect();
            if !waiters.is_empty() || !should_retry {
                return waiters;
            }
        }
        Vec::new()
    }
}

impl Sim {
    /// Blocks the running thread on the futex at `address`, whose current value is `value`.
    /// `deadline` is in simulated nanoseconds. Returns `true` if the thread was woken, and `false`
    /// if the wait timed out.
    pub(crate) fn futex_wait(&self, address: usize, value: u32, deadline: Option<u64>) -> bool {
        let waiter = self.next_waiter();
        let frames = Frames::capture();
        let location = {
            let mut core = self.core.borrow_mut();
            // Allocate only while `core` is borrowed. An allocator that reads the clock could
            // otherwise switch threads before this wait is registered.
            let frames = Box::new(frames);
            core.futexes.waits.push(FutexWait { address, value, waiter, frames, last_wake: 0 });
            core.tasks.get(core.current_slot).location
        };
        let wake_reason = self.block(WaitFor::StdLock, 0, deadline, location);
        if wake_reason == WakeReason::TimedOut {
            self.core.borrow_mut().futexes.waits.retain(|wait| wait.waiter != waiter);
        }
        wake_reason != WakeReason::TimedOut
    }

    /// Wakes up to `count` threads that are waiting on the futex at `address`. Returns the number
    /// of woken threads.
    pub(crate) fn futex_wake(&self, address: usize, count: usize) -> usize {
        let mut woken_count = 0;
        while woken_count < count {
            let mut core = self.core.borrow_mut();
            let waits = &mut core.futexes.waits;
            let Some(index) = waits.iter().position(|wait| wait.address == address) else {
                break;
            };
            let waiter = waits.remove(index).waiter;
            drop(core);
            woken_count += usize::from(self.wake(waiter, 0));
        }
        let core = &mut *self.core.borrow_mut();
        for wait in core.futexes.waits.iter_mut().filter(|wait| wait.address == address) {
            wait.last_wake = core.now;
        }
        woken_count
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[test]
    fn polling_finds_a_futex_that_changes_between_two_attempts() {
        let word = AtomicU32::new(2);
        let address = word.as_ptr().expose_provenance();
        let waiter = Waiter { slot: 0, wait_id: 0 };
        let frames = Box::new(Frames::capture());
        let wait = FutexWait { address, value: 2, waiter, frames, last_wake: 0 };
        let mut futexes = Futexes { waits: vec![wait] };
        let release = || word.store(0, Ordering::SeqCst);
        assert_eq!(futexes.poll_changed(false, release), []);
        assert_eq!(futexes.poll_changed(true, release), [waiter]);
    }
}
