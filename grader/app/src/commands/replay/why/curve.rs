//! Measures how the failure rate of continuations depends on the time at which they start, and
//! chooses the next time to measure. A continuation is a rerun of a failed run that uses new random
//! numbers from a given time on.
//!
//! At time 0, the rate is the test's normal failure rate. At the end of the run, the rate is 1. The
//! search bisects the interval in which the rate rises most, until that interval covers only a few
//! log lines. The search starts with few continuations and adds more in each round, so it has a
//! result whenever its time runs out.

use std::collections::BTreeMap;

/// Total number of reruns for each sampled time, in each round of the search.
const RUNS_PER_ROUND: [u64; 4] = [2, 6, 16, 48];
/// Maximum number of jumps in the failure rate that the search looks for.
const MAX_JUMPS: usize = 3;
/// Minimum [`rise`] of the failure rate that counts as a jump. It corresponds to an increase from 0
/// to 10 %, or from 35 % to 65 %.
const MIN_RISE: f64 = 0.3;
/// Minimum height of a significant jump in the failure rate, measured in standard errors.
const MIN_Z_SCORE: f64 = 2.5;
/// The search bisects an interval until it contains at most this number of log lines.
const MAX_INTERVAL_LINES: usize = 4;
/// The search bisects an interval until it is no longer than the run's duration divided by this
/// number.
const INTERVAL_LENGTH_DIVISOR: u64 = 512;
/// Maximum number of log lines in the window, counted from the start of the jump in the failure
/// rate. The window is the excerpt of the log that is shown for a jump.
const MAX_WINDOW_LINES: usize = 12;
/// The log excerpt that is shown for a jump may contain at most the log's line count divided by
/// this number.
const WINDOW_LINES_DIVISOR: usize = 20;

/// The number of reruns for one sampled time, and how many of them failed. All these reruns switch
/// to new random numbers at that time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct FailureTally {
    pub(super) failed: u64,
    pub(super) runs: u64,
}

impl FailureTally {
    pub(super) fn failure_rate(self) -> f64 {
        self.failed as f64 / self.runs.max(1) as f64
    }

    pub(super) fn plus(self, other: Self) -> Self {
        Self { failed: self.failed + other.failed, runs: self.runs + other.runs }
    }
}

/// Returns the increase between two failure rates on the arcsine scale (half of Cohen's h). On this
/// scale, the sampling error is the same for every rate. An increase from 0 to 20 % is therefore
/// larger than an increase from 40 % to 60 %.
fn rise(before: FailureTally, after: FailureTally) -> f64 {
    after.failure_rate().sqrt().asin() - before.failure_rate().sqrt().asin()
}

/// Maps a failure rate to the scale on which jumps are ranked. Unlike [`rise`], this scale gives
/// little weight to the step from "very likely" to "certain". That step is usually the last random
/// event before the failure, and rarely its cause.
fn ranking_weight(tally: FailureTally) -> f64 {
    tally.failure_rate().sqrt() + tally.failure_rate()
}

/// An interval between two sampled times, with the failure counts at its start and at its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RateJump {
    pub(super) from_ns: u64,
    pub(super) to_ns: u64,
    pub(super) before: FailureTally,
    pub(super) after: FailureTally,
}

impl RateJump {
    fn rise(self) -> f64 {
        rise(self.before, self.after)
    }

    /// Returns whether the increase in the failure rate is too large to be sampling noise.
    pub(super) fn is_significant(self) -> bool {
        let variance = 0.25 / self.before.runs as f64 + 0.25 / self.after.runs as f64;
        self.rise() >= MIN_RISE.max(MIN_Z_SCORE * variance.sqrt())
    }

    fn overlaps(self, other: Self) -> bool {
        self.from_ns < other.to_ns && other.from_ns < self.to_ns
    }

