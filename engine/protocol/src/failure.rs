//! Why a run did not pass.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::trace::VerdictKind;

/// The kind of a failure: who found it and what it means for the student.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailureKind {
    /// The test saw something else than it expected.
    Check,
    /// A property that must hold at every moment did not; the failure says which.
    Safety,
    /// Nothing wrong was done, but what must happen in the end did not happen in time.
    Liveness,
    /// A thread of the submission panicked.
    Panic,
    /// Two threads used the same memory at the same time, and one of them wrote to it.
    DataRace,
    /// Threads wait for each other, or nothing is left that can run.
    Deadlock,
    /// A thread took very many steps without ever waiting.
    BusyWait,
    /// A thread runs without ever calling into labrt: an endless loop.
    EndlessLoop,
    /// A thread waits for something outside labrt, which the simulated clock cannot see.
    BlockedOutside,
    /// The submission started an OS thread, or called labrt from one.
    ForeignThread,
    /// More live threads than the world can hold.
    TooManyThreads,
    /// A thread's stack overflowed.
    StackOverflow,
    /// The process was aborted: a panic while panicking, or an explicit abort.
    Abort,
    /// Something called `exit` before the test was over.
    Exit,
    /// The process died of a signal.
    Crash,
    /// More time on the clock in use than the limit.
    TimeLimit,
    /// More wall or CPU time than the grader grants a process.
    Killed,
    /// More memory than the grader grants a run.
    Memory,
    /// More on the disk than the grader grants a run.
    Disk,
    /// More RPCs than the limit.
    RpcLimit,
    /// More bytes than the limit.
    ByteLimit,
    /// The process ended without an acceptable record.
    NoRecord,
    /// The submission does not implement the contract, or a run reached code that is not written: a
    /// `todo!()`.
    NotImplemented,
    /// The submission's sources break a rule of style.
    Style,
    /// The simulated clock cannot judge the run, which says nothing about the submission.
    NeedsRealClock,
    /// A checker has used up its steps, or the suite has a mistake: the run has neither passed nor
    /// failed.
    Undetermined,
    /// The harness itself could not do its work; says nothing about the submission.
    Internal,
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
    /// Whether such a run says nothing about the submission, and does not count.
    pub fn says_nothing(self) -> bool {
        matches!(self, Self::NeedsRealClock | Self::Undetermined | Self::Internal)
    }

    /// Returns the kind in words, followed by `property` unless that is `None`: `safety violated
    /// (election safety)`.
    pub fn title(self, property: Option<&str>) -> String {
        use FailureKind::{Crash, Disk, EndlessLoop, Killed, Memory, NoRecord, Safety};
        match (self, property) {
            (_, None) => self.to_string(),
            // A course's own test goes on after a violation, and may then be ended from outside.
            (Crash | Disk | EndlessLoop | Killed | Memory | NoRecord, Some(property)) => {
                format!("{Safety} ({property}), then {self}")
            }
            (_, Some(property)) => format!("{self} ({property})"),
        }
    }
}

/// Why a run did not pass.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// Who found the failure, and whether it counts against the submission.
    pub kind: FailureKind,
    /// One line for a person: what was expected and what was seen.
    pub message: String,
    /// The name of the property that was violated, such as `election safety`; `None` if the failure
    /// is about no named property. It is boxed to keep a [`Result`] with a failure small.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub property: Option<Box<str>>,
    /// The step of the test during which it failed. With `None`, the report names the step at which
    /// the test ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// The place in the sources that it points to, such as `src/server.rs:120:9`; `None` if there
    /// is no such place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Further lines: the waiting threads of a deadlock, the notes of the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<String>,
}

impl Failure {
    /// Returns a failure of this `kind`. `message` is one line that says what was expected and what
    /// was seen.
    pub fn new(kind: FailureKind, message: impl Into<String>) -> Self {
        Self {
            kind,
            message: message.into(),
            property: None,
            step: None,
            location: None,
            details: Vec::new(),
        }
    }

    /// Returns a failure of the kind [`FailureKind::Check`]. `message` is one line that says what
    /// was expected and what was seen.
    pub fn check(message: impl Into<String>) -> Self {
        Self::new(FailureKind::Check, message)
    }

    /// Returns the failure for a mistake in the suite's own code, which leaves the run
    /// undetermined. `why` says what is wrong. `location` is the place in the sources, or `None` if
    /// it is not known.
    pub fn of_suite(why: &str, location: Option<String>) -> Self {
        let message = format!("a mistake in the course's suite, not in the submission: {why}");
        Self { location, ..Self::new(FailureKind::Undetermined, message) }
    }

    /// Returns the name of the violated property; `None` if the failure names none. A failure of
    /// any kind may name one.
    pub fn violated(&self) -> Option<&str> {
        self.property.as_deref()
    }

    /// The kind of the failure, in words: `safety violated (election safety)`.
    pub fn title(&self) -> String {
        self.kind.title(self.property.as_deref())
    }

    /// The message, after the [title](Self::title) unless that adds nothing to it.
    pub fn headline(&self) -> String {
        let (title, message) = (self.title(), &self.message);
        let says_it = match self.kind {
            FailureKind::Check | FailureKind::Crash => self.property.is_none(),
            FailureKind::Panic => message.contains(" panicked"),
            _ => message.starts_with(&title),
        };
        if says_it { message.clone() } else { format!("{title}: {message}") }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.title(), self.message)?;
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
    fn a_failure_names_the_property_beside_its_kind() {
        let mut failure = Failure::new(FailureKind::Safety, "two leaders in term 3");
        failure.property = Some("election safety".into());
        assert_eq!(failure.to_string(), "safety violated (election safety): two leaders in term 3");
        failure.kind = FailureKind::Memory;
        assert_eq!(failure.title(), "safety violated (election safety), then memory");
        let failure = Failure::new(FailureKind::Liveness, "no leader within 5 s");
        assert_eq!(failure.to_string(), "no progress: no leader within 5 s");
    }
}
