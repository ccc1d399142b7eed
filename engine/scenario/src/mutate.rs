//! Mutates scenarios, so that an exploration can continue from a scenario that reached a new state.

use std::ops::Range;

use crate::draw::ScenarioRng;
use crate::event::{Event, Millis};
use crate::{MAX_EVENTS, Scenario};

/// A kind of random change to a scenario.
#[derive(Clone, Copy, Debug)]
enum Mutation {
    /// Removes some consecutive events.
    RemoveEvents,
    /// Repeats some consecutive events at a later time.
    RepeatEvents,
    /// Moves one event to a slightly earlier or later time.
    ShiftEvent,
    /// Replaces all events from a random time on with the events of another scenario.
    Splice,
    /// Copies the network conditions, the apply delay and the snapshot interval from another
    /// scenario.
    CopyConditions,
    /// Ends the safety phase earlier.
    Shorten,
}

const WEIGHTED_MUTATIONS: [Mutation; 7] = [
    Mutation::RemoveEvents,
    Mutation::RepeatEvents,
    Mutation::ShiftEvent,
    Mutation::ShiftEvent,
    Mutation::Splice,
    Mutation::CopyConditions,
    Mutation::Shorten,
];

/// Maximum number of mutations that are applied to a scenario at once.
const MAX_MUTATIONS: u32 = 4;
/// Range of the time in milliseconds by which an event is moved. The minimum is about the latency
/// of a message, and the maximum is about the duration of an election.
const SHIFT_RANGE_MS: (u32, u32) = (1, 300);
/// Range of the delay in milliseconds between events and their repetition.
const REPEAT_DELAY_RANGE_MS: (u32, u32) = (5, 1_000);
/// Minimum length in milliseconds to which the safety phase is shortened.
const MIN_SAFETY_PHASE_MS: u32 = 1_000;

impl Scenario {
    /// Returns a copy of this scenario with a few random changes, which may use parts of `other`.
    /// The same seed gives the same changes.
    #[must_use]
    pub fn changed(&self, seed: u64, other: &Self) -> Self {
        let mut rng = ScenarioRng::new(seed);
        let mut scenario = self.clone();
        for _ in 0..rng.in_range(1..=MAX_MUTATIONS) {
            scenario.apply_mutation(&mut rng, other);
        }
        let Self { servers, clients, until, .. } = scenario;
        let is_possible = |event: &Event| event.at <= until && event.action.fits(servers, clients);
        scenario.events.retain(is_possible);
        scenario.events.sort_by_key(|event| event.at);
        scenario.events.truncate(MAX_EVENTS / 2);
        scenario
    }

    fn apply_mutation(&mut self, rng: &mut ScenarioRng, other: &Self) {
        match rng.choose(&WEIGHTED_MUTATIONS) {
            Mutation::RemoveEvents => {
                let range = self.random_event_range(rng);
                self.events.drain(range);
            }
            Mutation::RepeatEvents => {
                let delay_ms = rng.log_uniform(REPEAT_DELAY_RANGE_MS.0, REPEAT_DELAY_RANGE_MS.1);
                let repeated_events = self.events[self.random_event_range(rng)].to_vec();
                let moved = |event: Event| Event { at: Millis(event.at.0 + delay_ms), ..event };
                self.events.extend(repeated_events.into_iter().map(moved));
            }
            Mutation::ShiftEvent => {
                let shift_ms = rng.log_uniform(SHIFT_RANGE_MS.0, SHIFT_RANGE_MS.1);
                let is_earlier = rng.chance(50);
                let range = self.random_event_range(rng);
                if let Some(event) = self.events[range].first_mut() {
                    let at = event.at.0;
                    event.at.0 =
                        if is_earlier { at.saturating_sub(shift_ms) } else { at + shift_ms };
                }
            }
            Mutation::Splice => {
                let from = Millis(rng.in_range(0..=self.until.0));
                self.events.retain(|event| event.at < from);
                self.events.extend(other.events.iter().filter(|event| event.at >= from).cloned());
            }
            Mutation::CopyConditions => {
                (self.network, self.apply_ms) = (other.network, other.apply_ms);
                self.snapshots = other.snapshots;
            }
            Mutation::Shorten => {
                self.until.0 =
                    rng.log_uniform(MIN_SAFETY_PHASE_MS, self.until.0.max(MIN_SAFETY_PHASE_MS));
            }
        }
    }

    /// Returns the index range of some consecutive events, chosen at random. The range covers at
    /// most a third of the events, or a single event.
    fn random_event_range(&self, rng: &mut ScenarioRng) -> Range<usize> {
        let event_count = self.events.len();
        let first = rng.in_range(0..=event_count);
        first..event_count.min(first + rng.in_range(1..=(event_count / 3).max(1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Options;

    #[test]
    fn mutation_gives_a_valid_and_usually_different_scenario() {
        let mut unchanged_count = 0;
        for seed in 0..500 {
            let options = Options::test_variant(seed);
            let [original, other] = [seed, seed + 1].map(|seed| Scenario::draw(seed, &options));
            let changed = original.changed(seed, &other);
            assert_eq!(changed.to_string().parse().as_ref(), Ok(&changed));
            assert_eq!(changed, original.changed(seed, &other));
            unchanged_count += u32::from(changed == original);
        }
        assert!(unchanged_count < 50, "{unchanged_count} of 500");
    }
}
