//! Builds the failure message for a server process that has exited or hangs, based on the output of
//! the process.
//!
//! The message contains the error and the innermost line of the student's code. For `sys.exit` in
//! Python, it contains the line of that call. `System.exit`, `os.Exit` and `log.Fatal` print no
//! stack trace. In that case the message contains the exit status and up to three source lines with
//! such a call.

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;

use protocol::{Failure, FailureKey, FailureKind};

use crate::refusal::{self, is_sandbox_denial};
use crate::sources::Sources;
use crate::traceback::{Frame, Traceback};

/// Maximum number of stack frames that a failure lists.
const MAX_FRAMES: usize = 6;
/// Maximum number of source lines that a failure lists as possible causes of an exit.
const MAX_EXIT_CANDIDATES: usize = 3;
/// Maximum number of characters of an exception message in the first line of a failure.
const MAX_HEADLINE_CHARS: usize = 160;

/// Source code patterns for calls that exit a process without printing a stack trace.
const EXIT_CALL_PATTERNS: [&str; 5] = ["exit(", "Exit(", "SystemExit", "quit(", "log.Fatal"];

/// The way in which a server process failed to respond to an event.
#[derive(Clone, Copy, Debug)]
pub(super) enum FailureMode {
    Exited(ExitStatus),
    /// The process did not respond within this wall-clock time.
    TimedOut(Duration),
}

/// The available information about a server process that has exited or hangs.
pub(super) struct Crash<'a> {
    /// The name of the process in messages, such as `server 2`.
    pub(super) name: &'a str,
    pub(super) failure_mode: FailureMode,
    /// The JSON line of the event that the process did not respond to.
    pub(super) event: String,
    /// The lines that the process has printed since it received the last event.
    pub(super) printed_lines: &'a [&'a str],
    pub(super) sources: &'a Sources,
    pub(super) is_confined: bool,
}

impl Crash<'_> {
    /// Returns the failure to report, and the number of printed lines that precede the stack trace.
    pub(super) fn to_failure(&self) -> (Failure, usize) {
        // If the process was killed by a signal or exited with status 0, a printed stack trace
        // belongs to an earlier error that the server survived. The stack trace of Python's
        // `SystemExit` is an exception to this rule.
        let may_have_traceback = match self.failure_mode {
            FailureMode::Exited(status) => status.code().is_some_and(|code| code != 0),
            FailureMode::TimedOut(_) => true,
        };
        let traceback = Traceback::parse(self.printed_lines, self.sources)
            .filter(|traceback| may_have_traceback || traceback.root_cause().0.is_exit);
        let cause = traceback.as_ref().map(Traceback::root_cause);
        let frames = cause.map_or(&[][..], |(exception, _)| &exception.frames);
        let location = frames.first().map(|frame| frame.location.clone());
        let (name, mut details) = (self.name, Vec::new());
        let is_denied = match &traceback {
            Some(traceback) => {
                traceback.chain.iter().any(|error| is_sandbox_denial(&error.description))
            }
            None => self.printed_lines.last().is_some_and(|line| is_sandbox_denial(line)),
        };
        if self.is_confined && is_denied {
            details.extend(refusal::explain_denial(location.as_deref(), self.sources));
        }
        details.extend(format_stack(frames));
        let message = match (self.failure_mode, cause) {
            // Leave the source location out of the message, because the location at which a hanging
            // process is stopped differs between runs.
            (FailureMode::TimedOut(waited), _) => format!(
                "{name} did not send `done` within {} s of real time. The program is in an endless \
                 loop, or is waiting for something outside the simulation",
                waited.as_secs()
            ),
            (FailureMode::Exited(_), Some((exception, wrapper))) => {
                let headline = truncate_headline(&exception.description);
                details.extend(
                    (headline != exception.description)
                        .then(|| format!("full error: the program {}", exception.description)),
                );
                details.extend(
                    wrapper.map(|outer| format!("as a result, the program {}", outer.description)),
                );
                let suffix = location.as_ref().map(|location| format!(", at {location}"));
                format!("{name} {headline}{}", suffix.unwrap_or_default())
            }
            (FailureMode::Exited(status), None) => {
                details.extend(self.exit_candidates(status));
                match status.code() {
                    Some(code) => format!("{name} exited unexpectedly with status {code}"),
                    None => format!("{name} was killed by {status}"),
                }
            }
        };
        if location.is_none() {
            details.push(format!("event: {}", self.event));
        }
        let failure = Failure { location, details, ..Failure::new(FailureKind::Crash, message) };
        let failure = match (self.failure_mode, cause) {
            (FailureMode::TimedOut(_), _) => failure,
            (FailureMode::Exited(_), Some((exception, _))) => {
                Failure { key: FailureKey::from_text(&exception.description), ..failure }
            }
            (FailureMode::Exited(status), None) => failure.distinguished_by(status.code()),
        };
        (failure, traceback.map_or(self.printed_lines.len(), |traceback| traceback.start_line))
    }

    /// Returns a detail line for each source line that may have exited the process. Returns nothing
    /// if `status` shows that a signal killed the process.
    fn exit_candidates(&self, status: ExitStatus) -> impl Iterator<Item = String> {
        let is_exit = |code: &str| EXIT_CALL_PATTERNS.iter().any(|exit| code.contains(exit));
        let lines = self.sources.search(|code| status.signal().is_none() && is_exit(code));
        let lines = lines.into_iter().take(MAX_EXIT_CANDIDATES);
        lines.map(|line| {
            format!(
                "{}: the call `{}` may have exited the process",
                line.location,
                line.code.trim()
            )
        })
    }
}

fn truncate_headline(text: &str) -> String {
    let end = text.char_indices().nth(MAX_HEADLINE_CHARS);
    end.map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}

/// Formats `frames` in the same way as the stack trace of a Rust panic. A frame that repeats
/// because of recursion is listed only once.
fn format_stack(frames: &[Frame]) -> Vec<String> {
    let mut lines = Vec::new();
    for Frame { location, function } in frames {
        let line = match function {
            Some(function) => format!("{function} at {location}"),
            None if lines.is_empty() => continue,
            None => format!("at {location}"),
        };
        if lines.len() < MAX_FRAMES && !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines
}
