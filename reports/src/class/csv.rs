//! Renders a class summary as CSV, with a header row and one row for each submission.

use std::collections::BTreeSet;

use super::{Class, Platform, Row};
use crate::csv::safe;

/// The columns of a class summary, each with its heading and one cell for each of the `rows`.
struct Columns<'a> {
    rows: &'a [Row],
    all: Vec<(String, Vec<String>)>,
}

impl Columns<'_> {
    /// Appends a column. `cell` must escape any text with [`safe`].
    fn add<T: ToString>(&mut self, heading: &str, cell: impl Fn(&Row) -> T) {
        let cells = self.rows.iter().map(|row| cell(row).to_string());
        self.all.push((safe(heading), cells.collect()));
    }

    /// Appends a column only if some submission has a value for it.
    fn add_if_used<T: ToString>(&mut self, heading: &str, cell: impl Fn(&Row) -> Option<T>) {
        if self.rows.iter().any(|row| cell(row).is_some()) {
            self.add(heading, |row| cell(row).map_or_default(|value| value.to_string()));
        }
    }
}

/// Renders the class summary as CSV.
pub fn render(class: &Class) -> String {
    let grades = grade_columns(class);
    let mut columns = student_columns(class, &grades);
    columns.all.extend(grades.all);
    let mut writer = ::csv::Writer::from_writer(Vec::new());
    let headings = columns.all.iter().map(|(heading, _)| heading);
    writer.write_record(headings).expect("a vector takes everything");
    for index in 0..class.submissions.len() {
        let cells = columns.all.iter().map(|(_, cells)| &cells[index]);
        writer.write_record(cells).expect("a vector takes everything");
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    String::from_utf8(bytes).expect("what was text is text")
}

/// Returns the ID, the name and the columns of the student list.
fn student_columns<'a>(class: &'a Class, grades: &Columns<'_>) -> Columns<'a> {
    let mut columns = Columns { rows: &class.submissions, all: Vec::new() };
    columns.add("id", |row| safe(&row.id));
    columns.add("name", |row| row.name.as_deref().map_or_default(safe));
    let listed: BTreeSet<&String> =
        columns.rows.iter().flat_map(|row| row.columns.keys()).collect();
    for name in listed {
        // Prefix a column of the student list with `list:` if its name collides with a built-in
        // heading, so that a lookup by heading finds the built-in column.
        let mut built_in = grades.all.iter().map(|(heading, _)| &**heading).chain(["id", "name"]);
        let is_built_in = built_in.any(|heading| heading.eq_ignore_ascii_case(name));
        let heading = if is_built_in { &format!("list:{name}") } else { name };
        columns.add(heading, |row| row.columns.get(name).map_or_default(|cell| safe(cell)));
    }
    columns
}

/// Returns the columns about the grade, the tests and the upload.
fn grade_columns(class: &Class) -> Columns<'_> {
    let mut columns = Columns { rows: &class.submissions, all: Vec::new() };
    columns.add("status", |row| row.status);
    columns.add("score", |row| row.score.points);
    columns.add("of", |row| row.score.of);
    if class.submissions.iter().any(|row| row.earned.is_some()) {
        columns.add("earned", |row| row.earned.unwrap_or(row.score.points));
    }
    columns.add_if_used("days_late", |row| row.days_late);
    for suite in class.suites() {
        columns.add(suite, |row| {
            let score = row.suites.iter().find(|score| score.suite == suite);
            score.map_or_default(|score| score.score.points.to_string())
        });
    }
    columns.add("pass", |row| row.tests.pass);
    columns.add("flaky", |row| row.tests.flaky);
    columns.add("fail", |row| row.tests.fail);
    columns.add("not_implemented", |row| row.tests.not_implemented);
    columns.add("undetermined", |row| row.tests.undetermined);
    columns.add("runs", |row| row.runs);
    columns.add("failed_runs", |row| row.failed_runs);
    columns.add("flaky_tests", |row| {
        let tests = row.flaky.iter();
        let rates =
            tests.map(|flaky| format!("{} {:.0} %", flaky.test, flaky.failure_rate * 100.0));
        join_safely(rates, "; ").unwrap_or_default()
    });
    columns.add("wall_s", |row| format!("{:.3}", row.wall_s));
    columns.add("reports", |row| safe(&row.reports));
    columns.add("reason", |row| row.reason.as_deref().map_or_default(safe));
    // These optional columns follow the standard columns, so that those keep their positions.
    columns.add_if_used("sid", |row| {
        let is_gradescope = row.handed_in.platform == Some(Platform::Gradescope);
        row.handed_in.user.as_deref().filter(|_| is_gradescope).map(safe)
    });
    columns.add_if_used("handed_in_at", |row| Some(safe(&row.handed_in.time?.to_string())));
    columns.add_if_used("commit", |row| row.handed_in.commit.as_deref().map(safe));
    columns.add_if_used("repaired", |row| join_safely(&row.handed_in.repaired, "; "));
    columns.add_if_used("questions", |row| {
        join_safely(row.questions.iter().map(|question| &question.text), " ")
    });
    columns.add_if_used("notes", |row| join_safely(&row.notes, "; "));
    columns.add_if_used("grace_days_used", |row| Some(row.grace?.used));
    columns.add_if_used("grace_days_left", |row| Some(row.grace?.left));
    columns.add_if_used("hand_graded", |row| row.hand_graded);
    columns
}

/// Joins `texts` into one escaped cell. Returns `None` if there are no texts.
fn join_safely(texts: impl IntoIterator<Item: Into<String>>, separator: &str) -> Option<String> {
    let texts: Vec<String> = texts.into_iter().map(Into::into).collect();
    (!texts.is_empty()).then(|| safe(&texts.join(separator)))
}
