//! Tracks which threads hold each lock in a simulation, and which threads are waiting for it.
//!
//! This state is stored in one table instead of inside the locks, so that a deadlock can be
//! detected as soon as it occurs.
//!
//! A released lock is not handed to a waiter. A woken thread tries again, and another thread may
//! take the lock first, as with the standard library's locks. New readers must wait while a writer
//! is waiting, as in the standard library and in Go.

use std::panic::Location;

use super::policy::Policy;
use super::task::{TaskRef, Waiter};

/// The mode in which a lock is held. Any number of readers can share a lock, or one writer can hold
/// it exclusively.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    Shared,
    Exclusive,
}

/// A record that one thread holds a lock.
#[derive(Clone, Copy)]
pub(crate) struct LockHold {
    pub(crate) task: TaskRef,
    /// The source location at which the lock was taken.
    pub(crate) taken_at: &'static Location<'static>,
    /// The time at which the lock was taken, in simulated nanoseconds.
    pub(crate) since: u64,
}

/// The state of a mutex or a read-write lock.
#[derive(Default)]
pub(crate) struct Lock {
    holds: Vec<LockHold>,
    is_exclusive: bool,
    waiters: Vec<Waiter>,
    /// Whether a waiting thread needs shared (read) access.
    has_waiting_reader: bool,
    /// Whether a waiting thread needs exclusive (write) access.
    has_waiting_writer: bool,
    /// The duration and the source location of the longest hold that the waiters have waited for.
    longest_hold: Option<(u64, &'static Location<'static>)>,
}

impl Lock {
    /// Takes the lock if it is available for this kind of access. Returns `true` on success.
    #[inline]
    pub(crate) fn try_take(&mut self, access: Access, hold: LockHold) -> bool {
        let is_available = match access {
            Access::Exclusive => self.holds.is_empty(),
            Access::Shared => {
                self.holds.is_empty() || !self.is_exclusive && !self.has_waiting_writer
            }
        };
        if is_available {
            self.is_exclusive = access == Access::Exclusive;
            self.holds.push(hold);
        }
        is_available
    }

    /// Returns whether readers hold the lock and a waiting writer prevents new readers from taking
    /// it.
    pub(crate) fn blocks_new_readers(&self) -> bool {
        !self.holds.is_empty() && !self.is_exclusive && self.has_waiting_writer
    }

    /// Releases the lock once for `task`, at the time `now`. A thread can hold a read lock several
    /// times.
    #[inline]
    pub(crate) fn release(&mut self, task: TaskRef, now: u64) {
        let Some(index) = self.holds.iter().position(|hold| hold.task == task) else { return };
        let LockHold { taken_at, since, .. } = self.holds.swap_remove(index);
        let held_ns = now.saturating_sub(since);
        if self.waiters.is_empty() {
            self.longest_hold = None;
        } else if self.longest_hold.is_none_or(|(longest_ns, _)| held_ns > longest_ns) {
            self.longest_hold = Some((held_ns, taken_at));
        }
    }

    /// Returns where the lock was taken for the longest hold that the waiters have waited for. The
    /// latest holder is often not at fault, because it has only waited in the same queue.
    pub(crate) fn longest_hold_location(&self) -> Option<&'static Location<'static>> {
        self.longest_hold.map(|(_, taken_at)| taken_at)
    }

    /// Removes and returns the waiters that may retry the lock. Returns no waiters while the lock
    /// is still held.
    ///
    /// If a reader is waiting, all waiters are returned, because several of them may succeed.
    /// Otherwise, `policy` picks one waiter. Always waking all waiters would take quadratic time.
    #[inline]
    pub(crate) fn take_waiters_to_wake(&mut self, policy: &mut dyn Policy) -> Vec<Waiter> {
        if self.waiters.is_empty() || !self.holds.is_empty() {
            return Vec::new();
        }
        if std::mem::take(&mut self.has_waiting_reader) {
            self.has_waiting_writer = false;
            return std::mem::take(&mut self.waiters);
        }
        let index = policy.pick_waiter(&self.waiters);
        let waiter = self.waiters.remove(index);
        self.has_waiting_writer = !self.waiters.is_empty();
        vec![waiter]
    }

    /// Adds `waiter` to the lock's queue. If `is_retry` is true, the thread was woken before but
    /// lost the race for the lock, so it goes to the front.
    #[inline(never)]
    pub(crate) fn enqueue(&mut self, waiter: Waiter, access: Access, is_retry: bool) {
        match access {
            Access::Shared => self.has_waiting_reader = true,
            Access::Exclusive => self.has_waiting_writer = true,
        }
        let index = if is_retry { 0 } else { self.waiters.len() };
        self.waiters.insert(index, waiter);
    }

