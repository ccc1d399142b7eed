//! Performs the reruns that measure a [`FailureCurve`], until the curve needs no more samples or
//! the time limit is reached.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use grader_base::parallel::{self, Message};
use protocol::probe::{Probe, ThreadStep};
use protocol::{Failure, Request};
use reports::units::plural;
use runner::{RunResult, run_once};

use super::curve::{FailureCurve, FailureTally, RateJump};
use crate::commands::replay::debug::RunSpec;
use crate::plan::seeds;
use crate::signals::Interrupt;
use crate::terminal::Progress;

/// Maximum number of scheduler delays that are tested as the cause of a failure. The longest delays
/// are tested first.
const MAX_DELAYS_TESTED: usize = 3;
/// Number of reruns that switch to new random numbers just before a tested delay. The same number
/// of reruns switch just after the delay.
const RUNS_PER_DELAY: u64 = 12;

/// The event whose cause is searched for.
#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    /// The failure that ended the run.
    Failure(&'a Failure),
    /// A safety violation that did not end the run. A course's Go test continues after a violation,
    /// and may then pass or fail.
    EarlierViolation,
}

impl<'a> Target<'a> {
    /// Returns the failure or violation in `result` that the search should explain. Returns `None`
    /// if the run has no verdict, or passed without a violation.
    pub(super) fn from_result(result: &'a RunResult) -> Option<Self> {
        match result.failure() {
            Some(failure) if failure.kind.says_nothing() => None,
            Some(failure) if failure.property.is_none() || !went_on_after_violation(result) => {
                Some(Self::Failure(failure))
            }
            _ => went_on_after_violation(result).then_some(Self::EarlierViolation),
        }
    }
}

fn went_on_after_violation(result: &RunResult) -> bool {
    result.record.iter().flat_map(|record| &record.watched).any(|watched| watched.violated)
}

/// Reruns a failed run to find out when the failure became likely. Each rerun repeats the original
/// run up to a chosen time, and then continues with new random numbers.
pub(super) struct CauseSearch<'a> {
    pub(super) run: RunSpec<'a>,
    pub(super) target: Target<'a>,
    /// The simulated time at which the failed run ended, in seconds.
    pub(super) ended_s: f64,
    pub(super) jobs: usize,
    pub(super) start: Instant,
    pub(super) budget: Duration,
    pub(super) progress: Progress,
    pub(super) interrupt: &'a Interrupt,
}

/// Statistics about the reruns and the wall-clock time of a `--why` search.
#[derive(Default)]
pub(super) struct SearchStats {
    pub(super) runs: u64,
    /// Number of reruns that failed in a different way than the original run, or much later.
    pub(super) other_failures: u64,
    /// The number of `other_failures` in reruns that used a new seed from time 0.
    pub(super) other_failures_from_start: u64,
    pub(super) time: Duration,
    /// Whether the search stopped before it was complete, because its time ran out or it was
    /// interrupted.
    pub(super) is_cut_short: bool,
}

