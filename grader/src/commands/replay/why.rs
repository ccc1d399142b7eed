//! `grader replay --why`: finds the moment at which a run's failure became likely.
//!
//! A *continuation* is the same run up to some moment, and has other random numbers from there on.
//! Where the share of failing continuations jumps, chance has done what the failure needs.

mod curve;
mod screen;
mod search;
mod threads;

use std::time::{Duration, Instant};

use protocol::Request;
use protocol::probe::{Probe, ThreadStep};
use reports::timeline::Risk;
use reports::trace::{Selection, Trace, list};
use runner::RunResult;

use super::debug::{Run, is_python};
use super::window::violation_ns;
use crate::exit::{Result, SETUP, Stop, UNDETERMINED};
use crate::files::absolute;
use crate::plan::Base;
use crate::plan::jobs::Jobs;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::{Progress, Screen};
use crate::trace::TraceFile;
use curve::{Curve, Jump, Tally};
use screen::{Breakpoints, Findings};
use search::{Effort, Search};

/// The time of a search without `--for`.
const BUDGET: Duration = Duration::from_mins(1);

/// The question why one run has failed.
pub(super) struct Why<'a> {
    pub(super) run: Run<'a>,
    pub(super) source: &'a Source,
    /// The command that repeats the run.
    pub(super) command: &'a str,
    pub(super) budget: Option<Duration>,
    pub(super) base: &'a Base,
    pub(super) interrupt: &'a Interrupt,
    pub(super) screen: Screen,
}

impl Why<'_> {
    /// Searches the run that has left `result` and `trace`, and shows what it finds. Returns the
    /// curve for the timeline; `None` if the run has not failed.
    pub(super) fn answer(&self, result: &RunResult, trace: &Trace) -> Result<Option<Risk>> {
        let Self { source, command, base, interrupt, screen, .. } = *self;
        let Some(failure) = result.failure().filter(|failure| !failure.kind.says_nothing()) else {
            screen.print("--why has nothing to search, since this run has no failure\n")?;
            return Ok(None);
        };
        screen.print(&screen.wrapped(&format!("failed: {}", failure.headline())))?;
        let mut program = self.run.program.clone();
        program.command.iter_mut().for_each(|command| command.check_determinism = false);
        let request = Request { trace: None, ..self.run.request.clone() };
        let search = Search {
            run: Run { program: &program, request: &request, ..self.run },
            failure,
            ended_s: result.record.as_ref().map_or(f64::INFINITY, |record| record.virtual_s),
            jobs: Jobs::new(base.settings.jobs)?.simulated(),
            start: Instant::now(),
            progress: Progress::new(base.progress, None, "{spinner} {elapsed}, {msg}").spinning(),
            budget: self.budget.unwrap_or(BUDGET),
            interrupt,
        };
        self.check(&search, result)?;
        let log = list::items(trace, &Selection::default());
        let last_ns = violation_ns(trace).or(trace.end.as_ref().map(|end| end.at_ns)).unwrap_or(0);
        let mut curve = Curve::new(log.iter().map(|item| item.at_ns).collect(), last_ns);
        let effort = &mut Effort::default();
        search.measure(&mut curve, effort);
        let jumps = &curve.jumps();
        let watch = |jump: &Jump| thread_steps(&search, jump.from_ns, curve.window_end(jump) - 1);
        let steps = &jumps.first().map_or(Ok(Vec::new()), watch)?;
        let within = steps.iter().filter(|step| step.at_ns < jumps[0].to_ns);
        let delay = search.decisive_delay(within, effort);
        drop(search);
        if interrupt.signal().is_some() {
            return Err(interrupt.stop());
        }
        let python = source.servers().is_some_and(is_python).then_some(Breakpoints::Python);
        let breakpoints = source.package().map(|_| Breakpoints::Gdb).or(python);
        let findings = Findings {
            trace,
            log: &log,
            curve: &curve,
            jumps,
            steps,
            delay,
            effort,
            command,
            breakpoints,
            screen,
        };
        screen.print(&findings.text())?;
        Ok(Some(risk(&curve, jumps)))
    }

    /// Refuses a run whose continuations would say nothing about it.
    fn check(&self, search: &Search<'_>, result: &RunResult) -> Result<()> {
        let is_same = |other: &RunResult| other.mark().is_same_run(result.mark());
        let again = search.make(search.run.request);
        if self.interrupt.signal().is_some() {
            return Err(self.interrupt.stop());
        }
        if !search.fails_alike(&again) || is_same(&again) == Some(false) {
            let why = "--why needs a run that repeats, but this seed gave another run the second \
                       time; take time and random numbers from the simulation only";
            return Err(Stop::new(UNDETERMINED, why));
        }
        let branched = || search.probed(Probe::Branch { at_ns: 0, seed: 1 });
        if matches!(self.source, Source::Harness(_)) && is_same(&branched()) == Some(true) {
            let why = "--why cannot change the runs of this harness; build it with this toolkit";
            return Err(Stop::usage(why));
        }
        Ok(())
    }
}

/// Makes the run once more, and returns the steps of its threads between two moments.
fn thread_steps(search: &Search<'_>, from_ns: u64, to_ns: u64) -> Result<Vec<ThreadStep>> {
    let file = TraceFile::temporary()?;
    let result = search.make(&Request {
        probe: Some(Probe::Watch { from_ns, to_ns }),
        trace: Some(absolute(file.path())),
        ..search.run.request.clone()
    });
    let trace = file.read(&result).map_err(|error| Stop::new(SETUP, error.to_string()))?;
    Ok(trace.thread_steps)
}

fn risk(curve: &Curve, jumps: &[Jump]) -> Risk {
    let point = |at_ns: u64, tally: Tally| [at_ns / 1000, tally.failed, tally.runs];
    let gaps = curve.fitted_gaps();
    let start = point(0, gaps.first().map_or(curve.start(), |gap| gap.before));
    let corners =
        gaps.iter().flat_map(|gap| [point(gap.from_ns, gap.before), point(gap.to_ns, gap.after)]);
    let mut risk = Risk::default();
    risk.points = [start].into_iter().chain(corners).collect();
    risk.windows = jumps.iter().map(|jump| [jump.from_ns / 1000, jump.to_ns / 1000]).collect();
    risk
}
