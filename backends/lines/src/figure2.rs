//! The bodies of Raft's RPCs. Those with exactly the fields of Figure 2 are encoded as in Rust, so
//! that limits on bytes mean the same in every language.

use std::borrow::Cow;

use raft_api::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, Command, PRE_VOTE, REQUEST_VOTE,
    RequestVoteArgs, RequestVoteReply,
};
use serde::Serialize;
use serde::de::{DeserializeOwned, Error};
use serde_json::{Value, json};

use crate::message::{self, Direction, ProtocolError};

/// The encoded `body` as JSON, as its sender wrote it.
pub(super) fn shown(method: &str, direction: Direction, body: &[u8]) -> Option<Value> {
    fn of<T: DeserializeOwned + Serialize>(body: &[u8]) -> Option<Value> {
        serde_json::to_value(labrpc::tap::decode::<T>(body)?).ok()
    }
    // No body in a type of the contract is JSON: its second field encodes as a control character.
    if let Ok(value) = serde_json::from_slice(body) {
        return Some(value);
    }
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Arguments) => of::<RequestVoteArgs>(body),
        (REQUEST_VOTE | PRE_VOTE, Direction::Result) => of::<RequestVoteReply>(body),
        (APPEND_ENTRIES, Direction::Arguments) => {
            let mut args = of::<AppendEntriesArgs>(body)?;
            for entry in args["entries"].as_array_mut()? {
                let command = serde_json::from_value(entry["command"].take()).ok()?;
                entry["command"] = from_command(&command);
            }
            Some(args)
        }
        (APPEND_ENTRIES, Direction::Result) => of::<AppendEntriesReply>(body),
        _ => None,
    }
}

/// The body that `value` stands for. One with exactly the contract's fields is encoded as in Rust;
/// any other travels as JSON, which describes itself to the checkers.
pub(super) fn encoded(method: &str, direction: Direction, mut value: Value) -> Vec<u8> {
    let wanted = fields(method, direction).len();
    if let Some(entries @ Value::Null) = value.get_mut("entries").filter(|_| wanted > 0) {
        // An empty list, as Go writes one that nothing was put into.
        *entries = json!([]);
    }
    let has = |value: &Value, fields| value.as_object().is_some_and(|all| all.len() == fields);
    let mut entries = value["entries"].as_array().into_iter().flatten();
    if wanted > 0
        && has(&value, wanted)
        && entries.all(|entry| has(entry, 2))
        && let Ok(body) = in_contract(method, direction, &value)
    {
        return body;
    }
    message::body(value.to_string())
}

/// The contract's fields of a body; none for a method of the submission's own.
fn fields(method: &str, direction: Direction) -> &'static [&'static str] {
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Arguments) => {
            &["term", "candidate_id", "last_log_index", "last_log_term"]
        }
        (REQUEST_VOTE | PRE_VOTE, Direction::Result) => &["term", "vote_granted"],
        (APPEND_ENTRIES, Direction::Arguments) => {
            &["term", "leader_id", "prev_log_index", "prev_log_term", "entries", "leader_commit"]
        }
        (APPEND_ENTRIES, Direction::Result) => &["term", "success", HINT],
        _ => &[],
    }
}

/// The field of a reply that hints of the submission's own may replace.
const HINT: &str = "next_index";

/// Checks that `value` has the fields of Figure 2.
///
/// # Errors
/// When one is missing or wrong.
pub(super) fn check(
    method: &str,
    direction: Direction,
    value: &Value,
) -> Result<(), ProtocolError> {
    let (what, expected) = match direction {
        Direction::Arguments => ("request", "`args` with"),
        Direction::Result if method == PRE_VOTE => return Ok(()),
        Direction::Result => ("answer", "a `reply` whose `result` has"),
    };
    if in_contract(method, direction, value).is_ok() {
        return Ok(());
    }
    let mut value = value.clone();
    if let Some(body) = value.as_object_mut() {
        body.insert(HINT.to_owned(), json!(0));
        if let Some(entries @ Value::Null) = body.get_mut("entries") {
            *entries = json!([]);
        }
    }
    in_contract(method, direction, &value).map(drop).map_err(|why| {
        let names: Vec<_> =
            fields(method, direction).iter().copied().filter(|it| *it != HINT).collect();
        let expected = format!("{expected} `{}`", names.join("`, `"));
        ProtocolError::new(format!("its {what} is wrong: {why}"), expected)
    })
}

