//! Reads the messages between servers. One rule holds for every language and every type:
//!
//! - The contract's fields are found by name, in any order and among any others. Where no contract
//!   binds a Raft, a [`Reading`] says which fields they are.
//! - Extra numbers may pass on whatever their sender knows, but change no known field's meaning.
//! - Everything else is *opaque*: other methods, extra lists, and requests that an extra flag marks
//!   as another kind. An opaque message may carry votes and entries.
//! - A message of the contract's methods that lacks one of its fields is *unreadable*.
//!
//! Messages in the contract's own types are decoded directly; all others come as JSON.
//! Reading never changes a message: its receiver gets it as it was sent.

use std::collections::BTreeMap;

use raft_trace::Chunk;
use serde::{Deserialize, Deserializer};
use xxhash_rust::xxh3::xxh3_64;

use crate::fields::{Field, Fields, List, Part, Value, normal};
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

/// How the requests or the replies of a method are read where no contract binds them.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Reading {
    /// The [path](crate::Field::path) of each part; none if no field plays it. A part that is not
    /// listed is found by its names in the contract.
    pub paths: BTreeMap<Part, Option<String>>,
    /// What is added to the index of an entry: 1 where the first entry has index 0.
    pub offset: i128,
    /// What is added to the commit index.
    pub commit_offset: i128,
    /// The value by which a reply grants or accepts; none for `true`.
    pub yes: Option<Value<'static>>,
    /// The field that tells a vote from a pre-vote, with its value in a vote.
    pub real_vote: Option<(String, Value<'static>)>,
}

impl<'a> Request<'a> {
    /// Reads a request of `method`, and returns what is left unread of it, too.
    pub fn read(method: &'a str, message: Encoded<'_>) -> (Self, Unread) {
        Self::read_by(method, Source { message, reading: None, sender: None })
    }

    /// Reads a request of `sender` by a `reading`. Its `method` has the contract's name.
    pub fn read_as(
        method: &'a str,
        json: &[u8],
        reading: &Reading,
        sender: ServerId,
    ) -> (Self, Unread) {
        let message = Encoded { bytes: json, json: Some(json) };
        Self::read_by(method, Source { message, reading: Some(reading), sender: Some(sender) })
    }

    fn read_by(method: &'a str, source: Source<'_>) -> (Self, Unread) {
        let message = source.message;
        let known = match method {
            REQUEST_VOTE => source.read(Reader::ballot).map(|(args, extras)| {
                (if extras.is_pre_vote { Self::PreVote } else { Self::Vote(args) }, extras)
            }),
            APPEND_ENTRIES => source
                .read(Reader::append)
                .map(|(append, extras)| (Self::Append(append.into()), extras)),
            INSTALL_SNAPSHOT => source.read(Reader::snapshot).map(|(args, extras)| {
                let InstallSnapshotArgs { term, leader_id: leader, chunk, .. } = args;
                let is_whole = chunk.is_none() && !extras.has_any;
                let last =
                    Position { index: args.last_included_index, term: args.last_included_term };
                (Self::Install(Install { term, leader, last, chunk, is_whole }), extras)
            }),
            // Whatever it holds, it changes nothing that the checkers follow.
            PRE_VOTE => return (Self::PreVote, source.opaque_unless(Reader::ballot)),
            _ => return (Self::Other(method), opaque(message)),
        };
        match known {
            Ok((_, extras)) if extras.mark_another_kind => (Self::Other(method), opaque(message)),
            Ok((request, extras)) => (request, extras.unread(message)),
            Err(why) => (Self::Other(method), Unread::Unreadable(why)),
        }
    }
}

impl Reply {
    /// Reads the `answer` to `request`, which is none where the call has failed.
    pub fn read(request: &PendingRequest, answer: Option<Encoded<'_>>) -> (Self, Unread) {
        let Some(message) = answer else { return (Self::Error, Unread::Nothing) };
        Self::read_by(request, Source { message, reading: None, sender: None })
    }

