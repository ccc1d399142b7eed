//! Runs the tests in the programs that `grader` has built.

use std::fs;
use std::process::ExitCode;

use crate::delegate;

/// Runs the suites of the package's labs, with the arguments of this process.
///
/// `_submission` is used only with the feature `linked`. Without that feature, `grader` finds the
/// submission in the package's sources.
pub fn main<S>(_submission: fn() -> S) -> ExitCode {
    if is_debugged() {
        eprintln!(
            "note: this test program is optimized, which makes debugging difficult. For an \
             unoptimized build, add `--features linked` to the cargo command"
        );
    }
    delegate::start_tests(&[])
}

/// Like [`main`], but for a package that has a course's own labs in its `suite` folder.
pub fn main_with<L, S>(_labs: &[L], submission: fn() -> S) -> ExitCode {
    main(submission)
}

fn is_debugged() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    status.lines().filter_map(|line| line.strip_prefix("TracerPid:")).any(|id| id.trim() != "0")
}