/// Encodes the contract's fields of `value` in the contract's type; nothing for other methods.
fn in_contract(method: &str, direction: Direction, value: &Value) -> serde_json::Result<Vec<u8>> {
    fn of<T: DeserializeOwned + Serialize>(value: &Value) -> serde_json::Result<Vec<u8>> {
        let body = T::deserialize(value)?;
        postcard::to_extend(&body, Vec::new()).map_err(serde_json::Error::custom)
    }
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Arguments) => of::<RequestVoteArgs>(value),
        (REQUEST_VOTE | PRE_VOTE, Direction::Result) => of::<RequestVoteReply>(value),
        (APPEND_ENTRIES, Direction::Arguments) => {
            // A heartbeat needs no copy.
            let mut plain = Cow::Borrowed(value);
            for (at, entry) in value["entries"].as_array().into_iter().flatten().enumerate() {
                if let Some(command) = entry.get("command") {
                    plain.to_mut()["entries"][at]["command"] = json!(to_command(command)?);
                }
            }
            of::<AppendEntriesArgs>(&plain)
        }
        (APPEND_ENTRIES, Direction::Result) => of::<AppendEntriesReply>(value),
        _ => Ok(Vec::new()),
    }
}

/// A command as a number or a string.
pub(super) fn from_command(command: &Command) -> Value {
    match command {
        Command::Int(number) => json!(number),
        Command::Text(text) => json!(&**text),
    }
}

/// The command that `value` stands for.
///
/// # Errors
/// When it is neither a whole number of 64 bits nor a string.
pub(super) fn to_command(value: &Value) -> Result<Command, serde_json::Error> {
    match value {
        Value::String(text) => Ok(Command::from(text.as_str())),
        value => value.as_i64().map(Command::Int).ok_or_else(|| {
            let hint = if value.is_null() { "; give a blank entry the command \"\"" } else { "" };
            let why = format!("a command is a whole number or a string, not {value}{hint}");
            serde_json::Error::custom(why)
        }),
    }
}

#[cfg(test)]
mod tests {
    use raft_api::Entry;

    use super::*;

    #[test]
    fn the_messages_of_figure_2_have_its_fields_and_plain_commands() {
        let entry = |term, command| Entry { term, command };
        let args = AppendEntriesArgs {
            term: 2,
            leader_id: 1,
            prev_log_index: 3,
            prev_log_term: 1,
            entries: vec![entry(1, Command::Int(7)), entry(2, Command::from("x"))],
            leader_commit: 3,
        };
        let body = postcard::to_extend(&args, Vec::new()).expect("encoded");
        let value = shown(APPEND_ENTRIES, Direction::Arguments, &body).expect("shown");
        let expected = json!({
            "term": 2, "leader_id": 1, "prev_log_index": 3, "prev_log_term": 1,
            "entries": [{ "term": 1, "command": 7 }, { "term": 2, "command": "x" }],
            "leader_commit": 3,
        });
        assert_eq!(value, expected);
        assert_eq!(encoded(APPEND_ENTRIES, Direction::Arguments, value), body);
    }

    #[test]
    fn entries_that_are_null_are_an_empty_list() {
        let heartbeat = |entries: Value| {
            let args = json!({
                "term": 2, "leader_id": 1, "prev_log_index": 3, "prev_log_term": 1,
                "entries": entries, "leader_commit": 3,
            });
            encoded(APPEND_ENTRIES, Direction::Arguments, args)
        };
        assert_eq!(heartbeat(Value::Null), heartbeat(json!([])));
    }

    #[test]
    fn other_bodies_are_json_as_they_are() {
        let value = json!({ "anything": [1, null] });
        let body = encoded("Raft.Mine", Direction::Result, value.clone());
        let (delivered, _) = labrpc::describe::split(&body);
        assert_eq!(shown("Raft.Mine", Direction::Result, delivered), Some(value));
    }

    #[test]
    fn a_body_with_other_fields_arrives_unchanged() {
        let entries = json!([{ "term": 1, "command": 7, "index": 4 }]);
        for (direction, value) in [
            (Direction::Result, json!({ "term": 1, "success": true, "next_index": 2, "x_len": 9 })),
            (Direction::Result, json!({ "term": 1, "success": false, "x_term": null })),
            (Direction::Result, json!([1, true])),
            (
                Direction::Arguments,
                json!({
                    "term": 2, "leader_id": 1, "prev_log_index": 3, "prev_log_term": 1,
                    "entries": entries, "leader_commit": 3,
                }),
            ),
        ] {
            let body = encoded(APPEND_ENTRIES, direction, value.clone());
            let (delivered, _) = labrpc::describe::split(&body);
            assert_eq!(shown(APPEND_ENTRIES, direction, delivered), Some(value));
        }
    }

    #[test]
    fn a_wrong_body_is_told_by_its_field() {
        let wrong = check(REQUEST_VOTE, Direction::Result, &json!({ "term": 1 }));
        assert!(wrong.expect_err("wrong").why.ends_with("missing field `vote_granted`"));
        let command = to_command(&json!(1.5));
        let why = "a command is a whole number or a string, not 1.5";
        assert_eq!(command.expect_err("wrong").to_string(), why);
    }
}
