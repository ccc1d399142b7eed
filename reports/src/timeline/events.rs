//! Stores the events of a timeline in columns, so that a hundred thousand events fit into an HTML
//! page.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::to_micros;
use crate::plain_text::sanitize_line;
use crate::trace::model::{Answer, Arrival, Event, EventKind, Level, Message, Reply, Request};
use crate::trace::{model, words as spoken};

/// The events of a timeline in chronological order, stored in columns. Each vector except `texts`
/// and `topics` has one entry per event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Events {
    /// For each event, the microseconds since the previous event. The first value is relative to
    /// the start of the timeline.
    pub after_us: Vec<u64>,
    /// For each event, the ID of its server, or -1 if the event concerns the whole cluster.
    pub server: Vec<i32>,
    /// The kind of each event.
    pub kind: Vec<Kind>,
    /// For each event, the zero-based index of its description in `texts`.
    pub text: Vec<u32>,
    /// For each message event, the ID of the receiver. The value is -1 for other events, or if the
    /// receiver is unknown.
    pub peer: Vec<i32>,
    /// For each message that arrives, its transit time in microseconds. The value is 0 for all
    /// other events.
    pub takes_us: Vec<u64>,
    /// For each message event, the delivery outcome. The value is [`Fate::None`] for other events.
    pub fate: Vec<Fate>,
    /// The distinct event descriptions, which `text` refers to by index.
    pub texts: Vec<String>,
    /// For each log message from the submission, the index of its topic in `topics`. The value is
    /// -1 for other events.
    #[serde(default)]
    pub topic: Vec<i32>,
    /// The distinct topics of the submission's log messages. A topic is a `target` in the `tracing`
    /// crate.
    #[serde(default)]
    pub topics: Vec<String>,
}

/// The kind of a timeline event. It is serialized as the zero-based index of the variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "u8", try_from = "u8")]
pub enum Kind {
    /// The test started a new step.
    Step,
    /// The test changed the cluster or the network, for example by crashing a server.
    Driven,
    /// A server changed its role or started to follow a new leader.
    Role,
    /// A candidate requests a vote.
    AskVote,
    /// A leader sends log entries or a snapshot.
    Append,
    /// A leader sends a heartbeat that carries new information.
    Heartbeat,
    /// A request that changes nothing, such as a heartbeat without new information or an unanswered
    /// retry.
    Idle,
    /// Any other request that the submission sends.
    Ask,
    /// A server grants its vote.
    Vote,
    /// A server refuses its vote.
    NoVote,
    /// A server accepts log entries or a heartbeat.
    Accept,
    /// A server rejects log entries or a heartbeat.
    Refuse,
    /// A server accepts a heartbeat, or repeats its previous reply to a periodic request.
    IdleAnswer,
    /// Any other reply that the submission sends.
    Answer,
    /// An RPC returned to its caller, with a reply or with a failure.
    CallEnd,
    /// A server has accepted a client's command.
    Command,
    /// A server has applied a log entry.
    Apply,
    /// The test observed that enough servers agree.
    Agreed,
    /// A log message from the submission at level `error`.
    LogError,
    /// A log message from the submission at level `warn`.
    LogWarn,
    /// A log message from the submission at level `info`.
    LogInfo,
    /// A log message from the submission at level `debug`.
    LogDebug,
    /// A log message from the submission at level `trace`.
    LogTrace,
    /// Any other kind of event.
    Other,
}

impl Kind {
    /// All event kinds, ordered by their serialized numbers.
    pub(crate) const ALL: [Self; 24] = [
        Self::Step,
        Self::Driven,
        Self::Role,
        Self::AskVote,
        Self::Append,
        Self::Heartbeat,
        Self::Idle,
        Self::Ask,
        Self::Vote,
        Self::NoVote,
        Self::Accept,
        Self::Refuse,
        Self::IdleAnswer,
        Self::Answer,
        Self::CallEnd,
        Self::Command,
        Self::Apply,
        Self::Agreed,
        Self::LogError,
        Self::LogWarn,
        Self::LogInfo,
        Self::LogDebug,
        Self::LogTrace,
        Self::Other,
    ];
}

impl From<Kind> for u8 {
    fn from(kind: Kind) -> Self {
        kind as Self
    }
}

/// The error for a serialized enum number that this release does not recognize. A later release may
/// have written the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum Unknown {
    /// The number is not a known event `Kind`.
    #[error("unknown event kind {0} in the timeline")]
    Kind(u8),
    /// The number is not a known delivery outcome (`Fate`).
    #[error("unknown message delivery outcome {0} in the timeline")]
    Fate(u8),
}

impl TryFrom<u8> for Kind {
    type Error = Unknown;

    fn try_from(number: u8) -> Result<Self, Unknown> {
        Self::ALL.get(usize::from(number)).copied().ok_or(Unknown::Kind(number))
    }
}