    /// Compares two jumps in the failure rate. Returns `true` if the rate after the later jump is
    /// no higher than the rate after the earlier jump. The later jump is then not a real increase,
    /// but only the end of a dip in the measurements.
    fn contradicts(self, other: Self) -> bool {
        let (earlier, later) =
            if self.from_ns < other.from_ns { (self, other) } else { (other, self) };
        earlier.after.runs >= RUNS_PER_ROUND[2]
            && later.after.failure_rate() <= earlier.after.failure_rate()
    }
}

/// The failure rates that have been measured so far, as a function of the simulated time.
pub(super) struct FailureCurve {
    points: BTreeMap<u64, FailureTally>,
    /// The simulated time of each log line in nanoseconds, in ascending order.
    line_times: Vec<u64>,
    /// A simulated time just after the end of the run, in nanoseconds. The failure rate at this
    /// time is 1.
    pub(super) end_ns: u64,
}

impl FailureCurve {
    pub(super) fn new(line_times: Vec<u64>, last_ns: u64) -> Self {
        let runs = RUNS_PER_ROUND[RUNS_PER_ROUND.len() - 1];
        let end_ns = last_ns + 1;
        let points =
            [(0, FailureTally::default()), (end_ns, FailureTally { failed: runs, runs })].into();
        Self { points, line_times, end_ns }
    }

    pub(super) fn add(&mut self, at_ns: u64, new_tally: FailureTally) {
        let tally = self.points.entry(at_ns).or_default();
        *tally = tally.plus(new_tally);
    }

    /// Returns the failure counts at time 0, where each rerun uses a different seed from the
    /// beginning.
    pub(super) fn initial_tally(&self) -> FailureTally {
        self.points[&0]
    }

    /// Returns the times of the log lines from `from_ns` (inclusive) to `to_ns` (exclusive).
    pub(super) fn line_times_between(&self, from_ns: u64, to_ns: u64) -> &[u64] {
        let position = |ns: u64| self.line_times.partition_point(|time| *time < ns);
        &self.line_times[position(from_ns)..position(to_ns)]
    }

    /// Returns the next time to sample, and the indices of the reruns to start from that time.
    /// Returns `None` if the search is complete.
    pub(super) fn next_sample(&self) -> Option<(u64, std::ops::Range<u64>)> {
        let mut gaps = self.fitted_gaps();
        gaps.retain(|gap| gap.rise() >= MIN_RISE / 2.0);
        gaps.sort_by(|a, b| b.rise().total_cmp(&a.rise()));
        RUNS_PER_ROUND.into_iter().zip(0_usize..).find_map(|(runs, round)| {
            let sample_times = gaps.iter().take(round.clamp(1, MAX_JUMPS)).flat_map(|gap| {
                let middle = self.split_point(gap).filter(|_| gap.rise() >= MIN_RISE);
                [gap.from_ns, gap.to_ns].into_iter().chain(middle)
            });
            [0].into_iter().chain(sample_times).find_map(|at_ns| {
                let runs_done = self.points.get(&at_ns).map_or(0, |tally| tally.runs);
                (runs_done < runs).then_some((at_ns, runs_done..runs))
            })
        })
    }

    /// Fits a non-decreasing curve to the measured failure rates (isotonic regression), and returns
    /// the intervals in which that curve rises. The fit pools neighbouring samples, so that one
    /// outlier does not mislead the search.
    pub(super) fn fitted_gaps(&self) -> Vec<RateJump> {
        // Each pool of neighbouring samples is a tuple of its first time, its last time and its
        // summed counts.
        let mut pools: Vec<(u64, u64, FailureTally)> = Vec::new();
        for (&at_ns, &tally) in &self.points {
            let mut pool = (at_ns, at_ns, tally);
            while let Some((first_ns, _, sum)) =
                pools.pop_if(|last| last.2.failure_rate() >= pool.2.failure_rate())
            {
                pool = (first_ns, at_ns, sum.plus(pool.2));
            }
            pools.push(pool);
        }
        let gap = |&[(_, from_ns, before), (to_ns, _, after)]: &[_; 2]| RateJump {
            from_ns,
            to_ns,
            before,
            after,
        };
        pools.array_windows().map(gap).collect()
    }

