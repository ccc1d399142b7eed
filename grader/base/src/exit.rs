//! Defines the exit codes, and `Stop`, the error type that carries an exit code.
//!
//! A code matches the code of nextest if nextest has an equivalent. The codes are part of the
//! public interface, because scripts read them and `docs/grader.md` lists them. A code is never
//! reused with a different meaning.

use std::fmt::Display;
use std::io;

use reports::github::Mistake;
use reports::writer::WriteError;

/// The command succeeded. For example, every run of every test passed, or a replay reproduced the
/// failure in its report.
pub const PASSED: u8 = 0;
/// The command line, an environment variable, the settings file or an input file is invalid.
pub const USAGE: u8 = 2;
/// There is nothing to do, for example because no test matches the user's selection or a report
/// contains no failure to replay.
pub const NO_TESTS: u8 = 4;
/// Something that the grader needs is missing or broken, such as its toolkit, a report to replay or
/// a part of the system.
pub const SETUP: u8 = 96;
/// The machine lacks a compiler, disk space, file descriptors or threads. This exit code implies
/// nothing about the submission.
pub const MACHINE: u8 = 97;
/// The tests failed in one of these ways:
///
/// - A test failed in all of its runs.
/// - A selected test is not implemented.
/// - Several suites share a time limit, and one iteration of their tests exceeded it.
///
/// Commands such as `explore` and `check` also use this code if they find a failure.
pub const TESTS_FAILED: u8 = 100;
/// The submission does not build.
pub const BUILD_FAILED: u8 = 101;
/// The test harness failed to list its tests.
pub const LISTING_FAILED: u8 = 104;
/// A report, a log or the output cannot be written.
pub const WRITE_FAILED: u8 = 110;
/// Some tests failed, but each of these tests also passed in at least one run.
pub const FLAKY: u8 = 120;
/// A replayed run did not reproduce the failure that the report describes.
pub const NOT_REPRODUCED: u8 = 121;
/// No test failed, but the result is incomplete. For example, the toolkit itself failed in a run,
/// or the session ended before all runs were complete.
pub const UNDETERMINED: u8 = 122;
/// The machine cannot provide the sandbox that `--sandbox require` or `grader class` demands.
pub const UNCONFINED: u8 = 123;

/// The grading of a class is incomplete, because some results still need review, the command
/// reached its deadline, or a problem blocked the grading.
pub const CLASS_UNFINISHED: u8 = 124;
/// A comparison of two reports found a regression in the newer report.
pub const REGRESSED: u8 = 125;

/// An audit failed, because a known bug was not detected as expected, a correct solution was
/// flagged, or a bug or solution got no verdict. This code is also used if a course's reference
/// solution or starter code fails the check that precedes grading.
pub const AUDIT_FAILED: u8 = 119;

/// Returns the exit code for a command that was terminated by signal `number`. The code follows the
/// shell convention, so it is 130 for Ctrl-C (SIGINT), 143 for SIGTERM and 129 for SIGHUP.
pub const fn interrupted(number: i32) -> u8 {
    128 + number as u8
}

/// The party that is responsible for an error. Only [`Fault::Submission`] may cost the student
/// points. The exit code is never used to decide whether points are lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The error was caused by the given defect of the submission.
    Submission(Defect),
    /// The error is in the course's own labs or tests. The error details may quote the source code
    /// of those labs or tests.
    Course,
    /// The error has any other cause, such as the machine, the settings or a signal. This is the
    /// default.
    Other,
}

/// The reason why none of a submission's tests can be run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defect {
    /// The upload contains no package that can be graded.
    NoPackage,
    /// The submission does not compile, has forbidden content, or does not start a server.
    DoesNotBuild,
    /// The submission's program fails to list the lab interfaces (contracts) that it implements.
    DoesNotList,
    /// The submission implements none of the lab interfaces (contracts) that the tests need.
    NoTests,
}

impl Defect {
    /// Returns the exit code for a command that fails because of this defect.
    const fn exit_code(self) -> u8 {
        match self {
            Self::NoPackage => USAGE,
            Self::DoesNotBuild => BUILD_FAILED,
            Self::DoesNotList => LISTING_FAILED,
            Self::NoTests => NO_TESTS,
        }
    }

    /// Returns whether the defect appears while the submission is built or started. A broken
    /// machine can cause the same symptoms.
    pub fn is_of_build(self) -> bool {
        matches!(self, Self::DoesNotBuild | Self::DoesNotList)
    }
}

/// An error that stops a command early. It contains the message for the user and the exit code.
#[derive(Clone, Debug)]
pub struct Stop {
    /// The exit code, as defined in this module.
    pub code: u8,
    /// The party that is responsible for the error.
    pub fault: Fault,
    /// The error message, which describes the problem and how to fix it.
    pub message: String,
    /// Full output of the compiler or another tool, which is printed before the error message.
    /// Often empty.
    pub details: String,
    /// Known source locations in the submission that must be fixed.
    pub mistakes: Vec<Mistake>,
    /// For a build failure, the part of the message that gives the reason, without the name of the
    /// submission.
    pub reason: Option<Box<str>>,
    /// Notes about files of the submission that were ignored.
    pub on_files: Box<[String]>,
}

