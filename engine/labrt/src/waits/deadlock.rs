//! Finds a deadlock in a snapshot of threads, by following each wait to the thread that ends it.
//!
//! The runtime knows this thread for a lock of labrt, a `join` and an RPC. For a channel, it knows
//! the thread only if a single thread has ever used the other side. A wait with a timeout is never
//! part of a deadlock.

use std::collections::BTreeMap;
use std::iter::successors;
use std::time::Duration;

use super::{LONG_WAIT, Thread, Wait, WaitKind, deadlock_text, server_of, wait_time};
use crate::os::source_paths::is_submission_code;
use crate::verdict::RuntimeFailure;

/// A wait that has lasted this long is assumed to last forever. The time is longer than the 7 s
/// after which an RPC to an unreachable server fails.
pub(crate) const ENDLESS_WAIT: Duration = Duration::from_secs(10);

/// Maximum number of waiting threads that are shown for a lock that is not released.
const MAX_SHOWN_WAITERS: usize = 3;

/// Returns a deadlock that justifies ending a run that has not failed otherwise. Such a deadlock is
/// a cycle that has lasted 10 s.
///
/// No thread of the cycle may be waiting for a message, because a thread that starts later could
/// still send that message.
pub fn lasting_cycle(worlds: &[Vec<Thread>], now: Duration) -> Option<RuntimeFailure> {
    let graph = Graph::new(worlds, now);
    graph.find_cycle(ENDLESS_WAIT, |cycle| !cycle.iter().any(|thread| awaits_event(thread)))
}

/// Returns the deadlock that explains why a run has failed at the time `now`, if there is any.
/// `worlds` contains one list of threads for each simulation or process.
pub fn deadlock(worlds: &[Vec<Thread>], now: Duration) -> Option<RuntimeFailure> {
    let graph = Graph::new(worlds, now);
    // Threads that only wait for each other's messages are idle until a request arrives.
    let cycle =
        graph.find_cycle(LONG_WAIT, |cycle| !cycle.iter().all(|thread| awaits_event(thread)));
    cycle.or_else(|| graph.find_blocked_holder()).or_else(|| graph.find_unreleased_std_lock())
}

/// Returns the deadlock among threads of which none can ever run again, if there is a cycle. The
/// clock stops in this situation, so even the shortest wait lasts forever.
pub fn standstill_deadlock(worlds: &[Vec<Thread>]) -> Option<RuntimeFailure> {
    Graph::new(worlds, Duration::MAX).find_cycle(LONG_WAIT, |_| true)
}

/// The wait-for graph. Each thread is identified by its index in `threads`.
struct Graph<'a> {
    threads: Vec<&'a Thread>,
    /// For each thread, the threads that must continue before the thread's own wait can end.
    blockers: Vec<Vec<usize>>,
    now: Duration,
}

impl<'a> Graph<'a> {
    fn new(worlds: &'a [Vec<Thread>], now: Duration) -> Self {
        let threads_with_worlds = || {
            let worlds = worlds.iter().enumerate();
            worlds.flat_map(|(world, threads)| threads.iter().map(move |thread| (world, thread)))
        };
        let mut indices = BTreeMap::new();
        let mut holders = BTreeMap::<_, Vec<usize>>::new();
        for (index, (world, thread)) in threads_with_worlds().enumerate() {
            indices.insert(thread.id, index);
            for held in &thread.holds {
                holders.entry((world, held.lock)).or_default().push(index);
            }
        }
        let blockers = threads_with_worlds().map(|(world, thread)| match &thread.wait {
            Some(Wait { lock: Some(lock), .. }) => holders.get(&(world, *lock)).cloned(),
            Some(Wait { peer: Some(peer), .. }) => indices.get(peer).map(|index| vec![*index]),
            _ => None,
        });
        let blockers = blockers.map(Option::unwrap_or_default).collect();
        Self { threads: worlds.iter().flatten().collect(), blockers, now }
    }

    fn has_waited(&self, index: usize, time: Duration) -> bool {
        wait_time(self.threads[index], self.now) >= time
    }

    /// Searches depth-first for a cycle that `is_deadlock` accepts, and in which each thread has
    /// waited at least `min_wait`. The search does not recurse, because a lab thread has a small
    /// stack.
    fn find_cycle(
        &self,
        min_wait: Duration,
        is_deadlock: impl Fn(&[&Thread]) -> bool,
    ) -> Option<RuntimeFailure> {
        let indices = 0..self.threads.len();
        let mut is_open: Vec<bool> =
            indices.clone().map(|index| self.has_waited(index, min_wait)).collect();
        for start in indices {
            let mut path = Vec::new();
            if std::mem::take(&mut is_open[start]) {
                path.push((start, self.blockers[start].iter()));
            }
            while let Some((current, blockers)) = path.last_mut() {
                let Some(&next) = blockers.next() else {
                    path.pop();
                    continue;
                };
                if takes_turns_with(self.threads[*current], self.threads[next]) {
                    continue;
                }
                if std::mem::take(&mut is_open[next]) {
                    path.push((next, self.blockers[next].iter()));
                } else if let Some(first) = path.iter().position(|(index, _)| *index == next) {
                    let cycle: Vec<&Thread> =
                        path[first..].iter().map(|(index, _)| self.threads[*index]).collect();
                    if is_deadlock(&cycle) && cycle.iter().any(|thread| is_in_submission(thread)) {
                        return Some(deadlock_text::cycle(&cycle));
                    }
                }
            }
        }
        None
    }

