//! Reports the properties that the checkers could not observe in a run. Also defines how a test is
//! scored if the submission's design prevented the observation.

use protocol::record::{NEVER_CHECKED, NOT_REACHED, NOT_SHOWN};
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

/// Returns the text that tells users why a property was not checked. `reason` is the explanation
/// that the report stores.
///
/// The grader recognizes five of the stored reasons by their exact strings, so those strings must
/// never change. This function translates them into clearer text. Any other reason is shown as it
/// was stored.
#[doc(hidden)]
pub fn reason_text(reason: &str) -> &str {
    match reason {
        NOT_SHOWN => "the servers do not report the events that this check needs",
        NOT_REACHED => "the test could not create the situation that this check needs",
        NEVER_CHECKED => "the run had no event that could violate the property",
        NOT_REPORTED_REASON => "the run ended before it reported the result of this check",
        AFTER_A_VIOLATION => "the checks stopped at the first violation",
        other => other,
    }
}

/// Returns the reason why `property` was not observed in some run, or `None` if there is no reason
/// worth reporting.
///
/// Two kinds of reason are reported: a design choice of the submission, and behavior that Raft's
/// checkers could not follow. `NOT_REACHED` (the test could not create the situation that it needs)
/// is reported only if no run confirmed the property.
pub(crate) fn unobserved_reason(property: &PropertyReport) -> Option<&str> {
    let is_relevant = |reason: &&str| {
        ![NOT_SHOWN, NOT_REPORTED_REASON, AFTER_A_VIOLATION, NEVER_CHECKED].contains(reason)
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
    // Ignore text in parentheses at the end of a reason. That text only says where one example
    // occurred, so it would make equal reasons look different.
    let cause = |reason: &'a str| match reason.rsplit_once(" (") {
        Some((cause, _)) if reason.ends_with(')') => cause,
        _ => reason,
    };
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
    Some(format!("{}{more}, because {}", names.join(", "), reason_text(reason)))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_texts_stored_by_older_releases_are_still_recognized() {
        for stored in [
            "the servers do not report the events that would show it",
            "the test could not bring about the situation that it needs",
            "nothing was seen that could have violated it",
            "the run ended before it could report this",
            "the checks end at the first violation",
        ] {
            assert_ne!(reason_text(stored), stored);
        }
    }
}
