//! How closely a run was watched: a property that was not observed never counts as holding.

use std::collections::BTreeSet;

use crate::{APPEND_ENTRIES, REQUEST_VOTE};
use raft_trace::Property;

/// Most methods that are named where traffic was not understood.
const NAMED_METHODS: usize = 3;

/// How closely a run was watched for one property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watched {
    /// The property.
    pub property: Property,
    /// How often something was seen that could have violated it.
    pub checks: u64,
    /// Which of the submission's messages hide it, with the remedy; none while it is observed.
    pub hidden: Option<String>,
}

/// Counts what was checked, and what could not be.
#[derive(Debug, Default)]
pub(crate) struct Coverage {
    checks: [u64; Property::ALL.len()],
    /// Methods of the opaque messages that have reached a server.
    opaque: BTreeSet<Box<str>>,
    /// Why votes are out of sight, with the remedy.
    hidden_votes: Option<String>,
    /// Why entries are out of sight, with the remedy.
    hidden_entries: Option<String>,
    /// Whether no contract binds the servers. A reason then has no remedy.
    pub(crate) is_unbound: bool,
}

impl Coverage {
    /// Something was seen that could have violated `property`.
    pub(crate) fn count(&mut self, property: Property) {
        self.checks[property as usize] += 1;
    }

    /// Notes that an opaque message of `method` has reached a server.
    pub(crate) fn opaque(&mut self, method: &str) {
        if self.opaque.len() <= NAMED_METHODS && !self.opaque.contains(method) {
            self.opaque.insert(method.into());
        }
    }

    pub(crate) fn has_opaque_methods(&self) -> bool {
        !self.opaque.is_empty()
    }

    /// Stops the checks that need `method`, of which a `part` ("reply to") cannot be read.
    pub(crate) fn unreadable(&mut self, method: &str, part: &str, why: &str) {
        let hidden =
            if method == REQUEST_VOTE { &mut self.hidden_votes } else { &mut self.hidden_entries };
        let remedy =
            if self.is_unbound { "" } else { "; give it the contract's fields, beside your own" };
        hidden.get_or_insert_with(|| format!("a {part} {method} {why}{remedy}"));
    }

    pub(crate) fn candidates_are_misnamed(&mut self) {
        self.hidden_votes.get_or_insert_with(|| {
            format!("a {REQUEST_VOTE} does not name its sender; number the servers from 0")
        });
    }

    /// Some libraries begin each log with entries that hold the cluster's configuration.
    pub(crate) fn logs_are_preset(&mut self) {
        let remedy = if self.is_unbound { "" } else { "; leave them out of the messages' indices" };
        self.hidden_entries.get_or_insert_with(|| {
            format!("the logs begin with entries that no leader has made{remedy}")
        });
    }

    pub(crate) fn votes_may_be_hidden(&mut self) {
        let reason = self.travel("votes", REQUEST_VOTE);
        self.hidden_votes.get_or_insert(reason);
    }

    pub(crate) fn entries_may_be_hidden(&mut self) {
        let reason = self.travel("entries", APPEND_ENTRIES);
        self.hidden_entries.get_or_insert(reason);
    }

    /// "entries may travel in Raft.Install, which the checkers cannot read; send them …"
    fn travel(&self, what: &str, method: &str) -> String {
        let name = |opaque: &str| match opaque {
            REQUEST_VOTE | APPEND_ENTRIES => format!("{opaque} in a form of your own"),
            other => other.to_owned(),
        };
        let named: Vec<_> = self.opaque.iter().take(NAMED_METHODS).map(|it| name(it)).collect();
        let others = if self.opaque.len() > NAMED_METHODS { " and others" } else { "" };
        let reason = format!(
            "{what} may travel in {}{others}, which the checkers cannot read",
            named.join(", ")
        );
        if self.is_unbound { reason } else { format!("{reason}; send them in a plain {method}") }
    }

    pub(crate) fn sees_votes(&self) -> bool {
        self.hidden_votes.is_none()
    }

    pub(crate) fn sees_entries(&self) -> bool {
        self.hidden_entries.is_none()
    }

    /// Why votes are out of sight, with the remedy.
    pub(crate) fn hidden_votes(&self) -> Option<&str> {
        self.hidden_votes.as_deref()
    }

    /// The account for each property.
    pub(crate) fn watched(&self) -> Vec<Watched> {
        let watched = |property: Property| {
            let entries = self.hidden_entries.as_ref().filter(|_| property.needs_entries());
            let votes = self.hidden_votes.as_ref().filter(|_| property.needs_votes());
            let checks = self.checks[property as usize];
            Watched { property, checks, hidden: entries.or(votes).cloned() }
        };
        // A report never says that these two properties held, because a run seldom checks them.
        let is_told =
            |of: &Property| !matches!(of, Property::MatchIndex | Property::LeadersAreFollowed);
        Property::ALL.into_iter().filter(is_told).map(watched).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_property_has_its_place() {
        for (place, property) in Property::ALL.into_iter().enumerate() {
            assert_eq!(property as usize, place);
        }
    }
}
