//! Shrinks a failing run to the smallest run that fails in the same way.
//!
//! Any change to the scenario shifts all later random choices. Each candidate scenario is therefore
//! tried on several schedules before it is discarded, starting with the schedule that failed.
//!
//! Most violations need only a few schedules. For violations that need a rare schedule, later
//! rounds try more schedules, at first only on the candidates that remove the most. If only one run
//! in hundreds fails, a few large steps are much faster than many small steps.

use std::sync::Mutex;
use std::sync::PoisonError;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reports::groups::Key;
use runner::{CancelToken, RunResult};
use scenario::{Millis, Scenario};

use super::findings::RunFailure;
use super::plan::ShrinkBudget;
use super::progress::show_shrink_progress;
use super::reductions;
use super::runs::{ExploreWorkers, RunSpec};
use crate::terminal::Progress;

/// The parameters of one round of shrinking.
#[derive(Clone, Copy, Debug)]
struct ShrinkRound {
    /// Number of schedules on which a candidate scenario is tried before it is discarded.
    schedules: u64,
    /// Maximum number of candidate scenarios to try in one step. The candidates that remove the
    /// most are tried first.
    max_candidates: usize,
}

/// The rounds of shrinking, in order. Each round is repeated until it finds no smaller failing run.
const SHRINK_ROUNDS: [ShrinkRound; 5] = [
    ShrinkRound { schedules: 3, max_candidates: usize::MAX },
    ShrinkRound { schedules: 12, max_candidates: 40 },
    ShrinkRound { schedules: 50, max_candidates: 16 },
    ShrinkRound { schedules: 200, max_candidates: 10 },
    ShrinkRound { schedules: 200, max_candidates: usize::MAX },
];

/// The result of shrinking a run.
#[derive(Debug)]
pub struct ShrinkResult {
    /// Whether the original run failed in the same way when it was repeated. `None` if the
    /// repetition was cancelled.
    pub(crate) reproduced: Option<bool>,
    /// The smallest failing run, or `None` if no run smaller than the original was found.
    pub(crate) smallest: Option<RunFailure>,
    /// Number of runs that shrinking needed. Runs that were started in parallel after a successful
    /// candidate are not counted.
    pub(crate) tries: u64,
    /// Wall-clock time spent on shrinking.
    pub(crate) wall_time: Duration,
    /// Whether the time limit or the run limit ended the search.
    pub is_out_of_budget: bool,
}

/// Searches for a smaller run that fails in the same way as `original`. Stops early if `budget` is
/// used up or `cancel` is triggered.
pub fn shrink(
    workers: &ExploreWorkers<'_>,
    original: &RunFailure,
    budget: ShrinkBudget,
    cancel: &CancelToken,
    progress: &Progress,
) -> ShrinkResult {
    let start = Instant::now();
    let mut shrinker = Shrinker {
        workers,
        cancel,
        best: original.clone(),
        max_removed_events: usize::MAX,
        tries: 0,
        start,
        budget,
    };
    let rerun = workers.run_one(&original.spec, cancel);
    shrinker.tries += 1;
    let reproduced = rerun.map(|result| shrinker.is_same_failure(&result));
    let mut has_shrunk = false;
    if reproduced == Some(true) {
        has_shrunk |= shrinker.fix_stall_places();
        has_shrunk |= shrinker.truncate_after_failure();
        for round in SHRINK_ROUNDS {
            shrinker.max_removed_events = usize::MAX;
            while shrinker.step(round) {
                has_shrunk = true;
                shrinker.truncate_after_failure();
                show_shrink_progress(progress, &shrinker.best.spec.scenario, shrinker.tries);
            }
        }
    }
    ShrinkResult {
        reproduced,
        is_out_of_budget: reproduced == Some(true) && shrinker.is_budget_exhausted(0),
        smallest: has_shrunk.then_some(shrinker.best),
        tries: shrinker.tries,
        wall_time: shrinker.start.elapsed(),
    }
}

struct Shrinker<'a> {
    workers: &'a ExploreWorkers<'a>,
    cancel: &'a CancelToken,
    /// The smallest failing run found so far.
    best: RunFailure,
    /// Maximum number of events that one step may remove. The limit is four times the number of
    /// events that the last successful step removed. Larger removals have already failed, and would
    /// usually fail again.
    max_removed_events: usize,
    /// Number of runs used so far, counted in the same way as [`ShrinkResult::tries`].
    tries: u64,
    start: Instant,
    budget: ShrinkBudget,
}

