//! Models a key/value store with get, put and append. Reading a missing key returns the empty
//! string.

mod diagnose;
mod split;

use std::sync::Arc;

use crate::{Diagnosis, History, Model};

/// Maximum number of characters of a value that are shown in a message. The end of a longer value
/// is shown, because appends change the end.
const MAX_SHOWN_CHARS: usize = 48;

/// A get, put or append operation on one key.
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
    GetAndAppend(String),
}

impl Call {
    /// Creates a call that reads the value of `key`. The answer is that value, or the empty string
    /// for a missing key.
    pub fn get(key: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::Get }
    }

    /// Creates a call that sets `key` to `value`. The model accepts any answer to this call.
    pub fn put(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::Put(value.into()) }
    }

    /// Creates a call that appends `value` to the value of `key`. The model accepts any answer to
    /// this call.
    pub fn append(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::Append(value.into()) }
    }

    /// Creates a call that appends `value` to the value of `key`. The answer is the value before
    /// the append.
    #[doc(hidden)]
    pub fn get_and_append(key: impl Into<String>, value: impl Into<String>) -> Self {
        Self { key: key.into(), action: Action::GetAndAppend(value.into()) }
    }

    /// Returns whether the answer to this call is the value of the key.
    fn returns_value(&self) -> bool {
        matches!(self.action, Action::Get | Action::GetAndAppend(_))
    }
}

/// The model of a key/value store. Its calls are [`Call`]s, and its answers are strings.
///
/// Concurrent appends can produce a very large number of values. The model therefore uses the
/// single state `None` for every value that is not a prefix of a value that was read. No get in the
/// history can distinguish such values.
#[derive(Debug)]
pub struct Kv {
    /// The values that gets have returned, sorted and without duplicates.
    read_values: Vec<Arc<str>>,
}

/// A value in the modelled store. The value is a prefix of some of the values that gets have
/// returned. It equals the first `length` bytes of each entry in `Kv::read_values[from..to]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[doc(hidden)]
pub struct Prefix {
    from: u32,
    to: u32,
    length: u32,
}

impl Kv {
    /// Appends `text` to a prefix. Returns `None` if no value that was read starts with the result.
    fn extend(&self, Prefix { from, to, length }: Prefix, text: &str) -> Option<Prefix> {
        let (read_values, text) = (&self.read_values[from as usize..to as usize], text.as_bytes());
        let length = length as usize;
        let smaller_count = read_values.partition_point(|value| &value.as_bytes()[length..] < text);
        let match_count = read_values[smaller_count..]
            .partition_point(|value| value.as_bytes()[length..].starts_with(text));
        let (from, length) = (from + smaller_count as u32, (length + text.len()) as u32);
        (match_count > 0).then_some(Prefix { from, to: from + match_count as u32, length })
    }

    fn prefix_for(&self, text: &str) -> Option<Prefix> {
        self.extend(Prefix { from: 0, to: self.read_values.len() as u32, length: 0 }, text)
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
        let gets = answered.iter().filter(|(call, _)| call.returns_value());
        let mut read_values: Vec<_> = gets.map(|(_, value)| Arc::clone(value)).collect();
        read_values.sort_unstable();
        read_values.dedup();
        Self { read_values }
    }

    fn initial(&self) -> Self::State {
        self.prefix_for("")
    }

    fn step(
        &self,
        state: &Self::State,
        call: &Call,
        answer: Option<&Arc<str>>,
    ) -> Option<Self::State> {
        if let Some(value) = answer.filter(|_| call.returns_value()) {
            let Prefix { from, length, .. } = (*state)?;
            if value.len() != length as usize || *value != self.read_values[from as usize] {
                return None;
            }
        }
        Some(match &call.action {
            Action::Get => *state,
            Action::Put(value) => self.prefix_for(value),
            Action::Append(value) | Action::GetAndAppend(value) => {
                state.and_then(|prefix| self.extend(prefix, value))
            }
        })
    }

    fn is_read(call: &Call, _: Option<&Arc<str>>) -> bool {
        call.action == Action::Get
    }

    fn describe_in_past_tense(Call { key, action }: &Call, answer: Option<&Arc<str>>) -> String {
        let is_plain = key.len() <= MAX_SHOWN_CHARS && key.starts_with(char::is_alphabetic);
        let is_plain = is_plain && key.chars().all(char::is_alphanumeric);
        let key = if is_plain { key.clone() } else { quoted(key) };
        match (action, answer) {
            (Action::Get, None) => format!("read {key}"),
            (Action::Get, Some(value)) => format!("read {key} = {}", quoted(value)),
            (Action::Put(value), _) => format!("put {key} = {}", quoted(value)),
            (Action::GetAndAppend(value), Some(old)) => {
                format!("appended {} to {key} = {}", quoted(value), quoted(old))
            }
            (Action::Append(value) | Action::GetAndAppend(value), _) => {
                format!("appended {} to {key}", quoted(value))
            }
        }
    }

    fn describe_operation(call: &Call, answer: Option<&Arc<str>>) -> String {
        match (&call.action, answer) {
            (Action::Get, None) => "read".to_owned(),
            (Action::Get, Some(value)) => format!("read of {}", quoted(value)),
            (Action::Put(value), _) => format!("put of {}", quoted(value)),
            (Action::Append(value) | Action::GetAndAppend(value), _) => {
                format!("append of {}", quoted(value))
            }
        }
    }

    fn diagnose_violation(history: &History<Self>, wrong_operation: usize) -> Option<Diagnosis> {
        diagnose::diagnose(history, wrong_operation)
    }
}

/// Returns `text` in quotation marks. A long string is shortened to its end.
pub(crate) fn quoted(text: &str) -> String {
    match text.char_indices().rev().nth(MAX_SHOWN_CHARS - 1) {
        Some((start @ 1.., _)) => format!("…{:?}", &text[start..]),
        _ => format!("{text:?}"),
    }
}
