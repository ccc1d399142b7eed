//! Lists the file formats in which a report can be written.
//!
//! To add a format, write a module that contains the renderer and a [`Format`], and add the
//! `Format` to [`ALL`]. The command derives the format's flag, environment variable and
//! `grader.toml` key from that list.

use crate::{Report, classroom50, csv, gradescope, html, json, junit, markdown, tap};

/// All output formats, in the order in which the command's help lists them.
pub const ALL: &[Format] = &[
    json::FORMAT,
    html::FORMAT,
    markdown::FORMAT,
    csv::FORMAT,
    tap::FORMAT,
    gradescope::FORMAT,
    classroom50::FORMAT,
    junit::FORMAT,
];

/// An output format for reports, with its name and its render functions.
#[derive(Clone, Copy, Debug)]
pub struct Format {
    /// Lowercase name of the format. For example, the name `csv` produces the flag `--csv`, the
    /// environment variable `GRADER_CSV` and the setting `csv`.
    pub name: &'static str,
    /// Help text of the format's command-line flag.
    pub help: &'static str,
    /// The function that renders a report in this format.
    pub render: fn(&Report, &Options<'_>) -> String,
    /// The function that renders a result for a submission whose tests were not run. It is set only
    /// for formats that deliver points to a course platform, because a platform always expects a
    /// result.
    pub render_ungraded: Option<fn(&Ungraded<'_>) -> String>,
}

/// Additional inputs that some formats need besides the report.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// Options that control how points are awarded and which results students can see.
    pub points: gradescope::Options<'a>,
    /// Whether a flaky test is reported as passed or as failed in `JUnit` XML.
    pub flaky: junit::Flaky,
    /// Assignment metadata for Classroom 50. [`classroom50::FORMAT`] panics if this is `None`.
    pub assignment: Option<&'a classroom50::About>,
}

impl Options<'_> {
    /// Returns whether the test `id` is currently hidden from students.
    pub(crate) fn is_hidden(&self, id: &str) -> bool {
        (self.points.visibility)(id) != gradescope::Visibility::Visible
    }
}

/// A submission whose tests were not run, for example because it does not build.
#[derive(Clone, Copy, Debug)]
pub struct Ungraded<'a> {
    /// One-line explanation of why no test was run.
    pub reason: &'a str,
    /// Further details about why no test was run, such as the compiler output. May be empty.
    pub details: &'a str,
    /// Assignment metadata for Classroom 50. See [`Options::assignment`].
    pub assignment: Option<&'a classroom50::About>,
}

impl Format {
    /// Looks up a format by its `name`.
    pub fn named(name: &str) -> Option<&'static Self> {
        ALL.iter().find(|format| format.name == name)
    }

    /// Returns whether this format delivers points to a course platform.
    pub fn gives_points(&self) -> bool {
        self.render_ungraded.is_some()
    }
}
