//! Turns the problems that the simulation detects into failures and notes.

use std::panic::Location;
use std::time::Duration;

use protocol::Warning;
use protocol::hint::Part;

use super::SimCore;
use super::busy::MAX_BUSY_STEPS;
use super::deadlock::{self, LONG_WAIT_NS};
use super::locks::LockHold;
use super::task::{Slot, Status, Task, WaitFor};
use crate::group::Group;
use crate::os::{Frames, source_paths};
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::waits::{Thread, describe_waits, explained, has_culprit};
use crate::world::EndReason;

/// Explains why a thread that already holds a read lock can block when it takes the same read lock
/// again.
const WRITER_WAITS_HINT: &str =
    "while a writer is waiting for a read-write lock, no thread can take a new read lock";

impl SimCore {
    pub(super) fn describe(&self, task: &Task) -> String {
        deadlock::describe(task, self)
    }

    /// Creates a failure whose details describe what all threads are waiting for, grouped by cause.
    #[track_caller]
    fn failure_with_waits(&self, kind: VerdictKind, message: String) -> RuntimeFailure {
        let now = Duration::from_nanos(self.now);
        let threads = [self.threads(None)];
        let has_culprit = has_culprit(&threads, now);
        if has_culprit {
            self.clues.dismiss();
        }
        let (message, details) = explained(message, &threads, now);
        let mut failure = RuntimeFailure::new(kind, message).with_details(details);
        failure.key = failure.key.with(has_culprit);
        failure
    }

    /// Returns the state of each thread, in order of creation. If `group` is given, only its
    /// members are included.
    ///
    /// Without a group, the threads of crashed servers are omitted, unless one of them holds a lock
    /// that a thread of a running server is waiting for.
    pub(super) fn threads(&self, group: Option<&Group>) -> Vec<Thread> {
        let waits_for_crashed = |task: &Task| {
            let Status::Blocked(WaitFor::Lock(lock)) = task.status else { return false };
            !task.is_crashed && self.has_crashed_holder(lock)
        };
        let include_crashed = group.is_some() || self.live_tasks(None).any(waits_for_crashed);
        let tasks = self.live_tasks(group).filter(|task| include_crashed || !task.is_crashed);
        tasks.map(|task| deadlock::thread_snapshot(task, self)).collect()
    }

    /// Returns whether a thread of a crashed server holds `lock`.
    fn has_crashed_holder(&self, lock: u32) -> bool {
        let holds = self.locks.get(lock).holds().iter();
        holds.filter_map(|hold| self.tasks.get_if_alive(hold.task)).any(|holder| holder.is_crashed)
    }

    /// Returns the live tasks in order of creation. If `group` is given, only its members are
    /// included.
    pub(super) fn live_tasks(&self, group: Option<&Group>) -> impl Iterator<Item = &Task> {
        self.tasks.in_creation_order().into_iter().filter(move |task| {
            group.is_none_or(|group| {
                task.group.as_ref().is_some_and(|task_group| task_group.is_same_group(group))
            })
        })
    }

    #[cold]
    pub(super) fn time_limit_failure(&self) -> RuntimeFailure {
        let limit = self.time_limit as f64 / 1e9;
        let message = format!("the test did not finish within {limit} seconds of simulated time");
        self.failure_with_waits(VerdictKind::TimeLimit, message)
    }

    #[cold]
    pub(super) fn all_blocked_failure(&self) -> RuntimeFailure {
        let subject = match self.tasks.live_count() {
            1 => String::from("the only thread is blocked"),
            _ => String::from("all threads are blocked"),
        };
        let message = format!(
            "{subject} forever, because no running thread or timer is left to end the wait"
        );
        self.failure_with_waits(VerdictKind::Deadlock, message)
    }

