//! A class as text: a line for each submission, and the totals.

use std::collections::BTreeMap;
use std::fmt::Write;

use unicode_width::UnicodeWidthStr;

use super::{Class, Question, Row, Status};
use crate::table::{Align, Cell, Table};
use crate::terminal::Options;
use crate::terminal::text::{Painter, TextStyle, plain, wrap};
use crate::units::plural;

/// Lines of a reason that are shown; a submission's report has all of it.
const REASON_LINES: usize = 2;

/// A name that is wider has a line of its own, and does not widen the table for everybody.
const NAME_WIDTH: usize = 40;

/// The end of the heading above questions.
const FOR_YOU: &str = "for you; paste one line below each:";

/// The summary as text, ending in a newline.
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
    for row in class.rows_by_urgency() {
        let mut cells = cells(row);
        cells.insert(0, name(&mut table, &row.id, row.name.as_deref()));
        table.row(cells);
        if let Some(reason) = &row.reason {
            let width = options.width.max(40) - 6;
            let lines = wrap(&plain(reason), width);
            let cut = if lines.len() > REASON_LINES { " …" } else { "" };
            for (at, line) in lines.iter().take(REASON_LINES).enumerate() {
                let end = if at + 1 == REASON_LINES { cut } else { "" };
                table.span(Cell::new(format!("  {line}{end}"), TextStyle::Dim));
            }
        }
    }
    let mut text = listed(class.questions(), FOR_YOU, options);
    for line in table.lines(painter) {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  {line}");
    }
    text.push('\n');
    for line in closing(class).lines().flat_map(|line| wrap(line, options.width.max(40))) {
        let _ = writeln!(text, "{line}");
    }
    text
}

/// The questions of a class that is not graded yet, with those that may fall away set apart.
pub fn questions(class: &Class, options: Options) -> String {
    let all = class.questions().into_iter();
    let (remote, all): (Vec<_>, Vec<_>) = all.partition(|it| it.0.is_remote());
    let (tentative, certain) = all.into_iter().partition(|it| it.0.is_tentative);
    let mut text = listed(certain, FOR_YOU, options);
    text += &listed(tentative, "may fall away when the work is graded, and can wait:", options);
    if !remote.is_empty() {
        let note = format!(
            "These have files that are not tested, which raise a question only if they can give \
             more points: {}",
            names(remote.into_iter().flat_map(|(_, rows)| rows).collect())
        );
        let _ = writeln!(text, "{}\n", wrap(&plain(&note), options.width.max(40)).join("\n"));
    }
    text
}

/// The questions, each with the lines that answer it, and an empty line behind it. Those lines are
/// never wrapped, so that they can be pasted.
fn listed(all: Vec<(&Question, Vec<&Row>)>, heading: &str, options: Options) -> String {
    if all.is_empty() {
        return String::new();
    }
    let painter = Painter { color: options.color };
    let heading = format!("{} {heading}", plural(all.len() as u64, "question"));
    let mut text = format!("{}\n\n", painter.paint(TextStyle::Doubtful, &heading));
    for (question, rows) in all {
        let asked = plain(&format!("{}: {}", names(rows), question.text));
        for line in wrap(&asked, options.width.max(40) - 2) {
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

fn names(mut rows: Vec<&Row>) -> String {
    rows.dedup_by_key(|row| &row.id);
    rows.iter().map(|row| whose(&row.id, row.name.as_deref())).collect::<Vec<_>>().join(", ")
}

fn whose(id: &str, name: Option<&str>) -> String {
    name.filter(|name| *name != id).map_or_else(|| id.to_owned(), |name| format!("{id} ({name})"))
}

/// The first cell of a submission's row.
pub(super) fn name(table: &mut Table, id: &str, whose: Option<&str>) -> Cell {
    let whose = whose.map_or_else(String::new, |whose| format!(" ({whose})"));
    let name = plain(&format!("{id}{whose}"));
    if name.width() <= NAME_WIDTH {
        return name.into();
    }
    table.span(name);
    "".into()
}

/// The others.
fn cells(row: &Row) -> Vec<Cell> {
    let tests = row.tests;
    let count = |count: u64, style| match count {
        0 => Cell::new("0", TextStyle::Dim),
        many => Cell::new(many.to_string(), style),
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

/// The totals over all rows.
fn closing(class: &Class) -> String {
    let rows = &class.submissions;
    let mut text = statuses(rows);
    if class.waiting > 0 {
        let _ = write!(text, "; {} still to be graded", class.waiting);
    }
    let _ = writeln!(text, "; seed {}", class.seed);
    if let Some(held) = held_statuses(rows) {
        let _ = writeln!(text, "of those under review: {held}");
    }
    let runs: u64 = rows.iter().map(|row| row.runs).sum();
    if let Some([least, median, most]) = scores(rows) {
        let runs = plural(runs, "run");
        let _ = writeln!(text, "scores {least}/{median}/{most} (min/median/max), {runs} in all");
    }
    for line in confinements(rows) {
        let _ = writeln!(text, "{line}");
    }
    text
}

/// A line for each way in which submissions were confined less than wholly.
pub(crate) fn confinements(rows: &[Row]) -> Vec<String> {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for words in rows.iter().filter_map(|row| row.confinement.as_deref()) {
        *counts.entry(words).or_default() += 1;
    }
    let line = |(words, count)| format!("{} {}", plural(count, "submission"), plain(words));
    counts.into_iter().map(line).collect()
}

/// `12 submissions: 10 graded, 2 do not build`
pub(crate) fn statuses(rows: &[Row]) -> String {
    let all = plural(rows.len() as u64, "submission");
    format!("{all}: {}", tally(&rows.iter().map(|row| row.status).collect::<Vec<_>>()))
}

/// How far the rows under review came, unless all were graded: `1 graded, 2 do not build`.
pub(crate) fn held_statuses(rows: &[Row]) -> Option<String> {
    let held: Vec<Status> = rows.iter().filter_map(|row| row.provisional).collect();
    held.iter().any(|status| *status != Status::Graded).then(|| tally(&held))
}

fn tally(statuses: &[Status]) -> String {
    let kinds = [
        Status::OutOfTime,
        Status::DoesNotBuild,
        Status::NoSubmission,
        Status::NoTests,
        Status::Review,
    ];
    let with = |status| statuses.iter().filter(|one| **one == status).count();
    let mut text = format!("{} graded", with(Status::Graded));
    for status in kinds.into_iter().filter(|&status| with(status) > 0) {
        match (status, with(status)) {
            (Status::DoesNotBuild, many @ 2..) => drop(write!(text, ", {many} do not build")),
            (Status::Review, many) => drop(write!(text, ", {many} under review")),
            (_, many) => drop(write!(text, ", {many} {status}")),
        }
    }
    text
}

/// The least, the middle and the greatest of the points; `None` without a submission.
pub(crate) fn scores(rows: &[Row]) -> Option<[f64; 3]> {
    let mut points: Vec<f64> = rows.iter().map(|row| row.score.points).collect();
    points.sort_by(f64::total_cmp);
    let [low, high] = [points.len().checked_sub(1)? / 2, points.len() / 2];
    Some([*points.first()?, f64::midpoint(points[low], points[high]), *points.last()?])
}
