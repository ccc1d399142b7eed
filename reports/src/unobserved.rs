//! Reports the properties that the checkers could not observe in a run. Also defines how a test is
//! scored if the submission's design prevented the observation.

use protocol::{NOT_REACHED, NOT_SHOWN, Observation, Watched};
use raft_trace::{AFTER_A_VIOLATION, Property};
use serde::{Deserialize, Serialize};

use crate::model::{PropertyReport, Report, TestReport};
use crate::properties::NOT_REPORTED_REASON;
use crate::units::plural;

/// Maximum number of property names in the "not checked" line.
const MAX_LISTED_PROPERTIES: usize = 3;

/// The scoring rule for a test in which a property could not be observed because of the
/// submission's design.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Unobserved {
    /// The test earns its points, and the report lists the properties that were not checked.
    #[default]
    Warn,
    /// The test earns no points.
    Withhold,
}

/// Returns the reason why `property` was not observed in some run, or `None` if there is no reason
/// worth reporting.
///
/// Two kinds of reason are reported: a design choice of the submission, and behavior that Raft's
/// checkers could not follow. `NOT_REACHED` (the test could not create the situation that it needs)
/// is reported only if no run confirmed the property.
fn unobserved_reason(property: &PropertyReport) -> Option<&str> {
    let never_checked = Watched::default();
    let is_relevant = |reason: &&str| {
        ![NOT_SHOWN, NOT_REPORTED_REASON, AFTER_A_VIOLATION].contains(reason)
            && never_checked.observation(None) != Observation::NotObserved(reason)
    };
    property.avoidable.as_deref().or_else(|| {
        if property.reasons.iter().any(|entry| entry.reason == NOT_REACHED) {
            return (property.held == 0).then_some(NOT_REACHED);
        }
        Property::named(&property.property)?;
        property.reasons.iter().map(|reason| &*reason.reason).find(is_relevant)
    })
}

/// Describes the unobserved properties in the form "commit rule, log matching, because …". If there
/// are several reasons, the most frequent reason is shown. Returns `None` if there is nothing to
/// report.
pub fn describe<'a>(properties: impl Iterator<Item = &'a PropertyReport>) -> Option<String> {
    let hidden: Vec<(&str, &str)> = properties
        .filter_map(|entry| Some((entry.property.as_str(), unobserved_reason(entry)?)))
        .collect();
    // Compare reasons without their suffix ` (server …)`, because the suffix only says where one
    // example occurred.
    let cause = |reason: &'a str| reason.split(" (server ").next();
    let frequency =
        |reason: &&'a str| hidden.iter().filter(|(_, other)| cause(other) == cause(reason)).count();
    let reason = hidden.iter().map(|(_, reason)| *reason).max_by_key(frequency)?;
    let mut names: Vec<&str> = Vec::new();
    for (name, _) in &hidden {
        if !names.contains(name) {
            names.push(name);
        }
    }
    let more = match names.len().saturating_sub(MAX_LISTED_PROPERTIES) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    names.truncate(MAX_LISTED_PROPERTIES);
    Some(format!("{}{more}, because {reason}", names.join(", ")))
}

impl TestReport {
    /// Returns whether, in any run, a property could not be observed because of the submission's
    /// design.
    pub fn has_unobserved(&self) -> bool {
        self.properties.iter().any(|property| property.avoidable.is_some())
    }
}

impl Report {
    /// Returns a line that names the properties that were not checked, the number of affected tests
    /// and the reason. Returns `None` if there is nothing to report.
    pub fn unobserved(&self) -> Option<String> {
        let description = describe(self.tests().flat_map(|test| &test.properties))?;
        let has_hidden = |test: &&TestReport| {
            test.properties.iter().any(|entry| unobserved_reason(entry).is_some())
        };
        let tests = self.tests().filter(has_hidden).count() as u64;
        Some(format!("not checked in {}: {description}", plural(tests, "test")))
    }
}