    /// Reads the answer to `request` by a `reading`.
    pub fn read_as(request: &PendingRequest, json: &[u8], reading: &Reading) -> (Self, Unread) {
        let message = Encoded { bytes: json, json: Some(json) };
        Self::read_by(request, Source { message, reading: Some(reading), sender: None })
    }

    fn read_by(request: &PendingRequest, source: Source<'_>) -> (Self, Unread) {
        let known = match *request {
            PendingRequest::Vote(_) => {
                source.read(Reader::vote).map(|(vote, extras)| (Self::Vote(vote), extras))
            }
            PendingRequest::Append(..) => source
                .read(Reader::acknowledgement)
                .map(|(reply, extras)| (Self::Append(reply), extras)),
            PendingRequest::Install(asked, _) => {
                source.read(Reader::installed).map(|(reply, extras)| {
                    // Figure 13 has no `success`, but a reply of the submission's own may.
                    let success = reply.term <= asked && !extras.has_false;
                    let reply = AppendEntriesReply { term: reply.term, success, next_index: 0 };
                    (Self::Append(reply), extras)
                })
            }
            PendingRequest::PreVote => return (Self::PreVote, source.opaque_unless(Reader::vote)),
            PendingRequest::Other(_) => return (Self::Other, opaque(source.message)),
        };
        match known {
            Ok((reply, extras)) => (reply, extras.unread(source.message)),
            Err(why) => (Self::Other, Unread::Unreadable(why)),
        }
    }
}

/// Leaves all of `message` unread.
pub fn opaque(message: Encoded<'_>) -> Unread {
    Unread::Opaque(xxh3_64(message.bytes))
}

/// A message, with what is known about it from elsewhere.
#[derive(Clone, Copy)]
struct Source<'a> {
    message: Encoded<'a>,
    /// None where the contract binds it.
    reading: Option<&'a Reading>,
    /// None where the message must name its sender.
    sender: Option<ServerId>,
}

/// Takes the known fields of a message, or says why it cannot.
type Parts<'a, T> = fn(&mut Reader<'a>) -> Result<T, String>;

impl<'a> Source<'a> {
    fn read<T: Deserialize<'a>>(self, parts: Parts<'a, T>) -> Result<(T, Extras), String> {
        let no_fields = || "has no named fields".to_owned();
        let Some(json) = self.message.json else {
            // Bytes that are left over mean that another type was sent.
            let Ok((known, [])) = postcard::take_from_bytes(self.message.bytes) else {
                return Err(no_fields());
            };
            return Ok((known, Extras::default()));
        };
        let fields = Fields::parse(json).ok_or_else(no_fields)?;
        let mut reader = Reader { taken: vec![false; fields.0.len()], fields, source: self };
        let known = parts(&mut reader)?;
        Ok((known, reader.extras()))
    }

    fn opaque_unless<T: Deserialize<'a>>(self, parts: Parts<'a, T>) -> Unread {
        let read = self.read(parts);
        read.map_or_else(|_| opaque(self.message), |(_, extras)| extras.unread(self.message))
    }
}

/// What the fields are like that play no part.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
struct Extras {
    has_any: bool,
    has_list: bool,
    has_false: bool,
    /// Whether one reads like `pre_vote: true`, `heartbeat: true` or `kind: "PreVote"`.
    mark_another_kind: bool,
    /// Whether [`Reading::real_vote`] says so.
    is_pre_vote: bool,
}

impl Extras {
    fn unread(&self, message: Encoded<'_>) -> Unread {
        match self {
            Self { has_list: true, .. } => opaque(message),
            Self { has_any: true, .. } => Unread::Fields,
            _ => Unread::Nothing,
        }
    }
}

