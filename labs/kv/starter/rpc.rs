//! What a client asks, and a server answers.

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

/// The one method: it takes a [`Request`] and returns a [`Reply`].
pub(super) const EXECUTE: &str = "Kv.Execute";

/// A client's call. It is also the command in Raft's log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) client: ClientId,
    /// Counts the client's calls from 1. A retry has the same number.
    pub(super) sequence: u64,
    pub(super) key: String,
    pub(super) action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Action {
    Get,
    Put(String),
    Append(String),
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Reply {
    /// The request has taken effect. A get has its value here.
    Done(String),
    /// The server does not lead, or does not know the outcome: ask another.
    Retry,
}
