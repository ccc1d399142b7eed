//! Defines the types that describe why a run did not pass.

use std::fmt;
use std::hash::Hash;

use serde::{Deserialize, Serialize};

use crate::hint::{Explanation, Hint};
use crate::trace::VerdictKind;
use crate::{FailureKey, limits};

/// The category of a failure. It shows which check detected the failure, and whether the submission
/// is at fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureKind {
    /// The test observed a different result than it expected.
    Check,
    /// A property that must always hold was violated. The failure specifies the property.
    Safety,
    /// The submission did not make the required progress in time, although it did nothing
    /// incorrect.
    Liveness,
    /// A thread of the submission panicked.
    Panic,
    /// Two threads accessed the same memory concurrently, and at least one of them wrote to it.
    DataRace,
    /// Threads are waiting for each other, or no runnable thread is left.
    Deadlock,
    /// A thread took a very large number of steps without ever blocking, or the run had more
    /// busy-waiting threads than its limit allows.
    BusyWait,
    /// A thread kept running without ever calling into `labrt`, which indicates an endless loop.
    EndlessLoop,
    /// A thread blocked on something outside `labrt`, which the simulator cannot see.
    BlockedOutside,
    /// The submission started an OS thread, or called `labrt` from an OS thread.
    ForeignThread,
    /// The number of live threads exceeded the runtime's limit.
    TooManyThreads,
    /// A thread's stack overflowed.
    StackOverflow,
    /// The process aborted, because of a panic during a panic or an explicit call to `abort`.
    Abort,
    /// The process called `exit` before the test finished.
    Exit,
    /// A process crashed, for example because a signal terminated it.
    Crash,
    /// The run exceeded its time limit, measured on the run's clock (simulated or real).
    TimeLimit,
    /// The process exceeded the grader's limit on wall-clock time or CPU time, or was killed from
    /// outside with `SIGKILL`.
    Killed,
    /// The run exceeded the grader's memory limit, or a memory allocation failed.
    Memory,
    /// The run exceeded the grader's limit on disk usage.
    Disk,
    /// The run sent more RPCs than its limit allows.
    RpcLimit,
    /// The run's RPCs transferred more bytes than its limit allows.
    ByteLimit,
    /// The process wrote something to its standard output, but that output is not a valid record of
    /// the run.
    NoRecord,
    /// The submission does not implement the contract, or the run reached unimplemented code, such
    /// as a `todo!()`.
    NotImplemented,
    /// The submission's source code violates a style rule.
    Style,
    /// The run cannot be judged on the simulated clock. This is not evidence for or against the
    /// submission.
    NeedsRealClock,
    /// The run neither passed nor failed. For example, a checker exceeded its step limit, the suite
    /// has a mistake, or a problem with the machine disturbed the run.
    Undetermined,
    /// The harness itself failed. This is not evidence for or against the submission.
    Internal,
}

impl FailureKind {
    /// Returns whether this kind is only a symptom of a mistake: a failed check, a lack of
    /// progress, or a measured value above its limit. Other kinds, such as a panic, state their
    /// cause.
    #[doc(hidden)]
    pub fn is_symptom(self) -> bool {
        matches!(self, Self::Check | Self::Liveness) || limits::is_limit_failure(self)
    }
}

impl fmt::Display for FailureKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Check => "check failed",
            Self::Safety => "safety violated",
            Self::Liveness => "no progress",
            Self::Panic => "panic",
            Self::DataRace => "data race",
            Self::Deadlock => "deadlock",
            Self::BusyWait => "busy wait",
            Self::EndlessLoop => "endless loop",
            Self::BlockedOutside => "blocked outside labrt",
            Self::ForeignThread => "thread outside labrt",
            Self::TooManyThreads => "too many threads",
            Self::StackOverflow => "stack overflow",
            Self::Abort => "abort",
            Self::Exit => "exit",
            Self::Crash => "crash",
            Self::TimeLimit => "time limit",
            Self::Killed => "killed",
            Self::Memory => "memory",
            Self::Disk => "disk",
            Self::RpcLimit => "RPC limit",
            Self::ByteLimit => "byte limit",
            Self::NoRecord => "no record",
            Self::NotImplemented => "not implemented",
            Self::Style => "style",
            Self::NeedsRealClock => "needs the real clock",
            Self::Undetermined => "undetermined",
            Self::Internal => "internal error",
        })
    }
}

