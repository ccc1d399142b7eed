//! Decides when to search the threads of a simulation for a deadlock.
//!
//! It is not enough to check whether no thread can run and no timer is set. That almost never
//! happens in a cluster, because other servers keep ticking and the test keeps polling. The runtime
//! therefore searches at three other times:
//!
//! - When a thread blocks on a lock or a `join`. A cycle of such waits is certain to last forever.
//! - Periodically, if threads have been blocked for long. A test cannot notice such a deadlock if
//!   its own call to the server is blocked, because the test checks its deadlines between calls.
//! - When the run fails for another reason. Only this search accepts weaker evidence, because it
//!   cannot turn a pass into a failure.

use std::time::Duration;

use super::SimCore;
use super::locks::{Lock, Slab};
use super::snapshot::Snapshot;
use super::task::{Status, Task, TaskRef, Tasks, WaitFor};
use crate::time::to_nanos;
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::waits::{self, ENDLESS_WAIT, LONG_WAIT};
use crate::world::EndReason;

/// The interval between two periodic checks, in simulated nanoseconds.
const CHECK_INTERVAL_NS: u64 = 2_000_000_000;
/// Each search that finds nothing doubles the interval, up to this number of nanoseconds.
const MAX_CHECK_INTERVAL_NS: u64 = 64_000_000_000;
/// If this many threads wait endlessly for locks, the run is treated as if it had already failed.
/// The threads would otherwise use up the run's memory.
const MAX_ENDLESS_LOCK_WAITS: usize = 2_000;

/// The state of the periodic search.
pub(super) struct DeadlockSearch {
    interval_ns: u64,
    /// Whether a thread has long been waiting for an RPC while it blocks another thread. A guest
    /// simulation reports this to its host.
    pub(super) is_blocked_by_rpc: bool,
}

impl Default for DeadlockSearch {
    fn default() -> Self {
        Self { interval_ns: CHECK_INTERVAL_NS, is_blocked_by_rpc: false }
    }
}

impl SimCore {
    /// Ends the simulation if it has exceeded its time limit or is deadlocked. Otherwise, sets the
    /// time of the next check.
    #[cold]
    pub(super) fn check_periodically(&mut self) {
        let failure = if self.now > self.time_limit {
            Some(self.time_limit_failure())
        } else {
            self.find_lasting_deadlock()
        };
        self.ending = failure.map(EndReason::Verdict);
        let next_search = self.now.saturating_add(self.deadlock_search.interval_ns);
        self.next_check = next_search.min(self.time_limit);
    }

    fn find_lasting_deadlock(&mut self) -> Option<RuntimeFailure> {
        let mut lock_waits = 0;
        let (mut has_chain, mut is_blocked_by_rpc) = (false, false);
        for task in self.tasks.iter() {
            let Some(wait) = self.long_wait(task, ENDLESS_WAIT) else { continue };
            lock_waits += usize::from(matches!(wait, WaitFor::Lock(_) | WaitFor::StdLock));
            let receiver = wait.peer().filter(|_| matches!(wait, WaitFor::Send(_)));
            let blockers = blockers(task.status, &self.locks).chain(receiver);
            for blocker in blockers.filter_map(|blocker| self.tasks.get_if_alive(blocker)) {
                let is_blocked = self.long_wait(blocker, ENDLESS_WAIT).is_some();
                has_chain |= is_blocked;
                is_blocked_by_rpc |= is_blocked && blocker.call.is_some();
            }
        }
        let is_overrun = lock_waits >= MAX_ENDLESS_LOCK_WAITS;
        if !has_chain && !is_overrun {
            return None;
        }
        let search = &mut self.deadlock_search;
        search.interval_ns = MAX_CHECK_INTERVAL_NS.min(2 * search.interval_ns);
        search.is_blocked_by_rpc = is_blocked_by_rpc;
        self.exclude_pauses_from_waits();
        let now = Duration::from_nanos(self.now);
        if is_overrun {
            waits::deadlock(&[self.snapshot(None).resolve()], now)
        } else {
            waits::lasting_cycle(&[self.snapshot(None).unresolved()], now)
        }
    }

    /// Returns the wait of `task` if the wait has no timeout and has lasted at least `min_time`.
    /// The threads of crashed servers are ignored, because the test may have blocked them.
    fn long_wait(&self, task: &Task, min_time: Duration) -> Option<WaitFor> {
        let Status::Blocked(wait) = task.status else { return None };
        let is_long = self.now.saturating_sub(task.wait_start) >= to_nanos(min_time);
        (is_long && !task.has_timeout() && !task.is_crashed).then_some(wait)
    }

    /// Returns a snapshot of the threads at the end of the simulation. The snapshot is empty if the
    /// threads cannot be deadlocked, as in most runs.
    pub(super) fn final_snapshot(&self) -> Snapshot {
        use WaitFor::{Join, Lock, Reply, Send, StdLock};
        let is_suspect = |task: &Task| {
            let wait = self.long_wait(task, LONG_WAIT);
            matches!(wait, Some(Lock(_) | StdLock | Send(_) | Join(_) | Reply(_)))
        };
        if self.tasks.iter().any(is_suspect) { self.snapshot(None) } else { Snapshot::default() }
    }

    /// Replaces the failure with which the simulation has ended, if a deadlock explains it.
    pub(super) fn blame_deadlock(&mut self, threads: &Snapshot) {
        let Some(EndReason::Verdict(failure)) = &mut self.ending else { return };
        if matches!(failure.kind, VerdictKind::TimeLimit | VerdictKind::TooManyThreads)
            && let Some(deadlock) =
                waits::deadlock(&[threads.clone().resolve()], Duration::from_nanos(self.now))
        {
            *failure = deadlock.followed_by(&failure.message);
        }
    }
}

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
