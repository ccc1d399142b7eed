//! Defines the messages of the grader's JSON-lines protocol that a Raft server needs. Times are in
//! milliseconds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::wire::{Reply, Request};

/// An event that the grader sends to the server, as one line of JSON.
#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Event {
    Init(Init),
    /// The tick timer has expired. The server has no other timer.
    Timer,
    /// A client asks the server to start agreement on a command.
    Start {
        id: u64,
        command: Value,
    },
    /// The test asks for the server's current term, and whether the server is the leader.
    State {
        id: u64,
    },
    /// An RPC request from another server.
    Message {
        id: u64,
        #[serde(flatten)]
        request: Request,
    },
    /// An RPC that this server sent has finished. `result` is `None` if no reply arrived.
    Reply {
        result: Option<Reply>,
    },
    /// The state machine has taken a snapshot.
    Snapshot {
        index: u64,
        data: String,
    },
}

/// The first event that the server receives after each start.
#[derive(Deserialize)]
pub struct Init {
    pub me: u64,
    pub servers: u64,
    pub seed: u64,
    pub saved: BTreeMap<String, Value>,
}

/// An action that the server sends to the grader, as one line of JSON.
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
    /// Registers an RPC method that is not in Figure 2 or Figure 13 of the Raft paper, so that the
    /// server can receive it.
    Serve {
        method: &'static str,
    },
    Timer {
        name: &'static str,
        after: f64,
    },
    /// Persists `value` under `key`. A null value removes the key.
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
