//! Implements the `cargo test` front end, which presents each test of each suite as a test of this
//! binary.
//!
//! The binary exits with 0 only if every selected test ran and passed. The one exception is a
//! real-clock run that the machine's load has spoiled, whose test is reported as ignored.
//!
//! A test has a name such as `part2/consensus-no-failure::TestConsensusNoFailurePart2`. A filter
//! can therefore match any part of the test's ID or of the course's name for the test. With
//! `--exact`, either the ID or the course's name is also accepted alone.
//!
//! With `--nocapture` or `--show-output`, the output of each run is copied to standard output. A
//! test that passed also prints its time and its numbers of servers, RPCs, bytes and commits to
//! standard error.
//!
//! This process runs no code of the submission. It only spawns runs and judges their results.
//!
//! | module | purpose |
//! | --- | --- |
//! | `selection` | decides which tests the command line selects |
//! | `run_list` | decides which runs a test gets |
//! | `parallel_runs` | executes the runs of one test in parallel |
//! | `printer` | prints the results as libtest does |
//! | `shared_time` | enforces the time limits that several suites share |
//! | `report` | formats failures and replay commands |

mod parallel_runs;
mod printer;
mod report;
mod run_list;
mod selection;
mod shared_time;

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc;
use std::thread;

use libtest_mimic::Arguments;
use protocol::test_setup::TestSetup;
use protocol::{Cause, Clock, Failure, FailureKind, Isolation, Record, Request};
use runner::failure_memory::{
    self, FailedRun, FailureMemory, RememberedFailure, TestKey, TestResults,
};
use runner::rust_log::RustLog;
use runner::shares::{Load, Shares};
use runner::solo_run::SoloRuns;
use runner::{CancelToken, Ending, Program, RunResult, Workers};

use crate::judge::TestRunner;
use crate::settings::{COUNT_VAR, Settings, WarningPolicy};
use crate::setup::{self, ListedTest};
use crate::{Harness, judge};
use printer::{Outcome, Printer};
use run_list::{RunId, RunList, RunTally};
use selection::{Selection, Trial};
use shared_time::SharedTime;

/// Exit code if the tests cannot be run, for example because an environment variable is invalid.
const EXIT_USAGE: u8 = 2;

/// The exit code that libtest uses for a failure.
const EXIT_FAILED: u8 = 101;

/// The environment variable that nextest sets for every test.
const NEXTEST_VAR: &str = "NEXTEST";

/// The environment variable with the ID that all tests of one nextest command share.
const NEXTEST_RUN_VAR: &str = "NEXTEST_RUN_ID";

/// The reason for ignoring a test whose only failures may have been caused by the machine's load.
const BUSY_MACHINE_REASON: &str = "undetermined: the machine was too busy to judge this test. Run \
    the test again when the machine has less load";

/// Runs the tests that the command line selects.
pub(crate) fn main(harness: Harness) -> ExitCode {
    match list_or_run(harness) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => EXIT_FAILED.into(),
        // After `cargo test | head`, the remaining tests have not run.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => EXIT_FAILED.into(),
        Err(error) => {
            eprintln!("error: {error}");
            EXIT_USAGE.into()
        }
    }
}