    /// Checks whether the running thread, which has just blocked, is deadlocked. Returns a failure
    /// if the thread is part of a cycle of waits, or if it waits for a lock whose holder has
    /// exited.
    #[inline(never)]
    pub(super) fn detect_deadlock(&self) -> Option<RuntimeFailure> {
        let current = self.running_task();
        let task = self.tasks.get(current.slot);
        if let Status::Blocked(WaitFor::Lock(lock)) = task.status {
            let lock = self.locks.get(lock);
            let holds = lock.holds();
            if let Some(own_hold) = holds.iter().find(|hold| hold.task == current) {
                let message = format!(
                    "{} waits for a lock that it already holds. The thread first took the lock at \
                     {}. Release the lock before taking it again",
                    task.label(),
                    own_hold.taken_at
                );
                let hint = lock.is_shared().then(|| WRITER_WAITS_HINT.to_owned());
                let verdict =
                    deadlock_failure(task, message).with_details(hint.into_iter().collect());
                // Show the backtrace. If a helper function takes the lock both times, the two
                // source locations are the same, and only the callers reveal the mistake.
                return Some(verdict.with_backtrace(&Frames::capture()));
            }
            if let Some(leaked_hold) =
                holds.iter().find(|hold| self.tasks.get_if_alive(hold.task).is_none())
            {
                return Some(
                    abandoned_lock_failure(task, leaked_hold)
                        .with_hidden_backtrace(&Frames::capture()),
                );
            }
        }
        let cycle = deadlock::find_cycle(current, &self.tasks, &self.locks)?;
        let cycle_tasks: Vec<_> =
            cycle.iter().filter_map(|task| self.tasks.get_if_alive(*task)).collect();
        let names: Vec<String> = cycle_tasks.iter().map(|task| task.label()).collect();
        let details = cycle_tasks.iter().map(|task| self.describe(task)).collect();
        let waits_for_lock =
            |task: &&Task| matches!(task.status, Status::Blocked(WaitFor::Lock(_)));
        // Blame the order of the locks only if every thread holds a lock and waits for a lock. A
        // deadlock can also occur because a reader of an `RwLock` is queued behind a waiting
        // writer.
        let holds_and_waits = |task: &&Task| task.held_lock_count > 0 && waits_for_lock(task);
        let failure = if let [name] = &names[..] {
            let message = format!("{name} called `join` on itself, so the thread waits forever");
            deadlock_failure(task, message)
        } else {
            let names = names.join(" and ");
            let message =
                format!("{names} wait for each other, so none of these threads can continue");
            let mut failure = deadlock_failure(task, message);
            failure.hint = cycle_tasks.iter().all(holds_and_waits).then(|| {
                Box::new(
                    Part::Locking
                        .advise("the order of the locks, which must be the same in all threads"),
                )
            });
            failure
        };
        Some(failure.with_details(details).with_hidden_backtrace(&Frames::capture()))
    }

    /// Called when the running thread exits. Ends the simulation with a failure if the thread still
    /// holds a lock that other threads are waiting for.
    pub(super) fn check_abandoned_locks(&mut self) {
        let current = self.running_task();
        if self.tasks.get(current.slot).held_lock_count == 0 {
            return;
        }
        std::hint::cold_path();
        let verdict = self.locks.iter().find_map(|lock| {
            let hold = lock.holds().iter().find(|hold| hold.task == current)?;
            Some(abandoned_lock_failure(self.tasks.get(lock.first_waiter()?.slot), hold))
        });
        if let Some(verdict) = verdict {
            self.ending.get_or_insert(EndReason::Verdict(verdict));
        }
    }

