//! Keys with get, put and append. A missing key reads as the empty text.

use std::sync::Arc;

use crate::Model;

/// The most characters of a value in a sentence: its last, since appends add there.
const SHOWN: usize = 48;

/// A get, put or append on one key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Call {
    key: String,
    action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Action {
    Get,
    Put(String),
    Append(String),
}

impl Call {
    /// Returns the call that reads the value of `key`. Its answer is that value, or the empty text
    /// for a missing key.
    pub fn get(key: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::Get }
    }

    /// Returns the call that sets `key` to `value`. Any answer to it is right.
    pub fn put(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::Put(value.into()) }
    }

    /// Returns the call that adds `value` to the end of the value of `key`. Any answer to it is
    /// right.
    pub fn append(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::Append(value.into()) }
    }
}

/// The model of a key/value store. Its calls are [`Call`]s, and its answers are texts.
///
/// Concurrent appends can make very many values. So all values with which no value that was read
/// begins are one state, `None`: no get can tell them apart.
#[derive(Debug)]
pub struct Kv {
    /// The values that were read, sorted, each once.
    read: Vec<Arc<str>>,
}

/// A value, as the first `length` bytes of the values `from..to` that were read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct Prefix {
    from: u32,
    to: u32,
    length: u32,
}

impl Kv {
    fn extend(&self, Prefix { from, to, length }: Prefix, text: &str) -> Option<Prefix> {
        let (read, text) = (&self.read[from as usize..to as usize], text.as_bytes());
        let length = length as usize;
        let less = read.partition_point(|value| &value.as_bytes()[length..] < text);
        let same = read[less..].partition_point(|it| it.as_bytes()[length..].starts_with(text));
        let (from, length) = (from + less as u32, (length + text.len()) as u32);
        (same > 0).then_some(Prefix { from, to: from + same as u32, length })
    }

    fn of(&self, text: &str) -> Option<Prefix> {
        self.extend(Prefix { from: 0, to: self.read.len() as u32, length: 0 }, text)
    }
}

impl Model for Kv {
    type Call = Call;
    type Answer = Arc<str>;
    type State = Option<Prefix>;

    fn key(call: &Call) -> &str {
        &call.key
    }

    fn new(answered: &[(&Call, &Arc<str>)]) -> Self {
        let gets = answered.iter().filter(|(call, _)| call.action == Action::Get);
        let mut read: Vec<_> = gets.map(|(_, value)| Arc::clone(value)).collect();
        read.sort_unstable();
        read.dedup();
        Self { read }
    }

    fn initial(&self) -> Self::State {
        self.of("")
    }

    fn step(
        &self,
        state: &Self::State,
        call: &Call,
        answer: Option<&Arc<str>>,
    ) -> Option<Self::State> {
        match (&call.action, answer) {
            (Action::Get, None) => Some(*state),
            (Action::Get, Some(value)) => {
                let Prefix { from, length, .. } = (*state)?;
                let fits = value.len() == length as usize && *value == self.read[from as usize];
                fits.then_some(*state)
            }
            (Action::Put(value), _) => Some(self.of(value)),
            (Action::Append(value), _) => Some(state.and_then(|it| self.extend(it, value))),
        }
    }

    fn is_read(call: &Call, _: Option<&Arc<str>>) -> bool {
        call.action == Action::Get
    }

    fn describe_in_past_tense(Call { key, action }: &Call, answer: Option<&Arc<str>>) -> String {
        let is_plain = key.len() <= SHOWN && key.starts_with(char::is_alphabetic);
        let is_plain = is_plain && key.chars().all(char::is_alphanumeric);
        let key = if is_plain { key.clone() } else { quoted(key) };
        match (action, answer) {
            (Action::Get, None) => format!("read {key}"),
            (Action::Get, Some(value)) => format!("read {key} = {}", quoted(value)),
            (Action::Put(value), _) => format!("put {key} = {}", quoted(value)),
            (Action::Append(value), _) => format!("appended {} to {key}", quoted(value)),
        }
    }

    fn describe_operation(call: &Call, answer: Option<&Arc<str>>) -> String {
        match (&call.action, answer) {
            (Action::Get, None) => "read".to_owned(),
            (Action::Get, Some(value)) => format!("read of {}", quoted(value)),
            (Action::Put(value), _) => format!("put of {}", quoted(value)),
            (Action::Append(value), _) => format!("append of {}", quoted(value)),
        }
    }

    crate::deprecated::earlier_model_names!();
}

/// A text in quotation marks; of a long one, its end.
pub(crate) fn quoted(text: &str) -> String {
    match text.char_indices().rev().nth(SHOWN - 1) {
        Some((start @ 1.., _)) => format!("…{:?}", &text[start..]),
        _ => format!("{text:?}"),
    }
}
