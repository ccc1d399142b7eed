//! Describes mistakes that do not fail a run by themselves, but that explain a later failure.

use serde::{Deserialize, Serialize};

use crate::Failure;
use crate::hint::Hint;

/// The phrase that every diagnosis uses for a thread that blocks while it holds a lock.
pub const WAITS_WITH_LOCK: &str = "holds a lock while it waits for";

/// A mistake that was observed during a run, such as a call to an RPC method that does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clue {
    fact: String,
    hint: Hint,
}

impl Clue {
    /// Creates a clue. `fact` describes the observed mistake, and `code` completes the sentence
    /// "Look at …".
    pub fn new(fact: impl Into<String>, code: impl Into<String>) -> Self {
        Self::with_hint(fact, &Hint::from_words(code))
    }

    /// Creates a clue about the observed mistake `fact`, with a typed hint.
    #[doc(hidden)]
    pub fn with_hint(fact: impl Into<String>, hint: &Hint) -> Self {
        Self { fact: fact.into(), hint: hint.clone() }
    }

    /// Appends this clue to the message of `failure`, replacing any earlier hint about which code
    /// to inspect.
    ///
    /// This only applies to a failed check, a lack of progress, or an exceeded limit on time, RPCs
    /// or bytes. Other failures already state their cause, and are returned unchanged.
    pub fn explain(&self, failure: Failure) -> Failure {
        if !failure.kind.is_symptom() {
            return failure;
        }
        let message = format!("{}. Possible cause: {}", failure.message, self.fact);
        Failure { message, ..failure }.with_hint(self.hint.clone())
    }
}
