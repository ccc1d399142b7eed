//! The fields of a message in JSON, and the parts that they can play in Raft.

use std::borrow::Cow;
use std::fmt;

use serde::de::{Deserialize, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};

use crate::hashes;

/// Further fields are dropped, which bounds the memory and the time that a message takes.
const MOST_FIELDS: usize = 1000;

/// What a field of a message, or of an entry, can stand for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Part {
    /// The term of whoever sends the message.
    Term,
    /// The server that asks for votes.
    Candidate,
    /// The server that sends entries or a snapshot.
    Leader,
    /// The index of a candidate's last entry.
    LastIndex,
    /// The term of that entry.
    LastTerm,
    /// The index of the entry before those that are sent.
    PrevIndex,
    /// The term of that entry.
    PrevTerm,
    /// The index of a snapshot's last entry.
    IncludedIndex,
    /// The term of that entry.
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
    /// Where a chunk stands in its snapshot.
    Offset,
    /// Whether a chunk is the last.
    Done,
    /// Whether a vote is granted.
    Granted,
    /// Whether entries are accepted.
    Success,
    /// Where the leader should go on.
    NextIndex,
    /// The last index that a follower has stored.
    MatchIndex,
}

impl Part {
    /// Its name in the contract, followed by short forms.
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

    /// The place of the last name of `path` among [`names`](Self::names); none if it is not there.
    pub fn rank(self, path: &str) -> Option<usize> {
        let name = path.rsplit('.').next().unwrap_or(path);
        self.names().iter().position(|own| own.bytes().filter(|c| *c != b'_').eq(name.bytes()))
    }
}

/// A value in a message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Value<'a> {
    /// `null`.
    Nothing,
    /// A flag.
    Flag(bool),
    /// A whole number.
    Number(i128),
    /// A text.
    Text(Cow<'a, str>),
    /// A list.
    List(Box<List<'a>>),
    /// A struct, whose fields are listed beside it, or a fraction.
    Other,
}

impl Value<'_> {
    /// The number, if it is one.
    pub fn number(&self) -> Option<i128> {
        if let Self::Number(number) = self { Some(*number) } else { None }
    }

    /// The [hash](crate::Command::hash) that it has as a command; none for a list or a struct.
    pub fn hash(&self) -> Option<u64> {
        match self {
            Self::Nothing => Some(0),
            Self::Flag(flag) => Some((*flag).into()),
            Self::Number(number) => Some(hashes::int_hash(*number as i64)),
            Self::Text(text) => Some(hashes::text_hash(text)),
            Self::List(_) | Self::Other => None,
        }
    }

    /// A copy that outlives the message, or [`Other`](Self::Other) for a list.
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

/// A list. Those of structs are kept by columns, since a message may have thousands of entries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct List<'a> {
    /// How many items it has.
    pub length: usize,
    /// The values of each field of its items.
    pub columns: Vec<Column<'a>>,
}

/// One field of all items of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column<'a> {
    /// Its name, as in a [`Field::path`].
    pub name: String,
    /// Its values, which are fewer than the items if some lack it.
    pub values: Vec<Value<'a>>,
    spelling: Cow<'a, str>,
}

/// A field of a message.
#[derive(Clone, Debug)]
pub struct Field<'a> {
    /// Its name after those of the structs around it, without case and underscores: `last.index`.
    pub path: String,
    /// Its value.
    pub value: Value<'a>,
}

/// The fields of a message and of all structs in it.
#[derive(Clone, Debug, Default)]
pub struct Fields<'a>(pub Vec<Field<'a>>);

impl<'a> Fields<'a> {
    /// Parses a message; none if it is no JSON. The items of a tuple have empty names.
    pub fn parse(json: &'a [u8]) -> Option<Self> {
        let (mut all, mut from) = (Vec::new(), serde_json::Deserializer::from_slice(json));
        Parser::Message(&mut all).deserialize(&mut from).and_then(|_| from.end()).ok()?;
        Some(Self(all))
    }

