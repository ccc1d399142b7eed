//! Implements `grader replay`, which repeats a single run with the same seed.

mod code_origin;
mod debug;
mod env_switches;
mod kept_files;
mod log;
mod log_filter;
mod recorded_failure;
mod summary;
mod views;
mod why;
mod window;

use protocol::mark::Mark;
use protocol::{Clock, FailureKind, Request, SuiteInfo, SuiteKind, TestInfo};
use runner::{Allowance, Ending, Program, RunResult, run_once};
use scenario::Scenario;

use crate::build::{self, Harness, go};
use crate::cli::ReplayArgs;
use crate::cli::values::Seed;
use crate::exit::{self, NO_TESTS, Result, SETUP, Stop};
use crate::files::current_folder;
use crate::intake;
use crate::lab::Labs;
use crate::plan::BaseConfig;
use crate::plan::environment::RunEnvironment;
use crate::plan::isolation;
use crate::plan::select::{Selection, mentions_unbuilt_lab};
use crate::plan::submission::Source;
use crate::session::replay_line::{ReplayLine, ReplayTarget, RunOrigin};
use crate::session::{PlannedTest, metadata};
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::suggest::hint;
use crate::terminal::{self, Screen};
pub(super) use code_origin::remove_foreign_paths;
use debug::Debugger;
use recorded_failure::RecordedFailure;
use views::TraceViews;
use why::CauseAnalysis;

