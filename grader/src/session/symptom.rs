//! What the end of a failed run says about its cause.
//!
//! The runtimes of Go, Python and Java tell of a signal or a refusal only in words. A submission
//! can print the same words, so a symptom never earns a pass: only another run does.

use protocol::{Failure, FailureKind};
use runner::RunResult;

use super::hang_tracker::hangs;

/// The way in which a run failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    /// The test or the submission itself ended the run: a check, a panic, a call of `exit`.
    Own,
    /// It exceeded a limit on wall time, memory or disk, or its process crashed.
    Limit,
    /// A process died of a signal that the grader did not send.
    Signal,
    /// A process could not open another file, which may be for a leak of its own.
    NoFile,
    /// The machine refused a thread or a process.
    NoThread,
    /// The toolkit could not make the run.
    Internal,
}

/// Signals that stop a program, as Rust and Go name them.
const SIGNALS: [[&str; 2]; 4] = [
    ["(SIGKILL)", "(signal: killed)"],
    ["(SIGTERM)", "(signal: terminated)"],
    ["(SIGINT)", "(signal: interrupt)"],
    ["(SIGHUP)", "(signal: hangup)"],
];

const NO_THREAD: [&str; 7] = [
    "esource temporarily unavailable",
    "failed to create new OS thread",
    "newosproc",
    "can't start new thread",
    "unable to create native thread",
    "the machine has no process left",
    "oo many open files in system",
];

const NO_FILE: &str = "oo many open files";

/// A process got no memory, or the judge lost the process that starts its servers.
const BROKEN: [&str; 7] = [
    "MemoryError",
    "annot allocate memory",
    "out of memory",
    "broke the node protocol",
    "cannot start ",
    "it ended: ",
    "it ended with signal",
];

/// Wall seconds after which a server that "crashed" may have been ended for its silence.
const SILENT_S: f64 = 10.0;

impl Symptom {
    /// Returns the symptom of `result`; `None` if it passed, or its clock or suite cannot judge it.
    pub(super) fn of(result: &RunResult) -> Option<Self> {
        use FailureKind::{Abort, Crash, Exit, Internal, NoRecord, Panic};

        let failure = result.failure()?;
        let kind = failure.kind;
        let has_died = matches!(kind, Abort | Crash | Exit | NoRecord | Panic);
        let says = |words: &str| {
            failure.message.contains(words) || (has_died && result.log.contains(words))
        };
        let is_cut = result.record.is_none() || result.wall_s > SILENT_S;
        let has_crashed = kind == Crash && (is_cut || BROKEN.into_iter().any(says));
        Some(match kind {
            Internal if NO_THREAD.into_iter().any(says) => Self::NoThread,
            Internal => Self::Internal,
            _ if kind.says_nothing() => return None,
            _ if is_signal(failure) => Self::Signal,
            _ if NO_THREAD.into_iter().any(says) => Self::NoThread,
            _ if says(NO_FILE) => Self::NoFile,
            _ if hangs(kind) || has_crashed => Self::Limit,
            _ => Self::Own,
        })
    }
}

fn is_signal(failure: &Failure) -> bool {
    use FailureKind::{Crash, Exit, Killed};

    let names = |line: &str| SIGNALS.as_flattened().iter().any(|signal| line.contains(signal));
    // A server that is killed while its events are replayed seems not to be deterministic.
    let in_replay = |line: &String| {
        line.contains("alone: it ended: ") || (line.contains("alone: it ended with") && names(line))
    };
    (matches!(failure.kind, Crash | Exit | Killed) && names(&failure.message))
        || failure.details.iter().any(in_replay)
}
