//! Builds the table that shows how often each suite of a lab detected each bug. Each cell shows the
//! rate as a colour and as a number.

use serde::Serialize;

use super::super::head::Badge;
use super::bug;
use crate::audit::{Audit, Bug, Detection, few_iterations_note, suites_run_against};
use crate::plain_text::sanitize_line;
use crate::units::{count, duration, percent_number};

/// Number of colour shades for detection rates above zero.
const SHADE_COUNT: f64 = 5.0;

#[derive(Serialize)]
pub(super) struct Matrix {
    suites: Vec<String>,
    rows: Vec<BugRow>,
    /// A note for the legend if some rates are based on fewer iterations than were requested.
    few: Option<String>,
}

/// The table row for one bug.
#[derive(Serialize)]
struct BugRow {
    /// ID of the HTML element that describes the bug.
    id: String,
    name: String,
    verdict: Badge,
    cells: Vec<Cell>,
    iterations: String,
    runs: String,
    found_in: String,
}

/// A table cell with the detection rate of one suite for one bug.
#[derive(Serialize)]
struct Cell {
    /// The CSS classes of the cell, which set its shade and its frame.
    class: String,
    /// The detection rate in percent, or a placeholder symbol if there is no rate.
    text: String,
    /// The detection rate as a sentence, for screen readers and for the tooltip.
    words: String,
}

impl Matrix {
    /// Builds the table for the bugs of one lab. Returns `None` if `bugs` is empty.
    pub(super) fn from_bugs(bugs: &[&Bug], audit: &Audit) -> Option<Self> {
        let suites = suites_run_against(bugs.iter().copied());
        let row = |bug: &&Bug| BugRow {
            id: bug::element_id(bug),
            name: sanitize_line(&bug.about.name),
            verdict: bug::status_badge(bug.status),
            cells: suites.iter().map(|suite| detection_cell(bug, suite)).collect(),
            iterations: bug.together.map_or_else(dash, |detection| count(detection.iterations)),
            runs: bug.together.and_then(|detection| detection.runs_99).map_or_else(dash, count),
            found_in: bug
                .together
                .and_then(|detection| detection.found_in_s)
                .map_or_else(dash, duration),
        };
        (!bugs.is_empty()).then(|| Self {
            rows: bugs.iter().map(row).collect(),
            suites: suites.iter().map(|suite| sanitize_line(suite)).collect(),
            few: few_iterations_note(bugs.iter().copied(), audit.count),
        })
    }
}

fn dash() -> String {
    "–".to_owned()
}

fn detection_cell(bug: &Bug, suite: &str) -> Cell {
    let should_detect = bug.about.suites.iter().any(|id| id == suite);
    let result = bug.by_suite.iter().find(|entry| entry.suite == suite);
    let (shade, text, description) = match result.map(|entry| entry.detection) {
        None => ("absent".to_owned(), dash(), "did not run".to_owned()),
        Some(None) => {
            ("absent".to_owned(), "?".to_owned(), "did not complete any iteration".to_owned())
        }
        Some(Some(detection)) => {
            (shade_class(detection), detection_percent(detection), describe_detection(detection))
        }
    };
    let (frame_class, suffix) =
        if should_detect { (" own", " (this suite should detect the bug)") } else { ("", "") };
    Cell {
        class: format!("{shade}{frame_class}"),
        text,
        words: sanitize_line(&format!("{suite} {description}{suffix}")),
    }
}

/// Returns the CSS class for a detection rate, from `seen-0` (never detected) and `seen-1` (rarely
/// detected) to `seen-5` (always or almost always detected).
fn shade_class(detection: Detection) -> String {
    format!("seen-{}", (detection.rate.point * SHADE_COUNT).ceil())
}

fn detection_percent(detection: Detection) -> String {
    match detection.caught {
        0 => "0".to_owned(),
        _ => percent_number(detection.rate.point),
    }
}

/// Describes a detection rate, for example `detected the bug in 3 of 50 iterations, 6 % (…)`.
fn describe_detection(detection: Detection) -> String {
    let Detection { caught, iterations, rate, .. } = detection;
    let (caught, iterations) = (count(caught), crate::units::plural(iterations, "iteration"));
    format!("detected the bug in {caught} of {iterations}, {}", rate.brief())
}
