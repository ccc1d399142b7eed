//! Finds the run or the session that a seed from the screen belongs to.

use std::path::Path;

use protocol::Isolation;
use reports::{Report, replay};

use super::BaseConfig;
use super::seeds::run_seed;
use super::submission::Source;
use crate::exit::{Result, Stop};
use crate::history::HistoryStore;
use crate::terminal;

/// The seed of a run is a random 64-bit number, and is below this value once in 18 million runs.
/// Generated base seeds have at most ten digits.
const MIN_RUN_SEED: u64 = 1_000_000_000_000;

const EXPLANATION: &str = "`grader run --seed` computes new seeds from its value";

/// Maximum number of sessions whose base seeds are compared with the seed of a replay.
const MAX_COMPARED_SESSIONS: usize = 10;

/// Returns whether `seed` looks like the seed of a single run.
pub fn is_run_seed(seed: u64) -> bool {
    seed >= MIN_RUN_SEED
}

/// Checks the value of `grader run --seed`. Prints a warning if `seed` looks like the seed of a
/// single run.
///
/// # Errors
/// Fails with the right command if the history has a failed run of `source` with this seed.
pub(super) fn check_base_seed(seed: u64, source: &Source, base: &BaseConfig) -> Result<()> {
    if !is_run_seed(seed) {
        return Ok(());
    }
    let Some(command) = replay_command(seed, base.reported_path(source), base) else {
        terminal::warn(&format!(
            "{EXPLANATION}, so no run gets the seed {seed}. To repeat a single run, use its replay \
             command, or `grader replay TEST --seed {seed}`"
        ));
        return Ok(());
    };
    Err(Stop::usage(format!(
        "{seed} is the seed of a single run, but {EXPLANATION}. To repeat that run, use \
         `{}`",
        replay::within(&command, &base.working_dir)
    )))
}

/// Returns the command that replays the failed run of `package` with `seed`, if the history has
/// such a run. `None` stands for the reference solutions.
pub fn replay_command(seed: u64, package: Option<&Path>, base: &BaseConfig) -> Option<String> {
    let store = base.history().ok().filter(|_| is_run_seed(seed))?;
    let remembered = package.map_or_default(|package| store.failure_memory(package).failures());
    let remembered = remembered.into_iter().find(|failure| failure.run.seed == seed);
    remembered.map(|failure| failure.run.replay).or_else(|| {
        failed_sessions(&store, package).find_map(|report| replay_command_in(&report, seed))
    })
}

/// Returns whether `seed` is the base seed of a recent failed session of `package`.
pub fn is_base_seed_of_failure(seed: u64, package: &Path, base: &BaseConfig) -> bool {
    base.history().is_ok_and(|store| {
        let mut recent = failed_sessions(&store, Some(package)).take(MAX_COMPARED_SESSIONS);
        recent.any(|report| report.seed.0 == seed)
    })
}

/// Returns the reports of the sessions of `package` that have a failed run, newest first.
fn failed_sessions(store: &HistoryStore, package: Option<&Path>) -> impl Iterator<Item = Report> {
    let entries = store.entries().into_iter();
    entries
        .filter(move |entry| entry.path.as_deref() == package && entry.totals.failed_runs > 0)
        .filter_map(|entry| store.read_report(&entry).ok())
}

/// Returns the command that replays the run with `seed` of a failed test in `report`.
fn replay_command_in(report: &Report, seed: u64) -> Option<String> {
    let text = seed.to_string();
    let mut commands = report.replayable().map(|(_, failure)| &failure.replay);
    commands.find(|command| command.contains(&text)).cloned().or_else(|| {
        // The screen shows more seeds than the report has replay commands.
        report.replayable().find_map(|(test, failure)| {
            let run =
                (0..=test.planned).find(|run| run_seed(report.seed.0, &test.id, *run) == seed)?;
            let isolation = report.sandbox.as_ref().and_then(|sandbox| sandbox.isolation);
            let isolation = isolation.map(|mode| mode.for_run(run == 0, report.clock));
            with_other_run(&failure.replay, &text, isolation)
        })
    })
}

/// Returns the replay `command` with another `seed` and `isolation`, and without its fingerprint.
fn with_other_run(command: &str, seed: &str, isolation: Option<Isolation>) -> Option<String> {
    let mut words = replay::words(command)?;
    for flag in ["--seed", "--isolation", "--was"] {
        if let Some(index) = words.array_windows().position(|[word, _]| word == flag) {
            words.drain(index..index + 2);
        }
    }
    words.extend(["--seed".into(), seed.into()]);
    words.extend(isolation.iter().flat_map(|mode| ["--isolation".into(), mode.to_string().into()]));
    Some(replay::line(words))
}
