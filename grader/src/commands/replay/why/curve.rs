//! The share of continuations that fail, over the time of a run, and where to measure it next.
//!
//! The share starts at the test's own rate and ends at 1. The search halves the interval over which
//! it rises most, until that is a few lines of the log. It does so with few continuations first,
//! and then again with twice as many, so it has an answer whenever its time ends.

use std::collections::BTreeMap;

/// Continuations for each moment, from round to round.
const ROUNDS: [u64; 4] = [2, 6, 16, 48];
/// The most jumps that are looked for.
const MOST_JUMPS: usize = 3;
/// The least [`rise`] that is a jump: as from 0 to 10 %, or from 35 % to 65 %.
const LEAST_RISE: f64 = 0.3;
/// A jump must be so many standard errors high.
const LEAST_SCORE: f64 = 2.5;
/// An interval is halved until it has so many lines of the log at most,
const FEW_LINES: usize = 4;
/// and is one part in so many of the run.
const SHORT_PART: u64 = 512;
/// A window has so many lines from its jump on, and in all one part in so many of the log at most.
const WINDOW_LINES: usize = 12;
const WINDOW_PART: usize = 20;

/// The continuations from one moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    pub(super) failed: u64,
    pub(super) runs: u64,
}

impl Tally {
    pub(super) fn share(self) -> f64 {
        self.failed as f64 / self.runs.max(1) as f64
    }

    pub(super) fn plus(self, other: Self) -> Self {
        Self { failed: self.failed + other.failed, runs: self.runs + other.runs }
    }
}

/// The distance between two shares on a scale on which chance errors are equal everywhere (half of
/// Cohen's h). So a step from 0 to 20 % counts more than one from 40 % to 60 %.
fn rise(before: Tally, after: Tally) -> f64 {
    after.share().sqrt().asin() - before.share().sqrt().asin()
}

/// The scale on which jumps are ranked. Unlike [`rise`], it makes little of the step from "very
/// likely" to "certain", which is the failure's last bit of luck and seldom its cause.
fn weight(tally: Tally) -> f64 {
    tally.share().sqrt() + tally.share()
}

/// An interval between two moments that were tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Jump {
    pub(super) from_ns: u64,
    pub(super) to_ns: u64,
    pub(super) before: Tally,
    pub(super) after: Tally,
}

impl Jump {
    fn rise(self) -> f64 {
        rise(self.before, self.after)
    }

    /// Whether chance does not explain its height.
    pub(super) fn is_significant(self) -> bool {
        let variance = 0.25 / self.before.runs as f64 + 0.25 / self.after.runs as f64;
        self.rise() >= LEAST_RISE.max(LEAST_SCORE * variance.sqrt())
    }

    fn overlaps(self, other: Self) -> bool {
        self.from_ns < other.to_ns && other.from_ns < self.to_ns
    }
}

/// The measurements so far.
pub(super) struct Curve {
    points: BTreeMap<u64, Tally>,
    /// The time of each line of the log, in order.
    line_times: Vec<u64>,
    /// A moment after the run's end, at which the failure is certain.
    pub(super) end_ns: u64,
}

impl Curve {
    pub(super) fn new(line_times: Vec<u64>, last_ns: u64) -> Self {
        let runs = ROUNDS[ROUNDS.len() - 1];
        let end_ns = last_ns + 1;
        let points = [(0, Tally::default()), (end_ns, Tally { failed: runs, runs })].into();
        Self { points, line_times, end_ns }
    }

    pub(super) fn add(&mut self, at_ns: u64, more: Tally) {
        let tally = self.points.entry(at_ns).or_default();
        *tally = tally.plus(more);
    }

    /// The runs with other seeds from the start.
    pub(super) fn start(&self) -> Tally {
        self.points[&0]
    }

    /// The times of the log's lines from one moment up to another.
    pub(super) fn lines(&self, from_ns: u64, to_ns: u64) -> &[u64] {
        let position = |ns: u64| self.line_times.partition_point(|time| *time < ns);
        &self.line_times[position(from_ns)..position(to_ns)]
    }

