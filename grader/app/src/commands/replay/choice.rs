//! Decides which run `grader replay` repeats.

use std::path::Path;
use std::time::UNIX_EPOCH;

use reports::Report;
use runner::failure_memory::RememberedFailure;

use super::recorded_failure::{self, RecordedFailure, apply_overrides, is_selected};
use crate::cli::ReplayArgs;
use crate::cli::values::Seed;
use crate::commands::history;
use crate::exit::{Result, Stop};
use crate::files::current_folder;
use crate::history::SessionRef;
use crate::package::enclosing_submission;
use crate::plan::memory::parse_replay;
use crate::plan::{self, BaseConfig};

/// Returns arguments that have a test and a seed, and the original failure if a report describes it.
///
/// Without a seed and a report, the run is the latest matching failure. If there is none, a
/// specified test runs with a new seed.
pub(super) fn choose_run(
    mut args: ReplayArgs,
    base: &BaseConfig,
) -> Result<(ReplayArgs, Option<RecordedFailure>)> {
    if args.test.is_none() {
        let test = args.report.take_if(|word| !is_report(word, base));
        args.test = test.map(|name| name.to_string_lossy().into_owned());
    }
    if args.seed.is_some() {
        return check_seed_has_test(&args).map(|()| (args, None));
    }
    let latest = match &args.report {
        Some(file) => {
            Ok((history::load_report(&file.to_string_lossy(), base)?, file.display().to_string()))
        }
        None => recorded_failure::latest_with_failures(base),
    };
    if args.report.is_none() && args.failure.is_none() {
        let has_match = |report: &&Report| {
            report.replayable().any(|(test, _)| is_selected(&args, &test.id, &test.course_name))
        };
        let report = latest.as_ref().ok().map(|(report, _)| report).filter(has_match);
        if let Some(stored) = remembered_run(&args, report, base) {
            let world = apply_overrides(&args.world, stored.world);
            let ReplayArgs { test, seed, was, .. } = stored;
            return Ok((ReplayArgs { test, seed, was, world, ..args }, None));
        }
        if report.is_none() && args.test.is_some() {
            return Ok((ReplayArgs { seed: Some(Seed(plan::base_seed(None)?)), ..args }, None));
        }
    }
    let (report, name) = latest?;
    let (args, recorded) = recorded_failure::find_failure(&args, &report, name, base)?;
    Ok((args, Some(recorded)))
}

/// Returns whether `word` refers to a report file or a stored session, and not to a test.
fn is_report(word: &Path, base: &BaseConfig) -> bool {
    let is_session = match word.to_str().and_then(|word| word.parse().ok()) {
        Some(SessionRef::IdPrefix(prefix)) => base
            .history()
            .is_ok_and(|store| store.entries().iter().any(|entry| entry.id.starts_with(&prefix))),
        Some(SessionRef::Latest(_)) | None => true,
    };
    let is_file = word == "-" || (word.exists() && !word.is_dir());
    is_session || is_file || word.extension().is_some_and(|extension| extension == "json")
}

fn check_seed_has_test(args: &ReplayArgs) -> Result<()> {
    match args {
        ReplayArgs { report: Some(_), .. } => Err(Stop::usage(
            "`--seed` cannot be used with a report, because the report has the seeds of its \
             failures. Remove `--seed`, or give a test instead of the report",
        )),
        ReplayArgs { test: None, scenario: None, .. } => Err(Stop::usage(
            "`--seed` needs the test to replay, as in `grader replay part3/figure8 --seed 7`",
        )),
        _ => Ok(()),
    }
}

/// Returns the options for the latest matching failure that the current package's memory has.
/// Returns `None` if `report` contains that failure or is newer.
fn remembered_run(
    args: &ReplayArgs,
    report: Option<&Report>,
    base: &BaseConfig,
) -> Option<ReplayArgs> {
    let folder = current_folder().ok().filter(|_| !args.submission.is_given())?;
    let memory = base.history().ok()?.failure_memory(enclosing_submission(&folder)?);
    let is_newer_than = |failure: &RememberedFailure, report: &Report| {
        let failed_at = failure.failed_at.duration_since(UNIX_EPOCH).unwrap_or_default();
        // The start of a report is rounded to the nearest second.
        failed_at.as_secs_f64() > report.started.as_second() as f64 + 0.5
            && report.replayable().all(|(_, group)| group.replay != failure.run.replay)
    };
    let failures = memory.failures().into_iter().filter(|failure| {
        is_selected(args, &failure.test.id, &failure.test.course_name)
            && report.is_none_or(|report| is_newer_than(failure, report))
    });
    parse_replay(&failures.max_by_key(|failure| failure.failed_at)?.run.replay)
}
