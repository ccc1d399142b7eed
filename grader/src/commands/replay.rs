//! `grader replay`.

mod account;
mod debug;
mod log;
mod recorded;
mod switches;
mod views;
mod whose_code;
mod why;
mod window;

use protocol::mark::Mark;
use protocol::{Clock, FailureKind, Request, SuiteInfo, SuiteKind, TestInfo};
use runner::{Allowance, Ending, RunResult, run_once};
use scenario::Scenario;

use crate::build::{self, Harness, go};
use crate::cli::ReplayArgs;
use crate::cli::values::Seed;
use crate::exit::{self, NO_TESTS, Result, SETUP, Stop};
use crate::files::current_folder;
use crate::intake;
use crate::lab::Labs;
use crate::plan::Base;
use crate::plan::isolation;
use crate::plan::select::{Selection, names_unbuilt_lab};
use crate::plan::submission::Source;
use crate::plan::world::World;
use crate::session::replay_line::{Origin, ReplayLine, ReplayTarget};
use crate::session::{PlannedTest, about};
use crate::settings::Settings;
use crate::signals::Interrupt;
use crate::suggest::hint;
use crate::terminal::{self, Screen};
use debug::Debugger;
use recorded::Recorded;
use views::Views;
pub(super) use whose_code::leave_out_foreign_paths;
use why::Why;

/// Runs one run again and says whether the same happened.
pub(crate) fn replay(args: ReplayArgs, mut base: Base) -> Result<u8> {
    let short_command = short_command(&args);
    let is_source_typed = args.submission.is_given();
    let (args, recorded) = with_recorded(args, &base)?;
    args.scenario.iter().try_for_each(crate::lab::check_roles)?;
    base.date = args.date.unwrap_or_default();
    let views = Views::open(&args)?;
    // What a replay depends on stands in its command line, so of the settings file only what is
    // said of building counts.
    let world = World::new(&args.world, &Settings::default());
    views.check_clock(world.clock)?;
    let source = source(&args, &mut base)?;
    let debugger = args.debug.then(|| Debugger::of(&source, &base)).transpose()?;

    if recorded.is_some() && !is_source_typed {
        whose_code::announce(&source)?;
    }
    let interrupt = Interrupt::listen()?;
    let harness = built(&source, &args, &world, &base, &interrupt)?;
    warn_of_missing_protections(&harness, world.clock);
    fix_addresses();

    let mut planned = planned(&harness, &args, &world)?;
    let mut program = harness.programs().remove(&planned.id).unwrap_or_else(|| harness.program());
    if args.scenario.is_some() && source.go().is_some() {
        program = go::player(&harness, args.scenario.as_ref())?.program();
        planned.allowance = go_labs::scenarios::allowance();
    }
    views.check_clock(planned.clock)?;
    debugger.iter().try_for_each(|_| Debugger::check(&planned, &source))?;
    let title = format!("{}, seed {}", planned.id, args.seed.unwrap_or(Seed(0)));
    let screen = views.screen();
    screen.print(&heading(&title, planned.clock, recorded.as_ref()))?;
    let request = Request { trace: views.file(), ..request(&planned, &args, &world)? };
    let switches = switches::passed_to(&source);
    program.args.extend(switches.iter().map(Into::into));
    let views = match &program.observer {
        Some(observer) if !observer.wants(&request) => views.without_trace()?,
        _ => views,
    };
    // The log has all that is printed, but not what `--vlevel` adds or an old harness prints.
    let prints_more = world.vlevel > 0 || matches!(source, Source::Harness(_));
    let live_log = (prints_more && program.observer.is_none()) || !views.tells_the_story();
    let allowance = Allowance { live_log: live_log && !args.why, ..planned.allowance };
    let allowance = allowance.with(harness.isolation.unwrap_or(protocol::Isolation::Full));
    let first = Allowance { live_log: allowance.live_log && debugger.is_none(), ..allowance };
    let mut result = run_once(&program, &request, &first, interrupt.cancel());
    if result.ending == Ending::Cancelled {
        return Err(interrupt.stop());
    }
    let run = debug::Run { program: &program, request: &request, allowance: &allowance };
    let mut changed_by_debugger = None;
    if let Some(debugger) = &debugger {
        // The ordinary run shows whether this is still the run that failed, before a person spends
        // time on it, and afterwards whether the debugger has changed it.
        screen.print(&screen.wrapped(&account::preview(&result, args.was)))?;
        base.for_debugger = true;
        let rebuilt = built(&source, &args, &world, &base, &interrupt)?;
        let debugged = debugger.run(run, &rebuilt, &interrupt)?;
        changed_by_debugger = account::changed_by_debugger(&result, &debugged);
        result = debugged;
    }
    let views = if program.observer.is_some() { views.unless_empty(&result)? } else { views };

    let is_told = views.tells_the_story();
    let origin = Origin::new(&source, &harness, &base);
    let line = line(&origin, &planned, &args, &world, result.mark());
    let with_switches = |line: String| [&switches[..], &[line]].concat().join(" ");
    views.show(&title, &result, &with_switches(line.to_string()), |trace| {
        let full = reports::replay::within(&line.to_string(), &current_folder()?);
        let command = &with_switches(short_command.unwrap_or(full));
        let budget = args.time.map(|span| span.0);
        Why { run, source: &source, command, budget, base: &base, interrupt: &interrupt, screen }
            .answer(&result, trace)
    })?;
    let is_answered = args.why && result.failure().is_some_and(|end| !end.kind.says_nothing());
    if !is_answered {
        screen.print(&account::account(&result, is_told, screen))?;
    }
    suggest_the_real_clock(&result);
    if let Some(warning) = changed_by_debugger {
        terminal::warn(&warning);
        return Ok(if recorded.is_some() { exit::NOT_REPRODUCED } else { code(&result) });
    }
    let was = args.was.unwrap_or_default();
    let is_known = is_answered && was.is_same_run(line.mark) != Some(false);
    let compare = || if is_known { Ok(()) } else { screen.print(&comparison(was, &line, screen)) };
    let Some(Recorded { report, failure }) = &recorded else {
        return compare().map(|()| code(&result));
    };
    let switches = (!switches.is_empty()).then(|| switches.join(" "));
    let switched = switches.map(|switches| format!("the report's run did not have {switches}"));
    let changed = switched.as_deref().unwrap_or(changed(&source));
    let (verdict, code) = account::compare(report, failure, &result, planned.clock, changed);
    if !is_answered || code != exit::PASSED {
        screen.print(&format!("{verdict}\n"))?;
    }
    if result.passed() {
        compare()?;
    }
    if let Some(switched) = switched.filter(|_| code == exit::NOT_REPRODUCED) {
        terminal::warn(&format!("{switched}, and that may be why"));
    }
    Ok(code)
}

