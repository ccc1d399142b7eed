//! Runs the tests in this binary, into which cargo has compiled the suites and the package.

use std::process::ExitCode;

use harness::{Lab, Submission};

use crate::delegate;

/// Runs the suites of the package's labs, with the arguments of this process.
pub fn main(submission: fn() -> Submission) -> ExitCode {
    main_with(&[], submission)
}

/// Like [`main`], but for a package that has a course's own labs in its `suite` folder.
pub fn main_with(labs: &[Lab], submission: fn() -> Submission) -> ExitCode {
    if !harness::lacks_setup() {
        return harness::main_with(labs, submission);
    }
    match std::env::current_exe() {
        Ok(path) => delegate::start_tests(&[(harness::LINKED_MARKER, path)]),
        Err(error) => {
            eprintln!("error: cannot find the path of this test program: {error}");
            ExitCode::FAILURE
        }
    }
}