impl From<VerdictKind> for FailureKind {
    fn from(kind: VerdictKind) -> Self {
        match kind {
            VerdictKind::Panic => Self::Panic,
            VerdictKind::NotImplemented => Self::NotImplemented,
            VerdictKind::Deadlock => Self::Deadlock,
            VerdictKind::BusyWait => Self::BusyWait,
            VerdictKind::EndlessLoop => Self::EndlessLoop,
            VerdictKind::StackOverflow => Self::StackOverflow,
            VerdictKind::BlockedOutside => Self::BlockedOutside,
            VerdictKind::ForeignThread => Self::ForeignThread,
            VerdictKind::TooManyThreads => Self::TooManyThreads,
            VerdictKind::Exit => Self::Exit,
            VerdictKind::Abort => Self::Abort,
            VerdictKind::TimeLimit => Self::TimeLimit,
        }
    }
}

impl FailureKind {
    /// Returns whether a failure of this kind is inconclusive, so that the run counts neither for
    /// nor against the submission.
    pub fn says_nothing(self) -> bool {
        matches!(self, Self::NeedsRealClock | Self::Undetermined | Self::Internal)
    }

    /// Returns the name of this kind, followed by the violated `property` if given. An example is
    /// `safety violated (election safety)`.
    pub fn title(self, property: Option<&str>) -> String {
        use FailureKind::{Crash, Disk, EndlessLoop, Killed, Memory, NoRecord, Safety};
        match (self, property) {
            (_, None) => self.to_string(),
            // Report both problems, because a course's own test continues after a violation and may
            // then crash or be killed.
            (Crash | Disk | EndlessLoop | Killed | Memory | NoRecord, Some(property)) => {
                format!("{Safety} ({property}), then {self}")
            }
            (_, Some(property)) => format!("{self} ({property})"),
        }
    }
}

/// The reason why a run did not pass.
///
/// Reports group the failures that the same line of code has created, whatever their messages are.
/// If a helper function creates the failures of several different checks, mark the helper with
/// `#[track_caller]`. Each call of the helper then gets its own group.
#[derive(Clone, Debug, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// The category of the failure, which determines whether it counts against the submission.
    pub kind: FailureKind,
    /// A one-line message for the user that says what went wrong, such as the expected and the
    /// actual result.
    pub message: String,
    /// The name of the violated property, such as `election safety`, or `None` if the failure is
    /// not about a named property. The name is boxed to keep a [`Result`] with a `Failure` small.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub property: Option<Box<str>>,
    /// The test step during which the failure occurred. If `None`, the report shows the step at
    /// which the test ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// The source location of the failure, such as `src/server.rs:120:9`, if there is any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Additional lines of explanation, such as the blocked threads of a deadlock or the run's
    /// notes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<String>,
    /// The code that probably causes the failure. Reports print the hint after "look at".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<Box<Hint>>,
    /// The hint with which the first of the `details` ends, if that line is a diagnosis. The
    /// failure of a course's test in Go can have such a diagnosis.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail_hint: Option<Box<Hint>>,
    /// Identifies the check that created the failure. Reports group failures by this key, but `==`
    /// ignores it.
    #[serde(default, skip_serializing_if = "FailureKey::is_missing")]
    pub key: FailureKey,
}

// The key is ignored, so that a test can compare a failure with a failure that it has created.
impl PartialEq for Failure {
    fn eq(&self, other: &Self) -> bool {
        let Self { kind, message, property, step, location, details, hint, detail_hint, key: _ } =
            self;
        (kind, message, property, step)
            == (&other.kind, &other.message, &other.property, &other.step)
            && (location, details) == (&other.location, &other.details)
            && (hint, detail_hint) == (&other.hint, &other.detail_hint)
    }
}

