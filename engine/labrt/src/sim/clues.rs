//! The first [`Clue`] of a world, and the one that the runtime finds itself: a thread that sleeps
//! or blocks while others wait for its lock.

use protocol::clue::{Clue, WAITS_WITH_LOCK};

use super::task::{Slot, Status, WaitFor};
use super::{Core, Sim, deadlock};
use crate::os::places;

/// Waits under a lock matter once they have cost others about an election timeout.
const HARMFUL_NS: u64 = 300_000_000;
/// Short waits matter only if they add up to one part in so many of the run.
const HARMFUL_PART: u64 = 5;

#[derive(Default)]
pub(super) struct Clues {
    pub(super) first: Option<Clue>,
    /// Whether there has been one. A guest's host takes it away.
    has_any: bool,
    /// The sum of the waits under a lock that others wanted.
    blocked_ns: u64,
}

impl Clues {
    fn add(&mut self, clue: Clue) {
        if !std::mem::replace(&mut self.has_any, true) {
            self.first = Some(clue);
        }
    }
}

impl Core {
    /// Looks at the holder of `lock`, for which one more thread has begun to wait.
    pub(super) fn check_holder(&mut self, lock: u32) {
        let holder = self.locks.get(lock).holds().first().map(|hold| hold.task);
        if let Some(holder) = holder.filter(|holder| self.tasks.alive(*holder).is_some()) {
            self.check_wait_under_lock(holder.slot, false);
        }
    }

    /// Looks at the wait of a thread that holds a lock. A wait that `ends` now is added to the sum.
    pub(super) fn check_wait_under_lock(&mut self, slot: Slot, ends: bool) {
        use WaitFor::{Condvar, Join, Receive, Reply, Select, Send, Sleep};
        let task = self.tasks.get(slot);
        let is_chosen = matches!(
            task.status,
            Status::Blocked(Sleep | Condvar | Send | Receive | Select | Reply | Join(_))
        );
        if !is_chosen || self.clues.has_any || task.is_crashed {
            return;
        }
        let wanted = self.locks.iter().find_map(|lock| {
            let hold = lock.holds().iter().find(|hold| hold.task.ordinal == task.ordinal)?;
            Some((hold.at, lock.waiting(), self.tasks.get(lock.first_waiting()?.slot).since))
        });
        let Some((taken_at, waiting, wanted_since)) = wanted else { return };
        let blocked_ns = self.now.saturating_sub(task.since.max(wanted_since));
        self.clues.blocked_ns += if ends { blocked_ns } else { 0 };
        let is_often = self.clues.blocked_ns >= HARMFUL_NS.max(self.now / HARMFUL_PART);
        if blocked_ns < HARMFUL_NS && !(ends && is_often) {
            return;
        }
        let thread = deadlock::thread(task, self);
        let place = thread.at.filter(|place| places::is_submissions(place));
        let Some((wait, place)) = thread.wait.zip(place) else { return };
        let others = if waiting == 1 { "thread waits" } else { "threads wait" };
        self.clues.add(Clue::new(
            format!(
                "{} {WAITS_WITH_LOCK} {} at {place}, and {waiting} {others} for that lock",
                thread.name, wait.what
            ),
            format!("the lock that it took at {taken_at}: release it before waiting"),
        ));
    }
}

impl Sim {
    pub(crate) fn add_clue(&self, clue: Clue) {
        self.core.borrow_mut().clues.add(clue);
    }
}
