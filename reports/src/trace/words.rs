//! Formats trace entries as text. The descriptions are short, because they must fit into a narrow
//! column.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::ops::Range;

use protocol::trace::log::Target;

use super::digest::{DigestEntry, Entry, IdleCounts};
use super::model::{
    Answer, Arrival, CallEnd, Event, EventKind, Failed, Fate, Level, LogIndex, Message,
    NetworkMode, Position, Reply, Role, Server, TestAction,
};
use super::select::LATE_NS;
use crate::terminal::text::TextStyle;
use crate::units::{duration, plural};

/// The text that describes a trace entry, with its style and its column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Label {
    /// The server in whose column the text is shown, or `None` if the text spans all columns.
    pub(super) server: Option<Server>,
    /// The style in which the text is printed.
    pub(super) style: TextStyle,
    /// The text that describes the entry.
    pub(super) text: String,
}

/// Returns the label that describes `entry`.
pub(super) fn entry_label(entry: &Entry<'_>) -> Label {
    match &entry.content {
        DigestEntry::Single(event) => event_label(event),
        DigestEntry::Request { from, message, to } => {
            let style = if to.iter().all(|(_, fate)| fate.has_failed()) {
                TextStyle::Dim
            } else {
                TextStyle::Plain
            };
            Label { server: Some(*from), style, text: describe_request(message, to) }
        }
        DigestEntry::Applies { server, first, commands } => {
            let text = describe_applies(*first, commands);
            Label { server: Some(*server), style: TextStyle::Command, text }
        }
        DigestEntry::TestActions(driven, clients) => {
            spanning_label(TextStyle::Doubtful, describe_actions(driven, clients))
        }
        DigestEntry::Quiet { duration_ns, idle } => {
            spanning_label(TextStyle::Dim, describe_pause(*duration_ns, idle))
        }
    }
}

fn spanning_label(style: TextStyle, text: String) -> Label {
    Label { server: None, style, text }
}

/// Returns the text that describes a single event.
pub(crate) fn describe_event(event: &Event) -> String {
    event_label(event).text
}

fn event_label(event: &Event) -> Label {
    let (style, text) = match &event.what {
        EventKind::Step(step) => (TextStyle::Bold, step.clone()),
        EventKind::Action(driven) => (TextStyle::Doubtful, describe_actions(&[driven], &(0..0))),
        EventKind::Role(role) => (role_style(*role), self::describe_role_change(*role)),
        EventKind::NamedRoles(roles) if roles.is_empty() => (TextStyle::Bold, "has no role".into()),
        EventKind::NamedRoles(roles) => (TextStyle::Good, format!("is {}", roles.to_uppercase())),
        EventKind::Request(sent_request) => (
            TextStyle::Plain,
            describe_request(&sent_request.message, &[(sent_request.to, sent_request.fate)]),
        ),
        EventKind::Answer(sent_answer) => describe_answer(sent_answer),
        EventKind::CallEnd(call_end) => (TextStyle::Dim, describe_call_end(call_end)),
        EventKind::Accepted { index, term, command } => {
            (TextStyle::Command, format!("accepts {index} (t{term}): {command}"))
        }
        EventKind::Applied { index, command } => {
            (TextStyle::Command, describe_applies(*index, &[command]))
        }
        EventKind::Saved(text) => (TextStyle::Dim, format!("saves {text}")),
        EventKind::Agreed(text) => (TextStyle::Good, text.clone()),
        EventKind::Log { level, text } => format_log_message(*level, text),
        EventKind::Activity { text, is_blamed: true } => (TextStyle::Bad, format!("✗ {text}")),
        EventKind::Activity { text, .. } => (TextStyle::Plain, text.clone()),
        EventKind::Other { kind, text } if kind.is_empty() => (TextStyle::Plain, text.clone()),
        EventKind::Other { kind, text } => (TextStyle::Plain, format!("{kind}: {text}")),
    };
    Label { server: event.server, style, text }
}

/// Returns the text style for a Raft role. The text also states the role, so the colour is not
/// essential.
pub(super) fn role_style(role: Role) -> TextStyle {
    match role {
        Role::Leader { .. } => TextStyle::Good,
        Role::Candidate { .. } => TextStyle::Doubtful,
        Role::Follower { .. } => TextStyle::Bold,
    }
}