/// Repeats one run, reports whether it had the same result as before, and returns the exit code.
pub(crate) fn replay_run(args: ReplayArgs, mut base: BaseConfig) -> Result<u8> {
    let short_command = short_command(&args);
    let is_source_given = args.submission.is_given();
    let (args, recorded) = resolve_args(args, &base)?;
    args.scenario.iter().try_for_each(crate::lab::check_roles)?;
    base.start_date = args.date.unwrap_or_default();
    let views = TraceViews::open(&args)?;
    // Use the default settings for the simulation, because a replay's command line contains
    // everything that affects the run. Other parts of the settings file, such as the build options,
    // still apply.
    let run_environment = RunEnvironment::new(&args.world, &Settings::default());
    views.check_search(run_environment.clock)?;
    let source = find_submission(&args, &mut base)?;
    let debugger = args.debug.then(|| Debugger::for_submission(&source, &base)).transpose()?;

    if recorded.is_some() && !is_source_given {
        code_origin::print_source_folder(&source)?;
    }
    let interrupt = Interrupt::listen()?;
    let harness = build_harness(&source, &args, &run_environment, &base, &interrupt)?;
    prepare_machine(&harness, run_environment.clock);

    let mut planned = plan_with_session_limits(&harness, &args, &run_environment, &source)?;
    let mut program = select_program(&harness, &args, &source, &mut planned)?;
    views.check_clock(&planned, &program)?;
    debugger.iter().try_for_each(|_| Debugger::check_debuggable(&planned, &source))?;
    let title = format!("{}, seed {}", planned.id, args.seed.unwrap_or(Seed(0)));
    let screen = views.screen();
    screen.print(&format_heading(&title, planned.clock, recorded.as_ref()))?;
    let request =
        Request { trace: views.trace_path(), ..create_request(&planned, &args, &run_environment)? };
    let switches = env_switches::forwarded_variables(&source);
    program.args.extend(switches.iter().map(Into::into));
    let views = match &program.observer {
        Some(observer) if !observer.wants(&request) => views.without_trace()?,
        _ => views,
    };
    // The `--log` view contains the submission's output. It lacks the extra output of `--vlevel`,
    // and may lack the output of a prebuilt harness (`--harness`). In those two cases, also print
    // the output live.
    let prints_more = run_environment.vlevel > 0 || matches!(source, Source::Harness(_));
    let live_log = (prints_more && program.observer.is_none()) || !views.is_log_on_screen();
    let allowance = Allowance { live_log: live_log && !args.why, ..planned.allowance };
    let allowance = allowance.with(harness.isolation.unwrap_or(protocol::Isolation::Full));
    let first_allowance =
        Allowance { live_log: allowance.live_log && debugger.is_none(), ..allowance };
    let mut result = run_once(&program, &request, &first_allowance, interrupt.cancel());
    if result.ending == Ending::Cancelled {
        return Err(interrupt.stop());
    }
    runner::explain_failure(&program, &request, &allowance, interrupt.cancel(), &mut result);
    select_failure(&mut result, args.was, recorded.as_ref());
    let run = debug::RunSpec { program: &program, request: &request, allowance: &allowance };
    let mut changed_by_debugger = None;
    if let Some(debugger) = &debugger {
        // First show the result of the run without a debugger. The user then knows whether the run
        // still fails before spending time on debugging. This result is later compared with the
        // debugged run, to detect whether the debugger changed the run.
        screen.print(&screen.wrapped(&summary::preview_outcome(&result, args.was)))?;
        base.for_debugger = true;
        let rebuilt = build_harness(&source, &args, &run_environment, &base, &interrupt)?;
        let debugged = debugger.run(run, &rebuilt, &interrupt)?;
        changed_by_debugger = summary::debugger_divergence_warning(&result, &debugged);
        result = debugged;
    }
    let views =
        if program.observer.is_some() { views.disable_if_trace_empty(&result)? } else { views };

    let is_log_shown = views.is_log_on_screen();
    let origin = RunOrigin::new(&source, &harness, &base);
    let line = replay_command(&origin, &planned, &args, &run_environment, result.mark());
    let with_switches = |line: String| [&switches[..], &[line]].concat().join(" ");
    views.show(&title, &result, &with_switches(line.to_string()), |trace| {
        let full = reports::replay::within(&line.to_string(), &current_folder()?);
        let command = &with_switches(short_command.unwrap_or(full));
        let budget = args.time.map(|span| span.0);
        let source = &source;
        CauseAnalysis { run, source, command, budget, base: &base, interrupt: &interrupt, screen }
            .analyze(&result, trace)
    })?;
    let is_explained =
        args.why && result.failure().is_some_and(|failure| !failure.kind.says_nothing());
    if !is_explained {
        screen.print(&summary::describe_run(&result, is_log_shown, screen))?;
    }
    kept_files::save_and_print(&result, &request, &base, screen)?;
    suggest_real_clock(&result);
    if let Some(warning) = changed_by_debugger {
        terminal::warn(&warning);
        return Ok(if recorded.is_some() { exit::NOT_REPRODUCED } else { exit_code(&result) });
    }
    let previous_mark = args.was.unwrap_or_default();
    let skips_comparison = is_explained && previous_mark.is_same_run(line.mark) != Some(false);
    let print_line = || screen.print(&format_comparison(previous_mark, &line, screen));
    let print_comparison = || if skips_comparison { Ok(()) } else { print_line() };
    let Some(recorded) = &recorded else {
        return print_comparison().map(|()| exit_code(&result));
    };
    let env_note = describe_added_switches(&switches);
    let change_reason = env_note.as_deref().unwrap_or(possible_change_reason(&source));
    let (verdict, code) =
        summary::compare_with_report(recorded, &result, planned.clock, change_reason);
    if !is_explained || code != exit::PASSED {
        screen.print(&format!("{verdict}\n"))?;
    }
    if result.passed() {
        print_comparison()?;
    }
    if let Some(env_note) = env_note.filter(|_| code == exit::NOT_REPRODUCED) {
        terminal::warn(&format!("{env_note}. This may be why the failure was not reproduced"));
    }
    Ok(code)
}

/// Returns a note about the environment variables that only this replay has, if there are any.
fn describe_added_switches(switches: &[String]) -> Option<String> {
    let names = switches.join(" ");
    (!switches.is_empty())
        .then(|| format!("the original run did not have `{names}` in its environment"))
}

