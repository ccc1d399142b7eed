//! Describes mistakes that do not fail a run by themselves, but that explain a later failure.

use serde::{Deserialize, Serialize};

use crate::Failure;
use crate::hint::{Explanation, Hint};

/// The separator in a failure message between the observed facts and the hint about which code to
/// inspect. Reports print the hint on a separate line.
///
/// The separator is part of the format of a message. Stored reports contain it, and so do the
/// messages of a course's own lab. It must not be reworded. Only [`crate::hint`] uses the
/// separator.
pub const LOOK_AT: &str = ". Look at ";

/// The phrase that every diagnosis uses for a thread that blocks while it holds a lock.
pub const WAITS_WITH_LOCK: &str = "holds a lock while it waits for";

/// A mistake that was observed during a run, such as a call to an RPC method that does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clue {
    fact: String,
    code: String,
}

impl Clue {
    /// Creates a clue. `fact` describes the observed mistake, and `code` completes the sentence
    /// "Look at …".
    pub fn new(fact: impl Into<String>, code: impl Into<String>) -> Self {
        Self { fact: fact.into(), code: code.into() }
    }

    /// Creates a clue about the observed mistake `fact`, with a typed hint.
    #[doc(hidden)]
    pub fn with_hint(fact: impl Into<String>, hint: &Hint) -> Self {
        Self::new(fact, hint.to_string())
    }

    /// Appends this clue to the message of `failure`, replacing any earlier hint about which code
    /// to inspect.
    ///
    /// This only applies to a failed check, a lack of progress, or an exceeded limit on time, RPCs
    /// or bytes. Other failures already state their cause, and are returned unchanged.
    pub fn explain(&self, mut failure: Failure) -> Failure {
        let Self { fact, code } = self;
        if failure.kind.is_symptom() {
            let symptom = Explanation::parse(&failure.message).facts;
            let facts = format!("{symptom}. Possible cause: {fact}");
            failure.message = Explanation::new(facts, Hint::parse(code)).into();
        }
        failure
    }
}
