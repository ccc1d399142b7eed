//! Stores the first [`Clue`] of a simulation. A clue is a mistake that may explain a later failure.
//!
//! This module also detects one such mistake, which is a thread that sleeps or blocks while other
//! threads wait for its lock.

use std::cell::Cell;

use protocol::clue::{Clue, WAITS_WITH_LOCK};
use protocol::hint::Part;

use super::task::{Slot, Status, WaitFor};
use super::{Sim, SimCore};
use crate::os::source_paths;

/// A thread that blocks while it holds a lock is reported once it has delayed other threads for
/// this many nanoseconds. This is about one election timeout.
const HARMFUL_WAIT_NS: u64 = 300_000_000;
/// Short waits while holding a lock are reported only if their total is at least the elapsed time
/// divided by this number.
const HARMFUL_TIME_DIVISOR: u64 = 5;

#[derive(Default)]
pub(super) struct Clues {
    first: Option<Clue>,
    /// Whether a failure already specifies its cause, so that a clue would only distract from it.
    is_dismissed: Cell<bool>,
    /// Whether a clue was ever recorded. This stays `true` after the clue has been taken out of
    /// `first`.
    has_clue: bool,
    /// Total time that threads have blocked while holding a lock that other threads were waiting
    /// for.
    blocked_ns: u64,
}

impl Clues {
    /// Removes and returns the first clue. Returns `None` if the clues were dismissed.
    pub(super) fn take(&mut self) -> Option<Clue> {
        self.first.take().filter(|_| !self.is_dismissed.get())
    }

    /// Prevents any clue from being added to the run's failure message. This also applies to clues
    /// that are recorded later.
    pub(super) fn dismiss(&self) {
        self.is_dismissed.set(true);
    }

    fn add(&mut self, clue: Clue) {
        if !std::mem::replace(&mut self.has_clue, true) {
            self.first = Some(clue);
        }
    }
}

impl SimCore {
    /// Checks whether the holder of `lock` has been blocked for too long. Called when another
    /// thread starts to wait for the lock.
    pub(super) fn check_lock_holder(&mut self, lock: u32) {
        let holder = self.locks.get(lock).holds().first().map(|hold| hold.task);
        if let Some(holder) = holder.filter(|holder| self.tasks.get_if_alive(*holder).is_some()) {
            self.check_wait_under_lock(holder.slot, false);
        }
    }

    /// Records a clue if the thread in `slot` blocks for too long while it holds a contended lock.
    /// If `is_wait_ending` is true, the duration of the wait is added to the total.
    pub(super) fn check_wait_under_lock(&mut self, slot: Slot, is_wait_ending: bool) {
        use WaitFor::{Condvar, Join, Receive, Reply, Select, Send, Sleep};
        let task = self.tasks.get(slot);
        let is_voluntary_wait = matches!(
            task.status,
            Status::Blocked(Sleep | Condvar | Send(_) | Receive(_) | Select | Reply(_) | Join(_))
        );
        // During stalls, a wait that is normally short can take long.
        let is_excused = task.is_crashed || self.stalls.are_possible(self.now);
        if !is_voluntary_wait || self.clues.has_clue || is_excused {
            return;
        }
        let contended = self.locks.iter().find_map(|lock| {
            let hold = lock.holds().iter().find(|hold| hold.task.ordinal == task.ordinal)?;
            Some((
                hold.taken_at,
                lock.waiter_count(),
                self.tasks.get(lock.first_waiter()?.slot).wait_start,
            ))
        });
        let Some((taken_at, waiter_count, contended_since)) = contended else { return };
        let blocked_ns = self.now.saturating_sub(task.wait_start.max(contended_since));
        self.clues.blocked_ns += if is_wait_ending { blocked_ns } else { 0 };
        let is_total_harmful =
            self.clues.blocked_ns >= HARMFUL_WAIT_NS.max(self.now / HARMFUL_TIME_DIVISOR);
        if blocked_ns < HARMFUL_WAIT_NS && !(is_wait_ending && is_total_harmful) {
            return;
        }
        std::hint::cold_path();
        let Some(thread) = self.snapshot_of(std::iter::once(task)).resolve().pop() else { return };
        let location = thread.at.filter(|location| source_paths::is_submission_code(location));
        let Some((wait, location)) = thread.wait.zip(location) else { return };
        let thread_noun = if waiter_count == 1 { "thread" } else { "threads" };
        let thread_name = thread.name;
        let wait_reason = wait.what;
        self.clues.add(Clue::with_hint(
            format!(
                "{thread_name} {WAITS_WITH_LOCK} {wait_reason} at {location}. This lock blocks \
                 {waiter_count} other {thread_noun}, and was taken at {taken_at}"
            ),
            &Part::Locking.advise("that lock, which the thread must release before it waits"),
        ));
    }
}

impl Sim {
    pub(crate) fn add_clue(&self, clue: Clue) {
        self.core.borrow_mut().clues.add(clue);
    }

    pub(crate) fn dismiss_clues(&self) {
        self.core.borrow().clues.dismiss();
    }
}