    /// Searches for a thread that holds a lock that others need, and that waits endlessly for a
    /// thread that the runtime does not know. One of the lock's waiters is usually that thread.
    fn find_blocked_holder(&self) -> Option<RuntimeFailure> {
        let mut waiters_by_holder = BTreeMap::<usize, Vec<&Thread>>::new();
        for (index, waiter) in self.threads.iter().enumerate() {
            if kind(waiter) == Some(WaitKind::Lock) && self.has_waited(index, ENDLESS_WAIT) {
                let holders = self.blockers[index].iter();
                for holder in
                    holders.filter(|index| !takes_turns_with(waiter, self.threads[**index]))
                {
                    waiters_by_holder.entry(*holder).or_default().push(waiter);
                }
            }
        }
        waiters_by_holder.into_iter().find_map(|(holder, waiters)| {
            let chain = self.endless_chain(holder)?;
            Some(deadlock_text::blocked_holder(&chain, &longest_by_location(waiters), self.now))
        })
    }

    /// Follows the sends and joins from the thread `start` to a thread that waits for an unknown
    /// thread. Returns these threads if all of them wait endlessly.
    fn endless_chain(&self, start: usize) -> Option<Vec<&'a Thread>> {
        let (mut chain, mut index) = (Vec::new(), start);
        while chain.len() < self.threads.len() && self.has_waited(index, ENDLESS_WAIT) {
            let thread = self.threads[index];
            chain.push(thread);
            match (kind(thread)?, &self.blockers[index][..]) {
                (WaitKind::Send | WaitKind::Join, [next]) => index = *next,
                (WaitKind::Send | WaitKind::Event, []) => {
                    let is_stuck = is_in_submission(thread) && !self.has_slow_thread(thread);
                    return is_stuck.then_some(chain);
                }
                _ => return None,
            }
        }
        None
    }

    /// Searches for a lock of the standard library that is not released. The runtime does not know
    /// the holder of such a lock, so any thread of the server may be the holder.
    fn find_unreleased_std_lock(&self) -> Option<RuntimeFailure> {
        let mut waiters_by_server = BTreeMap::<_, Vec<&Thread>>::new();
        for (index, thread) in self.threads.iter().enumerate() {
            if kind(thread) == Some(WaitKind::StdLock)
                && self.has_waited(index, LONG_WAIT)
                && is_in_submission(thread)
            {
                waiters_by_server.entry(server_of(thread)).or_default().push(thread);
            }
        }
        let event_waiters: Vec<_> =
            self.threads.iter().filter(|thread| awaits_event(thread)).collect();
        waiters_by_server.into_values().find_map(|mut waiters| {
            waiters.retain(|waiter| {
                !event_waiters.iter().any(|other| takes_turns_with(waiter, other))
            });
            let is_stuck = !self.has_slow_thread(waiters.first()?);
            is_stuck.then(|| deadlock_text::std_lock(&longest_by_location(waiters), self.now))
        })
    }

    /// Returns whether a thread on the server of `waiter` is in a long sleep or in an RPC that can
    /// still end. Such a thread may later end the wait of `waiter`.
    ///
    /// An RPC whose handler waits for a lock from `std` can end if the handler's server has such a
    /// thread, so the search continues on that server.
    fn has_slow_thread(&self, waiter: &Thread) -> bool {
        let mut servers = vec![server_of(waiter)];
        let mut searched_count = 0;
        while let Some(&server) = servers.get(searched_count) {
            searched_count += 1;
            for (index, thread) in self.threads.iter().enumerate() {
                match kind(thread).filter(|_| server_of(thread) == server) {
                    Some(WaitKind::Timed) if self.has_waited(index, LONG_WAIT) => return true,
                    Some(WaitKind::Rpc) => {
                        let last = self.last_blocker(index);
                        if kind(last) != Some(WaitKind::StdLock) {
                            return true;
                        }
                        if !servers.contains(&server_of(last)) {
                            servers.push(server_of(last));
                        }
                    }
                    _ => {}
                }
            }
        }
        false
    }

    /// Follows the waits from the thread `start` as far as they are known.
    fn last_blocker(&self, start: usize) -> &'a Thread {
        let chain = successors(Some(start), |index| self.blockers[*index].first().copied());
        self.threads[chain.take(self.threads.len()).last().unwrap_or(start)]
    }
}

fn kind(thread: &Thread) -> Option<WaitKind> {
    thread.wait.as_ref().map(|wait| wait.kind)
}

fn awaits_event(thread: &Thread) -> bool {
    kind(thread) == Some(WaitKind::Event)
}

fn is_in_submission(thread: &Thread) -> bool {
    thread.at.as_deref().is_some_and(is_submission_code)
}

/// Returns whether both threads are idle workers of a pool that shares a `Mutex<Receiver>`. One
/// worker then holds the lock while it waits for a job, and the other workers wait for the lock.
fn takes_turns_with(waiter: &Thread, holder: &Thread) -> bool {
    matches!(kind(waiter), Some(WaitKind::Lock | WaitKind::StdLock))
        && awaits_event(holder)
        && holder.spawned_at.is_some()
        && holder.spawned_at == waiter.spawned_at
}

/// Returns the threads that have waited longest, with at most one thread for each source location.
fn longest_by_location(mut waiters: Vec<&Thread>) -> Vec<&Thread> {
    waiters.sort_by_key(|waiter| waiter.wait.as_ref().map(|wait| wait.since));
    let mut shown: Vec<&Thread> = Vec::new();
    for waiter in waiters {
        if shown.len() < MAX_SHOWN_WAITERS && shown.iter().all(|other| other.at != waiter.at) {
            shown.push(waiter);
        }
    }
    shown
}
