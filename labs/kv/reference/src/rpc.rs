//! The messages between clients and servers.

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

/// The one method: it takes a [`Request`] and returns a [`Reply`].
pub(crate) const EXECUTE: &str = "Kv.Execute";

/// A client's call. It is also the command in Raft's log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) client: ClientId,
    /// Counts the client's calls from 1. A retry has the same number.
    pub(crate) sequence: u64,
    pub(crate) key: String,
    pub(crate) action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Action {
    Get,
    Put(String),
    Append(String),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The request has taken effect. A get has its value here.
    Done(String),
    /// The server does not lead, or does not know the outcome: ask another.
    Retry,
}
