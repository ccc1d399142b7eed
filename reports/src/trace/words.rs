//! An entry in words, short ones: they stand in a narrow column.

use std::collections::BTreeMap;
use std::fmt::Write;

use protocol::trace::log::Target;

use super::digest::{DigestEntry, Entry, Idle};
use super::model::{
    Answer, Arrival, CallEnd, Driven, Event, EventKind, Failed, Fate, Level, LogIndex, Message,
    NetworkMode, Position, Reply, Role, Server,
};
use super::select::LATE_NS;
use crate::terminal::text::TextStyle;
use crate::units::{duration, plural};

/// The words for an entry, and where they stand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Label {
    /// In this server's column; none for across all.
    pub(super) server: Option<Server>,
    /// Style of the text.
    pub(super) style: TextStyle,
    /// The words.
    pub(super) text: String,
}

/// The words of `entry`.
pub(super) fn of(entry: &Entry<'_>) -> Label {
    match &entry.what {
        DigestEntry::One(event) => one(event),
        DigestEntry::Request { from, message, to } => {
            let style = if to.iter().all(|(_, fate)| fate.has_failed()) {
                TextStyle::Dim
            } else {
                TextStyle::Plain
            };
            Label { server: Some(*from), style, text: request(message, to) }
        }
        DigestEntry::Applies { server, first, commands } => {
            let text = applies(*first, commands);
            Label { server: Some(*server), style: TextStyle::Command, text }
        }
        DigestEntry::Driven(driven) => across(TextStyle::Doubtful, actions(driven)),
        DigestEntry::Quiet { ns, idle } => across(TextStyle::Dim, pause(*ns, idle)),
    }
}

fn across(style: TextStyle, text: String) -> Label {
    Label { server: None, style, text }
}

/// The words of a single event.
pub(crate) fn of_one(event: &Event) -> String {
    one(event).text
}

fn one(event: &Event) -> Label {
    let (style, text) = match &event.what {
        EventKind::Step(step) => (TextStyle::Bold, step.clone()),
        EventKind::Driven(driven) => (TextStyle::Doubtful, actions(&[driven])),
        EventKind::Role(role) => (style_of(*role), self::role(*role)),
        EventKind::NamedRoles(roles) if roles.is_empty() => (TextStyle::Bold, "has no role".into()),
        EventKind::NamedRoles(roles) => (TextStyle::Good, format!("is {}", roles.to_uppercase())),
        EventKind::Request(asked) => {
            (TextStyle::Plain, request(&asked.message, &[(asked.to, asked.fate)]))
        }
        EventKind::Answer(answered) => answer(answered),
        EventKind::CallEnd(ended) => (TextStyle::Dim, outcome(ended)),
        EventKind::Accepted { index, term, command } => {
            (TextStyle::Command, format!("accepts {index} (t{term}): {command}"))
        }
        EventKind::Applied { index, command } => (TextStyle::Command, applies(*index, &[command])),
        EventKind::Saved(text) => (TextStyle::Dim, format!("saves {text}")),
        EventKind::Agreed(text) => (TextStyle::Good, text.clone()),
        EventKind::Log { level, text } => log(*level, text),
        EventKind::Other { kind, text } if kind.is_empty() => (TextStyle::Plain, text.clone()),
        EventKind::Other { kind, text } => (TextStyle::Plain, format!("{kind}: {text}")),
    };
    Label { server: event.server, style, text }
}

/// The style of a role; its words say it, too.
pub(super) fn style_of(role: Role) -> TextStyle {
    match role {
        Role::Leader { .. } => TextStyle::Good,
        Role::Candidate { .. } => TextStyle::Doubtful,
        Role::Follower { .. } => TextStyle::Bold,
    }
}

/// A role in a word.
pub(super) fn word(role: Role) -> &'static str {
    match role {
        Role::Leader { .. } => "leader",
        Role::Candidate { .. } => "candidate",
        Role::Follower { .. } => "follower",
    }
}

/// A change of role: "LEADS term 3".
fn role(role: Role) -> String {
    match role {
        Role::Leader { term } => format!("LEADS term {term}"),
        Role::Candidate { term } => format!("CANDIDATE in term {term}"),
        Role::Follower { term, leader: None } => format!("steps down: follower in term {term}"),
        Role::Follower { term, leader: Some(leader) } => format!("follows {leader} in term {term}"),
    }
}

