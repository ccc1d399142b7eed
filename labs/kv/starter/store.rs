//! The replicated state. All of it goes into a snapshot.

use std::collections::BTreeMap;

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

use super::rpc::Request;

/// The state that each server has after the same entries.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Store {
    values: BTreeMap<String, String>,
    /// The duplicate table: the sequence number of each client's latest request that has taken
    /// effect. One number for each client keeps it small.
    latest: BTreeMap<ClientId, u64>,
}

impl Store {
    /// Whether `request` has taken effect. A client makes one call at a time, so the requests
    /// *before* its latest have, too; the network may deliver those again.
    pub(super) fn has_applied(&self, request: &Request) -> bool {
        todo!("look a request up in the duplicate table")
    }

    /// Applies a committed request, unless it has taken effect before. The table notes gets, too.
    pub(super) fn apply(&mut self, request: Request) {
        todo!("apply a request once")
    }

    /// The answer to `request` in this state: for a get the value, or the empty text where the key
    /// has none; for the others the empty text.
    pub(super) fn answer(&self, request: &Request) -> String {
        todo!("answer a request")
    }
}
