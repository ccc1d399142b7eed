//! The `cargo test` front end: each test of each suite is a test of this binary.
//!
//! A test is called `part2/consensus-no-failure::TestConsensusNoFailurePart2`, so that any part of
//! its id and any part of the course's name is a filter. With `--exact`, the id alone or the
//! course's name alone will do as well.
//!
//! Only the suites that the submission implements are there, and those that a filter names.
//!
//! With `--nocapture` or `--show-output`, what each run printed goes to standard output. A test
//! that passed also says on standard error what it took: time, servers, RPCs, bytes and commits.
//!
//! A test that takes a minute is ignored where no filter is given: students run all others after
//! each change. `--include-ignored` runs it too, and so does nextest's `--run-ignored all`.
//!
//! No code of the submission runs in this process: it only starts runs and judges them.

use std::fmt::{Display, Write};
use std::io::{self, Write as _};
use std::process::{Command, ExitCode};

use clap::builder::{PossibleValuesParser, Resettable, TypedValueParser};
use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, CommandFactory, FromArgMatches};
use labkit::{Suite, Test};
use libtest_mimic::{Arguments, Completion, Failed, Trial};
use protocol::{Catalogue, Clock, Failure, FailureKind, Policy, Record, Request};
use runner::shares::{Load, Shares};
use runner::{Ending, RunResult};

use crate::settings::{self, Settings, Warnings};
use crate::{Harness, full_id};
use crate::{judge, own_tests};

/// Exit status for a setting that cannot be read.
const USAGE: u8 = 2;

/// nextest sets it for every test.
const NEXTEST: &str = "NEXTEST";

/// How many of its last lines a failing run's log is shown with at verbosity 0; above, all is
/// shown.
const QUIET_LOG_LINES: usize = 20;

/// Runs the tests that the arguments ask for.
pub(crate) fn main(harness: Harness) -> ExitCode {
    let (mut arguments, mut filters) = arguments();
    let settings = match Settings::read(|name| std::env::var(name)) {
        Ok(settings) => settings,
        Err(error) => {
            eprintln!("error: {error}");
            return USAGE.into();
        }
    };
    if arguments.exact {
        let names = filters.iter_mut().chain(&mut arguments.skip);
        names.for_each(|name| complete(harness, name));
    }
    if !arguments.list
        && let Err(why) = runner::addresses::fix()
    {
        eprintln!("note: {why}; a run may differ from its replay where a hash map's order shows");
    }
    // Each waits until the machine has room for it, so most of those that sleep can do so side by
    // side.
    arguments.test_threads = arguments.test_threads.or(Some(Shares::of_machine().count()));
    // nextest starts this program for each test, with its exact name.
    let is_one = arguments.exact && !filters.is_empty() && !arguments.list;
    // One seed of one test is a replay, also if an earlier release has printed its line.
    let is_replay = is_one && settings.seed.is_some() && settings.count == 1;
    let was = is_replay.then(|| settings.was.unwrap_or_default());
    let settings = Settings { was, ..settings };
    let left_out = if is_one { Vec::new() } else { left_out() };
    let is_shown = |suite: &Suite| {
        let is_own = (suite.needs.is_some() || harness.tests_toolkit)
            && !left_out.iter().any(|id| id == suite.id);
        is_own || filters.iter().any(|filter| filter.split('/').next() == Some(suite.id))
    };
    let leaves_out_long = filters.is_empty() || arguments.ignored;
    // nextest names a test that is ignored in its list, and wants it to run.
    let is_wanted = arguments.ignored && arguments.exact;
    let is_verbose = arguments.nocapture || arguments.show_output;
    let tests = || harness.tests().chain(own_tests::tests(harness));
    let trials = tests().filter(|(suite, _)| is_shown(suite)).map(|(suite, test)| {
        Trial::ignorable_test(name(suite, test), move || trial(suite, test, settings, is_verbose))
            .with_ignored_flag(is_wanted || (test.is_long && leaves_out_long))
    });
    let trials: Vec<Trial> = trials.collect();
    if !arguments.list {
        let is_used = |filter: &&String| trials.iter().any(|trial| trial.name().contains(*filter));
        for filter in filters.iter().filter(|filter| !is_used(filter)) {
            let tests = tests().filter(|(suite, _)| is_shown(suite));
            let names = tests.flat_map(|(suite, test)| [suite.id, test.id, test.course_name]);
            let hint = hint(filter, names);
            eprintln!("note: no test of the package's labs has `{filter}` in its name{hint}");
        }
    }
    libtest_mimic::run(&filtered(arguments, &filters, &trials), trials).exit_code()
}

/// Suggests the one of `names` that is nearest to `filter`; empty if all are far. It asks clap,
/// which is here anyway, so that students need not compile the crate `reports`.
fn hint(filter: &str, names: impl Iterator<Item = &'static str>) -> String {
    let parser = PossibleValuesParser::new(names);
    let error = parser.parse_ref(&clap::Command::new("test"), None, filter.as_ref()).err();
    let nearest = error.as_ref().and_then(|error| error.get(ContextKind::SuggestedValue));
    nearest.map_or_else(String::new, |name| format!(" (did you mean `{name}`?)"))
}

