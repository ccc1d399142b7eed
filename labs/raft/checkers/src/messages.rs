//! Parses the messages between servers. The same rules apply to every language and message type:
//!
//! - The fields of the lab's standard message types (the *contract*) are found by name. Their order
//!   does not matter, and a message may have extra fields. If an implementation has its own field
//!   names, a [`Reading`] maps its fields to the standard fields.
//! - Extra numeric fields may transmit anything that the sender knows, but they do not change the
//!   meaning of a known field.
//! - A message that does not fit these rules is *opaque*, which means that it may carry any votes
//!   and entries. This applies to other RPC methods, and to messages with an extra non-empty list.
//!   It also applies if an extra flag marks a request as a different kind of request.
//! - A message of one of the contract's methods is *unreadable* if it lacks a required field.
//!
//! Messages that use the contract's own types are decoded directly. All other messages are passed
//! to the checkers as JSON. Parsing never changes the message that the receiver gets.

use std::collections::BTreeMap;
use std::fmt;

use raft_trace::Chunk;
use serde::{Deserialize, Deserializer};
use xxhash_rust::xxh3::xxh3_64;

use crate::fields::{Field, Fields, List, Part, Value, normalize_name};
use crate::traffic::{
    APPEND_ENTRIES, Append, AppendEntriesReply, EntrySeen, INSTALL_SNAPSHOT, Install, PRE_VOTE,
    PendingRequest, Placement, Position, REQUEST_VOTE, Reply, Request, RequestVoteArgs,
    RequestVoteReply,
};
use crate::{LogIndex, ServerId, Term, hashes};

/// A serialized message between two servers.
#[derive(Clone, Copy, Debug)]
pub struct Encoded<'a> {
    /// The raw bytes of the message. If `json` is `None`, the bytes encode one of the lab's
    /// standard message types in the postcard format.
    pub bytes: &'a [u8],
    /// The message as JSON, which includes the field names.
    pub json: Option<&'a [u8]>,
}

/// The part of a message that the checkers could not parse.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unread {
    /// The whole message was parsed.
    Nothing,
    /// The message has extra fields, such as numbers, booleans or strings.
    Fields,
    /// The checkers cannot interpret the message, so it may carry any votes and entries. The value
    /// is the hash of the message.
    Opaque(u64),
    /// A required field is missing or invalid.
    Unreadable(FieldError),
}

/// The reason why the checkers could not parse a required field of a message. The text completes a
/// sentence about the message, as in "has no field `term`".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldError {
    /// The message has no named fields at all.
    NoFields,
    /// No field has one of the usual names for this part.
    Missing(Part),
    /// The field mapping does not identify a field of the message as this part.
    Unidentified(Part),
    /// The value of this part is not a number or a boolean in the valid range.
    OutOfRange(Part),
    /// The log entries have no valid term or command.
    InvalidEntries,
    /// The terms and indices cannot occur together in a Raft log.
    ImpossibleNumbers,
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoFields => f.write_str("has no named fields"),
            Self::Missing(part) => write!(f, "has no field `{}`", part.names()[0]),
            Self::Unidentified(part) => {
                write!(f, "has no field that could be identified as `{}`", part.names()[0])
            }
            Self::OutOfRange(part) => write!(f, "has a `{}` that is out of range", part.names()[0]),
            Self::InvalidEntries => {
                f.write_str("contains log entries that lack a valid `term` or `command` field")
            }
            Self::ImpossibleNumbers => f.write_str(
                "refers to a term or an entry that cannot exist, such as an entry of term 0. \
                 Either the value is wrong, or the code numbers terms or entries in an unusual way",
            ),
        }
    }
}

/// Specifies how to parse the requests or the replies of one RPC method. It is needed if an
/// implementation does not use the lab's standard message types.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Reading {
    /// Maps a Raft role, such as the commit index, to the [path](crate::Field::path) of the field
    /// with that role. `None` means that no field has the role. If a role is not in the map, its
    /// field is found by the usual field names.
    pub paths: BTreeMap<Part, Option<String>>,
    /// The value to add to the log indices in a request, except for the commit index. It is 1 if
    /// the implementation numbers its entries from 0.
    pub offset: i128,
    /// The value to add to the commit index.
    pub commit_offset: i128,
    /// The value with which a reply grants a vote or accepts entries. `None` means the boolean
    /// `true`.
    pub yes: Option<Value<'static>>,
    /// The path of the field that distinguishes a real vote from a pre-vote, and the value that
    /// this field has in a real vote.
    pub real_vote: Option<(String, Value<'static>)>,
}

