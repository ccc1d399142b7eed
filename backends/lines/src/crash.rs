//! Words the failure of a server whose process has ended or hangs, from what it has printed.
//!
//! The failure names the error and the student's innermost line. For `sys.exit` in Python, it names
//! the line of that call. `System.exit`, `os.Exit` and `log.Fatal` print no stack, so the failure
//! names the exit status and up to three source lines that have such a call.

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;

use protocol::{Failure, FailureKind};

use crate::refusal::{self, is_refusal};
use crate::sources::Sources;
use crate::traceback::{Frame, Traceback};

/// The most calls that a stack is shortened to, and the most guesses at a place.
const MOST_FRAMES: usize = 6;
const MOST_GUESSES: usize = 3;
/// Characters of an exception in a headline, beyond which it is cut.
const HEADLINE_CHARS: usize = 160;

/// Calls that end a process without a report.
const EXITS: [&str; 5] = ["exit(", "Exit(", "SystemExit", "quit(", "log.Fatal"];

/// How a process has failed to answer.
#[derive(Clone, Copy, Debug)]
pub(super) enum Silence {
    Ended(ExitStatus),
    /// It was interrupted after this wall time.
    Hangs(Duration),
}

/// All that is known of such a process.
pub(super) struct Crash<'a> {
    /// The process's name for people: `server 2`.
    pub(super) name: &'a str,
    pub(super) silence: Silence,
    /// The event that it did not answer.
    pub(super) event: String,
    /// The lines that it has printed since that event.
    pub(super) printed: &'a [&'a str],
    pub(super) sources: &'a Sources,
    pub(super) is_confined: bool,
}

impl Crash<'_> {
    /// Returns the failure, and how many of the printed lines stand before the runtime's report.
    pub(super) fn explain(&self) -> (Failure, usize) {
        // After a signal or a clean exit, a report is of an error that the server has survived.
        let may_report = match self.silence {
            Silence::Ended(status) => status.code().is_some_and(|code| code != 0),
            Silence::Hangs(_) => true,
        };
        let traceback = Traceback::read(self.printed, self.sources)
            .filter(|found| may_report || found.cause().0.what.starts_with("raised SystemExit"));
        let cause = traceback.as_ref().map(Traceback::cause);
        let frames = cause.map_or(&[][..], |(exception, _)| &exception.frames);
        let location = frames.first().map(|frame| frame.place.clone());
        let (name, mut details) = (self.name, Vec::new());
        let is_refused = match &traceback {
            Some(traceback) => traceback.chain.iter().any(|error| is_refusal(&error.what)),
            None => self.printed.last().is_some_and(|line| is_refusal(line)),
        };
        if self.is_confined && is_refused {
            details.extend(refusal::explain(location.as_deref(), self.sources));
        }
        details.extend(stack(frames));
        let message = match (self.silence, cause) {
            // The place differs from run to run, so it is no part of the message.
            (Silence::Hangs(waited), _) => format!(
                "{name} is in an endless loop, or waits outside the simulation: it did not say \
                 `done` within {} s",
                waited.as_secs()
            ),
            (Silence::Ended(_), Some((exception, wrapper))) => {
                let what = shortened(&exception.what);
                details.extend((what != exception.what).then(|| format!("it {}", exception.what)));
                details.extend(wrapper.map(|outer| format!("because of that, it {}", outer.what)));
                let place = location.as_ref().map(|place| format!(", at {place}"));
                format!("{name} {what}{}", place.unwrap_or_default())
            }
            (Silence::Ended(status), None) => {
                details.extend(self.exits(status));
                match status.code() {
                    Some(code) => format!("{name} exited by itself, with status {code}"),
                    None => format!("{name} was ended by {status}"),
                }
            }
        };
        if location.is_none() {
            details.push(format!("event: {}", self.event));
        }
        let failure = Failure { location, details, ..Failure::new(FailureKind::Crash, message) };
        (failure, traceback.map_or(self.printed.len(), |found| found.start))
    }

    /// Names the lines of the sources that can end a process with `status`.
    fn exits(&self, status: ExitStatus) -> impl Iterator<Item = String> {
        let is_exit = |code: &str| EXITS.iter().any(|exit| code.contains(exit));
        let lines = self.sources.search(|code| status.signal().is_none() && is_exit(code));
        let lines = lines.into_iter().take(MOST_GUESSES);
        lines.map(|line| format!("{}: `{}` can end the process", line.place, line.code.trim()))
    }
}

fn shortened(text: &str) -> String {
    let end = text.char_indices().nth(HEADLINE_CHARS);
    end.map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}

/// Lists `frames` as a panic in Rust does. A call that recursion repeats is listed once.
fn stack(frames: &[Frame]) -> Vec<String> {
    let mut lines = Vec::new();
    for Frame { place, function } in frames {
        let line = match function {
            Some(function) => format!("in {function}, {place}"),
            None if lines.is_empty() => continue,
            None => format!("at {place}"),
        };
        if lines.len() < MOST_FRAMES && !lines.contains(&line) {
            lines.push(line);
        }
    }
    lines
}
