//! Reads the messages between servers. One rule holds for every language and every type:
//!
//! - The contract's fields are found by name, in any order and among any others.
//! - Extra numbers may pass on whatever their sender knows, but change no known field's meaning.
//! - Everything else is *opaque*: other methods, extra lists, and requests that an extra flag marks
//!   as another kind. An opaque message may carry votes and entries.
//! - A message of the contract's methods that lacks one of its fields is *unreadable*.
//!
//! Messages in the contract's own types are decoded directly; all others carry a
//! [description](labrpc::describe) in JSON.

use std::sync::Arc;

use labrpc::{RpcError, describe, tap};
use labrt::trace::payload_hash;
use raft_api::{
    APPEND_ENTRIES, AppendEntriesReply, INSTALL_SNAPSHOT, InstallSnapshotArgs,
    InstallSnapshotReply, LogIndex, PRE_VOTE, REQUEST_VOTE, RequestVoteArgs, RequestVoteReply,
    ServerId, Term,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::traffic::{Append, EntrySeen, Install, Position, Reply, Request};
use crate::hashes;

/// The part of a message that the checkers could not read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Unread {
    /// They read all of it.
    Nothing,
    /// Extra numbers, flags or texts.
    Fields,
    /// Anything, votes and entries included; this is the hash of the message.
    Opaque(u64),
    /// Fields of the contract, for this reason: "has no field `term`".
    Unreadable(String),
}

impl<'a> Request<'a> {
    pub(super) fn read(method: &'a str, message: &[u8]) -> (Self, Unread) {
        let known = match method {
            REQUEST_VOTE => read(message, Fields::ballot).map(|(args, of)| (Self::Vote(args), of)),
            APPEND_ENTRIES => read(message, Fields::append)
                .map(|(append, extras)| (Self::Append(append.into()), extras)),
            INSTALL_SNAPSHOT => read(message, Fields::snapshot).map(|(args, extras)| {
                let InstallSnapshotArgs { term, leader_id: leader, .. } = args;
                let last =
                    Position { index: args.last_included_index, term: args.last_included_term };
                (Self::Install(Install { term, leader, last }), extras)
            }),
            // Whatever it holds, it changes nothing that the checkers follow.
            PRE_VOTE => return (Self::PreVote, opaque_unless(message, Fields::ballot)),
            _ => return (Self::Other(method), opaque(message)),
        };
        match known {
            Ok((_, extras)) if extras.iter().any(marks_another_kind) => {
                (Self::Other(method), opaque(message))
            }
            Ok((request, extras)) => (request, unread(message, &extras)),
            Err(why) => (Self::Other(method), Unread::Unreadable(why)),
        }
    }
}

/// The kind of a request, which decides how its reply is read.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    Vote,
    Append,
    /// Of the leader of this term.
    Install(Term),
    PreVote,
    Other,
}

impl From<&Request<'_>> for Kind {
    fn from(request: &Request<'_>) -> Self {
        match request {
            Request::Vote(_) => Self::Vote,
            Request::Append(_) => Self::Append,
            Request::Install(install) => Self::Install(install.term),
            Request::PreVote => Self::PreVote,
            Request::Other(_) => Self::Other,
        }
    }
}

impl Reply {
    pub(super) fn read(request: Kind, answer: Result<&[u8], &RpcError>) -> (Self, Unread) {
        let Ok(message) = answer else { return (Self::Error, Unread::Nothing) };
        let known = match request {
            Kind::Vote => read(message, Fields::vote).map(|(vote, of)| (Self::Vote(vote), of)),
            Kind::Append => read(message, Fields::acknowledgement)
                .map(|(reply, extras)| (Self::Append(reply), extras)),
            Kind::Install(asked) => read(message, Fields::installed).map(|(reply, extras)| {
                // Figure 13 has no `success`, but a reply of the submission's own may.
                let success = reply.term <= asked && !extras.contains(&Value::Bool(false));
                let reply = AppendEntriesReply { term: reply.term, success, next_index: 0 };
                (Self::Append(reply), extras)
            }),
            Kind::PreVote => return (Self::PreVote, opaque_unless(message, Fields::vote)),
            Kind::Other => return (Self::Other, opaque(message)),
        };
        match known {
            Ok((reply, extras)) => (reply, unread(message, &extras)),
            Err(why) => (Self::Other, Unread::Unreadable(why)),
        }
    }
}

