//! Parses the fields of a JSON message, and defines the roles that a field can have in Raft.

use std::borrow::Cow;
use std::fmt;

use serde::de::{Deserialize, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};

use crate::hashes;

/// Maximum number of fields that are stored for one message. Further fields are dropped, to limit
/// memory usage and processing time.
const MAX_FIELDS: usize = 1000;

/// The role that a field of a message or log entry has in Raft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// The term of the message's sender.
    Term,
    /// The ID of the server that requests votes.
    Candidate,
    /// The ID of the server that sends entries or a snapshot.
    Leader,
    /// The index of the candidate's last log entry.
    LastIndex,
    /// The term of the candidate's last log entry.
    LastTerm,
    /// The index of the entry directly before the sent entries.
    PrevIndex,
    /// The term of the entry directly before the sent entries.
    PrevTerm,
    /// The index of the last entry that a snapshot includes.
    IncludedIndex,
    /// The term of the last entry that a snapshot includes.
    IncludedTerm,
    /// The list of entries.
    Entries,
    /// The term of an entry.
    EntryTerm,
    /// The command of an entry.
    Command,
    /// The leader's commit index.
    Commit,
    /// The bytes of a snapshot.
    Data,
    /// The byte offset of a chunk in its snapshot.
    Offset,
    /// Whether a chunk is the last chunk of its snapshot.
    Done,
    /// Whether a vote is granted.
    Granted,
    /// Whether the follower has accepted the entries.
    Success,
    /// The index of the next entry that the leader should send.
    NextIndex,
    /// The last index that a follower has stored.
    MatchIndex,
}

impl Part {
    /// Returns the names that a field with this role can have. The first name comes from the lab's
    /// standard message types, and the others are alternatives.
    pub fn names(self) -> &'static [&'static str] {
        match self {
            Self::Term => &["term", "current_term"],
            Self::Candidate => &["candidate_id", "candidate"],
            Self::Leader => &["leader_id", "leader"],
            Self::LastIndex => &["last_log_index", "last_index"],
            Self::LastTerm => &["last_log_term", "last_term"],
            Self::PrevIndex => &["prev_log_index", "prev_index"],
            Self::PrevTerm => &["prev_log_term", "prev_term"],
            Self::IncludedIndex => &["last_included_index", "last_index"],
            Self::IncludedTerm => &["last_included_term", "last_term"],
            Self::Entries => &["entries"],
            Self::EntryTerm => &["term"],
            Self::Command => &["command"],
            Self::Commit => &["leader_commit", "commit_index", "commit"],
            Self::Data => &["data", "snapshot"],
            Self::Offset => &["offset"],
            Self::Done => &["done"],
            Self::Granted => &["vote_granted", "granted"],
            Self::Success => &["success", "ok"],
            Self::NextIndex => &["next_index"],
            Self::MatchIndex => &["match_index", "matched"],
        }
    }

    /// Looks up the last segment of `path` in [`names`](Self::names), and returns its position in
    /// that list, if any. Underscores in the listed names are ignored.
    pub fn rank(self, path: &str) -> Option<usize> {
        // Compare backwards, because most names then differ at the first comparison.
        let name = path.bytes().rev().take_while(|c| *c != b'.');
        self.names()
            .iter()
            .position(|role_name| role_name.bytes().rev().filter(|c| *c != b'_').eq(name.clone()))
    }
}

