//! Implements the `cargo test` front end, which presents each test of each suite as a test of this
//! binary.
//!
//! A test has a name such as `part2/consensus-no-failure::TestConsensusNoFailurePart2`. A filter
//! can therefore match any part of the test's ID or of the course's name for the test. With
//! `--exact`, either the ID or the course's name is also accepted alone.
//!
//! The binary lists only the suites that the submission implements or that a filter specifies.
//!
//! With `--nocapture` or `--show-output`, the output of each run is copied to standard output. A
//! test that passed also prints its time and its numbers of servers, RPCs, bytes and commits to
//! standard error.
//!
//! Without a filter, tests that take about a minute are ignored, because students run the tests
//! after each change. `--include-ignored` and nextest's `--run-ignored all` include these tests.
//!
//! This process runs no code of the submission. It only spawns runs and judges their results.

use std::fmt::{Display, Write};
use std::io::{self, Write as _};
use std::process::{Command, ExitCode};
use std::sync::LazyLock;

use clap::builder::{PossibleValuesParser, Resettable, TypedValueParser};
use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, CommandFactory, FromArgMatches};
use labkit::{Suite, Test};
use libtest_mimic::{Arguments, Completion, Failed, Trial};
use protocol::{Catalogue, Cause, Clock, Failure, FailureKind, Policy, Record, Request};
use runner::shares::{Load, Shares};
use runner::solo_run::SoloRuns;
use runner::{Ending, RunResult};

use crate::settings::{self, Settings, WarningPolicy};
use crate::{Harness, full_id};
use crate::{judge, package_scenarios};

/// Exit code if an environment variable has an invalid value.
const EXIT_USAGE: u8 = 2;

/// The environment variable that nextest sets for every test.
const NEXTEST_VAR: &str = "NEXTEST";

/// Number of lines from the end of a failed run's log that are shown at verbosity 0. At a higher
/// verbosity, the whole log is shown.
const QUIET_LOG_LINES: usize = 20;

/// The reason for ignoring a test whose only failures may have been caused by the machine's load.
const BUSY_MACHINE_REASON: &str = "undetermined: the machine was too busy to judge this test. Run \
    the test again when the machine has less load";

/// Runs the tests that the command line selects.
pub(crate) fn main(harness: Harness) -> ExitCode {
    let (mut arguments, mut filters) = parse_arguments();
    let settings = match Settings::read(|name| std::env::var(name)) {
        Ok(settings) => settings,
        Err(error) => {
            eprintln!("error: {error}");
            return EXIT_USAGE.into();
        }
    };
    if arguments.exact {
        let names = filters.iter_mut().chain(&mut arguments.skip);
        names.for_each(|name| expand_filter(harness, name));
    }
    if !arguments.list
        && let Err(reason) = runner::addresses::fix()
    {
        eprintln!(
            "note: {reason}. A replay may differ from the original run if your code depends on the \
             iteration order of a hash map"
        );
    }
    // Use many test threads by default, so that tests that mostly sleep can run in parallel. Each
    // test waits until the machine has capacity for it.
    arguments.test_threads = arguments.test_threads.or(Some(Shares::of_machine().count()));
    // nextest starts this program once for each test, and passes the test's exact name.
    let is_single_test = arguments.exact && !filters.is_empty() && !arguments.list;
    // A single run of a single test with a fixed seed is a replay. `LAB_WAS` is not required,
    // because replay commands from earlier releases lack it.
    let is_replay = is_single_test && settings.seed.is_some() && settings.count == 1;
    let original_run = is_replay.then(|| settings.original_run.unwrap_or_default());
    let settings = Settings { original_run, ..settings };
    let unimplemented = if is_single_test { Vec::new() } else { unimplemented_suites() };
    let is_shown = |suite: &Suite| {
        let is_shown_by_default = (suite.needs.is_some() || harness.runs_toolkit_suites)
            && !unimplemented.iter().any(|id| id == suite.id);
        is_shown_by_default
            || filters.iter().any(|filter| filter.split('/').next() == Some(suite.id))
    };
    let ignores_long_tests = filters.is_empty() || arguments.ignored;
    // To run a test that was listed as ignored, nextest passes `--ignored --exact`. The test must
    // then be marked as ignored, or it would be filtered out.
    let is_ignored_by_name = arguments.ignored && arguments.exact;
    let is_verbose = arguments.nocapture || arguments.show_output;
    let tests = || harness.tests().chain(package_scenarios::tests(harness));
    let trials = tests().filter(|(suite, _)| is_shown(suite)).map(|(suite, test)| {
        Trial::ignorable_test(trial_name(suite, test), move || {
            run_trial(suite, test, settings, is_verbose)
        })
        .with_ignored_flag(is_ignored_by_name || (test.is_long && ignores_long_tests))
    });
    let trials: Vec<Trial> = trials.collect();
    if !arguments.list {
        let is_used = |filter: &&String| trials.iter().any(|trial| trial.name().contains(*filter));
        for filter in filters.iter().filter(|filter| !is_used(filter)) {
            let tests = tests().filter(|(suite, _)| is_shown(suite));
            let names = tests.flat_map(|(suite, test)| [suite.id, test.id, test.course_name]);
            let hint = spelling_hint(filter, names);
            eprintln!("note: the filter `{filter}` does not match any test for this package{hint}");
        }
    }
    libtest_mimic::run(&apply_filters(arguments, &filters, &trials), trials).exit_code()
}

