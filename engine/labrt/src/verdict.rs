//! Describes the failures that the runtime detects in a run, such as panics and deadlocks.

use std::fmt;

use protocol::hint::{Explanation, Hint};
pub use protocol::trace::VerdictKind;
use protocol::{Failure, FailureKey};

use crate::os::{Frames, format_calls, source_paths};
use crate::waits::LIKELY_CAUSE;

/// A failure that the runtime detected, with a description for the author of the code.
///
/// ```
/// use labrt::thread::Builder;
/// use labrt::time::Duration;
/// use labrt::world::{Config, VerdictKind, run};
///
/// let outcome = run(Config::sim(1), || {
///     let applier = Builder::new().server("server 2").name("applier");
///     applier.spawn(|| panic!("a gap in the log"));
///     labrt::thread::sleep(Duration::from_secs(1));
/// });
/// let verdict = outcome.returned().unwrap_err();
/// assert_eq!(verdict.kind, VerdictKind::Panic);
/// assert_eq!(verdict.message, "server 2/applier panicked: a gap in the log");
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuntimeFailure {
    /// The kind of failure, such as a panic or a deadlock.
    pub kind: VerdictKind,
    /// A one-line message that says which thread failed and what it did.
    pub message: String,
    /// The source location of the failure, as `file:line:column`.
    pub location: Option<String>,
    /// Additional lines of explanation, such as the list of blocked threads or the calls that led
    /// to the failure.
    pub details: Vec<String>,
    /// The code that probably causes the failure.
    pub(crate) hint: Option<Box<Hint>>,
    /// Identifies the check that detected the failure.
    pub(crate) key: FailureKey,
    /// The backtrace of the failing thread. [`looked_up`](Self::looked_up) resolves and removes it.
    frames: Option<Box<Frames>>,
    /// Whether `looked_up` adds the calls in the backtrace to the failure's description.
    shows_backtrace: bool,
    /// Whether no thread could run again, so that the simulated clock has stopped.
    #[doc(hidden)]
    pub has_stopped_clock: bool,
}

impl RuntimeFailure {
    #[track_caller]
    pub(crate) fn new(kind: VerdictKind, message: impl Into<String>) -> Self {
        let message = message.into();
        Self {
            kind,
            message,
            location: None,
            details: Vec::new(),
            hint: None,
            key: FailureKey::from_caller(),
            frames: None,
            shows_backtrace: true,
            has_stopped_clock: false,
        }
    }

    #[must_use]
    pub(crate) fn with_location(mut self, location: impl fmt::Display) -> Self {
        self.location = Some(location.to_string());
        self
    }

    /// Attaches the backtrace of the failing thread.
    #[must_use]
    pub(crate) fn with_backtrace(mut self, frames: &Frames) -> Self {
        self.frames = Some(Box::new(*frames));
        self
    }

    /// Attaches a backtrace that is used only to determine whether the submission or the test suite
    /// was running. The backtrace is not shown, because the message already contains all relevant
    /// locations.
    #[must_use]
    pub(crate) fn with_hidden_backtrace(self, frames: &Frames) -> Self {
        Self { shows_backtrace: false, ..self.with_backtrace(frames) }
    }

    /// Returns the source location in a course's test suite where the failing thread was running.
    /// If the thread was running toolkit code, returns the location of the suite's call to the
    /// toolkit.
    ///
    /// Returns `None` if the submission's code was running, or if [`looked_up`](Self::looked_up)
    /// was already called.
    #[doc(hidden)]
    pub fn place_in_suite(&self) -> Option<String> {
        let frames = self.frames.as_ref()?;
        // Do not blame the suite for this overflow, because the submission may have used up the
        // stack before it called a checker.
        if self.kind == VerdictKind::StackOverflow && frames.has_submission_code() {
            return None;
        }
        let suite_location = frames.suite_location()?;
        // Prefer the failure's own location if it is in the same file. A panic reports its line
        // more precisely than a backtrace of optimized code.
        let file = suite_location.split(':').next();
        self.location
            .clone()
            .filter(|location| location.split(':').next() == file)
            .or(Some(suite_location))
    }

