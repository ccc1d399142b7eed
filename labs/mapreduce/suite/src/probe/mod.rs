//! Implements probes, which are MapReduce applications that record how the submission calls them.
//!
//! A probe's map and reduce functions run in the judge, and the workers forward each call there.
//! The judge records each call, and performs the test's actions in the middle of the call. These
//! actions do not change the results, which remain a pure function of the input.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`keyed`] | implements the applications that probes run |
//! | [`action`] | implements the actions that a probe performs during a call |
//! | [`journal`] | records the events of a job's calls in order |
//! | [`calls`] | combines these events into whole calls |

mod action;
mod calls;
mod journal;
mod keyed;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use mapreduce_api::{Application, Error, Listed};

use super::comparison::shorten;
use super::process::ProcessHandle;
use action::CallContext;

pub(super) use action::{CallError, Gates, ProbeAction};
pub(super) use calls::RecordedCall;
pub(super) use journal::{
    EventKind, IdleTimer, Journal, JournalEntry, Phase, WrongValues, count_overlapping_calls,
    describe_unfinished_calls, first_repeated_call, has_ended, has_running_call, started_calls,
    worker_pids,
};
pub(super) use keyed::{AppKind, KeyedApp};

/// The configuration of a probe, which specifies the application to run and the actions to perform
/// in each call.
#[derive(Clone)]
pub(super) struct ProbePlan {
    pub(super) journal: Journal,
    pub(super) app: KeyedApp,
    /// Actions to perform in each map call, after half of the pairs have been emitted.
    pub(super) map_actions: Vec<ProbeAction>,
    /// Actions to perform in each reduce call, before the result is computed.
    pub(super) reduce_actions: Vec<ProbeAction>,
}

/// An instrumented application that runs map and reduce calls for one job, as specified by a
/// `ProbePlan`.
#[derive(Clone)]
pub(super) struct Probe(Arc<ProbeState>);

struct ProbeState {
    plan: ProbePlan,
    /// The path and the contents of each input file.
    inputs: Vec<(String, String)>,
    /// All keys that the map function emits for the input files, with the totals of their values.
    keys: BTreeMap<String, ValueTotals>,
}

/// The number and the total length of a key's values. Comparing these totals is a cheap way to
/// notice most lost, repeated or damaged values.
#[derive(Default, PartialEq, Eq)]
struct ValueTotals {
    count: usize,
    bytes: usize,
}

impl Probe {
    /// Creates a probe for a job with the given input files.
    ///
    /// # Errors
    /// Returns an error if the application's map function fails on an input file.
    pub(super) fn new(plan: ProbePlan, inputs: Vec<(String, String)>) -> Result<Self, Error> {
        let mut keys = BTreeMap::<String, ValueTotals>::new();
        for (file, text) in &inputs {
            plan.app.map(file, text, &mut |key, value| {
                let totals = keys.entry(key.to_owned()).or_default();
                totals.count += 1;
                totals.bytes += value.len();
            })?;
        }
        Ok(Self(Arc::new(ProbeState { plan, inputs, keys })))
    }

    /// Returns whether the probe has any actions, in which case a call may block.
    pub(super) fn may_block(&self) -> bool {
        !(self.0.plan.map_actions.is_empty() && self.0.plan.reduce_actions.is_empty())
    }

    /// Runs a map call for the worker `process`. Passes the first half of the pairs to `emit`,
    /// performs the plan's map actions, and then emits the remaining pairs.
    pub(super) fn map(
        &self,
        process: &ProcessHandle,
        file: &str,
        contents: &str,
        emit: impl Fn(Vec<(String, String)>),
    ) -> Result<(), CallError> {
        let ProbeState { plan, inputs, .. } = &*self.0;
        let name = Path::new(file).file_name().unwrap_or_default().to_string_lossy();
        if !inputs.iter().any(|(path, text)| path == file && text == contents) {
            let violation = format!(
                "`map` was called for `{name}` with a path or contents that match no input file. \
                 Pass the path exactly as it appears in `job.files`, and pass the file's complete \
                 contents"
            );
            return Err(CallError::Violation(violation));
        }
        let call = CallContext { journal: &plan.journal, process, phase: Phase::Map, name: &name };
        call.begin()?;
        let mut pairs = Vec::new();
        plan.app
            .map(file, contents, &mut |key, value| pairs.push((key.to_owned(), value.to_owned())))
            .map_err(|error| CallError::AppError(error.to_string()))?;
        let pair_count = pairs.len();
        let second_half = pairs.split_off(pair_count / 2);
        emit(pairs);
        plan.map_actions.iter().try_for_each(|action| action.perform(&call))?;
        emit(second_half);
        call.end(pair_count)
    }

    /// Runs a reduce call for the worker `process`. Performs the plan's reduce actions, and then
    /// returns the result for `key`.
    pub(super) fn reduce(
        &self,
        process: &ProcessHandle,
        key: &str,
        values: &[String],
    ) -> Result<String, CallError> {
        let ProbeState { plan, keys, .. } = &*self.0;
        let Some(totals) = keys.get(key) else {
            return Err(CallError::Violation(format!(
                "`reduce` was called with a key that no map call emitted: `{}`. Check how the \
                 worker writes and reads the intermediate files, and that a file is flushed before \
                 it gets its final name",
                shorten(key)
            )));
        };
        let bytes = values.iter().map(String::len).sum();
        if *totals != (ValueTotals { count: values.len(), bytes }) {
            plan.journal.record_wrong_values(key, values);
        }
        let call = CallContext { journal: &plan.journal, process, phase: Phase::Reduce, name: key };
        call.begin()?;
        plan.reduce_actions.iter().try_for_each(|action| action.perform(&call))?;
        let value = plan.app.reduce(key, &mut Listed::new(values));
        let value = value.map_err(|error| CallError::AppError(error.to_string()))?;
        call.end(0)?;
        Ok(value)
    }
}
