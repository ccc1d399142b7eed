//! Detects a deadlock as soon as a cycle of waiting threads forms, and describes the state of
//! threads.
//!
//! It is not enough to check whether no thread can run and no timer is set. That almost never
//! happens in a cluster, because other servers keep ticking and the test keeps polling. Whenever a
//! thread blocks, the runtime therefore follows the chain from the lock to its holder, then to the
//! lock that the holder waits for, and so on.

use std::time::Duration;

use super::SimCore;
use super::locks::{Lock, Slab};
use super::task::{Status, Task, TaskRef, Tasks, WaitFor};
use crate::os::source_paths;
use crate::waits::{Held, Thread, Wait};

/// A thread that waits at least this many simulated nanoseconds for a lock is mentioned in the
/// notes of the run.
pub(crate) const LONG_WAIT_NS: u64 = 5_000_000_000;

/// Returns the threads that a thread with this `status` is waiting for. These are the holders of a
/// lock, or the thread that is being joined.
fn blockers(status: Status, locks: &Slab<Lock>) -> impl Iterator<Item = TaskRef> {
    let (holds, joined) = match status {
        Status::Blocked(WaitFor::Lock(lock)) => (locks.get(lock).holds(), None),
        Status::Blocked(WaitFor::Join(task)) => (&[][..], Some(task)),
        _ => (&[][..], None),
    };
    holds.iter().map(|hold| hold.task).chain(joined)
}

/// Searches for a cycle of waiting threads through `start`, which has just blocked. In the returned
/// list, each thread waits for the next thread.
pub(crate) fn find_cycle(
    start: TaskRef,
    tasks: &Tasks,
    locks: &Slab<Lock>,
) -> Option<Vec<TaskRef>> {
    let blockers_of =
        |task| blockers(tasks.get_if_alive(task).map_or(Status::Free, |task| task.status), locks);
    // Usually, `start` waits for threads that do not wait for any other thread.
    if blockers_of(start).all(|blocker| blockers_of(blocker).next().is_none()) {
        return None;
    }
    let mut path = vec![start];
    search_path(start, &mut path, &mut Vec::new(), tasks, locks).then_some(path)
}

fn search_path(
    start: TaskRef,
    path: &mut Vec<TaskRef>,
    visited: &mut Vec<TaskRef>,
    tasks: &Tasks,
    locks: &Slab<Lock>,
) -> bool {
    let Some(last) = path.last().and_then(|task| tasks.get_if_alive(*task)) else {
        return false;
    };
    for next in blockers(last.status, locks) {
        if next == start {
            return true;
        }
        if visited.contains(&next) {
            continue;
        }
        visited.push(next);
        path.push(next);
        if search_path(start, path, visited, tasks, locks) {
            return true;
        }
        path.pop();
    }
    false
}

/// Describes what a thread is waiting for, such as `server 1/ticker waits at server.rs:10:5 for
/// lock 4, which is held by server 1/applier (locked at apply.rs:3:9)`. The lock's ID distinguishes
/// locks that are taken on the same line.
pub(super) fn describe(task: &Task, core: &SimCore) -> String {
    let label = task.label();
    let Status::Blocked(wait) = task.status else {
        return format!("{label} is ready to run, and was last seen at {}", task.location);
    };
    let holders = match wait {
        WaitFor::Lock(lock) => describe_holders(core.locks.get(lock), &core.tasks),
        WaitFor::Join(other) => core
            .tasks
            .get_if_alive(other)
            .map_or(String::new(), |other| format!(" ({})", other.label())),
        _ => String::new(),
    };
    let futex_location =
        (wait == WaitFor::StdLock).then(|| core.futexes.wait_location(core.tasks.waiter(task)));
    let location = futex_location
        .flatten()
        .or_else(|| last_call_location(task))
        .unwrap_or_else(|| task.location.to_string());
    match wait {
        WaitFor::Lock(lock) => {
            let writer_hint = if core.locks.get(lock).blocks_new_readers() {
                ". New readers cannot take a read-write lock while a writer is waiting"
            } else {
                ""
            };
            format!("{label} waits at {location} for lock {lock}{holders}{writer_hint}")
        }
        _ => format!("{label} waits at {location} for {}{holders}", wait.description()),
    }
}

/// Returns a snapshot of a thread's state, including its wait and the locks that it holds.
pub(super) fn thread_snapshot(task: &Task, core: &SimCore) -> Thread {
    let wait = match task.status {
        // Report a thread that the scheduling policy has delayed as runnable, because it only waits
        // to be scheduled.
        Status::Blocked(wait) if wait != WaitFor::Delay => Some(wait),
        _ => None,
    };
    let waiter = core.tasks.waiter(task);
    let location = match (wait, task.call) {
        (Some(WaitFor::StdLock), _) => core.futexes.wait_location(waiter),
        (_, Some(call)) => call.at.map(ToString::to_string),
        _ => last_call_location(task),
    };
    let task_ref = TaskRef { slot: waiter.slot, ordinal: task.ordinal };
    Thread {
        name: task.label(),
        wait: wait.map(|wait| Wait {
            what: task.call.map_or(wait.description(), |call| call.awaits).to_owned(),
            lock: if let WaitFor::Lock(lock) = wait { Some(lock) } else { None },
            since: Some(Duration::from_nanos(task.wait_start)),
        }),
        at: location,
        holds: if task.held_lock_count == 0 {
            Vec::new()
        } else {
            held_locks(task_ref, &core.locks)
        },
    }
}

/// Returns the source location of a thread's last call into labrt.
fn last_call_location(task: &Task) -> Option<String> {
    source_paths::format_call_site(task.location)
        .or_else(|| task.sleep_backtrace.as_ref()?.user_location())
}

/// Returns the locks that a thread holds.
fn held_locks(task: TaskRef, locks: &Slab<Lock>) -> Vec<Held> {
    let to_held_lock = |(lock_id, lock): (usize, &Lock)| {
        let hold = lock.holds().iter().find(|hold| hold.task == task)?;
        Some(Held { lock: lock_id as u32, at: hold.taken_at.to_string() })
    };
    locks.iter().enumerate().filter_map(to_held_lock).collect()
}

fn describe_holders(lock: &Lock, tasks: &Tasks) -> String {
    let names: Vec<String> = lock
        .holds()
        .iter()
        .map(|hold| match tasks.get_if_alive(hold.task) {
            Some(holder) => format!("{} (locked at {})", holder.label(), hold.taken_at),
            None => format!("a thread that has exited (locked at {})", hold.taken_at),
        })
        .collect();
    if names.is_empty() {
        return String::new();
    }
    format!(", which is held by {}", names.join(" and "))
}
