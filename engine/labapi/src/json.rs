//! Converts a contract's types to and from JSON, for solutions in other languages.

use std::any::type_name;
use std::collections::BTreeSet;
use std::sync::Arc;

use serde::de::Error as _;
use serde_json::{Error, Result, Value};

use crate::encoding::{self, DecodeAttempt};
use crate::host::Launch;
use crate::{Contract, Message, Process, decode, encode};

/// Maximum nesting depth that the generated examples must cover. The limit is needed because a
/// recursive type has unbounded depth.
const MAX_DEPTH: usize = 6;

/// A function that starts an object (such as a server) of a solution that is not written in Rust.
/// The last argument is the object's index in its cluster.
pub type Launcher = Arc<dyn Fn(Launch, Codec, usize) -> Arc<dyn Process> + Send + Sync>;

/// A function that parses a value of one type from JSON, and returns the value as [encoded](encode)
/// bytes.
pub type Reader = fn(Value) -> Result<Vec<u8>>;

/// Converts the values of one contract between JSON and their binary encoding.
#[derive(Clone, Copy, Debug)]
pub struct Codec {
    /// JSON converter for the type [`Contract::Init`].
    pub init: Type,
    /// JSON converter for the type [`Contract::Call`].
    pub call: Type,
    /// JSON converter for the type [`Contract::Answer`].
    pub answer: Type,
    /// JSON converter for the type [`Contract::Event`].
    pub event: Type,
    /// Parses an answer from JSON. Only the types that a solution sends (answers and events) have a
    /// parser, because each parser is slow to compile.
    pub read_answer: Reader,
    /// Parses an event from JSON.
    pub read_event: Reader,
    /// Returns the serialized result of [`Contract::last_call`].
    pub last_call: fn() -> Option<Vec<u8>>,
}

impl Codec {
    pub(crate) fn for_contract<C: Contract>() -> Self {
        fn read<T: Message>(json: Value) -> Result<Vec<u8>> {
            T::deserialize(&json).map(|value| encode(&value))
        }
        Self {
            init: Type::new::<C::Init>(),
            call: Type::new::<C::Call>(),
            answer: Type::new::<C::Answer>(),
            event: Type::new::<C::Event>(),
            read_answer: read::<C::Answer>,
            read_event: read::<C::Event>,
            last_call: || C::last_call().map(|call| encode(&call)),
        }
    }
}

/// Converts the values of one of a contract's types to JSON, and generates example values.
#[derive(Clone, Copy, Debug)]
pub struct Type {
    name: &'static str,
    try_round_trip: fn(&[u8]) -> Option<DecodeAttempt>,
    encoded_to_json: fn(&[u8]) -> Result<Value>,
}

impl Type {
    fn new<T: Message>() -> Self {
        let write = |bytes: &[u8]| serde_json::to_value(decode::<T>(bytes));
        Self {
            name: type_name::<T>(),
            try_round_trip: encoding::try_round_trip::<T>,
            encoded_to_json: write,
        }
    }

    /// Converts an encoded value of this type to JSON.
    ///
    /// # Errors
    /// Fails if JSON cannot represent the value, for example a map whose keys are tuples.
    pub fn to_json(&self, encoded: &[u8]) -> Result<Value> {
        (self.encoded_to_json)(encoded).map_err(|error| {
            Error::custom(format!(
                "the type `{}` of the lab's API cannot be converted to JSON ({error}). Map keys \
                 must be strings or numbers, and numbers must have at most 64 bits",
                self.name
            ))
        })
    }

    /// Returns a few example values that together cover each variant, field and list of this type.
    /// The examples are sorted in the order of the variants.
    ///
    /// # Errors
    /// Fails if JSON cannot represent one of the values.
    pub fn examples(&self) -> Result<Vec<Value>> {
        let mut candidates = Vec::new();
        for encoded in encoding::find_valid_encodings(self.try_round_trip).unwrap_or_default() {
            // The generated strings consist of zero bytes, so replace those bytes with a readable
            // letter.
            let text = self.to_json(&encoded)?.to_string().replace("\\u0000", "x");
            let Ok(value) = serde_json::from_str::<Value>(&text) else { continue };
            candidates.push((json_paths(&value, "", MAX_DEPTH), encoded, value));
        }
        // Choose examples greedily until they cover all JSON paths. On a tie, prefer the earliest
        // candidate, because it is the simplest.
        let (mut covered, mut chosen) = (BTreeSet::new(), Vec::new());
        while let Some((paths, encoded, value)) = (candidates.iter().rev())
            .filter(|(paths, ..)| !paths.is_subset(&covered))
            .max_by_key(|(paths, ..)| (paths.difference(&covered).count(), paths.len()))
        {
            covered.extend(paths.iter().cloned());
            chosen.push((encoded, value));
        }
        chosen.sort_by_key(|(encoded, _)| *encoded);
        Ok(chosen.into_iter().map(|(_, value)| value.clone()).collect())
    }
}

/// Returns the JSON paths of `value` and of its nested values, down to `depth` more levels. `path`
/// is the path of `value` itself.
fn json_paths(value: &Value, path: &str, depth: usize) -> BTreeSet<String> {
    let child_paths = |key: &str, child| json_paths(child, &format!("{path}/{key}"), depth - 1);
    let mut paths = match value {
        _ if depth == 0 => BTreeSet::new(),
        Value::Object(fields) => {
            fields.iter().flat_map(|(key, child)| child_paths(key, child)).collect()
        }
        Value::Array(items) => items
            .iter()
            .enumerate()
            .flat_map(|(index, child)| child_paths(&index.to_string(), child))
            .collect(),
        Value::String(text) if text.is_empty() => BTreeSet::new(),
        // Include a string's content in the path, because the string may be the name of an enum
        // variant.
        Value::String(_) | Value::Null => [format!("{path}={value}")].into(),
        Value::Bool(_) | Value::Number(_) => [format!("{path}=")].into(),
    };
    paths.insert(path.to_owned());
    paths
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
    fn json_examples_cover_every_enum_variant_and_option() {
        let expected = [
            json!("Leads"),
            json!({ "Put": ["x", "x"] }),
            json!({ "Join": { "servers": [0], "after": null } }),
            json!({ "Join": { "servers": [0], "after": 0 } }),
        ];
        assert_eq!(Type::new::<Call>().examples().unwrap(), expected);
        assert_eq!(Type::new::<()>().examples().unwrap(), [Value::Null]);
    }

    #[test]
    fn error_names_the_type_that_cannot_be_converted_to_json() {
        let message = Type::new::<BTreeMap<(u8, u8), u8>>().examples().unwrap_err().to_string();
        assert!(
            message
                .contains("BTreeMap<(u8, u8), u8>` of the lab's API cannot be converted to JSON"),
            "{message}"
        );
    }
}
