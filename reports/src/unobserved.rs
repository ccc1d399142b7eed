//! Reports the properties that the checkers could not observe in a run. Also defines how a test is
//! scored if the submission's design prevented the observation.

use protocol::NotObserved;
use raft_trace::Property;
use serde::{Deserialize, Serialize};

use crate::model::{PropertyReport, Report, TestReport};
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
/// checkers could not follow. [`NotObserved::NotReached`] is reported only if no run confirmed the
/// property.
pub(crate) fn unobserved_reason(property: &PropertyReport) -> Option<&NotObserved> {
    property.avoidable.as_ref().or_else(|| {
        let mut reasons = property.reasons.iter().map(|entry| &entry.reason);
        if reasons.clone().any(|reason| *reason == NotObserved::NotReached) {
            return (property.held == 0).then_some(&NotObserved::NotReached);
        }
        Property::named(&property.property)?;
        reasons.find(|reason| matches!(reason, NotObserved::Other(_)))
    })
}

/// Describes the unobserved properties in the form "commit rule, log matching, because …". If there
/// are several reasons, the most frequent reason is shown. Returns `None` if there is nothing to
/// report.
pub(crate) fn describe<'a>(properties: impl Iterator<Item = &'a PropertyReport>) -> Option<String> {
    let hidden: Vec<(&str, &NotObserved)> = properties
        .filter_map(|entry| Some((entry.property.as_str(), unobserved_reason(entry)?)))
        .collect();
    // Ignore text in parentheses at the end of a reason. That text only says where one example
    // occurred, so it would make equal reasons look different.
    let cause = |reason: &'a NotObserved| {
        let text = reason.stored_name();
        text.rsplit_once(" (").filter(|_| text.ends_with(')')).map_or(text, |(cause, _)| cause)
    };
    let frequency = |reason: &&'a NotObserved| {
        hidden.iter().filter(|(_, other)| cause(other) == cause(reason)).count()
    };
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
        Some(format!("properties not checked in {}: {description}", plural(tests, "test")))
    }
}
