//! Converts the bodies of Raft's RPCs between JSON and the network encoding.
//!
//! The Raft contract defines the fields of Figure 2 of the Raft paper, plus the hint `next_index`.
//! A body with exactly the contract's fields is encoded in the same way as for a Rust server.
//! Limits on the number of bytes sent therefore mean the same in every language.

use std::borrow::Cow;

use raft_api::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, Command, PRE_VOTE, REQUEST_VOTE,
    RequestVoteArgs, RequestVoteReply,
};
use serde::Serialize;
use serde::de::{DeserializeOwned, Error};
use serde_json::{Value, json};

use crate::message::{self, Direction, ProtocolError};

/// Decodes an RPC `body` to the JSON value that its sender wrote. Returns `None` if the body cannot
/// be decoded.
pub(super) fn decode_body(method: &str, direction: Direction, body: &[u8]) -> Option<Value> {
    fn decode_as<T: DeserializeOwned + Serialize>(body: &[u8]) -> Option<Value> {
        serde_json::to_value(labrpc::tap::decode::<T>(body)?).ok()
    }
    // Trying JSON first is safe. The binary encoding of a standard Raft message is never valid
    // JSON, because its second field is encoded as a control character.
    if let Ok(value) = serde_json::from_slice(body) {
        return Some(value);
    }
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Request) => decode_as::<RequestVoteArgs>(body),
        (REQUEST_VOTE | PRE_VOTE, Direction::Reply) => decode_as::<RequestVoteReply>(body),
        (APPEND_ENTRIES, Direction::Request) => {
            let mut args = decode_as::<AppendEntriesArgs>(body)?;
            for entry in args["entries"].as_array_mut()? {
                let command = serde_json::from_value(entry["command"].take()).ok()?;
                entry["command"] = command_to_json(&command);
            }
            Some(args)
        }
        (APPEND_ENTRIES, Direction::Reply) => decode_as::<AppendEntriesReply>(body),
        _ => None,
    }
}

/// Encodes `value` as an RPC body. If `value` has exactly the fields of the lab's standard message
/// type, it gets the same binary encoding as on a Rust server. Any other value is sent as JSON,
/// which the checkers can read without knowing its type.
pub(super) fn encode_body(method: &str, direction: Direction, mut value: Value) -> Vec<u8> {
    let field_count = contract_fields(method, direction).len();
    if let Some(entries @ Value::Null) = value.get_mut("entries").filter(|_| field_count > 0) {
        // Treat `null` as an empty list, because Go serializes a nil slice as `null`.
        *entries = json!([]);
    }
    let has_field_count =
        |value: &Value, count| value.as_object().is_some_and(|object| object.len() == count);
    let mut entries = value["entries"].as_array().into_iter().flatten();
    if field_count > 0
        && has_field_count(&value, field_count)
        && entries.all(|entry| has_field_count(entry, 2))
        && let Ok(body) = encode_as_contract(method, direction, &value)
    {
        return body;
    }
    message::json_body(value.to_string())
}

/// Returns the field names of the lab's standard request or reply type for `method`. The list is
/// empty if `method` is not `RequestVote`, `PreVote` or `AppendEntries`.
fn contract_fields(method: &str, direction: Direction) -> &'static [&'static str] {
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Request) => {
            &["term", "candidate_id", "last_log_index", "last_log_term"]
        }
        (REQUEST_VOTE | PRE_VOTE, Direction::Reply) => &["term", "vote_granted"],
        (APPEND_ENTRIES, Direction::Request) => {
            &["term", "leader_id", "prev_log_index", "prev_log_term", "entries", "leader_commit"]
        }
        (APPEND_ENTRIES, Direction::Reply) => &["term", "success", HINT_FIELD],
        _ => &[],
    }
}

/// Name of the log backtracking hint in an `AppendEntries` reply. A submission may replace this
/// field with its own hint fields.
const HINT_FIELD: &str = "next_index";

/// Checks that `value` has the fields that Figure 2 of the Raft paper requires for this RPC.
///
/// # Errors
/// Returns an error if a field is missing or has an invalid value.
pub(super) fn validate_body(
    method: &str,
    direction: Direction,
    value: &Value,
) -> Result<(), ProtocolError> {
    let (body_kind, body_field) = match direction {
        Direction::Request => ("request", "args"),
        Direction::Reply if method == PRE_VOTE => return Ok(()),
        Direction::Reply => ("reply", "result"),
    };
    if encode_as_contract(method, direction, value).is_ok() {
        return Ok(());
    }
    let mut value = value.clone();
    if let Some(body) = value.as_object_mut() {
        body.insert(HINT_FIELD.to_owned(), json!(0));
        if let Some(entries @ Value::Null) = body.get_mut("entries") {
            *entries = json!([]);
        }
    }
    encode_as_contract(method, direction, &value).map(drop).map_err(|error| {
        let names: Vec<_> = contract_fields(method, direction)
            .iter()
            .copied()
            .filter(|field| *field != HINT_FIELD)
            .collect();
        let expected =
            format!("an object in `{body_field}` with the fields `{}`", names.join("`, `"));
        ProtocolError::new(
            format!("the program sent an invalid RPC {body_kind}: {error}"),
            expected,
        )
    })
}

