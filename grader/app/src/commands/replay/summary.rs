//! Formats the result of a replayed run, and compares it with the failure in a report.

use protocol::hint::Hint;
use protocol::mark::Mark;
use protocol::trace::hash;
use protocol::{Clock, Failure, Observation, Record};
use runner::RunResult;

use super::recorded_failure::RecordedFailure;
use crate::exit;
use crate::terminal::{Detail, Screen};

/// Formats the result of a run for `screen`. With [`Detail::All`], also lists the properties that
/// were checked.
pub(super) fn describe_run(result: &RunResult, detail: Detail, screen: Screen) -> String {
    let mut lines = result.failure().map_or_else(|| vec!["passed".to_owned()], describe_failure);
    if let Some(record) = &result.record {
        lines.extend(record.history.iter().map(|line| format!("  {line}")));
        lines.extend(record.warnings.iter().map(|warning| format!("warning: {warning}")));
        lines.push(format!("{} on the {} clock", record.figures(), record.clock.name()));
        if detail == Detail::All {
            let Record { wall_s, cpu_s, steps, .. } = record;
            lines.push(format!(
                "{wall_s:.3} s wall time, {cpu_s:.3} s CPU time, {steps} scheduler steps"
            ));
            lines.extend(format_properties(record, result.failure()));
        }
        if !record.trace_hash.is_empty() {
            lines.push(format!("trace hash {}", record.trace_hash));
        }
    }
    wrap_on_terminal(lines.join("\n") + "\n", screen)
}

/// Wraps the lines of `text` only on a terminal, which would otherwise break them inside a word. In
/// a file, unwrapped lines are easier to search.
pub(super) fn wrap_on_terminal(text: String, screen: Screen) -> String {
    if screen.is_terminal() { screen.wrapped(&text) } else { text }
}

fn describe_failure(failure: &Failure) -> Vec<String> {
    let facts = failure.headline_without_hint();
    let hint = reports::hint::for_failure(failure);
    let mut lines = vec![format!("failed: {facts}")];
    lines.extend(failure.location.iter().map(|location| format!("  at: {location}")));
    let sentences = hint.iter().flat_map(Hint::sentences);
    lines.extend(sentences.map(|sentence| format!("  look at: {sentence}")));
    lines.extend(failure.step.iter().map(|step| format!("  step: {step}")));
    lines.extend(failure.details.iter().map(|line| format!("  {line}")));
    lines
}

/// Describes the outcome of the run without a debugger. Adds a note if the run differs from the
/// earlier run that `previous_mark` identifies.
pub(super) fn preview_outcome(result: &RunResult, previous_mark: Option<Mark>) -> String {
    let time = result.record.as_ref().map(|record| format!(" at {:.6} s", record.virtual_s));
    let time = time.unwrap_or_default();
    let outcome = result.failure().map_or_else(
        || format!("Without the debugger, this run passes{time}."),
        |failure| format!("Without the debugger, this run fails{time}: {}", failure.headline()),
    );
    let location = result.failure().and_then(|failure| failure.location.as_ref());
    let location = location.map_or_default(|location| format!("\n  at {location}"));
    let is_different =
        previous_mark.is_some_and(|mark| mark.is_same_run(result.mark()) == Some(false));
    let note = if is_different {
        "\nThis run is not identical to the run that failed earlier."
    } else {
        ""
    };
    format!("{outcome}{location}{note}")
}

/// Returns a warning if the run under the debugger has a different trace hash or kind of failure
/// than the `ordinary` run.
pub(super) fn debugger_divergence_warning(
    ordinary: &RunResult,
    debugged: &RunResult,
) -> Option<String> {
    let hash = |run: &RunResult| run.record.as_ref().map(|record| record.trace_hash.clone());
    let kind = |run: &RunResult| run.failure().map(|failure| failure.kind);
    match hash(ordinary).filter(|hash| !hash.is_empty()) {
        Some(usual) if hash(debugged).as_ref() != Some(&usual) => Some(format!(
            "the run in the debugger differed from the run without `--debug`, whose trace hash is \
             {usual}. Either you changed a variable in the debugger, or your code depends on \
             memory addresses, the machine or compiler optimizations"
        )),
        _ if kind(ordinary) == kind(debugged) => None,
        _ => Some(format!(
            "the result differs in the debugger, because `--debug` does not check wall time or \
             determinism. Without `--debug`, the run {}",
            ordinary
                .failure()
                .map_or("passes".into(), |failure| format!("fails: {}", failure.headline()))
        )),
    }
}

/// Formats the properties that were checked throughout the run. One line lists the properties that
/// held. The properties that were not observed get one line per reason.
///
/// A violated property is omitted, because the failure message already mentions it.
fn format_properties(record: &Record, failure: Option<&Failure>) -> Vec<String> {
    let (mut held, mut unobserved) = (Vec::new(), Vec::<(_, Vec<&str>)>::new());
    for watched in &record.watched {
        let name = watched.property.as_str();
        match watched.observation(failure, &record.warnings) {
            Observation::Held => held.push(name),
            Observation::NotObserved(reason) => {
                match unobserved.iter_mut().find(|line| line.0 == reason) {
                    Some((_, names)) => names.push(name),
                    None => unobserved.push((reason, vec![name])),
                }
            }
            Observation::Violated => {}
        }
    }
    let held = (!held.is_empty()).then(|| format!("held: {}", held.join(", ")));
    let unobserved = unobserved
        .into_iter()
        .map(|(reason, names)| format!("not observed: {} ({reason})", names.join(", ")));
    held.into_iter().chain(unobserved).collect()
}

/// Compares a replayed run with `recorded`, the original failure from a report. Returns a message
/// and the exit code.
///
/// The failure messages are not compared on the real clock, where no two runs are identical, or if
/// another version of the grader wrote the report.
/// `change_reason` is the explanation to show if the failure is the same but the trace hash
/// differs.
pub(super) fn compare_with_report(
    recorded: &RecordedFailure,
    result: &RunResult,
    clock: Clock,
    change_reason: &str,
) -> (String, u8) {
    let RecordedFailure { report_name, failure: expected, is_from_this_version } = recorded;
    let reported = format!(
        "The report ({report_name}) contains this failure: {}: {}",
        expected.title(),
        expected.full_message()
    );
    let Some(failure) = result.failure() else {
        return (
            format!("the failure was not reproduced, because the run passes now. {reported}"),
            exit::NOT_REPRODUCED,
        );
    };
    let are_messages_comparable = *is_from_this_version && clock == Clock::Sim;
    let is_same_message = !are_messages_comparable || failure.message == expected.message;
    let is_same_kind = failure.kind == expected.kind && failure.property == expected.property;
    if !is_same_kind || !is_same_message {
        return (format!("the run now fails in a different way. {reported}"), exit::NOT_REPRODUCED);
    }
    let hashes = expected.trace_hash.as_ref().zip(result.record.as_ref());
    let note = hashes.map_or_default(|(expected, record)| {
        match hash::is_same_run(expected, &record.trace_hash) {
            Some(true) => ", and has the same trace hash".to_owned(),
            None if !record.trace_hash.is_empty() => {
                ". The trace hashes were not compared, because another version of `grader` wrote \
                 the report"
                    .to_owned()
            }
            _ => format!(
                ". However, the report has a different trace hash ({expected}), so the two runs \
                 are not identical. Likely reason: {change_reason}"
            ),
        }
    });
    (format!("reproduced: the run failed in the same way as in the report{note}"), exit::PASSED)
}