    /// Returns the moment to try next, and the numbers of the continuations to make from it.
    pub(super) fn next(&self) -> Option<(u64, std::ops::Range<u64>)> {
        let mut gaps = self.fitted_gaps();
        gaps.retain(|gap| gap.rise() >= LEAST_RISE / 2.0);
        gaps.sort_by(|a, b| b.rise().total_cmp(&a.rise()));
        ROUNDS.into_iter().zip(0_usize..).find_map(|(runs, round)| {
            let moments = gaps.iter().take(round.clamp(1, MOST_JUMPS)).flat_map(|gap| {
                let middle = self.middle(gap).filter(|_| gap.rise() >= LEAST_RISE);
                [gap.from_ns, gap.to_ns].into_iter().chain(middle)
            });
            [0].into_iter().chain(moments).find_map(|at_ns| {
                let made = self.points.get(&at_ns).map_or(0, |tally| tally.runs);
                (made < runs).then_some((at_ns, made..runs))
            })
        })
    }

    /// The intervals between neighbours, with shares that never fall (isotonic regression). Pooled
    /// like this, a stray result does not lead the search away.
    pub(super) fn fitted_gaps(&self) -> Vec<Jump> {
        // Each pool has its first moment, its last one, and their sum.
        let mut pools: Vec<(u64, u64, Tally)> = Vec::new();
        for (&at_ns, &tally) in &self.points {
            let mut pool = (at_ns, at_ns, tally);
            while let Some((first_ns, _, sum)) =
                pools.pop_if(|last| last.2.share() >= pool.2.share())
            {
                pool = (first_ns, at_ns, sum.plus(pool.2));
            }
            pools.push(pool);
        }
        let gap = |&[(_, from_ns, before), (to_ns, _, after)]: &[_; 2]| Jump {
            from_ns,
            to_ns,
            before,
            after,
        };
        pools.array_windows().map(gap).collect()
    }

    /// The moment that halves `gap`, by lines or else by time; `None` if it is narrow enough.
    fn middle(&self, gap: &Jump) -> Option<u64> {
        let lines = self.lines(gap.from_ns, gap.to_ns);
        let inner = self.lines(gap.from_ns + 1, gap.to_ns);
        if lines.len() > FEW_LINES.min(self.most_lines()) && !inner.is_empty() {
            return Some(inner[inner.len() / 2]);
        }
        let is_long = gap.to_ns - gap.from_ns > (self.end_ns / SHORT_PART).max(1);
        is_long.then(|| gap.from_ns.midpoint(gap.to_ns))
    }

    fn most_lines(&self) -> usize {
        (self.line_times.len() / WINDOW_PART).clamp(1, WINDOW_LINES)
    }

    /// The jumps that chance does not explain, the highest first. Neighbouring intervals form one
    /// if they fit a window, and each adds to its height.
    pub(super) fn jumps(&self) -> Vec<Jump> {
        let gaps = self.fitted_gaps();
        let mut candidates = Vec::new();
        for (position, first) in gaps.iter().enumerate() {
            for (joined, last) in (0..).zip(&gaps[position..]) {
                let Jump { from_ns, to_ns, .. } = Jump { from_ns: first.from_ns, ..*last };
                let fits = self.lines(from_ns, to_ns).len() <= self.most_lines();
                let jump = Jump {
                    from_ns,
                    to_ns,
                    before: self.points[&from_ns],
                    after: self.points[&to_ns],
                };
                if (joined == 0 || fits) && jump.is_significant() {
                    // The pooled shares are steadier, but they hide a dip just before a jump.
                    let pooled = weight(last.after) - weight(first.before);
                    let own = weight(jump.after) - weight(jump.before);
                    let worth = pooled.midpoint(own) - f64::from(joined) * LEAST_RISE / 2.0;
                    candidates.push((worth, jump));
                }
            }
        }
        candidates.sort_by(|a, b| b.0.total_cmp(&a.0));
        let mut jumps: Vec<Jump> = Vec::new();
        for (_, jump) in candidates {
            let is_measured =
                jumps.is_empty() || jump.before.runs.min(jump.after.runs) >= ROUNDS[2];
            if jumps.len() < MOST_JUMPS
                && is_measured
                && !jumps.iter().any(|higher| higher.overlaps(jump))
            {
                jumps.push(jump);
            }
        }
        jumps
    }

