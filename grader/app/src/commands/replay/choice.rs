//! Decides which run `grader replay` repeats.

use std::path::{Path, PathBuf};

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
use crate::plan::memory::{is_newer_than, parse_replay};
use crate::plan::select::name::refers_to;
use crate::plan::{self, BaseConfig, stored_seeds};
use crate::terminal;

/// The run to replay.
pub(super) struct Choice {
    /// Arguments that have a test or a scenario, and a seed.
    pub(super) args: ReplayArgs,
    /// The original failure, if it comes from a report.
    pub(super) recorded: Option<RecordedFailure>,
    /// Whether the run is a remembered failure that no report describes.
    pub(super) is_remembered: bool,
}

impl Choice {
    fn from_args(args: ReplayArgs) -> Self {
        Self { args, recorded: None, is_remembered: false }
    }
}

/// Chooses the run. Without a seed and a report, the run is the latest matching failure. If there
/// is none, a specified test runs with a new seed.
///
/// `full_name` returns the complete name of the one test that the arguments specify, if any. It is
/// called only if needed, because it builds the submission.
pub(super) fn choose_run(
    mut args: ReplayArgs,
    base: &BaseConfig,
    full_name: impl FnOnce(&ReplayArgs) -> Option<String>,
) -> Result<Choice> {
    if args.test.is_none() {
        let test = args.report.take_if(|word| !is_report(word, base));
        args.test = test.map(|name| name.to_string_lossy().into_owned());
    }
    if args.seed.is_none() {
        let is_run_seed = |word: &mut String| word.parse().is_ok_and(stored_seeds::is_run_seed);
        args.seed = args.test.take_if(is_run_seed).and_then(|word| word.parse().ok());
    }
    if let Some(Seed(seed)) = args.seed {
        return complete_seed(args, seed, base).map(Choice::from_args);
    }
    let latest = match &args.report {
        Some(file) => {
            Ok((history::load_report(&file.to_string_lossy(), base)?, file.display().to_string()))
        }
        None => recorded_failure::latest_with_failures(base),
    };
    let report = latest.as_ref().ok().map(|(report, _)| report);
    let remembered = remembered_failures(&args, base);
    if is_start_of_failed_test(&args, report, &remembered) {
        args.test = full_name(&args).or(args.test);
    }
    if args.report.is_none() && args.failure.is_none() {
        let package = current_package(&args);
        let report = report.filter(|report| is_for_package(report, package.as_deref()));
        let report = report.filter(|report| {
            report.replayable().any(|(test, _)| is_selected(&args, &test.id, &test.course_name))
        });
        let candidates = remembered.iter().filter(|failure| {
            is_selected(&args, &failure.test.id, &failure.test.course_name)
                && report.is_none_or(|report| is_newer_than(failure, report))
        });
        let newest = candidates.max_by_key(|failure| failure.failed_at);
        if let Some(stored) = newest.and_then(|failure| parse_replay(&failure.run.replay)) {
            let args = with_stored_run(args, stored);
            return Ok(Choice { args, recorded: None, is_remembered: true });
        }
        if report.is_none() && args.test.is_some() {
            let seed = Some(Seed(plan::base_seed(None)?));
            return Ok(Choice::from_args(ReplayArgs { seed, ..args }));
        }
    }
    let (report, name) = latest?;
    let (args, recorded) = recorded_failure::find_failure(&args, &report, name, base)?;
    Ok(Choice { args, recorded: Some(recorded), is_remembered: false })
}

