//! Implements probabilistic concurrency testing (PCT), based on Burckhardt, Kothari, Musuvathi and
//! Nagarakatte (ASPLOS 2010).
//!
//! Each thread gets a random priority when it is created, and the runnable thread with the highest
//! priority runs. At a few random steps, the running thread's priority drops below all others.
//!
//! The paper's bound on the probability of finding a bug requires a fixed set of threads and a
//! known run length. That bound is not claimed here, because every RPC spawns a thread and the
//! length is only a parameter.
//!
//! Two additional rules ensure progress. A thread's priority also drops when it yields, and when it
//! has run for very many consecutive steps.

use rand::{Rng, RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use super::Policy;
use crate::sim::task::{Slot, Waiter};

/// Number of consecutive steps after which a thread gets the lowest priority.
const MAX_CONSECUTIVE_STEPS: u32 = 10_000;

/// A scheduling policy that gives threads random priorities, and lowers the running thread's
/// priority at random steps.
pub(crate) struct Pct {
    rng: Xoshiro256PlusPlus,
    ready: Vec<Slot>,
    priorities: Vec<u64>,
    /// The steps at which the running thread gets the lowest priority, sorted in descending order.
    change_points: Vec<u64>,
    /// The lowest priority so far. It is decremented for each thread whose priority drops, and is
    /// below all random priorities.
    lowest_priority: u64,
    step: u64,
    running: Slot,
    consecutive_steps: u32,
}

impl Pct {
    /// Creates a policy with `depth` priority changes, which are placed randomly within the first
    /// `length` steps.
    pub(crate) fn new(seed: u64, depth: u32, length: u64) -> Self {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        let mut change_points: Vec<u64> =
            (0..depth).map(|_| rng.random_range(1..=length.max(1))).collect();
        change_points.sort_unstable_by(|a, b| b.cmp(a));
        Self {
            rng,
            ready: Vec::new(),
            priorities: Vec::new(),
            change_points,
            lowest_priority: 1 << 32,
            step: 0,
            running: 0,
            consecutive_steps: 0,
        }
    }

    fn drop_priority(&mut self, slot: Slot) {
        self.lowest_priority -= 1;
        self.priorities[slot as usize] = self.lowest_priority;
    }
}

impl Policy for Pct {
    fn on_spawn(&mut self, slot: Slot) {
        let index = slot as usize;
        if self.priorities.len() <= index {
            self.priorities.resize(index + 1, 0);
        }
        self.priorities[index] = self.rng.next_u64() | (1 << 63);
    }

    fn mark_ready(&mut self, slot: Slot) {
        self.ready.push(slot);
    }

    fn any_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    fn next_thread(&mut self) -> Option<Slot> {
        self.step += 1;
        if self.change_points.last().is_some_and(|step| *step <= self.step) {
            self.change_points.pop();
            self.drop_priority(self.running);
        }
        if self.consecutive_steps >= MAX_CONSECUTIVE_STEPS {
            self.drop_priority(self.running);
        }
        let best_index = (0..self.ready.len())
            .max_by_key(|index| self.priorities[self.ready[*index] as usize])?;
        let slot = self.ready.swap_remove(best_index);
        self.consecutive_steps = if slot == self.running { self.consecutive_steps + 1 } else { 0 };
        self.running = slot;
        Some(slot)
    }

    fn reseed(&mut self, seed: u64) {
        self.rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        for slot in 0..self.priorities.len() {
            self.on_spawn(slot as Slot);
        }
        let last_step = self.change_points.first().map_or(0, |last_step| self.step.max(*last_step));
        self.change_points.fill_with(|| self.rng.random_range(self.step..=last_step));
        self.change_points.sort_unstable_by(|a, b| b.cmp(a));
    }

    fn pick_waiter(&mut self, waiters: &[Waiter]) -> usize {
        let priority = |index: &usize| self.priorities[waiters[*index].slot as usize];
        (0..waiters.len()).max_by_key(priority).unwrap_or_default()
    }

    fn on_yield(&mut self, slot: Slot) {
        self.drop_priority(slot);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_threads(depth: u32, length: u64, threads: Slot) -> Pct {
        let mut policy = Pct::new(3, depth, length);
        for slot in 0..threads {
            policy.on_spawn(slot);
            policy.mark_ready(slot);
        }
        policy
    }

    #[test]
    fn scheduler_picks_the_same_thread_while_priorities_are_unchanged() {
        let mut policy = with_threads(0, 1, 3);
        let first = policy.next_thread().expect("ready");
        for _ in 0..100 {
            policy.mark_ready(first);
            assert_eq!(policy.next_thread(), Some(first));
        }
    }

    #[test]
    fn yielding_thread_runs_after_all_other_threads() {
        let mut policy = with_threads(0, 1, 3);
        let first = policy.next_thread().expect("ready");
        policy.on_yield(first);
        policy.mark_ready(first);
        let others = [policy.next_thread(), policy.next_thread()];
        assert!(!others.contains(&Some(first)));
        assert_eq!(policy.next_thread(), Some(first));
    }

    #[test]
    fn priority_change_point_lets_another_thread_run() {
        let mut policy = with_threads(1, 50, 2);
        let mut runs = [0; 2];
        for _ in 0..100 {
            let slot = policy.next_thread().expect("ready");
            runs[slot as usize] += 1;
            policy.mark_ready(slot);
        }
        assert!(runs.iter().all(|n| *n > 0), "{runs:?}");
    }

    #[test]
    fn thread_that_never_blocks_eventually_loses_priority() {
        let mut policy = with_threads(0, 1, 2);
        let first = policy.next_thread().expect("ready");
        policy.mark_ready(first);
        let other_ran = (0..=2 * MAX_CONSECUTIVE_STEPS).any(|_| {
            let slot = policy.next_thread().expect("ready");
            policy.mark_ready(slot);
            slot != first
        });
        assert!(other_ran);
    }
}