/// Finds the submission. If the test is one of its author's own, that is added to `base`.
fn source(args: &ReplayArgs, base: &mut Base) -> Result<Source> {
    let source = intake::source(&args.submission, base)?;
    if args.date.is_some() && !source.has_date() {
        return Err(Stop::usage("--date is only for labs in Go"));
    }
    base.hint_at_course();
    if let Some(test) = &args.test {
        base.add_own_test(&source, test);
    }
    Ok(source)
}

/// Builds the submission for the run that `args` names.
fn built(
    source: &Source,
    args: &ReplayArgs,
    world: &World,
    base: &Base,
    interrupt: &Interrupt,
) -> Result<Harness> {
    let test = args.test.as_deref().unwrap_or_default();
    let wanted = |all: &protocol::Catalogue| -> Vec<String> {
        if args.scenario.is_some() {
            return go::exploring(all);
        }
        find(all, test).into_iter().map(|(suite, _)| suite.id.clone()).collect()
    };
    isolation::check(world.isolation, source)?;
    let needs = build::Needs { suites: &wanted, isolation: world.isolation };
    if args.scenario.is_none() {
        build::check_names(source, base, interrupt, |all| find(all, test).map(drop))?;
    }
    let has_test = |all: &protocol::Catalogue| {
        args.scenario.is_some() || !wanted(all).is_empty() || !names_unbuilt_lab(test, all)
    };
    build::harness_with(source, needs, &Selection::of(test), base, interrupt, has_test)
        .map(Harness::checking_determinism)
}

/// Says what the run of `line` shows of the one that `was` marks, and how to be sure of a pass.
fn comparison(was: Mark, line: &ReplayLine<'_>, screen: Screen) -> String {
    let Some(compared) = was.compare(line.mark, line.clock) else { return String::new() };
    let lab = match line.what {
        ReplayTarget::Scenario(Scenario { contract: Some(kind), .. }) => {
            Labs::explorable().find(|lab| lab.contracts.contains(kind)).map(|lab| lab.name)
        }
        _ => None,
    };
    let search = compared.runs.map(|runs| format!("  {}\n", line.search(runs, lab)));
    screen.wrapped(&compared.text) + &search.unwrap_or_default()
}

/// The command that finds this run again in the latest session, if no flag says more than that.
fn short_command(args: &ReplayArgs) -> Option<String> {
    let is_neutral = |flag: &str| matches!(flag, "--why" | "--for" | "--html" | "--failure");
    let mut typed = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
    let is_bare = typed.all(|word| !word.starts_with('-') || is_neutral(&word));
    let failure = args.failure.map(|number| format!(" --failure {}", number.get()));
    (is_bare && args.report.is_none())
        .then(|| format!("grader replay{}", failure.unwrap_or_default()))
}

/// Without a seed, the run is a failure in a report: returns its flags, and what the report says.
fn with_recorded(args: ReplayArgs, base: &Base) -> Result<(ReplayArgs, Option<Recorded>)> {
    match args.seed {
        Some(_) => Ok((args, None)),
        None => recorded::find(&args, base).map(|(args, recorded)| (args, Some(recorded))),
    }
}