impl<'a> Request<'a> {
    /// Parses a request of `method`. Also returns which part of the message could not be parsed.
    pub fn read(method: &'a str, message: Encoded<'_>) -> (Self, Unread) {
        Self::from_source(method, MessageSource { message, reading: None, sender: None })
    }

    /// Parses a JSON request from `sender`, with the field mapping in `reading`. `method` must be
    /// the lab's standard name for the RPC.
    pub fn read_as(
        method: &'a str,
        json: &[u8],
        reading: &Reading,
        sender: ServerId,
    ) -> (Self, Unread) {
        let message = Encoded { bytes: json, json: Some(json) };
        Self::from_source(
            method,
            MessageSource { message, reading: Some(reading), sender: Some(sender) },
        )
    }

    fn from_source(method: &'a str, source: MessageSource<'_>) -> (Self, Unread) {
        let message = source.message;
        let parse_result = match method {
            REQUEST_VOTE => source.read(FieldReader::vote_request).map(|(args, extras)| {
                (if extras.is_pre_vote { Self::PreVote } else { Self::Vote(args) }, extras)
            }),
            APPEND_ENTRIES => source.read(FieldReader::append_request).map(|(args, extras)| {
                let is_custom =
                    source.reading.is_some() || extras.has_any || extras.has_entry_fields;
                let placement = match (is_custom, args.has_misnumbered_entry) {
                    (false, _) => Placement::Defined,
                    (true, false) => Placement::Inferred,
                    (true, true) => Placement::Doubtful,
                };
                (Self::Append(Append { placement, ..args.into() }), extras)
            }),
            INSTALL_SNAPSHOT => source.read(FieldReader::snapshot_request).map(|(args, extras)| {
                let InstallSnapshotArgs { term, leader_id: leader, chunk, .. } = args;
                let is_whole = chunk.is_none() && !extras.has_any;
                let last =
                    Position { index: args.last_included_index, term: args.last_included_term };
                (Self::Install(Install { term, leader, last, chunk, is_whole }), extras)
            }),
            // The fields of a PreVote request are not needed, because it changes no state that the
            // checkers track.
            PRE_VOTE => return (Self::PreVote, source.unread_part(FieldReader::vote_request)),
            _ => return (Self::Other(method), opaque(message)),
        };
        match parse_result {
            Ok((_, extras)) if extras.marks_other_kind => (Self::Other(method), opaque(message)),
            Ok((request, extras)) => (request, extras.unread(message)),
            Err(reason) => (Self::Other(method), Unread::Unreadable(reason)),
        }
    }
}

impl Reply {
    /// Parses `answer`, the reply to `request`. `answer` is `None` if the call has failed.
    pub fn read(request: &PendingRequest, answer: Option<Encoded<'_>>) -> (Self, Unread) {
        let Some(message) = answer else { return (Self::Error, Unread::Nothing) };
        Self::from_source(request, MessageSource { message, reading: None, sender: None })
    }

    /// Parses the JSON reply to `request`, with the field mapping in `reading`.
    pub fn read_as(request: &PendingRequest, json: &[u8], reading: &Reading) -> (Self, Unread) {
        let message = Encoded { bytes: json, json: Some(json) };
        Self::from_source(request, MessageSource { message, reading: Some(reading), sender: None })
    }

    fn from_source(request: &PendingRequest, source: MessageSource<'_>) -> (Self, Unread) {
        let parse_result = match *request {
            PendingRequest::Vote(_) => source
                .read(FieldReader::vote_reply)
                .map(|(vote, extras)| (Self::Vote(vote), extras)),
            PendingRequest::Append(..) => source
                .read(FieldReader::append_reply)
                .map(|(reply, extras)| (Self::Append(reply), extras)),
            PendingRequest::Install(request_term, _) => {
                source.read(FieldReader::snapshot_reply).map(|(reply, extras)| {
                    // The reply in Figure 13 has no `success` field, but a custom reply type may
                    // have one. Any extra field that is `false` therefore counts as a refusal.
                    let success = reply.term <= request_term && !extras.has_false;
                    let reply = AppendEntriesReply { term: reply.term, success, next_index: 0 };
                    (Self::Append(reply), extras)
                })
            }
            PendingRequest::PreVote => {
                return (Self::PreVote, source.unread_part(FieldReader::vote_reply));
            }
            PendingRequest::Other(_) => return (Self::Other, opaque(source.message)),
        };
        match parse_result {
            Ok((reply, extras)) => (reply, extras.unread(source.message)),
            Err(reason) => (Self::Other, Unread::Unreadable(reason)),
        }
    }
}