/// The result of a step of a command. The default error type is `Stop`, which stops the command
/// early.
pub type Result<T, E = Stop> = std::result::Result<T, E>;

impl Stop {
    /// Creates an error with the exit code `code` that does not blame the submission. If `message`
    /// is an error value, the text also includes its causes.
    pub fn new(code: u8, message: impl Display) -> Self {
        let message = format!("{message:#}");
        let (details, mistakes, reason, on_files) = Default::default();
        Self { code, fault: Fault::Other, message, details, mistakes, reason, on_files }
    }

    /// Creates an error for a `defect` of the submission. A submission with a defect gets no
    /// points.
    pub fn of_submission(defect: Defect, message: impl Display) -> Self {
        // Truncate the message, because it may quote text from the submission.
        let message = protocol::cut(&format!("{message:#}"));
        Self { fault: Fault::Submission(defect), ..Self::new(defect.exit_code(), message) }
    }

    /// Creates an error for an upload that contains no package that can be graded.
    pub fn no_package(message: impl Display) -> Self {
        Self::of_submission(Defect::NoPackage, message)
    }

    /// Creates an error for a submission that does not build.
    pub fn does_not_build(message: impl Display) -> Self {
        Self::of_submission(Defect::DoesNotBuild, message)
    }

    /// Creates a build error with the message "`subject` does not build: `reason`". `subject`
    /// describes a submission or a part of a submission.
    pub fn unbuilt(subject: impl Display, reason: &str) -> Self {
        let stop = Self::does_not_build(format!("{subject} does not build: {reason}"));
        Self { reason: Some(protocol::cut(reason).into()), ..stop }
    }

    /// Appends `remedy`, a suggested fix, to the error message and to the reason for a build
    /// failure.
    #[must_use]
    pub fn with_remedy(self, remedy: &str) -> Self {
        let reason = self.reason.map(|reason| append_sentence(&reason, remedy).into());
        Self { message: append_sentence(&self.message, remedy), reason, ..self }
    }

    /// Creates an error for a mistake in the course's own labs or tests.
    pub fn of_course(message: impl Display) -> Self {
        Self { fault: Fault::Course, ..Self::usage(message) }
    }

    /// Attaches the full output of a tool to the error, replacing any previous details.
    #[must_use]
    pub fn with_details(self, details: String) -> Self {
        Self { details, ..self }
    }

    /// Appends `notes` to the error details, one per line. The notes may help the user to find the
    /// cause.
    #[must_use]
    pub fn with_notes(mut self, notes: &[String]) -> Self {
        self.details.extend(notes.iter().map(|note| format!("note: {note}\n")));
        self
    }

    /// Attaches the source locations that must be fixed to the error.
    #[must_use]
    pub fn with_mistakes(self, mistakes: Vec<Mistake>) -> Self {
        Self { mistakes, ..self }
    }

    /// Returns the defect for which the submission gets no points. Returns `None` if the submission
    /// is not at fault. The submission then gets no result, instead of 0 points.
    pub fn defect(&self) -> Option<Defect> {
        match self.fault {
            Fault::Submission(defect) => Some(defect),
            Fault::Course | Fault::Other => None,
        }
    }

    /// Creates an error for invalid user input, with the exit code `USAGE`.
    pub fn usage(message: impl Display) -> Self {
        Self::new(USAGE, message)
    }
}

/// Appends `sentence` to `text` as a new sentence. Adds a period after `text` unless it already has
/// one, and capitalizes the first letter of `sentence`.
pub(crate) fn append_sentence(text: &str, sentence: &str) -> String {
    let text = text.trim_suffix('.');
    let mut letters = sentence.chars();
    let first: String = letters.next().into_iter().flat_map(char::to_uppercase).collect();
    format!("{text}. {first}{}", letters.as_str())
}

/// Creates the usage error for a file passed to `--merge` that does not match the other files or
/// the flags.
pub fn unmergeable(error: reports::part::PartError) -> Stop {
    Stop::usage(error.to_string())
}

/// Creates the error for a report that cannot be written.
pub fn write_failed(error: WriteError) -> Stop {
    Stop::new(WRITE_FAILED, error.to_string())
}

/// Converts a write error to a `Stop`, unless it is a broken pipe. A broken pipe only means that
/// the reader needs no more output.
pub fn unless_closed(write_result: Result<(), WriteError>) -> Result<()> {
    match write_result {
        Err(error) if error.reason.kind() != io::ErrorKind::BrokenPipe => Err(write_failed(error)),
        _ => Ok(()),
    }
}