/// Returns a "did you mean" hint with the name that is most similar to `filter`, or an empty string
/// if no name is similar.
///
/// The function uses clap, which is already a dependency, so that students need not compile the
/// crate `reports`.
fn spelling_hint(filter: &str, names: impl Iterator<Item = &'static str>) -> String {
    let parser = PossibleValuesParser::new(names);
    let error = parser.parse_ref(&clap::Command::new("test"), None, filter.as_ref()).err();
    let nearest = error.as_ref().and_then(|error| error.get(ContextKind::SuggestedValue));
    nearest.map_or_else(String::new, |name| format!(" (did you mean `{name}`?)"))
}

/// Parses the command line as libtest does. The filters are returned separately, because
/// libtest-mimic supports only one filter.
fn parse_arguments() -> (Arguments, Vec<String>) {
    let command = Arguments::command()
        .mut_arg("filter", |filter| filter.action(ArgAction::Append))
        .mut_arg("nocapture", |flag| flag.alias("no-capture"))
        .mut_arg("quiet", |quiet| quiet.conflicts_with(Resettable::Reset))
        .mut_arg("test_threads", |threads| threads.env("RUST_TEST_THREADS"));
    let mut matches = command.get_matches();
    let filters = matches.remove_many("filter").into_iter().flatten().collect();
    let mut arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    arguments.quiet &= arguments.format.is_none();
    arguments.nocapture |=
        std::env::var_os("RUST_TEST_NOCAPTURE").is_some_and(|value| value != "0");
    if arguments.test_threads == Some(0) {
        clap::Error::raw(ErrorKind::InvalidValue, "--test-threads must be at least 1\n").exit();
    }
    (arguments, filters)
}

/// Returns `arguments` with a skip list that also contains every trial that matches none of the
/// `filters`.
fn apply_filters(arguments: Arguments, filters: &[String], trials: &[Trial]) -> Arguments {
    let matches = |name: &str| {
        let is_match =
            |filter: &String| if arguments.exact { name == filter } else { name.contains(filter) };
        filters.is_empty() || filters.iter().any(is_match)
    };
    let skipped =
        trials.iter().filter(|trial| arguments.is_filtered_out(trial) || !matches(trial.name()));
    let skip = skipped.map(|trial| trial.name().to_owned()).collect();
    Arguments { skip, exact: true, ..arguments }
}

/// Returns the IDs of the suites that test an interface that the submission does not implement.
///
/// A subprocess queries the submission. If the query fails, the list is empty, and each run reports
/// the problem.
fn unimplemented_suites() -> Vec<String> {
    let query_catalogue = || {
        let list = Command::new(std::env::current_exe()?).args(["list", "--json"]).output()?;
        serde_json::from_slice::<Catalogue>(&list.stdout).map_err(io::Error::from)
    };
    let suites = query_catalogue().map_or_default(|catalogue| catalogue.suites);
    suites.into_iter().filter(|suite| !suite.implemented).map(|suite| suite.id).collect()
}

/// Returns the name under which `cargo test` shows `test`.
fn trial_name(suite: &Suite, test: &Test) -> String {
    match test.course_name {
        "" => full_id(suite, test),
        course_name => format!("{}::{course_name}", full_id(suite, test)),
    }
}

/// Replaces `filter` with a test's full name if `filter` equals the test's ID or the course's name
/// for the test.
fn expand_filter(harness: Harness, filter: &mut String) {
    let matches_filter = |(suite, test): &(&Suite, &Test)| {
        *filter == full_id(suite, test) || *filter == test.course_name
    };
    if let Some((suite, test)) = harness.tests().find(matches_filter) {
        *filter = trial_name(suite, test);
    }
}

