//! Exit codes, and the error that carries one.
//!
//! The codes follow nextest's where nextest has one. They are part of the interface: scripts read
//! them, `docs/grader.md` lists them, and none is ever given a second meaning.

use std::fmt::Display;
use std::io;

use reports::github::Mistake;
use reports::writer::WriteError;

/// Every run of every test passed (or the command did what it was asked).
pub(crate) const PASSED: u8 = 0;
/// The command line, an environment variable or the settings file is wrong.
pub(crate) const USAGE: u8 = 2;
/// No test matches what was asked for.
pub(crate) const NO_TESTS: u8 = 4;
/// Something that the grader needs is missing or broken: its toolkit, a report to replay, the
/// machine.
pub(crate) const SETUP: u8 = 96;
/// The machine cannot do the work: it has no compiler, no room on the disk, no descriptors or
/// threads left. Nothing is said of a submission.
pub(crate) const MACHINE: u8 = 97;
/// At least one test failed in all of its runs, a required contract is not implemented, or an
/// iteration took longer than its suites may take as a whole.
pub(crate) const TESTS_FAILED: u8 = 100;
/// The submission does not build.
pub(crate) const BUILD_FAILED: u8 = 101;
/// The harness did not list its tests.
pub(crate) const LISTING_FAILED: u8 = 104;
/// A report, a log or the output cannot be written.
pub(crate) const WRITE_FAILED: u8 = 110;
/// Some tests failed, and each of them passed in some of its runs.
pub(crate) const FLAKY: u8 = 120;
/// A replayed run did not fail in the way the report says.
pub(crate) const NOT_REPRODUCED: u8 = 121;
/// Nothing failed, but nothing can be said about some tests: the toolkit itself failed in a run, or
/// the session ended before all runs were made.
pub(crate) const UNDETERMINED: u8 = 122;
/// The machine cannot confine a submission as `--sandbox require` wants.
pub(crate) const UNCONFINED: u8 = 123;

/// Submissions of a class are still to be graded: its deadline came, or something was in the way.
pub(crate) const CLASS_UNFINISHED: u8 = 124;
/// Of two reports that were compared, the later one is worse in something.
pub(crate) const REGRESSED: u8 = 125;

/// A bug is not caught as it should be, a correct solution was not left alone, or nothing can be
/// said of an entry.
pub(crate) const AUDIT_FAILED: u8 = 119;

/// The code of a command that was ended by signal `number`, as shells count: 130 for Ctrl-C
/// (SIGINT), 143 for SIGTERM, 129 for SIGHUP.
pub(crate) const fn interrupted(number: i32) -> u8 {
    128 + number as u8
}

/// The reason why a command ends early: what to tell the person, and the exit code.
#[derive(Debug)]
pub(crate) struct Stop {
    /// One of this module's codes.
    pub(crate) code: u8,
    /// The message: what is wrong and what would be right.
    pub(crate) message: String,
    /// Full output of the compiler or another tool, to be shown before the message; often empty.
    pub(crate) details: String,
    /// Places in the submission that must be corrected, as far as they are known.
    pub(crate) mistakes: Vec<Mistake>,
}

/// The result of a step of a command, or the reason why the command ends early.
pub(crate) type Result<T, E = Stop> = std::result::Result<T, E>;

impl Stop {
    /// An end with `code`. Where the message is an error, it names the causes, too.
    pub(crate) fn new(code: u8, message: impl Display) -> Self {
        let message = format!("{message:#}");
        Self { code, message, details: String::new(), mistakes: Vec::new() }
    }

    /// The same end, with the full output of a tool.
    pub(crate) fn with_details(self, details: String) -> Self {
        Self { details, ..self }
    }

    /// The same end, with the places that must be corrected.
    pub(crate) fn with_mistakes(self, mistakes: Vec<Mistake>) -> Self {
        Self { mistakes, ..self }
    }

    /// Whether it says nothing of a submission, which has no result then.
    pub(crate) fn is_nobodys_fault(&self) -> bool {
        matches!(self.code, MACHINE | SETUP | UNCONFINED | WRITE_FAILED)
    }

    /// An end because of what the person typed.
    pub(crate) fn usage(message: impl Display) -> Self {
        Self::new(USAGE, message)
    }
}

/// Stops because a file named by `--merge` does not fit the others, or the flags.
pub(crate) fn unmergeable(error: reports::part::PartError) -> Stop {
    Stop::usage(error.to_string())
}

/// The end of a command whose report cannot be written.
pub(crate) fn write_failed(error: WriteError) -> Stop {
    Stop::new(WRITE_FAILED, error.to_string())
}

/// Ignores a closed pipe: a reader that has seen enough closes it, which is no failure to write.
pub(crate) fn unless_closed(written: Result<(), WriteError>) -> Result<()> {
    match written {
        Err(error) if error.reason.kind() != io::ErrorKind::BrokenPipe => Err(write_failed(error)),
        _ => Ok(()),
    }
}
