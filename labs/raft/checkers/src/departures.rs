//! Departures from Figure 2 that prove no harm: a safe Raft may show each of them.
//!
//! A departure is a warning. It is often the first sign of a real mistake, so a later violation
//! names the departures of its servers.

use std::collections::BTreeMap;

use protocol::Lead;
use raft_trace::Property;

use crate::{Checkers, ServerId, Violation};

/// The departures of one cluster.
#[derive(Debug, Default)]
pub(crate) struct Departures {
    /// The latest one for each property and server.
    latest: BTreeMap<(Property, ServerId), String>,
    /// The warnings that nobody has taken yet.
    warnings: Vec<String>,
}

impl Departures {
    /// A line for each departure of a server that `violation` is about.
    pub(crate) fn before(&self, violation: &Violation) -> impl Iterator<Item = String> {
        let own = self.latest.iter().filter(|((_, server), _)| violation.servers.contains(server));
        own.map(|(_, message)| format!("before that, {message}"))
    }
}

impl Checkers {
    /// Returns the warnings since the last call. Each names a departure from Figure 2 that is not
    /// unsafe by itself. A cluster gets at most one for each property.
    pub fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.departures.warnings)
    }

    /// Returns what the departures so far suggest that servers forget.
    #[doc(hidden)]
    pub fn leads_so_far(&self) -> Vec<Lead> {
        let lead = |(property, _): &(Property, ServerId)| match property {
            Property::OneVoteATerm => Some(Lead::ForgottenVote),
            Property::TermsNeverGoBack | Property::StaleTermsAreRefused => {
                Some(Lead::ForgottenTerm)
            }
            Property::AcknowledgedEntriesStay => Some(Lead::ForgottenEntry),
            _ => None,
        };
        self.departures.latest.keys().filter_map(lead).collect()
    }

    /// Notes a `departure` of the first of its servers.
    pub(crate) fn departs(&mut self, departure: Violation) {
        let Violation { property, message, servers, .. } = departure;
        let Departures { latest, warnings } = &mut self.departures;
        let message = property.with_source(&message);
        if latest.keys().all(|(known, _)| *known != property) {
            warnings.push(format!("departure from Figure 2 ({property}): {message}"));
        }
        latest.insert((property, servers.first().copied().unwrap_or_default()), message);
    }

    /// Returns `finding` as a violation if it `is_unsafe`, and else notes it as a departure.
    pub(crate) fn finds(&mut self, finding: Violation, is_unsafe: bool) -> crate::SafetyResult {
        if is_unsafe {
            return Err(finding);
        }
        self.departs(finding);
        Ok(())
    }
}
