//! The formats in which a report is written to a file.
//!
//! To add one, write a module with a [`Format`] beside its renderer and name it in [`ALL`]. The
//! command makes its flag, its environment variable and its key in `grader.toml` from that.

use crate::{Report, classroom50, csv, gradescope, html, json, junit, markdown, tap};

/// All formats, in the order of the command's help.
pub const ALL: &[Format] = &[
    json::FORMAT,
    html::FORMAT,
    markdown::FORMAT,
    csv::FORMAT,
    tap::FORMAT,
    gradescope::FORMAT,
    classroom50::FORMAT,
    junit::FORMAT,
    crate::github_classroom::FORMAT,
];

/// A format of a report.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// Its name, in lower case: `csv` gives `--csv`, `GRADER_CSV` and the setting `csv`.
    pub name: &'static str,
    /// The help of its flag.
    pub help: &'static str,
    /// The report as text.
    pub render: fn(&Report, &Options<'_>) -> String,
    /// Only for a format from which a course platform takes points. The platform expects a result
    /// even if no test was run, and this function writes it.
    pub render_ungraded: Option<fn(&Ungraded<'_>) -> String>,
}

/// What some formats need besides the report.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// How points are given, and what students see of them.
    pub points: gradescope::Options<'a>,
    /// The verdict on a flaky test in `JUnit` XML.
    pub flaky: junit::Flaky,
    /// The assignment. [`classroom50::FORMAT`] panics without it.
    pub assignment: Option<&'a classroom50::About>,
}

impl Options<'_> {
    /// Whether students may not see the test `id` now.
    pub(crate) fn hides(&self, id: &str) -> bool {
        (self.points.visibility)(id) != gradescope::Visibility::Visible
    }
}

/// A submission of which no test was run.
#[derive(Clone, Copy, Debug)]
pub struct Ungraded<'a> {
    /// Why not, in one line.
    pub reason: &'a str,
    /// More about that, such as the compiler's output; may be empty.
    pub details: &'a str,
    /// As [`Options::assignment`].
    pub assignment: Option<&'a classroom50::About>,
}

impl Format {
    /// The format called `name`.
    pub fn named(name: &str) -> Option<&'static Self> {
        ALL.iter().find(|format| format.name == name)
    }

    /// Whether a course platform takes points from it.
    pub fn gives_points(&self) -> bool {
        self.render_ungraded.is_some()
    }
}
