//! Renders a class summary as text, with one line for each submission, followed by the totals.

use std::collections::BTreeMap;
use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use super::{Class, Question, Row, SharedRemarks, Status};
use crate::table::{Align, Cell, Table};
use crate::terminal::Options;
use crate::terminal::text::{Painter, TextStyle, plain, wrap};
use crate::units::{plural, rounded};

/// Maximum number of lines for the text that explains a submission's status. The submission's
/// report contains the full text.
const MAX_REASON_LINES: usize = 2;

/// Maximum width of a name in the table's first column. A wider name gets a separate line, so that
/// it does not widen the whole table.
const MAX_NAME_WIDTH: usize = 40;

/// The end of the heading that is printed above the questions for the instructor.
const QUESTIONS_HEADING: &str = "for you. Answer each question by running one of its commands:";

/// Renders the class summary as text with a trailing newline.
pub fn render(class: &Class, options: Options) -> String {
    let painter = Painter { color: options.color };
    let mut table = Table::new([
        ("submission", Align::Left),
        ("score", Align::Right),
        ("of", Align::Right),
        ("pass", Align::Right),
        ("flaky", Align::Right),
        ("fail", Align::Right),
        ("other", Align::Right),
        ("", Align::Left),
    ]);
    let shared = SharedRemarks::new(&class.submissions);
    for row in class.rows_by_urgency() {
        let mut cells = result_cells(row);
        cells.insert(0, name_cell(&mut table, &row.id, row.name.as_deref()));
        table.push_row(cells);
        let reason = shared.other_remarks(row).join("; ");
        if !reason.is_empty() {
            let width = options.width.max(40) - 6;
            let lines = wrap(&plain(&reason), width);
            let ellipsis = if lines.len() > MAX_REASON_LINES { " …" } else { "" };
            for (index, line) in lines.iter().take(MAX_REASON_LINES).enumerate() {
                let end = if index + 1 == MAX_REASON_LINES { ellipsis } else { "" };
                table.push_span(Cell::new(format!("  {line}{end}"), TextStyle::Dim));
            }
        }
    }
    let mut text = render_questions(class.questions(), QUESTIONS_HEADING, options);
    for line in table.lines(painter) {
        // The result is ignored, because writing to a `String` cannot fail.
        let _ = writeln!(text, "  {line}");
    }
    text.push('\n');
    let remarks: String = shared.lines().map(|line| plain(&line) + "\n").collect();
    for line in
        (remarks + &totals_text(class)).lines().flat_map(|line| wrap(line, options.width.max(40)))
    {
        let _ = writeln!(text, "{line}");
    }
    text
}

/// Renders the unanswered questions for the instructor, before the class is graded. The questions
/// that grading may make unnecessary are listed separately.
pub fn questions(class: &Class, options: Options) -> String {
    let questions = class.questions().into_iter();
    let (remote, rest): (Vec<_>, Vec<_>) = questions.partition(|entry| entry.0.is_remote());
    let (tentative, certain) = rest.into_iter().partition(|entry| entry.0.is_tentative);
    let mut text = render_questions(certain, QUESTIONS_HEADING, options);
    text += &render_questions(
        tentative,
        "can wait, because grading may make an answer unnecessary:",
        options,
    );
    if !remote.is_empty() {
        let note = format!(
            "These submissions contain files that are not tested. You will be asked about those \
             files only if they could earn more points: {}",
            join_row_labels(remote.into_iter().flat_map(|(_, rows)| rows).collect())
        );
        let _ = writeln!(text, "{}\n", wrap(&plain(&note), options.width.max(40)).join("\n"));
    }
    text
}

/// Renders the review questions for the instructor under a heading. Each question is followed by
/// the commands that answer it, and by a blank line. The commands are never wrapped, so that they
/// can be pasted into a shell.
fn render_questions(
    questions: Vec<(&Question, Vec<&Row>)>,
    heading: &str,
    options: Options,
) -> String {
    if questions.is_empty() {
        return String::new();
    }
    let painter = Painter { color: options.color };
    let heading = format!("{} {heading}", plural(questions.len() as u64, "question"));
    let mut text = format!("{}\n\n", painter.paint(TextStyle::Doubtful, &heading));
    for (question, rows) in questions {
        let prompt = plain(&format!("{}: {}", join_row_labels(rows), question.text));
        for line in wrap(&prompt, options.width.max(40) - 2) {
            let _ = writeln!(text, "  {line}");
        }
        for answer in &question.answers {
            let meaning = painter.paint(TextStyle::Dim, &plain(&format!("{}:", answer.meaning)));
            let _ = writeln!(text, "    {meaning}\n      {}", plain(&answer.line));
        }
        text.push('\n');
    }
    text
}

fn join_row_labels(mut rows: Vec<&Row>) -> String {
    rows.dedup_by_key(|row| &row.id);
    rows.iter().map(|row| row_label(&row.id, row.name.as_deref())).collect::<Vec<_>>().join(", ")
}