/// Chooses which failure `result` reports, if the run had two failures. A Go test continues after a
/// safety violation, and may then end with another failure. `result` reports the violation, unless
/// the user is replaying the final failure.
///
/// `recorded` is the failure to replay, if it comes from a report. Otherwise `mark`, the value of
/// `--was`, identifies that failure.
fn select_failure(result: &mut RunResult, mark: Option<Mark>, recorded: Option<&RecordedFailure>) {
    let Some(final_failure) = result.final_failure() else { return };
    let is_wanted = match recorded {
        Some(recorded) => recorded.failure.property.is_none(),
        None => mark.is_some_and(|mark| mark.identifies(final_failure)),
    };
    if is_wanted {
        result.report_final_failure();
    }
}

/// Returns the program that runs the `planned` test. For a lab in Go, a separate program plays a
/// scenario. In that case, `planned` gets the resource limits of that program.
fn select_program(
    harness: &Harness,
    args: &ReplayArgs,
    source: &Source,
    planned: &mut PlannedTest,
) -> Result<Program> {
    if args.scenario.is_some() && source.go_package().is_some() {
        planned.allowance = go_labs::scenarios::allowance();
        return Ok(go::scenario_player(harness, args.scenario.as_ref())?.program());
    }
    Ok(harness.programs().remove(&planned.id).unwrap_or_else(|| harness.program()))
}

/// Finds the submission to replay. If the submission's own settings file defines the requested
/// test, adds that test to `base`.
fn find_submission(args: &ReplayArgs, base: &mut BaseConfig) -> Result<Source> {
    let source = intake::resolve_source(&args.submission, base)?;
    if args.date.is_some() && !source.has_date() {
        return Err(Stop::usage("`--date` works only for labs in Go. Remove `--date`"));
    }
    base.hint_at_course();
    if let Some(test) = &args.test {
        base.add_own_test(&source, test);
    }
    Ok(source)
}

/// Builds the submission and its harness for the test or scenario that `args` specifies.
fn build_harness(
    source: &Source,
    args: &ReplayArgs,
    run_environment: &RunEnvironment,
    base: &BaseConfig,
    interrupt: &Interrupt,
) -> Result<Harness> {
    let test = args.test.as_deref().unwrap_or_default();
    let needed_suites = |catalogue: &protocol::Catalogue| -> Vec<String> {
        if args.scenario.is_some() {
            return go::exploration_suite_ids(catalogue);
        }
        find_test(catalogue, test).into_iter().map(|(suite, _)| suite.id.clone()).collect()
    };
    isolation::validate(run_environment.isolation, source)?;
    let needs = build::Needs { suites: &needed_suites, isolation: run_environment.isolation };
    if args.scenario.is_none() {
        build::check_names(source, base, interrupt, |catalogue| {
            find_test(catalogue, test).map(drop)
        })?;
    }
    let has_test = |catalogue: &protocol::Catalogue| {
        args.scenario.is_some()
            || !needed_suites(catalogue).is_empty()
            || !mentions_unbuilt_lab(test, catalogue)
    };
    build::minimal_harness(source, needs, &Selection::from_name(test), base, interrupt, has_test)
        .map(Harness::checking_determinism)
}

/// Describes how the replayed run differs from the earlier run that `previous_mark` identifies. If
/// one passing run does not prove a fix, adds a command that tries more seeds.
fn format_comparison(previous_mark: Mark, line: &ReplayLine<'_>, screen: Screen) -> String {
    let Some(comparison) = previous_mark.compare(line.mark, line.clock) else {
        return String::new();
    };
    let lab = match line.target {
        ReplayTarget::Scenario(Scenario { contract: Some(kind), .. }) => {
            Labs::explorable().find(|lab| lab.contracts.contains(kind)).map(|lab| lab.name)
        }
        _ => None,
    };
    let search = comparison.runs.map(|runs| format!("  {}\n", line.search_command(runs, lab)));
    screen.wrapped(&comparison.text) + &search.unwrap_or_default()
}