/// Returns the name of a Raft role, for example `leader`.
pub(super) fn role_name(role: Role) -> &'static str {
    match role {
        Role::Leader { .. } => "leader",
        Role::Candidate { .. } => "candidate",
        Role::Follower { .. } => "follower",
    }
}

/// Describes a change of role, for example "LEADER in term 3".
fn describe_role_change(role: Role) -> String {
    match role {
        Role::Leader { term } => format!("LEADER in term {term}"),
        Role::Candidate { term } => format!("CANDIDATE in term {term}"),
        Role::Follower { term, leader: None } => format!("steps down: follower in term {term}"),
        Role::Follower { term, leader: Some(leader) } => format!("follows {leader} in term {term}"),
    }
}

fn describe_request(message: &Message, to: &[(Server, Fate)]) -> String {
    let receivers_with = |fates: &[Fate]| -> Vec<Server> {
        to.iter().filter(|(_, fate)| fates.contains(fate)).map(|(server, _)| *server).collect()
    };
    let mut text = String::from("→");
    for server in receivers_with(&[Fate::Answered, Fate::Open]) {
        let _ = write!(text, " {server}");
    }
    for (fate, word) in [
        (Fate::Unreachable, "unreachable"),
        (Fate::Lost, "lost"),
        (Fate::Held, "held"),
        (Fate::CutOff, "cut off"),
        (Fate::Rejected, "rejected"),
    ] {
        let servers = receivers_with(&[fate]);
        if !servers.is_empty() {
            let _ = write!(text, " ({word}: {})", format_servers(&servers));
        }
    }
    let _ = match message {
        Message::Vote { term, last } => {
            write!(text, ": vote in t{term}? {}", describe_log_end(*last))
        }
        Message::Append { term, prev, entries: 0, commit, .. } => {
            write!(text, ": heartbeat t{term}{}, commit {commit}", format_prev_position(*prev))
        }
        Message::Append { term, prev, entries, last, commit } => {
            let range = format_entry_range(prev.index.saturating_add(1), *entries);
            let term_text = if last.term == *term {
                format!("(t{term})")
            } else {
                format!("(t{}) in t{term}", last.term)
            };
            write!(text, ": {range} {term_text}{}, commit {commit}", format_prev_position(*prev))
        }
        Message::Snapshot { term, last, chunk: Some(chunk) } => {
            let (chunk_kind, offset) =
                (if chunk.done { "last chunk" } else { "chunk" }, chunk.offset);
            write!(
                text,
                ": snapshot up to {} in t{term}, {chunk_kind} at offset {offset}",
                format_position(*last)
            )
        }
        Message::Snapshot { term, last, chunk: None } => {
            write!(text, ": snapshot up to {} in t{term}", format_position(*last))
        }
        Message::Other { method } => write!(text, ": {method}"),
    };
    text
}

/// Formats a range of log entries, for example `entry 5` or `entries 5–9`.
fn format_entry_range(first: LogIndex, count: u64) -> String {
    match count {
        0 | 1 => format!("entry {first}"),
        _ => format!("entries {first}–{}", last_index(first, count)),
    }
}

/// Returns the index of the last entry in a range of `count` entries that starts at `first`.
fn last_index(first: LogIndex, count: u64) -> LogIndex {
    first.saturating_add(count.saturating_sub(1))
}

fn format_position(Position { index, term }: Position) -> String {
    format!("{index} (t{term})")
}

/// Formats the log position that precedes the sent entries, for example ` after 4 (t2)`. Returns an
/// empty string if the entries start at the beginning of the log.
fn format_prev_position(prev: Position) -> String {
    if prev.index == 0 { String::new() } else { format!(" after {}", format_position(prev)) }
}

fn describe_log_end(last: Position) -> String {
    if last.index == 0 {
        "log empty".to_owned()
    } else {
        format!("log ends {}", format_position(last))
    }
}

