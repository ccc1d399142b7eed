//! Adapts a generated scenario to a lab. It removes the faults that the lab excludes. If the lab
//! defines server roles, it also makes some faults target the server that has a given role.

use std::fmt;
use std::str::FromStr;

use super::{Options, ScenarioRng};
use crate::event::{Action, Holds, Victim};
use crate::{Network, Scenario};

/// A kind of fault that is generated unless a lab excludes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommonFault {
    /// Servers crash and restart.
    Crash,
    /// Servers are disconnected or partitioned, and links are cut.
    Partition,
    /// Requests and replies are lost at random.
    Loss,
    /// Messages are delayed, so they can overtake each other.
    Delay,
}

impl CommonFault {
    /// All kinds of common faults.
    pub const ALL: [Self; 4] = [Self::Crash, Self::Partition, Self::Loss, Self::Delay];

    /// Returns the kind of fault that `action` belongs to. If a lab excludes that kind, `action` is
    /// removed from the scenario. Returns `None` for an action that is never removed in this way.
    fn from_action(action: &Action) -> Option<Self> {
        match action {
            Action::Crash(_)
            | Action::Restart(_)
            | Action::CrashAfterSave { .. }
            | Action::Start(_) => Some(Self::Crash),
            Action::Disconnect(_)
            | Action::Connect(_)
            | Action::Partition(_)
            | Action::Cut { .. } => Some(Self::Partition),
            _ => None,
        }
    }

    fn remove_from(self, scenario: &mut Scenario) {
        scenario.events.retain(|event| Self::from_action(&event.action) != Some(self));
        let network = &mut scenario.network;
        match self {
            Self::Loss => {
                (network.loss, network.reply_loss) = (0, 0);
                let actions = scenario.events.iter_mut().map(|event| &mut event.action);
                for action in actions.filter(|action| matches!(action, Action::Discard(_))) {
                    *action = Action::Release(Holds::Oldest);
                }
            }
            Self::Delay => {
                *network =
                    Network { latency_ms: 0, delay_ms: 0, late: 0, hangs: false, ..*network };
            }
            Self::Crash | Self::Partition => {}
        }
    }
}

impl fmt::Display for CommonFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Crash => "crash",
            Self::Partition => "partition",
            Self::Loss => "loss",
            Self::Delay => "delay",
        })
    }
}

impl FromStr for CommonFault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|fault| fault.to_string() == text).ok_or_else(|| {
            let all = Self::ALL.map(|fault| fault.to_string()).join(", ");
            format!(
                "`{}` is not a fault that a lab can exclude. A lab can exclude these faults: {all}",
                text.escape_debug()
            )
        })
    }
}

/// Adapts `scenario` to the excluded faults and the roles in `options`.
pub(super) fn adapt_to_lab(
    mut scenario: Scenario,
    mut rng: ScenarioRng,
    options: &Options,
) -> Scenario {
    for fault in &options.without {
        fault.remove_from(&mut scenario);
    }
    if options.roles.is_empty() {
        return scenario;
    }
    for event in &mut scenario.events {
        let victim = match &mut event.action {
            Action::Crash(victim)
            | Action::Restart(victim)
            | Action::Disconnect(victim)
            | Action::Pause(victim) => victim,
            Action::Partition(groups) => &mut groups[0][0],
            _ => continue,
        };
        // Do not replace a target that is a server index, because the event that repairs the fault
        // uses the same index.
        if matches!(victim, Victim::Next(_)) || *victim == Victim::Leader && rng.chance(50) {
            *victim = Victim::Role(rng.choose(&options.roles));
        }
    }
    scenario
}

#[cfg(test)]
mod tests {
    use super::*;

    fn generated_text(options: &Options) -> String {
        let text = |seed| {
            let scenario = Scenario::draw(seed, options);
            assert_eq!(scenario.to_string().parse().as_ref(), Ok(&scenario));
            scenario.to_string()
        };
        (0..100).map(text).collect()
    }

    #[test]
    fn generator_omits_only_the_excluded_fault_kind() {
        let words: [&[&str]; 4] = [
            &[" crash ", " restart "],
            &[" disconnect ", " partition ", " cut "],
            &[" loss ", " reply-loss "],
            &[" latency ", " delay ", " late ", " hangs"],
        ];
        for clients in [vec![], vec![3]] {
            for excluded in CommonFault::ALL {
                let (without, clients) = (vec![excluded], clients.clone());
                let text = generated_text(&Options { clients, without, ..Options::default() });
                for (kind, words) in CommonFault::ALL.into_iter().zip(words) {
                    assert!(
                        words.iter().all(|word| text.contains(word) == (kind != excluded)),
                        "{kind}"
                    );
                }
            }
        }
    }

    #[test]
    fn faults_target_custom_roles_instead_of_raft_roles() {
        let text =
            generated_text(&Options { roles: vec!["primary", "backup"], ..Options::default() });
        assert!(text.contains("crash backup") && text.contains("partition primary"));
        assert!(!text.contains("voter"));
    }
}
