//! Further scenarios for a Raft that our suites do not test, as one in Go.
//!
//! The suites have tests with requests that come seconds late, and they bound the time of an
//! election. A course's own tests have no such requests, and allow five seconds.

use super::absence::ELECTED_MS;
use super::{Draw, OptionalFault, Options, Timeline, mix, tailor};
use crate::event::{Action, Back, Holds, Messages, Millis, Victim};
use crate::{MAX_UNTIL, Scenario};

/// The share of scenarios around late requests. They are short.
const LATE_PERCENT: u32 = 35;
/// The share of scenarios that are slowed down for Rafts with long timeouts.
const SLOW_PERCENT: u32 = 25;

impl Scenario {
    /// Like [`draw`](Self::draw), but some scenarios are about late requests, and some are slower.
    #[doc(hidden)]
    pub fn draw_widely(seed: u64, options: &Options) -> Self {
        let mut scenario = Self::draw(seed, options);
        let mut draw = Draw::new(seed.rotate_left(32));
        let slowness = if draw.percent(SLOW_PERCENT) { draw.within(2..=3) } else { 1 };
        let may_hold = options.faults.contains(&OptionalFault::Hold);
        if may_hold && scenario.servers > 2 && draw.percent(LATE_PERCENT) {
            scenario =
                tailor::tailor(with_late_requests(scenario, draw), Draw::new(!seed), options);
        }
        scenario.until.0 *= slowness;
        for event in &mut scenario.events {
            event.at.0 *= slowness;
            if let Action::Hold(Messages { during: Some(time), .. }) = &mut event.action {
                time.0 *= slowness;
            }
        }
        scenario
    }
}

/// Returns another scenario for the same cluster.
fn with_late_requests(drawn: Scenario, mut draw: Draw) -> Scenario {
    let Scenario { servers, clients, snapshots, .. } = drawn;
    let network = mix::calm_network(&mut draw, 85);
    let mut timeline = Timeline { draw, servers, clients, until: MAX_UNTIL, events: Vec::new() };
    let until = if timeline.draw.percent(70) {
        late_ballots(&mut timeline)
    } else {
        late_entries(&mut timeline, snapshots)
    };
    Scenario { network, apply_ms: 0, until: Millis(until), events: timeline.events(), ..drawn }
}

fn hold(from: Option<Victim>, to: Option<Victim>, during_ms: u32) -> Action {
    Action::Hold(Messages { from, to, during: Some(Millis(during_ms)), ..Messages::default() })
}

/// A minority stands unheard in the term of the first leader. Its requests arrive when the others
/// have restarted, or have been alone for about a timeout. Returns the millisecond of the end.
fn late_ballots(timeline: &mut Timeline) -> u32 {
    let rivals = (0..(timeline.servers - 1) / 2).map(|server| Some(Victim::Server(server)));
    let alone = timeline.draw.within(ELECTED_MS / 2..ELECTED_MS);
    rivals.clone().for_each(|rival| timeline.at(0, hold(rival, None, alone)));
    rivals.clone().for_each(|rival| timeline.at(0, hold(None, rival, alone)));
    let restarts = timeline.draw.percent(15);
    if restarts {
        timeline.at(alone, Action::Restart(Victim::All));
    }
    timeline.at(alone, Action::Disconnect(Victim::All));
    let mut end = alone;
    for _ in rivals {
        let at = alone + timeline.draw.within(if restarts { 1..100 } else { 100..1100 });
        timeline.at(at, Action::Release(Holds::Oldest));
        end = end.max(at);
    }
    end
}

/// The first requests to a follower that catches up arrive when it has later entries. It is alone
/// then, so no leader repairs what it loses. Returns the millisecond of the end.
fn late_entries(timeline: &mut Timeline, snapshots: u32) -> u32 {
    let server = timeline.server();
    let victim = Victim::Server(server);
    timeline.at(0, Action::Crash(victim));
    let count = snapshots + timeline.draw.within(1..=6);
    timeline.at(ELECTED_MS, Action::Submit { to: Victim::Leader, count });
    let mut at = ELECTED_MS + 300;
    let during = timeline.draw.within(60..250);
    timeline.at(at, hold(None, Some(victim), during));
    timeline.at(at, Action::Start(Back::Server(server)));
    at += during + 300;
    let count = timeline.draw.log(1, 3 + snapshots);
    timeline.at(at, Action::Submit { to: Victim::Leader, count });
    at += timeline.draw.log(10, 300);
    timeline.at(at, Action::Disconnect(victim));
    timeline.at(at, Action::Release(Holds::Oldest));
    at + ELECTED_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_scenario_can_be_read_and_has_only_allowed_faults() {
        for seed in 0..600 {
            let options = Options::in_turn(seed);
            let scenario = Scenario::draw_widely(seed, &options);
            let text = scenario.to_string();
            assert_eq!(text.parse(), Ok(scenario));
            assert!(!options.faults.is_empty() || !text.contains(" hold "), "{text}");
        }
    }
}