/// The value of a field in a JSON message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value<'a> {
    /// The JSON value `null`.
    Nothing,
    /// A boolean.
    Flag(bool),
    /// An integer.
    Number(i128),
    /// A string.
    Text(Cow<'a, str>),
    /// A JSON array.
    List(Box<List<'a>>),
    /// A floating-point number or a struct. The fields of a struct are stored as separate `Field`s.
    Other,
}

impl Value<'_> {
    /// Returns the integer, or `None` if the value is not an integer.
    pub fn number(&self) -> Option<i128> {
        if let Self::Number(number) = self { Some(*number) } else { None }
    }

    /// Returns the [hash](crate::Command::hash) that this value has when it is used as a command.
    /// Returns `None` for a list, a struct or a floating-point number.
    pub fn hash(&self) -> Option<u64> {
        match self {
            Self::Nothing => Some(0),
            Self::Flag(flag) => Some((*flag).into()),
            Self::Number(number) => Some(hashes::int_hash(*number as i64)),
            Self::Text(text) => Some(hashes::text_hash(text)),
            Self::List(_) | Self::Other => None,
        }
    }

    /// Returns a copy that does not borrow from the message. A list becomes [`Other`](Self::Other).
    pub fn kept(&self) -> Value<'static> {
        match self {
            Self::Nothing => Value::Nothing,
            Self::Flag(flag) => Value::Flag(*flag),
            Self::Number(number) => Value::Number(*number),
            Self::Text(text) => Value::Text(text.to_string().into()),
            Self::List(_) | Self::Other => Value::Other,
        }
    }
}

/// A JSON array. An array of structs is stored column by column, because a message may have
/// thousands of entries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct List<'a> {
    /// Number of items in the list.
    pub length: usize,
    /// One column for each field of the list's items.
    pub columns: Vec<Column<'a>>,
}

/// The values that one field has in all items of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column<'a> {
    /// The name of the field, normalized in the same way as a [`Field::path`].
    pub name: String,
    /// The values of the field. There are fewer values than list items if some items lack the
    /// field.
    pub values: Vec<Value<'a>>,
    raw_name: Cow<'a, str>,
}

/// A field of a message.
#[derive(Clone, Debug)]
pub struct Field<'a> {
    /// The path of the field through the enclosing structs, such as `last.index`. Names are in
    /// lowercase and have no underscores.
    pub path: String,
    /// The value of the field.
    pub value: Value<'a>,
}

/// The fields of a message, including the fields of all nested structs.
#[derive(Clone, Debug, Default)]
pub struct Fields<'a>(pub Vec<Field<'a>>);

impl<'a> Fields<'a> {
    /// Parses a message. Returns `None` if the message is not valid JSON. The items of a tuple
    /// become fields with empty names.
    pub fn parse(json: &'a [u8]) -> Option<Self> {
        let (mut fields, mut deserializer) =
            (Vec::new(), serde_json::Deserializer::from_slice(json));
        Parser::Message(&mut fields)
            .deserialize(&mut deserializer)
            .and_then(|_| deserializer.end())
            .ok()?;
        Some(Self(fields))
    }

    /// Returns the value of the field at `path`, if that field exists.
    pub fn get(&self, path: &str) -> Option<&Value<'a>> {
        self.0.iter().find(|field| field.path == path).map(|field| &field.value)
    }

    /// Returns the index of the field whose name best matches the role `part`.
    ///
    /// If several fields have the same name, the outermost field wins. At the same depth, the
    /// function prefers a field in the main struct, which is the struct with a field such as
    /// `success` or `leader_id`. For example, a reply may have a second `term` field in a nested
    /// struct that describes a log conflict.
    pub(crate) fn find_by_role(&self, part: Part) -> Option<usize> {
        let parent_len = |field: &Field<'_>| field.path.rfind('.').map_or(0, |dot| dot + 1);
        let is_outside_main_struct = |field: &Field<'_>| {
            let main_roles = [Part::Success, Part::Granted, Part::Leader, Part::Candidate];
            !self.0.iter().any(|other| {
                other.path[..parent_len(other)] == field.path[..parent_len(field)]
                    && main_roles.iter().any(|part| part.rank(&other.path) == Some(0))
            })
        };
        let ranked_fields = self.0.iter().enumerate().filter_map(|(index, field)| {
            let rank = part.rank(&field.path).filter(|_| field.value != Value::Other)?;
            let depth = field.path.bytes().filter(|c| *c == b'.').count();
            Some((rank, depth, depth > 0 && is_outside_main_struct(field), index))
        });
        ranked_fields.min().map(|(.., index)| index)
    }
}

/// Converts a field name to lowercase and removes underscores, so that `prevLogIndex` and
/// `prev_log_index` are equal.
pub(crate) fn normalize_name(name: &str) -> String {
    let mut name = name.to_ascii_lowercase();
    name.retain(|c| c != '_');
    name
}