/// The line that says which run is made.
fn heading(title: &str, clock: Clock, recorded: Option<&Recorded>) -> String {
    let from = recorded.map_or_else(String::new, |recorded| format!(", from {}", recorded.report));
    format!("{title}, {} clock{from}\n", clock.name())
}

/// Says how to get a verdict on what the simulated clock cannot judge.
fn suggest_the_real_clock(result: &RunResult) {
    if result.failure().is_some_and(|failure| failure.kind == FailureKind::NeedsRealClock) {
        terminal::warn("there is a verdict with --clock real");
    }
}

/// Why a run with the same seed may be another one.
fn changed(source: &Source) -> &'static str {
    if source.has_contracts() {
        "the submission or the toolkit has changed"
    } else {
        "Go, the toolkit or the submission has changed, or the run depends on the machine"
    }
}

/// The command that repeats this run.
fn line<'a>(
    origin: &'a Origin,
    planned: &'a PlannedTest,
    args: &'a ReplayArgs,
    world: &World,
    mark: Mark,
) -> ReplayLine<'a> {
    let what =
        args.scenario.as_ref().map_or(ReplayTarget::Test(&planned.id), ReplayTarget::Scenario);
    ReplayLine {
        origin,
        what,
        seed: args.seed.map_or(0, |Seed(seed)| seed),
        clock: planned.clock,
        policy: world.policy,
        isolation: origin.explored.map(|isolation| planned.hosting(isolation, true)),
        limits: planned.overrides,
        mark,
    }
}

/// Gives the run the addresses that every run has, where the machine allows that.
fn fix_addresses() {
    if let Err(why) = runner::addresses::fix() {
        terminal::warn(&format!("{why}; a run may differ where a hash depends on addresses"));
    }
}

/// Says which protections the machine lacks. Where they are switched off, somebody wants that.
fn warn_of_missing_protections(harness: &Harness, clock: Clock) {
    let sandbox = about::confinement(harness, clock);
    let missing: Vec<&str> = sandbox.missing().map(|missing| missing.name.as_str()).collect();
    if harness.sandbox.mode() != confine::Mode::Off && !missing.is_empty() {
        let missing = missing.join(", no ");
        terminal::warn(&format!("the run is confined only in part: no {missing}"));
    }
}

/// The test with this id, or with this name in its course.
fn find<'a>(
    catalogue: &'a protocol::Catalogue,
    name: &str,
) -> Result<(&'a SuiteInfo, &'a TestInfo)> {
    let tests = || {
        let suites = catalogue.suites.iter();
        suites.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)))
    };
    // A test in Go is `3a/x` in its lab's folder, and `raft1-3a/x` in that of the whole course.
    let is_within =
        |long: &str, short: &str| long.split_once('-').is_some_and(|(_, rest)| rest == short);
    let alike = tests().filter(|(suite, test)| {
        suite.needs.is_none()
            && name.contains('/')
            && (is_within(&test.id, name) || is_within(name, &test.id))
    });
    let only_alike = <[_; 1]>::try_from(alike.collect::<Vec<_>>()).ok().map(|[only]| only);
    let exact = tests().find(|(_, test)| test.id == name || test.course_name == name);
    exact.or(only_alike).ok_or_else(|| {
        let names = tests().flat_map(|(_, test)| [test.id.as_str(), test.course_name.as_str()]);
        let hint = hint(name, names);
        Stop::new(NO_TESTS, format!("no test `{name}`{hint}; `grader list` shows all tests"))
    })
}

/// The scenario or the test that is wanted, with the limits in force.
fn planned(harness: &Harness, args: &ReplayArgs, world: &World) -> Result<PlannedTest> {
    if let Some(scenario) = &args.scenario {
        return Ok(PlannedTest::of_scenario(scenario, world));
    }
    let (suite, test) = find(&harness.catalogue, args.test.as_deref().unwrap_or_default())?;
    if suite.kind != SuiteKind::Runs {
        let id = &test.id;
        return Err(Stop::usage(format!(
            "{id} is not a single run; use `grader run --suite {}`",
            suite.id
        )));
    }
    let one = SuiteInfo { tests: vec![test.clone()], implemented: true, ..suite.clone() };
    Ok(PlannedTest::of_suites(&[world.limits.in_force(one)], world).remove(0))
}

/// The request to the harness.
fn request(planned: &PlannedTest, args: &ReplayArgs, world: &World) -> Result<Request> {
    let nonce = runner::secret::nonce()
        .map_err(|error| Stop::new(SETUP, format!("cannot draw a nonce: {error}")))?;
    Ok(Request {
        clock: planned.clock,
        policy: world.policy,
        vlevel: world.vlevel,
        scenario: args.scenario.as_ref().map(ToString::to_string),
        limits: planned.overrides,
        ..Request::new(&planned.id, args.seed.map_or(0, |Seed(seed)| seed), nonce)
    })
}

/// The exit code of a replay without an expected result.
fn code(result: &RunResult) -> u8 {
    match result.failure() {
        None => exit::PASSED,
        Some(failure) if failure.kind.says_nothing() => exit::UNDETERMINED,
        Some(_) => exit::TESTS_FAILED,
    }
}