/// Runs `test` as many times as `settings` specifies, and stops at the first failure.
fn run_trial(
    suite: &Suite,
    test: &Test,
    settings: Settings,
    is_verbose: bool,
) -> Result<Completion, Failed> {
    let settings = Settings { clock: suite.clock.unwrap_or(settings.clock), ..settings };
    let first_seed = settings.seed.map_or_else(runner::secret::default_seed, Ok)?;
    let id = full_id(suite, test);
    let name = trial_name(suite, test);
    if is_verbose {
        print_seeds(&id, first_seed, settings);
    }
    let mut last_figures = None;
    let mut has_warned = false;
    let mut has_undetermined_run = false;
    for number in 0..settings.count {
        let seed = first_seed.wrapping_add(number);
        let settings = settings_for_run(settings, number);
        let result = run_when_machine_has_room(suite, test, seed, settings)?;
        print_log_and_comparison(&result, &name, settings, is_verbose);
        let to_failed = |reason: &str| {
            let report = failure_report(reason, &result, &name, RunId { number, seed }, settings);
            Failed::from(report + &shrink_advice(suite, test, seed, settings))
        };
        match &result.ending {
            Ending::Passed => {
                if let Some(warnings) = format_warnings(&result) {
                    if settings.warnings == WarningPolicy::Deny {
                        return Err(to_failed(&warnings));
                    }
                    if !has_warned {
                        eprintln!("{id}: {warnings}");
                        has_warned = true;
                    }
                }
                last_figures = result.record.as_ref().map(Record::figures);
            }
            Ending::Failed(failure)
                if failure.kind == FailureKind::NotImplemented && can_ignore_at_runtime() =>
            {
                return Ok(Completion::ignored_with(ignore_reason(failure)));
            }
            Ending::Failed(_)
                if result.cause == Some(Cause::Machine) && can_ignore_at_runtime() =>
            {
                has_undetermined_run = true;
            }
            Ending::Failed(_) | Ending::Cancelled => {
                let failure = result.failure().map(ToString::to_string);
                return Err(to_failed(failure.as_deref().unwrap_or("cancelled")));
            }
        }
    }
    if has_undetermined_run {
        return Ok(Completion::ignored_with(BUSY_MACHINE_REASON));
    }
    if let Some(figures) = last_figures.filter(|_| is_verbose) {
        let suffix = if settings.count == 1 { "" } else { ", last run" };
        eprintln!("{id}: passed{suffix}: {figures}");
    }
    Ok(Completion::Completed)
}

/// Returns `settings` with the isolation for run `number` of a test, where the first run is 0.
fn settings_for_run(settings: Settings, number: u64) -> Settings {
    let is_first = number == 0 || protocol::is_ci() || judge::node_program().is_some();
    Settings { isolation: settings.isolation.of_run(is_first, settings.clock), ..settings }
}

/// Prints the log of a run of the test `name` if `is_verbose` is set. For a replay, also prints how
/// the run compares with the original run.
fn print_log_and_comparison(result: &RunResult, name: &str, settings: Settings, is_verbose: bool) {
    if is_verbose {
        // Write the log in a single call, because tests run in parallel. Errors are ignored, so
        // that a closed pipe does not fail the test.
        let _ = io::stdout().write_all(&result.log.to_bytes());
    }
    if let Some(text) = compare_with_original(result, name, settings) {
        eprintln!("note: {text}");
    }
}

/// Returns the line of a failure report that explains how to shrink the scenario of `seed`. Returns
/// an empty string unless `test` generates a random scenario on the simulated clock.
fn shrink_advice(suite: &Suite, test: &Test, seed: u64, settings: Settings) -> String {
    let Settings { clock, policy, isolation, .. } = settings;
    if test.id != scenario::DRAWN_TEST || clock != Clock::Sim {
        return String::new();
    }
    let id = full_id(suite, test);
    let run_flags = format!("--seed {seed} --isolation {isolation} --policy {policy}");
    format!("\nto shrink the failing scenario: grader explore --test {id} {run_flags}")
}

/// Waits until the machine has capacity for `test`, and then runs the test with `seed`.
///
/// The tests that run in parallel may cause the load that leaves a run undetermined. As in
/// `grader run`, such a run is repeated alone, so that the load does not hide a real failure.
fn run_when_machine_has_room(
    suite: &Suite,
    test: &Test,
    seed: u64,
    settings: Settings,
) -> io::Result<RunResult> {
    static SOLO_RUNS: LazyLock<SoloRuns> = LazyLock::new(SoloRuns::default);
    let machine = Shares::of_machine();
    let load = Load::of(settings.clock, suite.effort);
    let reservation = machine.take_for(load);
    let result = run_with_seed(suite, test, seed, settings)?;
    drop(reservation);
    if load == Load::Alone || !SOLO_RUNS.claim(&result, || full_id(suite, test)) {
        return Ok(result);
    }
    let _reservation = machine.take_for(Load::Alone);
    let repeat = || run_with_seed(suite, test, seed, settings).unwrap_or_else(|_| result.clone());
    Ok(SOLO_RUNS.final_result(result.clone(), repeat))
}