fn row_label(id: &str, name: Option<&str>) -> String {
    name.filter(|name| *name != id).map_or_else(|| id.to_owned(), |name| format!("{id} ({name})"))
}

/// Returns the first cell of a submission's row, which contains its ID and its owner. If that text
/// is too wide, it is added to `table` as a separate line and the cell is empty.
pub(super) fn name_cell(table: &mut Table, id: &str, owner: Option<&str>) -> Cell {
    let suffix = owner.map_or_else(String::new, |owner| format!(" ({owner})"));
    let name = plain(&format!("{id}{suffix}"));
    if name.width() <= MAX_NAME_WIDTH {
        return name.into();
    }
    table.push_span(name);
    "".into()
}

/// Returns the cells of a submission's row that follow the name, which are the points, the test
/// counts and the status.
fn result_cells(row: &Row) -> Vec<Cell> {
    let tests = row.tests;
    let count = |count: u64, style| match count {
        0 => Cell::new("0", TextStyle::Dim),
        n => Cell::new(n.to_string(), style),
    };
    let status = match row.status {
        Status::Graded => Cell::from(""),
        Status::Review => Cell::new("review", TextStyle::Doubtful),
        other => Cell::new(other.to_string(), TextStyle::Bad),
    };
    vec![
        row.score.points.to_string().into(),
        row.score.of.to_string().into(),
        count(tests.pass, TextStyle::Good),
        count(tests.flaky, TextStyle::Doubtful),
        count(tests.fail, TextStyle::Bad),
        count(tests.not_implemented + tests.undetermined, TextStyle::Plain),
        status,
    ]
}

/// Returns the lines below the table, which show the totals over all submissions.
fn totals_text(class: &Class) -> String {
    let rows = &class.submissions;
    let mut text = status_summary(rows);
    if class.waiting > 0 {
        let _ = write!(text, "; {} still to be graded", class.waiting);
    }
    let _ = writeln!(text, "; seed {}", class.seed);
    if let Some(held) = review_status_summary(rows) {
        let _ = writeln!(text, "provisional status of the submissions under review: {held}");
    }
    let runs: u64 = rows.iter().map(|row| row.runs).sum();
    if let Some([min, median, max]) = score_spread(rows) {
        let runs = plural(runs, "run");
        let _ = writeln!(text, "scores {min}/{median}/{max} (min/median/max), {runs} in total");
    }
    for line in sandbox_warnings(rows) {
        let _ = writeln!(text, "{line}");
    }
    text
}

/// Returns warnings about submissions that ran without some sandbox protections. Submissions with
/// the same warning share one line, which gives their number.
pub(crate) fn sandbox_warnings(rows: &[Row]) -> Vec<String> {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for text in rows.iter().filter_map(|row| row.confinement.as_deref()) {
        *counts.entry(text).or_default() += 1;
    }
    let line = |(text, count)| format!("{}: {}", plural(count, "submission"), plain(text));
    counts.into_iter().map(line).collect()
}

/// Formats the number of submissions with each status, such as `12 submissions: 10 graded, 2 do not
/// build`.
pub(crate) fn status_summary(rows: &[Row]) -> String {
    let total = plural(rows.len() as u64, "submission");
    format!(
        "{total}: {}",
        format_status_counts(&rows.iter().map(|row| row.status).collect::<Vec<_>>())
    )
}

/// Counts the provisional statuses of the submissions under review, such as
/// `1 graded, 2 do not build`. Returns `None` if all these submissions were graded.
pub(crate) fn review_status_summary(rows: &[Row]) -> Option<String> {
    let held: Vec<Status> = rows.iter().filter_map(|row| row.provisional).collect();
    held.iter().any(|status| *status != Status::Graded).then(|| format_status_counts(&held))
}

fn format_status_counts(statuses: &[Status]) -> String {
    let kinds = [
        Status::OutOfTime,
        Status::DoesNotBuild,
        Status::NoSubmission,
        Status::Unreadable,
        Status::NoTests,
        Status::Review,
    ];
    let count = |status| statuses.iter().filter(|other| **other == status).count();
    let mut text = format!("{} graded", count(Status::Graded));
    for status in kinds.into_iter().filter(|&status| count(status) > 0) {
        match (status, count(status)) {
            (Status::DoesNotBuild, n @ 2..) => drop(write!(text, ", {n} do not build")),
            (Status::Review, n) => drop(write!(text, ", {n} under review")),
            (_, n) => drop(write!(text, ", {n} {status}")),
        }
    }
    text
}

/// Returns the minimum, median and maximum points of `rows`, or `None` if `rows` is empty.
pub(crate) fn score_spread(rows: &[Row]) -> Option<[f64; 3]> {
    let mut points: Vec<f64> = rows.iter().map(|row| row.score.points).collect();
    points.sort_by(f64::total_cmp);
    let [low, high] = [points.len().checked_sub(1)? / 2, points.len() / 2];
    Some([*points.first()?, rounded(points[low].midpoint(points[high]), 2), *points.last()?])
}
