//! Finds mistakes in the order of a job's events: a reduce task that starts too early, a job that
//! ends too early, a task that is counted twice, and a file that is read before it is complete.

use std::collections::BTreeMap;

use labrt::time::Duration;

use protocol::hint::Part::{AssigningTasks, FinishingTasks, TaskFiles};

use super::{Diagnosis, Observations, file_name, lost_calls};
use crate::comparison::Comparison;
use crate::probe::Phase;

const EARLY_REDUCE_ADVICE: &str = "The coordinator must assign reduce tasks only after all map \
                                   tasks have finished, not just been assigned";
const COUNTED_TWICE_ADVICE: &str = "The coordinator may have counted a task twice. Check that it \
                                    ignores a second report for a task that is already finished";

/// Finds a reduce call that began before every input had been mapped.
pub(super) fn early_reduce(observed: &Observations) -> Option<Diagnosis> {
    let mut calls = observed.calls.iter().enumerate();
    let (index, reduce) = calls.find(|(_, call)| call.phase == Phase::Reduce)?;
    let file = unfinished_map(observed, reduce.began)?;
    let evidence = format!(
        "{} called `reduce` for the key `{}` at {:.3} s, before `map` had returned for `{file}`",
        observed.worker_name(reduce),
        reduce.name,
        reduce.began.as_secs_f64(),
    );
    let fact = "A reduce task started too early";
    if observed.calls_for(Phase::Map, file).next().is_none() {
        let cause = format!(
            "{fact}, before any worker had called `map` for one of the inputs. Check that each \
             input gets a map task, and that reduce tasks are assigned only after all map tasks \
             have finished"
        );
        return Some(
            Diagnosis::new(&[AssigningTasks], cause).with_evidence(evidence).blaming([index]),
        );
    }
    Some(explain_early_reduce(observed, fact, file, reduce.began, evidence).blaming([index]))
}

/// Explains the exit of a process that could not find a file. A reduce task that starts too early
/// usually ends in this way, before it can call `reduce`.
pub(super) fn missing_file(observed: &Observations) -> Option<Diagnosis> {
    // An `io::Error` shows `(os error 2)` in its `Display` output, and `NotFound` in the panic
    // message of `unwrap`.
    let is_not_found = |text: &str| text.contains("(os error 2)") || text.contains("NotFound");
    let names_input =
        |text: &str| observed.inputs.iter().any(|(path, _)| text.contains(file_name(path)));
    let errors = observed.errors.iter();
    let errors = errors.filter(|error| is_not_found(&error.text) && !names_input(&error.text));
    let error = errors.min_by_key(|error| error.at)?;
    // Give no diagnosis if the folder is empty. No map task has written a file yet, so the error
    // probably comes from a map task and not from an early reduce task.
    let files = observed.describe_files(|_| true)?;
    let late_file = existing_file(observed, &error.text);
    let running_map = unfinished_map(observed, error.at).filter(|_| observed.sees_calls());
    if let Some(file) = running_map.filter(|_| do_maps_work(observed)) {
        let fact = "A file was missing while a map task was unfinished, so a reduce task probably \
                    started too early";
        let evidence = format!("`map` had not returned for `{file}` when the process exited");
        return Some(explain_early_reduce(observed, fact, file, error.at, evidence));
    }
    if let Some(file) = late_file {
        let cause = "The missing file is in the job's folder now. Either a reduce task started \
                     before the map task had written that file, or the worker looked in another \
                     folder";
        return Some(
            Diagnosis::new(&[AssigningTasks, TaskFiles], cause)
                .with_evidence(format!("`{file}` exists now")),
        );
    }
    let cause = "Check that tasks read, write and rename files under the same names, and that a \
                 reduce task starts only after all map tasks have written their files";
    Some(Diagnosis::new(&[TaskFiles, AssigningTasks], cause).with_evidence(files))
}

/// Explains the exit of a process that could open an intermediate file, but could not parse it.
pub(super) fn unreadable_file(observed: &Observations) -> Option<Diagnosis> {
    let mut errors = observed.errors.iter().filter(|error| !error.text.contains("os error"));
    let file = errors.find_map(|error| existing_file(observed, &error.text))?;
    let cause = "If this is an intermediate file, it may have been read before it was complete. \
                 Check that a map task flushes each file before it renames the file and reports to \
                 the coordinator, and that reduce tasks read the same format";
    (!file.starts_with("mr-out")).then(|| Diagnosis::new(&[TaskFiles], cause))
}

/// Returns a file in the job's folder whose name occurs in the error message `text`.
fn existing_file<'a>(observed: &Observations, text: &'a str) -> Option<&'a str> {
    let is_separator = |c: char| !(c.is_alphanumeric() || "-_.".contains(c));
    // Ignore names that consist only of letters or only of digits. They may be ordinary words.
    let is_file =
        |word: &&str| word.contains(['-', '_', '.']) && observed.file_names.contains(*word);
    text.split(is_separator).find(is_file)
}