fn request(message: &Message, to: &[(Server, Fate)]) -> String {
    let with = |fates: &[Fate]| -> Vec<Server> {
        to.iter().filter(|(_, fate)| fates.contains(fate)).map(|(server, _)| *server).collect()
    };
    let mut text = String::from("→");
    for server in with(&[Fate::Answered, Fate::Open]) {
        let _ = write!(text, " {server}");
    }
    for (fate, word) in [
        (Fate::Unreachable, "unreachable"),
        (Fate::Lost, "lost"),
        (Fate::Held, "held"),
        (Fate::CutOff, "cut off"),
        (Fate::Rejected, "rejected"),
    ] {
        let servers = with(&[fate]);
        if !servers.is_empty() {
            let _ = write!(text, " ({word}: {})", list(&servers));
        }
    }
    let _ = match message {
        Message::Vote { term, last } => {
            write!(text, ": vote in t{term}? {}", ends(*last))
        }
        Message::Append { term, prev, entries: 0, commit, .. } => {
            write!(text, ": heartbeat t{term}{}, commit {commit}", after(*prev))
        }
        Message::Append { term, prev, entries, last, commit } => {
            let range = range(prev.index.saturating_add(1), *entries);
            let of = if last.term == *term {
                format!("(t{term})")
            } else {
                format!("(t{}) in t{term}", last.term)
            };
            write!(text, ": {range} {of}{}, commit {commit}", after(*prev))
        }
        Message::Snapshot { term, last, chunk: Some(chunk) } => {
            let (which, offset) = (if chunk.done { "last chunk" } else { "chunk" }, chunk.offset);
            write!(text, ": snapshot to {} in t{term}, {which} at {offset}", place(*last))
        }
        Message::Snapshot { term, last, chunk: None } => {
            write!(text, ": snapshot to {} in t{term}", place(*last))
        }
        Message::Other { method } => write!(text, ": {method}"),
    };
    text
}

/// `5` or `5–9`.
fn range(first: LogIndex, count: u64) -> String {
    match count {
        0 | 1 => format!("entry {first}"),
        _ => format!("entries {first}–{}", last(first, count)),
    }
}

/// The index of the last of `count` entries.
fn last(first: LogIndex, count: u64) -> LogIndex {
    first.saturating_add(count.saturating_sub(1))
}

fn place(Position { index, term }: Position) -> String {
    format!("{index} (t{term})")
}

/// The words before new entries; nothing when they are the first.
fn after(prev: Position) -> String {
    if prev.index == 0 { String::new() } else { format!(" after {}", place(prev)) }
}

fn ends(last: Position) -> String {
    if last.index == 0 { "log empty".to_owned() } else { format!("log ends {}", place(last)) }
}

fn answer(answer: &Answer) -> (TextStyle, String) {
    let from = answer.from.map_or_else(|| "?".to_owned(), |from| from.to_string());
    let (style, mut text) = match (&answer.reply, &answer.message) {
        (_, Some(Message::Other { method })) if answer.arrival == Arrival::Unwanted => {
            (TextStyle::Plain, format!("has handled {from}'s {}", method_name(method)))
        }
        (Reply::Vote { term, granted: true }, _) => {
            (TextStyle::Plain, format!("votes for {from} in t{term}"))
        }
        (Reply::Vote { term, .. }, Some(Message::Vote { term: asked, .. })) if term > asked => {
            (TextStyle::Dim, format!("no vote for {from}: t{asked} is over, now t{term}"))
        }
        (Reply::Vote { term, .. }, Some(Message::Vote { term: asked, .. })) if term == asked => {
            (TextStyle::Dim, format!("no vote for {from} in t{term}"))
        }
        (Reply::Vote { .. }, _) => (TextStyle::Dim, format!("no vote for {from}")),
        (Reply::Append { success: true, .. }, Some(Message::Append { entries: 0, .. })) => {
            (TextStyle::Plain, format!("heartbeat from {from} ok"))
        }
        (Reply::Append { success: true, .. }, Some(Message::Snapshot { chunk: Some(it), .. })) => {
            (TextStyle::Plain, format!("answers {from}'s chunk at {}", it.offset))
        }
        (
            Reply::Append { success: true, .. },
            Some(Message::Append { last, .. } | Message::Snapshot { last, .. }),
        ) => (TextStyle::Plain, format!("has {from}'s log to {}", last.index)),
        (Reply::Append { success: true, .. }, _) => {
            (TextStyle::Plain, format!("accepts {from}'s message"))
        }
        (
            Reply::Append { term, .. },
            Some(Message::Append { term: asked, .. } | Message::Snapshot { term: asked, .. }),
        ) if term > asked => {
            (TextStyle::Doubtful, format!("refuses {from}: t{asked} is over, now t{term}"))
        }
        (Reply::Append { next: 0, .. }, Some(Message::Append { prev, .. })) => {
            (TextStyle::Doubtful, format!("refuses {from}: has no {}", place(*prev)))
        }
        (Reply::Append { next, .. }, Some(Message::Append { prev, .. })) => (
            TextStyle::Doubtful,
            format!("refuses {from}: has no {}, send from {next}", place(*prev)),
        ),
        (Reply::Append { .. }, _) => (TextStyle::Doubtful, format!("refuses {from}")),
        (Reply::Text(text), _) => (TextStyle::Plain, format!("answers {from}: {text}")),
        (Reply::Other, _) => (TextStyle::Plain, format!("answers {from}")),
    };
    match answer.arrival {
        Arrival::Lost => text.push_str(" (answer lost)"),
        Arrival::Discarded => text.push_str(" (too late)"),
        Arrival::OfHeld(ns) => {
            let _ = write!(text, " (request held for {})", seconds(ns));
        }
        Arrival::OfDuplicate(ns) => {
            let _ = write!(text, " (duplicate, {} late)", seconds(ns));
        }
        Arrival::After(ns) if ns >= LATE_NS => {
            let _ = write!(text, " (answer takes {})", seconds(ns));
        }
        Arrival::After(_) | Arrival::Open | Arrival::Unwanted => {}
    }
    (style, text)
}

