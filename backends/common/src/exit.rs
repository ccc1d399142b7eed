//! Exit codes, and the error that carries one.
//!
//! The codes follow nextest's where nextest has one. They are part of the interface: scripts read
//! them, `docs/grader.md` lists them, and none is ever given a second meaning.

use std::fmt::Display;
use std::io;

use reports::github::Mistake;
use reports::writer::WriteError;

/// Every run of every test passed (or the command did what it was asked).
pub const PASSED: u8 = 0;
/// The command line, an environment variable or the settings file is wrong.
pub const USAGE: u8 = 2;
/// No test matches what was asked for.
pub const NO_TESTS: u8 = 4;
/// Something that the grader needs is missing or broken: its toolkit, a report to replay, the
/// machine.
pub const SETUP: u8 = 96;
/// The machine cannot do the work: it has no compiler, no room on the disk, no descriptors or
/// threads left. Nothing is said of a submission.
pub const MACHINE: u8 = 97;
/// At least one test failed in all of its runs, a required contract is not implemented, or an
/// iteration took longer than its suites may take as a whole.
pub const TESTS_FAILED: u8 = 100;
/// The submission does not build.
pub const BUILD_FAILED: u8 = 101;
/// The harness did not list its tests.
pub const LISTING_FAILED: u8 = 104;
/// A report, a log or the output cannot be written.
pub const WRITE_FAILED: u8 = 110;
/// Some tests failed, and each of them passed in some of its runs.
pub const FLAKY: u8 = 120;
/// A replayed run did not fail in the way the report says.
pub const NOT_REPRODUCED: u8 = 121;
/// Nothing failed, but nothing can be said about some tests: the toolkit itself failed in a run, or
/// the session ended before all runs were made.
pub const UNDETERMINED: u8 = 122;
/// The machine cannot confine a submission as `--sandbox require` wants.
pub const UNCONFINED: u8 = 123;

/// A class is not finished: rows are under review, its deadline came, or something was in the way.
pub const CLASS_UNFINISHED: u8 = 124;
/// Of two reports that were compared, the later one is worse in something.
pub const REGRESSED: u8 = 125;

/// A bug is not caught as it should be, a correct solution was not left alone, or nothing can be
/// said of an entry. A course whose reference or starter fails its proof ends so, too.
pub const AUDIT_FAILED: u8 = 119;

/// The code of a command that was ended by signal `number`, as shells count: 130 for Ctrl-C
/// (SIGINT), 143 for SIGTERM, 129 for SIGHUP.
pub const fn interrupted(number: i32) -> u8 {
    128 + number as u8
}

/// Whose fault an error is. Only [`Fault::Submission`] may cost points; the exit code never
/// decides that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The submission has this defect.
    Submission(Defect),
    /// The course's own labs or tests are wrong. The error's details may quote their sources.
    Course,
    /// Anything else, such as the machine, the settings or a signal. This is the default.
    Other,
}

/// Why no test of a submission can be run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defect {
    /// What was handed in has no package that can be graded.
    NoPackage,
    /// It does not compile, is refused, or starts no server.
    DoesNotBuild,
    /// Its program does not say what it implements.
    DoesNotList,
    /// It implements nothing that is tested.
    NoTests,
}

impl Defect {
    /// The exit code of a command that ends with this defect.
    const fn code(self) -> u8 {
        match self {
            Self::NoPackage => USAGE,
            Self::DoesNotBuild => BUILD_FAILED,
            Self::DoesNotList => LISTING_FAILED,
            Self::NoTests => NO_TESTS,
        }
    }

    /// Whether it showed while the submission was built or started, which a broken machine can
    /// cause, too.
    pub fn is_of_build(self) -> bool {
        matches!(self, Self::DoesNotBuild | Self::DoesNotList)
    }
}

/// The reason why a command ends early: what to tell the person, and the exit code.
#[derive(Clone, Debug)]
pub struct Stop {
    /// One of this module's codes.
    pub code: u8,
    /// Whose fault it is.
    pub fault: Fault,
    /// The message: what is wrong and what would be right.
    pub message: String,
    /// Full output of the compiler or another tool, to be shown before the message; often empty.
    pub details: String,
    /// Places in the submission that must be corrected, as far as they are known.
    pub mistakes: Vec<Mistake>,
    /// The part of the message that says why something does not build, without naming it.
    pub reason: Option<Box<str>>,
    /// Notes on files of the submission that did not count.
    pub on_files: Box<[String]>,
}

