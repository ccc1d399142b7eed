//! Formats what `cargo test` prints about a run, such as a failure and its replay commands.

use std::collections::BTreeSet;
use std::fmt::{Display, Write};
use std::io::{self, Write as _};

use protocol::mark::Mark;
use protocol::{Clock, Failure, FailureKind, Policy};
use runner::RunResult;

use super::run_list::RunId;
use crate::settings::{self, Settings, WarningPolicy};

/// Number of lines from the end of a failed run's log that are shown at verbosity 0. At a higher
/// verbosity, the whole log is shown.
const QUIET_LOG_LINES: usize = 20;

/// Maximum number of distinct failures that are repeated at the end of the output.
const MAX_SUMMARIZED_FAILURES: usize = 2;

/// Prints the log of a run of the test `name` if `is_verbose` is set. For a replay, also prints how
/// the run compares with the original run.
pub(super) fn print_log_and_comparison(
    result: &RunResult,
    name: &str,
    settings: Settings,
    is_verbose: bool,
) {
    if is_verbose {
        // Write the log in a single call, because tests run in parallel. Errors are ignored, so
        // that a closed pipe does not fail the test.
        let _ = io::stdout().write_all(&result.log.to_bytes());
    }
    if let Some(text) = compare_with_original(result, name, settings) {
        eprintln!("note: {text}");
    }
}

/// Describes how a replay of the test `name` compares with the original run. Returns `None` if the
/// run is not a replay or there is nothing to report.
fn compare_with_original(result: &RunResult, name: &str, settings: Settings) -> Option<String> {
    let comparison = settings.original_run?.compare(result.mark(), settings.clock)?;
    let repeat_command = comparison.runs.map(|runs| {
        format!(
            "\n      {}",
            cargo_test_command(format_args!("{}={runs}", settings::COUNT_VAR), name, settings)
        )
    });
    Some(comparison.text + &repeat_command.unwrap_or_default())
}

/// Returns the shell command that runs the test `name` with the clock, policy, isolation and rule
/// for warnings of `settings`. The command starts with the assignments in `variables`.
fn cargo_test_command(variables: impl Display, name: &str, settings: Settings) -> String {
    let Settings { clock, policy, isolation, .. } = settings;
    let warnings = match settings.warnings {
        WarningPolicy::Allow => String::new(),
        WarningPolicy::Deny => format!(" {}=deny", settings::WARNINGS_VAR),
    };
    format!(
        "{variables} {}={clock} {}={policy} {}={isolation}{warnings} cargo test -- --exact \
         '{name}'",
        settings::CLOCK_VAR,
        settings::POLICY_VAR,
        settings::ISOLATION_VAR,
    )
}

/// Formats the warnings of a run, one per line. Returns `None` if there are no warnings.
pub(super) fn format_warnings(result: &RunResult) -> Option<String> {
    let warnings = &result.record.as_ref()?.warnings;
    let lines: Vec<String> = warnings.iter().map(|text| format!("warning: {text}")).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// Prints the seeds that are about to run. The line is printed in one call, because tests run in
/// parallel.
pub(super) fn print_seeds(id: &str, first_seed: u64, settings: Settings) {
    let count = settings.runs();
    eprintln!(
        "{id}: {} {first_seed}, {} clock",
        if count == 1 { "seed".to_owned() } else { format!("{count} runs, starting with seed") },
        settings.clock.name(),
    );
}

/// Formats the report of a failed run, with the `reason`, the log and the commands that replay the
/// run.
pub(super) fn failure_report(
    reason: &str,
    result: &RunResult,
    name: &str,
    run: RunId,
    settings: Settings,
) -> String {
    let RunId { number, seed, .. } = run;
    let Settings { clock, vlevel, .. } = settings;
    let count = settings.runs();
    let mut text = reason.to_owned();
    let clock_name = clock.name();
    let _ = write!(text, "\nrun {} of {count}, seed {seed}, {clock_name} clock", number + 1);
    if let Some(record) = &result.record {
        let _ = write!(text, ": {}, {:.3} s of wall-clock time", record.figures(), record.wall_s);
    }
    text.push('\n');
    text += &match vlevel.unwrap_or(0) {
        0 => result.log.last_lines(QUIET_LOG_LINES).join("\n"),
        _ => String::from_utf8_lossy(&result.log.to_bytes()).into_owned(),
    };
    let mut variables = format!("{}={seed}", settings::SEED_VAR);
    let mark = mark_with_rate(result, run, settings);
    if !mark.is_empty() {
        let _ = write!(variables, " {}={mark}", settings::ORIGINAL_RUN_VAR);
    }
    let line = cargo_test_command(variables, name, settings);
    let _ = write!(text, "\nreplay: {line}");
    if clock == Clock::Real {
        return text;
    }
    let id = name.split("::").next().unwrap_or(name);
    format!("{text}\nlog:    {} --log", grader_replay_command(result, id, run, settings))
}

/// Repeats the message, the hint and the location of the first distinct `failures`. Panics come
/// first, because they often cause the other failures.
pub(super) fn summarize_failures(mut failures: Vec<&Failure>) -> String {
    failures.sort_by_key(|failure| (failure.kind != FailureKind::Panic, failure.kind.is_symptom()));
    let mut seen = BTreeSet::new();
    failures.retain(|failure| {
        let likeliest_part = failure.hint.as_ref().and_then(|hint| hint.sentences().next());
        seen.insert((failure.kind, failure.location.clone().or(likeliest_part)))
    });
    let mut text = String::new();
    for failure in failures.iter().take(MAX_SUMMARIZED_FAILURES) {
        let location = failure.location.as_ref().map_or_default(|place| format!("\n  at {place}"));
        let _ = writeln!(text, "\n{}{location}", failure.headline());
    }
    text
}

/// Returns the `grader replay` command for a failed `run` of the test `id`.
pub(super) fn grader_replay_command(
    result: &RunResult,
    id: &str,
    run: RunId,
    settings: Settings,
) -> String {
    let Settings { clock, policy, isolation, .. } = settings;
    let mut line = format!("grader replay --test {id} --seed {} --isolation {isolation}", run.seed);
    if clock != Clock::Sim {
        let _ = write!(line, " --clock {clock}");
    }
    if policy != Policy::default() {
        let _ = write!(line, " --policy {policy}");
    }
    if settings.warnings == WarningPolicy::Deny {
        line += " --deny-warnings";
    }
    let mark = mark_with_rate(result, run, settings);
    if !mark.is_empty() {
        let _ = write!(line, " --was {mark}");
    }
    line
}

/// Returns the mark of a failed `run`. The mark of a replay has no failure rate, because a single
/// run does not show how rare the failure is.
fn mark_with_rate(result: &RunResult, run: RunId, settings: Settings) -> Mark {
    result.mark().seen_in(u64::from(settings.original_run.is_none()), run.number + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_repeats_each_distinct_failure_once_and_begins_with_the_panic() {
        let check = Failure::check("no leader. Look at the timer");
        let location = Some("src/log.rs:7:9".to_owned());
        let panic = Failure { location, ..Failure::new(FailureKind::Panic, "main panicked") };
        assert_eq!(
            summarize_failures(vec![&check, &panic, &panic, &check]),
            "\nmain panicked\n  at src/log.rs:7:9\n\nno leader. Look at the timer\n"
        );
    }
}