/// Returns whether `report` is about `package`, or there is no package. A lab in Go may be in a
/// subfolder of its package.
fn is_for_package(report: &Report, package: Option<&Path>) -> bool {
    let tested = report.submission.path.as_deref().map(Path::new);
    package.is_none_or(|package| tested.is_some_and(|tested| tested.starts_with(package)))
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

/// Returns whether the specified name is only the start of a failed test's name. The name may then
/// be the complete name of another test, as `part4/unreliable` is for `part4/unreliable-figure8`.
fn is_start_of_failed_test(
    args: &ReplayArgs,
    report: Option<&Report>,
    remembered: &[RememberedFailure],
) -> bool {
    let Some(name) = &args.test else { return false };
    let reported = report.iter().flat_map(|report| report.replayable());
    let reported = reported.flat_map(|(test, _)| [&test.id, &test.course_name]);
    let remembered =
        remembered.iter().flat_map(|failure| [&failure.test.id, &failure.test.course_name]);
    reported.chain(remembered).any(|failed| failed != name && failed.starts_with(name))
}

/// Completes arguments that have a `seed`. If the history has a failed run with that seed, the
/// replay gets the test and the conditions of that run.
fn complete_seed(args: ReplayArgs, seed: u64, base: &BaseConfig) -> Result<ReplayArgs> {
    if args.report.is_some() {
        return Err(Stop::usage(
            "`--seed` cannot be used with a report, because the report has the seeds of its \
             failures. Remove `--seed`, or give a test instead of the report",
        ));
    }
    // A printed replay command has the option `--was`, and is complete.
    let is_typed = args.was.is_none() && args.scenario.is_none();
    if let Some(package) = current_package(&args).filter(|_| is_typed) {
        let command = stored_seeds::replay_command(seed, Some(&package), base);
        if let Some(stored) = command.as_deref().and_then(parse_replay) {
            let id = stored.test.as_deref().unwrap_or_default();
            // The start of the stored test's ID may be the complete ID of another test.
            let is_meant =
                |name: &String| refers_to(name, id, "") && !id.starts_with(&format!("{name}-"));
            if args.test.as_ref().is_none_or(is_meant) {
                return Ok(with_stored_run(args, stored));
            }
            terminal::warn(&format!(
                "{seed} is the seed of a failed run of `{id}`. To repeat that run, use `grader \
                 replay --seed {seed}`"
            ));
        }
        if stored_seeds::is_base_seed_of_failure(seed, &package, base) {
            terminal::warn(&format!(
                "{seed} is the base seed of a failed session, but none of its runs had this seed. \
                 To repeat a failed run, use `grader replay` without `--seed`"
            ));
        }
    }
    if args.test.is_none() && args.scenario.is_none() {
        return Err(Stop::usage(format!(
            "the history has no failed run with the seed {seed}, so the test is unknown. Add \
             the test, as in `grader replay part3/figure8 --seed {seed}`"
        )));
    }
    Ok(args)
}

/// Returns `args` with the test, the seed and the conditions of the `stored` replay command.
fn with_stored_run(args: ReplayArgs, stored: ReplayArgs) -> ReplayArgs {
    let ReplayArgs { test, seed, was, date, world, .. } = stored;
    let world = apply_overrides(&args.world, world);
    ReplayArgs { test, seed, was, date: args.date.or(date), world, ..args }
}

/// Returns the package that contains the current folder, unless `args` specify a submission.
fn current_package(args: &ReplayArgs) -> Option<PathBuf> {
    let folder = current_folder().ok().filter(|_| !args.submission.is_given())?;
    enclosing_submission(&folder).map(Path::to_owned)
}

/// Returns how many runs of the test `id` must still pass in `package`, or 0.
pub(super) fn missing_passes(id: &str, package: &Path, base: &BaseConfig) -> u64 {
    let failures = base.history().map_or_default(|store| store.failure_memory(package).failures());
    let of_test = failures.iter().filter(|failure| failure.test.id == id);
    of_test.map(RememberedFailure::missing_passes).max().unwrap_or(0)
}

fn remembered_failures(args: &ReplayArgs, base: &BaseConfig) -> Vec<RememberedFailure> {
    let store = base.history().ok().zip(current_package(args));
    store.map_or_default(|(store, package)| store.failure_memory(&package).failures())
}
