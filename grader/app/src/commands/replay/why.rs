//! Implements `grader replay --why`, which finds the time at which a run's failure became likely.
//!
//! A *continuation* is a rerun that is identical up to a given time and uses different random
//! numbers after that time. If the failure rate of continuations jumps at some time, a random
//! choice at that time contributed to the failure.

mod curve;
mod render;
mod search;
mod threads;

use std::time::{Duration, Instant};

use protocol::Request;
use protocol::probe::{Probe, ThreadStep};
use reports::timeline::Risk;
use reports::trace::{Selection, Trace, list};
use runner::RunResult;

use super::debug::{RunSpec, is_python};
use super::window::violation_ns;
use crate::exit::{Result, SETUP, Stop, UNDETERMINED};
use crate::files::absolute;
use crate::plan::BaseConfig;
use crate::plan::jobs::Jobs;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::{Progress, Screen};
use crate::trace::TraceFile;
use curve::{FailureCurve, FailureTally, RateJump};
use render::{BreakpointSyntax, SearchFindings};
use search::{CauseSearch, SearchStats, Target};

/// Wall-clock time limit of the `--why` search if `--for` is not given.
const DEFAULT_BUDGET: Duration = Duration::from_mins(1);

/// The inputs of the `--why` search for the cause of one failed run.
pub(super) struct CauseAnalysis<'a> {
    pub(super) run: RunSpec<'a>,
    pub(super) source: &'a Source,
    /// The command line that replays the failed run.
    pub(super) command: &'a str,
    pub(super) budget: Option<Duration>,
    pub(super) base: &'a BaseConfig,
    pub(super) interrupt: &'a Interrupt,
    pub(super) screen: Screen,
}

impl CauseAnalysis<'_> {
    /// Searches for the cause of the failure in the run with this `result` and `trace`, and prints
    /// the findings.
    ///
    /// Returns the failure rate over time for the HTML timeline. Returns `None` if the run has no
    /// verdict, or passed without a violation.
    pub(super) fn analyze(&self, result: &RunResult, trace: &Trace) -> Result<Option<Risk>> {
        let Self { source, command, base, interrupt, screen, .. } = *self;
        let Some(target) = Target::from_result(result) else {
            screen.print(
                "`--why` has nothing to analyze, because this run passed or has no verdict\n",
            )?;
            return Ok(None);
        };
        screen.print(&screen.wrapped(&format_heading(result)))?;
        let mut program = self.run.program.clone();
        program.command.iter_mut().for_each(|command| command.check_determinism = false);
        let request = Request { trace: None, ..self.run.request.clone() };
        let search = CauseSearch {
            run: RunSpec { program: &program, request: &request, ..self.run },
            target,
            ended_s: result.record.as_ref().map_or(f64::INFINITY, |record| record.virtual_s),
            jobs: Jobs::new(base.settings.jobs)?.max_parallel_simulated(),
            start: Instant::now(),
            progress: Progress::new(base.progress, None, "{spinner} {elapsed}, {msg}").spinning(),
            budget: self.budget.unwrap_or(DEFAULT_BUDGET),
            interrupt,
        };
        self.check_reproducible(&search, result)?;
        let log = list::items(trace, &Selection::default());
        let last_ns = violation_ns(trace).or(trace.end.as_ref().map(|end| end.at_ns)).unwrap_or(0);
        let mut curve = FailureCurve::new(log.iter().map(|item| item.at_ns).collect(), last_ns);
        let effort = &mut SearchStats::default();
        search.measure(&mut curve, effort);
        let jumps = &curve.jumps();
        let steps_in_window = |jump: &RateJump| {
            record_thread_steps(&search, jump.from_ns, curve.window_end(jump) - 1)
        };
        let steps = &jumps.first().map_or(Ok(Vec::new()), steps_in_window)?;
        let steps_in_jump = steps.iter().filter(|step| step.at_ns < jumps[0].to_ns);
        let delay = search.find_decisive_delay(steps_in_jump, effort);
        drop(search);
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        let python = source.servers().is_some_and(is_python).then_some(BreakpointSyntax::Python);
        let breakpoints = source.package().map(|_| BreakpointSyntax::Gdb).or(python);
        let findings = SearchFindings {
            trace,
            log: &log,
            curve: &curve,
            jumps,
            steps,
            delay,
            stats: effort,
            command,
            breakpoints,
            screen,
        };
        screen.print(&findings.render())?;
        Ok(Some(timeline_risk(&curve, jumps)))
    }

    /// Checks that the failed run is reproducible, and that the harness can switch to a new seed
    /// during a run. Otherwise, the results of the search would be meaningless.
    fn check_reproducible(&self, search: &CauseSearch<'_>, result: &RunResult) -> Result<()> {
        let is_same = |other: &RunResult| other.mark().is_same_run(result.mark());
        let rerun = search.run_request(search.run.request);
        if self.interrupt.signal().is_some() {
            return Err(self.interrupt.stop());
        }
        if !search.has_same_failure(&rerun) || is_same(&rerun) == Some(false) {
            let message = "`--why` needs a reproducible run, but two runs with the same seed \
                           behaved differently. Make sure that your code gets the time and all \
                           random numbers only from the simulation";
            return Err(Stop::new(UNDETERMINED, message));
        }
        let run_branched = || search.run_with_probe(Probe::Branch { at_ns: 0, seed: 1 });
        if matches!(self.source, Source::Harness(_)) && is_same(&run_branched()) == Some(true) {
            let message = "`--why` must switch to new random numbers during a run, but the test \
                           program given with `--harness` does not support that. Rebuild the test \
                           program with this version of the toolkit";
            return Err(Stop::usage(message));
        }
        Ok(())
    }
}

/// Describes the failure of `result`, or the violation in a run that passed.
fn format_heading(result: &RunResult) -> String {
    if let Some(failure) = result.failure() {
        return format!("failed: {}", failure.headline());
    }
    // The last warning of a passed run describes its violation.
    let violation = result.record.as_ref().and_then(|record| record.warnings.last());
    format!(
        "The test passed, so this analysis treats the violation as the failure: {}",
        violation.map_or("", |warning| &warning.message)
    )
}

/// Repeats the run, and returns the steps that its threads take between the simulated times
/// `from_ns` and `to_ns`.
fn record_thread_steps(
    search: &CauseSearch<'_>,
    from_ns: u64,
    to_ns: u64,
) -> Result<Vec<ThreadStep>> {
    let file = TraceFile::temporary()?;
    let result = search.run_request(&Request {
        probe: Some(Probe::Watch { from_ns, to_ns }),
        trace: Some(absolute(file.path())),
        ..search.run.request.clone()
    });
    let trace = file.read(&result).map_err(|error| Stop::new(SETUP, error.to_string()))?;
    Ok(trace.thread_steps)
}

/// Converts the measured failure rates and their jumps to the data for the HTML timeline.
fn timeline_risk(curve: &FailureCurve, jumps: &[RateJump]) -> Risk {
    let point = |at_ns: u64, tally: FailureTally| [at_ns / 1000, tally.failed, tally.runs];
    let gaps = curve.fitted_gaps();
    let start = point(0, gaps.first().map_or(curve.initial_tally(), |gap| gap.before));
    let corners =
        gaps.iter().flat_map(|gap| [point(gap.from_ns, gap.before), point(gap.to_ns, gap.after)]);
    let mut risk = Risk::default();
    risk.points = [start].into_iter().chain(corners).collect();
    risk.windows = jumps.iter().map(|jump| [jump.from_ns / 1000, jump.to_ns / 1000]).collect();
    risk
}