/// Lists or runs the selected tests, and returns whether no test has failed.
fn list_or_run(harness: Harness) -> io::Result<bool> {
    let setup = &setup::load(harness)?;
    let selection = Selection::from_command_line(setup, harness);
    let settings = Settings::read(|name| std::env::var(name), setup).map_err(io::Error::other)?;
    let arguments = &selection.arguments;
    let trials = selection.trials();
    let selected: Vec<_> = trials.iter().filter(|trial| selection.selects(trial)).collect();
    if arguments.list {
        selected.iter().try_for_each(|trial| writeln!(io::stdout(), "{}: test", trial.name))?;
        return Ok(true);
    }
    selection.note_unused_filters(&trials);
    if let Err(reason) = runner::addresses::disable_randomization() {
        eprintln!(
            "note: {reason}. A replay may differ from the original run if your code depends on the \
             iteration order of a hash map"
        );
    }
    // nextest starts this program once for each test, and passes the test's exact name.
    let is_single_test = arguments.exact && !selection.filters.is_empty();
    // A single run of a single test with a fixed seed is a replay. `LAB_WAS` is not required,
    // because replay commands from earlier releases lack it.
    let is_replay = is_single_test && settings.seed.is_some() && settings.runs() == 1;
    let original_run = is_replay.then(|| settings.original_run.unwrap_or_default());
    let memory = setup.failure_memory.clone().map(FailureMemory);
    let has_exact_runs = settings.seed.is_some() || settings.count.is_some();
    let remembered = memory.as_ref().filter(|_| !has_exact_runs).map(FailureMemory::failures);
    let vlevel = settings.vlevel.or_else(|| vlevel_from_rust_log(arguments));
    let session = Session {
        setup,
        memory,
        remembered: remembered.unwrap_or_default(),
        command_id: std::env::var(NEXTEST_RUN_VAR).or_else(|_| runner::secret::nonce())?,
        program: Program { workers: Some(Workers::default()), ..judge::program(setup)? },
        arguments,
        settings: Settings { original_run, vlevel, ..settings },
        shared_time: SharedTime::default(),
        solo_runs: SoloRuns::default(),
    };
    let listed_tests = selected.iter().filter_map(|trial| trial.test.as_ref().ok());
    let remembered = listed_tests.filter_map(|listed| session.remembered_failure(*listed));
    if let Some(line) = failure_memory::announcement(remembered) {
        eprintln!("note: {line}");
    }
    let mut printer =
        Printer::start(arguments, selected.iter().map(|trial| &*trial.name).collect())?;
    session.run_in_parallel(&selected, &mut printer)?;
    let has_passed = printer.finish(trials.len() - selected.len())?;
    if let Some(note) = session.reminder(&selected).filter(|_| has_passed) {
        eprintln!("{note}");
    }
    Ok(has_passed)
}

/// Returns the verbosity that `RUST_LOG` asks for, and tells the user how to see that log.
fn vlevel_from_rust_log(arguments: &Arguments) -> Option<u8> {
    let RustLog { vlevel, note } = RustLog::from_environment()?;
    note.inspect(|note| eprintln!("{note}"));
    if !arguments.nocapture && !arguments.show_output {
        eprintln!("note: to see the log of a test that passes, add `-- --nocapture`");
    }
    Some(vlevel)
}

/// The state that the tests of one command share.
struct Session<'a> {
    setup: &'a TestSetup,
    memory: Option<FailureMemory>,
    /// The failures whose tests get additional runs.
    remembered: Vec<RememberedFailure>,
    command_id: String,
    program: Program,
    arguments: &'a Arguments,
    settings: Settings,
    shared_time: SharedTime,
    solo_runs: SoloRuns,
}

