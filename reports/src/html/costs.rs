//! Formats the measurements of a test's runs, each beside its limit.

use serde::Serialize;

use crate::model::{MeasurementReport, SampledRun, Spread, TestReport};
use crate::plain_text::sanitize_line;
use crate::units::{Scaled, bytes, count, duration, plural, rounded};

/// A value is near its limit if it exceeds this fraction of the limit.
pub(super) const NEAR_LIMIT_SHARE: f64 = 0.8;

/// A row of a test's cost table: the minimum, median, maximum and limit of one metric.
#[derive(Debug, Serialize)]
pub(super) struct CostRow {
    name: String,
    min: String,
    median: String,
    max: String,
    limit: Option<String>,
    /// Says whether the maximum is near, at or over the limit.
    alert: Option<&'static str>,
}

/// Returns the rows for the test's own limits, followed by the metrics of every test.
pub(super) fn cost_rows(test: &TestReport, is_simulated: bool) -> Vec<CostRow> {
    let limits = &test.limits;
    let time = test.virtual_s.map(|spread| {
        let name = if is_simulated { "simulated time" } else { "time" };
        let row = CostRow::new(name, &Scaled::durations(spread));
        row.with_limit(spread.max, limits.time_s, |seconds| format!("{} s", format_number(seconds)))
    });
    let rpcs = test.rpcs.map(|spread| {
        let row = CostRow::new("RPCs", &Scaled::counts(spread));
        row.with_limit(spread.max as f64, limits.rpcs.map(|rpcs| rpcs as f64), format_number)
    });
    let size = test.bytes.map(|spread| {
        let limit = limits.bytes.map(|size| size as f64);
        let row = CostRow::new("bytes", &Scaled::bytes(spread));
        row.with_limit(spread.max as f64, limit, |size| bytes(size as u64))
    });
    let unlimited = [
        test.commits.map(|spread| CostRow::new("commits", &Scaled::counts(spread))),
        test.wall_s.map(|spread| CostRow::new("wall time", &Scaled::durations(spread))),
        test.cpu_s.map(|spread| CostRow::new("CPU time", &Scaled::durations(spread))),
    ];
    let common = [time, rpcs, size].into_iter().chain(unlimited).flatten();
    test.measurements.iter().map(CostRow::from_measurement).chain(common).collect()
}

impl CostRow {
    fn new(name: &str, scaled: &Scaled) -> Self {
        let with_unit = |number: &String| format!("{number} {}", scaled.unit).trim_end().to_owned();
        let [min, median, max] = [&scaled.min, &scaled.median, &scaled.max].map(with_unit);
        Self { name: sanitize_line(name), min, median, max, limit: None, alert: None }
    }

    fn from_measurement(measurement: &MeasurementReport) -> Self {
        let Spread { min, median, max } = measurement.values;
        let [min, median, max] = [min, median, max].map(format_number);
        let row = Self::new(&measurement.name, &Scaled { min, median, max, unit: "" });
        row.with_limit(measurement.values.max, Some(measurement.limit), format_number)
    }

    fn with_limit(self, max: f64, limit: Option<f64>, format: impl Fn(f64) -> String) -> Self {
        let alert = match limit {
            Some(limit) if max > limit => Some("over the limit"),
            // A run ends when it reaches its time limit.
            Some(limit) if max >= limit => Some("at the limit"),
            Some(limit) if max > NEAR_LIMIT_SHARE * limit => Some("near the limit"),
            _ => None,
        };
        Self { limit: limit.map(format), alert, ..self }
    }
}

fn format_number(number: f64) -> String {
    if number >= 100.0 { count(number.round() as u64) } else { rounded(number, 2).to_string() }
}

/// Returns the median time and RPCs of the test's runs, for example `4.10 s, 204 RPCs`.
pub(super) fn median_costs(test: &TestReport) -> String {
    let time = test.virtual_s.map(|spread| duration(spread.median));
    let rpcs = test.rpcs.map(|spread| plural(spread.median, "RPC"));
    time.into_iter().chain(rpcs).collect::<Vec<_>>().join(", ")
}

/// Returns whether `run` was near any limit of its `test`, or over that limit.
pub(super) fn is_near_limit(run: &SampledRun, test: &TestReport) -> bool {
    let limits = &test.limits;
    let count_share = |(used, limit): (u64, u64)| used as f64 / limit as f64;
    let shares = [
        run.virtual_s.zip(limits.time_s).map(|(used, limit)| used / limit),
        run.rpcs.zip(limits.rpcs).map(count_share),
        run.bytes.zip(limits.bytes).map(count_share),
        run.limit_share,
    ];
    shares.into_iter().flatten().any(|share| share > NEAR_LIMIT_SHARE)
}