/// Marks the whole `message` as opaque, which means that it may carry any votes and entries.
#[inline(never)]
pub fn opaque(message: Encoded<'_>) -> Unread {
    Unread::Opaque(xxh3_64(message.bytes))
}

/// A message to parse, with the context that is needed to parse it.
#[derive(Clone, Copy)]
struct MessageSource<'a> {
    message: Encoded<'a>,
    /// The field mapping for the message, or `None` if the message must have the fields of the
    /// lab's standard message type.
    reading: Option<&'a Reading>,
    /// The ID of the sender, or `None` if the ID must be read from the message.
    sender: Option<ServerId>,
}

/// A function that extracts the known fields of a message. The error is the reason why that failed.
type ExtractFn<'a, T> = fn(&mut FieldReader<'a>) -> Result<T, FieldError>;

impl<'a> MessageSource<'a> {
    fn read<T: Deserialize<'a>>(
        self,
        extract: ExtractFn<'a, T>,
    ) -> Result<(T, ExtraFields), FieldError> {
        let Some(json) = self.message.json else {
            // Leftover bytes mean that the sender used a different type.
            let Ok(value) = postcard::from_bytes_exact(self.message.bytes) else {
                return Err(FieldError::NoFields);
            };
            return Ok((value, ExtraFields::default()));
        };
        self.read_json(json, extract)
    }

    /// Reads the message from its `json` description. This function is not inlined, because most
    /// messages have no description.
    #[inline(never)]
    fn read_json<T>(
        self,
        json: &'a [u8],
        extract: ExtractFn<'a, T>,
    ) -> Result<(T, ExtraFields), FieldError> {
        let fields = Fields::parse(json).ok_or(FieldError::NoFields)?;
        let mut reader = FieldReader { is_used: vec![false; fields.0.len()], fields, source: self };
        let value = extract(&mut reader)?;
        Ok((value, reader.extras()))
    }

    fn unread_part<T: Deserialize<'a>>(self, extract: ExtractFn<'a, T>) -> Unread {
        let parse_result = self.read(extract);
        parse_result
            .map_or_else(|_| opaque(self.message), |(_, extras)| extras.unread(self.message))
    }
}

/// Number of fields in a standard log entry, which are the term and the command.
const ENTRY_FIELD_COUNT: usize = 2;

/// A summary of the extra fields of a message, which have no role in Raft.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
struct ExtraFields {
    has_any: bool,
    has_list: bool,
    has_false: bool,
    /// Whether the log entries have other fields than the term and the command.
    has_entry_fields: bool,
    /// Whether an extra field may turn the request into another kind of request, such as a
    /// pre-vote. Any extra flag that is `true` counts, such as `pre_vote: true`. A name such as
    /// `kind: "PreVote"` also counts.
    marks_other_kind: bool,
    /// Whether the field that [`Reading::real_vote`] specifies marks the request as a pre-vote.
    is_pre_vote: bool,
}

impl ExtraFields {
    fn unread(&self, message: Encoded<'_>) -> Unread {
        match self {
            Self { has_list: true, .. } => opaque(message),
            Self { has_any: true, .. } => Unread::Fields,
            _ => Unread::Nothing,
        }
    }
}

fn is_other_kind_name(name: &str) -> bool {
    let is_pre =
        name.starts_with("pre") && !name.starts_with("prev") && !name.starts_with("prelog");
    is_pre || name.starts_with("prevote") || name.starts_with("heartbeat")
}

/// Extracts the fields of a message one by one, and records which fields were used.
struct FieldReader<'a> {
    source: MessageSource<'a>,
    fields: Fields<'a>,
    is_used: Vec<bool>,
}

impl<'a> FieldReader<'a> {
    fn extras(&self) -> ExtraFields {
        let has_entry_fields = self.fields.0.iter().any(|field| match &field.value {
            Value::List(list) => list.columns.len() > ENTRY_FIELD_COUNT,
            _ => false,
        });
        let mut extras = ExtraFields { has_entry_fields, ..ExtraFields::default() };
        let real_vote = self.source.reading.and_then(|reading| reading.real_vote.as_ref());
        let unused_fields =
            self.fields.0.iter().zip(&self.is_used).filter(|(_, is_used)| !**is_used);
        for (Field { path, value }, _) in unused_fields {
            if let Some((_, real_value)) = real_vote.filter(|(marker, _)| marker == path) {
                extras.is_pre_vote = value != real_value;
                continue;
            }
            extras.has_any = true;
            extras.has_false |= *value == Value::Flag(false);
            extras.has_list |= matches!(value, Value::List(list) if list.length > 0);
            extras.marks_other_kind |= match value {
                Value::Flag(is_set) => *is_set,
                Value::Text(text) => is_other_kind_name(&normalize_name(text)),
                // Check the path of a nested struct too, because it may be the name of an enum
                // variant such as `PreVote`.
                Value::Other => path.split('.').any(is_other_kind_name),
                _ => false,
            };
        }
        extras
    }