/// Reads the command line as libtest does. Returns the filters apart, since libtest-mimic has only
/// one.
fn arguments() -> (Arguments, Vec<String>) {
    let command = Arguments::command()
        .mut_arg("filter", |filter| filter.action(ArgAction::Append))
        .mut_arg("nocapture", |flag| flag.alias("no-capture"))
        .mut_arg("quiet", |quiet| quiet.conflicts_with(Resettable::Reset))
        .mut_arg("test_threads", |threads| threads.env("RUST_TEST_THREADS"));
    let mut matches = command.get_matches();
    let filters = matches.remove_many("filter").into_iter().flatten().collect();
    let mut arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    arguments.quiet &= arguments.format.is_none();
    arguments.nocapture |= std::env::var_os("RUST_TEST_NOCAPTURE").is_some_and(|it| it != "0");
    if arguments.test_threads == Some(0) {
        clap::Error::raw(ErrorKind::InvalidValue, "--test-threads must be at least 1\n").exit();
    }
    (arguments, filters)
}

/// Returns `arguments` that also skip those of `trials` that match none of the `filters`.
fn filtered(arguments: Arguments, filters: &[String], trials: &[Trial]) -> Arguments {
    let matches = |name: &str| {
        let is_match = |it: &String| if arguments.exact { name == it } else { name.contains(it) };
        filters.is_empty() || filters.iter().any(is_match)
    };
    let skipped = trials.iter().filter(|it| arguments.is_filtered_out(it) || !matches(it.name()));
    let skip = skipped.map(|it| it.name().to_owned()).collect();
    Arguments { skip, exact: true, ..arguments }
}

/// The suites whose contract the submission leaves out.
///
/// A process of its own asks the submission. Where that fails, each run will say why.
fn left_out() -> Vec<String> {
    let ask = || {
        let list = Command::new(std::env::current_exe()?).args(["list", "--json"]).output()?;
        serde_json::from_slice::<Catalogue>(&list.stdout).map_err(io::Error::from)
    };
    let suites = ask().map(|catalogue| catalogue.suites).unwrap_or_default();
    suites.into_iter().filter(|suite| !suite.implemented).map(|suite| suite.id).collect()
}

/// The name of a test towards `cargo test`.
fn name(suite: &Suite, test: &Test) -> String {
    match test.course_name {
        "" => full_id(suite, test),
        course_name => format!("{}::{course_name}", full_id(suite, test)),
    }
}

/// Makes a full name of an id or a course's name.
fn complete(harness: Harness, filter: &mut String) {
    let named = |(suite, test): &(&Suite, &Test)| {
        *filter == full_id(suite, test) || *filter == test.course_name
    };
    if let Some((suite, test)) = harness.tests().find(named) {
        *filter = name(suite, test);
    }
}

/// All runs of one test, up to the first that fails.
fn trial(
    suite: &Suite,
    test: &Test,
    settings: Settings,
    is_verbose: bool,
) -> Result<Completion, Failed> {
    let settings = Settings { clock: suite.clock.unwrap_or(settings.clock), ..settings };
    let _taken = Shares::of_machine().take_for(Load::of(settings.clock, suite.effort));
    let first = match settings.seed {
        Some(seed) => seed,
        None => runner::secret::seed().map_err(|error| Failed::from(error.to_string()))?,
    };
    let id = full_id(suite, test);
    if is_verbose {
        announce(&id, first, settings);
    }
    let mut last = None;
    let mut warned = false;
    for number in 0..settings.count {
        let seed = first.wrapping_add(number);
        let is_first = number == 0 || protocol::is_ci() || judge::node().is_some();
        let isolation = settings.isolation.of_run(is_first, settings.clock);
        let settings = Settings { isolation, ..settings };
        let result =
            run(suite, test, seed, settings).map_err(|error| Failed::from(error.to_string()))?;
        if is_verbose {
            // One write, since tests run side by side. A closed pipe does not fail the test.
            let _ = io::stdout().write_all(&result.log.to_bytes());
        }
        if let Some(text) = comparison(&result, &name(suite, test), settings) {
            eprintln!("note: {text}");
        }
        let failed = |why: &str| {
            let run = Run { number, seed };
            let mut text = account(why, &result, &name(suite, test), run, settings);
            let Settings { clock, policy, .. } = settings;
            if test.id == scenario::DRAWN_TEST && clock == Clock::Sim {
                let run = format!("--seed {seed} --isolation {isolation} --policy {policy}");
                let _ = write!(text, "\nshrink: grader explore --test {id} {run}");
            }
            Failed::from(text)
        };
        match &result.ending {
            Ending::Passed => {
                if let Some(warnings) = warnings(&result) {
                    if settings.warnings == Warnings::Deny {
                        return Err(failed(&warnings));
                    }
                    if !warned {
                        eprintln!("{id}: {warnings}");
                        warned = true;
                    }
                }
                last = result.record.as_ref().map(Record::figures);
            }
            Ending::Failed(failure)
                if failure.kind == FailureKind::NotImplemented && knows_ignored() =>
            {
                return Ok(Completion::ignored_with(not_implemented(failure)));
            }
            Ending::Failed(_) | Ending::Cancelled => {
                let failure = result.failure().map(ToString::to_string);
                return Err(failed(failure.as_deref().unwrap_or("cancelled")));
            }
        }
    }
    if let Some(figures) = last.filter(|_| is_verbose) {
        let which = if settings.count == 1 { "" } else { ", last run" };
        eprintln!("{id}: passed{which}: {figures}");
    }
    Ok(Completion::Completed)
}