/// A message and the values of its extra fields, or why it cannot be read.
type Read<T> = Result<(T, Vec<Value>), String>;

/// Takes the known fields of a message.
type ByName<T> = fn(&mut Fields) -> Result<T, String>;

fn read<'a, T: Deserialize<'a>>(message: &'a [u8], by_name: ByName<T>) -> Read<T> {
    let no_fields = || "has no named fields".to_owned();
    let (payload, description) = describe::split(message);
    let Some(description) = description else {
        return Ok((tap::decode(payload).ok_or_else(no_fields)?, Vec::new()));
    };
    let value = serde_json::from_slice(description).map_err(|_| no_fields())?;
    let mut fields = Fields::of(value);
    let known = by_name(&mut fields)?;
    Ok((known, fields.0.into_iter().map(|(_, value)| value).collect()))
}

pub(super) fn opaque(message: &[u8]) -> Unread {
    Unread::Opaque(payload_hash(message))
}

fn opaque_unless<'a, T: Deserialize<'a>>(message: &'a [u8], by_name: ByName<T>) -> Unread {
    read(message, by_name).map_or_else(|_| opaque(message), |(_, extras)| unread(message, &extras))
}

fn unread(message: &[u8], extras: &[Value]) -> Unread {
    match extras {
        [] => Unread::Nothing,
        extras if extras.iter().any(has_list) => opaque(message),
        _ => Unread::Fields,
    }
}

fn has_list(value: &Value) -> bool {
    match value {
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => fields.values().any(has_list),
        _ => false,
    }
}

/// Whether an extra field reads like `pre_vote: true`, `heartbeat: true` or `kind: "PreVote"`.
fn marks_another_kind(value: &Value) -> bool {
    match value {
        Value::Bool(is_set) => *is_set,
        Value::String(text) => {
            ["pre", "heartbeat"].iter().any(|kind| normal(text).starts_with(kind))
        }
        _ => false,
    }
}

/// A name without case and underscores: `prevLogIndex` and `prev_log_index` are the same field.
fn normal(name: &str) -> String {
    name.chars().filter(|c| *c != '_').map(|c| c.to_ascii_lowercase()).collect()
}

/// The fields of a message that are not read yet, by their [normal] names.
struct Fields(Vec<(String, Value)>);

impl Fields {
    /// The fields of `value`, followed by those of the structs in it: a type may wrap the
    /// contract's.
    fn of(value: Value) -> Self {
        let members: Vec<(String, Value)> = match value {
            Value::Object(fields) => fields.into_iter().collect(),
            Value::Array(items) => items.into_iter().map(|item| (String::new(), item)).collect(),
            _ => Vec::new(),
        };
        let (mut own, mut inner) = (Vec::new(), Vec::new());
        for (name, value) in members {
            match value {
                Value::Object(fields) => {
                    // The name may be that of an enum's variant, and so mark a kind.
                    own.push((String::new(), Value::String(name)));
                    inner.push(fields);
                }
                value => own.push((normal(&name), value)),
            }
        }
        // The contract's struct goes first, since a hint may have a `term` of its own.
        let is_main = |fields: &serde_json::Map<String, Value>| {
            ["success", "vote_granted", "leader_id", "candidate_id"]
                .iter()
                .any(|name| fields.contains_key(*name))
        };
        inner.sort_by_key(|fields| !is_main(fields));
        own.extend(inner.into_iter().flatten().map(|(name, value)| (normal(&name), value)));
        Self(own)
    }

    /// Removes the field of one of these names; the first is the contract's.
    fn value(&mut self, names: &[&str]) -> Result<Value, String> {
        let place = names
            .iter()
            .map(|name| normal(name))
            .find_map(|wanted| self.0.iter().position(|(name, _)| *name == wanted));
        let place = place.ok_or_else(|| format!("has no field `{}`", names[0]))?;
        Ok(self.0.remove(place).1)
    }