    /// Returns the entry for the role `part` in the field mapping. Returns `None` if there is no
    /// mapping, or if the mapping does not list that role.
    fn mapped_path(&self, part: Part) -> Option<&'a Option<String>> {
        self.source.reading?.paths.get(&part)
    }

    fn value(&mut self, part: Part) -> Result<&Value<'a>, FieldError> {
        let index = match self.mapped_path(part) {
            Some(path) => self.fields.0.iter().position(|field| Some(&field.path) == path.as_ref()),
            None => self.fields.find_by_role(part),
        };
        let index = index.ok_or(match self.source.reading {
            Some(_) => FieldError::Unidentified(part),
            None => FieldError::Missing(part),
        })?;
        self.is_used[index] = true;
        Ok(&self.fields.0[index].value)
    }

    /// Returns the number in the field that has the role `part`. Log indices are converted to the
    /// lab's standard numbering, in which the first entry has index 1.
    fn number<T: TryFrom<i128>>(&mut self, part: Part) -> Result<T, FieldError> {
        let number = self.value(part)?.number();
        let number = number.map(|number| match (self.source.reading, part) {
            (Some(reading), Part::LastIndex | Part::PrevIndex | Part::IncludedIndex) => {
                if number == -1 { 0 } else { number + reading.offset }
            }
            (Some(reading), Part::Commit) => (number + reading.commit_offset).max(0),
            // Many implementations use -1 as the term of an entry that does not exist.
            (Some(_), Part::LastTerm | Part::PrevTerm | Part::IncludedTerm) if number == -1 => 0,
            _ => number,
        });
        number.and_then(|number| number.try_into().ok()).ok_or(FieldError::OutOfRange(part))
    }

    fn boolean(&mut self, part: Part) -> Result<bool, FieldError> {
        match (self.source.reading.and_then(|reading| reading.yes.as_ref()), self.value(part)?) {
            (Some(yes), value) => Ok(value == yes),
            (None, Value::Flag(flag)) => Ok(*flag),
            _ => Err(FieldError::OutOfRange(part)),
        }
    }

    fn sender(&mut self, part: Part) -> Result<ServerId, FieldError> {
        let id_in_message = self.number(part);
        self.source.sender.map_or(id_in_message, Ok)
    }

    /// Returns the term in a reply. A reply that is parsed with a field mapping ([`Reading`]) may
    /// omit the term. The result is then 0, which means unknown.
    fn reply_term(&mut self) -> Result<Term, FieldError> {
        self.number(Part::Term).or_else(|reason| self.source.reading.map(|_| 0).ok_or(reason))
    }

    fn vote_request(&mut self) -> Result<RequestVoteArgs, FieldError> {
        Ok(RequestVoteArgs {
            term: self.number(Part::Term)?,
            candidate_id: self.sender(Part::Candidate)?,
            last_log_index: self.number(Part::LastIndex)?,
            last_log_term: self.number(Part::LastTerm)?,
        })
    }

    fn vote_reply(&mut self) -> Result<RequestVoteReply, FieldError> {
        let term = self.reply_term()?;
        Ok(RequestVoteReply { term, vote_granted: self.boolean(Part::Granted)? })
    }

    fn append_request(&mut self) -> Result<AppendArgs, FieldError> {
        Ok(AppendArgs {
            term: self.number(Part::Term)?,
            leader_id: self.sender(Part::Leader)?,
            prev_log_index: self.number(Part::PrevIndex)?,
            prev_log_term: self.number(Part::PrevTerm)?,
            entries: self.entries()?,
            leader_commit: self.number(Part::Commit)?,
            has_misnumbered_entry: self.has_misnumbered_entry().unwrap_or(false),
        })
    }

    /// Returns `true` if the `index` fields of the entries differ from the expected sequence
    /// `prev_index + 1`, `prev_index + 2`, and so on. Returns `None` if the entries have no such
    /// field.
    fn has_misnumbered_entry(&mut self) -> Option<bool> {
        let prev_index = self.value(Part::PrevIndex).ok()?.number()?;
        let Value::List(list) = self.value(Part::Entries).ok()? else { return None };
        let column = list.columns.iter().find(|column| column.name.ends_with("index"))?;
        let mut indices = column.values.iter().zip(prev_index.checked_add(1)?..i128::MAX);
        Some(indices.any(|(value, expected)| value.number() != Some(expected)))
    }

    fn entries(&mut self) -> Result<Vec<EntrySeen>, FieldError> {
        let uses_contract = self.source.reading.is_none();
        let parts = [Part::EntryTerm, Part::Command].map(|part| (part, self.mapped_path(part)));
        let entries = |list: &List<'_>| {
            let [terms, commands] = parts.map(|(part, mapped_path)| {
                let column = list.columns.iter().find(|column| match mapped_path {
                    Some(name) => name.as_ref() == Some(&column.name),
                    None => part.rank(&column.name).is_some(),
                });
                column.map_or(&[][..], |column| &column.values)
            });
            let entries = terms.iter().zip(commands).map(|(term, command)| {
                let is_command =
                    !uses_contract || matches!(command, Value::Number(_) | Value::Text(_));
                let command = command.hash().filter(|_| is_command)?;
                Some(EntrySeen { term: term.number()?.try_into().ok()?, command })
            });
            entries.collect::<Option<Vec<_>>>().filter(|entries| entries.len() == list.length)
        };
        match self.value(Part::Entries)? {
            Value::Nothing => Some(Vec::new()),
            Value::List(list) => entries(list),
            _ => None,
        }
        .ok_or(FieldError::InvalidEntries)
    }

    /// Extracts the fields of an InstallSnapshot request, except for the snapshot data.
    fn snapshot_request(&mut self) -> Result<InstallSnapshotArgs<'a>, FieldError> {
        let _ = self.value(Part::Data);
        let chunk = match (self.number(Part::Offset).ok(), self.boolean(Part::Done).ok()) {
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

    fn snapshot_reply(&mut self) -> Result<InstallSnapshotReply, FieldError> {
        Ok(InstallSnapshotReply { term: self.reply_term()? })
    }

    /// Extracts the fields of an AppendEntries reply. `next_index` is optional, because Figure 2
    /// does not have it and implementations may send other hints. It is 0 if it is unknown.
    fn append_reply(&mut self) -> Result<AppendEntriesReply, FieldError> {
        let (term, success) = (self.reply_term()?, self.boolean(Part::Success)?);
        let next_index = self.number(Part::NextIndex).ok();
        let next_index = next_index.or_else(|| self.index_after_match().filter(|_| success));
        Ok(AppendEntriesReply { term, success, next_index: next_index.unwrap_or_default() })
    }

    /// Returns the index after the reply's `match_index`. Raft libraries use that field to report
    /// how many entries a follower has stored.
    fn index_after_match(&self) -> Option<LogIndex> {
        let field = &self.fields.0[self.fields.find_by_role(Part::MatchIndex)?];
        match field.value.number()? {
            ..0 => Some(1),
            // Ignore the field if the implementation does not use the lab's standard message types.
            // Such an implementation may use any numbering, or leave the field 0.
            _ if self.source.reading.is_some() => None,
            index => LogIndex::try_from(index).ok()?.checked_add(1),
        }
    }
}

