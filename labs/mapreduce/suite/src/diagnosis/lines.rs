//! Finds mistakes in the lines of a job's output files.

use mapreduce_api::output_file;

use protocol::hint::Part::{Application, AssigningTasks, FinishingTasks, GroupingPairs, TaskFiles};

use super::{Diagnosis, Observations, PRIVATE_FILES_ADVICE};
use crate::comparison::{Comparison, OutputLine, WrongKey, shorten};
use crate::probe::Phase;

const FORMAT_ADVICE: &str = "Write each line as the key, one space, the value and a newline";

/// Finds a line that has the right key and the right value, but the wrong punctuation.
pub(super) fn wrong_format(comparison: &Comparison) -> Option<Diagnosis> {
    fn value<'a>(line: &'a str, key: &str) -> Option<&'a str> {
        Some(line.split_once(key)?.1.trim_matches(|c: char| !c.is_alphanumeric()))
    }
    comparison.wrong_keys.iter().find_map(|WrongKey { key, expected, actual }| {
        let line = &actual.iter().find(|line| line.text != expected.text)?.text;
        // Extra text after the expected line is a format error, unless the text starts with a
        // digit. For example, `key 123` instead of `key 12` is a wrong value.
        let has_suffix = (line.strip_prefix(&expected.text))
            .is_some_and(|suffix| !suffix.starts_with(|c: char| c.is_ascii_digit()));
        if !has_suffix && value(line, key) != value(&expected.text, key) {
            return None;
        }
        let colon_note = if line.starts_with(&format!("{key}:")) {
            ". Do not write a colon after the key, although the handout's example for `credit` has \
             one"
        } else {
            ""
        };
        Some(Diagnosis::new(
            &[TaskFiles],
            format!("A line has the wrong format. {FORMAT_ADVICE}{colon_note}"),
        ))
    })
}

/// Finds the output file of a reduce task that the job does not have.
pub(super) fn extra_file(observed: &Observations) -> Option<Diagnosis> {
    let reduce_count = observed.reduces;
    // Reduce tasks are numbered from 0, so no task has the number `reduce_count`.
    let extra_file = output_file(reduce_count);
    // Without `mr-out-0`, the tasks are probably counted from 1, which other rules explain.
    if !observed.file_names.contains(&extra_file) || !observed.file_names.contains(&output_file(0))
    {
        return None;
    }
    let cause = "The job has more output files than reduce tasks. Check that the coordinator and \
                 the workers take the number of reduce tasks from `job.reduces`";
    let evidence = format!("`{extra_file}` exists, although `job.reduces` is {reduce_count}");
    Some(Diagnosis::new(&[AssigningTasks, GroupingPairs], cause).with_evidence(evidence))
}

/// Finds a key whose line is in the output file of another reduce task.
pub(super) fn wrong_file(comparison: &Comparison) -> Option<Diagnosis> {
    comparison.wrong_keys.iter().find_map(|WrongKey { key, expected, actual }| {
        // A fragment of a damaged line can look like the line of another, shorter key.
        let is_whole = |line: &OutputLine| {
            line.text == expected.text || !(line.is_cut_off() || actual.contains(expected))
        };
        let line = actual.iter().find(|line| line.task != expected.task && is_whole(line))?;
        let cause = "A key is in the wrong output file. Check that map tasks choose the reduce \
                     task with `bucket(key, reduces)`, and that reduce task Y reads only its own \
                     intermediate files and writes `mr-out-Y`";
        let (found, correct) = (output_file(line.task), output_file(expected.task));
        let evidence = format!("the key `{key}` is in `{found}`, but belongs in `{correct}`");
        Some(Diagnosis::new(&[GroupingPairs], cause).with_evidence(evidence))
    })
}

/// Detects that every reduce task skips its last key, or that every reduce task skips its first
/// key.
pub(super) fn dropped_key(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    let reduced_keys = observed.reduced_keys();
    let (mut is_last, mut is_first, mut example) = (true, true, None);
    let tasks = comparison.keys_by_task.iter();
    for (task, keys) in tasks.filter(|(task, _)| comparison.existing_files.contains(task)) {
        let mut wrong = comparison.wrong_keys.iter().filter(|wrong| wrong.expected.task == *task);
        let (Some(WrongKey { key, .. }), None) = (wrong.next(), wrong.next()) else { return None };
        if !observed.sees_calls() || reduced_keys.contains(&**key) {
            return None;
        }
        is_last &= keys.last() == Some(key);
        is_first &= keys.first() == Some(key);
        example.get_or_insert((task, key));
    }
    let (task, key) = example.filter(|_| is_last || is_first)?;
    let position = if is_last { "last" } else { "first" };
    let cause = format!(
        "Each reduce task dropped its {position} key: `reduce` was never called for that key. \
         Check that the loop over the sorted pairs also handles the {position} group"
    );
    let evidence = format!("`{key}` is the {position} key of reduce task {task} in sorted order");
    Some(Diagnosis::new(&[GroupingPairs], cause).with_evidence(evidence))
}