/// The delivery outcome of a message. It is serialized as the zero-based index of the variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "u8", try_from = "u8")]
pub enum Fate {
    /// The event is not a message.
    None,
    /// The message arrives at its receiver.
    Arrives,
    /// The message is lost in transit, or the network holds it back and it is never answered.
    Lost,
    /// The message cannot be delivered, because the sender or the receiver is disconnected or down.
    Unreachable,
    /// The sender or the receiver is disconnected or crashes before a reply is sent. This outcome
    /// is also used if the receiver rejects the request, because no handler accepts it.
    CutOff,
    /// The message arrives after the caller has stopped waiting for it.
    TooLate,
    /// The message is still in transit or being handled when the run ends.
    Open,
}

impl Fate {
    /// All delivery outcomes, ordered by their serialized numbers.
    pub(crate) const ALL: [Self; 7] = [
        Self::None,
        Self::Arrives,
        Self::Lost,
        Self::Unreachable,
        Self::CutOff,
        Self::TooLate,
        Self::Open,
    ];
}

impl From<Fate> for u8 {
    fn from(fate: Fate) -> Self {
        fate as Self
    }
}

impl TryFrom<u8> for Fate {
    type Error = Unknown;

    fn try_from(number: u8) -> Result<Self, Unknown> {
        Self::ALL.get(usize::from(number)).copied().ok_or(Unknown::Fate(number))
    }
}

/// The receiver, transit time and delivery outcome of a message.
struct Transit {
    peer: i32,
    takes_us: u64,
    fate: Fate,
}

impl Transit {
    const NONE: Self = Self { peer: -1, takes_us: 0, fate: Fate::None };
}

/// A table of distinct strings that gives each string an index.
#[derive(Default)]
struct StringTable {
    strings: Vec<String>,
    indices: BTreeMap<String, u32>,
}

impl StringTable {
    /// Returns the index of `string`, and adds the string to the table if it is new.
    fn intern(&mut self, string: String) -> u32 {
        if let Some(index) = self.indices.get(&string) {
            return *index;
        }
        let index = self.strings.len() as u32;
        self.strings.push(string.clone());
        self.indices.insert(string, index);
        index
    }
}

impl Events {
    /// Converts trace events to columns. The time of the first event is stored relative to
    /// `start_us`.
    pub(super) fn from_trace_events(events: &[Event], start_us: u64) -> Self {
        let reply_times = reply_times_by_call(events);
        let mut columns = Self::default();
        let (mut texts, mut topics) = (StringTable::default(), StringTable::default());
        let mut previous_us = start_us;
        for event in events {
            let at_us = to_micros(event.at_ns).max(previous_us);
            let transit = message_transit(event, &reply_times);
            columns.after_us.push(at_us - previous_us);
            columns.server.push(encode_server(event.server));
            columns.kind.push(timeline_kind(&event.what));
            columns.text.push(texts.intern(sanitize_line(&spoken::describe_event(event))));
            columns.peer.push(transit.peer);
            columns.takes_us.push(transit.takes_us);
            columns.fate.push(transit.fate);
            let topic = event.what.target().map(|topic| topics.intern(sanitize_line(topic)));
            columns.topic.push(topic.map_or(-1, u32::cast_signed));
            previous_us = at_us;
        }
        Self { texts: texts.strings, topics: topics.strings, ..columns }
    }

    /// Returns the number of events.
    pub fn len(&self) -> usize {
        self.kind.len()
    }

    /// Returns `true` if there are no events.
    pub fn is_empty(&self) -> bool {
        self.kind.is_empty()
    }

    /// Validates columns that were read from a file. Returns an error message, or `None` if the
    /// columns are consistent.
    pub(super) fn validation_error(&self) -> Option<String> {
        let lengths = [
            self.after_us.len(),
            self.server.len(),
            self.text.len(),
            self.peer.len(),
            self.takes_us.len(),
            self.fate.len(),
        ];
        let is_uneven = |length: usize| length != self.len();
        if lengths.into_iter().any(is_uneven) || is_uneven(self.topic.len()) {
            return Some("the arrays that store the events have different lengths".to_owned());
        }
        let invalid_index = self.text.iter().find(|text| **text as usize >= self.texts.len());
        invalid_index.map(|text| {
            format!("an event refers to the text at index {text}, which does not exist")
        })
    }
}

fn encode_server(server: Option<model::Server>) -> i32 {
    server.and_then(|server| server.try_into().ok()).unwrap_or(-1)
}

/// Returns the time at which each RPC was answered, in nanoseconds, keyed by the RPC's ID.
fn reply_times_by_call(events: &[Event]) -> BTreeMap<u32, u64> {
    let answers = events.iter().filter_map(|event| match &event.what {
        EventKind::Answer(answer) => Some((answer.call, event.at_ns)),
        _ => None,
    });
    answers.collect()
}

