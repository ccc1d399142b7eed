//! Scenarios that follow a lead: a run has shown that a server forgets something, but no harm yet.

use protocol::Lead;

use super::absence::ELECTED_MS;
use super::{Draw, OptionalFault, Options, Timeline, mix, storage, tailor};
use crate::event::{Action, Back, Millis, Victim};
use crate::{MAX_UNTIL, Scenario};

impl Scenario {
    /// Returns a scenario in which the `lead` that this one has shown may do harm. Some begin like
    /// this one, so play them on the same schedule.
    #[doc(hidden)]
    #[must_use]
    pub fn aimed_at(&self, lead: Lead, seed: u64, options: &Options) -> Self {
        let Self { servers, clients, mut network, .. } = *self;
        let draw = Draw::new(seed);
        let mut timeline =
            Timeline { draw, servers, clients, until: MAX_UNTIL, events: Vec::new() };
        let until = if servers < 3 || timeline.draw.percent(30) {
            self.without_repair(&mut timeline)
        } else {
            network = mix::calm_network(&mut timeline.draw, 85);
            let is_of_votes = match lead {
                Lead::ForgottenVote => true,
                Lead::ForgottenTerm => timeline.draw.percent(50),
                _ => false,
            };
            if is_of_votes && options.faults.contains(&OptionalFault::Hold) {
                storage::rivals(&mut timeline, network.latency_ms)
            } else if is_of_votes {
                return self.changed(seed, self);
            } else if timeline.draw.percent(50) {
                storage::interrupted_saves(&mut timeline, ELECTED_MS)
            } else {
                storage::repaired_log(&mut timeline, ELECTED_MS, 0, self.snapshots)
            }
        };
        let aimed =
            Self { network, until: Millis(until), events: timeline.events(), ..self.clone() };
        tailor::tailor(aimed, Draw::new(!seed), options)
    }

    /// Repeats the events up to one that may have made a server forget. Then no leader can repair
    /// the loss, and every server stands with what it has. Returns the millisecond of the end.
    fn without_repair(&self, timeline: &mut Timeline) -> u32 {
        let suspects = self.events.iter().filter(|event| {
            matches!(
                event.action,
                Action::Restart(_)
                    | Action::CrashAfterSave { .. }
                    | Action::Start(_)
                    | Action::Release(_)
            )
        });
        let times: Vec<Millis> = suspects.map(|event| event.at).chain([self.until]).collect();
        let at = timeline.draw.one_of(&times);
        timeline.events.extend(self.events.iter().filter(|event| event.at <= at).cloned());
        timeline.at(at.0, Action::Start(Back::All));
        timeline.at(at.0, Action::Disconnect(Victim::All));
        (at.0 + ELECTED_MS).min(MAX_UNTIL.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::CommonFault;

    #[test]
    fn an_aimed_scenario_can_be_read_and_has_only_allowed_faults() {
        for seed in 0..300 {
            let without = Vec::from_iter((seed % 2 == 0).then_some(CommonFault::Crash));
            let options = Options { without, ..Options::in_turn(seed) };
            for lead in [Lead::ForgottenVote, Lead::ForgottenTerm, Lead::ForgottenEntry] {
                let aimed = Scenario::draw(seed, &options).aimed_at(lead, seed + 1, &options);
                let text = aimed.to_string();
                assert_eq!(text.parse(), Ok(aimed));
                assert!(!options.faults.is_empty() || !text.contains(" hold "), "{text}");
                assert!(options.without.is_empty() || !text.contains(" restart "), "{text}");
            }
        }
    }
}