    /// Returns the time at which to bisect `gap`. This is the time of the middle log line in `gap`.
    /// If `gap` has few lines, it is the midpoint in time. Returns `None` if `gap` is narrow
    /// enough.
    fn split_point(&self, gap: &RateJump) -> Option<u64> {
        let lines = self.line_times_between(gap.from_ns, gap.to_ns);
        let inner_lines = self.line_times_between(gap.from_ns + 1, gap.to_ns);
        if lines.len() > MAX_INTERVAL_LINES.min(self.max_window_lines()) && !inner_lines.is_empty()
        {
            return Some(inner_lines[inner_lines.len() / 2]);
        }
        let is_long = gap.to_ns - gap.from_ns > (self.end_ns / INTERVAL_LENGTH_DIVISOR).max(1);
        is_long.then(|| gap.from_ns.midpoint(gap.to_ns))
    }

    fn max_window_lines(&self) -> usize {
        (self.line_times.len() / WINDOW_LINES_DIVISOR).clamp(1, MAX_WINDOW_LINES)
    }

    /// Returns the statistically significant jumps in the failure rate, largest first. Adjacent
    /// intervals are merged into one jump if their log lines fit into one log excerpt, and if each
    /// interval makes the jump clearly larger.
    pub(super) fn jumps(&self) -> Vec<RateJump> {
        let gaps = self.fitted_gaps();
        let mut candidates = Vec::new();
        for (position, first) in gaps.iter().enumerate() {
            for (merged_count, last) in (0..).zip(&gaps[position..]) {
                let RateJump { from_ns, to_ns, .. } = RateJump { from_ns: first.from_ns, ..*last };
                let fits = self.line_times_between(from_ns, to_ns).len() <= self.max_window_lines();
                let jump = RateJump {
                    from_ns,
                    to_ns,
                    before: self.points[&from_ns],
                    after: self.points[&to_ns],
                };
                if (merged_count == 0 || fits) && jump.is_significant() {
                    // Average the increase of the fitted rates (`pooled_increase`) and of the
                    // measured rates (`raw_increase`). The fitted rates are less noisy, but they
                    // hide a dip just before a jump.
                    let pooled_increase = ranking_weight(last.after) - ranking_weight(first.before);
                    let raw_increase = ranking_weight(jump.after) - ranking_weight(jump.before);
                    let score = pooled_increase.midpoint(raw_increase)
                        - f64::from(merged_count) * MIN_RISE / 2.0;
                    candidates.push((score, jump));
                }
            }
        }
        candidates.sort_by(|a, b| b.0.total_cmp(&a.0));
        let mut jumps: Vec<RateJump> = Vec::new();
        for (_, jump) in candidates {
            let has_enough_runs =
                jumps.is_empty() || jump.before.runs.min(jump.after.runs) >= RUNS_PER_ROUND[2];
            if jumps.len() < MAX_JUMPS
                && has_enough_runs
                && !jumps.iter().any(|higher| higher.overlaps(jump) || higher.contradicts(jump))
            {
                jumps.push(jump);
            }
        }
        jumps
    }

    /// Returns the shortest interval that contains half of the total increase in the failure rate.
    /// This interval is the best summary of a curve that has no clear jump.
    pub(super) fn steepest_half(&self) -> Option<RateJump> {
        let gaps = self.fitted_gaps();
        let half = rise(gaps.first()?.before, gaps.last()?.after) / 2.0;
        let half_starting_at = |(position, first): (usize, &RateJump)| {
            let extend_to =
                |last: &RateJump| RateJump { to_ns: last.to_ns, after: last.after, ..*first };
            gaps[position..]
                .iter()
                .map(extend_to)
                .find(|jump| jump.rise() >= half && jump.is_significant())
        };
        gaps.iter()
            .enumerate()
            .filter_map(half_starting_at)
            .min_by_key(|jump| jump.to_ns - jump.from_ns)
    }