impl Shrinker<'_> {
    /// Returns `true` if the time limit or the run limit is reached. `pending_tries` is the number
    /// of started runs that `self.tries` does not include yet.
    fn is_budget_exhausted(&self, pending_tries: u64) -> bool {
        let ShrinkBudget { max_time, max_runs } = self.budget;
        self.start.elapsed() >= max_time
            || max_runs.is_some_and(|runs| self.tries + pending_tries >= runs)
    }

    /// Removes the part of the scenario that comes after the failure. Returns `true` if the shorter
    /// run fails in the same way.
    fn truncate_after_failure(&mut self) -> bool {
        let failure_time_s = self.best.record.as_ref().map(|record| record.virtual_s);
        let truncated = failure_time_s.and_then(|failure_time_s| {
            let failure_time = Millis((failure_time_s * 1000.0).ceil() as u32);
            reductions::up_to(&self.best.spec.scenario, failure_time)
        });
        truncated.is_some_and(|truncated| self.try_scenario(truncated))
    }

    /// Writes the places at which threads have stalled into the scenario. Otherwise, a smaller
    /// scenario or another seed would usually stall at different places. Returns `true` if the
    /// scenario has changed, and its run fails in the same way.
    fn fix_stall_places(&mut self) -> bool {
        let RunFailure { spec, record: Some(record), .. } = &self.best else { return false };
        let fixed = spec.scenario.with_stall_places(&record.history);
        fixed != *spec.scenario && self.try_scenario(fixed)
    }

    /// Runs `scenario` on the schedule of the best run. If the new run fails in the same way, it
    /// becomes the best run, and this method returns `true`.
    fn try_scenario(&mut self, scenario: Scenario) -> bool {
        let spec = self.best.spec.with_scenario(scenario);
        self.tries += 1;
        let result = self.workers.run_one(&spec, self.cancel);
        match result.and_then(|result| self.matching_failure(&spec, result)) {
            Some(smaller) => {
                self.best = smaller;
                true
            }
            None => false,
        }
    }

    /// Tries the smaller candidate scenarios, and returns `true` if one of them fails in the same
    /// way. The first such candidate in candidate order is chosen. The result therefore does not
    /// depend on the parallelism or on which run finishes first.
    fn step(&mut self, round: ShrinkRound) -> bool {
        let current = self.best.spec.clone();
        let candidates = reductions::candidates(&current.scenario, self.max_removed_events)
            .take(round.max_candidates);
        let has_policies = self.workers.has_policies;
        let candidates = candidates.flat_map(|smaller| {
            let spec = current.with_scenario(smaller);
            (0..round.schedules).map(move |number| spec.variation(number, has_policies))
        });
        let candidates = Mutex::new((0..).zip(candidates));
        let found = AtomicBool::new(false);
        let next = || {
            // Ignore lock poisoning. The lock is poisoned only if generating a candidate panicked,
            // and that panic ends the whole exploration.
            let mut candidates = candidates.lock().unwrap_or_else(PoisonError::into_inner);
            let (number, candidate) = candidates.next()?;
            let should_continue =
                !found.load(Ordering::Relaxed) && !self.is_budget_exhausted(number);
            should_continue.then_some((number, candidate))
        };
        let observe = |_: u64, _: &RunSpec, result: &RunResult| {
            if self.is_same_failure(result) {
                found.store(true, Ordering::Relaxed);
            }
        };
        let (mut tries, mut first) = (0, None);
        self.workers.run_all(next, observe, self.cancel, |number, spec, result| {
            tries = tries.max(number + 1);
            if let Some(smaller) = self.matching_failure(&spec, result)
                && first.as_ref().is_none_or(|(first_number, _)| number < *first_number)
            {
                first = Some((number, smaller));
            }
        });
        let Some((number, smaller)) = first else {
            self.tries += tries;
            return false;
        };
        self.tries += number + 1;
        let removed_events = current.scenario.events.len() - smaller.spec.scenario.events.len();
        if removed_events > 0 {
            self.max_removed_events = removed_events * 4;
        }
        self.best = smaller;
        true
    }

    /// Returns the failed run if it failed in the same way as the best run so far.
    fn matching_failure(&self, spec: &RunSpec, result: RunResult) -> Option<RunFailure> {
        let is_same = self.is_same_failure(&result);
        run_failure(spec, result).filter(|_| is_same)
    }

    fn is_same_failure(&self, result: &RunResult) -> bool {
        result.failure().is_some_and(|failure| Key::of(failure) == Key::of(&self.best.failure))
    }
}

/// Combines `spec` and `result` into a `RunFailure`. Returns `None` if the run passed.
fn run_failure(spec: &RunSpec, result: RunResult) -> Option<RunFailure> {
    let failure = result.failure()?.clone();
    Some(RunFailure { spec: spec.clone(), failure, record: result.record })
}