    fn take<T: DeserializeOwned>(&mut self, names: &[&str]) -> Result<T, String> {
        let value = self.value(names)?;
        T::deserialize(value)
            .map_err(|_| format!("has a `{}` outside the contract's range", names[0]))
    }

    fn term(&mut self) -> Result<Term, String> {
        self.take(&["term", "current_term"])
    }

    fn ballot(&mut self) -> Result<RequestVoteArgs, String> {
        Ok(RequestVoteArgs {
            term: self.term()?,
            candidate_id: self.take(&["candidate_id", "candidate"])?,
            last_log_index: self.take(&["last_log_index", "last_index"])?,
            last_log_term: self.take(&["last_log_term", "last_term"])?,
        })
    }

    fn vote(&mut self) -> Result<RequestVoteReply, String> {
        let term = self.term()?;
        Ok(RequestVoteReply { term, vote_granted: self.take(&["vote_granted", "granted"])? })
    }

    fn append(&mut self) -> Result<AppendArgs, String> {
        Ok(AppendArgs {
            term: self.term()?,
            leader_id: self.take(&["leader_id", "leader"])?,
            prev_log_index: self.take(&["prev_log_index", "prev_index"])?,
            prev_log_term: self.take(&["prev_log_term", "prev_term"])?,
            entries: match self.value(&["entries"])? {
                Value::Null => Some(Vec::new()),
                Value::Array(entries) => entries.iter().map(entry).collect(),
                _ => None,
            }
            .ok_or("has entries without a `term` and a `command`")?,
            leader_commit: self.take(&["leader_commit", "commit_index", "commit"])?,
        })
    }

    /// The data is left out. A chunk that is not the last is another kind of message.
    fn snapshot(&mut self) -> Result<InstallSnapshotArgs, String> {
        let _ = self.value(&["data", "snapshot"]);
        if self.take(&["done"]) == Ok(false) {
            self.0.push((String::new(), Value::Bool(true)));
        }
        Ok(InstallSnapshotArgs {
            term: self.term()?,
            leader_id: self.take(&["leader_id", "leader"])?,
            last_included_index: self.take(&["last_included_index", "last_index"])?,
            last_included_term: self.take(&["last_included_term", "last_term"])?,
            data: Arc::default(),
        })
    }

    fn installed(&mut self) -> Result<InstallSnapshotReply, String> {
        Ok(InstallSnapshotReply { term: self.term()? })
    }

    /// Figure 2 has no `next_index`, and other hints take its place; 0 says nothing.
    fn acknowledgement(&mut self) -> Result<AppendEntriesReply, String> {
        Ok(AppendEntriesReply {
            term: self.term()?,
            success: self.take(&["success", "ok"])?,
            next_index: self.take(&["next_index"]).unwrap_or_default(),
        })
    }
}

/// Reads a described entry. Its command is plain in JSON lines, and a variant of an enum in Rust.
fn entry(entry: &Value) -> Option<EntrySeen> {
    let field = |wanted: &str| {
        entry.as_object()?.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted))
    };
    let ((_, term), (_, command)) = (field("term")?, field("command")?);
    let command = match command.get("Int").or_else(|| command.get("Text")).unwrap_or(command) {
        Value::String(text) => hashes::text_hash(text),
        number => hashes::int_hash(number.as_i64()?),
    };
    Some(EntrySeen { term: term.as_u64()?, command })
}

/// The arguments of AppendEntries, with commands hashed where they lie.
#[derive(Deserialize)]
struct AppendArgs {
    term: Term,
    leader_id: ServerId,
    prev_log_index: LogIndex,
    prev_log_term: Term,
    entries: Vec<EntrySeen>,
    leader_commit: LogIndex,
}

impl From<AppendArgs> for Append {
    fn from(args: AppendArgs) -> Self {
        Self {
            term: args.term,
            leader: args.leader_id,
            prev: Position { index: args.prev_log_index, term: args.prev_log_term },
            entries: args.entries,
            commit: args.leader_commit,
        }
    }
}

pub(super) fn hash_of_command<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    /// A command without its own copy of a text.
    #[derive(Deserialize)]
    enum Borrowed<'a> {
        Int(i64),
        Text(&'a str),
    }
    Ok(match Borrowed::deserialize(from)? {
        Borrowed::Int(value) => hashes::int_hash(value),
        Borrowed::Text(text) => hashes::text_hash(text),
    })
}

