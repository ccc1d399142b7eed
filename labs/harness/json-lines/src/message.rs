//! Defines the events that are sent to a server, and the actions that the server responds with.

use std::collections::BTreeMap;

use protocol::FailureKey;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Maximum nesting depth of the arrays and objects in an action. Actions are parsed recursively on
/// the small stack of a lab thread, and the limit of `serde_json` is too high for that stack.
const MAX_DEPTH: usize = 64;

/// An event for a server, with the time at which it happens.
#[derive(Debug, Serialize)]
pub(super) struct Event {
    /// Simulated time since the start of the run, in milliseconds.
    pub(super) now: f64,
    /// A new seed for the server's random number generator. `grader replay --why` repeats a run up
    /// to some point, and then continues it with other random choices. The seed is sent once, after
    /// that point.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reseed: Option<u64>,
    #[serde(flatten)]
    pub(super) kind: EventKind,
}

/// The type and the payload of an event for a server.
#[derive(Debug, Serialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub(super) enum EventKind {
    /// The first event that each server process receives. `lab` contains the lab-specific fields.
    Init {
        me: usize,
        servers: usize,
        seed: u64,
        saved: SavedValues,
        #[serde(flatten)]
        lab: Value,
    },
    /// A call from the test to the server. `lab` contains the lab-specific fields that describe the
    /// request.
    Call {
        id: u64,
        #[serde(flatten)]
        lab: Value,
    },
    /// An RPC from another server. A one-way message has no `id`.
    Message {
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        from: Option<usize>,
        method: String,
        args: Value,
    },
    /// The response to an RPC that this server sent. `result` is `None` if no response arrived.
    Reply { id: u64, result: Option<Value> },
    /// A timer has expired.
    Timer { name: String },
    /// A client asks Raft to start agreement on a command.
    Start { id: u64, command: Value },
    /// The test requests the server's current term, and whether the server is the leader.
    State { id: u64 },
    /// The state machine has taken a snapshot.
    Snapshot { index: u64, data: String },
}

/// An action that a server requests in response to an event.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase", deny_unknown_fields)]
pub(super) enum Action {
    /// Replies to the event with the given `id`.
    Reply { id: u64, result: Value },
    /// Sends an RPC to another server. The response arrives as a `reply` event with the same `id`.
    /// Without an `id`, the message is one-way and gets no response.
    Send { id: Option<u64>, to: usize, method: String, args: Value },
    /// Sets or resets the timer `name` to expire in `after` milliseconds. Cancels the timer if
    /// `after` is absent.
    Timer { name: String, after: Option<f64> },
    /// Persists `value` under `key`, so that it survives a restart. A null value removes the key.
    Save { key: String, value: Value },
    /// Reports an event to the test. The lab's contract defines the possible events.
    Emit { event: Value },
    /// Passes a committed command to the state machine.
    Apply { index: u64, command: Value },
    /// Replaces the state of the state machine with a snapshot.
    Restore { index: u64, data: String },
    /// Writes a line to the log.
    Log { text: String },
    /// Reports that the server has reached unimplemented code, like `todo!()` in Rust. `location`
    /// has the form `FILE:LINE`.
    Todo { text: String, location: Option<String> },
    /// Registers an RPC method that the server handles.
    Serve { method: String },
    /// Marks the end of the server's response to the current event.
    Done,
}

impl Action {
    /// The value of the JSON `type` field for each `Action` variant.
    pub(super) const TYPES: [&str; 11] = [
        "reply", "send", "timer", "save", "emit", "apply", "restore", "log", "todo", "serve",
        "done",
    ];

    /// Parses a `line` that a server has written.
    pub(super) fn parse(line: &[u8]) -> serde_json::Result<Self> {
        if is_nested_too_deeply(line) {
            let message =
                format!("arrays and objects are nested more than {MAX_DEPTH} levels deep");
            return Err(serde::de::Error::custom(message));
        }
        serde_json::from_slice(line)
    }
}

fn is_nested_too_deeply(json: &[u8]) -> bool {
    let (mut depth, mut is_in_string, mut is_escaped) = (0_usize, false, false);
    for byte in json {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = true,
            b'"' => is_in_string = !is_in_string,
            _ if is_in_string => {}
            b'[' | b'{' if depth == MAX_DEPTH => return true,
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    false
}

/// The values that a server has persisted, by key.
pub(super) type SavedValues = BTreeMap<String, Value>;

/// A protocol violation by a server process, with a description of the expected behaviour.
#[derive(Debug)]
pub(super) struct ProtocolError {
    pub(super) reason: String,
    pub(super) expected: String,
    pub(super) key: FailureKey,
}

impl ProtocolError {
    #[track_caller]
    pub(super) fn new(reason: impl Into<String>, expected: impl Into<String>) -> Self {
        Self { reason: reason.into(), expected: expected.into(), key: FailureKey::from_caller() }
    }
}

/// Specifies whether an RPC body belongs to a request or to a reply.
#[derive(Clone, Copy, Debug)]
pub(super) enum Direction {
    Request,
    Reply,
}

/// Builds an RPC body from `json`, with an attached description that logs and checkers can read.
pub(super) fn json_body(json: String) -> Vec<u8> {
    labrpc::describe::attach(json.clone().into_bytes(), json.trim_start().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn action_parser_rejects_an_unknown_type_or_field() {
        let parse = serde_json::from_str::<Action>;
        assert_eq!(
            parse(r#"{"type":"timer","name":"election","after":150}"#).expect("an action"),
            Action::Timer { name: "election".into(), after: Some(150.0) }
        );
        assert!(parse(r#"{"type":"timer","name":"election","delay":150}"#).is_err());
        assert!(parse(r#"{"type":"finished"}"#).is_err());
    }

    #[test]
    fn action_that_is_nested_too_deeply_is_rejected() {
        let parse_with_depth = |depth: usize| {
            let (open, close) = ("[".repeat(depth - 1), "]".repeat(depth - 1));
            let line = format!(r#"{{"type":"emit","event":{open}"\"[\\"{close}}}"#);
            Action::parse(line.as_bytes()).map(drop).map_err(|error| error.to_string())
        };
        assert_eq!(parse_with_depth(MAX_DEPTH), Ok(()));
        let expected = "arrays and objects are nested more than 64 levels deep";
        assert_eq!(parse_with_depth(MAX_DEPTH + 1), Err(expected.into()));
    }
}