impl Failure {
    /// Creates a failure of the given `kind`. `message` should be one line that gives the expected
    /// and the actual result. It can be a `String` or a `&str`. If it ends with a sentence that
    /// begins with `Look at`, that sentence becomes the [`hint`](Self::hint).
    #[track_caller]
    pub fn new(kind: FailureKind, message: impl Into<Explanation>) -> Self {
        let Explanation { facts, hint } = message.into();
        Self {
            kind,
            message: facts,
            property: None,
            step: None,
            location: None,
            details: Vec::new(),
            hint: hint.map(Box::new),
            detail_hint: None,
            key: FailureKey::from_caller(),
        }
    }

    /// Creates a failure of the kind [`FailureKind::Check`]. `message` should be one line that
    /// gives the expected and the actual result.
    #[track_caller]
    pub fn check(message: impl Into<Explanation>) -> Self {
        Self::new(FailureKind::Check, message)
    }

    /// Creates a failure for a mistake in the suite's own code, which makes the run undetermined.
    /// `reason` describes the mistake. `location` is its source location, if known.
    #[track_caller]
    pub fn of_suite(reason: &str, location: Option<String>) -> Self {
        let message = format!(
            "the course's test suite has a bug, so this failure is not the submission's fault: \
             {reason}"
        );
        Self { location, ..Self::new(FailureKind::Undetermined, message) }
    }

    /// Returns the name of the violated property, if any. A failure of any kind may specify a
    /// property.
    pub fn violated(&self) -> Option<&str> {
        self.property.as_deref()
    }

    /// Returns the failure with `hint` in place of any earlier hint.
    #[doc(hidden)]
    #[must_use]
    pub fn with_hint(self, hint: impl Into<Hint>) -> Self {
        Self { hint: Some(Box::new(hint.into())), ..self }
    }

    /// Returns the failure with a key that also depends on `case`. Use this method if one check
    /// detects several different mistakes, so that reports show each mistake as its own failure.
    #[must_use]
    pub fn distinguished_by(self, case: impl Hash) -> Self {
        Self { key: self.key.with(case), ..self }
    }

    /// Returns the message, followed by the hint as a sentence that begins with `Look at`.
    pub fn full_message(&self) -> String {
        Explanation { facts: self.message.clone(), hint: self.hint.as_deref().cloned() }.to_string()
    }

    /// Returns the failure's kind and violated property as text, such as
    /// `safety violated (election safety)`.
    pub fn title(&self) -> String {
        self.kind.title(self.property.as_deref())
    }

    /// Returns the [full message](Self::full_message), prefixed with the [title](Self::title)
    /// unless the title would be redundant.
    pub fn headline(&self) -> String {
        let (title, message) = (self.title(), self.full_message());
        let is_title_redundant = match self.kind {
            FailureKind::Check | FailureKind::Crash => self.property.is_none(),
            FailureKind::Panic => message.contains(" panicked"),
            _ => message.starts_with(&title),
        };
        if is_title_redundant { message } else { format!("{title}: {message}") }
    }

    /// Returns the [headline](Self::headline) without the hint.
    pub fn headline_without_hint(&self) -> String {
        Self { hint: None, ..self.clone() }.headline()
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.title(), self.full_message())?;
        if let Some(step) = &self.step {
            write!(f, " (at step: {step})")?;
        }
        if let Some(location) = &self.location {
            write!(f, "\n  at {location}")?;
        }
        for line in &self.details {
            write!(f, "\n  {line}")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failure_message_includes_the_violated_property() {
        let mut failure = Failure::new(FailureKind::Safety, "two leaders in term 3");
        failure.property = Some("election safety".into());
        assert_eq!(failure.to_string(), "safety violated (election safety): two leaders in term 3");
        failure.kind = FailureKind::Memory;
        assert_eq!(failure.title(), "safety violated (election safety), then memory");
        let failure = Failure::new(FailureKind::Liveness, "no leader within 5 s");
        assert_eq!(failure.to_string(), "no progress: no leader within 5 s");
    }
}