fn describe_answer(answer: &Answer) -> (TextStyle, String) {
    let from = answer.from.map_or_else(|| "?".to_owned(), |from| from.to_string());
    let (style, mut text) = match (&answer.reply, &answer.message) {
        (_, Some(Message::Other { method })) if answer.arrival == Arrival::Unwanted => {
            (TextStyle::Plain, format!("has handled {from}'s {}", method_name(method)))
        }
        (Reply::Vote { term, granted: true }, _) => {
            (TextStyle::Plain, format!("votes for {from} in t{term}"))
        }
        (Reply::Vote { term, .. }, Some(Message::Vote { term: request_term, .. }))
            if term > request_term =>
        {
            (
                TextStyle::Dim,
                format!("no vote for {from}: stale term {request_term}, current term is {term}"),
            )
        }
        (Reply::Vote { term, .. }, Some(Message::Vote { term: request_term, .. }))
            if term == request_term =>
        {
            (TextStyle::Dim, format!("no vote for {from} in t{term}"))
        }
        (Reply::Vote { .. }, _) => (TextStyle::Dim, format!("no vote for {from}")),
        (Reply::Append { success: true, .. }, Some(Message::Append { entries: 0, .. })) => {
            (TextStyle::Plain, format!("heartbeat from {from} ok"))
        }
        (
            Reply::Append { success: true, .. },
            Some(Message::Snapshot { chunk: Some(chunk), .. }),
        ) => (
            TextStyle::Plain,
            format!("answers {from}'s snapshot chunk at offset {}", chunk.offset),
        ),
        (
            Reply::Append { success: true, .. },
            Some(Message::Append { last, .. } | Message::Snapshot { last, .. }),
        ) => (TextStyle::Plain, format!("has {from}'s log to {}", last.index)),
        (Reply::Append { success: true, .. }, _) => {
            (TextStyle::Plain, format!("accepts {from}'s message"))
        }
        (
            Reply::Append { term, .. },
            Some(
                Message::Append { term: request_term, .. }
                | Message::Snapshot { term: request_term, .. },
            ),
        ) if term > request_term => (
            TextStyle::Doubtful,
            format!("refuses {from}: stale term {request_term}, current term is {term}"),
        ),
        (Reply::Append { next: 0, .. }, Some(Message::Append { prev, .. })) => (
            TextStyle::Doubtful,
            format!("refuses {from}: has no entry {}", format_position(*prev)),
        ),
        (Reply::Append { next, .. }, Some(Message::Append { prev, .. })) => (
            TextStyle::Doubtful,
            format!(
                "refuses {from}: has no entry {}, asks for entries from {next}",
                format_position(*prev)
            ),
        ),
        (Reply::Append { .. }, _) => (TextStyle::Doubtful, format!("refuses {from}")),
        (Reply::Text(text), _) => (TextStyle::Plain, format!("answers {from}: {text}")),
        (Reply::Other, _) => (TextStyle::Plain, format!("answers {from}")),
    };
    match answer.arrival {
        Arrival::Lost => text.push_str(" (answer lost)"),
        Arrival::Discarded => text.push_str(" (too late)"),
        Arrival::OfHeld(ns) => {
            let _ = write!(text, " (request held for {})", format_duration_ns(ns));
        }
        Arrival::OfDuplicate(ns) => {
            let _ = write!(text, " (duplicate, {} late)", format_duration_ns(ns));
        }
        Arrival::After(ns) if ns >= LATE_NS => {
            let _ = write!(text, " (answer takes {})", format_duration_ns(ns));
        }
        Arrival::After(_) | Arrival::Open | Arrival::Unwanted => {}
    }
    (style, text)
}

/// Extracts the method name from the text of a lab-specific message, for example `Ping` from
/// `Ping {view:2}`.
pub(super) fn method_name(text: &str) -> &str {
    text.split(' ').next().unwrap_or(text)
}

fn describe_call_end(outcome: &CallEnd) -> String {
    let CallEnd { to, failed, took_ns, .. } = outcome;
    let took = format_duration_ns(*took_ns);
    match failed {
        None => format!("← {to} after {took}"),
        Some(Failed::RequestLost) => format!("✗ RPC to {to} fails after {took}: request lost"),
        Some(Failed::RequestHeld) => format!("✗ RPC to {to} fails after {took}: request held"),
        Some(Failed::ReplyLost) => format!("✗ RPC to {to} fails after {took}: answer lost"),
        Some(Failed::Unreachable) => format!("✗ RPC to {to} fails after {took}: unreachable"),
        Some(Failed::CutOff) => format!("✗ RPC to {to} fails after {took}: cut off"),
    }
}

fn describe_applies(first: LogIndex, commands: &[&str]) -> String {
    match commands {
        [command] => format!("applies {first}: {command}"),
        [cmd1, cmd2] => format!("applies {first}–{}: {cmd1}, {cmd2}", last_index(first, 2)),
        [_, .., _] => format!("applies {first}–{}", last_index(first, commands.len() as u64)),
        [] => String::new(),
    }
}

