//! Defines the reasons why a run could not observe a property.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The reason why a run could not observe a property.
///
/// `Display` gives the text for users. In JSON and in `labkit::PropertyCheck`, a reason is its
/// [stored name](Self::stored_name).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum NotObserved {
    /// The property depends on events that a correct solution need not report. An exploration can
    /// still pass if a property is unobserved only for this reason.
    NotShown,
    /// The test could not create the situation that it needs.
    NotReached,
    /// No event of the run could have violated the property.
    NeverChecked,
    /// The run wrote no result record, or its record does not mention the property.
    NotReported,
    /// The checkers stopped when another property was violated.
    AfterViolation,
    /// The property was checked, but the run has a warning about it. The warned behaviour is safe
    /// in some designs, so the run neither confirms nor violates the property.
    Departure,
    /// A reason that a suite or a checker describes in its own words.
    Other(String),
}

impl NotObserved {
    /// Returns the string that represents this reason in stored files. The names are part of the
    /// JSON formats, like the keys, and the grader does not show them to users.
    pub fn stored_name(&self) -> &str {
        match self {
            Self::NotShown => "the servers do not report the events that would show it",
            Self::NotReached => "the test could not bring about the situation that it needs",
            Self::NeverChecked => "nothing was seen that could have violated it",
            Self::NotReported => "the run ended before it could report this",
            Self::AfterViolation => "the checks end at the first violation",
            Self::Departure => "the run has a warning about the property",
            Self::Other(text) => text,
        }
    }

    /// Returns the text of the reason, if a suite or a checker has written that text.
    pub fn custom_text_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::Other(text) => Some(text),
            _ => None,
        }
    }
}

impl From<String> for NotObserved {
    fn from(name: String) -> Self {
        use NotObserved::{AfterViolation, NeverChecked, NotReached, NotReported, NotShown};
        let known =
            [NotShown, NotReached, NeverChecked, NotReported, AfterViolation, Self::Departure];
        known.into_iter().find(|reason| reason.stored_name() == name).unwrap_or(Self::Other(name))
    }
}

impl From<NotObserved> for String {
    fn from(reason: NotObserved) -> Self {
        reason.stored_name().to_owned()
    }
}

impl fmt::Display for NotObserved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotShown => "the servers do not report the events that this check needs",
            Self::NotReached => "the test could not create the situation that this check needs",
            Self::NeverChecked => "the run had no event that could violate the property",
            Self::NotReported => "the run ended before it reported the result of this check",
            Self::AfterViolation => "the checks stopped at the first violation",
            Self::Departure => "a warning shows that a server may have broken the rule",
            Self::Other(text) => text,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::NotObserved::{
        self, AfterViolation, NeverChecked, NotReached, NotReported, NotShown, Other,
    };

    #[test]
    fn reasons_keep_the_names_that_releases_have_stored() {
        for (name, reason) in [
            ("the servers do not report the events that would show it", NotShown),
            ("the test could not bring about the situation that it needs", NotReached),
            ("nothing was seen that could have violated it", NeverChecked),
            ("the run ended before it could report this", NotReported),
            ("the checks end at the first violation", AfterViolation),
            ("no traffic", Other("no traffic".into())),
        ] {
            assert_eq!(serde_json::to_value(&reason).unwrap(), name);
            assert_eq!(serde_json::from_value::<NotObserved>(name.into()).unwrap(), reason);
        }
    }
}