/// Returns whether map tasks seem to work. That is the case if a worker has made another call after
/// a map call, or if every input has been given to a worker.
fn do_maps_work(observed: &Observations) -> bool {
    let mut call_counts = BTreeMap::<u32, usize>::new();
    for call in &observed.calls {
        *call_counts.entry(call.pid).or_default() += 1;
    }
    let is_started = |path: &str| observed.calls_for(Phase::Map, file_name(path)).next().is_some();
    call_counts.values().any(|count| *count > 1)
        || observed.inputs.iter().all(|(path, _)| is_started(path))
}

/// Finds a coordinator that reported the end of the job while a task was unfinished.
pub(super) fn early_done(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    let done_at = observed.done_at.filter(|_| observed.sees_calls())?;
    let lost_call = lost_calls(&observed.calls, done_at).first().copied();
    let evidence = if let Some(index) = lost_call {
        let call = &observed.calls[index];
        let function = if call.phase == Phase::Map { "map" } else { "reduce" };
        format!("`{function}` had not returned for `{}` when the coordinator exited", call.name)
    } else {
        let reduced_keys = observed.reduced_keys();
        let (task, _) = comparison.keys_by_task.iter().find(|(task, keys)| {
            !comparison.existing_files.contains(task)
                && keys.iter().any(|key| !reduced_keys.contains(&**key))
        })?;
        format!("no worker had finished reduce task {task} when the coordinator exited")
    };
    let fact = "`Coordinator::done` returned `true` too early, while a task was unfinished";
    let diagnosis = match finished_twice(observed, Phase::Reduce, done_at) {
        Some(repeat) => Diagnosis {
            cause: format!("{fact}. Another task had finished twice. {}", repeat.cause),
            ..repeat
        },
        None => Diagnosis::new(
            &[FinishingTasks],
            format!(
                "{fact}. The job is done only when every reduce task has finished, not just been \
             assigned"
            ),
        ),
    };
    Some(diagnosis.with_evidence(evidence).blaming(lost_call))
}

/// Returns an input file for which no map call had returned at `time`. Prefers a file for which a
/// map call has started. An empty file without a map call is ignored, because a solution may skip a
/// file that produces no pairs.
fn unfinished_map(observed: &Observations, time: Duration) -> Option<&str> {
    let calls = |file| observed.calls_for(Phase::Map, file).map(|(_, call)| call);
    let files = observed.inputs.iter().map(|(path, text)| (file_name(path), text));
    let unfinished = files
        .filter(|(file, text)| !text.is_empty() || calls(file).next().is_some())
        .map(|(file, _)| file)
        .filter(|file| !calls(file).any(|call| call.had_returned(time)));
    unfinished.min_by_key(|file| calls(file).next().is_none())
}

/// Explains why a reduce task started at `time`, although the map task for `file` was unfinished.
fn explain_early_reduce(
    observed: &Observations,
    fact: &str,
    file: &str,
    time: Duration,
    evidence: String,
) -> Diagnosis {
    // The coordinator may have counted one finished map task twice. That mistake explains the early
    // reduce task only if there were at least as many finished map calls as map tasks.
    let maps = observed.calls.iter().filter(|call| call.phase == Phase::Map);
    let is_count_reached =
        maps.filter(|call| call.had_returned(time)).count() >= observed.inputs.len();
    let diagnosis = match finished_twice(observed, Phase::Map, time).filter(|_| is_count_reached) {
        Some(repeat) => Diagnosis {
            cause: format!("{fact}, after another map task had finished twice. {}", repeat.cause),
            ..repeat
        },
        None => Diagnosis::new(&[AssigningTasks], format!("{fact}. {EARLY_REDUCE_ADVICE}")),
    };
    let unfinished_call = observed.calls_for(Phase::Map, file).map(|(index, _)| index).next();
    diagnosis.with_evidence(evidence).blaming(unfinished_call)
}

/// Finds a file or key that two different workers had both finished processing by `time`. Only the
/// calls in `phase` are considered.
fn finished_twice(observed: &Observations, phase: Phase, time: Duration) -> Option<Diagnosis> {
    let mut first_calls = BTreeMap::new();
    let calls = observed.calls.iter().enumerate();
    let mut finished = calls.filter(|(_, call)| call.phase == phase && call.had_returned(time));
    finished.find_map(|(index, call)| {
        let (first_index, first) = *first_calls.entry(&call.name).or_insert((index, call));
        (first.pid != call.pid).then(|| {
            let (one, other) = (observed.worker_name(first), observed.worker_name(call));
            Diagnosis::new(&[FinishingTasks], COUNTED_TWICE_ADVICE)
                .with_evidence(format!("{one} and {other} had both finished `{}`", call.name))
                .blaming([first_index, index])
        })
    })
}
