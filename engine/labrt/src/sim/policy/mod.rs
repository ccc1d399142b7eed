//! Defines the scheduling policies. The scheduler leaves every choice of the next thread to a
//! policy.
//!
//! | module | policy |
//! | --- | --- |
//! | [`fifo`] | runs threads in the order in which they became runnable, without delays |
//! | [`random`] | picks a thread uniformly at random, and occasionally delays a thread |
//! | [`pct`] | probabilistic concurrency testing: random priorities with a few random changes |

pub(crate) mod fifo;
pub(crate) mod pct;
pub(crate) mod random;

use super::task::{Slot, Waiter};
use crate::world;

/// The decision of a policy at a scheduling point.
pub(crate) enum Choice {
    /// Delay the running thread by this number of simulated nanoseconds.
    Delay(u64),
    /// Run the thread in this slot, which may be the running thread.
    Run(Option<Slot>),
}

/// A scheduling policy. It stores the runnable threads, and chooses which of them runs next.
pub(crate) trait Policy {
    /// Called when a new thread is created in this slot. A call to [`mark_ready`](Self::mark_ready)
    /// follows.
    fn on_spawn(&mut self, _slot: Slot) {}

    /// Adds a thread to the runnable set. Called when a thread becomes runnable, and when it stays
    /// runnable at a scheduling point.
    fn mark_ready(&mut self, slot: Slot);

    /// Chooses a runnable thread and removes it from the runnable set. Returns `None` if no thread
    /// is runnable.
    fn next_thread(&mut self) -> Option<Slot>;

    /// Returns whether any thread is runnable.
    fn any_ready(&self) -> bool;

    /// Chooses which waiter retries a lock or receives a notification, and returns its index. The
    /// list of waiters is not empty and is in queue order. By default, the first waiter is chosen.
    fn pick_waiter(&mut self, _waiters: &[Waiter]) -> usize {
        0
    }

    /// Called at a scheduling point. Returns the number of simulated nanoseconds by which to delay
    /// the running thread, or `None` for no delay.
    fn next_delay(&mut self) -> Option<u64> {
        None
    }

    /// Decides what happens at a scheduling point of the thread in `slot`. This method is part of
    /// the trait, so that a step needs only one dynamic call.
    fn choose(&mut self, slot: Slot) -> Choice {
        if let Some(ns) = self.next_delay() {
            return Choice::Delay(ns);
        }
        self.mark_ready(slot);
        Choice::Run(self.next_thread())
    }

    /// Called when the running thread yields.
    fn on_yield(&mut self, _slot: Slot) {}

    /// Makes all future choices depend on `seed`. Choices that the policy has generated in advance
    /// are generated again.
    fn reseed(&mut self, _seed: u64) {}
}

/// Creates the policy that `config` specifies, seeded with `seed`.
pub(crate) fn from_config(config: world::Policy, seed: u64) -> Box<dyn Policy> {
    match config {
        world::Policy::Fifo => Box::new(fifo::Fifo::default()),
        world::Policy::Random { delay_one_in } => Box::new(random::Random::new(seed, delay_one_in)),
        world::Policy::Pct { depth, length } => Box::new(pct::Pct::new(seed, depth, length)),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn policies() -> impl Strategy<Value = world::Policy> {
        prop_oneof![
            Just(world::Policy::Fifo),
            (0_u32..50).prop_map(|delay_one_in| world::Policy::Random { delay_one_in }),
            (0_u32..5, 0_u64..200).prop_map(|(depth, length)| world::Policy::Pct { depth, length }),
        ]
    }

    proptest! {
        /// Checks that a policy chooses each runnable thread once, and never chooses a thread that
        /// is not runnable.
        #[test]
        fn scheduling_policy_picks_each_runnable_thread_exactly_once(
            policy in policies(),
            seed: u64,
            steps in proptest::collection::vec((0_u32..8, any::<bool>()), 0..200),
        ) {
            let mut policy = from_config(policy, seed);
            (0..8).for_each(|slot| policy.on_spawn(slot));
            let mut ready = BTreeSet::new();
            for (slot, is_ready) in steps {
                prop_assert_eq!(policy.any_ready(), !ready.is_empty());
                if is_ready && ready.insert(slot) {
                    policy.mark_ready(slot);
                } else if !is_ready {
                    let chosen = policy.next_thread();
                    prop_assert_eq!(chosen.is_some(), !ready.is_empty());
                    prop_assert!(chosen.is_none_or(|slot| ready.remove(&slot)));
                }
            }
        }

        #[test]
        fn scheduling_policy_picks_a_valid_waiter_index(
            policy in policies(),
            seed: u64,
            count in 1_u32..8,
        ) {
            let mut policy = from_config(policy, seed);
            (0..8).for_each(|slot| policy.on_spawn(slot));
            let waiters: Vec<Waiter> = (0..count).map(|slot| Waiter { slot, wait_id: 0 }).collect();
            prop_assert!(policy.pick_waiter(&waiters) < waiters.len());
        }
    }
}
