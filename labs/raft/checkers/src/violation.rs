//! Defines `Violation`, which describes a safety property that did not hold.

use crate::{CourseRule, LogIndex, ServerId, Term};
use protocol::hint::{Hint, Part};
use raft_trace::Property;

/// A violation of a safety property, with the servers, terms and log index that it involves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The violated property.
    pub property: Property,
    /// A single line that describes what the servers did wrong.
    pub message: String,
    /// The servers that are involved in the violation.
    pub(crate) servers: Vec<ServerId>,
    /// The terms that are involved in the violation.
    pub(crate) terms: Vec<Term>,
    /// The log index that is involved in the violation, if any.
    pub(crate) index: Option<LogIndex>,
    /// The last index that the server had applied before the violation. This field is for a server
    /// that applied an index out of order.
    pub applied_before: Option<LogIndex>,
    /// The course rule that was broken. This field is for behaviour that breaks a course rule but
    /// does not violate Raft's safety.
    pub(crate) rule: Option<CourseRule>,
    /// The probable cause, if the check that found the violation knows more than the property says.
    /// The hint is boxed to keep a [`SafetyResult`] small.
    pub(crate) hint: Option<Box<Hint>>,
}

impl Violation {
    /// Creates a violation of `property` with the given `message`.
    ///
    /// `#[cold]` makes the compiler move every branch that creates a violation, including the
    /// formatting of its message, out of the code that runs for each RPC.
    #[cold]
    #[inline(never)]
    pub fn new(property: Property, message: String) -> Self {
        Self {
            property,
            message,
            servers: Vec::new(),
            terms: Vec::new(),
            index: None,
            applied_before: None,
            rule: None,
            hint: None,
        }
    }

    /// Sets the servers that are involved in the violation.
    #[must_use]
    pub fn servers(self, servers: impl IntoIterator<Item = ServerId>) -> Self {
        Self { servers: servers.into_iter().collect(), ..self }
    }

    pub(crate) fn terms(self, terms: impl IntoIterator<Item = Term>) -> Self {
        Self { terms: terms.into_iter().collect(), ..self }
    }

    /// Sets the log index that is involved in the violation.
    #[must_use]
    pub fn index(self, index: LogIndex) -> Self {
        Self { index: Some(index), ..self }
    }

    /// Marks the violation as breaking only the course rule `rule`, and not Raft's safety.
    #[must_use]
    pub fn of_rule(self, rule: CourseRule) -> Self {
        Self { rule: Some(rule), ..self }
    }

    /// Sets the probable cause of the violation.
    #[doc(hidden)]
    #[must_use]
    pub fn hint(self, hint: impl Into<Hint>) -> Self {
        Self { hint: Some(Box::new(hint.into())), ..self }
    }

    /// Returns the hint of the check that found the violation, or else the hint of the property.
    /// The property's hint omits saving, because only a restart can reveal a mistake there.
    pub(crate) fn hint_of_check(&self) -> Hint {
        let usual_parts = self.property.parts().iter().filter(|part| **part != Part::Saving);
        let hint = Hint::at(usual_parts);
        let hint = match self.property {
            Property::OneVoteATerm => hint.advise(
                Part::ChangingTerms,
                "where a server clears its vote, which only a higher term allows",
            ),
            Property::ElectionRestriction => hint.advise(
                Part::Voting,
                "the RequestVote handler, which must compare last terms, then lengths",
            ),
            _ => hint,
        };
        self.hint.as_deref().cloned().unwrap_or(hint)
    }

    pub(crate) fn applied_before(self, index: LogIndex) -> Self {
        Self { applied_before: Some(index), ..self }
    }
}

/// The result of a safety check. The error describes the violated property.
pub type SafetyResult<T = ()> = Result<T, Violation>;