impl Session<'_> {
    /// Returns the maximum number of concurrent tests. The default is high, so that tests that
    /// mostly sleep can run in parallel. Each run waits until the machine has capacity for it.
    fn max_threads(&self) -> usize {
        self.arguments.test_threads.unwrap_or_else(|| Shares::of_machine().count())
    }

    /// Returns the maximum number of concurrent runs of one test with the given `load`.
    fn max_parallel_runs(&self, load: Load) -> usize {
        // Under nextest, the processes of other tests share the machine without reserving it. That
        // load would disturb runs on the real clock.
        if load != Load::Core && std::env::var_os(NEXTEST_VAR).is_some() {
            return 1;
        }
        let shares = Shares::of_machine().count();
        (shares / load.share(shares)).min(self.max_threads())
    }

    /// Runs `trials`, and prints each outcome. Starts no further test if printing fails.
    fn run_in_parallel(&self, trials: &[&Trial<'_>], printer: &mut Printer<'_>) -> io::Result<()> {
        let threads = self.max_threads();
        let next_index = &AtomicUsize::new(0);
        thread::scope(|scope| {
            let (sender, receiver) = mpsc::channel();
            for sender in std::iter::repeat_n(sender, threads.min(trials.len())) {
                scope.spawn(move || {
                    let indices = std::iter::repeat_with(|| next_index.fetch_add(1, Relaxed));
                    indices
                        .take_while(|index| *index < trials.len())
                        .all(|index| sender.send((index, self.run_trial(trials[index]))).is_ok())
                });
            }
            receiver.into_iter().try_for_each(|(index, outcome)| printer.add(index, outcome))
        })
    }

    fn run_trial(&self, trial: &Trial<'_>) -> Outcome {
        if trial.is_ignored && !self.arguments.ignored && !self.arguments.include_ignored {
            return Outcome::Ignored("slow");
        }
        match &trial.test {
            Ok(listed) => self
                .run_test(*listed)
                .unwrap_or_else(|error| Outcome::Failed(error.to_string(), None)),
            Err(missing) => Outcome::NotImplemented(format!(
                "the package does not implement {missing}. Register your code in `submission()`"
            )),
        }
    }

    fn test_key(&self, ListedTest { suite, test }: ListedTest<'_>) -> TestKey {
        TestKey {
            id: test.id.clone(),
            course_name: test.course_name.clone(),
            clock: suite.clock(self.settings.clock),
            policy: self.settings.policy,
        }
    }

    fn remembered_failure(&self, listed: ListedTest<'_>) -> Option<&RememberedFailure> {
        let key = self.test_key(listed);
        self.remembered.iter().find(|failure| failure.test == key)
    }

    /// Returns a note about the tests among `trials` whose failures are still remembered.
    fn reminder(&self, trials: &[&Trial<'_>]) -> Option<String> {
        let failures = self.memory.as_ref().filter(|_| self.settings.seed.is_none())?.failures();
        let tests = trials.iter().filter_map(|trial| trial.test.as_ref().ok());
        let keys: Vec<_> = tests.map(|listed| self.test_key(*listed)).collect();
        let selected = failures.iter().filter(|failure| keys.contains(&failure.test));
        failure_memory::reminder(selected, self.settings.count.map(|_| COUNT_VAR))
    }

    /// Executes the runs of a test until one fails, and records the results in the memory.
    fn run_test(&self, listed: ListedTest<'_>) -> io::Result<Outcome> {
        let list = &RunList {
            first_seed: self.settings.seed.map_or_else(runner::secret::default_seed, Ok)?,
            requested_runs: self.settings.runs(),
            remembered: self.remembered_failure(listed),
        };
        let test = self.test_key(listed);
        let settings = Settings { clock: test.clock, count: Some(list.len()), ..self.settings };
        if self.is_verbose() {
            report::print_seeds(&test.id, list.get(0).seed, settings);
        }
        let Self { program, setup, .. } = self;
        let cancel = &CancelToken::new()?;
        let runner = TestRunner { program, listed, setup, live_log: false, cancel };
        let run = |number| {
            let run = list.get(number);
            let settings = settings_for_run(settings, run, setup);
            Ok((run, settings, self.run_when_machine_has_room(runner, run.seed, settings)?))
        };
        let threads = self.max_parallel_runs(Load::of(settings.clock, listed.suite.effort));
        let mut tally = RunTally::default();
        let mut failed_run = None;
        let outcome = parallel_runs::in_order(list.len(), threads, run, |runs| {
            let runs = std::iter::from_fn(|| {
                let run = tally.wants_next(list).then(|| runs.next())??;
                Some(run.inspect(|(run, settings, result)| {
                    tally.add(result);
                    failed_run = memorable_run(&test.id, *run, *settings, result);
                }))
            });
            let outcome = self.judge_runs(listed, runs);
            cancel.cancel();
            outcome
        })?;
        let results = TestResults {
            test,
            passed: tally.passed,
            failed: tally.failed,
            failed_run,
            has_repeated_seed: list.repeated_run().is_some(),
            has_random_seeds: self.settings.seed.is_none(),
        };
        if let Some(memory) = &self.memory
            && let Err(error) = memory.record(&[results], &self.command_id)
        {
            eprintln!("warning: {error}");
        }
        Ok(outcome)
    }

    fn is_verbose(&self) -> bool {
        self.arguments.nocapture || self.arguments.show_output
    }

    /// Returns the outcome of a test from the results of its `runs`. Stops at the first failure.
    fn judge_runs(
        &self,
        listed: ListedTest<'_>,
        runs: impl Iterator<Item = io::Result<(RunId, Settings, RunResult)>>,
    ) -> io::Result<Outcome> {
        let ListedTest { suite, test } = listed;
        let is_verbose = self.is_verbose();
        let id = &test.id;
        let name = listed.name();
        let mut last_figures = None;
        let mut seconds = Vec::new();
        let mut has_warned = false;
        let mut has_undetermined_run = false;
        for run in runs {
            let (run, settings, result) = run?;
            let shows_log = is_verbose && !(run.is_extra && result.passed());
            report::print_log_and_comparison(&result, &name, settings, shows_log);
            let to_failed = |reason: &str| {
                let text = report::failure_report(reason, &result, &name, run, settings);
                Outcome::Failed(text, result.failure().cloned())
            };
            match &result.ending {
                Ending::Passed => {
                    if !has_warned && let Some(warnings) = report::format_warnings(&result) {
                        eprintln!("{id}: {warnings}");
                        has_warned = true;
                    }
                    last_figures = result.record.as_ref().map(Record::figures);
                    seconds.push(result.record.as_ref().map_or(0.0, |record| record.virtual_s));
                }
                // If only a later run reaches the placeholder, the student needs the run's seed.
                Ending::Failed(failure)
                    if failure.kind == FailureKind::NotImplemented && run.number == 0 =>
                {
                    return Ok(Outcome::NotImplemented(describe_placeholder(failure)));
                }
                Ending::Failed(_) if may_be_ignored(&result) => has_undetermined_run = true,
                Ending::Failed(_) | Ending::Cancelled => {
                    let failure = result.failure().map_or("cancelled".into(), ToString::to_string);
                    let warnings = report::format_warnings(&result);
                    let warnings = warnings.map_or_default(|lines| format!("\n{lines}"));
                    return Ok(to_failed(&(failure + &warnings)));
                }
            }
        }
        if has_undetermined_run {
            return Ok(Outcome::Ignored(BUSY_MACHINE_REASON));
        }
        let suffix = if seconds.len() == 1 { "" } else { ", last run" };
        if let Some(limit) = &suite.together
            && let Err(report) = self.shared_time.add(limit, id, seconds)
        {
            return Ok(Outcome::Failed(report, None));
        }
        if let Some(figures) = last_figures.filter(|_| is_verbose) {
            eprintln!("{id}: passed{suffix}: {figures}");
        }
        Ok(Outcome::Passed)
    }

    /// Waits until the machine has capacity for a test, and then runs the test with `seed`.
    ///
    /// The tests that run in parallel may cause the load that leaves a run undetermined. As in
    /// `grader run`, such a run is repeated alone, so that the load does not hide a real failure.
    fn run_when_machine_has_room(
        &self,
        runner: TestRunner<'_>,
        seed: u64,
        settings: Settings,
    ) -> io::Result<RunResult> {
        let Settings { clock, policy, vlevel, isolation, .. } = settings;
        let listed = runner.listed;
        let run = || {
            let request = Request::new(&listed.test.id, seed, runner::secret::nonce()?);
            let request = Request {
                clock,
                policy,
                vlevel: vlevel.unwrap_or(0),
                denies_warnings: settings.warnings == WarningPolicy::Deny,
                ..request
            };
            judge::run(runner, request, isolation)
        };
        let machine = Shares::of_machine();
        let load = Load::of(clock, listed.suite.effort);
        let reservation = machine.take_for(load);
        let result = run()?;
        drop(reservation);
        if load == Load::Alone || !self.solo_runs.claim(&result, || listed.test.id.clone()) {
            return Ok(result);
        }
        let _reservation = machine.take_for(Load::Alone);
        let repeat = || run().unwrap_or_else(|_| result.clone());
        Ok(self.solo_runs.final_result(result.clone(), repeat))
    }
}

/// Returns the data to remember about a `run` of the test `id`, or `None` if the run shows no bug.
fn memorable_run(
    id: &str,
    run: RunId,
    settings: Settings,
    result: &RunResult,
) -> Option<FailedRun> {
    result.failure().filter(|failure| failure_memory::is_memorable(failure))?;
    Some(FailedRun {
        seed: run.seed,
        was_isolated: settings.isolation == Isolation::Full,
        replay: report::grader_replay_command(result, id, run, settings),
    })
}

/// Returns `settings` with the isolation for `run`.
fn settings_for_run(settings: Settings, run: RunId, setup: &TestSetup) -> Settings {
    let checks_sharing = run.checks_sharing && !setup.shares_no_state;
    let is_isolated = checks_sharing || protocol::is_ci() || judge::node_program().is_some();
    Settings { isolation: settings.isolation.for_run(is_isolated, settings.clock), ..settings }
}

/// Returns whether the test of a failed run may be reported as ignored, because the machine's load
/// has spoiled the run. That is never the case under nextest, which counts every test that exits
/// without an error as passed.
fn may_be_ignored(result: &RunResult) -> bool {
    result.clock == Clock::Real
        && result.cause == Some(Cause::Machine)
        && std::env::var_os(NEXTEST_VAR).is_none()
}

/// Describes in one line the unimplemented code at which a run has failed.
fn describe_placeholder(failure: &Failure) -> String {
    match &failure.location {
        None => failure.message.clone(),
        Some(location) => format!("{location}: {}", failure.message),
    }
}