/// Runs `test` once with `seed`.
fn run_with_seed(
    suite: &Suite,
    test: &Test,
    seed: u64,
    settings: Settings,
) -> io::Result<RunResult> {
    let Settings { clock, policy, vlevel, .. } = settings;
    let request = Request::new(full_id(suite, test), seed, runner::secret::nonce()?);
    let scenario = package_scenarios::SCENARIOS.get(&request.test).cloned();
    judge::run(
        &Request { clock, policy, vlevel, scenario, ..request },
        suite,
        test,
        settings.isolation,
        false,
    )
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

/// Returns the shell command that runs the test `name` with the clock, policy and isolation of
/// `settings`. The command starts with the assignments in `variables`.
fn cargo_test_command(variables: impl Display, name: &str, settings: Settings) -> String {
    let Settings { clock, policy, isolation, .. } = settings;
    format!(
        "{variables} {}={clock} {}={policy} {}={isolation} cargo test -- --exact '{name}'",
        settings::CLOCK_VAR,
        settings::POLICY_VAR,
        settings::ISOLATION_VAR,
    )
}

/// Formats the warnings of a run, one per line. Returns `None` if there are no warnings.
fn format_warnings(result: &RunResult) -> Option<String> {
    let warnings = &result.record.as_ref()?.warnings;
    let lines: Vec<String> = warnings.iter().map(|text| format!("warning: {text}")).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// Returns whether the test runner allows a test to report itself as ignored after it has started.
/// nextest does not, because it counts every test that exits without an error as passed.
fn can_ignore_at_runtime() -> bool {
    std::env::var_os(NEXTEST_VAR).is_none()
}

/// Returns a one-line reason for ignoring a test. The reason includes the location of the
/// unimplemented code, if known.
fn ignore_reason(failure: &Failure) -> String {
    match &failure.location {
        None => failure.kind.to_string(),
        Some(location) => format!("{}: {} at {location}", failure.kind, failure.message),
    }
}

/// Prints the seeds that are about to run. The line is printed in one call, because tests run in
/// parallel.
fn print_seeds(id: &str, first_seed: u64, settings: Settings) {
    let Settings { clock, count, .. } = settings;
    eprintln!(
        "{id}: {} {first_seed}, {} clock",
        if count == 1 { "seed".to_owned() } else { format!("{count} runs, starting with seed") },
        clock.name(),
    );
}

/// Identifies one of the runs of a test.
struct RunId {
    /// The position of this run among the runs of the test, starting at 0.
    number: u64,
    seed: u64,
}

/// Formats the report of a failed run, with the `reason`, the log and the commands that replay the
/// run.
fn failure_report(
    reason: &str,
    result: &RunResult,
    name: &str,
    run: RunId,
    settings: Settings,
) -> String {
    let RunId { number, seed } = run;
    let Settings { clock, count, vlevel, .. } = settings;
    let mut text = reason.to_owned();
    let clock_name = clock.name();
    let _ = write!(text, "\nrun {} of {count}, seed {seed}, {clock_name} clock", number + 1);
    if let Some(record) = &result.record {
        let _ = write!(text, ": {}, {:.3} s of wall-clock time", record.figures(), record.wall_s);
    }
    text.push('\n');
    text += &match vlevel {
        0 => result.log.last_lines(QUIET_LOG_LINES).join("\n"),
        _ => String::from_utf8_lossy(&result.log.to_bytes()).into_owned(),
    };
    let mut variables = format!("{}={seed}", settings::SEED_VAR);
    // Omit the failure rate for a replay, because a single run does not show how rare the failure
    // is.
    let mark = result.mark().seen_in(u64::from(settings.original_run.is_none()), number + 1);
    if !mark.is_empty() {
        let _ = write!(variables, " {}={mark}", settings::ORIGINAL_RUN_VAR);
    }
    let line = cargo_test_command(variables, name, settings);
    let _ = write!(text, "\nreplay: {line}");
    if clock == Clock::Real {
        return format!(
            "{text}\n        To see the full log, also set `{}=3`",
            settings::VLEVEL_VAR
        );
    }
    let id = name.split("::").next().unwrap_or(name);
    let mut line =
        format!("grader replay --test {id} --seed {seed} --isolation {}", settings.isolation);
    if settings.policy != Policy::default() {
        let _ = write!(line, " --policy {}", settings.policy);
    }
    if !mark.is_empty() {
        let _ = write!(line, " --was {mark}");
    }
    format!(
        "{text}\nlog:    {line} --log\n        To search for the cause of a rare failure, replace \
         `--log` with `--why`"
    )
}
