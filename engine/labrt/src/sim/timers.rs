//! Stores the timers of a simulation, which wake blocked threads at their deadlines.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use super::task::Waiter;

/// A queue of timers, ordered by deadline. Timers with the same deadline fire in the order in which
/// they were set.
///
/// Each timer belongs to one wait of one thread. If the wait ends early, the timer becomes stale.
/// It stays in the queue, and is skipped when it reaches the front.
#[derive(Default)]
pub(crate) struct Timers {
    heap: BinaryHeap<Timer>,
    sequence: u64,
}

struct Timer {
    deadline: u64,
    sequence: u64,
    waiter: Waiter,
}

impl Timer {
    /// Returns the deadline and the sequence number as one integer, which the processor can compare
    /// without a branch.
    fn key(&self) -> u128 {
        u128::from(self.deadline) << 64 | u128::from(self.sequence)
    }
}

/// The timer that fires first is the greatest, so that it is at the top of the heap.
impl Ord for Timer {
    fn cmp(&self, other: &Self) -> Ordering {
        other.key().cmp(&self.key())
    }
}

impl PartialOrd for Timer {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Timer {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for Timer {}

impl Timers {
    /// Sets a timer for `waiter` at `deadline`, in simulated nanoseconds.
    pub(crate) fn set(&mut self, deadline: u64, waiter: Waiter) {
        self.sequence += 1;
        self.heap.push(Timer { deadline, sequence: self.sequence, waiter });
    }

    /// Returns the earliest deadline in simulated nanoseconds, or `u64::MAX` if there are no
    /// timers.
    #[inline]
    pub(crate) fn next_deadline(&self) -> u64 {
        self.heap.peek().map_or(u64::MAX, |timer| timer.deadline)
    }

    /// Removes the earliest timer and returns its waiter, if its deadline is at or before `now`.
    pub(crate) fn pop_due(&mut self, now: u64) -> Option<Waiter> {
        if self.next_deadline() > now {
            return None;
        }
        self.heap.pop().map(|timer| timer.waiter)
    }

    /// Returns the number of timers, including stale timers.
    pub(crate) fn len(&self) -> usize {
        self.heap.len()
    }

    /// Keeps only the timers for whose waiter `keep` returns `true`.
    pub(crate) fn retain(&mut self, keep: impl Fn(Waiter) -> bool) {
        self.heap.retain(|timer| keep(timer.waiter));
    }

    /// Calls `new_deadline` for the waiter of each timer, and moves the timer if the result is
    /// `Some`.
    pub(crate) fn reschedule(&mut self, new_deadline: impl Fn(Waiter) -> Option<u64>) {
        let move_timer = |timer: Timer| Timer {
            deadline: new_deadline(timer.waiter).unwrap_or(timer.deadline),
            ..timer
        };
        self.heap = self.heap.drain().map(move_timer).collect();
    }

    /// Removes stale timers from the front of the queue, so that the clock never jumps to the
    /// deadline of a stale timer.
    pub(crate) fn skip_stale(&mut self, is_stale: impl Fn(Waiter) -> bool) {
        while let Some(timer) = self.heap.peek() {
            if !is_stale(timer.waiter) {
                return;
            }
            self.heap.pop();
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn waiter(slot: u32) -> Waiter {
        Waiter { slot, wait_id: 0 }
    }

    #[test]
    fn timers_fire_by_deadline_then_in_insertion_order() {
        let mut timers = Timers::default();
        for (deadline, slot) in [(20, 1), (10, 2), (20, 3), (10, 4)] {
            timers.set(deadline, waiter(slot));
        }
        assert_eq!(timers.next_deadline(), 10);
        assert_eq!(timers.pop_due(9), None);
        let order: Vec<u32> =
            std::iter::from_fn(|| timers.pop_due(20)).map(|waiter| waiter.slot).collect();
        assert_eq!(order, [2, 4, 1, 3]);
        assert_eq!(timers.next_deadline(), u64::MAX);
    }

    proptest! {
        #[test]
        fn timer_order_matches_a_stable_sort_by_deadline(
            deadlines in proptest::collection::vec(0_u64..20, 0..100),
        ) {
            let mut timers = Timers::default();
            for (slot, deadline) in (0..).zip(&deadlines) {
                timers.set(*deadline, waiter(slot));
            }
            let mut expected: Vec<(u64, u32)> = deadlines.into_iter().zip(0..).collect();
            expected.sort_by_key(|(deadline, _)| *deadline);
            let expected: Vec<u32> = expected.into_iter().map(|(_, slot)| slot).collect();
            let order =
                std::iter::from_fn(|| timers.pop_due(u64::MAX - 1)).map(|waiter| waiter.slot);
            prop_assert_eq!(order.collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn retain_removes_timers_that_fail_the_predicate() {
        let mut timers = Timers::default();
        (0..10).for_each(|slot| timers.set(u64::from(slot), waiter(slot)));
        timers.retain(|waiter| waiter.slot % 5 == 0);
        assert_eq!(timers.len(), 2);
        assert_eq!((timers.pop_due(9), timers.pop_due(9)), (Some(waiter(0)), Some(waiter(5))));
    }

    #[test]
    fn stale_timers_at_the_front_are_skipped() {
        let mut timers = Timers::default();
        timers.set(10, waiter(1));
        timers.set(30, waiter(2));
        timers.skip_stale(|waiter| waiter.slot == 1);
        assert_eq!(timers.next_deadline(), 30);
    }
}
