//! Aggregates the numbers that a test compares with limits of its own.

use std::collections::BTreeMap;

use protocol::{Measurement, Record, cut};

use crate::model::{MeasurementReport, Spread};
use crate::outcome::RunOutcome;
use crate::sample::Series;
use crate::units::rounded;

/// A [`Series`] stores integers, so each value is stored in thousandths.
const SCALE: f64 = 1e3;

/// The measurements of all runs of one test, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Measurements(BTreeMap<String, MeasuredValues>);

#[derive(Clone, Debug)]
struct MeasuredValues {
    thousandths: Series,
    /// The lowest limit that any run has reported.
    limit: f64,
}

impl Measurements {
    /// Adds the measurements of a run. If there are too many names, the alphabetically first names
    /// stay, so that the result does not depend on the order of the runs.
    pub(crate) fn add(&mut self, outcome: &RunOutcome) {
        let measurements = outcome.record.iter().flat_map(|record| &record.measurements);
        for &Measurement { ref name, value, limit } in measurements {
            let empty = MeasuredValues { thousandths: Series::default(), limit };
            let values = self.0.entry(cut(name)).or_insert(empty);
            values.thousandths.add(outcome.iteration, (value * SCALE).round() as u64);
            values.limit = values.limit.min(limit);
            if self.0.len() > Measurement::MAX_PER_TEST {
                self.0.pop_last();
            }
        }
    }

    pub(crate) fn listed(&self) -> Vec<MeasurementReport> {
        let to_report = |(name, values): (&String, &MeasuredValues)| {
            let Spread { min, median, max } = values.thousandths.spread()?;
            let [min, median, max] = [min, median, max].map(|value| value as f64 / SCALE);
            let spread = Spread { min, median, max };
            Some(MeasurementReport { name: name.clone(), values: spread, limit: values.limit })
        };
        self.0.iter().filter_map(to_report).collect()
    }
}

/// Returns the largest fraction of a limit that the measurements in `record` have used. A limit of
/// 0 has no fractions, and is ignored.
pub(crate) fn largest_limit_share(record: &Record) -> Option<f64> {
    let shares = record.measurements.iter().map(|measured| measured.value / measured.limit);
    let shares = shares.map(|share| rounded(share, 4));
    shares.filter(|share| share.is_finite()).reduce(f64::max)
}
