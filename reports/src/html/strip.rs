//! Draws the runs of a test as a row of bars. A bar is short for a pass, medium for a pass near a
//! limit, and tall for a failure. The height gives the same information as the colour.

use std::fmt::Write;

use serde::Serialize;

use super::costs::is_near_limit;
use crate::model::TestReport;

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
    /// The SVG path that draws the bars of the runs that passed and were near no limit.
    passed: String,
    /// The SVG path that draws the bars of the runs that passed near a limit.
    slow: String,
    /// The SVG path that draws the bars of the runs that failed.
    failed: String,
    /// Total number of bars, one for each sampled run.
    marks: usize,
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
        };
        for (i, run) in runs.iter().enumerate() {
            let (path, top) = match (run.passed, is_near_limit(run, test)) {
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
