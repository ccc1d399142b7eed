//! The replicated state. All of it goes into a snapshot.

use std::collections::BTreeMap;

use contracts::kv::ClientId;
use serde::{Deserialize, Serialize};

use crate::rpc::{Action, Request};

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Store {
    values: BTreeMap<String, String>,
    /// The duplicate table: the latest request of each client that has taken effect. A client makes
    /// one call at a time, so all its earlier ones have, too.
    latest: BTreeMap<ClientId, u64>,
}

impl Store {
    /// Whether `request` has taken effect.
    pub(crate) fn has_applied(&self, request: &Request) -> bool {
        self.latest.get(&request.client).is_some_and(|latest| request.sequence <= *latest)
    }

    /// Applies a committed request, unless the log has had it before.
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

    /// The answer to `request` in this state.
    pub(crate) fn answer(&self, request: &Request) -> String {
        let value = self.values.get(&request.key).filter(|_| request.action == Action::Get);
        value.cloned().unwrap_or_default()
    }
}
