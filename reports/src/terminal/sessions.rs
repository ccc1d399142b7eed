//! Renders a list of grading sessions as a table for the terminal.

use super::text::{Painter, plain};
use super::{Options, Page};
use crate::model::Totals;
use crate::table::{Align, Table};
use crate::terminal::tables::verdict_style;
use crate::units::{count, duration};

/// One row in the list of grading sessions.
#[derive(Clone, Debug)]
pub struct Row {
    /// Name of the session.
    pub id: String,
    /// The session's start time, formatted for display.
    pub when: String,
    /// Name of the submission that was graded.
    pub submission: String,
    /// IDs of the suites that the session ran.
    pub suites: Vec<String>,
    /// The totals from the session's report.
    pub totals: Totals,
}

/// Renders the sessions as text in the given order, with a trailing newline.
pub fn render(rows: &[Row], options: Options) -> String {
    let mut page = Page::new(options);
    if rows.is_empty() {
        page.wrapped(
            0,
            "the history is empty. Each `grader run` saves its results here as a session",
        );
        return page.into_text();
    }
    let columns = [
        ("session", Align::Left),
        ("when", Align::Left),
        ("runs", Align::Right),
        ("took", Align::Right),
    ];
    let mut table = Table::new(columns);
    for row in rows {
        let (runs, took) = (count(row.totals.runs), duration(row.totals.wall_s));
        table.push_row(vec![
            row.id.as_str().into(),
            row.when.as_str().into(),
            runs.into(),
            took.into(),
        ]);
    }
    let remaining_width = options.width.saturating_sub(table.width() + COLUMN_GAP);
    let mut lines = table.lines(page.painter()).into_iter();
    page.line(&format!("{}{:COLUMN_GAP$}tests", lines.next().unwrap_or_default(), ""));
    // Print the submission and its suites as a heading, and only when they change. This text is
    // long, and often the same for all sessions.
    let mut last_heading = None;
    for (row, line) in rows.iter().zip(lines) {
        let heading = format!("{}: {}", row.submission, row.suites.join(", "));
        if last_heading.as_ref() != Some(&heading) {
            page.wrapped(0, &plain(&heading));
            last_heading = Some(heading);
        }
        let tests = plain_verdict_counts(&row.totals);
        if tests.len() <= remaining_width {
            page.line(&format!(
                "{line}{:COLUMN_GAP$}{}",
                "",
                styled_verdict_counts(&row.totals, page.painter())
            ));
        } else {
            page.line(&line);
            page.wrapped(4, &tests);
        }
    }
    page.into_text()
}

/// Number of spaces before the last column. That column is added separately, because it may not fit
/// on the line.
const COLUMN_GAP: usize = 2;

/// Formats the number of tests per verdict without colour, for example `5 pass, 1 flaky`.
fn plain_verdict_counts(totals: &Totals) -> String {
    styled_verdict_counts(totals, Painter { color: false })
}

fn styled_verdict_counts(totals: &Totals, painter: Painter) -> String {
    let verdicts = totals.verdicts();
    let parts: Vec<String> = verdicts
        .map(|(tests, verdict, label)| {
            painter.paint(verdict_style(verdict), &format!("{} {label}", count(tests)))
        })
        .collect();
    if parts.is_empty() { "none".to_owned() } else { parts.join(", ") }
}
