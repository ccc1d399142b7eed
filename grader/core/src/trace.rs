//! Manages the trace file of a run and reads the run's events from it.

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
    /// A file that the user requested. It is not deleted.
    Persistent(PathBuf),
    /// A temporary file, which is deleted when this value is dropped.
    Temporary(NamedTempFile),
}

impl TraceFile {
    /// Creates a temporary trace file.
    ///
    /// # Errors
    /// Fails if the temporary file cannot be created.
    pub fn temporary() -> Result<Self> {
        let file =
            tempfile::Builder::new().prefix(&confine::owner::name_prefix("trace")).tempfile();
        file.map(Self::Temporary).map_err(|error| {
            machine::fault("cannot create a temporary file for the event trace of the run", error)
        })
    }

    /// Returns the path of the trace file.
    pub fn path(&self) -> &Path {
        match self {
            Self::Persistent(file) => file,
            Self::Temporary(file) => file.path(),
        }
    }

    /// Reads the trace from the file, and adds the outcome of the run from `result`.
    ///
    /// # Errors
    /// Fails if the file cannot be read or does not contain a valid trace.
    pub fn read(&self, result: &RunResult) -> Result<Trace, ReadError> {
        let mut trace = Trace::read(self.path())?;
        add_outcome(&mut trace, result);
        Ok(trace)
    }
}

/// Copies the end time and the failure of a run from `result` into `trace`. If the run may have
/// stalled, also stores the time of its last progress.
pub(crate) fn add_outcome(trace: &mut Trace, result: &RunResult) {
    trace.end = Some(run_end(trace, result));
    let focus = result.record.as_ref().and_then(|record| record.log_focus.as_ref());
    if let Some(last_change) = focus.filter(|focus| focus.is_last_change) {
        trace.stalled_ns = Some(last_change.from_ns);
    } else if result.failure().is_some_and(may_be_stall) {
        trace.stalled_ns = trace.last_progress_ns();
    }
}

/// Returns whether this kind of failure can be caused by a test that waited for progress that never
/// happened.
fn may_be_stall(failure: &Failure) -> bool {
    use FailureKind::{Check, Deadlock, Liveness, TimeLimit};
    matches!(failure.kind, Check | Deadlock | Liveness | TimeLimit)
}

/// Returns the end time and the failure of a run. If the run wrote no record, the time of the last
/// trace event is used.
fn run_end(trace: &Trace, result: &RunResult) -> End {
    let last_ns = trace.events.last().map_or(0, |event| event.at_ns);
    let record_ns = result.record.as_ref().map(|record| (record.virtual_s * 1e9).round() as u64);
    let failure = result.failure().map(|failure| {
        let Failure { step, location, details, .. } = failure;
        let step = step.iter().map(|step| format!("step: {step}"));
        let location = location.iter().map(|location| format!("at: {location}"));
        let headline = failure.headline();
        [headline].into_iter().chain(step).chain(location).chain(details.iter().cloned()).collect()
    });
    End { at_ns: record_ns.unwrap_or(0).max(last_ns), failure }
}
