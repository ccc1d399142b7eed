//! Implements `--rerun-failed`, which selects the tests that did not pass in the latest session.

use std::collections::BTreeSet;
use std::num::NonZeroU64;

use protocol::{Isolation, Limits};
use reports::TestVerdict;
use reports::model::TestReport;
use reports::units::{count, plural};
use runner::failure_memory::RememberedFailure;

use super::memory::{MemoryPlan, is_newer_than, parse_replay};
use super::submission::Source;
use super::{BaseConfig, TestPlan};
use crate::cli::TestArgs;
use crate::cli::values::{Count, Seed};
use crate::exit::{Result, Stop};
use crate::terminal;

/// Returns a plan for the tests that did not pass in the latest session of `source`, or that have
/// failed under `cargo test` since. The plan repeats the same runs, unless the flags specify a
/// different count or seed. If there are no such tests, returns a plan for the tests with
/// remembered failures, or else for all tests.
///
/// # Errors
/// Fails if the history has no session of this submission, or if the session's report cannot be
/// read.
pub(super) fn plan_rerun(
    mut args: TestArgs,
    source: &Source,
    base: &BaseConfig,
    memory: Option<&MemoryPlan>,
) -> Result<TestPlan> {
    let remembered = memory.map_or(&[][..], MemoryPlan::failures);
    let store = base.history()?;
    let path = base.reported_path(source);
    let latest = store.entries().into_iter().find(|entry| entry.path.as_deref() == path);
    let Some(latest) = latest else {
        if !remembered.is_empty() {
            return plan_remembered(args, remembered, base);
        }
        let (path, store) = (source.path().display(), store.folder().display());
        return Err(Stop::usage(format!(
            "cannot rerun the failed tests, because the history folder `{store}` contains no \
             earlier session for `{path}`. Run the tests once without `--rerun-failed`"
        )));
    };
    let report = store.read_report(&latest)?;
    if report.omits_hidden_tests {
        return Err(Stop::usage(
            "cannot rerun the failed tests, because the latest session ran in a CI job, and its \
             hidden tests were not stored. Run the command again without `--rerun-failed`",
        ));
    }
    let not_passed = || report.tests().filter(|test| test.verdict != TestVerdict::Pass);
    let newer_failures = remembered.iter().filter(|failure| is_newer_than(failure, &report));
    let ids =
        not_passed().map(|test| &test.id).chain(newer_failures.map(|failure| &failure.test.id));
    let rerun_ids: BTreeSet<String> = ids.cloned().collect();
    if rerun_ids.is_empty() {
        if !remembered.is_empty() {
            return plan_remembered(args, remembered, base);
        }
        terminal::warn(&format!(
            "no test failed in the latest session (`{}`), so `--rerun-failed` is ignored",
            latest.id
        ));
        return TestPlan::new(args, &base.settings);
    }
    let tests_without_failure =
        || not_passed().filter(|test| test.verdict == TestVerdict::Undetermined);
    let not_run = tests_without_failure().filter(|test| test.runs + test.errors == 0).count();
    let undetermined = tests_without_failure().count() - not_run;
    let others = [(not_run, "did not run"), (undetermined, "had the verdict `undetermined`")];
    let others = others.iter().filter(|(tests, _)| *tests > 0);
    let others: Vec<_> =
        others.map(|(tests, text)| format!("{} {text}", count(*tests as u64))).collect();
    if !others.is_empty() {
        let failed = plural((rerun_ids.len() - not_run - undetermined) as u64, "test");
        terminal::tell(&format!(
            "in the latest session, {failed} failed and {}. All of these tests will run now\n",
            others.join(" and ")
        ));
    }
    args.batch.seed = args.batch.seed.or(Some(Seed(report.seed.0)));
    args.world.clock = args.world.clock.or(Some(report.clock));
    args.world.policy = args.world.policy.or(report.policy);
    let denied_warnings = report.tests().any(TestReport::has_denied_warning);
    args.world.deny_warnings = args.world.deny_warnings.or(denied_warnings.then_some(true));
    let isolation = report.sandbox.as_ref().and_then(|sandbox| sandbox.isolation);
    // Reuse the earlier session's `--isolation` value only if it was `full`. The value `none` is
    // not reused, because this session may award points. With one run of each test, `auto` can also
    // result in `full`, which must not slow down a session with more runs.
    let adds_runs = args.count.is_some_and(|count| count.get() > 1)
        && report.tests().all(|test| test.planned <= 1);
    let inherited = isolation.filter(|mode| *mode == Isolation::Full && !adds_runs);
    args.world.isolation.isolation = args.world.isolation.isolation.or(inherited);
    let planned = report.tests().map(|test| test.planned).max().and_then(NonZeroU64::new);
    args.count = args.count.or(planned.map(Count));
    let mut plan = TestPlan::new(args, &base.settings)?;
    for test in report.tests().filter(|test| rerun_ids.contains(&test.id)) {
        plan.environment
            .limits
            .set_earlier_limits(&test.id, earlier_limits(test).unwrap_or_default());
    }
    plan.selection.only_ids = Some(rerun_ids);
    Ok(plan)
}

/// Returns the usual plan, restricted to the tests of the `remembered` failures.
fn plan_remembered(
    args: TestArgs,
    remembered: &[RememberedFailure],
    base: &BaseConfig,
) -> Result<TestPlan> {
    let mut plan = TestPlan::new(args, &base.settings)?;
    let ids = remembered.iter().map(|failure| failure.test.id.clone());
    plan.selection.only_ids = Some(ids.collect());
    Ok(plan)
}

/// Returns the limits that overrode the defaults of `test` in the earlier session. They are parsed
/// from the replay command of the test's first failure.
fn earlier_limits(test: &TestReport) -> Option<Limits> {
    Some(parse_replay(&test.failures.first()?.replay)?.world.limits.0)
}