/// Describes the test's actions, grouped by kind, for example `crash 1 3, start 1 3`.
/// The IDs in `clients` are marked as clients.
fn describe_actions(driven: &[&TestAction], clients: &Range<Server>) -> String {
    let name =
        |id: &Server| if clients.contains(id) { format!("client {id}") } else { id.to_string() };
    let mut verbs: Vec<(&str, Vec<String>)> = Vec::new();
    let goes_down = |server| {
        driven
            .iter()
            .any(|other| [TestAction::Crash(server), TestAction::Stop(server)].contains(other))
    };
    for action in driven {
        let (verb, object) = match action {
            TestAction::Start(server) => ("start", name(server)),
            TestAction::Crash(server) => ("crash", name(server)),
            TestAction::Connect(server) => ("connect", name(server)),
            TestAction::Stop(server) => ("stop", name(server)),
            // Omit the disconnection of a server that also crashes or stops, because the test
            // always disconnects such a server first.
            TestAction::Disconnect(server) if goes_down(*server) => continue,
            TestAction::Disconnect(server) => ("disconnect", name(server)),
            TestAction::Cut { from, to } => (CUT_VERB, format!("{from}→{to}")),
            TestAction::Fault { text, .. } => (text.as_str(), String::new()),
            TestAction::Mend => ("restore all links", String::new()),
            TestAction::Network { mode: NetworkMode::Reliable, on } => {
                ("make the network", if *on { "reliable" } else { "unreliable" }.to_owned())
            }
            TestAction::Network { mode, on: true } => ("turn on", mode.name().to_owned()),
            TestAction::Network { mode, on: false } => ("turn off", mode.name().to_owned()),
        };
        match verbs.iter_mut().find(|(other_verb, _)| *other_verb == verb) {
            Some((_, objects)) => objects.push(object),
            None => verbs.push((verb, vec![object])),
        }
    }
    let texts: Vec<String> =
        verbs.into_iter().map(|(verb, objects)| format_action(verb, objects)).collect();
    texts.join(", ")
}

const CUT_VERB: &str = "cut";
/// Maximum number of cut links that are listed individually. For more links, only the number is
/// shown, because the output also describes the resulting connectivity.
const MAX_CUTS_LISTED: usize = 4;

fn format_action(verb: &str, objects: Vec<String>) -> String {
    match objects.len() {
        count if verb == CUT_VERB && count > MAX_CUTS_LISTED => format!("cut {count} links"),
        _ if verb.starts_with("turn") => format!("{verb} {}", objects.join(" and ")),
        _ => format!("{verb} {}", objects.join(" ")).trim_end().to_owned(),
    }
}

fn describe_pause(ns: u64, idle: &BTreeMap<Server, IdleCounts>) -> String {
    let senders: Vec<String> = idle
        .iter()
        .map(|(server, IdleCounts { heartbeats, unanswered, repeats })| {
            let mut requests = Vec::new();
            if *heartbeats > 0 {
                requests.push(plural(*heartbeats, "heartbeat"));
            }
            if *repeats > 0 {
                requests.push(plural(*repeats, "repeated request"));
            }
            let answered = match heartbeats + repeats - unanswered {
                _ if *unanswered == 0 => String::new(),
                0 => ", none answered".to_owned(),
                count => format!(", {count} answered"),
            };
            format!("{} from {server}{answered}", requests.join(" and "))
        })
        .collect();
    let colon = if senders.is_empty() { "" } else { ": " };
    format!("… {}{colon}{}", format_duration_ns(ns), senders.join("; "))
}

/// Formats a log message with a letter for its level. The target is omitted, because it would take
/// up half of the column.
fn format_log_message(level: Level, text: &str) -> (TextStyle, String) {
    let message = Target::read(text).map_or(text, |(_, message)| message);
    let (style, letter) = match level {
        Level::Error => (TextStyle::Bad, 'E'),
        Level::Warn => (TextStyle::Doubtful, 'W'),
        Level::Info => (TextStyle::Plain, 'I'),
        Level::Debug => (TextStyle::Dim, 'D'),
        Level::Trace => (TextStyle::Dim, 'T'),
    };
    (style, format!("[{letter}] {message}"))
}

/// Formats server IDs as a space-separated list, for example `0 2 3`.
pub(crate) fn format_servers(servers: &[Server]) -> String {
    servers.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

fn format_duration_ns(ns: u64) -> String {
    duration(ns as f64 / 1e9)
}
