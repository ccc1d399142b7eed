//! Computes the minimum, median and maximum of the measurements of many runs. Memory use is
//! bounded, and the result does not depend on the order of the runs.
//!
//! Minima, maxima and sums are exact. Medians are computed from a sample of at most [`SAMPLE_CAP`]
//! runs. If there are more runs, the sample contains the runs whose iteration numbers have the
//! lowest hashes. Every run is therefore equally likely to be sampled, regardless of when it
//! finished.
//!
//! All measurements are integers (microseconds for times), so that sums do not depend on the order
//! either.

use std::collections::BTreeMap;

use protocol::Clock;

use crate::measurements::largest_limit_share;
use crate::model::{SampledRun, Seed, Spread};
use crate::outcome::RunOutcome;

/// Maximum number of runs of one test that are stored individually.
pub const SAMPLE_CAP: usize = 1_000;

/// A metric that is measured for each run. Each metric is a column of a [`Sample`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Column {
    /// Duration of the run in microseconds, on the run's clock (simulated or real).
    Virtual,
    /// Simulated time of the run in microseconds. A run on the real clock has no value.
    Simulated,
    /// Wall-clock time of the run in microseconds.
    Wall,
    /// CPU time of the run in microseconds.
    Cpu,
    /// Number of RPCs that were sent.
    Rpcs,
    /// Total size in bytes of the encoded RPC requests and delivered replies.
    Bytes,
    /// Number of log entries that were committed.
    Commits,
}

impl Column {
    /// Returns the column that contains the duration of runs that are configured to use `clock`.
    pub(crate) fn for_clock(clock: Clock) -> Self {
        match clock {
            Clock::Sim => Self::Simulated,
            Clock::Real => Self::Virtual,
        }
    }
}

const COLUMN_COUNT: usize = 7;

/// The result and the measurements of one run in the sample.
#[derive(Clone, Debug)]
struct StoredRun {
    iteration: u64,
    seed: Seed,
    passed: bool,
    /// Index of the run's failure group, in the order in which the groups were created.
    group: Option<usize>,
    measurements: [Option<u64>; COLUMN_COUNT],
    limit_share: Option<f64>,
}

/// The exact minimum, maximum and sum of one metric over all runs.
#[derive(Clone, Copy, Debug)]
struct MetricStats {
    min: u64,
    max: u64,
    sum: u128,
}

/// The measurements of a test's runs, stored as exact statistics and a bounded sample of individual
/// runs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sample {
    stats: [Option<MetricStats>; COLUMN_COUNT],
    /// The sampled runs, keyed by the hash of their iteration number. Contains at most
    /// [`SAMPLE_CAP`] runs.
    runs: BTreeMap<u64, StoredRun>,
}

impl Sample {
    /// Adds a finished run. `group` is the index of the run's failure group, in the order in which
    /// the groups were created.
    pub(crate) fn add(&mut self, outcome: &RunOutcome, passed: bool, group: Option<usize>) {
        let measurements = run_measurements(outcome);
        for (stats, value) in self.stats.iter_mut().zip(measurements) {
            if let Some(value) = value {
                *stats = Some(MetricStats::with_value(*stats, value));
            }
        }
        let (iteration, seed) = (outcome.iteration, Seed(outcome.seed));
        let limit_share = outcome.record.as_ref().and_then(largest_limit_share);
        self.runs.insert(
            hash_iteration(iteration),
            StoredRun { iteration, seed, passed, group, measurements, limit_share },
        );
        if self.runs.len() > SAMPLE_CAP {
            self.runs.pop_last();
        }
    }

    /// Returns the minimum, median and maximum of `column` as integers. Returns `None` if no run
    /// has a value in that column.
    pub(crate) fn counts(&self, column: Column) -> Option<Spread<u64>> {
        let stats = self.stats[column as usize]?;
        Some(stats.spread(self.runs.values().filter_map(|run| run.measurements[column as usize])))
    }

    /// Returns the minimum, median and maximum of a time column, in seconds.
    pub(crate) fn seconds(&self, column: Column) -> Option<Spread<f64>> {
        self.counts(column).map(spread_in_seconds)
    }

    /// Returns the sum of `column` over all runs.
    pub(crate) fn sum(&self, column: Column) -> u128 {
        self.stats[column as usize].map_or(0, |stats| stats.sum)
    }

