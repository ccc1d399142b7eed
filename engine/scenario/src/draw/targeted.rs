//! Generates scenarios that follow up on a `Lead`. A `Lead` is a sign that a server has lost some
//! state, although no safety property was violated yet.

use protocol::Lead;

use super::absence::ELECTION_TIME_MS;
use super::{OptionalFault, Options, ScenarioRng, Timeline, mix, stalls, storage, tailor};
use crate::event::{Action, Back, Millis, Victim};
use crate::{MAX_UNTIL, Scenario};

/// Percentage of the targeted scenarios that repeat the stall of the original scenario, if it has
/// one.
const SAME_STALL_PERCENT: u32 = 70;

impl Scenario {
    /// Returns a new scenario that tries to make a suspected bug cause a violation. `lead` is the
    /// sign of that bug, and was observed while `self` was played.
    ///
    /// The new scenario may start with the same events as this scenario. The caller should
    /// therefore play it with the same thread schedule.
    #[doc(hidden)]
    #[must_use]
    pub fn aimed_at(&self, lead: Lead, seed: u64, options: &Options) -> Self {
        let Self { servers, clients, mut network, .. } = *self;
        let mut rng = ScenarioRng::new(seed);
        // If the sign appeared during a stall, the bug is probably a race at the same place.
        if let Some(stall) = self.stalls().last().filter(|stall| stall.place.is_some())
            && stalls::is_possible(self, options)
            && rng.chance(SAME_STALL_PERCENT)
        {
            let targeted = stalls::generate(rng, stall.clone(), options);
            return tailor::adapt_to_lab(targeted, ScenarioRng::new(!seed), options);
        }
        let mut timeline = Timeline { rng, servers, clients, until: MAX_UNTIL, events: Vec::new() };
        let until = if servers < 3 || timeline.rng.chance(30) {
            self.replay_and_isolate(&mut timeline)
        } else {
            network = mix::mostly_reliable_network(&mut timeline.rng, 85);
            let targets_votes = match lead {
                Lead::ForgottenVote => true,
                Lead::ForgottenTerm => timeline.rng.chance(50),
                Lead::ForgottenEntry => false,
            };
            if targets_votes && options.faults.contains(&OptionalFault::Hold) {
                storage::add_rival_candidates(&mut timeline, network.latency_ms)
            } else if targets_votes {
                return self.changed(seed, self);
            } else if timeline.rng.chance(50) {
                storage::add_interrupted_saves(&mut timeline, ELECTION_TIME_MS)
            } else {
                storage::add_log_repair(&mut timeline, ELECTION_TIME_MS, 0, self.snapshots)
            }
        };
        let targeted =
            Self { network, until: Millis(until), events: timeline.into_events(), ..self.clone() };
        tailor::adapt_to_lab(targeted, ScenarioRng::new(!seed), options)
    }

    /// Repeats this scenario up to an event that may have made a server lose state, and then
    /// disconnects all servers. Returns the end time in milliseconds.
    ///
    /// No leader can restore the lost state afterwards. Every server starts an election with its
    /// remaining state.
    fn replay_and_isolate(&self, timeline: &mut Timeline) -> u32 {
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
        let at = timeline.rng.choose(&times);
        timeline.events.extend(self.events.iter().filter(|event| event.at <= at).cloned());
        timeline.schedule(at.0, Action::Start(Back::All));
        timeline.schedule(at.0, Action::Disconnect(Victim::All));
        (at.0 + ELECTION_TIME_MS).min(MAX_UNTIL.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::CommonFault;

    #[test]
    fn targeted_scenarios_are_parsable_and_use_only_allowed_faults() {
        for seed in 0..300 {
            let without = Vec::from_iter((seed % 2 == 0).then_some(CommonFault::Crash));
            let options = Options { without, ..Options::test_variant(seed) };
            for lead in [Lead::ForgottenVote, Lead::ForgottenTerm, Lead::ForgottenEntry] {
                let targeted = Scenario::draw(seed, &options).aimed_at(lead, seed + 1, &options);
                let text = targeted.to_string();
                assert_eq!(text.parse(), Ok(targeted));
                assert!(!options.faults.is_empty() || !text.contains(" hold "), "{text}");
                assert!(options.without.is_empty() || !text.contains(" restart "), "{text}");
            }
        }
    }
}