/// Runs `test` with this seed.
fn run(suite: &Suite, test: &Test, seed: u64, settings: Settings) -> io::Result<RunResult> {
    let Settings { clock, policy, vlevel, .. } = settings;
    let request = Request::new(full_id(suite, test), seed, runner::secret::nonce()?);
    let scenario = own_tests::SCENARIOS.get(&request.test).cloned();
    judge::run(
        &Request { clock, policy, vlevel, scenario, ..request },
        suite,
        test,
        settings.isolation,
        false,
    )
}

/// Compares a replay of the test `name` with the run that its line names.
fn comparison(result: &RunResult, name: &str, settings: Settings) -> Option<String> {
    let compared = settings.was?.compare(result.mark(), settings.clock)?;
    let more = compared.runs.map(|runs| {
        format!("\n      {}", command(format_args!("{}={runs}", settings::COUNT), name, settings))
    });
    Some(compared.text + &more.unwrap_or_default())
}

/// The command that runs the test `name` with the `first` variables and in the world of `settings`.
fn command(first: impl Display, name: &str, settings: Settings) -> String {
    let Settings { clock, policy, isolation, .. } = settings;
    format!(
        "{first} {}={clock} {}={policy} {}={isolation} cargo test -- --exact '{name}'",
        settings::CLOCK,
        settings::POLICY,
        settings::ISOLATION,
    )
}

/// The warnings of a run, a line each; none where there were none.
fn warnings(result: &RunResult) -> Option<String> {
    let warnings = &result.record.as_ref()?.warnings;
    let lines: Vec<String> = warnings.iter().map(|text| format!("warning: {text}")).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// Whether whoever runs this test can be told that it was ignored after it began. nextest counts
/// what ends without an error as passed.
fn knows_ignored() -> bool {
    std::env::var_os(NEXTEST).is_none()
}

/// Why a test is ignored, in one line: the place that is to be written.
fn not_implemented(failure: &Failure) -> String {
    match &failure.location {
        None => failure.kind.to_string(),
        Some(location) => format!("{}: {} at {location}", failure.kind, failure.message),
    }
}

/// Says which seeds are about to run, in one write, since tests run side by side.
fn announce(id: &str, first: u64, settings: Settings) {
    let Settings { clock, count, .. } = settings;
    eprintln!(
        "{id}: {} {first}, {} clock",
        if count == 1 { "seed".to_owned() } else { format!("{count} runs from seed") },
        clock.name(),
    );
}

/// Which of a test's runs.
struct Run {
    /// Counted from 0.
    number: u64,
    seed: u64,
}

/// `why` the run failed, and how to see it again.
fn account(why: &str, result: &RunResult, name: &str, run: Run, settings: Settings) -> String {
    let Run { number, seed } = run;
    let Settings { clock, count, vlevel, .. } = settings;
    let mut text = why.to_owned();
    let on = clock.name();
    let _ = write!(text, "\nrun {} of {count}, seed {seed}, {on} clock", number + 1);
    if let Some(record) = &result.record {
        let _ = write!(text, ": {}, {:.3} s wall", record.figures(), record.wall_s);
    }
    text.push('\n');
    text += &match vlevel {
        0 => result.log.last_lines(QUIET_LOG_LINES).join("\n"),
        _ => String::from_utf8_lossy(&result.log.to_bytes()).into_owned(),
    };
    let mut first = format!("{}={seed}", settings::SEED);
    // A replay has one run, which says nothing of how rare the failure is.
    let mark = result.mark().seen_in(u64::from(settings.was.is_none()), number + 1);
    if !mark.is_empty() {
        let _ = write!(first, " {}={mark}", settings::WAS);
    }
    let line = command(first, name, settings);
    let _ = write!(text, "\nreplay: {line}");
    if clock == Clock::Real {
        return format!("{text}\n        with its log: {}=3", settings::VLEVEL);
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
        "{text}\nlog:    {line} --log\n        or with --why in place of --log, for a rare failure"
    )
}