    /// The shortest interval over which the share rises by half of its whole way. It says most of a
    /// curve without a jump.
    pub(super) fn steepest_half(&self) -> Option<Jump> {
        let gaps = self.fitted_gaps();
        let half = rise(gaps.first()?.before, gaps.last()?.after) / 2.0;
        let from = |(position, first): (usize, &Jump)| {
            let joined = |last: &Jump| Jump { to_ns: last.to_ns, after: last.after, ..*first };
            gaps[position..]
                .iter()
                .map(joined)
                .find(|jump| jump.rise() >= half && jump.is_significant())
        };
        gaps.iter().enumerate().filter_map(from).min_by_key(|jump| jump.to_ns - jump.from_ns)
    }

    /// The start of the window for `jump`. Chance often only decides what comes of an earlier
    /// fault, so a window goes back to the last one, at `fault_ns`, if it has room for that.
    pub(super) fn window_start(&self, jump: &Jump, fault_ns: u64) -> u64 {
        let lines = self.lines(fault_ns, self.window_end(jump)).len();
        if lines <= self.line_times.len() / WINDOW_PART { fault_ns } else { jump.from_ns }
    }

    /// The end of the window for `jump`. A timeout or a delay takes effect after it is drawn, so a
    /// window goes on over the next lines, as far as it has room.
    pub(super) fn window_end(&self, jump: &Jump) -> u64 {
        let first_beyond = self.lines(jump.from_ns, self.end_ns).get(self.most_lines());
        first_beyond.map_or(self.end_ns, |at_ns| jump.to_ns.max(*at_ns))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::seeds;

    const MS: u64 = 1_000_000;

    /// Searches a run of 2 s, with a line in each millisecond, that fails as `percent` says.
    fn searched(seed: u64, percent: impl Fn(u64) -> u64) -> Curve {
        let mut curve = Curve::new((0..2000).map(|line| line * MS).collect(), 2000 * MS);
        while let Some((at_ns, numbers)) = curve.next() {
            for number in numbers {
                let drawn = seeds::of_run(seed, &at_ns.to_string(), number) % 100;
                curve.add(at_ns, Tally { failed: (drawn < percent(at_ns)).into(), runs: 1 });
            }
        }
        curve
    }

    fn holds(jump: &Jump, at_ns: u64) -> bool {
        (jump.from_ns..=jump.to_ns).contains(&at_ns) && jump.to_ns - jump.from_ns <= 10 * MS
    }

    #[test]
    fn one_jump_is_found_wherever_it_is() {
        for seed in 0..100 {
            let cause_ns = (20 * seed + 7) * MS;
            let curve = searched(seed, |at_ns| if at_ns > cause_ns { 90 } else { 5 });
            assert!(holds(&curve.jumps()[0], cause_ns), "{seed}: {:?}", curve.jumps());
            assert!(curve.points.values().map(|tally| tally.runs).sum::<u64>() < 1500, "{seed}");
        }
    }

    #[test]
    fn two_jumps_are_told_apart() {
        let causes = [300 * MS, 1500 * MS];
        for seed in 0..50 {
            let passed = |at_ns| causes.iter().filter(|cause| **cause < at_ns).count() as u64;
            let jumps = searched(seed, |at_ns| 50 * passed(at_ns)).jumps();
            for cause in causes {
                assert!(jumps.iter().any(|jump| holds(jump, cause)), "{seed}: {jumps:?}");
            }
        }
    }

    #[test]
    fn a_test_that_always_fails_has_no_jump() {
        let curve = searched(1, |_| 100);
        assert_eq!((curve.jumps().len(), curve.points.len()), (0, 2));
    }
}
