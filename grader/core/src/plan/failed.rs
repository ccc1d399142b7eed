//! `--rerun-failed`: the tests that did not pass last time.

use std::collections::BTreeSet;
use std::num::NonZeroU64;

use protocol::{Isolation, Limits};
use reports::model::TestReport;
use reports::units::{count, plural};
use reports::{TestVerdict, replay};

use super::submission::Source;
use super::{Base, TestPlan};
use crate::cli::values::{Count, Seed};
use crate::cli::{self, Command, TestArgs};
use crate::exit::{Result, Stop};
use crate::terminal;

/// The plan of `args`, for the tests that did not pass in the latest session of `source`. Their
/// runs are the same ones again, unless the flags say another number or another seed.
///
/// # Errors
/// When no session of the submission is kept, or its report cannot be read.
pub(super) fn select(mut args: TestArgs, source: &Source, base: &Base) -> Result<TestPlan> {
    let store = base.history()?;
    let reference = base.toolkit().ok().and_then(|toolkit| toolkit.reference());
    let path = Some(source.path()).filter(|path| reference.as_deref() != Some(*path));
    let latest = store.entries().into_iter().find(|entry| entry.path.as_deref() == path);
    let Some(latest) = latest else {
        let (path, store) = (source.path().display(), store.folder().display());
        return Err(Stop::usage(format!(
            "no session of {path} is kept in {store}; run its tests once without --rerun-failed"
        )));
    };
    let report = store.report(&latest)?;
    let passed = [TestVerdict::Pass, TestVerdict::NotImplemented];
    let meant = || report.tests().filter(|test| !passed.contains(&test.verdict));
    let only: BTreeSet<String> = meant().map(|test| test.id.clone()).collect();
    if only.is_empty() {
        terminal::warn(&format!("no test failed in session {}, so all are run", latest.id));
        return TestPlan::new(args, &base.settings);
    }
    let open = meant().filter(|test| test.failed == 0).count() as u64;
    if open > 0 {
        let (failed, open) = (plural(only.len() as u64 - open, "test"), count(open));
        terminal::tell(&format!("{failed} failed, and {open} were undetermined: all are run\n"));
    }
    args.batch.seed = args.batch.seed.or(Some(Seed(report.seed.0)));
    args.world.clock = args.world.clock.or(Some(report.clock));
    args.world.policy = args.world.policy.or(report.policy);
    let isolation = report.sandbox.as_ref().and_then(|sandbox| sandbox.isolation);
    // `none` is not taken over: this call may give points.
    let isolated =
        isolation.filter(|it| *it == Isolation::Full && report.tests().any(|it| it.planned > 1));
    args.world.isolation.isolation = args.world.isolation.isolation.or(isolated);
    let planned = report.tests().map(|test| test.planned).max().and_then(NonZeroU64::new);
    args.count = args.count.or(planned.map(Count));
    let mut plan = TestPlan::new(args, &base.settings)?;
    for test in report.tests().filter(|test| only.contains(&test.id)) {
        plan.world.limits.limit_again(&test.id, limits(test).unwrap_or_default());
    }
    plan.selection.only = Some(only);
    Ok(plan)
}

/// The limits that stood in place of the test's own: the line that repeats a failure has them.
fn limits(test: &TestReport) -> Option<Limits> {
    let words = replay::words(&test.failures.first()?.replay)?;
    match cli::parse(words).ok()?.command {
        Command::Replay(args) => Some(args.world.limits()),
        _ => None,
    }
}
