//! Lays the structs inside a message flat, so that the checkers read their fields like any other.
//!
//! `{"Id": {"Term": 1}}` becomes `{"Id.Term": 1}`, in which the field has the same path. A list of
//! commands beside a list `Terms` becomes one list of entries.

use std::borrow::Cow;

use raft_checkers::Reading;
use serde_json::{Map, Value, json};

use crate::values::{normal, read};

/// `json` without the structs inside its entries, and without those in which `reading` knows a
/// field. Any other struct stays, since it may mark another kind of message.
pub(crate) fn flat<'a>(json: &'a [u8], reading: &Reading) -> Cow<'a, [u8]> {
    let is_nested = json.windows(3).any(|bytes| bytes == b"\":{")
        || json.windows(7).any(|bytes| bytes == b"erms\":[");
    let Some(message) = is_nested.then(|| read(json)).flatten() else { return json.into() };
    let is_read = |outer: &str| {
        let outer = normal(outer) + ".";
        reading.paths.values().flatten().any(|path| path.starts_with(&outer))
    };
    Value::Object(fields(message, "", &is_read)).to_string().into_bytes().into()
}

/// The fields of a struct, each with `prefix`, and those of the inner structs that are `opened`.
fn fields(
    mut of: Map<String, Value>,
    prefix: &str,
    opened: &dyn Fn(&str) -> bool,
) -> Map<String, Value> {
    join_lists(&mut of);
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

/// Makes entries of the two lists of a `message`, if they are a list of terms and one of commands.
fn join_lists(message: &mut Map<String, Value>) {
    let lists = message.iter_mut().filter_map(|(name, value)| Some((name, value.as_array_mut()?)));
    let (mut terms, mut others): (Vec<_>, Vec<_>) =
        lists.partition(|(name, _)| normal(name).ends_with("terms"));
    if let ([(name, terms)], [(_, commands)]) = (&mut *terms, &mut *others)
        && terms.len() == commands.len()
        && !commands.iter().any(Value::is_object)
    {
        for (command, term) in commands.iter_mut().zip(terms.iter()) {
            *command = json!({ "Term": term, "Command": command });
        }
        let name = name.clone();
        message.remove(&name);
    }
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
