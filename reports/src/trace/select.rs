//! Filters the trace events that are shown to the user.

use std::collections::BTreeSet;

use protocol::trace::TraceEvent;

use super::model::{Arrival, Event, EventKind, Level, Message, Server};

/// A filter for the trace events that the user wants to see. Selecting servers or topics does not
/// hide the test's steps or its final result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Selection {
    /// The servers whose columns are shown. `None` shows all servers.
    pub servers: Option<BTreeSet<Server>>,
    /// The key whose operations, RPCs and commands are shown. `None` shows all keys.
    pub key: Option<String>,
    /// The client whose operations, RPCs and commands are shown. `None` shows all clients.
    pub client: Option<Server>,
    /// The servers of a group. Their events are shown, together with the requests that they receive
    /// from outside. `None` shows all groups.
    pub group: Option<BTreeSet<Server>>,
    /// The minimum severity of the submission's log messages that are shown.
    pub level: Level,
    /// The log targets whose messages are shown, including their sub-targets (`raft` includes
    /// `raft::log`). An empty list shows all targets.
    pub targets: Vec<String>,
    /// Start of the time range that is shown, in nanoseconds of simulated time.
    pub from_ns: u64,
    /// End of the time range that is shown, in nanoseconds of simulated time. `None` means no
    /// limit.
    pub to_ns: Option<u64>,
    /// The topics whose events are shown. `None` shows all topics.
    pub topics: Option<BTreeSet<Topic>>,
    /// Whether to also show the events that are hidden by default: requests and replies that change
    /// nothing, the ends of calls that failed or returned promptly, and writes to stable storage.
    pub all: bool,
}

/// A category of trace events that the user can filter by. Some events belong to several topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// Events about roles, terms and votes.
    Elections,
    /// All RPC requests and replies, and the calls of a test without a cluster.
    Rpcs,
    /// Events about commands being accepted, agreed on and applied.
    Applies,
    /// Events about crashes, disconnections, and lost or late messages.
    Faults,
    /// The submission's log messages and custom events.
    Log,
}

impl Topic {
    /// All topics, each with the name by which the user selects it.
    pub const NAMES: [(&'static str, Self); 5] = [
        ("elections", Self::Elections),
        ("rpcs", Self::Rpcs),
        ("applies", Self::Applies),
        ("faults", Self::Faults),
        ("log", Self::Log),
    ];
}

/// A reply that takes at least this many nanoseconds is considered late.
pub(super) const LATE_NS: u64 = 10_000_000;

impl Selection {
    /// Returns `true` if the column of `server` is shown.
    pub(crate) fn has_server(&self, server: Server) -> bool {
        self.servers.as_ref().is_none_or(|servers| servers.contains(&server))
    }

    /// Returns `true` if the log follows one key or one client.
    pub(super) fn follows_operations(&self) -> bool {
        self.key.is_some() || self.client.is_some()
    }

    /// Returns `true` if `event` passes the filter. Such an event is displayed, unless it is [only
    /// counted](Self::is_only_counted).
    pub(super) fn includes(&self, event: &Event) -> bool {
        let in_time = event.at_ns >= self.from_ns && self.to_ns.is_none_or(|to| event.at_ns <= to);
        let in_column = event.server.is_none_or(|server| self.has_server(server));
        in_time && in_column && self.is_within_verbosity(event) && self.is_on_topic(event)
    }

    fn is_within_verbosity(&self, event: &Event) -> bool {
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

    fn has_target(&self, kind: &EventKind) -> bool {
        let is_below = |event_target: &str, target: &String| {
            event_target
                .strip_prefix(target.as_str())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
        };
        let event_target = kind.target().unwrap_or_default();
        self.targets.is_empty() || self.targets.iter().any(|target| is_below(event_target, target))
    }

    fn is_on_topic(&self, event: &Event) -> bool {
        let Some(topics) = &self.topics else { return true };
        let is_selected = |topic| topics.contains(&topic);
        match &event.what {
            EventKind::Step(_) => true,
            EventKind::Action(_) => is_selected(Topic::Faults),
            EventKind::Role(_) | EventKind::NamedRoles(_) => is_selected(Topic::Elections),
            EventKind::Request(request) => {
                let failed = request.fate.has_failed() && !request.is_idle;
                is_selected(Topic::Rpcs)
                    || is_selected(Topic::Elections) && is_vote(&request.message)
                    || is_selected(Topic::Faults) && failed
            }
            EventKind::Answer(answer) => {
                let vote = answer.message.as_ref().is_some_and(is_vote);
                is_selected(Topic::Rpcs)
                    || is_selected(Topic::Elections) && vote
                    || is_selected(Topic::Faults) && is_lost_or_late(answer.arrival)
            }
            EventKind::Activity { .. } => is_selected(Topic::Rpcs),
            EventKind::CallEnd(_) => is_selected(Topic::Rpcs) || is_selected(Topic::Faults),
            EventKind::Accepted { .. }
            | EventKind::Applied { .. }
            | EventKind::Agreed(_)
            | EventKind::Saved(_) => is_selected(Topic::Applies),
            EventKind::Other { kind, .. } if kind == TraceEvent::Stall.kind().name => {
                is_selected(Topic::Faults)
            }
            EventKind::Log { .. } | EventKind::Other { .. } => is_selected(Topic::Log),
        }
    }

    /// Returns `true` if `event` is only counted and not displayed. Unless `all` is set, this
    /// applies to requests that change nothing, such as heartbeats without new information.
    pub(super) fn is_only_counted(&self, event: &Event) -> bool {
        !self.all && matches!(&event.what, EventKind::Request(request) if request.is_idle)
    }
}

fn is_vote(message: &Message) -> bool {
    matches!(message, Message::Vote { .. })
}

/// Returns `true` if the reply is lost, discarded or late.
fn is_lost_or_late(arrival: Arrival) -> bool {
    match arrival {
        Arrival::Lost | Arrival::Discarded | Arrival::OfHeld(_) | Arrival::OfDuplicate(_) => true,
        Arrival::After(ns) => ns >= LATE_NS,
        Arrival::Open | Arrival::Unwanted => false,
    }
}