/// Finds an output file that does not exist.
pub(super) fn missing_file(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    let mut tasks = comparison.keys_by_task.keys();
    let task = *tasks.find(|task| !comparison.existing_files.contains(task))?;
    let cause = "An output file is missing. Check that reduce task Y writes `mr-out-Y` in the \
                 job's folder, with Y counted from 0, and that the job is done only after the \
                 file has this name";
    let mut diagnosis = Diagnosis::new(&[TaskFiles, FinishingTasks], cause)
        .with_evidence(format!("`{}` does not exist", output_file(task)));
    // Omit the intermediate files `mr-X-Y`, which would hide the files of interest.
    let is_intermediate = |name: &str| {
        name.strip_prefix("mr-").is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
    };
    diagnosis.evidence.extend(observed.describe_files(|name| !is_intermediate(name)));
    Some(diagnosis)
}

/// Finds a key that has several lines.
pub(super) fn repeated_key(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    let is_repeated =
        |wrong: &&WrongKey| wrong.actual.iter().filter(|line| !line.is_cut_off()).count() > 1;
    let WrongKey { key, expected, actual } = comparison.wrong_keys.iter().find(is_repeated)?;
    let was_split = observed.wrong_values.iter().any(|call| call.key == *key)
        || (!observed.sees_calls() && !actual.contains(expected));
    let advice = if observed.was_reassigned(Phase::Reduce, key) && !was_split {
        format!("Its reduce task ran on two workers. {PRIVATE_FILES_ADVICE}")
    } else {
        "Group the pairs from all intermediate files by key, call `reduce` once for each key, and \
         write its result once"
            .to_owned()
    };
    let calls = observed.calls_for(Phase::Reduce, key).map(|(index, _)| index).take(2);
    let diagnosis = Diagnosis::new(
        &[GroupingPairs, TaskFiles],
        format!("A key has several output lines. {advice}"),
    );
    Some(diagnosis.with_evidence(format!("`{key}` has {} lines", actual.len())).blaming(calls))
}

/// Finds a key whose line is missing or cut off. The diagnosis says whether the data was lost
/// before or after the call to `reduce`.
pub(super) fn lost_lines(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    if comparison.wrong_keys.len() == comparison.key_count()
        && let Some(line) = comparison.unknown_lines.first()
    {
        let cause =
            format!("The output lines do not start with the expected keys. {FORMAT_ADVICE}");
        return Some(
            Diagnosis::new(&[TaskFiles], cause)
                .with_evidence(format!("a line is `{}`", shorten(&line.text))),
        );
    }
    let is_lost = |wrong: &&WrongKey| {
        wrong.actual.iter().all(OutputLine::is_cut_off) && observed.sees_calls()
    };
    let key = &comparison.wrong_keys.iter().find(is_lost)?.key;
    let Some((index, call)) = observed.calls_for(Phase::Reduce, key).last() else {
        let cause = "A key was dropped: `map` emitted it, but `reduce` was never called for it. \
                     Check that every pair reaches an intermediate file, that those files are \
                     flushed, and that a reduce task reads and groups all of their pairs";
        let evidence = format!("no worker called `reduce` for the key `{key}`");
        return Some(Diagnosis::new(&[GroupingPairs, TaskFiles], cause).with_evidence(evidence));
    };
    let advice = if observed.was_reassigned(Phase::Reduce, key) {
        format!("The reduce task ran on two workers. {PRIVATE_FILES_ADVICE}")
    } else {
        "Check that the worker writes every result, and flushes the file before it renames the \
         file and reports the task"
            .to_owned()
    };
    let cause = format!("A result of `reduce` did not reach the output file. {advice}");
    let evidence = format!("{} called `reduce` for the key `{key}`", observed.worker_name(call));
    Some(Diagnosis::new(&[TaskFiles], cause).with_evidence(evidence).blaming([index]))
}

/// Explains a wrong count in the output of the `credit` application. Students write that
/// application, so the test cannot observe its map and reduce calls.
pub(super) fn wrong_result(observed: &Observations, comparison: &Comparison) -> Option<Diagnosis> {
    let has_line = |wrong: &WrongKey| !wrong.actual.is_empty();
    (!observed.sees_calls() && comparison.wrong_keys.iter().any(has_line)).then(|| {
        Diagnosis::new(
            &[Application],
            "If the test `wc` passes, check that your `credit` application counts exactly the \
             rows with the year 2023 and a score above 400",
        )
    })
}
