//! Defines the warnings of a run. A warning reports a problem that does not fail the run.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Failure, FailureKey};

/// A problem that does not fail the run. Any text converts into a warning without a kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Warning {
    /// The text for the user.
    pub message: String,
    /// What the warning is about, or `None` if only the message describes the warning.
    pub kind: Option<WarningKind>,
}

/// What a warning is about. One mistake causes warnings of the same kind, even if their messages
/// name different servers, threads and numbers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WarningKind {
    /// A Raft server departed from the rule in Figure 2 of the paper that has this name.
    Departure(String),
    /// The run violated the property with this name, but the course does not fail such a run.
    Violation(String),
    /// A thread busy-waits or blocks other threads. The value is the responsible source location,
    /// as `file:line:column`.
    Location(String),
    /// No thread reached the source line at which the scenario wanted to stall threads. This is a
    /// mistake in the scenario, and not in the submission.
    UnreachedStall,
    /// The machine, the clock or the toolkit has limited the run. The value names the affected
    /// feature, such as `clock drift`. This is not a mistake in the submission.
    Environment(String),
}

impl Warning {
    /// Creates a warning of the given kind.
    pub fn new(kind: WarningKind, message: impl Into<String>) -> Self {
        Self { message: message.into(), kind: Some(kind) }
    }

    /// Creates a warning about the code at the source location `location`.
    pub fn at(location: impl Into<String>, message: impl Into<String>) -> Self {
        Self::new(WarningKind::Location(location.into()), message)
    }

    /// Creates a warning that the machine, the clock or the toolkit has limited `feature`.
    pub fn about_environment(feature: &str, message: impl Into<String>) -> Self {
        Self::new(WarningKind::Environment(feature.to_owned()), message)
    }

    /// Returns the source location that the warning is about, if any.
    pub fn location(&self) -> Option<&str> {
        match &self.kind {
            Some(WarningKind::Location(location)) => Some(location),
            _ => None,
        }
    }

    /// Returns whether the warning is about the run's scenario. Such a warning is of interest only
    /// if the user wrote the scenario.
    pub fn is_about_scenario(&self) -> bool {
        self.kind == Some(WarningKind::UnreachedStall)
    }

    /// Returns the failure that this warning causes if warnings are denied. Returns `None` if the
    /// warning is not about the submission.
    pub fn to_failure(&self) -> Option<Failure> {
        let key = match &self.kind {
            Some(WarningKind::UnreachedStall | WarningKind::Environment(_)) => return None,
            Some(kind) => FailureKey::default().with(kind),
            None => FailureKey::from_text(&self.message),
        };
        Some(Failure {
            key,
            location: self.location().map(str::to_owned),
            details: vec!["the run failed only because warnings are denied".to_owned()],
            ..Failure::check(format!("warning: {self}"))
        })
    }
}

#[cfg(feature = "judge")]
impl WarningKind {
    /// Returns the property, the location or the feature that this kind names.
    pub(crate) fn subject_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::Departure(text)
            | Self::Violation(text)
            | Self::Location(text)
            | Self::Environment(text) => Some(text),
            Self::UnreachedStall => None,
        }
    }
}

impl<T: Into<String>> From<T> for Warning {
    fn from(message: T) -> Self {
        Self { message: message.into(), kind: None }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Writes and reads the warnings of a record as the two JSON fields `warnings` and `warning_kinds`.
#[cfg(feature = "judge")]
pub(crate) mod stored {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Warning, WarningKind};

    #[derive(Serialize, Deserialize)]
    struct StoredWarnings {
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        warnings: Vec<String>,
        /// The kind of the entry at the same index in `warnings`. A judge may omit this field.
        #[serde(default, skip_serializing_if = "has_no_kinds")]
        warning_kinds: Vec<Option<WarningKind>>,
    }

    fn has_no_kinds(kinds: &[Option<WarningKind>]) -> bool {
        kinds.iter().all(Option::is_none)
    }

    pub(crate) fn serialize<S: Serializer>(
        warnings: &[Warning],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let (warnings, warning_kinds) =
            warnings.iter().map(|warning| (warning.message.clone(), warning.kind.clone())).unzip();
        StoredWarnings { warnings, warning_kinds }.serialize(serializer)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<Warning>, D::Error> {
        let StoredWarnings { warnings, warning_kinds } = StoredWarnings::deserialize(deserializer)?;
        let mut kinds = warning_kinds.into_iter();
        let to_warning = |message| Warning { message, kind: kinds.next().flatten() };
        Ok(warnings.into_iter().map(to_warning).collect())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{Record, Request};

    #[test]
    fn only_a_warning_about_the_submission_can_become_a_failure() {
        let failure = Warning::at("src/a.rs:7:9", "busy").to_failure().unwrap();
        assert_eq!(failure.message, "warning: busy");
        assert_eq!(failure.location.as_deref(), Some("src/a.rs:7:9"));
        assert_eq!(Warning::about_environment("clock drift", "skipped").to_failure(), None);
        assert_eq!(Warning::new(WarningKind::UnreachedStall, "no stall").to_failure(), None);
    }

    #[test]
    fn record_stores_its_warnings_as_strings_and_their_kinds_in_an_optional_field() {
        let warnings = vec!["slow".into(), Warning::at("src/a.rs:7:9", "busy")];
        let record = Record { warnings, ..Record::passed(&Request::new("a/b", 1, "")) };
        let mut stored = serde_json::to_value(&record).unwrap();
        assert_eq!(stored["warnings"], json!(["slow", "busy"]));
        assert_eq!(Record::deserialize(&stored).unwrap(), record);
        let kinds = stored.as_object_mut().unwrap().remove("warning_kinds");
        assert_eq!(kinds, Some(json!([null, {"location": "src/a.rs:7:9"}])));
        assert_eq!(Record::deserialize(&stored).unwrap().warnings, ["slow".into(), "busy".into()]);
    }
}
