//! Makes the continuations that a [`Curve`] asks for, until it is done or the time is over.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use protocol::probe::{Probe, ThreadStep};
use protocol::{Failure, Request};
use reports::units::plural;
use runner::parallel::{self, Message};
use runner::{RunResult, run_once};

use super::curve::{Curve, Jump, Tally};
use crate::commands::replay::debug::Run;
use crate::plan::seeds;
use crate::signals::Interrupt;
use crate::terminal::Progress;

/// How many of a jump's longest delays are tried, and with how many continuations on either side.
const DELAYS_TRIED: usize = 3;
const RUNS_FOR_A_DELAY: u64 = 12;

/// The search in one failed run.
pub(super) struct Search<'a> {
    pub(super) run: Run<'a>,
    pub(super) failure: &'a Failure,
    /// The time on the run's clock at which it ended.
    pub(super) ended_s: f64,
    pub(super) jobs: usize,
    pub(super) start: Instant,
    pub(super) budget: Duration,
    pub(super) progress: Progress,
    pub(super) interrupt: &'a Interrupt,
}

/// The runs and the time that a search has used.
#[derive(Default)]
pub(super) struct Effort {
    pub(super) runs: u64,
    /// The continuations that did not pass, and did not fail as the run itself does.
    pub(super) other_failures: u64,
    /// Those among them that were made from the start.
    pub(super) other_failures_from_start: u64,
    pub(super) time: Duration,
    /// Whether the budget has ended it.
    pub(super) is_cut_short: bool,
}

impl Search<'_> {
    /// Fills in `curve`. The result does not depend on the number of jobs.
    pub(super) fn measure(&self, curve: &mut Curve, effort: &mut Effort) {
        while let Some((at_ns, numbers)) = curve.next().filter(|_| self.goes_on()) {
            let tally = self.tally(at_ns, numbers, effort);
            if tally.runs > 0 {
                curve.add(at_ns, tally);
            }
        }
        effort.is_cut_short = curve.next().is_some();
    }

    /// Returns the one of `steps` at which a delay of the scheduler has made the failure likely, if
    /// one has. Most delays are harmless.
    pub(super) fn decisive_delay<'a>(
        &self,
        steps: impl Iterator<Item = &'a ThreadStep>,
        effort: &mut Effort,
    ) -> Option<&'a ThreadStep> {
        let mut delays: Vec<&ThreadStep> = steps.filter(|step| step.delay_us > 0).collect();
        delays.sort_by_key(|step| Reverse(step.delay_us));
        delays.into_iter().take(DELAYS_TRIED).find(|step| {
            let [from_ns, to_ns] = [step.at_ns, step.at_ns + 1];
            let [before, after] =
                [from_ns, to_ns].map(|at_ns| self.tally(at_ns, 0..RUNS_FOR_A_DELAY, effort));
            Jump { from_ns, to_ns, before, after }.is_significant()
        })
    }

    fn goes_on(&self) -> bool {
        self.start.elapsed() < self.budget && self.interrupt.signal().is_none()
    }

    /// Makes the continuations from `at_ns` with these `numbers`, as far as the time allows.
    fn tally(&self, at_ns: u64, numbers: Range<u64>, effort: &mut Effort) -> Tally {
        let next = AtomicU64::new(numbers.start);
        let take = || Some(next.fetch_add(1, Ordering::Relaxed));
        let mut tally = Tally::default();
        parallel::run(
            self.jobs,
            self.jobs,
            || take().filter(|number| numbers.contains(number) && self.goes_on()),
            |number, send| {
                send(Message::Finished(number, Box::new(self.continuation(at_ns, number))));
            },
            |message| {
                if let Message::Finished(_, result) = message {
                    let is_same = self.fails_alike(&result);
                    let other = u64::from(!is_same && !result.passed());
                    tally = tally.plus(Tally { failed: is_same.into(), runs: 1 });
                    effort.runs += 1;
                    effort.other_failures += other;
                    effort.other_failures_from_start += if at_ns == 0 { other } else { 0 };
                }
                let made = plural(effort.runs, "continuation");
                let line = format!("{made}, now from {:.3} s", at_ns as f64 / 1e9);
                self.progress.heartbeat(|| line.clone());
                self.progress.message(line);
            },
        );
        effort.time = self.start.elapsed();
        tally
    }

    /// Makes the run up to `at_ns`, and goes on with the seed of this `number`.
    fn continuation(&self, at_ns: u64, number: u64) -> RunResult {
        let seed = seeds::of_run(self.run.request.seed, &at_ns.to_string(), number);
        if at_ns > 0 {
            return self.probed(Probe::Branch { at_ns, seed });
        }
        // Some numbers are drawn before the clock starts, such as the keys of hash tables.
        self.make(&Request { seed, ..self.run.request.clone() })
    }

    pub(super) fn probed(&self, probe: Probe) -> RunResult {
        self.make(&Request { probe: Some(probe), ..self.run.request.clone() })
    }

    pub(super) fn make(&self, request: &Request) -> RunResult {
        run_once(self.run.program, request, self.run.allowance, self.interrupt.cancel())
    }

    /// Whether `result` has the failure that is searched for. Which property is violated first is
    /// often chance, and so are a message's servers and values. A much later failure has a cause
    /// of its own.
    pub(super) fn fails_alike(&self, result: &RunResult) -> bool {
        let own = self.failure;
        let is_later = result
            .record
            .as_ref()
            .is_some_and(|record| record.virtual_s > 1.25 * self.ended_s + 1.0);
        result.failure().filter(|_| !is_later).is_some_and(|other| {
            let is_violation = own.property.is_some() && other.property.is_some();
            other.kind == own.kind && (is_violation || other.location == own.location)
        })
    }
}