/// Returns a short `grader replay` command that selects the same failure from the session history.
/// Returns `None` if the user specified a report, or a flag other than `--why`, `--for`, `--html`
/// and `--failure`.
fn short_command(args: &ReplayArgs) -> Option<String> {
    let is_neutral = |flag: &str| matches!(flag, "--why" | "--for" | "--html" | "--failure");
    let mut words = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
    let has_only_neutral_flags = words.all(|word| !word.starts_with('-') || is_neutral(&word));
    let failure = args.failure.map(|number| format!(" --failure {}", number.get()));
    (has_only_neutral_flags && args.report.is_none())
        .then(|| format!("grader replay{}", failure.unwrap_or_default()))
}

/// Returns `args` unchanged if it has a seed. Otherwise, looks up a failure in a report, and
/// returns the arguments that replay this failure together with the failure.
fn resolve_args(
    args: ReplayArgs,
    base: &BaseConfig,
) -> Result<(ReplayArgs, Option<RecordedFailure>)> {
    match args.seed {
        Some(_) => Ok((args, None)),
        None => recorded_failure::find_failure(&args, base)
            .map(|(args, recorded)| (args, Some(recorded))),
    }
}

/// Returns the line that is printed before the replay. It shows the test, the seed, the clock and,
/// if applicable, the report.
fn format_heading(title: &str, clock: Clock, recorded: Option<&RecordedFailure>) -> String {
    let from =
        recorded.map_or_else(String::new, |recorded| format!(", from {}", recorded.report_name));
    format!("{title}, {} clock{from}\n", clock.name())
}

/// Suggests `--clock real` if the run cannot get a verdict on the simulated clock.
fn suggest_real_clock(result: &RunResult) {
    if result.failure().is_some_and(|failure| failure.kind == FailureKind::NeedsRealClock) {
        terminal::warn(
            "this run cannot pass or fail on the simulated clock. To get a result, repeat the \
             command with `--clock real`",
        );
    }
}

/// Returns the possible reasons why a replay with the same seed has a different trace hash.
fn possible_change_reason(source: &Source) -> &'static str {
    if source.has_contracts() {
        "the submission or the toolkit has changed since the original run"
    } else {
        "the Go version, the toolkit or the submission has changed since the original run, or the \
         run depends on the machine"
    }
}

/// Returns the command line that repeats the planned run.
fn replay_command<'a>(
    origin: &'a RunOrigin,
    planned: &'a PlannedTest,
    args: &'a ReplayArgs,
    run_environment: &RunEnvironment,
    mark: Mark,
) -> ReplayLine<'a> {
    let target =
        args.scenario.as_ref().map_or(ReplayTarget::Test(&planned.id), ReplayTarget::Scenario);
    ReplayLine {
        origin,
        target,
        seed: args.seed.map_or(0, |Seed(seed)| seed),
        clock: planned.clock,
        policy: run_environment.policy,
        isolation: origin
            .exploration_isolation
            .map(|isolation| planned.run_isolation(isolation, true)),
        limits: planned.limit_overrides,
        mark,
    }
}

/// Disables address randomization for the run. Warns about each sandbox protection that this
/// machine does not support.
fn prepare_machine(harness: &Harness, clock: Clock) {
    warn_of_missing_protections(harness, clock);
    fix_addresses();
}

/// Disables address randomization, so that every run has the same memory addresses. Prints a
/// warning if the machine does not allow this.
fn fix_addresses() {
    if let Err(reason) = runner::addresses::fix() {
        terminal::warn(&format!(
            "{reason}. Runs with the same seed may differ if a hash value depends on memory \
             addresses"
        ));
    }
}

/// Warns about the sandbox protections that are unavailable on this machine. There is no warning if
/// the user has turned the sandbox off.
fn warn_of_missing_protections(harness: &Harness, clock: Clock) {
    let sandbox = metadata::harness_sandbox_info(harness, clock);
    let missing: Vec<&str> = sandbox.missing().map(|missing| missing.name.as_str()).collect();
    if harness.sandbox.mode() != confine::Mode::Off && !missing.is_empty() {
        let missing = missing.join(", ");
        terminal::warn(&format!(
            "this run is only partly sandboxed. These protections are missing: {missing}. Run \
             `grader doctor` to check the sandbox"
        ));
    }
}