    /// Adds a note if the thread in `slot`, which is about to be woken, has waited very long for a
    /// lock. The thread that held the lock for the longest time took the lock at `taken_at`.
    ///
    /// The note does not name the waiting thread, so that one mistake causes only one note.
    pub(super) fn note_long_wait(&mut self, slot: Slot, taken_at: Option<&Location<'_>>) {
        let task = self.tasks.get(slot);
        let is_long = self.now - task.wait_start >= LONG_WAIT_NS && !task.is_crashed;
        if let Some(taken_at) = taken_at.filter(|_| is_long) {
            std::hint::cold_path();
            let message = format!(
                "a thread held the lock that it took at {taken_at}, while another thread waited at \
                 least {} s for this lock. Release the lock before the thread sleeps or blocks",
                LONG_WAIT_NS / 1_000_000_000
            );
            self.add_note(Warning::at(taken_at.to_string(), message));
        }
    }

    /// Finds the locks for which a thread has waited very long, and adds notes about the threads
    /// that hold these locks. Called when the simulation ends, or when `server` crashes.
    pub(super) fn note_long_lock_waits(&mut self, server: Option<&str>) {
        self.exclude_pauses_from_waits();
        let contended_locks: Vec<u32> = self
            .tasks
            .in_creation_order()
            .into_iter()
            .filter(|task| !task.is_crashed && server.is_none_or(|server| task.belongs_to(server)))
            .filter(|task| self.now - task.wait_start >= LONG_WAIT_NS)
            .filter_map(|task| match task.status {
                // Skip a lock of a crashed thread, because the test may have blocked that thread.
                Status::Blocked(WaitFor::Lock(lock)) if !self.has_crashed_holder(lock) => {
                    Some(lock)
                }
                _ => None,
            })
            .collect();
        if contended_locks.is_empty() {
            return;
        }
        let mut threads = self.threads(None);
        threads.retain_mut(|thread| {
            thread.holds.retain(|held| contended_locks.contains(&held.lock));
            let lock = thread.wait.as_ref().and_then(|wait| wait.lock);
            !thread.holds.is_empty() || lock.is_some_and(|lock| contended_locks.contains(&lock))
        });
        for note in describe_waits(&[threads], Duration::from_nanos(self.now)) {
            self.add_note(note);
        }
    }
}

/// Returns the failure for a thread that waits for a lock whose holder has exited.
#[cold]
fn abandoned_lock_failure(blocked_task: &Task, hold: &LockHold) -> RuntimeFailure {
    let message = format!(
        "{} waits for a lock that will never be released. Another thread took the lock at {}, and \
         exited without releasing it",
        blocked_task.label(),
        hold.taken_at
    );
    deadlock_failure(blocked_task, message)
}

#[track_caller]
#[cold]
fn deadlock_failure(blocked_task: &Task, message: String) -> RuntimeFailure {
    RuntimeFailure::new(VerdictKind::Deadlock, message).with_location(blocked_task.location)
}

/// Describes a busy-waiting loop that receives from a closed channel at `location`.
pub(super) fn describe_closed_channel(location: &Location<'_>) -> String {
    format!(
        "a loop keeps receiving from a closed channel at {location}. All senders were dropped, so \
         the receive returns an error immediately. After this error, leave the loop or stop \
         receiving from that channel"
    )
}

/// Returns the failure for a running thread that has taken too many steps without blocking.
/// `closed_at` is the location at which the thread keeps receiving from a closed channel, if any.
#[cold]
pub(super) fn busy_wait_failure(
    label: &str,
    location: &'static Location<'static>,
    closed_at: Option<&'static Location<'static>>,
) -> RuntimeFailure {
    let fact = format!("{label} has run {MAX_BUSY_STEPS} scheduler steps without ever waiting");
    let message = match closed_at {
        Some(closed_at) => format!("{fact}, because {}", describe_closed_channel(closed_at)),
        None => format!(
            "{fact}. Add a sleep to the thread's loop, or wait on a condition variable or a channel"
        ),
    };
    let location = closed_at.unwrap_or(location);
    let verdict =
        RuntimeFailure::new(VerdictKind::BusyWait, message).with_backtrace(&Frames::capture());
    if source_paths::format_call_site(location).is_some() {
        verdict.with_location(location)
    } else {
        verdict
    }
}