/// The method in the text of a lab's own message: `Ping` in `Ping {view:2}`.
pub(super) fn method_name(text: &str) -> &str {
    text.split(' ').next().unwrap_or(text)
}

fn outcome(outcome: &CallEnd) -> String {
    let CallEnd { to, failed, took_ns, .. } = outcome;
    let took = seconds(*took_ns);
    match failed {
        None => format!("← {to} after {took}"),
        Some(Failed::RequestLost) => format!("✗ {to} after {took}: request lost"),
        Some(Failed::RequestHeld) => format!("✗ {to} after {took}: request held"),
        Some(Failed::ReplyLost) => format!("✗ {to} after {took}: answer lost"),
        Some(Failed::Unreachable) => format!("✗ {to} after {took}: unreachable"),
        Some(Failed::CutOff) => format!("✗ {to} after {took}: cut off"),
    }
}

fn applies(first: LogIndex, commands: &[&str]) -> String {
    match commands {
        [one] => format!("applies {first}: {one}"),
        [one, two] => format!("applies {first}–{}: {one}, {two}", last(first, 2)),
        [_, .., _] => format!("applies {first}–{}", last(first, commands.len() as u64)),
        [] => String::new(),
    }
}

/// The actions of the test, each kind once: `crash 1 3, start 1 3`.
fn actions(driven: &[&Driven]) -> String {
    let mut verbs: Vec<(&str, Vec<String>)> = Vec::new();
    let goes_down = |server| {
        driven.iter().any(|other| [Driven::Crash(server), Driven::Stop(server)].contains(other))
    };
    for action in driven {
        let (verb, object) = match action {
            Driven::Start(server) => ("start", server.to_string()),
            Driven::Crash(server) => ("crash", server.to_string()),
            Driven::Connect(server) => ("connect", server.to_string()),
            Driven::Stop(server) => ("stop", server.to_string()),
            // A server that goes down is disconnected first.
            Driven::Disconnect(server) if goes_down(*server) => continue,
            Driven::Disconnect(server) => ("disconnect", server.to_string()),
            Driven::Cut { from, to } => (CUT, format!("{from}→{to}")),
            Driven::Fault { text, .. } => (text.as_str(), String::new()),
            Driven::Mend => ("mend all links", String::new()),
            Driven::Network { mode: NetworkMode::Reliable, on } => {
                ("make the network", if *on { "reliable" } else { "unreliable" }.to_owned())
            }
            Driven::Network { mode, on: true } => ("turn on", mode.name().to_owned()),
            Driven::Network { mode, on: false } => ("turn off", mode.name().to_owned()),
        };
        match verbs.iter_mut().find(|(known, _)| *known == verb) {
            Some((_, objects)) => objects.push(object),
            None => verbs.push((verb, vec![object])),
        }
    }
    let texts: Vec<String> =
        verbs.into_iter().map(|(verb, objects)| action(verb, objects)).collect();
    texts.join(", ")
}

const CUT: &str = "cut";
/// Who can reach whom is told anyway, so a partition need not name each of its links.
const MOST_CUTS: usize = 4;

fn action(verb: &str, objects: Vec<String>) -> String {
    match objects.len() {
        many if verb == CUT && many > MOST_CUTS => format!("cut {many} links"),
        _ if verb.starts_with("turn") => format!("{verb} {}", objects.join(" and ")),
        _ => format!("{verb} {}", objects.join(" ")).trim_end().to_owned(),
    }
}

fn pause(ns: u64, idle: &BTreeMap<Server, Idle>) -> String {
    let senders: Vec<String> = idle
        .iter()
        .map(|(server, Idle { heartbeats, unanswered, repeats })| {
            let mut requests = Vec::new();
            if *heartbeats > 0 {
                requests.push(plural(*heartbeats, "heartbeat"));
            }
            if *repeats > 0 {
                requests.push(plural(*repeats, "repeat"));
            }
            let answered = match heartbeats + repeats - unanswered {
                _ if *unanswered == 0 => String::new(),
                0 => ", none answered".to_owned(),
                some => format!(", {some} answered"),
            };
            format!("{} from {server}{answered}", requests.join(" and "))
        })
        .collect();
    let colon = if senders.is_empty() { "" } else { ": " };
    format!("… {}{colon}{}", seconds(ns), senders.join("; "))
}

/// A line of a log: its level and what it says. Its target would take half a column.
fn log(level: Level, text: &str) -> (TextStyle, String) {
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

/// `0 2 3`.
pub(crate) fn list(servers: &[Server]) -> String {
    servers.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

fn seconds(ns: u64) -> String {
    duration(ns as f64 / 1e9)
}
