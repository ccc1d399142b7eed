//! Events for a server, and its actions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

/// An event for a server, with the time at which it happens.
#[derive(Debug, Serialize)]
pub(super) struct Event {
    /// Virtual milliseconds since the run began.
    pub(super) now: f64,
    /// A new seed for the server's random numbers, in a continuation of `grader replay --why`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reseed: Option<u64>,
    #[serde(flatten)]
    pub(super) what: EventKind,
}

/// What has happened.
#[derive(Debug, Serialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub(super) enum EventKind {
    /// The server begins: the first event of each process. `lab` has the fields that its lab adds.
    Init {
        me: usize,
        servers: usize,
        seed: u64,
        saved: Saved,
        #[serde(flatten)]
        lab: Value,
    },
    /// The test calls the server. `lab` has the fields that say what it asks.
    Call {
        id: u64,
        #[serde(flatten)]
        lab: Value,
    },
    /// Another server calls a method. A one-way message has no `id`.
    Message {
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        from: Option<usize>,
        method: String,
        args: Value,
    },
    /// A message of this server was answered; none if the answer did not come.
    Reply { id: u64, result: Option<Value> },
    /// A timer has run out.
    Timer { name: String },
    /// A client asks for agreement on a command.
    Start { id: u64, command: Value },
    /// The test asks for the term, and whether this server leads it.
    State { id: u64 },
    /// The state machine has taken a snapshot.
    Snapshot { index: u64, data: String },
}

/// An action of a server.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase", deny_unknown_fields)]
pub(super) enum Action {
    /// Answers the event of that number.
    Reply { id: u64, result: Value },
    /// Calls a method of another server. The answer has the same `id`; without one, none comes.
    Send { id: Option<u64>, to: usize, method: String, args: Value },
    /// Sets the timer of that name anew, to so many milliseconds from now; without them, stops it.
    Timer { name: String, after: Option<f64> },
    /// Stores a value under a key for the next life; null removes it.
    Save { key: String, value: Value },
    /// Tells the test of one of the contract's events.
    Emit { event: Value },
    /// Hands a committed command to the state machine.
    Apply { index: u64, command: Value },
    /// Replaces the state of the state machine with a snapshot.
    Restore { index: u64, data: String },
    /// Writes a line to the log.
    Log { text: String },
    /// Says that code is not written yet, as `todo!()` does. `location` is `FILE:LINE`.
    Todo { text: String, location: Option<String> },
    /// Serves a method.
    Serve { method: String },
    /// Nothing more is to be done about the event.
    Done,
}

impl Action {
    /// The `type` of each variant.
    pub(super) const TYPES: [&str; 11] = [
        "reply", "send", "timer", "save", "emit", "apply", "restore", "log", "todo", "serve",
        "done",
    ];
}

/// The values that a server has stored, by their keys.
pub(super) type Saved = BTreeMap<String, Value>;

/// A program's violation of the protocol, and what would have been right.
#[derive(Debug)]
pub(super) struct ProtocolError {
    pub(super) why: String,
    pub(super) expected: String,
}

impl ProtocolError {
    pub(super) fn new(why: impl Into<String>, expected: impl Into<String>) -> Self {
        Self { why: why.into(), expected: expected.into() }
    }
}

/// Whether a body belongs to a request or to a reply.
#[derive(Clone, Copy, Debug)]
pub(super) enum Direction {
    Arguments,
    Result,
}

/// Returns `json` as the body of an RPC, which logs and checkers can read.
pub(super) fn body(json: String) -> Vec<u8> {
    labrpc::describe::attach(json.clone().into_bytes(), json.trim_start().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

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
