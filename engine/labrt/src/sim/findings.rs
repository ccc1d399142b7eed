//! Problems that the runtime finds, as verdicts and notes.

use std::panic::Location;
use std::time::Duration;

use super::Core;
use super::busy::TOO_MANY_STEPS;
use super::deadlock::{self, LONG_WAIT_NS};
use super::locks::Hold;
use super::task::{Slot, Status, Task, WaitFor};
use crate::group::Group;
use crate::os::{Frames, places};
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::waits::{Thread, explained, told};
use crate::world::Ending;

/// Why somebody who reads may wait to read once more.
const WRITER_WAITS: &str = "while a thread waits to write, none can begin to read";

impl Core {
    pub(super) fn describe(&self, task: &Task) -> String {
        deadlock::describe(task, self)
    }

    /// A verdict that tells what all threads wait for, by cause.
    fn standstill(&self, kind: VerdictKind, message: String) -> RuntimeFailure {
        let now = Duration::from_nanos(self.now);
        let (message, details) = explained(message, &[self.threads(None)], now);
        RuntimeFailure::new(kind, message).with_details(details)
    }

    /// The threads and what each is doing, in order of creation; only those of `group`, if given.
    /// Without a group, those of crashed servers are left out unless they hold up a living one.
    pub(super) fn threads(&self, group: Option<&Group>) -> Vec<Thread> {
        let is_held_up = |task: &Task| {
            let Status::Blocked(WaitFor::Lock(lock)) = task.status else { return false };
            let holds = self.locks.get(lock).holds().iter();
            !task.is_crashed
                && holds.filter_map(|hold| self.tasks.alive(hold.task)).any(|it| it.is_crashed)
        };
        let takes_crashed = group.is_some() || self.members(None).any(is_held_up);
        let tasks = self.members(group).filter(|task| takes_crashed || !task.is_crashed);
        tasks.map(|task| deadlock::thread(task, self)).collect()
    }

    /// The tasks of `group`, or all tasks, in order of creation.
    pub(super) fn members(&self, group: Option<&Group>) -> impl Iterator<Item = &Task> {
        self.tasks.by_age().into_iter().filter(move |task| {
            group.is_none_or(|group| task.group.as_ref().is_some_and(|own| own.is(group)))
        })
    }

    pub(super) fn out_of_time(&self) -> RuntimeFailure {
        let limit = self.limit as f64 / 1e9;
        let message = format!("the test had not ended after {limit} virtual seconds");
        self.standstill(VerdictKind::TimeLimit, message)
    }

    pub(super) fn nothing_can_run(&self) -> RuntimeFailure {
        let who = match self.tasks.live() {
            1 => String::from("the only thread waits"),
            _ => String::from("all threads wait"),
        };
        let message = format!("{who}, and nothing is left that could wake one");
        self.standstill(VerdictKind::Deadlock, message)
    }

    /// A verdict when the running thread, which has just blocked, closes a cycle of waits, or waits
    /// for a lock whose holder has ended.
    pub(super) fn deadlocked(&self) -> Option<RuntimeFailure> {
        let me = self.running();
        let task = self.tasks.get(me.slot);
        let deadlock =
            |message: String| RuntimeFailure::new(VerdictKind::Deadlock, message).at(task.at);
        if let Status::Blocked(WaitFor::Lock(lock)) = task.status {
            let lock = self.locks.get(lock);
            let holds = lock.holds();
            if let Some(own) = holds.iter().find(|hold| hold.task == me) {
                let message = format!(
                    "{} waits for a lock that it already holds, taken at {}",
                    task.label(),
                    own.at
                );
                let why = lock.is_shared().then(|| WRITER_WAITS.to_owned());
                let verdict = deadlock(message).with_details(why.into_iter().collect());
                // Where both places are in a helper that takes the lock, its callers are the news.
                return Some(verdict.on_stack(&Frames::capture()));
            }
            if let Some(lost) = holds.iter().find(|hold| self.tasks.alive(hold.task).is_none()) {
                return Some(abandoned(task, lost).found_on(&Frames::capture()));
            }
        }
        let cycle = deadlock::cycle(me, &self.tasks, &self.locks)?;
        let alive: Vec<_> = cycle.iter().filter_map(|task| self.tasks.alive(*task)).collect();
        let names: Vec<String> = alive.iter().map(|task| task.label()).collect();
        let details = alive.iter().map(|task| self.describe(task)).collect();
        let message = match &names[..] {
            [alone] => format!("{alone} waits for itself to end"),
            _ => format!("{} wait for each other", names.join(" and ")),
        };
        Some(deadlock(message).with_details(details).found_on(&Frames::capture()))
    }

