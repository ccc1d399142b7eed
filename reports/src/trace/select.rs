//! Which events are shown.

use std::collections::BTreeSet;

use super::model::{Arrival, Event, EventKind, Level, Message, Server};

/// Choice of the events that a person wants to see. The steps of the test and its end are always
/// shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// Only these servers' columns.
    pub servers: Option<BTreeSet<Server>>,
    /// Only lines of the submission's log that are as severe as this, or more.
    pub level: Level,
    /// Of the submission's log only lines with one of these targets or one below it, as
    /// `raft::log` is below `raft`; all lines when there is none.
    pub targets: Vec<String>,
    /// Nothing before, in virtual nanoseconds.
    pub from_ns: u64,
    /// Nothing after, in virtual nanoseconds.
    pub to_ns: Option<u64>,
    /// Only events of these topics.
    pub topics: Option<BTreeSet<Topic>>,
    /// Also requests that change nothing, answers that come at once, the end of failed calls, and
    /// saves.
    pub all: bool,
}

/// Topic of an event; some events have more than one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// Roles, terms, votes.
    Elections,
    /// Every message.
    Rpcs,
    /// Commands: accepted, agreed on, applied.
    Applies,
    /// Faults: anything that is crashed, cut off, lost or late.
    Faults,
    /// The submission's own lines.
    Log,
}

impl Topic {
    /// All topics with their names.
    pub const NAMES: [(&'static str, Self); 5] = [
        ("elections", Self::Elections),
        ("rpcs", Self::Rpcs),
        ("applies", Self::Applies),
        ("faults", Self::Faults),
        ("log", Self::Log),
    ];
}

/// An answer that takes longer is late.
pub(super) const LATE_NS: u64 = 10_000_000;

impl Selection {
    /// Whether the column of `server` is shown.
    pub fn has_server(&self, server: Server) -> bool {
        self.servers.as_ref().is_none_or(|servers| servers.contains(&server))
    }

    /// Whether the event is shown, or counted as one of many.
    pub(super) fn shows(&self, event: &Event) -> bool {
        let in_time = event.at_ns >= self.from_ns && self.to_ns.is_none_or(|to| event.at_ns <= to);
        let in_column = event.server.is_none_or(|server| self.has_server(server));
        in_time && in_column && self.is_worth_it(event) && self.is_on_topic(event)
    }

    fn is_worth_it(&self, event: &Event) -> bool {
        match &event.what {
            EventKind::Log { level, .. } => *level <= self.level && self.has_target(&event.what),
            EventKind::Saved(_) => self.all,
            EventKind::Answer(answer) => self.all || !answer.is_idle,
            EventKind::CallEnd(outcome) => {
                self.all || (outcome.failed.is_none() && outcome.took_ns >= LATE_NS)
            }
            _ => true,
        }
    }

    fn has_target(&self, what: &EventKind) -> bool {
        let is_below = |of: &str, target: &String| {
            of.strip_prefix(target.as_str())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
        };
        let of = what.target().unwrap_or_default();
        self.targets.is_empty() || self.targets.iter().any(|target| is_below(of, target))
    }

    fn is_on_topic(&self, event: &Event) -> bool {
        let Some(topics) = &self.topics else { return true };
        let about = |topic| topics.contains(&topic);
        match &event.what {
            EventKind::Step(_) => true,
            EventKind::Driven(_) => about(Topic::Faults),
            EventKind::Role(_) | EventKind::NamedRoles(_) => about(Topic::Elections),
            EventKind::Request(request) => {
                let failed = request.fate.has_failed() && !request.is_idle;
                about(Topic::Rpcs)
                    || about(Topic::Elections) && is_vote(&request.message)
                    || about(Topic::Faults) && failed
            }
            EventKind::Answer(answer) => {
                let vote = answer.message.as_ref().is_some_and(is_vote);
                about(Topic::Rpcs)
                    || about(Topic::Elections) && vote
                    || about(Topic::Faults) && is_impaired(answer.arrival)
            }
            EventKind::CallEnd(_) => about(Topic::Rpcs) || about(Topic::Faults),
            EventKind::Accepted { .. }
            | EventKind::Applied { .. }
            | EventKind::Agreed(_)
            | EventKind::Saved(_) => about(Topic::Applies),
            EventKind::Log { .. } | EventKind::Other { .. } => about(Topic::Log),
        }
    }

    /// Whether the event is one of the requests that are counted, not shown.
    pub(super) fn only_counts(&self, event: &Event) -> bool {
        !self.all && matches!(&event.what, EventKind::Request(request) if request.is_idle)
    }
}

fn is_vote(message: &Message) -> bool {
    matches!(message, Message::Vote { .. })
}

/// Whether the answer does not arrive soon.
fn is_impaired(arrival: Arrival) -> bool {
    match arrival {
        Arrival::Lost | Arrival::Discarded | Arrival::OfHeld(_) | Arrival::OfDuplicate(_) => true,
        Arrival::After(ns) => ns >= LATE_NS,
        Arrival::Open | Arrival::Unwanted => false,
    }
}
