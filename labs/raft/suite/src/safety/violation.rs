//! A property that did not hold.

use raft_api::{LogIndex, ServerId, Term};
use raft_trace::Property;

/// A property that did not hold, and what it is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Violation {
    pub(super) property: Property,
    /// One line: who did what, and what would have been right.
    pub(crate) message: String,
    /// The servers that took part.
    pub(super) servers: Vec<ServerId>,
    /// The terms that it is about.
    pub(super) terms: Vec<Term>,
    /// The log index that it is about; none for elections.
    pub(super) index: Option<LogIndex>,
    /// The index that was applied before that one, where it should have been another.
    pub(crate) applied_before: Option<LogIndex>,
}

impl Violation {
    pub(crate) fn new(property: Property, message: String) -> Self {
        Self {
            property,
            message,
            servers: Vec::new(),
            terms: Vec::new(),
            index: None,
            applied_before: None,
        }
    }

    pub(crate) fn servers(self, servers: impl IntoIterator<Item = ServerId>) -> Self {
        Self { servers: servers.into_iter().collect(), ..self }
    }

    pub(super) fn terms(self, terms: impl IntoIterator<Item = Term>) -> Self {
        Self { terms: terms.into_iter().collect(), ..self }
    }

    pub(crate) fn index(self, index: LogIndex) -> Self {
        Self { index: Some(index), ..self }
    }

    pub(crate) fn applied_before(self, index: LogIndex) -> Self {
        Self { applied_before: Some(index), ..self }
    }
}

/// Whether something is as it must be.
pub(crate) type Verdict<T = ()> = Result<T, Violation>;
