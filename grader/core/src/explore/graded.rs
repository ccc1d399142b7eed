//! Runs an exploration as one more test of a session. The exploration runs after the other tests
//! and is reported in the same way.

use reports::RunOutcome;
use runner::{CancelToken, RunResult};

use super::exploration::for_each_run;
use super::findings::{Findings, RunFailure, Violation};
use super::plan::{DEFAULT_SHRINK_TIME, SearchConfig, ShrinkBudget};
use super::progress::show_findings;
use super::reporting;
use super::runs::{ExploreWorkers, RunSpec, is_violation};
use super::shrink::{ShrinkResult, shrink};
use crate::build::exploration::TEST_ID;
use crate::cli::values::ExploreLimit;
use crate::plan::submission::Source;
use crate::session::collect::Collector;
use crate::session::forecast::Forecast;
use crate::session::replay_line::RunOrigin;
use crate::terminal::Progress;

/// Returns the search settings for exploring `source` in a session with the base seed `seed`.
pub(crate) fn search_for_session(limit: ExploreLimit, seed: u64, source: &Source) -> SearchConfig {
    let defaults = if source.go_package().is_some() {
        SearchConfig::for_go_raft()
    } else {
        SearchConfig::default()
    };
    SearchConfig { max_runs: limit.runs(), max_time: limit.time(), seed, ..defaults }
}

/// Executes the runs of `search` and passes their outcomes to `collector`. Shrinks and reports only
/// the earliest violation. Later violations are dropped, because they come from parallel runs that
/// were still in progress by chance.
pub fn explore(
    search: &SearchConfig,
    workers: &ExploreWorkers<'_>,
    collector: &mut Collector<'_>,
    cancel: &CancelToken,
    progress: &Progress,
) {
    let mut findings = Findings::default();
    for_each_run(search, workers, cancel, |run, spec, result| {
        collector.forecast.iter_mut().for_each(|forecast| forecast.record_explored_run(&result));
        if !is_violation(&result) {
            collector.record_explored_run(&non_violation_outcome(
                collector.origin,
                run,
                &spec,
                &result,
            ));
        }
        findings.add_run(run, spec, result);
        show_findings(progress, &findings);
    });
    if workers.may_hang() {
        collector.forecast.iter_mut().for_each(Forecast::record_explored_hang);
    }
    let Some(first) = findings.take_violations().into_iter().next() else { return };
    let budget = ShrinkBudget { max_time: DEFAULT_SHRINK_TIME, max_runs: None };
    let shrunk = shrink(workers, &first.first_failure, budget, cancel, progress);
    let outcome = violation_outcome(collector, first, shrunk);
    collector.record_explored_run(&outcome);
}

/// Builds the outcome of a run that passed or whose result is undetermined.
fn non_violation_outcome(
    origin: &RunOrigin,
    run: u64,
    spec: &RunSpec,
    result: &RunResult,
) -> RunOutcome {
    let has_warned = result.record.as_ref().is_some_and(|record| !record.warnings.is_empty());
    RunOutcome {
        test: TEST_ID.to_owned(),
        iteration: run,
        seed: spec.seed,
        failure: result.failure().cloned(),
        is_disturbed: false,
        record: result.record.clone(),
        wall_s: result.wall_s,
        cpu_s: None,
        log: None,
        output: Vec::new(),
        replay: if has_warned {
            reporting::format_replay_command(origin, spec, result.mark())
        } else {
            String::new()
        },
    }
}

/// Builds the outcome for a violation from the smallest run that fails in the same way as `first`.
/// The failure details include the history of that run.
fn violation_outcome(
    collector: &Collector<'_>,
    first: Violation,
    shrunk: ShrinkResult,
) -> RunOutcome {
    let RunFailure { spec, record, .. } =
        shrunk.smallest.as_ref().unwrap_or(&first.first_failure).clone();
    let is_out_of_budget = shrunk.is_out_of_budget;
    let mut violation = reporting::violation_report(collector.origin, first);
    reporting::add_shrink_result(collector.origin, &mut violation, shrunk);
    let reported_run = violation.smallest_run();
    let mut failure = reported_run.failure.clone();
    if is_out_of_budget {
        failure.details.push(format!(
            "Shrinking stopped after {} s. For a smaller scenario, run `grader explore` with a \
             longer `--shrink-for`.",
            DEFAULT_SHRINK_TIME.as_secs()
        ));
    }
    failure.details.push(violation.describe_shrinking());
    failure.details.extend(reported_run.history.iter().cloned());
    RunOutcome {
        test: TEST_ID.to_owned(),
        iteration: violation.run,
        seed: spec.seed,
        failure: Some(failure),
        is_disturbed: false,
        wall_s: record.as_ref().map_or(0.0, |record| record.wall_s),
        record,
        cpu_s: None,
        log: None,
        output: Vec::new(),
        replay: reported_run.replay.clone(),
    }
}
