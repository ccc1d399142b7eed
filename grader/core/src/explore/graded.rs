//! An exploration as a test among others: it comes after them, and is told like them.

use std::time::Duration;

use reports::RunOutcome;
use runner::{CancelToken, RunResult};

use super::account;
use super::drawn::{DrawnRun, ExploreWorkers, is_violation};
use super::exploration::each;
use super::findings::{Ended, Findings, Violation};
use super::plan::{Effort as Work, SHRINK, Search};
use super::progress::show_findings;
use super::shrink::{Shrunk, shrink};
use crate::build::exploration::TEST;
use crate::cli::values::Extent;
use crate::plan::submission::Source;
use crate::session::collect::Collector;
use crate::session::replay_line::Origin;
use crate::terminal::Progress;

/// For how long its suite explores where nobody says it.
const USUAL: Extent = Extent::Time(Duration::from_secs(10));
/// The runs of a session with the base seed `seed`, for `source`.
pub fn search(extent: Option<Extent>, seed: u64, source: &Source) -> Search {
    let (runs, time) = match extent.unwrap_or(USUAL) {
        Extent::Runs(runs) => (Some(runs), None),
        Extent::Time(time) => (None, Some(time)),
    };
    let usual = if source.go().is_some() { Search::in_go() } else { Search::default() };
    Search { runs, time, seed, ..usual }
}

/// Explores as `search` says and hands each run to `collector`. Of the runs that fail it is the
/// earliest alone, made smaller: the others were under way beside it by chance.
pub fn explore(
    search: &Search,
    workers: &ExploreWorkers<'_>,
    collector: &mut Collector<'_>,
    cancel: &CancelToken,
    progress: &Progress,
) {
    let mut findings = Findings::default();
    each(search, workers, cancel, |run, drawn, result| {
        if !is_violation(&result) {
            collector.explored(&outcome(&collector.origin, run, &drawn, &result));
        }
        findings.take(run, drawn, result);
        show_findings(progress, &findings);
    });
    let Some(first) = findings.violations().into_iter().next() else { return };
    let effort = Work { time: SHRINK, runs: None };
    let shrunk = shrink(workers, &first.ended, effort, cancel, progress);
    let found = found(collector, first, shrunk);
    collector.explored(&found);
}

/// A run that passed, or of which nothing can be said.
fn outcome(origin: &Origin, run: u64, drawn: &DrawnRun, result: &RunResult) -> RunOutcome {
    let has_warned = result.record.as_ref().is_some_and(|record| !record.warnings.is_empty());
    RunOutcome {
        test: TEST.to_owned(),
        iteration: run,
        seed: drawn.seed,
        failure: result.failure().cloned(),
        is_disturbed: false,
        record: result.record.clone(),
        wall_s: result.wall_s,
        cpu_s: None,
        log: None,
        output: Vec::new(),
        replay: if has_warned {
            account::line(origin, drawn, result.mark())
        } else {
            String::new()
        },
    }
}

/// The run to look at: the smallest that fails as the first did, with all that was done in it.
fn found(collector: &Collector<'_>, first: Violation, shrunk: Shrunk) -> RunOutcome {
    let Ended { drawn, record, .. } = shrunk.smallest.as_ref().unwrap_or(&first.ended).clone();
    let mut violation = account::violation(&collector.origin, first);
    account::add_shrunk(&collector.origin, &mut violation, shrunk);
    let told = violation.told();
    let mut failure = told.failure.clone();
    failure.details.push(violation.shrinking());
    failure.details.extend(told.history.iter().cloned());
    RunOutcome {
        test: TEST.to_owned(),
        iteration: violation.run,
        seed: drawn.seed,
        failure: Some(failure),
        is_disturbed: false,
        wall_s: record.as_ref().map_or(0.0, |record| record.wall_s),
        record,
        cpu_s: None,
        log: None,
        output: Vec::new(),
        replay: told.replay.clone(),
    }
}
