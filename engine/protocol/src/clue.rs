//! Mistakes that fail no run by themselves, but explain a failure that follows.

use serde::{Deserialize, Serialize};

use crate::{Failure, FailureKind};

/// Text between the facts of a diagnosis and the code that it points to.
pub const LOOK_AT: &str = ". Look at ";

/// The words with which every diagnosis names a wait under a lock.
pub const WAITS_WITH_LOCK: &str = "holds a lock while it waits for";

/// A mistake that was seen in a run, such as a call of a method that does not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clue {
    fact: String,
    code: String,
}

impl Clue {
    /// `fact` says what was seen, and `code` completes the sentence "Look at …".
    pub fn new(fact: impl Into<String>, code: impl Into<String>) -> Self {
        Self { fact: fact.into(), code: code.into() }
    }

    /// Adds the clue to a `failure` for something that did not happen, or not in time. It replaces
    /// that failure's own guess at the code. Other failures name their cause themselves.
    pub fn explain(&self, mut failure: Failure) -> Failure {
        use FailureKind::{ByteLimit, Check, Liveness, RpcLimit, TimeLimit};
        let Self { fact, code } = self;
        let is_symptom =
            matches!(failure.kind, Check | Liveness | TimeLimit | RpcLimit | ByteLimit);
        if is_symptom && !failure.message.contains(WAITS_WITH_LOCK) {
            let symptom = failure.message.split(LOOK_AT).next().unwrap_or_default();
            failure.message = format!("{symptom}; {fact}{LOOK_AT}{code}");
        }
        failure
    }
}