/// Finds a test and its suite in `catalogue`. `name` is the test's ID or the name that the test has
/// in its original course.
fn find_test<'a>(
    catalogue: &'a protocol::Catalogue,
    name: &str,
) -> Result<(&'a SuiteInfo, &'a TestInfo)> {
    let tests = || {
        let suites = catalogue.suites.iter();
        suites.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
    };
    // Also accept an ID that differs only by the lab prefix. A Go test has the ID `3a/x` in its
    // lab's folder, but `raft1-3a/x` in the folder of the whole course.
    let is_prefixed_form =
        |long: &str, short: &str| long.split_once('-').is_some_and(|(_, rest)| rest == short);
    let prefix_matches = tests().filter(|(suite, test)| {
        suite.needs.is_none()
            && name.contains('/')
            && (is_prefixed_form(&test.id, name) || is_prefixed_form(name, &test.id))
    });
    let unique_prefix_match =
        <[_; 1]>::try_from(prefix_matches.collect::<Vec<_>>()).ok().map(|[entry]| entry);
    let exact_match = tests().find(|(_, test)| test.id == name || test.course_name == name);
    exact_match.or(unique_prefix_match).ok_or_else(|| {
        let names = tests().flat_map(|(_, test)| [test.id.as_str(), test.course_name.as_str()]);
        let hint = hint(name, names);
        Stop::new(
            NO_TESTS,
            format!("there is no test `{name}`{hint}. Run `grader list` to see all tests"),
        )
    })
}

/// Like [`plan_test`], but raises the resource limits of a simulated Go test, as `grader run` does.
fn plan_with_session_limits(
    harness: &Harness,
    args: &ReplayArgs,
    environment: &RunEnvironment,
    source: &Source,
) -> Result<PlannedTest> {
    let mut planned = plan_test(harness, args, environment)?;
    if !source.has_contracts() && planned.clock == Clock::Sim {
        planned.allow_go_attempts(&plan_test(harness, args, &environment.with_clock(Clock::Real))?);
    }
    Ok(planned)
}

/// Returns the `PlannedTest` for the scenario or test that `args` specifies, with the limits that
/// apply to it.
fn plan_test(
    harness: &Harness,
    args: &ReplayArgs,
    run_environment: &RunEnvironment,
) -> Result<PlannedTest> {
    if let Some(scenario) = &args.scenario {
        return Ok(PlannedTest::from_scenario(scenario, run_environment));
    }
    let (suite, test) = find_test(&harness.catalogue, args.test.as_deref().unwrap_or_default())?;
    if suite.kind != SuiteKind::Runs {
        let id = &test.id;
        return Err(Stop::usage(format!(
            "`grader replay` repeats a single run, but `{id}` is not a test with a single run. Use \
             `grader run --suite {}` instead",
            suite.id
        )));
    }
    let single_test_suite =
        SuiteInfo { tests: vec![test.clone()], implemented: true, ..suite.clone() };
    Ok(PlannedTest::from_suites(
        &[run_environment.limits.apply_to_suite(single_test_suite)],
        run_environment,
    )
    .remove(0))
}

/// Creates the request that tells the harness to run the `planned` test.
fn create_request(
    planned: &PlannedTest,
    args: &ReplayArgs,
    run_environment: &RunEnvironment,
) -> Result<Request> {
    let nonce = runner::secret::nonce().map_err(|error| {
        Stop::new(SETUP, format!("cannot generate a random token (nonce) for the run: {error}"))
    })?;
    Ok(Request {
        clock: planned.clock,
        policy: run_environment.policy,
        vlevel: run_environment.vlevel,
        scenario: args.scenario.as_ref().map(ToString::to_string),
        limits: planned.limit_overrides,
        ..Request::new(&planned.id, args.seed.map_or(0, |Seed(seed)| seed), nonce)
    })
}

/// Returns the exit code for a replay that is not compared with a recorded failure.
fn exit_code(result: &RunResult) -> u8 {
    match result.failure() {
        None => exit::PASSED,
        Some(failure) if failure.kind.says_nothing() => exit::UNDETERMINED,
        Some(_) => exit::TESTS_FAILED,
    }
}
