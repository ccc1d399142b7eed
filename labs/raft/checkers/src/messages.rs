//! Reads the messages between servers. One rule holds for every language and every type:
//!
//! - The contract's fields are found by name, in any order and among any others.
//! - Extra numbers may pass on whatever their sender knows, but change no known field's meaning.
//! - Everything else is *opaque*: other methods, extra lists, and requests that an extra flag marks
//!   as another kind. An opaque message may carry votes and entries.
//! - A message of the contract's methods that lacks one of its fields is *unreadable*.
//!
//! Messages in the contract's own types are decoded directly; all others come as JSON.

use raft_trace::Chunk;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use xxhash_rust::xxh3::xxh3_64;

use crate::traffic::{
    APPEND_ENTRIES, Append, AppendEntriesReply, EntrySeen, INSTALL_SNAPSHOT, Install, PRE_VOTE,
    PendingRequest, Position, REQUEST_VOTE, Reply, Request, RequestVoteArgs, RequestVoteReply,
};
use crate::{LogIndex, ServerId, Term, hashes};

/// A message as it travels.
#[derive(Clone, Copy, Debug)]
pub struct Encoded<'a> {
    /// All its bytes. Without `json`, they are a type of the contract's in postcard's format.
    pub bytes: &'a [u8],
    /// The same message with the names of its fields.
    pub json: Option<&'a [u8]>,
}