fn message_transit(event: &Event, reply_times: &BTreeMap<u32, u64>) -> Transit {
    match &event.what {
        EventKind::Request(request) => {
            request_transit(event, request, reply_times.get(&request.call).copied())
        }
        EventKind::Answer(answer) => reply_transit(answer),
        _ => Transit::NONE,
    }
}

fn request_transit(event: &Event, request: &Request, answered_ns: Option<u64>) -> Transit {
    let takes_us = answered_ns.map_or(0, |ns| to_micros(ns).saturating_sub(to_micros(event.at_ns)));
    let fate = match request.fate {
        // A request that was answered must have arrived, even if its call was cut off later.
        _ if answered_ns.is_some() => Fate::Arrives,
        model::Fate::Answered | model::Fate::Open => Fate::Open,
        model::Fate::Lost | model::Fate::Held => Fate::Lost,
        model::Fate::Unreachable => Fate::Unreachable,
        model::Fate::CutOff | model::Fate::Rejected => Fate::CutOff,
    };
    Transit { peer: encode_server(Some(request.to)), takes_us, fate }
}

fn reply_transit(answer: &Answer) -> Transit {
    let (takes_us, fate) = match answer.arrival {
        Arrival::After(ns) => (to_micros(ns), Fate::Arrives),
        Arrival::Open => (0, Fate::Open),
        Arrival::Unwanted => return Transit::NONE,
        Arrival::Lost => (0, Fate::Lost),
        Arrival::Discarded | Arrival::OfHeld(_) | Arrival::OfDuplicate(_) => (0, Fate::TooLate),
    };
    Transit { peer: encode_server(answer.from), takes_us, fate }
}

fn timeline_kind(event: &EventKind) -> Kind {
    match event {
        EventKind::Step(_) => Kind::Step,
        EventKind::Action(_) => Kind::Driven,
        EventKind::Role(_) | EventKind::NamedRoles(_) => Kind::Role,
        EventKind::Request(request) if request.is_idle => Kind::Idle,
        EventKind::Request(request) => match &request.message {
            Message::Vote { .. } => Kind::AskVote,
            Message::Append { entries: 0, .. } => Kind::Heartbeat,
            Message::Append { .. } | Message::Snapshot { .. } => Kind::Append,
            Message::Other { .. } => Kind::Ask,
        },
        EventKind::Answer(answer) if answer.is_idle => Kind::IdleAnswer,
        EventKind::Answer(answer) if answer.arrival == Arrival::Unwanted => Kind::Other,
        EventKind::Answer(answer) => match answer.reply {
            Reply::Vote { granted: true, .. } => Kind::Vote,
            Reply::Vote { .. } => Kind::NoVote,
            Reply::Append { success: true, .. } => Kind::Accept,
            Reply::Append { .. } => Kind::Refuse,
            Reply::Text(_) | Reply::Other => Kind::Answer,
        },
        EventKind::CallEnd(_) => Kind::CallEnd,
        EventKind::Accepted { .. } => Kind::Command,
        EventKind::Applied { .. } => Kind::Apply,
        EventKind::Agreed(_) => Kind::Agreed,
        EventKind::Log { level, .. } => match level {
            Level::Error => Kind::LogError,
            Level::Warn => Kind::LogWarn,
            Level::Info => Kind::LogInfo,
            Level::Debug => Kind::LogDebug,
            Level::Trace => Kind::LogTrace,
        },
        EventKind::Saved(_) | EventKind::Activity { .. } | EventKind::Other { .. } => Kind::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn event_enums_round_trip_through_numeric_codes() {
        for (number, kind) in Kind::ALL.into_iter().enumerate() {
            assert_eq!(Kind::try_from(number as u8), Ok(kind));
            assert_eq!(usize::from(u8::from(kind)), number);
        }
        for (number, fate) in Fate::ALL.into_iter().enumerate() {
            assert_eq!(Fate::try_from(number as u8), Ok(fate));
            assert_eq!(usize::from(u8::from(fate)), number);
        }
        assert!(Kind::try_from(24).is_err() && Fate::try_from(7).is_err());
    }

    #[test]
    fn javascript_and_rust_use_the_same_numeric_event_codes() {
        let script = include_str!("../../assets/timeline/data.js");
        let numbers = |table: &str| {
            let (_, rest) = script.split_once(&format!("const {table} = {{")).expect("a table");
            let (fields, _) = rest.split_once('}').expect("its end");
            let fields = fields.split(',').map(|field| field.trim().to_lowercase());
            fields.filter(|field| !field.is_empty()).collect::<Vec<_>>()
        };
        let format_entry =
            |(number, name): (usize, String)| format!("{}: {number}", name.to_lowercase());
        let kinds = Kind::ALL.iter().map(|kind| format!("{kind:?}")).enumerate().map(format_entry);
        assert_eq!(numbers("Kind"), kinds.collect::<Vec<_>>());
        let fates = Fate::ALL.iter().map(|fate| format!("{fate:?}")).enumerate().map(format_entry);
        assert_eq!(numbers("Fate"), fates.collect::<Vec<_>>());
    }
}
