//! The explanation of one grade: every hand-in of a row, and the grace days that it uses.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use super::Row;
use crate::terminal::Options;
use crate::terminal::text::{plain, wrap};
use crate::units::plural;

/// One upload, commit or repair of a student or team.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct ListedHandIn {
    /// Its kind and its name, such as `commit 1bf5eaf29e on lab3`.
    pub what: String,
    /// When it came, in the class's time zone, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// Days that it was late, where anything is due and its time is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days_late: Option<u64>,
    /// The points that its tests gave; none if it was not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earned: Option<f64>,
    /// Those points after the penalty for its time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub points: Option<f64>,
    /// Whether it is the one that counts.
    pub counts: bool,
    /// Why it counts or not, as a clause.
    pub why: String,
    /// The report on it, relative to the folder of the class's reports.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub report: Option<String>,
}

/// A student's free late days.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[non_exhaustive]
pub struct GraceDays {
    /// The days that this lab uses.
    pub used: u64,
    /// The days that are left for later labs.
    pub left: u64,
}

impl ListedHandIn {
    /// A hand-in that does not count, and of which nothing else is known.
    pub fn new(what: &str, why: &str) -> Self {
        Self { what: what.to_owned(), why: why.to_owned(), ..Self::default() }
    }

    /// "2026-03-02 08:15 EST, 1 day late".
    pub(crate) fn when(&self) -> String {
        let late = self.days_late.map(|days| match days {
            0 => "on time".to_owned(),
            days => format!("{} late", plural(days, "day")),
        });
        let parts: Vec<String> = self.time.iter().cloned().chain(late).collect();
        if parts.is_empty() { "time unknown".to_owned() } else { parts.join(", ") }
    }

    /// "45 points (50 before the penalty)".
    pub(crate) fn worth(&self) -> String {
        match self.points.zip(self.earned) {
            Some((points, earned)) if points < earned => {
                format!("{points} points ({earned} before the penalty)")
            }
            Some((points, _)) => format!("{points} points"),
            None => "not run".to_owned(),
        }
    }

    /// "counts: it gives the most points".
    pub(crate) fn verdict(&self) -> String {
        format!("{}: {}", if self.counts { "counts" } else { "does not count" }, self.why)
    }
}

impl GraceDays {
    /// The days of a student who has `used` some in this lab, and has others `left`.
    pub fn new(used: u64, left: u64) -> Self {
        Self { used, left }
    }
}

impl std::fmt::Display for GraceDays {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "grace days: {} used in this lab, {} left", self.used, self.left)
    }
}

/// The grade of `row` with each of its hand-ins, as text that ends in a newline.
pub fn render(row: &Row, options: Options) -> String {
    let mut text = String::new();
    let mut add = |indent: usize, line: &str| {
        for line in wrap(&plain(line), options.width.max(40) - indent) {
            // Writing to a string cannot fail.
            let _ = writeln!(text, "{:indent$}{line}", "");
        }
    };
    let name = row.name.as_ref().map_or_else(String::new, |name| format!(" ({name})"));
    add(
        0,
        &format!(
            "{}{name}: {} of {} points, {}",
            row.id, row.score.points, row.score.of, row.status
        ),
    );
    row.reason.iter().for_each(|reason| add(2, reason));
    row.grace.iter().for_each(|grace| add(2, &grace.to_string()));
    row.questions.iter().for_each(|question| add(2, &format!("open question: {}", question.text)));
    for hand_in in &row.hand_ins {
        add(0, &format!("{} {}", if hand_in.counts { "*" } else { "-" }, hand_in.what));
        add(4, &format!("{}; {}", hand_in.when(), hand_in.worth()));
        add(4, &hand_in.verdict());
    }
    text
}
