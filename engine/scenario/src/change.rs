//! Scenarios made of others, for a search that goes on from where one led somewhere new.

use std::ops::Range;

use crate::draw::Draw;
use crate::event::{Event, Millis};
use crate::{MAX_EVENTS, Scenario};

/// A way to change a scenario.
#[derive(Clone, Copy, Debug)]
enum Change {
    /// Some events in a row are left out.
    Leave,
    /// Some events in a row come once more, later.
    Repeat,
    /// An event comes a little earlier or later.
    Move,
    /// From some time on, the events are those of another scenario.
    Splice,
    /// The network and the state machines are those of another scenario.
    Conditions,
    /// The safety phase ends earlier.
    End,
}

const CHANGES: [Change; 7] = [
    Change::Leave,
    Change::Repeat,
    Change::Move,
    Change::Move,
    Change::Splice,
    Change::Conditions,
    Change::End,
];

/// Most changes at a time.
const MOST: u32 = 4;
/// By how much an event moves, in milliseconds: a message's time, or an election's.
const MOVES_MS: (u32, u32) = (1, 300);
/// How much later events come once more, in milliseconds.
const LATER_MS: (u32, u32) = (5, 1_000);
/// The shortest safety phase, in milliseconds.
const LEAST_MS: u32 = 1_000;

impl Scenario {
    /// This scenario with a few random changes, for which parts of `other` may be used. The same
    /// seed makes the same changes.
    #[must_use]
    pub fn changed(&self, seed: u64, other: &Self) -> Self {
        let mut draw = Draw::new(seed);
        let mut scenario = self.clone();
        for _ in 0..draw.within(1..=MOST) {
            scenario.change(&mut draw, other);
        }
        let Self { servers, clients, until, .. } = scenario;
        let is_possible = |event: &Event| event.at <= until && event.action.fits(servers, clients);
        scenario.events.retain(is_possible);
        scenario.events.sort_by_key(|event| event.at);
        scenario.events.truncate(MAX_EVENTS / 2);
        scenario
    }

    fn change(&mut self, draw: &mut Draw, other: &Self) {
        match draw.one_of(&CHANGES) {
            Change::Leave => {
                let some = self.some(draw);
                self.events.drain(some);
            }
            Change::Repeat => {
                let later = draw.log(LATER_MS.0, LATER_MS.1);
                let again = self.events[self.some(draw)].to_vec();
                let moved = |event: Event| Event { at: Millis(event.at.0 + later), ..event };
                self.events.extend(again.into_iter().map(moved));
            }
            Change::Move => {
                let by = draw.log(MOVES_MS.0, MOVES_MS.1);
                let back = draw.percent(50);
                let some = self.some(draw);
                if let Some(event) = self.events[some].first_mut() {
                    let at = event.at.0;
                    event.at.0 = if back { at.saturating_sub(by) } else { at + by };
                }
            }
            Change::Splice => {
                let from = Millis(draw.within(0..=self.until.0));
                self.events.retain(|event| event.at < from);
                self.events.extend(other.events.iter().filter(|event| event.at >= from).cloned());
            }
            Change::Conditions => {
                (self.network, self.apply_ms) = (other.network, other.apply_ms);
                self.snapshots = other.snapshots;
            }
            Change::End => self.until.0 = draw.log(LEAST_MS, self.until.0.max(LEAST_MS)),
        }
    }

    /// Some events in a row, by their positions: at most a third of all.
    fn some(&self, draw: &mut Draw) -> Range<usize> {
        let all = self.events.len();
        let first = draw.within(0..=all);
        first..all.min(first + draw.within(1..=(all / 3).max(1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Options;

    #[test]
    fn what_is_changed_can_be_read_and_is_seldom_the_same() {
        let mut same = 0;
        for seed in 0..500 {
            let options = Options::in_turn(seed);
            let [one, other] = [seed, seed + 1].map(|seed| Scenario::draw(seed, &options));
            let changed = one.changed(seed, &other);
            assert_eq!(changed.to_string().parse().as_ref(), Ok(&changed));
            assert_eq!(changed, one.changed(seed, &other));
            same += u32::from(changed == one);
        }
        assert!(same < 50, "{same} of 500");
    }
}