    /// The running thread ends: a verdict when others wait for a lock that it has not let go of.
    pub(super) fn look_for_abandoned_locks(&mut self) {
        let me = self.running();
        if self.tasks.get(me.slot).holds == 0 {
            return;
        }
        let verdict = self.locks.iter().find_map(|lock| {
            let hold = lock.holds().iter().find(|hold| hold.task == me)?;
            Some(abandoned(self.tasks.get(lock.first_waiting()?.slot), hold))
        });
        if let Some(verdict) = verdict {
            self.ending.get_or_insert(Ending::Verdict(verdict));
        }
    }

    /// Notes that a thread, which is about to be woken, has waited very long for a lock.
    pub(super) fn note_long_wait(&mut self, slot: Slot) {
        let task = self.tasks.get(slot);
        let waited = self.now - task.since;
        if waited >= LONG_WAIT_NS && !task.is_crashed {
            let holder = self.tasks.get(self.slot).label();
            self.note(format!(
                "{} waited {:.1} s for a lock at {}, which {holder} was the last to hold",
                task.label(),
                waited as f64 / 1e9,
                task.at
            ));
        }
    }

    /// Notes who holds locks that others have wanted for very long, when the world ends or when
    /// `server` crashes.
    pub(super) fn note_threads_that_wait_long(&mut self, server: Option<&str>) {
        self.discount_pauses();
        let wanted: Vec<u32> = self
            .tasks
            .by_age()
            .into_iter()
            .filter(|task| !task.is_crashed && server.is_none_or(|server| task.is_of(server)))
            .filter(|task| self.now - task.since >= LONG_WAIT_NS)
            .filter_map(|task| match task.status {
                Status::Blocked(WaitFor::Lock(lock)) => Some(lock),
                _ => None,
            })
            .collect();
        if wanted.is_empty() {
            return;
        }
        let mut threads = self.threads(None);
        threads.retain_mut(|thread| {
            thread.holds.retain(|held| wanted.contains(&held.lock));
            let lock = thread.wait.as_ref().and_then(|wait| wait.lock);
            !thread.holds.is_empty() || lock.is_some_and(|lock| wanted.contains(&lock))
        });
        for line in told(&[threads], Duration::from_nanos(self.now)) {
            self.note(line);
        }
    }
}

/// The verdict on a thread that waits for a lock whose holder has ended.
fn abandoned(waiting: &Task, hold: &Hold) -> RuntimeFailure {
    let message = format!(
        "{} waits for a lock whose holder ended without releasing it, taken at {}",
        waiting.label(),
        hold.at
    );
    RuntimeFailure::new(VerdictKind::Deadlock, message).at(waiting.at)
}

/// The verdict on the running thread, which never waits.
#[cold]
pub(super) fn busy_wait(label: &str, at: &'static Location<'static>) -> RuntimeFailure {
    let message = format!(
        "{label} has run {TOO_MANY_STEPS} steps without ever waiting; \
         let it sleep, or wait on a condition variable or a channel"
    );
    let verdict = RuntimeFailure::new(VerdictKind::BusyWait, message).on_stack(&Frames::capture());
    if places::of_call(at).is_some() { verdict.at(at) } else { verdict }
}
