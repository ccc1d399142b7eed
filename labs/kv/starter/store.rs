//! The replicated state of the key/value service. A snapshot must contain all of this state.

use std::collections::BTreeMap;

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

use super::rpc::Request;

/// The replicated state. It is identical on all servers that have applied the same log entries.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Store {
    values: BTreeMap<String, String>,
    /// The duplicate table, which maps each client to the sequence number of its latest applied
    /// request. The table stays small because it stores only one number per client.
    latest: BTreeMap<ClientId, u64>,
}

impl Store {
    /// Returns `true` if `request` has already been applied.
    ///
    /// A client makes one call at a time, so all requests *before* its latest applied request have
    /// also been applied. The network may deliver those older requests again.
    pub(super) fn has_applied(&self, request: &Request) -> bool {
        todo!("check the duplicate table to see whether a request was already applied")
    }

    /// Applies a committed request, unless it has already been applied. `Get` requests are also
    /// recorded in the duplicate table.
    pub(super) fn apply(&mut self, request: Request) {
        todo!("apply a request, unless the request is a duplicate")
    }

    /// Returns the result of `request` in the current state. For a `Get`, the result is the key's
    /// value, or an empty string if the key has no value. For other requests, the result is an
    /// empty string.
    pub(super) fn answer(&self, request: &Request) -> String {
        todo!("return the result of a request")
    }
}
