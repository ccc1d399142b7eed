//! Defines the exit codes, and an error type that contains an exit code.
//!
//! `--help` lists the codes. The codes for success, for an invalid command line and for signals are
//! the same as the codes of `grader`.

/// Exit code for a job that finished successfully.
pub(crate) const SUCCESS: u8 = 0;
/// Exit code for a job or a worker that failed.
pub(crate) const FAILURE: u8 = 1;

/// The description of the exit codes that `--help` prints. Exit code 2, for an invalid command
/// line, comes from clap.
pub(crate) const HELP_TEXT: &str = "Exit codes:\n  0              the job succeeded\n  \
    1              the job or the worker failed\n  2              the command line is invalid\n  \
    129, 130, 143  stopped by SIGHUP, SIGINT (Ctrl-C) or SIGTERM\n\n\
    See labs/mapreduce/reference/README.md for file formats and memory use.";

/// Returns the exit code for a command that was stopped by the signal `number`. The code follows
/// the shell convention of 128 plus the signal number.
pub(crate) const fn code_for_signal(number: i32) -> u8 {
    128 + number as u8
}

/// An error that ends the command, with a message for the user and an exit code.
#[derive(Debug)]
pub(crate) struct CommandError {
    /// The exit code of the process. This module defines the possible codes.
    pub(crate) code: u8,
    /// The error message that is printed for the user.
    pub(crate) message: String,
}

/// The result of a subcommand. The error type defaults to `CommandError`.
pub(crate) type Result<T = (), E = CommandError> = std::result::Result<T, E>;

impl CommandError {
    /// Creates an error with the exit code `FAILURE`, for a failure of the job or of an operation
    /// that the job needs.
    pub(crate) fn failed(reason: impl ToString) -> Self {
        Self { code: FAILURE, message: reason.to_string() }
    }
}

impl From<mapreduce::Error> for CommandError {
    fn from(error: mapreduce::Error) -> Self {
        Self::failed(error)
    }
}
