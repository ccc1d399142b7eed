//! Events for a server and its actions, and the bodies of messages as JSON.

use std::collections::BTreeMap;

use raft_api::{
    APPEND_ENTRIES, AppendEntriesArgs, AppendEntriesReply, Command, LogIndex, PRE_VOTE,
    REQUEST_VOTE, RequestVoteArgs, RequestVoteReply, ServerId, Term,
};
use serde::de::{DeserializeOwned, Error};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// An event for a server, with the time at which it happens.
#[derive(Debug, Serialize)]
pub(super) struct Event {
    /// Virtual milliseconds since the run began.
    pub(super) now: f64,
    #[serde(flatten)]
    pub(super) what: EventKind,
}

/// What has happened.
#[derive(Debug, Serialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub(super) enum EventKind {
    /// The server begins: the first event of each process.
    Init {
        me: ServerId,
        servers: usize,
        seed: u64,
        saved: Saved,
        #[serde(flatten)]
        service: Option<InService>,
    },
    /// Another server calls a method.
    Message { id: u64, method: String, args: Value },
    /// A message of this server was answered; none if the answer did not come.
    Reply { id: u64, result: Option<Value> },
    /// A timer has run out.
    Timer { name: String },
    /// A client asks for agreement on a command.
    Start { id: u64, command: Value },
    /// The test asks for the term, and whether this server leads it.
    State { id: u64 },
    /// The state machine has taken a snapshot.
    Snapshot { index: LogIndex, data: String },
    /// A client of the key/value service is to make a call.
    Call { id: u64, op: &'static str, key: String, value: Option<String> },
}

/// The role of a process in the key/value service.
#[derive(Debug, Serialize)]
#[serde(tag = "role", rename_all = "kebab-case")]
pub(super) enum InService {
    KvServer { snapshot_every: Option<u64> },
    KvClient,
}

/// An action of a server.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase", deny_unknown_fields)]
pub(super) enum Action {
    /// Answers the event of that number.
    Reply { id: u64, result: Value },
    /// Calls a method of another server. The answer comes with the same number.
    Send { id: u64, to: ServerId, method: String, args: Value },
    /// Sets the timer of that name anew, to so many milliseconds from now; without them, stops it.
    Timer { name: String, after: Option<f64> },
    /// Stores a value under a key for the next life; null removes it.
    Save { key: String, value: Value },
    /// Hands a committed command to the state machine.
    Apply { index: LogIndex, command: Value },
    /// Replaces the state of the state machine with a snapshot.
    Restore { index: LogIndex, data: String },
    /// Writes a line to the log.
    Log { text: String },
    /// Serves a method; those of Figures 2 and 13 are served without it.
    Serve { method: String },
    /// Nothing more is to be done about the event.
    Done,
}

/// The values that a server has stored, by their keys.
pub(super) type Saved = BTreeMap<String, Value>;

/// The answer to [`EventKind::State`].
#[derive(Debug, Deserialize)]
pub(super) struct StateReply {
    pub(super) term: Term,
    pub(super) leader: bool,
}

/// Whether a body belongs to a request or to a reply.
#[derive(Clone, Copy, Debug)]
pub(super) enum Direction {
    Arguments,
    Result,
}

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
        && let Ok(body) = in_contract(method, direction, value.clone())
    {
        return body;
    }
    let json = value.to_string().into_bytes();
    labrpc::describe::attach(json.clone(), &json)
}

/// The contract's fields of a body; none for a method of the submission's own.
pub(super) fn fields(method: &str, direction: Direction) -> &'static [&'static str] {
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
pub(super) const HINT: &str = "next_index";

/// Checks that `value` has the fields of Figure 2.
///
/// # Errors
/// When one is missing or wrong.
pub(super) fn check(
    method: &str,
    direction: Direction,
    mut value: Value,
) -> serde_json::Result<()> {
    if let Some(body) = value.as_object_mut() {
        body.insert(HINT.to_owned(), json!(0));
        if let Some(entries @ Value::Null) = body.get_mut("entries") {
            *entries = json!([]);
        }
    }
    in_contract(method, direction, value).map(drop)
}

/// Encodes the contract's fields of `value` in the contract's type; nothing for other methods.
fn in_contract(
    method: &str,
    direction: Direction,
    mut value: Value,
) -> serde_json::Result<Vec<u8>> {
    fn of<T: DeserializeOwned + Serialize>(value: Value) -> serde_json::Result<Vec<u8>> {
        let body: T = serde_json::from_value(value)?;
        postcard::to_extend(&body, Vec::new()).map_err(serde_json::Error::custom)
    }
    match (method, direction) {
        (REQUEST_VOTE | PRE_VOTE, Direction::Arguments) => of::<RequestVoteArgs>(value),
        (REQUEST_VOTE | PRE_VOTE, Direction::Result) => of::<RequestVoteReply>(value),
        (APPEND_ENTRIES, Direction::Arguments) => {
            let entries = value.get_mut("entries").and_then(Value::as_array_mut);
            for entry in entries.into_iter().flatten() {
                if let Some(command) = entry.get_mut("command") {
                    *command = json!(to_command(command)?);
                }
            }
            of::<AppendEntriesArgs>(value)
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
        let wrong = check(REQUEST_VOTE, Direction::Result, json!({ "term": 1 }));
        assert_eq!(wrong.expect_err("wrong").to_string(), "missing field `vote_granted`");
        let command = to_command(&json!(1.5));
        let why = "a command is a whole number or a string, not 1.5";
        assert_eq!(command.expect_err("wrong").to_string(), why);
    }

    #[test]
    fn a_misspelt_action_is_refused() {
        let read = serde_json::from_str::<Action>;
        assert_eq!(
            read(r#"{"type":"timer","name":"election","after":150}"#).expect("an action"),
            Action::Timer { name: "election".into(), after: Some(150.0) }
        );
        assert!(read(r#"{"type":"timer","name":"election","delay":150}"#).is_err());
        assert!(read(r#"{"type":"finished"}"#).is_err());
    }
}