fn names_another_kind(name: &str) -> bool {
    let is_pre =
        name.starts_with("pre") && !name.starts_with("prev") && !name.starts_with("prelog");
    is_pre || name.starts_with("prevote") || name.starts_with("heartbeat")
}

/// Takes the fields of a message one by one.
struct Reader<'a> {
    source: Source<'a>,
    fields: Fields<'a>,
    taken: Vec<bool>,
}

impl<'a> Reader<'a> {
    fn extras(&self) -> Extras {
        let mut extras = Extras::default();
        let real_vote = self.source.reading.and_then(|reading| reading.real_vote.as_ref());
        let left = self.fields.0.iter().zip(&self.taken).filter(|(_, taken)| !**taken);
        for (Field { path, value }, _) in left {
            if let Some((_, real)) = real_vote.filter(|(marker, _)| marker == path) {
                extras.is_pre_vote = value != real;
                continue;
            }
            extras.has_any = true;
            extras.has_false |= *value == Value::Flag(false);
            extras.has_list |= matches!(value, Value::List(list) if list.length > 0);
            extras.mark_another_kind |= match value {
                Value::Flag(is_set) => *is_set,
                Value::Text(text) => names_another_kind(&normal(text)),
                // The name of a struct may be that of an enum's variant.
                Value::Other => path.split('.').any(names_another_kind),
                _ => false,
            };
        }
        extras
    }

