//! Tries the machine with a known-good submission.
//!
//! A submission that does not build, does not start or runs out of time is to blame only if a
//! known-good one in the same language builds and runs here, with the same tools and sandbox. The
//! trial is made after each such failure and never remembered, because a machine can break in the
//! middle of a class.
//!
//! Where no points are given, the trial is made only if a build's error points at the machine. A
//! class in Go also begins with a trial, on its clock and with its number of jobs.

use std::{fs, io};

use crate::exit::{Defect, LISTING_FAILED, MACHINE, Result, Stop};
use crate::machine;
use crate::terminal::Activity;

/// Returns `stop`, unless it blames a submission and the `trial` fails: then the machine's fault.
/// The trial gets the output of the failure, which may name a missing tool.
pub fn blame(stop: Stop, trial: impl FnOnce(&str) -> Result<()>) -> Stop {
    if !may_be_the_machines(&stop) {
        return stop;
    }
    trial(&stop.details).err().unwrap_or(stop)
}

/// Whether a broken machine may have caused `stop`: a submission failed to build or to start, or
/// the judge did.
fn may_be_the_machines(stop: &Stop) -> bool {
    stop.defect().map_or(stop.code == LISTING_FAILED, Defect::is_of_build)
}

/// Writes the `files` of a sample, by name and text, to a temporary folder.
pub fn write(files: &[(&str, &str)]) -> Result<tempfile::TempDir> {
    let write = || -> io::Result<_> {
        let folder = tempfile::Builder::new().prefix("sample-").tempdir()?;
        for (name, text) in files {
            let file = folder.path().join(name);
            fs::create_dir_all(file.parent().unwrap_or(folder.path()))?;
            fs::write(file, text)?;
        }
        Ok(folder)
    };
    write().map_err(|error| machine::fault("cannot write a sample submission", error))
}

/// Runs the `trial` of a known-good `what`, and turns its failure into a fault of the machine.
pub fn attempt(
    what: &str,
    advice: Option<String>,
    shows: bool,
    trial: impl FnOnce() -> Result<()>,
) -> Result<()> {
    let _activity = shows.then(|| Activity::new(format!("trying a known-good {what}")));
    machine::check()?;
    trial().map_err(|stop| {
        let failed = format!("even a known-good {what} fails on this machine");
        let fault = match advice {
            _ if stop.code == MACHINE => Stop::new(MACHINE, format!("{failed}: {}", stop.message)),
            _ if stop.defect().is_none() && !may_be_the_machines(&stop) => return stop,
            Some(advice) => Stop::new(MACHINE, format!("{failed}: {}; {advice}", stop.message)),
            None => machine::fault(failed, &stop.message),
        };
        fault.with_details(stop.details)
    })
}