    /// The value of the field at `path`.
    pub fn get(&self, path: &str) -> Option<&Value<'a>> {
        self.0.iter().find(|field| field.path == path).map(|field| &field.value)
    }

    /// The place of the field that has a name of `part`. An outer one goes first, and then one in
    /// the contract's struct, since a hint may have a `term` of its own.
    pub(crate) fn named(&self, part: Part) -> Option<usize> {
        let parent = |field: &Field<'_>| field.path.rfind('.').map_or(0, |dot| dot + 1);
        let is_aside = |field: &Field<'_>| {
            let main = [Part::Success, Part::Granted, Part::Leader, Part::Candidate];
            !self.0.iter().any(|other| {
                other.path[..parent(other)] == field.path[..parent(field)]
                    && main.iter().any(|part| part.rank(&other.path) == Some(0))
            })
        };
        let ranked = self.0.iter().enumerate().filter_map(|(place, field)| {
            let rank = part.rank(&field.path).filter(|_| field.value != Value::Other)?;
            let depth = field.path.matches('.').count();
            Some((rank, depth, depth > 0 && is_aside(field), place))
        });
        ranked.min().map(|(.., place)| place)
    }
}

/// A name without case and underscores: `prevLogIndex` and `prev_log_index` are the same field.
pub(crate) fn normal(name: &str) -> String {
    name.chars().filter(|c| *c != '_').map(|c| c.to_ascii_lowercase()).collect()
}

/// Parses a value, according to where it stands.
enum Parser<'to, 'a> {
    /// A whole message, whose fields go to this list.
    Message(&'to mut Vec<Field<'a>>),
    /// The field at this path.
    Field(&'to mut Vec<Field<'a>>, &'to str),
    /// An item of this list.
    Item(&'to mut List<'a>),
    /// A field of an item.
    Cell,
}

/// A key, which is borrowed unless it has escapes.
#[derive(serde::Deserialize)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'a> DeserializeSeed<'a> for Parser<'_, 'a> {
    type Value = Value<'a>;

    fn deserialize<D: Deserializer<'a>>(self, from: D) -> Result<Value<'a>, D::Error> {
        from.deserialize_any(self)
    }
}

impl<'a> Deserialize<'a> for Value<'a> {
    fn deserialize<D: Deserializer<'a>>(from: D) -> Result<Self, D::Error> {
        Parser::Cell.deserialize(from)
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

    fn visit_seq<A: SeqAccess<'a>>(self, mut from: A) -> Result<Value<'a>, A::Error> {
        if let Self::Message(all) = self {
            while let Some(value) = from.next_element_seed(Parser::Field(all, ""))? {
                all.extend(
                    (all.len() < MOST_FIELDS).then_some(Field { path: String::new(), value }),
                );
            }
            return Ok(Value::Other);
        }
        let mut list = List::default();
        while from.next_element_seed(Parser::Item(&mut list))?.is_some() {
            list.length += 1;
        }
        Ok(Value::List(Box::new(list)))
    }

    fn visit_map<A: MapAccess<'a>>(mut self, mut from: A) -> Result<Value<'a>, A::Error> {
        let mut whole = Value::Other;
        while let Some(Key(key)) = from.next_key()? {
            let (all, path) = match &mut self {
                Self::Message(all) => (all, normal(&key)),
                Self::Field(all, outer) => (all, format!("{outer:.200}.{}", normal(&key))),
                Self::Item(list) => {
                    list.add(key, from.next_value()?);
                    continue;
                }
                Self::Cell => {
                    let value = from.next_value()?;
                    // In Rust, a command is a variant of an enum.
                    if key == "Int" || key == "Text" {
                        whole = value;
                    }
                    continue;
                }
            };
            let value = from.next_value_seed(Parser::Field(all, &path))?;
            all.extend((all.len() < MOST_FIELDS).then_some(Field { path, value }));
        }
        Ok(whole)
    }
}

impl<'a> List<'a> {
    /// No entry has more fields, and looking for each among all would be slow.
    const MOST_COLUMNS: usize = 32;

    fn add(&mut self, spelling: Cow<'a, str>, value: Value<'a>) {
        if let Some(column) = self.columns.iter_mut().find(|column| column.spelling == spelling) {
            column.values.push(value);
        } else if self.columns.len() < Self::MOST_COLUMNS {
            self.columns.push(Column { name: normal(&spelling), values: vec![value], spelling });
        }
    }
}