impl CauseSearch<'_> {
    /// Measures the failure rates that `curve` requests, until the curve is complete or the time
    /// runs out. A complete curve does not depend on the number of parallel jobs.
    pub(super) fn measure(&self, curve: &mut FailureCurve, stats: &mut SearchStats) {
        while let Some((at_ns, numbers)) = curve.next_sample().filter(|_| self.may_continue()) {
            let tally = self.sample_at(at_ns, numbers, stats);
            if tally.runs > 0 {
                curve.add(at_ns, tally);
            }
        }
        stats.is_cut_short = curve.next_sample().is_some();
    }

    /// Returns the step among `steps` at which a scheduler delay made the failure likely. Returns
    /// `None` if no tested delay has a significant effect, which is common because most delays are
    /// harmless.
    pub(super) fn find_decisive_delay<'a>(
        &self,
        steps: impl Iterator<Item = &'a ThreadStep>,
        stats: &mut SearchStats,
    ) -> Option<&'a ThreadStep> {
        let mut delays: Vec<&ThreadStep> = steps.filter(|step| step.delay_us > 0).collect();
        delays.sort_by_key(|step| Reverse(step.delay_us));
        delays.into_iter().take(MAX_DELAYS_TESTED).find(|step| {
            let [from_ns, to_ns] = [step.at_ns, step.at_ns + 1];
            let [before, after] =
                [from_ns, to_ns].map(|at_ns| self.sample_at(at_ns, 0..RUNS_PER_DELAY, stats));
            stats.is_cut_short |= before.runs.min(after.runs) < RUNS_PER_DELAY;
            RateJump { from_ns, to_ns, before, after }.is_significant()
        })
    }

    fn may_continue(&self) -> bool {
        self.start.elapsed() < self.budget && self.interrupt.signal().is_none()
    }

    /// Performs one rerun for each index in `numbers`, and counts the failures. Each rerun switches
    /// to new random numbers at the time `at_ns`. Stops early if the time runs out.
    fn sample_at(&self, at_ns: u64, numbers: Range<u64>, stats: &mut SearchStats) -> FailureTally {
        let next = AtomicU64::new(numbers.start);
        let next_number = || Some(next.fetch_add(1, Ordering::Relaxed));
        let mut tally = FailureTally::default();
        parallel::run(
            self.jobs,
            self.jobs,
            || next_number().filter(|number| numbers.contains(number) && self.may_continue()),
            |number, send| {
                send(Message::Finished(number, Box::new(self.run_continuation(at_ns, number))));
            },
            |message| {
                if let Message::Finished(_, result) = message {
                    let is_same = self.has_same_failure(&result);
                    let other_failures = u64::from(!is_same && !result.passed());
                    tally = tally.plus(FailureTally { failed: is_same.into(), runs: 1 });
                    stats.runs += 1;
                    stats.other_failures += other_failures;
                    stats.other_failures_from_start += if at_ns == 0 { other_failures } else { 0 };
                }
                let progress_text = plural(stats.runs, "rerun");
                let line = format!(
                    "{progress_text} done, now changing the random numbers at {:.3} s",
                    at_ns as f64 / 1e9
                );
                self.progress.heartbeat(|| line.clone());
                self.progress.message(line);
            },
        );
        stats.time = self.start.elapsed();
        tally
    }

    /// Repeats the run up to `at_ns`, and continues it with a new seed that is derived from
    /// `number`.
    fn run_continuation(&self, at_ns: u64, number: u64) -> RunResult {
        let seed = seeds::run_seed(self.run.request.seed, &at_ns.to_string(), number);
        if at_ns > 0 {
            return self.run_with_probe(Probe::Branch { at_ns, seed });
        }
        // At time 0, replace the seed of the whole run. Some random numbers, such as hash table
        // keys, are generated before the clock starts.
        self.run_request(&Request { seed, ..self.run.request.clone() })
    }

    pub(super) fn run_with_probe(&self, probe: Probe) -> RunResult {
        self.run_request(&Request { probe: Some(probe), ..self.run.request.clone() })
    }

    pub(super) fn run_request(&self, request: &Request) -> RunResult {
        run_once(self.run.program, request, self.run.allowance, self.interrupt.cancel())
    }

    /// Returns whether `result` failed in the same way as the original run.
    ///
    /// The failure messages and the violated properties are not compared, because they often vary
    /// by chance. A failure that occurs much later does not match, because it has a different
    /// cause.
    pub(super) fn has_same_failure(&self, result: &RunResult) -> bool {
        let Target::Failure(original) = self.target else { return went_on_after_violation(result) };
        let is_later = result
            .record
            .as_ref()
            .is_some_and(|record| record.virtual_s > 1.25 * self.ended_s + 1.0);
        let failure = result.final_failure().or(result.failure());
        failure.filter(|_| !is_later).is_some_and(|other| {
            let is_violation = original.property.is_some() && other.property.is_some();
            other.kind == original.kind && (is_violation || other.location == original.location)
        })
    }
}
