//! The messages of a Raft that no contract binds, turned into those that the checkers read.
//!
//! Such a Raft names its methods and fields as it likes, may leave out who sends, and may count
//! entries from 0. A message whose numbers fit no log is unreadable, and so never a violation.

use std::fmt;

use raft_checkers::{
    APPEND_ENTRIES, Encoded, EntrySeen, INSTALL_SNAPSHOT, PRE_VOTE, PendingRequest, Position,
    REQUEST_VOTE, Reply, Request, ServerId, Unread, hashes,
};
use serde::de::{Deserialize, Deserializer, Error, MapAccess, Visitor};
use serde_json::{Map, Value};

use crate::values::{bare, normal};

/// The contract's names of fields, each with other usual spellings. The checkers know some more.
const SPELLINGS: [(&str, &[&str]); 12] = [
    (
        "term",
        &[
            "currentterm",
            "curterm",
            "leaderterm",
            "candidateterm",
            "replyterm",
            "followerterm",
            "voterterm",
        ],
    ),
    ("lastlogindex", &["lastlogidx", "lastindex", "lastentryindex"]),
    ("lastlogterm", &["lastterm", "lastentryterm"]),
    ("prevlogindex", &["prevlogidx", "prelogindex", "previndex", "previouslogindex"]),
    ("prevlogterm", &["prelogterm", "prevterm", "previouslogterm"]),
    ("entries", &["logentries", "logs", "log", "entry", "entrys", "entires"]),
    (
        "leadercommit",
        &["leadercommitindex", "leadercommitidx", "leadercommitted", "commitindex", "commit"],
    ),
    ("lastincludedindex", &["lastincludeindex", "lastincludedidx", "snapshotindex"]),
    ("lastincludedterm", &["lastincludeterm", "snapshotterm"]),
    ("votegranted", &["votegrant", "isgranted", "granted", "voted"]),
    ("success", &["succeed", "succeeded", "issuccess", "succ"]),
    ("sender", &["leaderid", "leader", "candidateid", "candidate"]),
];

/// The fields that hold an index, each with the one that holds its term.
const INDICES: [(&str, &str); 4] = [
    ("lastlogindex", "lastlogterm"),
    ("prevlogindex", "prevlogterm"),
    ("lastincludedindex", "lastincludedterm"),
    ("leadercommit", ""),
];

/// No log of a lab gets so long, and the checkers' sums stay far from overflowing.
const MOST_NUMBER: u64 = 1 << 40;

/// The usual name of a Raft's method, whatever it is called: `Raft.AppendEntries`.
pub(crate) fn usual_name(method: &str) -> &str {
    let name = normal(bare(method));
    let usual = [
        ("prevote", PRE_VOTE),
        ("vote", REQUEST_VOTE),
        ("append", APPEND_ENTRIES),
        ("snapshot", INSTALL_SNAPSHOT),
    ];
    usual.into_iter().find(|(part, _)| name.contains(part)).map_or(method, |(_, usual)| usual)
}

/// Reads a request of `sender` for the `method` of this usual name. The `offset` is added to its
/// indices: it is 1 where the first entry has index 0.
pub(crate) fn request<'a>(
    method: &'a str,
    json: &[u8],
    sender: ServerId,
    offset: i64,
) -> (Request<'a>, Unread) {
    let unreadable = |why: &str| (Request::Other(method), Unread::Unreadable(why.to_owned()));
    let own = Encoded { bytes: json, json: Some(json) };
    let role = match method {
        REQUEST_VOTE | PRE_VOTE => "candidateid",
        APPEND_ENTRIES | INSTALL_SNAPSHOT => "leaderid",
        _ => return Request::read(method, own),
    };
    let Ok(Message { mut fields, entries }) = serde_json::from_slice(json) else {
        return unreadable("has entries without a term and a command");
    };
    // Some first heartbeats are not filled in. Everybody refuses them, and they carry nothing.
    if method == APPEND_ENTRIES && entries.is_empty() && fields.get("term") == Some(&0.into()) {
        return (Request::Other(method), Unread::Nothing);
    }
    fields.remove("sender");
    fields.insert(role.to_owned(), sender.into());
    for (index, term) in INDICES {
        let Some(number) = fields.get(index).and_then(Value::as_i64) else { continue };
        fields.insert(index.to_owned(), number.saturating_add(offset).into());
        // Many write -1 for the term of no entry.
        if let Some(of_nothing) = fields.get_mut(term).filter(|it| it.as_i64() == Some(-1)) {
            *of_nothing = 0.into();
        }
    }
    let (mut request, unread) =
        Request::read(method, Encoded { json: Some(&canonical(fields)), ..own });
    let fits = |it: Position| (it.index == 0) == (it.term == 0) && it.index < MOST_NUMBER;
    let (term, fit) = match &mut request {
        Request::Vote(it) => {
            (it.term, fits(Position { index: it.last_log_index, term: it.last_log_term }))
        }
        Request::Append(it) => {
            it.entries.extend(entries);
            (it.term, fits(it.prev) && it.entries.iter().all(|entry| entry.term > 0))
        }
        Request::Install(it) => (it.term, fits(it.last)),
        Request::PreVote | Request::Other(_) => (1, true),
    };
    // A term that has gone below zero is no dialect, and the checkers blame its sender.
    if fit && ((1..MOST_NUMBER).contains(&term) || term.cast_signed() < 0) {
        return (request, unread);
    }
    unreadable("numbers its terms or entries in a way of its own")
}

