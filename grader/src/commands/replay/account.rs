//! Describes what a run did, and compares it with a report.

use std::fmt::Write;

use protocol::mark::Mark;
use protocol::{Clock, Failure, Observation, Record};
use reports::model::FailureGroup;
use runner::RunResult;

use crate::exit;
use crate::terminal::Screen;

/// Describes what the run did, for `screen`. Where it failed and what led there are left out if
/// that `is_told` already.
pub(super) fn account(result: &RunResult, is_told: bool, screen: Screen) -> String {
    let mut text = String::new();
    // A window would break a long line inside a word; a file keeps it whole for searching.
    let fitted =
        |line: String| if screen.is_terminal() { screen.wrapped(&line) } else { line + "\n" };
    text +=
        &fitted(result.failure().map_or_else(
            || "passed".to_owned(),
            |failure| format!("failed: {}", failure.headline()),
        ));
    // Writing to a string cannot fail.
    if let Some(Failure { step, location, details, .. }) = result.failure().filter(|_| !is_told) {
        for (what, value) in [("step", step), ("at", location)] {
            if let Some(value) = value {
                let _ = writeln!(text, "  {what}: {value}");
            }
        }
        for line in details {
            let _ = writeln!(text, "  {line}");
        }
    }
    if let Some(record) = &result.record {
        for line in &record.history {
            let _ = writeln!(text, "  {line}");
        }
        for warning in &record.warnings {
            text += &fitted(format!("warning: {warning}"));
        }
        text += &screen.wrapped(&format!(
            "{} on the {} clock; {:.3} s wall, {:.3} s CPU, {} steps",
            record.figures(),
            record.clock.name(),
            record.wall_s,
            record.cpu_s,
            record.steps
        ));
        for line in properties(record, result.failure()) {
            text += &screen.wrapped(&line);
        }
        if !record.trace_hash.is_empty() {
            let _ = writeln!(text, "trace hash {}", record.trace_hash);
        }
    }
    text
}

/// Tells how the run ends without a debugger, and whether it is still the run that `was` marks.
pub(super) fn preview(result: &RunResult, was: Option<Mark>) -> String {
    let when = result.record.as_ref().map(|record| format!(" at {:.6} s", record.virtual_s));
    let when = when.unwrap_or_default();
    let end = result.failure().map_or_else(
        || format!("This run passes{when}."),
        |failure| format!("This run fails{when}: {}", failure.headline()),
    );
    let place = result.failure().and_then(|failure| failure.location.as_ref());
    let place = place.map(|place| format!("\n  at {place}")).unwrap_or_default();
    let is_other = was.is_some_and(|was| was.is_same_run(result.mark()) == Some(false));
    let other = if is_other { "\nIt is another run than the one that failed before." } else { "" };
    format!("{end}{place}{other}")
}

/// Returns a warning if the `debugged` run was another one than the `ordinary` one.
pub(super) fn changed_by_debugger(ordinary: &RunResult, debugged: &RunResult) -> Option<String> {
    let hash = |run: &RunResult| run.record.as_ref().map(|record| record.trace_hash.clone());
    let kind = |run: &RunResult| run.failure().map(|failure| failure.kind);
    match hash(ordinary).filter(|hash| !hash.is_empty()) {
        Some(usual) if hash(debugged).as_ref() != Some(&usual) => Some(format!(
            "without --debug the trace hash is {usual}, so this was another run: a variable was \
             set in the debugger, or the code depends on addresses, the machine or optimization"
        )),
        _ if kind(ordinary) == kind(debugged) => None,
        _ => Some(format!(
            "--debug checks neither wall time nor determinism; without it, the run {}",
            ordinary.failure().map_or("passes".into(), |it| format!("fails: {}", it.headline()))
        )),
    }
}

/// Lists the properties that were watched all the time: in a line those that held, and in one for
/// each reason those that were not observed. The failure has already named the violated one.
fn properties(record: &Record, failure: Option<&Failure>) -> Vec<String> {
    let (mut held, mut unseen) = (Vec::new(), Vec::<(&str, Vec<&str>)>::new());
    for watched in &record.watched {
        let name = watched.property.as_str();
        match watched.observation(failure) {
            Observation::Held => held.push(name),
            Observation::NotObserved(why) => match unseen.iter_mut().find(|line| line.0 == why) {
                Some((_, names)) => names.push(name),
                None => unseen.push((why, vec![name])),
            },
            Observation::Violated => {}
        }
    }
    let held = (!held.is_empty()).then(|| format!("held: {}", held.join(", ")));
    let unseen = unseen
        .into_iter()
        .map(|(why, names)| format!("not observed: {} ({why})", names.join(", ")));
    held.into_iter().chain(unseen).collect()
}

/// Compares the run with the failure `expected`, which is told in the report `name`. On the real
/// clock no two runs are alike, so there the kind of the failure is enough. `changed` says why a
/// run may be another one all the same.
pub(super) fn compare(
    name: &str,
    expected: &FailureGroup,
    result: &RunResult,
    clock: Clock,
    changed: &str,
) -> (String, u8) {
    let told = format!("{name} says: {}: {}", expected.title(), expected.message);
    let Some(failure) = result.failure() else {
        return (format!("it passes now; {told}"), exit::NOT_REPRODUCED);
    };
    let same_words = failure.message == expected.message || clock == Clock::Real;
    let same_kind = failure.kind == expected.kind && failure.property == expected.property;
    if !same_kind || !same_words {
        return (format!("it fails in another way now; {told}"), exit::NOT_REPRODUCED);
    }
    let hash = result.record.as_ref().map(|record| record.trace_hash.as_str());
    let how = match (&expected.trace_hash, hash) {
        (Some(expected), Some(hash)) if expected == hash => ", with the same trace hash".to_owned(),
        (Some(expected), Some(_)) => {
            format!(", but the report's trace hash is {expected}: {changed}")
        }
        _ => String::new(),
    };
    (format!("reproduced: it failed in the same way{how}"), exit::PASSED)
}