    /// Resolves the backtrace, and adds the result to the failure.
    ///
    /// The location is taken from the backtrace, unless the failure already has a location in the
    /// submission. The submission's calls that led to the failure are added to the details.
    ///
    /// This method reads the program's debug information. That can take seconds, and it needs more
    /// stack than a lab thread has.
    #[must_use]
    #[doc(hidden)]
    pub fn looked_up(mut self) -> Self {
        self.location.take_if(|location| source_paths::is_toolkit_code(location));
        let Some(frames) = self.frames.take().filter(|_| self.shows_backtrace) else { return self };
        let calls = frames.submission_calls();
        let own_location = self.location.take_if(|at| source_paths::is_submission_code(at));
        self.location = own_location
            .or_else(|| calls.first().map(|call| call.location.clone()))
            .or(self.location)
            .or_else(|| frames.user_location());
        if let (VerdictKind::EndlessLoop, Some(outermost)) = (self.kind, calls.last()) {
            // The loop is interrupted on a different line in each run, but its outermost caller is
            // always the same.
            let file = outermost.location.split(':').next();
            self.key = FailureKey::from_caller().with((file, &outermost.function));
        }
        // Except for a panic, skip a single call, because it would only repeat the location.
        if calls.len() > 1 || self.kind == VerdictKind::Panic {
            self.details.extend(format_calls(&calls));
        }
        self
    }

    /// Converts this failure to the failure of a test. This resolves the backtrace, which can take
    /// seconds.
    // A `From` implementation would make the error type of `?` ambiguous in the closures of suites.
    pub fn into_failure(self) -> Failure {
        let Self { kind, message, location, details, hint, key, .. } = self.looked_up();
        Failure { message, location, details, hint, key, ..Failure::new(kind.into(), "") }
    }

    /// Adds the `message` of the failure that this deadlock has caused to the details.
    #[doc(hidden)]
    #[must_use]
    pub fn followed_by(mut self, message: &str) -> Self {
        let symptom = message.split_once(LIKELY_CAUSE).map_or(message, |(symptom, _)| symptom);
        self.details.push(format!("then: {symptom}"));
        self
    }

    #[must_use]
    pub(crate) fn with_details(mut self, details: Vec<String>) -> Self {
        self.details = details;
        self
    }
}

/// Returns a description of the unimplemented code if `message` is the panic message of `todo!()`
/// or `unimplemented!()`. Returns `None` for any other panic.
///
/// ```
/// use labrt::verdict::unwritten;
///
/// let description = unwritten("not yet implemented: count the votes");
/// assert_eq!(description.as_deref(), Some("`todo!()` was reached: count the votes"));
/// assert_eq!(unwritten("index out of bounds"), None);
/// ```
#[doc(hidden)]
pub fn unwritten(message: &str) -> Option<String> {
    // These prefixes are the standard library's panic messages for the two macros.
    let prefixes =
        [("not yet implemented", "`todo!()`"), ("not implemented", "`unimplemented!()`")];
    prefixes.into_iter().find_map(|(prefix, macro_name)| {
        let rest = message.strip_prefix(prefix)?;
        (rest.is_empty() || rest.starts_with(": "))
            .then(|| format!("{macro_name} was reached{rest}"))
    })
}

impl std::error::Error for RuntimeFailure {}

impl fmt::Display for RuntimeFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hint = self.hint.as_deref().cloned();
        write!(f, "{}: {}", self.kind, Explanation { facts: self.message.clone(), hint })?;
        if let Some(location) = &self.location {
            write!(f, " ({location})")?;
        }
        for detail in &self.details {
            write!(f, "\n  {detail}")?;
        }
        Ok(())
    }
}
