//! Checks the machine by building and running a known-good submission. This check is called a
//! trial.
//!
//! A submission may fail to build, fail to start or run out of time. It is blamed only if a
//! known-good submission in the same language builds and runs on this machine, with the same tools
//! and sandbox. The trial is repeated after each such failure and is never cached, because a
//! machine can break while a class is being graded.
//!
//! If the result is not used for a grade, the trial runs only when a build error suggests a problem
//! with the machine. The grading of a whole class's Go submissions also starts with a trial. That
//! trial uses the same clock and the same number of jobs as the grading.

use std::io;

use crate::exit::{Defect, LISTING_FAILED, MACHINE, Result, Stop};
use crate::machine;
use crate::terminal::Activity;

/// Decides whether the machine is to blame for the error `stop`. If a broken machine could have
/// caused the error, calls `trial`, which builds and runs a known-good submission. Returns the
/// error of `trial` if that call fails, and `stop` otherwise.
///
/// `trial` receives the tool output of the original failure, which may mention a missing tool.
pub fn blame(stop: Stop, trial: impl FnOnce(&str) -> Result<()>) -> Stop {
    if !may_be_machine_fault(&stop) {
        return stop;
    }
    trial(&stop.details).err().unwrap_or(stop)
}

/// Returns whether a broken machine could have caused `stop`. This is true if the submission failed
/// to build or to start, and for any error with the exit code `LISTING_FAILED`.
fn may_be_machine_fault(stop: &Stop) -> bool {
    stop.defect().map_or(stop.code == LISTING_FAILED, Defect::is_of_build)
}

/// Writes a sample submission to a new temporary folder. Each entry of `files` is a relative path
/// and the file's text.
pub fn write(files: &[(&str, &str)]) -> Result<tempfile::TempDir> {
    let write = || -> io::Result<_> {
        let folder =
            tempfile::Builder::new().prefix(&confine::owner::name_prefix("sample")).tempdir()?;
        crate::files::write_all(folder.path(), files)?;
        Ok(folder)
    };
    write().map_err(|error| {
        machine::fault(
            "cannot write the sample submission that is used to check this machine",
            error,
        )
    })
}

/// Calls `trial`, which builds and runs a known-good sample submission. Reports a failure of the
/// sample as a machine error.
///
/// `sample_name` describes the sample in messages, and `advice` is appended to the error message.
pub fn attempt(
    sample_name: &str,
    advice: Option<String>,
    show_progress: bool,
    trial: impl FnOnce() -> Result<()>,
) -> Result<()> {
    let _activity = show_progress
        .then(|| Activity::new(format!("checking this machine with a known-good {sample_name}")));
    machine::check()?;
    trial().map_err(|stop| {
        crate::cache::restart_if_damaged();
        let prefix = format!("even a known-good {sample_name} fails on this machine");
        let fault = match advice {
            _ if stop.code == MACHINE => Stop::new(MACHINE, format!("{prefix}: {}", stop.message)),
            _ if stop.defect().is_none() && !may_be_machine_fault(&stop) => return stop,
            Some(advice) => {
                Stop::new(MACHINE, format!("{prefix}: {}", stop.message)).with_remedy(&advice)
            }
            None => machine::fault(prefix, &stop.message),
        };
        fault.with_details(stop.details)
    })
}
