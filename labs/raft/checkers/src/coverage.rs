//! Counts the checks of each property, and records which checks were disabled. A property that
//! could not be observed is never reported as holding.

use std::collections::BTreeSet;

use crate::{APPEND_ENTRIES, REQUEST_VOTE};
use raft_trace::Property;

/// Maximum number of RPC method names in a message about traffic that could not be parsed.
const MAX_LISTED_METHODS: usize = 3;

/// How thoroughly one property was checked in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watched {
    /// The property that was checked.
    pub property: Property,
    /// Number of observed events that could have violated the property.
    pub checks: u64,
    /// Explains why the property cannot be checked, and may include advice on how to fix that.
    /// `None` if the property can be checked.
    pub hidden: Option<String>,
}

/// The number of checks of each property, and the reasons why checks were disabled.
#[derive(Debug, Default)]
pub(crate) struct Coverage {
    checks: [u64; Property::ALL.len()],
    /// The RPC methods of the first opaque (unparsed) messages that have reached a server. At most
    /// `MAX_LISTED_METHODS + 1` methods are stored.
    opaque_methods: BTreeSet<Box<str>>,
    /// The reason why votes cannot be observed. It may include advice on how to fix that.
    hidden_votes_reason: Option<String>,
    /// The reason why log entries cannot be observed. It may include advice on how to fix that.
    hidden_entries_reason: Option<String>,
    /// Whether the servers may use their own message types instead of the lab's standard message
    /// types. If so, the explanation of a disabled check does not advise using the standard types.
    pub(crate) has_no_contract: bool,
}

impl Coverage {
    /// Counts one observed event that could have violated `property`.
    pub(crate) fn count_check(&mut self, property: Property) {
        self.checks[property as usize] += 1;
    }

    /// Records that an opaque (unparsed) message of `method` has reached a server.
    pub(crate) fn record_opaque_method(&mut self, method: &str) {
        if self.opaque_methods.len() <= MAX_LISTED_METHODS && !self.opaque_methods.contains(method)
        {
            self.opaque_methods.insert(method.into());
        }
    }

    pub(crate) fn has_opaque_methods(&self) -> bool {
        !self.opaque_methods.is_empty()
    }

    /// Disables the checks that depend on `method`, because one of its messages cannot be parsed.
    /// `message` specifies which message, such as "reply to Raft.RequestVote".
    pub(crate) fn record_unreadable(&mut self, method: &str, message: &str, reason: &str) {
        let hidden_reason = if method == REQUEST_VOTE {
            &mut self.hidden_votes_reason
        } else {
            &mut self.hidden_entries_reason
        };
        let remedy = if self.has_no_contract {
            ""
        } else {
            ". Include all the fields that the lab's API defines for this message. You may add \
             your own fields"
        };
        hidden_reason.get_or_insert_with(|| format!("a {message} {reason}{remedy}"));
    }

    pub(crate) fn record_wrong_candidate_id(&mut self) {
        self.hidden_votes_reason.get_or_insert_with(|| {
            "the candidate ID in a vote request is not the ID of the sender. Number the servers \
             from 0"
                .to_owned()
        });
    }

    /// Disables the checks of entries, because the logs start with entries that no leader created.
    /// Some libraries store the cluster configuration in such entries.
    pub(crate) fn record_preset_logs(&mut self) {
        let remedy = if self.has_no_contract {
            ""
        } else {
            ". Do not count these initial entries in the log indices that your servers send"
        };
        self.hidden_entries_reason.get_or_insert_with(|| {
            format!("the servers' logs begin with entries that no leader created{remedy}")
        });
    }

    /// Disables the safety checks that depend on log entries. Call this if the checkers may have
    /// assigned wrong indices to the entries of a custom AppendEntries request.
    pub(crate) fn record_misread_entries(&mut self) {
        self.hidden_entries_reason.get_or_insert_with(|| {
            "the entries in a leader's requests do not match the indices that the leader returned \
             for their commands. The checkers expect the entries of a request to be in order, and \
             to start directly after the previous log index"
                .to_owned()
        });
    }

    pub(crate) fn disable_vote_checks(&mut self) {
        let reason = self.format_opaque_reason("votes", REQUEST_VOTE);
        self.hidden_votes_reason.get_or_insert(reason);
    }

    pub(crate) fn disable_entry_checks(&mut self) {
        let reason = self.format_opaque_reason("entries", APPEND_ENTRIES);
        self.hidden_entries_reason.get_or_insert(reason);
    }

    /// Formats the reason why checks are disabled, such as "the servers may be sending entries in
    /// Raft.Install, which the safety checkers cannot parse. Send entries in …".
    fn format_opaque_reason(&self, content: &str, method: &str) -> String {
        let describe_method = |method_name: &str| match method_name {
            REQUEST_VOTE | APPEND_ENTRIES => format!("{method_name} (in a custom format)"),
            other => other.to_owned(),
        };
        let method_names: Vec<_> = self
            .opaque_methods
            .iter()
            .take(MAX_LISTED_METHODS)
            .map(|method_name| describe_method(method_name))
            .collect();
        let others =
            if self.opaque_methods.len() > MAX_LISTED_METHODS { " and other RPCs" } else { "" };
        let reason = format!(
            "the servers may be sending {content} in {}{others}, which the safety checkers cannot \
             parse",
            method_names.join(", ")
        );
        if self.has_no_contract {
            reason
        } else {
            format!("{reason}. Send {content} in a standard {method} request")
        }
    }

    pub(crate) fn sees_votes(&self) -> bool {
        self.hidden_votes_reason.is_none()
    }

    pub(crate) fn sees_entries(&self) -> bool {
        self.hidden_entries_reason.is_none()
    }

    /// Returns the reason why votes cannot be observed. It may include advice on how to fix that.
    pub(crate) fn hidden_votes_reason(&self) -> Option<&str> {
        self.hidden_votes_reason.as_deref()
    }

    /// Returns how thoroughly each reported property was checked.
    pub(crate) fn summary(&self) -> Vec<Watched> {
        let summarize = |property: Property| {
            let entries = self.hidden_entries_reason.as_ref().filter(|_| property.needs_entries());
            let votes = self.hidden_votes_reason.as_ref().filter(|_| property.needs_votes());
            let checks = self.checks[property as usize];
            Watched { property, checks, hidden: entries.or(votes).cloned() }
        };
        // Leave these two properties out of the report, because a run seldom checks them.
        let is_reported = |property: &Property| {
            !matches!(property, Property::MatchIndex | Property::LeadersAreFollowed)
        };
        Property::ALL.into_iter().filter(is_reported).map(summarize).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_of_all_properties_follows_the_enum_order() {
        for (index, property) in Property::ALL.into_iter().enumerate() {
            assert_eq!(property as usize, index);
        }
    }
}
