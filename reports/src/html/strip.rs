//! Draws the runs of a test as a row of bars. A bar is short for a pass, medium for a slow pass,
//! and tall for a failure. The height gives the same information as the colour.

use std::fmt::Write;

use serde::Serialize;

use crate::model::{SampledRun, TestReport};

/// A run is shown as slow if it uses more than this fraction of one of its test's limits.
pub(super) const SLOW_THRESHOLD: f64 = 0.8;

/// Width of the bar for one run, in SVG units.
const BAR_WIDTH: usize = 3;
/// Distance between the left edges of two adjacent bars, in SVG units.
const BAR_SPACING: usize = 4;

/// Height of the row of bars, in SVG units. The `TOP_OF_*` constants are the distances from the top
/// of the row to the top of a bar.
const HEIGHT: usize = 20;
const TOP_OF_PASSED: usize = 12;
const TOP_OF_SLOW: usize = 6;

/// A row of bars, with one bar for each run of a test. Sizes are in SVG units.
#[derive(Debug, Serialize)]
pub(super) struct RunStrip {
    width: usize,
    height: usize,
    /// The SVG path that draws the bars of the runs that passed and were not slow.
    passed: String,
    /// The SVG path that draws the bars of the runs that passed but were slow.
    slow: String,
    /// The SVG path that draws the bars of the runs that failed.
    failed: String,
    /// Total number of bars, one for each sampled run.
    marks: usize,
    /// Number of runs that passed but were slow.
    slow_runs: usize,
}

impl RunStrip {
    /// Builds the row of bars for the sampled runs of `test`. Returns `None` if there are no runs.
    pub(super) fn from_test(test: &TestReport) -> Option<Self> {
        let runs = &test.sampled_runs;
        if runs.is_empty() {
            return None;
        }
        let mut strip = Self {
            width: runs.len() * BAR_SPACING,
            height: HEIGHT,
            passed: String::new(),
            slow: String::new(),
            failed: String::new(),
            marks: runs.len(),
            slow_runs: 0,
        };
        for (i, run) in runs.iter().enumerate() {
            let is_slow = is_slow(run, test);
            strip.slow_runs += usize::from(run.passed && is_slow);
            let (path, top) = match (run.passed, is_slow) {
                (false, _) => (&mut strip.failed, 0),
                (true, true) => (&mut strip.slow, TOP_OF_SLOW),
                (true, false) => (&mut strip.passed, TOP_OF_PASSED),
            };
            let (x, height) = (i * BAR_SPACING, HEIGHT - top);
            let _ = write!(path, "M{x} {top}h{BAR_WIDTH}v{height}h-{BAR_WIDTH}z");
        }
        Some(strip)
    }
}

/// Returns `true` if `run` used more than the fraction `SLOW_THRESHOLD` of the test's time, RPC or
/// byte limit.
pub(super) fn is_slow(run: &SampledRun, test: &TestReport) -> bool {
    let limits = &test.limits;
    let is_near_limit = |used: Option<f64>, limit: Option<f64>| {
        used.zip(limit).is_some_and(|(used, limit)| used > SLOW_THRESHOLD * limit)
    };
    let to_f64 = |number: Option<u64>| number.map(|number| number as f64);
    is_near_limit(run.virtual_s, limits.time_s)
        || is_near_limit(to_f64(run.rpcs), to_f64(limits.rpcs))
        || is_near_limit(to_f64(run.bytes), to_f64(limits.bytes))
}
