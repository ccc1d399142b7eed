//! Implements `grader replay`, which repeats a single run with the same seed.

mod choice;
mod code_origin;
mod comparison;
mod debug;
mod env_switches;
mod kept_files;
mod log;
mod log_filter;
mod machine_setup;
mod planning;
mod recorded_failure;
mod summary;
mod views;
mod why;
mod window;

use protocol::mark::Mark;
use protocol::{Clock, FailureKind, Isolation, Request};
use runner::{Allowance, Ending, Program, RunResult, run_once};

use crate::build::{self, Harness, go};
use crate::cli::ReplayArgs;
use crate::cli::values::Seed;
use crate::exit::{Result, Stop};
use crate::files::current_folder;
use crate::intake;
use crate::plan::environment::RunEnvironment;
use crate::plan::isolation;
use crate::plan::select::{Selection, mentions_unbuilt_lab};
use crate::plan::submission::Source;
use crate::plan::{BaseConfig, rust_log_level};
use crate::session::PlannedTest;
use crate::session::replay_line::{ReplayLine, ReplayTarget, RunOrigin};
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::terminal;
use choice::Choice;
pub(super) use code_origin::remove_foreign_paths;
use comparison::Comparison;
use debug::Debugger;
use machine_setup::prepare_machine;
use planning::{create_request, find_test, plan_with_session_limits};
use recorded_failure::RecordedFailure;
use views::TraceViews;
use why::CauseAnalysis;

/// Repeats one run, reports whether it had the same result as before, and returns the exit code.
pub(crate) fn replay_run(args: ReplayArgs, mut base: BaseConfig) -> Result<u8> {
    crate::cli::warn_of_cargo_variables();
    let short_command = short_command(&args);
    let is_source_given = args.submission.is_given();
    let Choice { args, recorded, is_remembered } =
        choice::choose_run(args, &base, |args| full_test_name(args, &base))?;
    args.scenario.iter().try_for_each(crate::lab::check_roles)?;
    base.start_date = args.date.unwrap_or_default();
    let views = TraceViews::open(&args)?;
    views.check_search(args.world.clock.unwrap_or_default())?;
    let source = find_submission(&args, &mut base)?;
    let mut run_environment = environment_for(&args, &source, &base);
    if args.world.vlevel.is_none() {
        run_environment.vlevel = rust_log_level(&source).unwrap_or(0);
    }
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
    let switches = env_switches::forwarded_variables(&harness.read_variables);
    program.args.extend(switches.iter().map(Into::into));
    let views = match &program.observer {
        Some(observer) if !observer.wants(&request) => views.without_trace()?,
        _ => views,
    };
    let live_log = !args.why && has_live_log(&views, &program, &source, &run_environment);
    let isolation =
        harness.isolation.map(|mode| planned.run_isolation(mode, harness.may_share_state));
    let allowance = Allowance { live_log, ..planned.allowance };
    let allowance = allowance.with(isolation.unwrap_or(Isolation::Full));
    let run = debug::RunSpec { program: &program, request: &request, allowance: &allowance };
    let mut result = run_and_explain(run, debugger.is_some(), &interrupt)?;
    select_failure(&mut result, args.was, recorded.as_ref());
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

    let origin = RunOrigin::new(&source, &harness, &base).with_rules(&run_environment.limits);
    let line = replay_command(&origin, &planned, &args, &run_environment, isolation, result.mark());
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
        screen.print(&summary::describe_run(&result, base.detail, screen))?;
    }
    kept_files::save_and_print(&result, &request, &base, screen)?;
    suggest_real_clock(&result);
    let comparison = Comparison {
        result: &result,
        line: &line,
        recorded: recorded.as_ref(),
        is_remembered,
        missing_passes: choice::missing_passes(&planned.id, source.path(), &base),
        previous_mark: args.was.unwrap_or_default(),
        debugger_warning: changed_by_debugger,
        is_explained,
        switches: &switches,
        source: &source,
    };
    comparison.print(screen)
}

/// Returns the conditions of the run. They do not depend on the settings file, because a replay's
/// command line contains everything that affects the run.
fn environment_for(args: &ReplayArgs, source: &Source, base: &BaseConfig) -> RunEnvironment {
    let mut environment = RunEnvironment::new(&args.world, &Settings::default());
    // A printed replay command has the option `--was`. If it has no `--isolation`, the original run
    // was isolated.
    if args.was.is_none() && isolation::is_own_code(source, &args.submission, &base.settings) {
        environment.mark_trusted();
    }
    environment
}

/// Returns the complete name of the one test that `args` specifies. Returns `None` if there is no
/// such test, or if the submission cannot be built.
fn full_test_name(args: &ReplayArgs, base: &BaseConfig) -> Option<String> {
    let source = base.find_source(&args.submission).ok()?;
    let environment = environment_for(args, &source, base);
    let harness =
        build_harness(&source, args, &environment, base, &Interrupt::listen().ok()?).ok()?;
    let (_, test) = find_test(&harness.catalogue, args.test.as_deref()?).ok()?;
    Some(format!("{}::{}", test.id, test.course_name))
}

/// Returns whether the submission's output is printed while the run executes.
fn has_live_log(
    views: &TraceViews<'_>,
    program: &Program,
    source: &Source,
    run_environment: &RunEnvironment,
) -> bool {
    // The `--log` view contains the submission's output. It lacks the extra output of `--vlevel`,
    // and may lack the output of a prebuilt harness (`--harness`). In those two cases, also print
    // the output live.
    let prints_more = run_environment.vlevel > 0 || matches!(source, Source::Harness(_));
    (prints_more && program.observer.is_none()) || !views.is_log_on_screen()
}

/// Executes `run`, and collects the explanation of its failure. If `is_debugged_next` is true, the
/// submission's output is not printed, because the run in the debugger prints the same output.
fn run_and_explain(
    run: debug::RunSpec<'_>,
    is_debugged_next: bool,
    interrupt: &Interrupt,
) -> Result<RunResult> {
    let debug::RunSpec { program, request, allowance } = run;
    let first_allowance =
        Allowance { live_log: allowance.live_log && !is_debugged_next, ..*allowance };
    let mut result = run_once(program, request, &first_allowance, interrupt.cancel());
    if result.ending == Ending::Cancelled {
        return Err(interrupt.stop());
    }
    if result.failure().is_some() {
        grader_base::cache::restart_if_programs_are_damaged();
    }
    grader_base::explanation::explain_failure(
        program,
        request,
        allowance,
        interrupt.cancel(),
        &mut result,
    );
    Ok(result)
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
        planned.allowance = grader_go::scenarios::allowance();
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
    if let Some(test) = &args.test {
        base.add_matching_own_tests(&source, test);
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

/// Returns the command line that repeats the planned run.
fn replay_command<'a>(
    origin: &'a RunOrigin,
    planned: &'a PlannedTest,
    args: &'a ReplayArgs,
    run_environment: &RunEnvironment,
    isolation: Option<Isolation>,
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
        isolation,
        limits: planned.limit_overrides,
        mark,
    }
}
