//! Executes exploration runs until a violation is found, or until the time or run limit is reached.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use runner::{CancelToken, RunResult};
use scenario::Options;

use super::findings::Findings;
use super::guide::SearchGuide;
use super::plan::SearchConfig;
use super::progress::show_findings;
use super::runs::{ExploreWorkers, RunSpec, is_violation};
use crate::terminal::Progress;

/// Executes the runs of `search` and collects their findings.
pub fn explore_runs(
    search: &SearchConfig,
    workers: &ExploreWorkers<'_>,
    cancel: &CancelToken,
    progress: &Progress,
) -> Findings {
    let start = Instant::now();
    let mut findings = Findings::default();
    for_each_run(search, workers, cancel, |run, spec, result| {
        findings.add_run(run, spec, result);
        show_findings(progress, &findings);
    });
    findings.wall_time = start.elapsed();
    findings
}

/// Executes the runs of `search` and passes each result to `on_end`. Unless `--keep-going` is set,
/// no new run starts after the first violation (or warning, if `search` stops at warnings). Runs
/// that are already in progress still finish.
pub(super) fn for_each_run(
    search: &SearchConfig,
    workers: &ExploreWorkers<'_>,
    cancel: &CancelToken,
    on_end: impl FnMut(u64, RunSpec, RunResult),
) {
    let used_at_start = workers.holder.used();
    let is_out_of_time = || {
        search
            .max_time
            .is_some_and(|time| workers.holder.used().saturating_sub(used_at_start) >= time)
    };
    let found_enough = AtomicBool::new(false);
    let snapshots = search.lab.explore_snapshots.iter().any(|kind| workers.implements(kind));
    let options = Options { snapshots, ..search.options.clone() };
    let search = &SearchConfig { options, ..search.clone() };
    let guide = SearchGuide::new(search);
    let should_stop =
        || found_enough.load(Ordering::Relaxed) || cancel.is_cancelled() || is_out_of_time();
    let next = || if should_stop() { None } else { guide.next_run(should_stop) };
    let observe = |run: u64, spec: &RunSpec, result: &RunResult| {
        if is_violation(result) && !search.keep_going {
            found_enough.store(true, Ordering::Relaxed);
        }
        guide.record_result(run, spec, result);
    };
    workers.run_all(next, observe, cancel, on_end);
}
