//! Lays the structs inside a message flat, so that the checkers read their fields like any other.
//!
//! `{"Id": {"Term": 1}}` becomes `{"Id.Term": 1}`, in which the field has the same path.

use std::borrow::Cow;

use raft_checkers::Reading;
use serde_json::{Map, Value};

use crate::values::{normal, read};

/// `json` without the structs inside its entries, and without those in which `reading` knows a
/// field. Any other struct stays, since it may mark another kind of message.
pub(crate) fn flat<'a>(json: &'a [u8], reading: &Reading) -> Cow<'a, [u8]> {
    let is_nested = json.windows(3).any(|bytes| bytes == b"\":{");
    let Some(message) = is_nested.then(|| read(json)).flatten() else { return json.into() };
    let is_read = |outer: &str| {
        let outer = normal(outer) + ".";
        reading.paths.values().flatten().any(|path| path.starts_with(&outer))
    };
    Value::Object(fields(message, "", &is_read)).to_string().into_bytes().into()
}

/// The fields of a struct, each with `prefix`, and those of the inner structs that are `opened`.
fn fields(
    of: Map<String, Value>,
    prefix: &str,
    opened: &dyn Fn(&str) -> bool,
) -> Map<String, Value> {
    let mut all = Map::new();
    for (name, value) in of {
        let path = format!("{prefix}{name}");
        match value {
            Value::Object(inner) if opened(&path) => {
                all.extend(fields(inner, &(path + "."), opened));
            }
            other => _ = all.insert(path, with_flat_items(other)),
        }
    }
    all
}

fn with_flat_items(value: Value) -> Value {
    let item = |item| match item {
        Value::Object(item) => fields(item, "", &|_| true).into(),
        other => other,
    };
    match value {
        Value::Array(items) => items.into_iter().map(item).collect(),
        Value::Object(inner) => fields(inner, "", &|_| false).into(),
        other => other,
    }
}
