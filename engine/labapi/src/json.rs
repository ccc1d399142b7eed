//! A contract's types as JSON, for solutions in other languages.

use std::any::type_name;
use std::collections::BTreeSet;
use std::sync::Arc;

use serde::de::Error as _;
use serde_json::{Error, Result, Value};

use crate::encoding::{self, Trial};
use crate::host::Launch;
use crate::{Contract, Message, Process, decode, encode};

/// Examples show what lies up to this many levels deep. A recursive type has no end.
const MAX_DEPTH: usize = 6;

/// Makes an object in another language. Its last argument is the object's number in its cluster.
pub type Launcher = Arc<dyn Fn(Launch, Codec, usize) -> Arc<dyn Process> + Send + Sync>;

/// Reads a value of one type from JSON, and returns it [encoded](encode).
pub type Reader = fn(Value) -> Result<Vec<u8>>;

/// Converts between JSON and the encoded values of one contract.
#[derive(Clone, Copy, Debug)]
pub struct Codec {
    /// See [`Contract::Init`].
    pub init: Type,
    /// See [`Contract::Call`].
    pub call: Type,
    /// See [`Contract::Answer`].
    pub answer: Type,
    /// See [`Contract::Event`].
    pub event: Type,
    /// Reads an answer. Only what a program writes has a reader, since each is slow to compile.
    pub read_answer: Reader,
    /// Reads an event.
    pub read_event: Reader,
    /// Returns [`Contract::last_call`], encoded.
    pub last_call: fn() -> Option<Vec<u8>>,
}

impl Codec {
    pub(crate) fn of<C: Contract>() -> Self {
        fn read<T: Message>(json: Value) -> Result<Vec<u8>> {
            T::deserialize(&json).map(|value| encode(&value))
        }
        Self {
            init: Type::of::<C::Init>(),
            call: Type::of::<C::Call>(),
            answer: Type::of::<C::Answer>(),
            event: Type::of::<C::Event>(),
            read_answer: read::<C::Answer>,
            read_event: read::<C::Event>,
            last_call: || C::last_call().map(|call| encode(&call)),
        }
    }
}

/// One of a contract's types.
#[derive(Clone, Copy, Debug)]
pub struct Type {
    name: &'static str,
    trial: fn(&[u8]) -> Option<Trial>,
    write: fn(&[u8]) -> Result<Value>,
}

impl Type {
    fn of<T: Message>() -> Self {
        let write = |bytes: &[u8]| serde_json::to_value(decode::<T>(bytes));
        Self { name: type_name::<T>(), trial: encoding::trial::<T>, write }
    }

    /// Returns an encoded value of this type as JSON.
    ///
    /// # Errors
    /// When JSON cannot express it, as with a map whose keys are tuples.
    pub fn to_json(&self, encoded: &[u8]) -> Result<Value> {
        (self.write)(encoded).map_err(|why| {
            Error::custom(format!(
                "the contract's type `{}` cannot be written as JSON ({why}); use strings or \
                 numbers as keys of maps, and numbers of at most 64 bits",
                self.name
            ))
        })
    }

    /// Returns a few values that together show each variant, field and list of this type, in the
    /// order of the variants.
    ///
    /// # Errors
    /// When JSON cannot express one of them.
    pub fn examples(&self) -> Result<Vec<Value>> {
        let mut candidates = Vec::new();
        for encoded in encoding::search(self.trial).unwrap_or_default() {
            // The search fills strings with zero bytes.
            let text = self.to_json(&encoded)?.to_string().replace("\\u0000", "x");
            let Ok(value) = serde_json::from_str::<Value>(&text) else { continue };
            candidates.push((paths(&value, "", MAX_DEPTH), encoded, value));
        }
        // A greedy set cover. Of equals, the earliest is the simplest.
        let (mut shown, mut chosen) = (BTreeSet::new(), Vec::new());
        while let Some((paths, encoded, value)) = (candidates.iter().rev())
            .filter(|(paths, ..)| !paths.is_subset(&shown))
            .max_by_key(|(paths, ..)| (paths.difference(&shown).count(), paths.len()))
        {
            shown.extend(paths.iter().cloned());
            chosen.push((encoded, value));
        }
        chosen.sort_by_key(|(encoded, _)| *encoded);
        Ok(chosen.into_iter().map(|(_, value)| value.clone()).collect())
    }
}

/// Returns the path of each part of `value`, which lies at `path`, down to `depth` more levels.
fn paths(value: &Value, path: &str, depth: usize) -> BTreeSet<String> {
    let below = |key: &str, part| paths(part, &format!("{path}/{key}"), depth - 1);
    let mut all = match value {
        _ if depth == 0 => BTreeSet::new(),
        Value::Object(fields) => fields.iter().flat_map(|(key, it)| below(key, it)).collect(),
        Value::Array(items) => {
            items.iter().enumerate().flat_map(|(at, it)| below(&at.to_string(), it)).collect()
        }
        Value::String(text) if text.is_empty() => BTreeSet::new(),
        // A string may be the name of a variant.
        Value::String(_) | Value::Null => [format!("{path}={value}")].into(),
        Value::Bool(_) | Value::Number(_) => [format!("{path}=")].into(),
    };
    all.insert(path.to_owned());
    all
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Serialize};
    use serde_json::json;

    use super::*;

    #[derive(Debug, Serialize, Deserialize)]
    enum Call {
        Leads,
        Put(String, String),
        Join { servers: Vec<u8>, after: Option<u64> },
    }

    #[test]
    fn examples_show_each_variant_option_and_list() {
        let expected = [
            json!("Leads"),
            json!({ "Put": ["x", "x"] }),
            json!({ "Join": { "servers": [0], "after": null } }),
            json!({ "Join": { "servers": [0], "after": 0 } }),
        ];
        assert_eq!(Type::of::<Call>().examples().unwrap(), expected);
        assert_eq!(Type::of::<()>().examples().unwrap(), [Value::Null]);
    }

    #[test]
    fn a_type_without_json_is_named() {
        let why = Type::of::<BTreeMap<(u8, u8), u8>>().examples().unwrap_err().to_string();
        assert!(why.contains("BTreeMap<(u8, u8), u8>` cannot be written as JSON"), "{why}");
    }
}
