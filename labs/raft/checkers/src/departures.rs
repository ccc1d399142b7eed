//! Collects departures. A departure is behaviour that Figure 2 does not allow, but that a safe Raft
//! implementation may have.
//!
//! A departure causes only a warning. It is often the first sign of a real bug, so a later
//! violation lists the departures of the servers involved.

use std::collections::BTreeMap;

use protocol::{Lead, Warning, WarningKind};
use raft_trace::Property;

use crate::{Checkers, ServerId, Violation};

/// The departures from Figure 2 in one cluster. They cause warnings, and are not violations.
#[derive(Debug, Default)]
pub(crate) struct Departures {
    /// The message of the latest departure from Figure 2, for each property and server.
    latest_messages: BTreeMap<(Property, ServerId), String>,
    /// The warnings that `take_warnings` has not returned yet.
    pub(crate) warnings: Vec<Warning>,
}

impl Departures {
    /// Returns whether `server` has departed from `property`.
    pub(crate) fn contains(&self, property: Property, server: ServerId) -> bool {
        self.latest_messages.contains_key(&(property, server))
    }

    /// Returns whether any server has departed from `property`.
    pub(crate) fn has_any(&self, property: Property) -> bool {
        self.latest_messages.keys().any(|(departed, _)| *departed == property)
    }

    /// Returns lines that describe the departures from Figure 2 by the servers involved in
    /// `violation`. Only the latest departure for each property and server is included.
    pub(crate) fn related_lines(&self, violation: &Violation) -> impl Iterator<Item = String> {
        let related = self
            .latest_messages
            .iter()
            .filter(|((_, server), _)| violation.servers.contains(server));
        related.map(|(_, message)| format!("earlier in this run, {message}"))
    }
}

impl Checkers {
    /// Returns the new warnings since the last call. Each warning describes behaviour that is not
    /// unsafe by itself. A cluster gets at most one warning for each property, and one about
    /// refused requests.
    pub fn take_warnings(&mut self) -> Vec<Warning> {
        std::mem::take(&mut self.departures.warnings)
    }

    /// Returns hints about which state (vote, term or log entries) the servers seem to forget. The
    /// hints are based on the departures from Figure 2 so far.
    pub fn leads_so_far(&self) -> Vec<Lead> {
        let to_lead = |(property, _): &(Property, ServerId)| match property {
            Property::OneVoteATerm => Some(Lead::ForgottenVote),
            Property::TermsNeverGoBack | Property::StaleTermsAreRefused => {
                Some(Lead::ForgottenTerm)
            }
            Property::AcknowledgedEntriesStay => Some(Lead::ForgottenEntry),
            _ => None,
        };
        self.departures.latest_messages.keys().filter_map(to_lead).collect()
    }

    /// Records a `departure` from Figure 2, which causes only a warning. It is attributed to the
    /// first server in `departure.servers`.
    #[cold]
    pub(crate) fn record_departure(&mut self, departure: Violation) {
        let Violation { property, message, servers, .. } = departure;
        let is_first = !self.departures.has_any(property);
        let Departures { latest_messages, warnings } = &mut self.departures;
        let message = property.with_source(&message);
        if is_first {
            let text = format!("departure from Figure 2 ({property}): {message}");
            warnings.push(Warning::new(WarningKind::Departure(property.to_string()), text));
        }
        latest_messages.insert((property, servers.first().copied().unwrap_or_default()), message);
    }

    /// Returns `finding` as an error if `is_unsafe` is true. Otherwise records it as a departure
    /// from Figure 2, which causes only a warning.
    pub(crate) fn fail_or_warn(
        &mut self,
        finding: Violation,
        is_unsafe: bool,
    ) -> crate::SafetyResult {
        if is_unsafe {
            return Err(finding);
        }
        self.record_departure(finding);
        Ok(())
    }
}
