//! Problems that the runtime itself finds in a run.

use std::fmt;

pub use protocol::trace::VerdictKind;

use crate::os::{Frames, places};

/// A problem that the runtime itself found, in words for the author of the code.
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
    /// The kind.
    pub kind: VerdictKind,
    /// One line: which thread, what it did.
    pub message: String,
    /// The place in the source it points to, as `file:line:column`.
    pub location: Option<String>,
    /// Further lines: the threads that wait, and for what; the calls that led to the place.
    pub details: Vec<String>,
    /// The stack of the thread that it is about, until it is [looked up](Self::looked_up).
    frames: Option<Box<Frames>>,
    /// Whether the calls on that stack are told.
    tells_calls: bool,
}

// Version 0.3 has this name.
#[doc(hidden)]
pub use RuntimeFailure as Verdict;

impl RuntimeFailure {
    pub(crate) fn new(kind: VerdictKind, message: impl Into<String>) -> Self {
        let message = message.into();
        Self { kind, message, location: None, details: Vec::new(), frames: None, tells_calls: true }
    }

    #[must_use]
    pub(crate) fn at(mut self, location: impl fmt::Display) -> Self {
        self.location = Some(location.to_string());
        self
    }

    /// Adds the stack of the thread that the verdict is about.
    #[must_use]
    pub(crate) fn on_stack(mut self, frames: &Frames) -> Self {
        self.frames = Some(Box::new(*frames));
        self
    }

    /// Adds that stack only to say whose code was running: the message has all places already.
    #[must_use]
    pub(crate) fn found_on(self, frames: &Frames) -> Self {
        Self { tells_calls: false, ..self.on_stack(frames) }
    }

    /// The line of a course's suite that the thread was at, or has called the toolkit from. None
    /// when the submission's code was running, and after [`looked_up`](Self::looked_up).
    #[doc(hidden)]
    pub fn place_in_suite(&self) -> Option<String> {
        let frames = self.frames.as_ref()?;
        // The submission may have used up the stack before it called a checker.
        if self.kind == VerdictKind::StackOverflow && frames.has_submission() {
            return None;
        }
        let place = frames.suite_place()?;
        // A panic knows its line better than the stack of optimized code does.
        let file = place.split(':').next();
        self.location.clone().filter(|at| at.split(':').next() == file).or(Some(place))
    }

    /// Says what the stack shows: the place, unless one outside the toolkit is known, and the calls
    /// of the submission that led there. It reads the program's debugging information, which can
    /// take seconds, and more of the stack than a lab thread has.
    #[must_use]
    #[doc(hidden)]
    pub fn looked_up(mut self) -> Self {
        self.location.take_if(|place| places::is_toolkits(place));
        let Some(frames) = self.frames.take().filter(|_| self.tells_calls) else { return self };
        self.location = self.location.or_else(|| frames.user_place());
        let calls = frames.own_calls();
        // One alone is the place itself.
        if calls.len() > 1 {
            self.details.extend(calls);
        }
        self
    }

    #[must_use]
    pub(crate) fn with_details(mut self, details: Vec<String>) -> Self {
        self.details = details;
        self
    }
}

/// Describes the unwritten code that a panic with this message reached; none for any other panic.
///
/// ```
/// use labrt::verdict::unwritten;
///
/// let words = unwritten("not yet implemented: count the votes");
/// assert_eq!(words.as_deref(), Some("`todo!()` was reached: count the votes"));
/// assert_eq!(unwritten("index out of bounds"), None);
/// ```
#[doc(hidden)]
pub fn unwritten(message: &str) -> Option<String> {
    // The words are the standard library's.
    let reached = [("not yet implemented", "`todo!()`"), ("not implemented", "`unimplemented!()`")];
    reached.into_iter().find_map(|(start, which)| {
        let rest = message.strip_prefix(start)?;
        (rest.is_empty() || rest.starts_with(": ")).then(|| format!("{which} was reached{rest}"))
    })
}

impl fmt::Display for RuntimeFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.kind, self.message)?;
        if let Some(location) = &self.location {
            write!(f, " ({location})")?;
        }
        for detail in &self.details {
            write!(f, "\n  {detail}")?;
        }
        Ok(())
    }
}