/// A parser for one JSON value. The variant specifies where in the message the value appears.
enum Parser<'to, 'a> {
    /// Parses a whole message, and appends its fields to the vector.
    Message(&'to mut Vec<Field<'a>>),
    /// Parses the field at the given path, and appends its nested fields to the vector.
    Field(&'to mut Vec<Field<'a>>, &'to str),
    /// Parses one list item, and adds its fields to the columns of the list.
    Item(&'to mut List<'a>),
    /// Parses one field of a list item.
    ItemField,
}

/// A key of a JSON object. The key is borrowed from the input unless it contains escape sequences.
#[derive(serde::Deserialize)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'a> DeserializeSeed<'a> for Parser<'_, 'a> {
    type Value = Value<'a>;

    fn deserialize<D: Deserializer<'a>>(self, deserializer: D) -> Result<Value<'a>, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'a> Deserialize<'a> for Value<'a> {
    fn deserialize<D: Deserializer<'a>>(deserializer: D) -> Result<Self, D::Error> {
        Parser::ItemField.deserialize(deserializer)
    }
}

impl<'a> Visitor<'a> for Parser<'_, 'a> {
    type Value = Value<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E>(self) -> Result<Value<'a>, E> {
        Ok(Value::Nothing)
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Value<'a>, E> {
        Ok(Value::Flag(flag))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value<'a>, E> {
        Ok(Value::Number(number.into()))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Value<'a>, E> {
        Ok(Value::Number(number.into()))
    }

    fn visit_f64<E>(self, _: f64) -> Result<Value<'a>, E> {
        Ok(Value::Other)
    }

    fn visit_borrowed_str<E>(self, text: &'a str) -> Result<Value<'a>, E> {
        Ok(Value::Text(text.into()))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value<'a>, E> {
        Ok(Value::Text(text.to_owned().into()))
    }

    fn visit_seq<A: SeqAccess<'a>>(self, mut seq: A) -> Result<Value<'a>, A::Error> {
        if let Self::Message(fields) = self {
            while let Some(value) = seq.next_element_seed(Parser::Field(fields, ""))? {
                fields.extend(
                    (fields.len() < MAX_FIELDS).then_some(Field { path: String::new(), value }),
                );
            }
            return Ok(Value::Other);
        }
        let mut list = List::default();
        while seq.next_element_seed(Parser::Item(&mut list))?.is_some() {
            list.length += 1;
        }
        Ok(Value::List(Box::new(list)))
    }

    fn visit_map<A: MapAccess<'a>>(mut self, mut map: A) -> Result<Value<'a>, A::Error> {
        let mut object_value = Value::Other;
        while let Some(Key(key)) = map.next_key()? {
            let (fields, path) = match &mut self {
                Self::Message(fields) => (fields, normalize_name(&key)),
                Self::Field(fields, outer) => {
                    (fields, format!("{outer:.200}.{}", normalize_name(&key)))
                }
                Self::Item(list) => {
                    list.add(key, map.next_value()?);
                    continue;
                }
                Self::ItemField => {
                    let value = map.next_value()?;
                    // Unwrap the command, because a Rust server serializes it as an enum variant.
                    if key == "Int" || key == "Text" {
                        object_value = value;
                    }
                    continue;
                }
            };
            let value = map.next_value_seed(Parser::Field(fields, &path))?;
            fields.extend((fields.len() < MAX_FIELDS).then_some(Field { path, value }));
        }
        Ok(object_value)
    }
}

impl<'a> List<'a> {
    /// Maximum number of fields that are stored for the items of a list. No real log entry has more
    /// fields, and the linear search for a column would be slow without a limit.
    const MAX_COLUMNS: usize = 32;

    fn add(&mut self, raw_name: Cow<'a, str>, value: Value<'a>) {
        if let Some(column) = self.columns.iter_mut().find(|column| column.raw_name == raw_name) {
            column.values.push(value);
        } else if self.columns.len() < Self::MAX_COLUMNS {
            self.columns.push(Column {
                name: normalize_name(&raw_name),
                values: vec![value],
                raw_name,
            });
        }
    }
}
