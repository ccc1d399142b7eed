//! Turns the problems that the simulation detects into failures and notes.

use std::panic::Location;
use std::time::Duration;

use protocol::Warning;

use super::SimCore;
use super::busy::MAX_BUSY_STEPS;
use super::deadlock::{self, LONG_WAIT_NS};
use super::locks::LockHold;
use super::task::{Slot, Status, Task, WaitFor};
use crate::os::{Frames, source_paths};
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::waits::{self, deadlock_text, describe_waits, explained, has_culprit};
use crate::world::EndReason;

/// Explains why a thread that already holds a read lock can block when it takes the same read lock
/// again.
const WRITER_WAITS_HINT: &str =
    "while a writer is waiting for a read-write lock, no thread can take a new read lock";

impl SimCore {
    /// Creates a failure whose details describe the threads that may have caused it.
    #[track_caller]
    pub(super) fn failure_with_waits(&self, kind: VerdictKind, message: String) -> RuntimeFailure {
        let now = Duration::from_nanos(self.now);
        let threads = [self.snapshot(None).resolve()];
        let has_culprit = has_culprit(&threads, now);
        if has_culprit {
            self.clues.dismiss();
        }
        let (message, details) = explained(message, &threads, now);
        let mut failure = RuntimeFailure::new(kind, message).with_details(details);
        failure.key = failure.key.with(has_culprit);
        failure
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
        let threads = [self.snapshot(None).resolve()];
        let mut failure = waits::standstill_deadlock(&threads).unwrap_or_else(|| {
            // List the idle threads too, because one of them should have been woken.
            let details = waits::told(&threads, Duration::from_nanos(self.now));
            self.failure_with_waits(VerdictKind::Deadlock, message).with_details(details)
        });
        failure.has_stopped_clock = true;
        failure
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
                let message = format!("{} waits for a lock that it already holds", task.label());
                let mut details = vec![format!("the thread took the lock at {}", line(own_hold))];
                details.extend(lock.is_shared().then(|| WRITER_WAITS_HINT.to_owned()));
                let verdict = deadlock_failure(task, message).with_details(details);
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
        let cycle_tasks = || cycle.iter().filter_map(|task| self.tasks.get_if_alive(*task));
        let threads = self.snapshot_of(cycle_tasks()).unresolved();
        let mut failure = deadlock_text::cycle(&threads.iter().collect::<Vec<_>>());
        let awaits_blocked_read_lock = |task: &Task| {
            let Status::Blocked(WaitFor::Lock(lock)) = task.status else { return false };
            self.locks.get(lock).blocks_new_readers()
        };
        if cycle_tasks().any(awaits_blocked_read_lock) {
            failure.details.push(WRITER_WAITS_HINT.to_owned());
        }
        Some(failure.with_hidden_backtrace(&Frames::capture()))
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
        let mut threads = self.snapshot(None).resolve();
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
    let message = format!("{} waits for a lock that will never be released", blocked_task.label());
    let detail =
        format!("another thread took the lock at {}, and exited without releasing it", line(hold));
    deadlock_failure(blocked_task, message).with_details(vec![detail])
}

/// Returns the line on which a lock was taken, as `file:line`.
fn line(hold: &LockHold) -> String {
    format!("{}:{}", hold.taken_at.file(), hold.taken_at.line())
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
        None => format!("{fact}. The thread is in a loop that never ends or never sleeps"),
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