/// The arguments of AppendEntries. Each command is hashed during deserialization, without being
/// copied.
#[derive(Deserialize)]
struct AppendArgs {
    term: Term,
    leader_id: ServerId,
    prev_log_index: LogIndex,
    prev_log_term: Term,
    entries: Vec<EntrySeen>,
    leader_commit: LogIndex,
    /// Deserialization skips this field, because the lab's standard entries have no index field.
    #[serde(skip)]
    has_misnumbered_entry: bool,
}

/// The arguments of InstallSnapshot. The snapshot data is borrowed from the message, not copied.
#[derive(Deserialize)]
struct InstallSnapshotArgs<'a> {
    term: Term,
    leader_id: ServerId,
    last_included_index: LogIndex,
    last_included_term: Term,
    _data: &'a [u8],
    /// The position of this chunk in the snapshot. Deserialization skips this field, because the
    /// lab's standard InstallSnapshot type does not have it.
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
            placement: Placement::Defined,
        }
    }
}

pub(crate) fn deserialize_command_hash<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<u64, D::Error> {
    /// A command that borrows its string from the message.
    #[derive(Deserialize)]
    enum BorrowedCommand<'a> {
        Int(i64),
        Text(&'a str),
    }
    Ok(match BorrowedCommand::deserialize(deserializer)? {
        BorrowedCommand::Int(value) => hashes::int_hash(value),
        BorrowedCommand::Text(text) => hashes::text_hash(text),
    })
}

#[cfg(test)]
mod tests;