    /// Returns the sampled runs, ordered by iteration.
    ///
    /// `positions` maps the creation index of each failure group to its position in the report.
    /// `time` selects the column that is reported as `virtual_s`.
    pub(crate) fn listed(&self, positions: &[usize], time: Column) -> Vec<SampledRun> {
        let mut runs: Vec<SampledRun> =
            self.runs.values().map(|run| run.to_report(positions, time)).collect();
        runs.sort_unstable_by_key(|run| run.iteration);
        runs
    }
}

impl StoredRun {
    fn to_report(&self, positions: &[usize], time: Column) -> SampledRun {
        let value = |column: Column| self.measurements[column as usize];
        SampledRun {
            iteration: self.iteration,
            seed: self.seed,
            passed: self.passed,
            failure: self.group.map(|group| positions[group]),
            virtual_s: value(time).map(micros_to_seconds),
            wall_s: value(Column::Wall).map_or(0.0, micros_to_seconds),
            cpu_s: value(Column::Cpu).map(micros_to_seconds),
            rpcs: value(Column::Rpcs),
            bytes: value(Column::Bytes),
            commits: value(Column::Commits),
            limit_share: self.limit_share,
        }
    }
}

impl MetricStats {
    fn with_value(so_far: Option<Self>, value: u64) -> Self {
        let Self { min, max, sum } = so_far.unwrap_or(Self { min: value, max: value, sum: 0 });
        Self { min: min.min(value), max: max.max(value), sum: sum + u128::from(value) }
    }

    /// Returns the exact minimum and maximum, together with the median of the `sampled` values.
    fn spread(self, sampled: impl Iterator<Item = u64>) -> Spread<u64> {
        let Self { min, max, .. } = self;
        let mut values: Vec<u64> = sampled.collect();
        if values.is_empty() {
            // None of the sampled runs has a value for this metric. Use the midpoint of the range
            // as an estimate of the median.
            return Spread { min, median: u64::midpoint(min, max), max };
        }
        let middle = (values.len() - 1) / 2;
        let (_, &mut median, _) = values.select_nth_unstable(middle);
        Spread { min, median, max }
    }
}

/// Collects one measurement per iteration, as exact statistics and a bounded sample.
#[derive(Clone, Debug, Default)]
pub(crate) struct Series {
    stats: Option<MetricStats>,
    /// The sampled values, keyed by the hash of their iteration number. Contains at most
    /// [`SAMPLE_CAP`] values.
    values: BTreeMap<u64, u64>,
}

impl Series {
    /// Adds the measured value of one iteration.
    pub(crate) fn add(&mut self, iteration: u64, value: u64) {
        self.stats = Some(MetricStats::with_value(self.stats, value));
        self.values.insert(hash_iteration(iteration), value);
        if self.values.len() > SAMPLE_CAP {
            self.values.pop_last();
        }
    }

    /// Returns the minimum, median and maximum of the values, or `None` if no value was added.
    pub(crate) fn spread(&self) -> Option<Spread<u64>> {
        self.stats.map(|stats| stats.spread(self.values.values().copied()))
    }
}

/// Returns the measurements of a run, indexed by [`Column`].
fn run_measurements(outcome: &RunOutcome) -> [Option<u64>; COLUMN_COUNT] {
    let record = outcome.record.as_ref();
    let traffic = record.map(|record| record.figures().traffic());
    let [rpcs, bytes, commits] = traffic.unwrap_or_default();
    [
        record.map(|record| seconds_to_micros(record.virtual_s)),
        record
            .filter(|record| record.clock == Clock::Sim)
            .map(|record| seconds_to_micros(record.virtual_s)),
        Some(seconds_to_micros(outcome.wall_s)),
        outcome.cpu_s.or(record.map(|record| record.cpu_s)).map(seconds_to_micros),
        rpcs,
        bytes,
        commits,
    ]
}

/// Converts seconds to whole microseconds. Negative values and `NaN` become 0.
pub(crate) fn seconds_to_micros(seconds: f64) -> u64 {
    (seconds * 1e6).round() as u64
}

/// Converts microseconds to seconds.
pub(crate) fn micros_to_seconds(micros: u64) -> f64 {
    micros as f64 / 1e6
}

/// Converts the minimum, median and maximum from microseconds to seconds.
pub(crate) fn spread_in_seconds(spread: Spread<u64>) -> Spread<f64> {
    let Spread { min, median, max } = spread;
    Spread {
        min: micros_to_seconds(min),
        median: micros_to_seconds(median),
        max: micros_to_seconds(max),
    }
}

/// Hashes an iteration number to 64 bits without collisions, using the finalizer of `SplitMix64`.
fn hash_iteration(iteration: u64) -> u64 {
    let mut z = iteration.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}
