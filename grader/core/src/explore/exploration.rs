//! Many runs, until enough is found.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use runner::{CancelToken, RunResult};
use scenario::Options;

use super::drawn::{DrawnRun, ExploreWorkers, is_violation};
use super::findings::Findings;
use super::guide::Guide;
use super::plan::Search;
use super::progress::show_findings;
use crate::terminal::Progress;

/// Explores as `search` says, and gathers what that brings.
pub fn explore_runs(
    search: &Search,
    workers: &ExploreWorkers<'_>,
    cancel: &CancelToken,
    progress: &Progress,
) -> Findings {
    let start = Instant::now();
    let mut findings = Findings::default();
    each(search, workers, cancel, |run, drawn, result| {
        findings.take(run, drawn, result);
        show_findings(progress, &findings);
    });
    findings.wall = start.elapsed();
    findings
}

/// Makes the runs that `search` says, and hands each to `on_end`. Without `--keep-going` none
/// begins after what is looked for was found; those that are under way still end.
pub(super) fn each(
    search: &Search,
    workers: &ExploreWorkers<'_>,
    cancel: &CancelToken,
    on_end: impl FnMut(u64, DrawnRun, RunResult),
) {
    let begin = workers.holder.used();
    let is_over =
        || search.time.is_some_and(|time| workers.holder.used().saturating_sub(begin) >= time);
    let enough = AtomicBool::new(false);
    let snapshots = search.lab.explore_snapshots.iter().any(|kind| workers.implements(kind));
    let options = Options { snapshots, ..search.options.clone() };
    let search = &Search { options, ..search.clone() };
    let guide = Guide::new(search);
    let ends = || enough.load(Ordering::Relaxed) || cancel.is_cancelled() || is_over();
    let next = || if ends() { None } else { guide.next(ends) };
    let notice = |run: u64, drawn: &DrawnRun, result: &RunResult| {
        let warned = || result.record.as_ref().is_some_and(|record| !record.warnings.is_empty());
        let is_found = is_violation(result) || (search.ends_at_warnings && warned());
        if is_found && !search.keep_going {
            enough.store(true, Ordering::Relaxed);
        }
        guide.learn(run, drawn, result);
    };
    workers.make(next, notice, cancel, on_end);
}
