//! Implements a policy that runs threads in random order and occasionally delays them.
//!
//! In simulated time, two threads are rarely runnable at the same moment, so a random order alone
//! finds few races. The running thread is therefore put to sleep at one in `delay_one_in`
//! scheduling points, on average. This lets other threads run in the middle of its current
//! operation.

use rand::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;

use super::{Choice, Policy};
use crate::sim::task::{Slot, Waiter};

/// Minimum delay, in simulated nanoseconds.
const MIN_DELAY_NS: u64 = 10_000;
/// Number of times that the minimum delay can be doubled. Delays are log-uniformly distributed
/// between 10 µs and 10 ms.
const DELAY_DOUBLINGS: u64 = 10;

/// A scheduling policy that picks a runnable thread uniformly at random, and occasionally delays
/// the running thread.
pub(crate) struct Random {
    rng: Xoshiro256PlusPlus,
    ready: Vec<Slot>,
    delay_one_in: u32,
    points_until_delay: u32,
}

impl Random {
    /// Creates the policy. `delay_one_in` is the mean number of scheduling points between two
    /// delays. A value of 0 disables delays.
    pub(crate) fn new(seed: u64, delay_one_in: u32) -> Self {
        let mut policy = Self {
            rng: Xoshiro256PlusPlus::seed_from_u64(seed),
            ready: Vec::new(),
            delay_one_in,
            points_until_delay: 0,
        };
        policy.schedule_next_delay();
        policy
    }

    /// Returns a random number below `bound`. The bias of at most 2⁻³² does not matter here.
    #[inline]
    fn random_below(&mut self, bound: u64) -> u64 {
        ((self.rng.next_u64() >> 32) * bound) >> 32
    }

    /// Chooses the number of scheduling points until the next delay. The distribution is uniform
    /// around the mean, so that only integer arithmetic is needed.
    #[inline(never)]
    fn schedule_next_delay(&mut self) {
        self.points_until_delay = match self.delay_one_in {
            0 => u32::MAX,
            mean => 1 + self.random_below(2 * u64::from(mean) - 1) as u32,
        };
    }

    #[cold]
    #[inline(never)]
    fn random_delay(&mut self) -> u64 {
        let base = MIN_DELAY_NS << self.random_below(DELAY_DOUBLINGS);
        base + self.random_below(base)
    }
}

impl Policy for Random {
    #[inline]
    fn mark_ready(&mut self, slot: Slot) {
        self.ready.push(slot);
    }

    fn any_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    #[inline]
    fn next_thread(&mut self) -> Option<Slot> {
        match self.ready.len() {
            0 => None,
            1 => self.ready.pop(),
            len => {
                let index = self.random_below(len as u64) as usize;
                Some(self.ready.swap_remove(index))
            }
        }
    }

    /// Makes the same choice as the default method, but does not add `slot` to the list first.
    fn choose(&mut self, slot: Slot) -> Choice {
        if let Some(ns) = self.next_delay() {
            return Choice::Delay(ns);
        }
        if self.ready.is_empty() {
            return Choice::Run(Some(slot));
        }
        let index = self.random_below(self.ready.len() as u64 + 1) as usize;
        let chosen = self.ready.get_mut(index);
        Choice::Run(Some(chosen.map_or(slot, |chosen| std::mem::replace(chosen, slot))))
    }

    fn reseed(&mut self, seed: u64) {
        *self =
            Self { ready: std::mem::take(&mut self.ready), ..Self::new(seed, self.delay_one_in) };
    }

    fn pick_waiter(&mut self, waiters: &[Waiter]) -> usize {
        self.random_below(waiters.len() as u64) as usize
    }

    #[inline]
    fn next_delay(&mut self) -> Option<u64> {
        if self.delay_one_in == 0 {
            return None;
        }
        self.points_until_delay -= 1;
        if self.points_until_delay > 0 {
            return None;
        }
        std::hint::cold_path();
        self.schedule_next_delay();
        Some(self.random_delay())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_delays_have_the_expected_frequency_and_range() {
        let mut policy = Random::new(7, 50);
        let delays: Vec<u64> = (0..100_000).filter_map(|_| policy.next_delay()).collect();
        assert!((1_800..2_200).contains(&delays.len()), "{} delays", delays.len());
        assert!(delays.iter().all(|delay| (10_000..10_240_000).contains(delay)));
        assert!(
            delays.iter().any(|delay| *delay < 20_000)
                && delays.iter().any(|delay| *delay > 5_000_000)
        );
    }

    #[test]
    fn random_policy_adds_no_delays_when_delays_are_disabled() {
        let mut policy = Random::new(7, 0);
        assert!((0..10_000).all(|_| policy.next_delay().is_none()));
    }

    #[test]
    fn random_policy_sometimes_picks_each_ready_thread_first() {
        let mut policy = Random::new(1, 0);
        let mut first_counts = [0; 4];
        for _ in 0..400 {
            (0..4).for_each(|slot| policy.mark_ready(slot));
            first_counts[policy.next_thread().expect("four are ready") as usize] += 1;
            while policy.next_thread().is_some() {}
        }
        assert!(first_counts.iter().all(|n| *n > 50), "{first_counts:?}");
    }
}
