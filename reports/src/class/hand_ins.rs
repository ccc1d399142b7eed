//! Explains one grade by listing every upload of the student or team, and the grace days that were
//! used.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use super::Row;
use crate::terminal::Options;
use crate::terminal::text::{plain, wrap};
use crate::units::plural;

/// One version of a student's or team's work, which is an upload, a commit or a repair by the
/// course staff.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct ListedHandIn {
    /// The kind and the name of the upload, such as `commit 1bf5eaf29e on lab3`.
    pub what: String,
    /// The time of the upload as text for display, in the class's time zone. The text is "marked as
    /// late" if only that fact is known. `None` if nothing is known about the time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// Number of days by which the upload was late. `None` if there is no deadline or the upload
    /// time is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days_late: Option<u64>,
    /// The points that the tests awarded to this upload. `None` if the upload was not tested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earned: Option<f64>,
    /// The points of this upload after the late penalty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub points: Option<f64>,
    /// Whether this upload determines the grade.
    pub counts: bool,
    /// The reason why this upload does or does not determine the grade, phrased as a clause.
    pub why: String,
    /// Path of the report for this upload, relative to the class's reports folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<String>,
    /// The ways in which the instructor can overrule the decision about this upload.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub options: Vec<RulingOption>,
}

/// Command-line arguments of `grader class` that make or withdraw a ruling about an upload.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct RulingOption {
    /// The effect of the arguments, such as "ignore it".
    pub purpose: String,
    /// The arguments, quoted for a shell, such as `--ignore ann=1a2b3c4d`.
    pub arguments: String,
}

impl RulingOption {
    /// Creates an option from its `purpose` and its unquoted `arguments`.
    pub fn new(purpose: &str, arguments: &[&str]) -> Self {
        let arguments = crate::replay::line(arguments);
        Self { purpose: purpose.to_owned(), arguments }
    }
}

/// A student's grace days, which are late days without a penalty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct GraceDays {
    /// Number of grace days that the student used in this lab.
    pub used: u64,
    /// Number of grace days that remain for later labs.
    pub left: u64,
    /// Number of additional grace days for the term that the exceptions of this lab give the
    /// student. It replaces the number from any earlier lab. `None` if this lab states no number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extra: Option<u64>,
}

impl ListedHandIn {
    /// Creates an entry for an upload that does not determine the grade. `label` names the upload,
    /// and `reason` explains why it is not used. All other fields are empty.
    pub fn new(label: &str, reason: &str) -> Self {
        Self { what: label.to_owned(), why: reason.to_owned(), ..Self::default() }
    }

    /// Describes the time and the lateness of the upload, such as "2026-03-02 08:15 EST, 1 day
    /// late".
    pub(crate) fn describe_time(&self) -> String {
        let late = self.days_late.map(|days| match days {
            0 => "on time".to_owned(),
            days => format!("{} late", plural(days, "day")),
        });
        let parts: Vec<String> = self.time.iter().cloned().chain(late).collect();
        if parts.is_empty() { "time unknown".to_owned() } else { parts.join(", ") }
    }

    /// Describes the points of the upload, such as "45 points (50 before the late penalty)".
    pub(crate) fn describe_points(&self) -> String {
        match self.points.zip(self.earned) {
            Some((points, earned)) if points < earned => {
                format!("{points} points ({earned} before the late penalty)")
            }
            Some((points, _)) => format!("{points} points"),
            None => "not tested".to_owned(),
        }
    }

    /// Describes whether and why the upload determines the grade, such as "used for the grade: …".
    pub(crate) fn describe_decision(&self) -> String {
        let decision = if self.counts { "used for the grade" } else { "not used for the grade" };
        format!("{decision}: {}", self.why)
    }
}

impl GraceDays {
    /// Creates the record of a student who `used` this many grace days in this lab and has `left`
    /// days remaining.
    pub fn new(used: u64, left: u64) -> Self {
        Self { used, left, extra: None }
    }
}

impl std::fmt::Display for GraceDays {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "grace days: {} used in this lab, {} left", self.used, self.left)
    }
}

/// Renders the grade of `row` and each of its uploads as text with a trailing newline.
pub fn render(row: &Row, options: Options) -> String {
    let mut text = String::new();
    let mut add = |indent: usize, line: &str| {
        for line in wrap(&plain(line), options.width.max(40) - indent) {
            // The result is ignored, because writing to a `String` cannot fail.
            let _ = writeln!(text, "{:indent$}{line}", "");
        }
    };
    let name = row.name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
    let Row { id, score, status, .. } = row;
    add(0, &format!("{id}{name}: {} of {} points, {status}", score.points, score.of));
    row.reason.iter().for_each(|reason| add(2, reason));
    row.grace.iter().for_each(|grace| add(2, &grace.to_string()));
    row.questions.iter().for_each(|question| add(2, &format!("open question: {}", question.text)));
    for hand_in in &row.hand_ins {
        add(0, &format!("{} {}", if hand_in.counts { "*" } else { "-" }, hand_in.what));
        add(4, &format!("{}; {}", hand_in.describe_time(), hand_in.describe_points()));
        add(4, &hand_in.describe_decision());
        for RulingOption { purpose, arguments } in &hand_in.options {
            add(4, &format!("to {purpose}: {arguments}"));
        }
    }
    if row.hand_ins.iter().any(|hand_in| !hand_in.options.is_empty()) {
        add(0, "To overrule a decision, add its option to your usual `grader class` command once.");
    }
    text
}