    /// Returns whether the lock is held for reading rather than for writing.
    pub(crate) fn is_shared(&self) -> bool {
        !self.is_exclusive
    }

    /// Returns the current holders of the lock.
    pub(crate) fn holds(&self) -> &[LockHold] {
        &self.holds
    }

    /// Returns the number of threads that are waiting for the lock.
    pub(crate) fn waiter_count(&self) -> usize {
        self.waiters.len()
    }

    /// Returns the first thread in the lock's queue.
    pub(crate) fn first_waiter(&self) -> Option<Waiter> {
        self.waiters.first().copied()
    }
}

/// A table of values that are addressed by ID. The IDs of removed values are reused, so the table
/// does not grow if a program keeps creating and dropping locks.
#[derive(Default)]
pub(crate) struct Slab<T> {
    entries: Vec<T>,
    free_ids: Vec<u32>,
}

impl<T: Default> Slab<T> {
    /// Adds a default value to the table, and returns its ID.
    pub(crate) fn add(&mut self) -> u32 {
        self.free_ids.pop().unwrap_or_else(|| {
            self.entries.push(T::default());
            self.entries.len() as u32 - 1
        })
    }

    /// Removes and returns the value with this ID. The ID can then be reused.
    pub(crate) fn remove(&mut self, id: u32) -> T {
        self.free_ids.push(id);
        std::mem::take(&mut self.entries[id as usize])
    }

    #[inline]
    pub(crate) fn get(&self, id: u32) -> &T {
        &self.entries[id as usize]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: u32) -> &mut T {
        &mut self.entries[id as usize]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.entries.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::super::policy::fifo::Fifo;
    use super::*;

    fn hold(slot: u32) -> LockHold {
        LockHold { task: TaskRef { slot, ordinal: slot }, taken_at: Location::caller(), since: 0 }
    }

    fn waiter(slot: u32) -> Waiter {
        Waiter { slot, wait_id: 0 }
    }

    #[test]
    fn lock_allows_many_readers_or_one_writer() {
        let mut lock = Lock::default();
        assert!(lock.try_take(Access::Shared, hold(1)));
        assert!(lock.try_take(Access::Shared, hold(2)));
        assert!(!lock.try_take(Access::Exclusive, hold(3)));
        lock.release(hold(1).task, 0);
        assert!(!lock.try_take(Access::Exclusive, hold(3)));
        lock.release(hold(2).task, 0);
        assert!(lock.try_take(Access::Exclusive, hold(3)));
        assert!(!lock.try_take(Access::Shared, hold(1)));
    }

    #[test]
    fn waiting_writer_blocks_new_readers() {
        let mut lock = Lock::default();
        assert!(lock.try_take(Access::Shared, hold(1)));
        lock.enqueue(waiter(2), Access::Exclusive, false);
        assert!(!lock.try_take(Access::Shared, hold(3)));
        lock.enqueue(waiter(3), Access::Shared, false);
        lock.release(hold(1).task, 0);
        assert_eq!(lock.take_waiters_to_wake(&mut Fifo::default()), [waiter(2), waiter(3)]);
        assert!(lock.try_take(Access::Shared, hold(3)), "who comes first");
        assert!(lock.try_take(Access::Shared, hold(1)));
    }

    #[test]
    fn lock_wakes_one_writer_at_a_time_in_fifo_order() {
        let mut lock = Lock::default();
        lock.enqueue(waiter(1), Access::Exclusive, false);
        lock.enqueue(waiter(2), Access::Exclusive, false);
        assert_eq!(lock.take_waiters_to_wake(&mut Fifo::default()), [waiter(1)]);
        lock.enqueue(waiter(1), Access::Exclusive, true);
        assert_eq!(lock.take_waiters_to_wake(&mut Fifo::default()), [waiter(1)]);
        assert_eq!(lock.take_waiters_to_wake(&mut Fifo::default()), [waiter(2)]);
        assert_eq!(lock.take_waiters_to_wake(&mut Fifo::default()), []);
    }

    #[test]
    fn lock_wakes_all_waiters_if_a_reader_is_waiting() {
        let mut lock = Lock::default();
        lock.enqueue(waiter(1), Access::Exclusive, false);
        lock.enqueue(waiter(2), Access::Shared, false);
        assert_eq!(lock.take_waiters_to_wake(&mut Fifo::default()), [waiter(1), waiter(2)]);
    }

    #[test]
    fn slab_reuses_a_freed_index_with_an_empty_value() {
        let mut table = Slab::<Vec<u8>>::default();
        assert_eq!((table.add(), table.add()), (0, 1));
        table.get_mut(0).push(7);
        assert_eq!(table.remove(0), [7]);
        assert_eq!(table.add(), 0);
        assert_eq!(table.get(0).len(), 0);
        assert_eq!(table.add(), 2);
    }
}
