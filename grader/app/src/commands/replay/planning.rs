//! Finds the test or scenario to replay, and creates the request for its run.

use protocol::{Clock, Request, SuiteInfo, SuiteKind, TestInfo};
use reports::remarks;

use crate::build::Harness;
use crate::cli::ReplayArgs;
use crate::cli::values::Seed;
use crate::exit::{NO_TESTS, Result, SETUP, Stop};
use crate::plan::environment::RunEnvironment;
use crate::plan::select::name::Name;
use crate::plan::submission::Source;
use crate::session::PlannedTest;
use crate::suggest::hint;

/// Finds a test and its suite in `catalogue`. `name` is a complete name of the test, or any other
/// [`Name`] that matches only this test.
pub(super) fn find_test<'a>(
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
    let exact_match = tests().find(|(_, test)| {
        [&test.id, &test.course_name, &format!("{}::{}", test.id, test.course_name)]
            .contains(&&name.to_owned())
    });
    if let Some(entry) = exact_match.or(unique_prefix_match) {
        return Ok(entry);
    }
    let name_in_catalogue = Name::from_word(name, catalogue).ok_or_else(|| {
        let names = tests().flat_map(|(_, test)| [test.id.as_str(), test.course_name.as_str()]);
        let hint = hint(name, names);
        Stop::new(
            NO_TESTS,
            format!("there is no test `{name}`{hint}. Run `grader list` to see all tests"),
        )
    })?;
    let mut matches: Vec<_> =
        tests().filter(|(suite, test)| name_in_catalogue.matches(suite, test)).collect();
    if matches.iter().any(|(suite, _)| suite.implemented) {
        matches.retain(|(suite, _)| suite.implemented);
    }
    if let [entry] = matches[..] {
        return Ok(entry);
    }
    let ids: Vec<&str> = matches.iter().map(|(_, test)| test.id.as_str()).collect();
    Err(Stop::usage(format!(
        "`grader replay` runs one test, but `{name}` matches {} tests. Choose one of them: {}",
        ids.len(),
        remarks::listed(&ids).unwrap_or_default()
    )))
}

/// Like [`plan_test`], but raises the resource limits of a simulated Go test, as `grader run` does.
pub(super) fn plan_with_session_limits(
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
pub(super) fn create_request(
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
        denies_warnings: run_environment.limits.denies_warnings,
        ..Request::new(&planned.id, args.seed.map_or(0, |Seed(seed)| seed), nonce)
    })
}
