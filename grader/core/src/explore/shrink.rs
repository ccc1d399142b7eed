//! The smallest run that fails in the same way.
//!
//! A change of the scenario shifts every random choice after it. So a candidate is run on several
//! schedules before it is given up: first on the one that failed, then on others. Most violations
//! need few. For those that need a rare schedule, there are further rounds with more, first for the
//! boldest candidates alone: where one run in hundreds fails, many small steps would take for ever,
//! and a few great ones do not.

use std::sync::Mutex;
use std::sync::PoisonError;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use reports::groups::Key;
use runner::{CancelToken, RunResult};
use scenario::{Millis, shrink};

use super::drawn::{DrawnRun, ExploreWorkers};
use super::findings::Ended;
use super::plan::Effort;
use super::progress::show_shrunk;
use crate::terminal::Progress;

/// How candidates are tried.
#[derive(Clone, Copy, Debug)]
struct Round {
    /// Schedules on which each is tried before it is given up.
    schedules: u64,
    /// Number of candidates, the boldest first.
    candidates: usize,
}

/// The rounds, in order. Each is repeated until it finds nothing smaller.
const ROUNDS: [Round; 5] = [
    Round { schedules: 3, candidates: usize::MAX },
    Round { schedules: 12, candidates: 40 },
    Round { schedules: 50, candidates: 16 },
    Round { schedules: 200, candidates: 10 },
    Round { schedules: 200, candidates: usize::MAX },
];

/// The result of shrinking a run.
#[derive(Debug)]
pub struct Shrunk {
    /// Whether the run failed in the same way once more; none when it was stopped.
    pub reproduced: Option<bool>,
    /// The smallest run; none when nothing smaller was found.
    pub(crate) smallest: Option<Ended>,
    /// Runs up to the last that counted; others were under way beside it.
    pub(crate) tries: u64,
    /// Wall time.
    pub wall: Duration,
}

/// Makes `found` smaller with this effort, or until `cancel`.
pub fn shrink(
    workers: &ExploreWorkers<'_>,
    found: &Ended,
    effort: Effort,
    cancel: &CancelToken,
    progress: &Progress,
) -> Shrunk {
    let start = Instant::now();
    let mut work = Shrinking {
        workers,
        cancel,
        best: found.clone(),
        boldness: usize::MAX,
        tries: 0,
        start,
        effort,
    };
    let again = workers.make_one(&found.drawn, cancel);
    work.tries += 1;
    let reproduced = again.map(|again| work.is_same(&again));
    let mut smaller = false;
    if reproduced == Some(true) {
        smaller |= work.cut_the_end();
        for round in ROUNDS {
            work.boldness = usize::MAX;
            while work.step(round) {
                smaller = true;
                work.cut_the_end();
                show_shrunk(progress, &work.best.drawn.scenario, work.tries);
            }
        }
    }
    Shrunk {
        reproduced,
        smallest: smaller.then_some(work.best),
        tries: work.tries,
        wall: work.start.elapsed(),
    }
}

struct Shrinking<'a> {
    workers: &'a ExploreWorkers<'a>,
    cancel: &'a CancelToken,
    /// The smallest so far.
    best: Ended,
    /// Most events that go at once: what was too bold before mostly stays so.
    boldness: usize,
    /// As [`Shrunk::tries`].
    tries: u64,
    start: Instant,
    effort: Effort,
}

impl Shrinking<'_> {
    /// Whether time, or the number of runs, is used up when `tries` more than counted have begun.
    fn is_over(&self, tries: u64) -> bool {
        let Effort { time, runs } = self.effort;
        self.start.elapsed() >= time || runs.is_some_and(|runs| self.tries + tries >= runs)
    }

    /// Leaves out what comes after the failure. Returns whether that gave a smaller run that fails
    /// in the same way.
    fn cut_the_end(&mut self) -> bool {
        let seen_s = self.best.record.as_ref().map(|record| record.virtual_s);
        let cut = seen_s.and_then(|seen_s| {
            let seen = Millis((seen_s * 1000.0).ceil() as u32);
            shrink::up_to(&self.best.drawn.scenario, seen)
        });
        let Some(cut) = cut else { return false };
        let drawn = self.best.drawn.with(cut);
        self.tries += 1;
        let result = self.workers.make_one(&drawn, self.cancel);
        match result.and_then(|result| self.same(&drawn, result)) {
            Some(smaller) => {
                self.best = smaller;
                true
            }
            None => false,
        }
    }

    /// Takes one step to something smaller, and returns whether there was one. Of the candidates
    /// that fail in the same way it is the first, however many runs are made at a time and
    /// whichever ends first: exploring again gives the same.
    fn step(&mut self, round: Round) -> bool {
        let from = self.best.drawn.clone();
        let candidates = shrink::candidates(&from.scenario, self.boldness).take(round.candidates);
        let has_policies = self.workers.has_policies;
        let candidates = candidates.flat_map(|smaller| {
            let drawn = from.with(smaller);
            (0..round.schedules).map(move |number| drawn.variation(number, has_policies))
        });
        let candidates = Mutex::new((0..).zip(candidates));
        let found = AtomicBool::new(false);
        let next = || {
            // The lock is poisoned only when drawing a candidate panicked, which ends everything.
            let mut candidates = candidates.lock().unwrap_or_else(PoisonError::into_inner);
            let (number, candidate) = candidates.next()?;
            let goes_on = !found.load(Ordering::Relaxed) && !self.is_over(number);
            goes_on.then_some((number, candidate))
        };
        let notice = |_: u64, _: &DrawnRun, result: &RunResult| {
            if self.is_same(result) {
                found.store(true, Ordering::Relaxed);
            }
        };
        let (mut tries, mut first) = (0, None);
        self.workers.make(next, notice, self.cancel, |number, drawn, result| {
            tries = tries.max(number + 1);
            if let Some(smaller) = self.same(&drawn, result)
                && first.as_ref().is_none_or(|(known, _)| number < *known)
            {
                first = Some((number, smaller));
            }
        });
        let Some((number, smaller)) = first else {
            self.tries += tries;
            return false;
        };
        self.tries += number + 1;
        let gone = from.scenario.events.len() - smaller.drawn.scenario.events.len();
        if gone > 0 {
            self.boldness = gone * 4;
        }
        self.best = smaller;
        true
    }

    /// The run, if it failed in the same way.
    fn same(&self, drawn: &DrawnRun, result: RunResult) -> Option<Ended> {
        let same = self.is_same(&result);
        ended(drawn, result).filter(|_| same)
    }

    fn is_same(&self, result: &RunResult) -> bool {
        result.failure().is_some_and(|failure| Key::of(failure) == Key::of(&self.best.failure))
    }
}

/// The run, if it failed.
fn ended(drawn: &DrawnRun, result: RunResult) -> Option<Ended> {
    let failure = result.failure()?.clone();
    Some(Ended { drawn: drawn.clone(), failure, record: result.record })
}