#[cfg(test)]
mod tests {
    use raft_api::{AppendEntriesArgs, Entry};
    use serde_json::json;

    use super::*;

    fn described(value: Value) -> Vec<u8> {
        describe::attach(vec![0], value.to_string().as_bytes())
    }

    fn with(mut value: Value, name: &str, extra: Value) -> Vec<u8> {
        value[name] = extra;
        described(value)
    }

    #[test]
    fn known_fields_of_a_reply_are_found_by_name() {
        let refusal = Reply::Append(AppendEntriesReply { term: 3, success: false, next_index: 0 });
        for (value, unread) in [
            (json!({"term": 3, "success": false}), Unread::Nothing),
            (json!({"Success": false, "Term": 3, "XTerm": null, "XLen": 4}), Unread::Fields),
            (json!({"term": 3, "ok": false, "conflict": {"term": 1, "index": 2}}), Unread::Fields),
            (json!({"a": {"term": 1}, "base": {"term": 3, "success": false}}), Unread::Fields),
            (json!([{"term": 3, "success": false}, 9]), Unread::Fields),
        ] {
            let read = Reply::read(Kind::Append, Ok(&described(value.clone())));
            assert_eq!(read, (refusal.clone(), unread), "{value}");
        }
        let with_list = described(json!({"term": 3, "success": false, "log": [1]}));
        assert_eq!(Reply::read(Kind::Append, Ok(&with_list)), (refusal, opaque(&with_list)));
    }

    #[test]
    fn a_missing_field_is_named_and_never_guessed() {
        let why = |value| match Reply::read(Kind::Append, Ok(&described(value))) {
            (Reply::Other, Unread::Unreadable(why)) => why,
            other => panic!("{other:?}"),
        };
        assert_eq!(why(json!({"term": 3, "failed": false})), "has no field `success`");
        assert_eq!(why(json!([3, true, 0])), "has no field `term`");
        assert!(why(json!({"term": -1, "success": true})).starts_with("has a `term`"));
    }

    #[test]
    fn a_described_request_reads_like_the_contracts_own() {
        let entries =
            [Entry { term: 1, command: 7.into() }, Entry { term: 2, command: "x".into() }];
        let args = AppendEntriesArgs {
            term: 2,
            leader_id: 1,
            prev_log_index: 3,
            prev_log_term: 1,
            entries: entries.into(),
            leader_commit: 3,
        };
        let encoded = postcard::to_stdvec(&args).expect("it can be encoded");
        let (expected, _) = Request::read(APPEND_ENTRIES, &encoded);
        let plain = json!([{"term": 1, "command": 7, "index": 4}, {"term": 2, "command": "x"}]);
        for message in [described(json!(args)), with(json!(args), "entries", plain)] {
            let read = Request::read(APPEND_ENTRIES, &message);
            assert_eq!(read, (expected.clone(), Unread::Nothing));
        }
    }

    #[test]
    fn a_flag_makes_a_ballot_another_kind_of_message() {
        let args =
            RequestVoteArgs { term: 3, candidate_id: 1, last_log_index: 4, last_log_term: 2 };
        let read = |extra| Request::read(REQUEST_VOTE, &with(json!(args), "extra", extra));
        for extra in [json!(false), json!(7), json!("Vote")] {
            assert_eq!(read(extra), (Request::Vote(args.clone()), Unread::Fields));
        }
        for extra in [json!(true), json!("PreVote")] {
            assert!(matches!(read(extra), (Request::Other(REQUEST_VOTE), Unread::Opaque(_))));
        }
    }

    #[test]
    fn a_pre_vote_of_another_shape_is_opaque() {
        let args =
            RequestVoteArgs { term: 3, candidate_id: 1, last_log_index: 4, last_log_term: 2 };
        let encoded = postcard::to_stdvec(&args).expect("it can be encoded");
        assert_eq!(Request::read(PRE_VOTE, &encoded), (Request::PreVote, Unread::Nothing));
        assert!(matches!(Request::read(PRE_VOTE, &described(json!(3))).1, Unread::Opaque(_)));
    }
}
