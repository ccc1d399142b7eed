//! Finds the cause of a failure in what the test has observed.
//!
//! A diagnosis changes only the text of a failure, never a verdict. It states as a fact only what
//! was observed. The rules are tried in order, because an earlier mistake has later symptoms. For
//! example, a reduce task that starts too early also gets too few values.
//!
//! | module | purpose |
//! | --- | --- |
//! | `order` | finds mistakes in the order of the calls and of the job's end |
//! | `lines` | finds mistakes in the lines of the output files |
//! | `values` | finds mistakes in the values that `reduce` got |

mod lines;
mod order;
#[cfg(test)]
mod tests;
mod values;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use labrt::time::Duration;
use protocol::hint::Part;

use super::app::App;
use super::comparison::Comparison;
use super::probe::{Phase, RecordedCall, WrongValues};

/// The calls, process exits and files that the test has observed in a job before the failure.
#[derive(Default)]
pub(super) struct Observations {
    /// The job's application, or `None` if no worker has started.
    pub(super) app: Option<App>,
    /// The path and the contents of each input file.
    pub(super) inputs: Vec<(String, String)>,
    /// Number of reduce tasks.
    pub(super) reduces: u32,
    /// All map and reduce calls, in the order in which they began.
    pub(super) calls: Vec<RecordedCall>,
    pub(super) wrong_values: Vec<WrongValues>,
    /// When the coordinator exited successfully, if it did.
    pub(super) done_at: Option<Duration>,
    pub(super) errors: Vec<ProcessError>,
    /// The names of the files in the job's folder.
    pub(super) file_names: BTreeSet<String>,
    pub(super) process_names: BTreeMap<u32, String>,
}

/// The unexpected exit of a process.
pub(super) struct ProcessError {
    pub(super) at: Duration,
    /// A description of the exit that includes the process's error message.
    pub(super) text: String,
}

/// The explanation of a failure.
#[derive(Debug, Default)]
pub(super) struct Diagnosis {
    /// Sentences that name the mistake and say what to check. They contain no keys or times, so
    /// that the report groups the runs with the same mistake.
    pub(super) cause: String,
    /// The parts of the solution that can have this mistake.
    pub(super) parts: &'static [Part],
    /// The observations that support the cause.
    pub(super) evidence: Vec<String>,
    /// The indices of the calls that show the mistake.
    pub(super) blamed_calls: Vec<usize>,
}

impl Diagnosis {
    pub(super) fn new(parts: &'static [Part], cause: impl Into<String>) -> Self {
        Self { cause: cause.into(), parts, ..Self::default() }
    }

    fn with_evidence(mut self, evidence: String) -> Self {
        self.evidence.push(evidence);
        self
    }

    fn blaming(mut self, calls: impl IntoIterator<Item = usize>) -> Self {
        self.blamed_calls.extend(calls);
        self
    }
}

/// Returns the cause of a failure, if the observations show one. `comparison` describes the final
/// output, and is `None` if the job has not ended.
pub(super) fn find_cause(
    observed: &Observations,
    comparison: Option<&Comparison>,
) -> Option<Diagnosis> {
    let cause = order::early_reduce(observed)
        .or_else(|| order::missing_file(observed))
        .or_else(|| order::unreadable_file(observed));
    cause.or_else(|| {
        let comparison = comparison.filter(|comparison| !comparison.wrong_keys.is_empty())?;
        find_cause_in_unfinished_job(observed, comparison)
            .or_else(|| order::early_done(observed, comparison))
            .or_else(|| lines::missing_file(observed, comparison))
            .or_else(|| lines::repeated_key(observed, comparison))
            .or_else(|| values::wrong_values(observed, comparison))
            .or_else(|| lines::lost_lines(observed, comparison))
            .or_else(|| lines::wrong_result(observed, comparison))
    })
}

/// Like [`find_cause`], but uses only the rules that also apply if some output is still missing.
pub(super) fn find_cause_in_unfinished_job(
    observed: &Observations,
    comparison: &Comparison,
) -> Option<Diagnosis> {
    order::early_reduce(observed)
        .or_else(|| lines::extra_file(observed))
        .or_else(|| lines::wrong_format(comparison))
        .or_else(|| lines::wrong_file(comparison))
        .or_else(|| lines::dropped_key(observed, comparison))
}

/// Returns the indices of the calls whose work was still not done at `time`. The work is done once
/// any worker's call for the same file or key has returned a result. Calls that returned an error
/// are ignored.
pub(super) fn lost_calls(calls: &[RecordedCall], time: Duration) -> Vec<usize> {
    let returned = calls.iter().filter(|call| call.had_returned(time));
    let finished: BTreeSet<(Phase, &str)> =
        returned.map(|call| (call.phase, &*call.name)).collect();
    let is_lost = |call: &RecordedCall| {
        call.failed.is_none() && !finished.contains(&(call.phase, &*call.name))
    };
    (0..calls.len()).filter(|index| is_lost(&calls[*index])).collect()
}

impl Observations {
    /// Returns whether the test can observe the job's map and reduce calls. This is not possible
    /// for the `credit` application, which students write.
    fn sees_calls(&self) -> bool {
        matches!(self.app, Some(App::Probe(_)))
    }

    /// Returns the calls in `phase` for the file or key `name`, with their indices.
    fn calls_for<'a>(
        &'a self,
        phase: Phase,
        name: &'a str,
    ) -> impl Iterator<Item = (usize, &'a RecordedCall)> {
        self.calls.iter().enumerate().filter(move |(_, call)| call.is_for(phase, name))
    }

    /// Returns the keys for which a reduce call has started.
    fn reduced_keys(&self) -> BTreeSet<&str> {
        let reduces = self.calls.iter().filter(|call| call.phase == Phase::Reduce);
        reduces.map(|call| &*call.name).collect()
    }

    /// Returns whether several workers have made a call in `phase` for the file or key `name`.
    fn was_reassigned(&self, phase: Phase, name: &str) -> bool {
        self.calls_for(phase, name).map(|(_, call)| call.pid).collect::<BTreeSet<_>>().len() > 1
    }

    fn worker_name(&self, call: &RecordedCall) -> &str {
        self.process_names.get(&call.pid).map_or("a worker", String::as_str)
    }

    /// Lists a few names of the files in the job's folder, for the details of a failure.
    fn describe_files(&self, is_relevant: impl Fn(&str) -> bool) -> Option<String> {
        const MAX_SHOWN_NAMES: usize = 4;
        let names = self.file_names.iter().map(String::as_str);
        let names: Vec<&str> = names.filter(|name| is_relevant(name)).collect();
        let shown = names[..names.len().min(MAX_SHOWN_NAMES)].join("`, `");
        let more = if names.len() > MAX_SHOWN_NAMES { ", …" } else { "" };
        (!names.is_empty()).then(|| format!("the job's folder contains `{shown}`{more}"))
    }
}

/// Returns the name of the input file at `path`, as it appears in a [`RecordedCall`].
fn file_name(path: &str) -> &str {
    Path::new(path).file_name().and_then(|name| name.to_str()).unwrap_or(path)
}

/// The advice for a failure in which two workers ran the same task and damaged each other's files.
const PRIVATE_FILES_ADVICE: &str = "Check that each attempt writes a temporary file with a name of \
                                    its own, and renames that file when it is complete";
