//! The trace of a run, and what happened in it.

use std::path::{Path, PathBuf};

use protocol::{Failure, FailureKind};
use reports::Trace;
use reports::trace::ReadError;
use reports::trace::model::End;
use runner::RunResult;
use tempfile::NamedTempFile;

use crate::exit::Result;
use crate::machine;

/// The file that a run writes its trace to.
#[derive(Debug)]
pub enum TraceFile {
    /// A person wants it.
    Kept(PathBuf),
    /// It is removed with this value.
    Temporary(NamedTempFile),
}

impl TraceFile {
    /// A temporary file.
    ///
    /// # Errors
    /// When there is no room for temporary files.
    pub fn temporary() -> Result<Self> {
        let file = tempfile::Builder::new().prefix("grader-trace-").tempfile();
        file.map(Self::Temporary)
            .map_err(|error| machine::fault("cannot create a temporary file for the trace", error))
    }

    /// The file.
    pub fn path(&self) -> &Path {
        match self {
            Self::Kept(file) => file,
            Self::Temporary(file) => file.path(),
        }
    }

    /// Reads the trace of the run that wrote it and ended with `result`.
    ///
    /// # Errors
    /// When the file cannot be read, or holds something else.
    pub fn read(&self, result: &RunResult) -> Result<Trace, ReadError> {
        let mut trace = Trace::read(self.path())?;
        trace.end = Some(end(&trace, result));
        if result.failure().is_some_and(may_have_waited) {
            trace.stalled_ns = trace.last_progress_ns();
        }
        Ok(trace)
    }
}

/// Whether a test may fail in this way because it has waited in vain.
fn may_have_waited(failure: &Failure) -> bool {
    use FailureKind::{Check, Deadlock, Liveness, TimeLimit};
    matches!(failure.kind, Check | Deadlock | Liveness | TimeLimit)
}

/// How the run ended. One that left no record ended where its trace does.
fn end(trace: &Trace, result: &RunResult) -> End {
    let last_ns = trace.events.last().map_or(0, |event| event.at_ns);
    let record_ns = result.record.as_ref().map(|record| (record.virtual_s * 1e9).round() as u64);
    let failure = result.failure().map(|failure| {
        let Failure { step, location, details, .. } = failure;
        let step = step.iter().map(|step| format!("step: {step}"));
        let location = location.iter().map(|location| format!("at: {location}"));
        let first = failure.headline();
        [first].into_iter().chain(step).chain(location).chain(details.iter().cloned()).collect()
    });
    End { at_ns: record_ns.unwrap_or(0).max(last_ns), failure }
}