/// The part of a message that the checkers could not read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unread {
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
    /// Reads a request of `method`, and returns what is left unread of it, too.
    pub fn read(method: &'a str, message: Encoded<'_>) -> (Self, Unread) {
        let known = match method {
            REQUEST_VOTE => read(message, Fields::ballot).map(|(args, of)| (Self::Vote(args), of)),
            APPEND_ENTRIES => read(message, Fields::append)
                .map(|(append, extras)| (Self::Append(append.into()), extras)),
            INSTALL_SNAPSHOT => read(message, Fields::snapshot).map(|(args, extras)| {
                let InstallSnapshotArgs { term, leader_id: leader, chunk, .. } = args;
                let is_whole = chunk.is_none() && extras.is_empty();
                let last =
                    Position { index: args.last_included_index, term: args.last_included_term };
                (Self::Install(Install { term, leader, last, chunk, is_whole }), extras)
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

impl Reply {
    /// Reads the `answer` to `request`, which is none where the call has failed.
    pub fn read(request: &PendingRequest, answer: Option<Encoded<'_>>) -> (Self, Unread) {
        let Some(message) = answer else { return (Self::Error, Unread::Nothing) };
        let known = match *request {
            PendingRequest::Vote(_) => {
                read(message, Fields::vote).map(|(vote, of)| (Self::Vote(vote), of))
            }
            PendingRequest::Append(..) => read(message, Fields::acknowledgement)
                .map(|(reply, extras)| (Self::Append(reply), extras)),
            PendingRequest::Install(asked, _) => {
                read(message, Fields::installed).map(|(reply, extras)| {
                    // Figure 13 has no `success`, but a reply of the submission's own may.
                    let success = reply.term <= asked && !extras.contains(&Value::Bool(false));
                    let reply = AppendEntriesReply { term: reply.term, success, next_index: 0 };
                    (Self::Append(reply), extras)
                })
            }
            PendingRequest::PreVote => {
                return (Self::PreVote, opaque_unless(message, Fields::vote));
            }
            PendingRequest::Other(_) => return (Self::Other, opaque(message)),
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

fn read<'a, T: Deserialize<'a>>(message: Encoded<'a>, by_name: ByName<T>) -> Read<T> {
    let no_fields = || "has no named fields".to_owned();
    let Some(json) = message.json else {
        // Bytes that are left over mean that another type was sent.
        let Ok((known, [])) = postcard::take_from_bytes(message.bytes) else {
            return Err(no_fields());
        };
        return Ok((known, Vec::new()));
    };
    let value = serde_json::from_slice(json).map_err(|_| no_fields())?;
    let mut fields = Fields::of(value);
    let known = by_name(&mut fields)?;
    Ok((known, fields.0.into_iter().map(|(_, value)| value).collect()))
}

/// Leaves all of `message` unread.
pub fn opaque(message: Encoded<'_>) -> Unread {
    Unread::Opaque(xxh3_64(message.bytes))
}

fn opaque_unless<'a, T: Deserialize<'a>>(message: Encoded<'a>, by_name: ByName<T>) -> Unread {
    read(message, by_name).map_or_else(|_| opaque(message), |(_, extras)| unread(message, &extras))
}

fn unread(message: Encoded<'_>, extras: &[Value]) -> Unread {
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

    /// The data is left out.
    fn snapshot<'a>(&mut self) -> Result<InstallSnapshotArgs<'a>, String> {
        let _ = self.value(&["data", "snapshot"]);
        let chunk = match (self.take(&["offset"]).ok(), self.take(&["done"]).ok()) {
            (None, None) | (Some(0), Some(true)) => None,
            (offset, done) => Some(Chunk { offset: offset.unwrap_or(0), done: done == Some(true) }),
        };
        Ok(InstallSnapshotArgs {
            term: self.term()?,
            leader_id: self.take(&["leader_id", "leader"])?,
            last_included_index: self.take(&["last_included_index", "last_index"])?,
            last_included_term: self.take(&["last_included_term", "last_term"])?,
            _data: &[],
            chunk,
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

/// The arguments of InstallSnapshot, with the data left where it lies.
#[derive(Deserialize)]
struct InstallSnapshotArgs<'a> {
    term: Term,
    leader_id: ServerId,
    last_included_index: LogIndex,
    last_included_term: Term,
    _data: &'a [u8],
    /// The contract's type has no such field.
    #[serde(skip)]
    chunk: Option<Chunk>,
}

#[derive(Deserialize)]
struct InstallSnapshotReply {
    term: Term,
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

pub(crate) fn hash_of_command<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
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
    use serde_json::json;

    use super::*;

    const APPEND: &PendingRequest = &PendingRequest::Append(3, Position { index: 0, term: 0 });

    fn described(value: Value) -> Encoded<'static> {
        let bytes = value.to_string().leak().as_bytes();
        Encoded { bytes, json: Some(bytes) }
    }

    fn plain(value: impl serde::Serialize) -> Encoded<'static> {
        Encoded { bytes: postcard::to_stdvec(&value).unwrap().leak(), json: None }
    }

    fn with(mut value: Value, name: &str, extra: Value) -> Encoded<'static> {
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
            let read = Reply::read(APPEND, Some(described(value.clone())));
            assert_eq!(read, (refusal.clone(), unread), "{value}");
        }
        let with_list = described(json!({"term": 3, "success": false, "log": [1]}));
        assert_eq!(Reply::read(APPEND, Some(with_list)), (refusal, opaque(with_list)));
    }

    #[test]
    fn a_missing_field_is_named_and_never_guessed() {
        let why = |value| match Reply::read(APPEND, Some(described(value))) {
            (Reply::Other, Unread::Unreadable(why)) => why,
            other => panic!("{other:?}"),
        };
        assert_eq!(why(json!({"term": 3, "failed": false})), "has no field `success`");
        assert_eq!(why(json!([3, true, 0])), "has no field `term`");
        assert!(why(json!({"term": -1, "success": true})).starts_with("has a `term`"));
    }

    #[test]
    fn a_described_request_reads_like_the_contracts_own() {
        // The first number of a command is its variant.
        let encoded = plain((
            2_u64,
            1_u64,
            3_u64,
            1_u64,
            2_u8,
            (1_u64, 0_u8, 7_i64),
            (2_u64, 1_u8, "x"),
            3_u64,
        ));
        let (expected, _) = Request::read(APPEND_ENTRIES, encoded);
        assert!(matches!(&expected, Request::Append(append) if append.entries.len() == 2));
        let args = json!({"term": 2, "leader": 1, "prev_index": 3, "prev_term": 1, "commit": 3});
        let tagged =
            json!([{"term": 1, "command": {"Int": 7}}, {"term": 2, "command": {"Text": "x"}}]);
        let bare = json!([{"term": 1, "command": 7, "index": 4}, {"term": 2, "command": "x"}]);
        for entries in [tagged, bare] {
            let read = Request::read(APPEND_ENTRIES, with(args.clone(), "entries", entries));
            assert_eq!(read, (expected.clone(), Unread::Nothing));
        }
    }

    #[test]
    fn a_flag_makes_a_ballot_another_kind_of_message() {
        let args =
            RequestVoteArgs { term: 3, candidate_id: 1, last_log_index: 4, last_log_term: 2 };
        let fields = json!({"term": 3, "candidate_id": 1, "last_log_index": 4, "last_log_term": 2});
        let read = |extra| Request::read(REQUEST_VOTE, with(fields.clone(), "extra", extra));
        for extra in [json!(false), json!(7), json!("Vote")] {
            assert_eq!(read(extra), (Request::Vote(args.clone()), Unread::Fields));
        }
        for extra in [json!(true), json!("PreVote")] {
            assert!(matches!(read(extra), (Request::Other(REQUEST_VOTE), Unread::Opaque(_))));
        }
    }

    #[test]
    fn a_pre_vote_of_another_shape_is_opaque() {
        let encoded = plain([3_u64, 1, 4, 2]);
        assert_eq!(Request::read(PRE_VOTE, encoded), (Request::PreVote, Unread::Nothing));
        assert!(matches!(Request::read(PRE_VOTE, described(json!(3))).1, Unread::Opaque(_)));
    }
}
