//! Defines the results of parsing and checking a history.

use std::fmt;

use linearizability::CheckResult;

/// The error for a line that is not a valid event of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Malformed {
    /// The line number, starting at 1.
    pub(crate) line: u64,
    /// The reason why the line was rejected.
    pub(crate) why: String,
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

/// The result of parsing a history and checking it for linearizability.
#[derive(Clone, Debug)]
pub struct Checked {
    /// Whether the history is linearizable.
    pub verdict: CheckResult,
    /// Number of operations in the history.
    pub operations: usize,
    /// Number of operations with an unknown outcome.
    pub unknown: usize,
    /// Number of skipped lines. These lines come from Jepsen's nemesis (its fault injector) or from
    /// other loggers, not from a client.
    pub skipped: usize,
    /// The operations to draw in a timeline. If the history is not linearizable, these are the
    /// operations that prove the violation, and the latest operations on the same key up to that
    /// point. Otherwise, they are the last operations of the history.
    pub shown: Vec<Shown>,
}

/// An operation that is drawn in the timeline of a history.
#[derive(Clone, Debug)]
pub struct Shown {
    /// The ID of the Jepsen process that invoked the operation.
    pub client: u64,
    /// The line number of the invocation. If any line contains several events, this is the event
    /// number instead.
    pub from: u64,
    /// The line number or event number of the completion, or `None` if the outcome is unknown.
    pub to: Option<u64>,
    /// A human-readable description of the operation.
    pub text: String,
    /// Whether this operation is part of the evidence for the violation.
    pub is_blamed: bool,
}