    /// What the reading says of `part`, if it lists it.
    fn listed(&self, part: Part) -> Option<&'a Option<String>> {
        self.source.reading?.paths.get(&part)
    }

    fn value(&mut self, part: Part) -> Result<&Value<'a>, String> {
        let place = match self.listed(part) {
            Some(path) => self.fields.0.iter().position(|field| Some(&field.path) == path.as_ref()),
            None => self.fields.named(part),
        };
        let place = place.ok_or_else(|| match self.source.reading {
            Some(_) => format!("has no field that behaves like `{}`", part.names()[0]),
            None => format!("has no field `{}`", part.names()[0]),
        })?;
        self.taken[place] = true;
        Ok(&self.fields.0[place].value)
    }

    /// The number that plays `part`, as the contract counts.
    fn number<T: TryFrom<i128>>(&mut self, part: Part) -> Result<T, String> {
        let number = self.value(part)?.number();
        let number = number.map(|number| match (self.source.reading, part) {
            (Some(own), Part::LastIndex | Part::PrevIndex | Part::IncludedIndex) => {
                if number == -1 { 0 } else { number + own.offset }
            }
            (Some(own), Part::Commit) => (number + own.commit_offset).max(0),
            // Many write -1 for the term of no entry.
            (Some(_), Part::LastTerm | Part::PrevTerm | Part::IncludedTerm) if number == -1 => 0,
            _ => number,
        });
        number.and_then(|number| number.try_into().ok()).ok_or_else(|| outside_the_range(part))
    }

    fn says_yes(&mut self, part: Part) -> Result<bool, String> {
        match (self.source.reading.and_then(|reading| reading.yes.as_ref()), self.value(part)?) {
            (Some(yes), value) => Ok(value == yes),
            (None, Value::Flag(flag)) => Ok(*flag),
            _ => Err(outside_the_range(part)),
        }
    }

    fn sender(&mut self, part: Part) -> Result<ServerId, String> {
        let named = self.number(part);
        self.source.sender.map_or(named, Ok)
    }

    /// The term in a reply. Without a contract it may be left out, and 0 says nothing.
    fn replied_term(&mut self) -> Result<Term, String> {
        self.number(Part::Term).or_else(|why| self.source.reading.map(|_| 0).ok_or(why))
    }

    fn ballot(&mut self) -> Result<RequestVoteArgs, String> {
        Ok(RequestVoteArgs {
            term: self.number(Part::Term)?,
            candidate_id: self.sender(Part::Candidate)?,
            last_log_index: self.number(Part::LastIndex)?,
            last_log_term: self.number(Part::LastTerm)?,
        })
    }

    fn vote(&mut self) -> Result<RequestVoteReply, String> {
        let term = self.replied_term()?;
        Ok(RequestVoteReply { term, vote_granted: self.says_yes(Part::Granted)? })
    }

    fn append(&mut self) -> Result<AppendArgs, String> {
        Ok(AppendArgs {
            term: self.number(Part::Term)?,
            leader_id: self.sender(Part::Leader)?,
            prev_log_index: self.number(Part::PrevIndex)?,
            prev_log_term: self.number(Part::PrevTerm)?,
            entries: self.entries()?,
            leader_commit: self.number(Part::Commit)?,
        })
    }

    fn entries(&mut self) -> Result<Vec<EntrySeen>, String> {
        let is_bound = self.source.reading.is_none();
        let parts = [Part::EntryTerm, Part::Command].map(|part| (part, self.listed(part)));
        let entries = |list: &List<'_>| {
            let [terms, commands] = parts.map(|(part, listed)| {
                let column = list.columns.iter().find(|column| match listed {
                    Some(name) => name.as_ref() == Some(&column.name),
                    None => part.rank(&column.name).is_some(),
                });
                column.map_or(&[][..], |column| &column.values)
            });
            let entries = terms.iter().zip(commands).map(|(term, command)| {
                let is_command = !is_bound || matches!(command, Value::Number(_) | Value::Text(_));
                let command = command.hash().filter(|_| is_command)?;
                Some(EntrySeen { term: term.number()?.try_into().ok()?, command })
            });
            entries.collect::<Option<Vec<_>>>().filter(|all| all.len() == list.length)
        };
        match self.value(Part::Entries)? {
            Value::Nothing => Some(Vec::new()),
            Value::List(list) => entries(list),
            _ => None,
        }
        .ok_or_else(|| "has entries without a `term` and a `command`".to_owned())
    }

    /// The data is left out.
    fn snapshot(&mut self) -> Result<InstallSnapshotArgs<'a>, String> {
        let _ = self.value(Part::Data);
        let chunk = match (self.number(Part::Offset).ok(), self.says_yes(Part::Done).ok()) {
            (None, None) | (Some(0), Some(true)) => None,
            (offset, done) => Some(Chunk { offset: offset.unwrap_or(0), done: done == Some(true) }),
        };
        Ok(InstallSnapshotArgs {
            term: self.number(Part::Term)?,
            leader_id: self.sender(Part::Leader)?,
            last_included_index: self.number(Part::IncludedIndex)?,
            last_included_term: self.number(Part::IncludedTerm)?,
            _data: &[],
            chunk,
        })
    }

    fn installed(&mut self) -> Result<InstallSnapshotReply, String> {
        Ok(InstallSnapshotReply { term: self.replied_term()? })
    }

    /// Figure 2 has no `next_index`, and other hints take its place; 0 says nothing.
    fn acknowledgement(&mut self) -> Result<AppendEntriesReply, String> {
        let (term, success) = (self.replied_term()?, self.says_yes(Part::Success)?);
        let next_index = self.number(Part::NextIndex).ok();
        let next_index = next_index.or_else(|| self.after_match().filter(|_| success));
        Ok(AppendEntriesReply { term, success, next_index: next_index.unwrap_or_default() })
    }

    /// The index after the reply's `match_index`, by which libraries say how much they have stored.
    fn after_match(&self) -> Option<LogIndex> {
        let field = &self.fields.0[self.fields.named(Part::MatchIndex)?];
        match field.value.number()? {
            ..0 => Some(1),
            // Without a contract, it may count in any way, or be left 0.
            _ if self.source.reading.is_some() => None,
            index => LogIndex::try_from(index).ok()?.checked_add(1),
        }
    }
}

fn outside_the_range(part: Part) -> String {
    format!("has a `{}` outside its range", part.names()[0])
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
    use serde_json::{Value, json};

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
