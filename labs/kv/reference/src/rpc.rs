//! Defines the RPC messages between clients and servers.

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

/// The name of the service's only RPC method, which takes a [`Request`] and returns a [`Reply`].
pub(crate) const EXECUTE: &str = "Kv.Execute";

/// A client's request. The server also stores this value as the command in the Raft log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) client: ClientId,
    /// The request's sequence number. Each client numbers its requests from 1, and a retry reuses
    /// the number.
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
    /// The request has been applied. For a `Get`, the string is the key's value.
    Done(String),
    /// The server is not the leader, or does not know whether the request was applied. The client
    /// should try another server.
    Retry,
}