/// The result of a step of a command, or the reason why the command ends early.
pub type Result<T, E = Stop> = std::result::Result<T, E>;

impl Stop {
    /// An end with `code` that says nothing of a submission. Where the message is an error, it
    /// names the causes, too.
    pub fn new(code: u8, message: impl Display) -> Self {
        let message = format!("{message:#}");
        let (details, mistakes, reason, on_files) = Default::default();
        Self { code, fault: Fault::Other, message, details, mistakes, reason, on_files }
    }

    /// An end because of a `defect` of the submission, which then gets no points.
    pub fn of_submission(defect: Defect, message: impl Display) -> Self {
        // Such a message quotes the submission.
        let message = protocol::cut(&format!("{message:#}"));
        Self { fault: Fault::Submission(defect), ..Self::new(defect.code(), message) }
    }

    /// An end because what was handed in has no package that can be graded.
    pub fn no_package(message: impl Display) -> Self {
        Self::of_submission(Defect::NoPackage, message)
    }

    /// An end because the submission does not build.
    pub fn does_not_build(message: impl Display) -> Self {
        Self::of_submission(Defect::DoesNotBuild, message)
    }

    /// An end because `what`, a submission or a part of one, does not build for this `reason`.
    pub fn unbuilt(what: impl Display, reason: &str) -> Self {
        let stop = Self::does_not_build(format!("{what} does not build: {reason}"));
        Self { reason: Some(protocol::cut(reason).into()), ..stop }
    }

    /// Adds a `remedy` to the end of the message.
    #[must_use]
    pub fn with_remedy(self, remedy: &str) -> Self {
        let reason = self.reason.map(|reason| format!("{reason}; {remedy}").into());
        Self { message: format!("{}; {remedy}", self.message), reason, ..self }
    }

    /// An end because the course's own labs or tests are wrong.
    pub fn of_course(message: impl Display) -> Self {
        Self { fault: Fault::Course, ..Self::usage(message) }
    }

    /// The same end, with the full output of a tool.
    #[must_use]
    pub fn with_details(self, details: String) -> Self {
        Self { details, ..self }
    }

    /// Adds `notes` that may show the cause below the details.
    #[must_use]
    pub fn with_notes(mut self, notes: &[String]) -> Self {
        self.details.extend(notes.iter().map(|note| format!("note: {note}\n")));
        self
    }

    /// The same end, with the places that must be corrected.
    #[must_use]
    pub fn with_mistakes(self, mistakes: Vec<Mistake>) -> Self {
        Self { mistakes, ..self }
    }

    /// The defect for which the submission gets no points. `None` means that it has no result.
    pub fn defect(&self) -> Option<Defect> {
        match self.fault {
            Fault::Submission(defect) => Some(defect),
            Fault::Course | Fault::Other => None,
        }
    }

    /// An end because of what the person typed.
    pub fn usage(message: impl Display) -> Self {
        Self::new(USAGE, message)
    }
}

impl From<handin::Error> for Stop {
    fn from(error: handin::Error) -> Self {
        match error {
            handin::Error::Input(why) => Self::usage(why),
            handin::Error::Write(why) => Self::new(WRITE_FAILED, why),
            handin::Error::Machine { what, why } => crate::machine::fault(what, why),
        }
    }
}

/// Stops because a file named by `--merge` does not fit the others, or the flags.
pub fn unmergeable(error: reports::part::PartError) -> Stop {
    Stop::usage(error.to_string())
}

/// The end of a command whose report cannot be written.
pub fn write_failed(error: WriteError) -> Stop {
    Stop::new(WRITE_FAILED, error.to_string())
}

/// Ignores a closed pipe: a reader that has seen enough closes it, which is no failure to write.
pub fn unless_closed(written: Result<(), WriteError>) -> Result<()> {
    match written {
        Err(error) if error.reason.kind() != io::ErrorKind::BrokenPipe => Err(write_failed(error)),
        _ => Ok(()),
    }
}