/// Reads the reply to a request.
pub(crate) fn reply(asked: &PendingRequest, json: &[u8]) -> (Reply, Unread) {
    let own = Encoded { bytes: json, json: Some(json) };
    match (Reply::read(asked, Some(own)), serde_json::from_slice(json)) {
        ((_, Unread::Unreadable(_)), Ok(Message { fields, .. })) => {
            Reply::read(asked, Some(Encoded { json: Some(&canonical(fields)), ..own }))
        }
        (read, _) => read,
    }
}

fn canonical(fields: Map<String, Value>) -> Vec<u8> {
    serde_json::to_vec(&fields).unwrap_or_default()
}

/// The fields of a message under the contract's names. Its entries are kept apart, since they may
/// be thousands.
struct Message {
    fields: Map<String, Value>,
    entries: Vec<EntrySeen>,
}

impl<'de> Deserialize<'de> for Message {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Self { fields: Map::new(), entries: Vec::new() })
    }
}

impl<'de> Visitor<'de> for Message {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a struct")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut from: A) -> Result<Self, A::Error> {
        while let Some(name) = from.next_key::<&str>()? {
            let own = normal(name);
            let usual = SPELLINGS.iter().find(|(_, others)| others.contains(&&*own));
            let usual = usual.map(|(it, _)| *it).filter(|it| !self.fields.contains_key(*it));
            let name = usual.map_or(own, str::to_owned);
            let value = if name == "entries" {
                self.entries =
                    from.next_value::<Vec<Entry>>()?.into_iter().map(|it| it.0).collect();
                Value::Null
            } else {
                from.next_value()?
            };
            self.fields.insert(name, value);
        }
        Ok(self)
    }
}

/// An entry. Its term and its command are found by name, or else as the only fields that are left.
struct Entry(EntrySeen);

impl<'de> Deserialize<'de> for Entry {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Self(EntrySeen { term: 0, command: 0 }))
    }
}

impl<'de> Visitor<'de> for Entry {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a struct")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut from: A) -> Result<Self, A::Error> {
        let (mut term, mut command, mut others) = (None, None, Vec::new());
        while let Some((name, value)) = from.next_entry::<&str, Scalar>()? {
            let has = |part: &str| {
                name.as_bytes()
                    .windows(part.len())
                    .any(|it| it.eq_ignore_ascii_case(part.as_bytes()))
            };
            if term.is_none() && has("term") {
                term = Some(value);
            } else if command.is_none()
                && (has("command") || has("cmd"))
                && !has("index")
                && !has("valid")
            {
                command = Some(value);
            } else if !has("index") && !has("idx") {
                others.push(value);
            }
        }
        let ((Some(term), Some(command), _)
        | (Some(term), None, &[command])
        | (None, Some(command), &[term])) = (term, command, &*others)
        else {
            return Err(A::Error::custom("no term or no command"));
        };
        let term = term
            .number
            .filter(|it| *it < MOST_NUMBER)
            .ok_or_else(|| A::Error::custom("no term"))?;
        Ok(Self(EntrySeen { term, command: command.hash }))
    }
}

/// A number, a text, a flag or nothing.
#[derive(Clone, Copy)]
pub(crate) struct Scalar {
    /// By this the checkers know it as a command.
    pub(crate) hash: u64,
    number: Option<u64>,
}

impl Scalar {
    const NOTHING: Self = Self { hash: 0, number: None };
}

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(Self::NOTHING)
    }
}

impl Visitor<'_> for Scalar {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number or a text")
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Self, E> {
        Ok(Self { hash: flag.into(), number: None })
    }

    fn visit_i64<E>(self, number: i64) -> Result<Self, E> {
        Ok(Self { hash: hashes::int_hash(number), number: None })
    }

    fn visit_u64<E>(self, number: u64) -> Result<Self, E> {
        Ok(Self { hash: hashes::int_hash(number.cast_signed()), number: Some(number) })
    }

    fn visit_str<E>(self, text: &str) -> Result<Self, E> {
        Ok(Self { hash: hashes::text_hash(text), number: None })
    }
}
