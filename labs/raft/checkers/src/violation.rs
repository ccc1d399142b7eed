//! A property that did not hold.

use crate::{CourseRule, LogIndex, ServerId, Term};
use raft_trace::Property;

/// A property that did not hold, and what it is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The property.
    pub property: Property,
    /// One line: who did what, and what would have been right.
    pub message: String,
    /// The servers that took part.
    pub(crate) servers: Vec<ServerId>,
    /// The terms that it is about.
    pub(crate) terms: Vec<Term>,
    /// The log index that it is about; none for elections.
    pub(crate) index: Option<LogIndex>,
    /// The index that was applied before that one, where it should have been another.
    pub applied_before: Option<LogIndex>,
    /// The rule that it breaks, if a safe Raft can do this.
    pub(crate) rule: Option<CourseRule>,
}

impl Violation {
    /// A violation of `property`, which `message` tells.
    pub fn new(property: Property, message: String) -> Self {
        Self {
            property,
            message,
            servers: Vec::new(),
            terms: Vec::new(),
            index: None,
            applied_before: None,
            rule: None,
        }
    }

    /// Names the servers that took part.
    #[must_use]
    pub fn servers(self, servers: impl IntoIterator<Item = ServerId>) -> Self {
        Self { servers: servers.into_iter().collect(), ..self }
    }

    pub(crate) fn terms(self, terms: impl IntoIterator<Item = Term>) -> Self {
        Self { terms: terms.into_iter().collect(), ..self }
    }

    /// Names the log index that it is about.
    #[must_use]
    pub fn index(self, index: LogIndex) -> Self {
        Self { index: Some(index), ..self }
    }

    /// Says that this breaks only a `rule` of the courses, and not Raft's safety.
    #[must_use]
    pub fn of_rule(self, rule: CourseRule) -> Self {
        Self { rule: Some(rule), ..self }
    }

    pub(crate) fn applied_before(self, index: LogIndex) -> Self {
        Self { applied_before: Some(index), ..self }
    }
}

/// Whether something is as it must be.
pub type SafetyResult<T = ()> = Result<T, Violation>;
