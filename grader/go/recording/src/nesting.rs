//! Flattens nested structs in a message, so that the checkers can read their fields like top-level
//! fields.
//!
//! For example, `{"Id": {"Term": 1}}` becomes `{"Id.Term": 1}`, so the path of the field stays the
//! same. A list of commands and a parallel list `Terms` are merged into one list of entries.

use std::borrow::Cow;

use raft_checkers::Reading;
use serde_json::{Map, Value, json};

use crate::values::{normalize_name, parse_json};

/// Maximum number of characters in the prefix of a flattened field's name. Each field of a nested
/// struct gets a copy of the prefix.
const MAX_PREFIX_CHARS: usize = 200;

/// Returns the message `json` with nested structs flattened. A struct is flattened if it is inside
/// a log entry, or if `reading` has a path to one of its fields. Other structs are left alone,
/// because they may indicate a different kind of message.
pub(crate) fn flatten_message<'a>(json: &'a [u8], reading: &Reading) -> Cow<'a, [u8]> {
    let is_nested = json.windows(3).any(|bytes| bytes == b"\":{")
        || json.windows(7).any(|bytes| bytes == b"erms\":[");
    let Some(message) = is_nested.then(|| parse_json(json)).flatten() else { return json.into() };
    let has_used_field = |outer: &str| {
        let outer = normalize_name(outer) + ".";
        reading.paths.values().flatten().any(|path| path.starts_with(&outer))
    };
    Value::Object(flatten_fields(message, "", &has_used_field)).to_string().into_bytes().into()
}

/// Returns the fields of `object` with `prefix` added to their names. Nested structs for which
/// `should_flatten` returns true are replaced by their fields.
fn flatten_fields(
    mut object: Map<String, Value>,
    prefix: &str,
    should_flatten: &dyn Fn(&str) -> bool,
) -> Map<String, Value> {
    merge_parallel_lists(&mut object);
    let mut flattened = Map::new();
    for (name, value) in object {
        let path = format!("{prefix:.MAX_PREFIX_CHARS$}{name}");
        match value {
            Value::Object(inner) if should_flatten(&path) => {
                flattened.extend(flatten_fields(inner, &(path + "."), should_flatten));
            }
            other => _ = flattened.insert(path, flatten_list_items(other)),
        }
    }
    flattened
}

/// If `message` has one list of terms and one list of commands of the same length, merges them into
/// a single list of log entries.
fn merge_parallel_lists(message: &mut Map<String, Value>) {
    let lists = message.iter_mut().filter_map(|(name, value)| Some((name, value.as_array_mut()?)));
    let (mut terms, mut others): (Vec<_>, Vec<_>) =
        lists.partition(|(name, _)| normalize_name(name).ends_with("terms"));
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

fn flatten_list_items(value: Value) -> Value {
    let flatten_item = |item| match item {
        Value::Object(item) => flatten_fields(item, "", &|_| true).into(),
        other => other,
    };
    match value {
        Value::Array(items) => items.into_iter().map(flatten_item).collect(),
        Value::Object(inner) => flatten_fields(inner, "", &|_| false).into(),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_name_of_a_nested_struct_is_not_copied_in_full_to_each_field() {
        let name = "n".repeat(10 * MAX_PREFIX_CHARS);
        let message = json!({"Entries": [{name: {"A": 1, "B": 2}}]}).to_string();
        let flattened = flatten_message(message.as_bytes(), &Reading::default());
        assert!(flattened.len() < 3 * MAX_PREFIX_CHARS);
    }
}
