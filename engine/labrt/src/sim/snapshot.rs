//! Takes snapshots of the threads of a simulation.

use std::time::Duration;

use super::SimCore;
use super::task::{Status, Task, TaskRef, WaitFor};
use crate::group::Group;
use crate::os::{Frames, source_paths};
use crate::waits::{Held, STD_LOCK_WAIT, Thread, Wait, WaitKind};

/// The state of threads at one moment. Taking a snapshot is fast, because it does not read the
/// program's debug information.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Snapshot {
    /// Each thread, with its backtrace if the thread waits inside the standard library.
    threads: Vec<(Thread, Option<Box<Frames>>)>,
}

impl Snapshot {
    /// Returns the threads. This can take seconds if a thread waits inside the standard library,
    /// because its backtrace must be resolved.
    pub fn resolve(self) -> Vec<Thread> {
        let resolve_thread = |(mut thread, frames): (Thread, Option<Box<Frames>>)| {
            let Some(frames) = frames else { return thread };
            thread.at = frames.user_location();
            if let Some(wait) = thread.wait.as_mut().filter(|_| frames.is_in_std_lock()) {
                wait.kind = WaitKind::StdLock;
                STD_LOCK_WAIT.clone_into(&mut wait.what);
            }
            thread
        };
        self.threads.into_iter().map(resolve_thread).collect()
    }

    /// Returns the threads, without any details about waits inside the standard library.
    pub(super) fn unresolved(self) -> Vec<Thread> {
        self.threads.into_iter().map(|(thread, _)| thread).collect()
    }
}

impl SimCore {
    /// Returns the state of each thread, in order of creation. If `group` is given, only its
    /// members are included.
    ///
    /// Without a group, the threads of crashed servers are omitted, unless one of them holds a lock
    /// that a thread of a running server is waiting for.
    pub(super) fn snapshot(&self, group: Option<&Group>) -> Snapshot {
        let waits_for_crashed = |task: &Task| {
            let Status::Blocked(WaitFor::Lock(lock)) = task.status else { return false };
            !task.is_crashed && self.has_crashed_holder(lock)
        };
        let include_crashed = group.is_some() || self.tasks.iter().any(waits_for_crashed);
        let is_member = |task: &Task| {
            group
                .is_none_or(|group| task.group.as_ref().is_some_and(|own| own.is_same_group(group)))
        };
        let tasks = self.tasks.in_creation_order().into_iter();
        self.snapshot_of(
            tasks.filter(|task| is_member(task) && (include_crashed || !task.is_crashed)),
        )
    }

    pub(super) fn snapshot_of<'a>(&self, tasks: impl Iterator<Item = &'a Task>) -> Snapshot {
        let futex_waits = self.futexes.by_slot();
        let snapshot_task = |task: &Task| {
            let mut thread = self.thread_state(task);
            let mut frames = task.sleep_backtrace.clone();
            if let (Some(wait), Some(futex)) = (&mut thread.wait, futex_waits.get(&task.slot)) {
                wait.since = wait.since.max(Some(Duration::from_nanos(futex.last_wake)));
                frames = Some(futex.frames.clone());
            }
            (thread, frames)
        };
        Snapshot { threads: tasks.map(snapshot_task).collect() }
    }

    /// Returns whether a thread of a crashed server holds `lock`.
    pub(super) fn has_crashed_holder(&self, lock: u32) -> bool {
        let holds = self.locks.get(lock).holds().iter();
        holds.filter_map(|hold| self.tasks.get_if_alive(hold.task)).any(|holder| holder.is_crashed)
    }

    fn thread_state(&self, task: &Task) -> Thread {
        let wait = match task.status {
            // Report a thread that the scheduling policy has delayed as runnable, because it only
            // waits to be scheduled.
            Status::Blocked(wait) if wait != WaitFor::Delay => Some(wait),
            _ => None,
        };
        let location = match (wait, task.call) {
            (Some(WaitFor::StdLock), _) => None,
            (_, Some(call)) => call.at.map(ToString::to_string),
            _ => source_paths::format_call_site(task.location),
        };
        let is_spawned_by_submission = source_paths::is_submission_code(task.spawned_at.file());
        let is_test_thread = task.ordinal == 0 || task.server_visits > 0;
        Thread {
            id: task.ordinal.into(),
            name: task.label(),
            wait: wait.map(|wait| wait_state(task, wait)),
            at: location,
            holds: self.held_locks(task),
            spawned_at: is_spawned_by_submission.then(|| task.spawned_at.to_string()),
            works_for: task.caller_id.or(is_test_thread.then_some(task.ordinal)),
        }
    }

    fn held_locks(&self, task: &Task) -> Vec<Held> {
        let task_ref = TaskRef { slot: task.slot, ordinal: task.ordinal };
        let held = (0..).zip(self.locks.iter()).filter_map(|(id, lock)| {
            let hold = lock.holds().iter().find(|hold| hold.task == task_ref)?;
            Some(Held { lock: id, at: hold.taken_at.to_string() })
        });
        held.take(task.held_lock_count as usize).collect()
    }
}

fn wait_state(task: &Task, wait: WaitFor) -> Wait {
    let kind = match wait {
        WaitFor::Lock(_) => WaitKind::Lock,
        WaitFor::Join(_) => WaitKind::Join,
        WaitFor::Reply(handler) if handler.is_some() => WaitKind::Rpc,
        _ if task.call.is_some() => WaitKind::Rpc,
        _ if task.has_timeout() => WaitKind::Timed,
        WaitFor::Pause => WaitKind::Timed,
        WaitFor::Send(_) => WaitKind::Send,
        _ => WaitKind::Event,
    };
    Wait {
        what: task.call.map_or(wait.description(), |call| call.awaits).to_owned(),
        kind,
        lock: if let WaitFor::Lock(lock) = wait { Some(lock) } else { None },
        peer: wait.peer().filter(|_| !task.has_timeout()).map(|peer| peer.ordinal.into()),
        rpc: None,
        since: Some(Duration::from_nanos(task.wait_start)),
    }
}
