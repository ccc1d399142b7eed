//! The lines of the grader's protocol that a Raft needs. Times are in milliseconds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::wire::{Reply, Request};

/// A line from the grader.
#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Event {
    Init(Init),
    /// The only timer, which ticks, has run out.
    Timer,
    /// A client asks for agreement on a command.
    Start {
        id: u64,
        command: Value,
    },
    /// The test asks for the term, and whether this server leads it.
    State {
        id: u64,
    },
    /// Another server calls.
    Message {
        id: u64,
        #[serde(flatten)]
        request: Request,
    },
    /// A call of this server is over, with a reply or without.
    Reply {
        result: Option<Reply>,
    },
    /// The state machine has taken a snapshot.
    Snapshot {
        index: u64,
        data: String,
    },
}

/// The first event after each start.
#[derive(Deserialize)]
pub struct Init {
    pub me: u64,
    pub servers: u64,
    pub seed: u64,
    pub saved: BTreeMap<String, Value>,
}

/// A line to the grader.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Action {
    Reply {
        id: u64,
        result: Value,
    },
    Send {
        id: u64,
        to: u64,
        #[serde(flatten)]
        request: Request,
    },
    /// Accepts calls of a method that Figures 2 and 13 do not have.
    Serve {
        method: &'static str,
    },
    Timer {
        name: &'static str,
        after: f64,
    },
    /// Stores a value; null removes it.
    Save {
        key: String,
        value: Value,
    },
    Apply {
        index: u64,
        command: Value,
    },
    Restore {
        index: u64,
        data: String,
    },
    Done,
}