/// Converts `value` to the lab's standard request or reply type for `method`, and returns its
/// binary encoding. Returns an empty buffer if `method` is not one of the Figure 2 RPCs or
/// `PreVote`.
fn encode_as_contract(
    method: &str,
    direction: Direction,
    value: &Value,
) -> serde_json::Result<Vec<u8>> {
    fn decode_as<T: DeserializeOwned + Serialize>(value: &Value) -> serde_json::Result<Vec<u8>> {
        let body = T::deserialize(value)?;
        postcard::to_vec(&body).map_err(serde_json::Error::custom)
    }
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Request) => decode_as::<RequestVoteArgs>(value),
        (REQUEST_VOTE | PRE_VOTE, Direction::Reply) => decode_as::<RequestVoteReply>(value),
        (APPEND_ENTRIES, Direction::Request) => {
            // Use `Cow`, so that a heartbeat, which has no commands to convert, is not cloned.
            let mut converted = Cow::Borrowed(value);
            for (index, entry) in value["entries"].as_array().into_iter().flatten().enumerate() {
                if let Some(command) = entry.get("command") {
                    converted.to_mut()["entries"][index]["command"] =
                        json!(command_from_json(command)?);
                }
            }
            decode_as::<AppendEntriesArgs>(&converted)
        }
        (APPEND_ENTRIES, Direction::Reply) => decode_as::<AppendEntriesReply>(value),
        _ => Ok(Vec::new()),
    }
}

/// Converts a command to a JSON number or string.
pub(super) fn command_to_json(command: &Command) -> Value {
    match command {
        Command::Int(number) => json!(number),
        Command::Text(text) => json!(&**text),
    }
}

/// Converts a JSON value to a command.
///
/// # Errors
/// Returns an error if `value` is neither a 64-bit integer nor a string.
pub(super) fn command_from_json(value: &Value) -> Result<Command, serde_json::Error> {
    match value {
        Value::String(text) => Ok(Command::from(text.as_str())),
        value => value.as_i64().map(Command::Int).ok_or_else(|| {
            let hint = if value.is_null() {
                ". For a blank (no-op) entry, use the empty string \"\" as the command"
            } else {
                ""
            };
            let message = format!(
                "a command must be an integer or a string, but the program sent {value}{hint}"
            );
            serde_json::Error::custom(message)
        }),
    }
}

#[cfg(test)]
mod tests {
    use raft_api::Entry;

    use super::*;

    #[test]
    fn append_entries_request_round_trips_through_json() {
        let entry = |term, command| Entry { term, command };
        let args = AppendEntriesArgs {
            term: 2,
            leader_id: 1,
            prev_log_index: 3,
            prev_log_term: 1,
            entries: vec![entry(1, Command::Int(7)), entry(2, Command::from("x"))],
            leader_commit: 3,
        };
        let body = postcard::to_vec(&args).expect("encoded");
        let value = decode_body(APPEND_ENTRIES, Direction::Request, &body).expect("shown");
        let expected = json!({
            "term": 2, "leader_id": 1, "prev_log_index": 3, "prev_log_term": 1,
            "entries": [{ "term": 1, "command": 7 }, { "term": 2, "command": "x" }],
            "leader_commit": 3,
        });
        assert_eq!(value, expected);
        assert_eq!(encode_body(APPEND_ENTRIES, Direction::Request, value), body);
    }

    #[test]
    fn null_entries_field_is_encoded_as_an_empty_list() {
        let heartbeat = |entries: Value| {
            let args = json!({
                "term": 2, "leader_id": 1, "prev_log_index": 3, "prev_log_term": 1,
                "entries": entries, "leader_commit": 3,
            });
            encode_body(APPEND_ENTRIES, Direction::Request, args)
        };
        assert_eq!(heartbeat(Value::Null), heartbeat(json!([])));
    }

    #[test]
    fn custom_rpc_body_round_trips_as_unchanged_json() {
        let value = json!({ "anything": [1, null] });
        let body = encode_body("Raft.Mine", Direction::Reply, value.clone());
        let (delivered, _) = labrpc::describe::split(&body);
        assert_eq!(decode_body("Raft.Mine", Direction::Reply, delivered), Some(value));
    }

    #[test]
    fn raft_rpc_body_with_nonstandard_fields_round_trips_unchanged() {
        let entries = json!([{ "term": 1, "command": 7, "index": 4 }]);
        for (direction, value) in [
            (Direction::Reply, json!({ "term": 1, "success": true, "next_index": 2, "x_len": 9 })),
            (Direction::Reply, json!({ "term": 1, "success": false, "x_term": null })),
            (Direction::Reply, json!([1, true])),
            (
                Direction::Request,
                json!({
                    "term": 2, "leader_id": 1, "prev_log_index": 3, "prev_log_term": 1,
                    "entries": entries, "leader_commit": 3,
                }),
            ),
        ] {
            let body = encode_body(APPEND_ENTRIES, direction, value.clone());
            let (delivered, _) = labrpc::describe::split(&body);
            assert_eq!(decode_body(APPEND_ENTRIES, direction, delivered), Some(value));
        }
    }

    #[test]
    fn validation_error_names_the_missing_field_or_invalid_command() {
        let result = validate_body(REQUEST_VOTE, Direction::Reply, &json!({ "term": 1 }));
        assert!(result.expect_err("wrong").reason.ends_with("missing field `vote_granted`"));
        let command = command_from_json(&json!(1.5));
        let expected = "a command must be an integer or a string, but the program sent 1.5";
        assert_eq!(command.expect_err("wrong").to_string(), expected);
    }
}
