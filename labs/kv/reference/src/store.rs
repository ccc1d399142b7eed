//! Defines the replicated state of the key/value service. A snapshot contains all of this state.

use std::collections::BTreeMap;

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

use crate::rpc::{Action, Request};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Store {
    values: BTreeMap<String, String>,
    /// The duplicate table, which maps each client to the sequence number of its latest applied
    /// request. A client sends one request at a time, so all its earlier requests have also been
    /// applied.
    latest: BTreeMap<ClientId, u64>,
}

impl Store {
    /// Returns whether `request` has already been applied.
    pub(crate) fn has_applied(&self, request: &Request) -> bool {
        self.latest.get(&request.client).is_some_and(|latest| request.sequence <= *latest)
    }

    /// Applies a committed request, unless it is a duplicate of a request that was already applied.
    pub(crate) fn apply(&mut self, request: Request) {
        if self.has_applied(&request) {
            return;
        }
        self.latest.insert(request.client, request.sequence);
        match request.action {
            Action::Get => {}
            Action::Put(value) => drop(self.values.insert(request.key, value)),
            Action::Append(value) => self.values.entry(request.key).or_default().push_str(&value),
        }
    }

    /// Returns the reply value for `request`. This is the key's current value for a `Get`, and an
    /// empty string for a write or a missing key.
    pub(crate) fn reply_value(&self, request: &Request) -> String {
        let value = self.values.get(&request.key).filter(|_| request.action == Action::Get);
        value.cloned().unwrap_or_default()
    }
}