    /// Returns the start time of the log excerpt for `jump`. The excerpt starts at the last
    /// injected fault, at `fault_ns`, unless it would then have too many lines. The fault is
    /// included because the random choice at the jump often only decides what effect that fault
    /// has.
    pub(super) fn window_start(&self, jump: &RateJump, fault_ns: u64) -> u64 {
        let lines = self.line_times_between(fault_ns, self.window_end(jump)).len();
        if lines <= self.line_times.len() / WINDOW_LINES_DIVISOR { fault_ns } else { jump.from_ns }
    }

    /// Returns the end time of the log excerpt for `jump`. The excerpt also includes log lines
    /// after the jump, up to the line limit. The reason is that a random timeout or delay takes
    /// effect some time after it is chosen.
    pub(super) fn window_end(&self, jump: &RateJump) -> u64 {
        let first_beyond =
            self.line_times_between(jump.from_ns, self.end_ns).get(self.max_window_lines());
        first_beyond.map_or(self.end_ns, |at_ns| jump.to_ns.max(*at_ns))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::seeds;

    const MS: u64 = 1_000_000;

    /// Runs the search on a fake run of 2 s that has one log line per millisecond. `percent` maps a
    /// time in nanoseconds to the failure probability in percent.
    fn search_fake_run(seed: u64, percent: impl Fn(u64) -> u64) -> FailureCurve {
        let mut curve = FailureCurve::new((0..2000).map(|line| line * MS).collect(), 2000 * MS);
        while let Some((at_ns, numbers)) = curve.next_sample() {
            for number in numbers {
                let random_percent = seeds::run_seed(seed, &at_ns.to_string(), number) % 100;
                curve.add(
                    at_ns,
                    FailureTally { failed: (random_percent < percent(at_ns)).into(), runs: 1 },
                );
            }
        }
        curve
    }

    fn is_narrow_jump_at(jump: &RateJump, at_ns: u64) -> bool {
        (jump.from_ns..=jump.to_ns).contains(&at_ns) && jump.to_ns - jump.from_ns <= 10 * MS
    }

    #[test]
    fn search_finds_the_time_at_which_the_failure_rate_jumps() {
        for seed in 0..100 {
            let cause_ns = (20 * seed + 7) * MS;
            let curve = search_fake_run(seed, |at_ns| if at_ns > cause_ns { 90 } else { 5 });
            assert!(is_narrow_jump_at(&curve.jumps()[0], cause_ns), "{seed}: {:?}", curve.jumps());
            assert!(curve.points.values().map(|tally| tally.runs).sum::<u64>() < 1500, "{seed}");
        }
    }

    #[test]
    fn search_finds_two_separate_jumps_in_the_failure_rate() {
        let causes = [300 * MS, 1500 * MS];
        for seed in 0..50 {
            let causes_before =
                |at_ns| causes.iter().filter(|cause| **cause < at_ns).count() as u64;
            let jumps = search_fake_run(seed, |at_ns| 50 * causes_before(at_ns)).jumps();
            for cause in causes {
                assert!(
                    jumps.iter().any(|jump| is_narrow_jump_at(jump, cause)),
                    "{seed}: {jumps:?}"
                );
            }
        }
    }

    #[test]
    fn failure_rate_that_recovers_after_a_drop_is_not_a_second_jump() {
        let mut curve = FailureCurve::new((0..2000).map(|line| line * MS).collect(), 2000 * MS);
        for (ms, failed) in [(0, 0), (100, 0), (101, 48), (500, 32), (501, 47)] {
            curve.add(ms * MS, FailureTally { failed, runs: 48 });
        }
        let starts: Vec<u64> = curve.jumps().iter().map(|jump| jump.from_ns).collect();
        assert_eq!(starts, [100 * MS]);
    }

    #[test]
    fn search_finds_no_failure_rate_jump_if_every_run_fails() {
        let curve = search_fake_run(1, |_| 100);
        assert_eq!((curve.jumps().len(), curve.points.len()), (0, 2));
    }
}
