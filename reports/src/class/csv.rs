//! Renders a class summary as CSV, with a header row and one row for each submission.

use std::collections::BTreeSet;

use super::{Class, HandedIn, Platform, Row};
use crate::csv::safe;

/// Renders the class summary as CSV.
pub fn render(class: &Class) -> String {
    let suites = class.suites();
    let columns: BTreeSet<&str> =
        class.submissions.iter().flat_map(|row| row.columns.keys().map(String::as_str)).collect();
    let mut writer = ::csv::Writer::from_writer(Vec::new());
    let mut headings = vec!["status".to_owned(), "score".to_owned(), "of".to_owned()];
    let extra = OptionalColumns::from_class(class);
    headings.extend(extra.headings());
    headings.extend(suites.iter().map(|&suite| safe(suite)));
    headings.extend(VERDICT_HEADINGS.map(str::to_owned));
    headings.extend(
        ["runs", "failed_runs", "flaky_tests", "wall_s", "reports", "reason"].map(str::to_owned),
    );
    let has_values = |(_, cell): &&UploadColumn| {
        class.submissions.iter().any(|row| cell(&row.handed_in).is_some())
    };
    let upload_columns: Vec<&UploadColumn> = UPLOAD_COLUMNS.iter().filter(has_values).collect();
    headings.extend(upload_columns.iter().map(|(heading, _)| (*heading).to_owned()));
    let has_questions = class.submissions.iter().any(|row| !row.questions.is_empty());
    headings.extend(has_questions.then(|| "questions".to_owned()));
    let has_notes = class.submissions.iter().any(|row| !row.notes.is_empty());
    headings.extend(has_notes.then(|| "notes".to_owned()));
    let has_grace = class.submissions.iter().any(|row| row.grace.is_some());
    headings
        .extend(GRACE_HEADINGS.iter().filter(|_| has_grace).map(|heading| (*heading).to_owned()));
    let has_hand_graded = class.submissions.iter().any(|row| row.hand_graded.is_some());
    headings.extend(has_hand_graded.then(|| "hand_graded".to_owned()));
    // Prefix a column of the student list with `list:` if its name collides with a built-in
    // heading, so that a lookup by heading finds the built-in column.
    let list_heading = |&column: &&str| {
        let mut built_in = headings.iter().map(String::as_str).chain(["id", "name"]);
        let is_built_in = built_in.any(|heading| heading.eq_ignore_ascii_case(column));
        safe(&if is_built_in { format!("list:{column}") } else { column.to_owned() })
    };
    let mut header = vec!["id".to_owned(), "name".to_owned()];
    header.extend(columns.iter().map(list_heading));
    header.extend(headings);
    write_row(&mut writer, &header);
    for row in &class.submissions {
        let mut cells = row_cells(row, &columns, extra, &suites);
        cells.extend(
            upload_columns.iter().map(|(_, cell)| safe(&cell(&row.handed_in).unwrap_or_default())),
        );
        let questions: Vec<&str> =
            row.questions.iter().map(|question| question.text.as_str()).collect();
        cells.extend(has_questions.then(|| safe(&questions.join(" "))));
        cells.extend(has_notes.then(|| safe(&row.notes.join("; "))));
        let grace = row.grace.map(|days| [days.used, days.left].map(|days| days.to_string()));
        cells.extend(grace.unwrap_or_default().into_iter().filter(|_| has_grace));
        let hand_graded = row.hand_graded.map(|points| points.to_string());
        cells.extend(has_hand_graded.then(|| hand_graded.unwrap_or_default()));
        write_row(&mut writer, &cells);
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    String::from_utf8(bytes).expect("what was text is text")
}

const VERDICT_HEADINGS: [&str; 5] = ["pass", "flaky", "fail", "not_implemented", "undetermined"];

const GRACE_HEADINGS: [&str; 2] = ["grace_days_used", "grace_days_left"];

/// A CSV column with information about the upload. It consists of the heading and a function that
/// returns the cell's value.
type UploadColumn = (&'static str, fn(&HandedIn) -> Option<String>);

/// The columns with information about the upload. Each column is written only if some submission
/// has a value for it. They follow the standard columns, so that those columns keep their
/// positions.
const UPLOAD_COLUMNS: [UploadColumn; 4] = [
    ("sid", |upload| upload.user.clone().filter(|_| upload.platform == Some(Platform::Gradescope))),
    ("handed_in_at", |upload| upload.time.map(|time| time.to_string())),
    ("commit", |upload| upload.commit.clone()),
    ("repaired", |upload| (!upload.repaired.is_empty()).then(|| upload.repaired.join("; "))),
];

/// Records which of the optional columns `earned` and `days_late` a class needs.
#[derive(Clone, Copy)]
struct OptionalColumns {
    earned: bool,
    days_late: bool,
}

impl OptionalColumns {
    fn from_class(class: &Class) -> Self {
        let rows = &class.submissions;
        Self {
            earned: rows.iter().any(|row| row.earned.is_some()),
            days_late: rows.iter().any(|row| row.days_late.is_some()),
        }
    }

    /// Takes the values for the columns `earned` and `days_late`, and returns only the values whose
    /// column is enabled.
    fn filter_enabled(self, [earned, days_late]: [String; 2]) -> impl Iterator<Item = String> {
        let chosen = [self.earned.then_some(earned), self.days_late.then_some(days_late)];
        chosen.into_iter().flatten()
    }

    fn headings(self) -> impl Iterator<Item = String> {
        self.filter_enabled(["earned", "days_late"].map(str::to_owned))
    }

    fn cells(self, row: &Row) -> impl Iterator<Item = String> {
        let earned = row.earned.unwrap_or(row.score.points).to_string();
        self.filter_enabled([
            earned,
            row.days_late.map_or_else(String::new, |days| days.to_string()),
        ])
    }
}

fn row_cells(
    row: &Row,
    columns: &BTreeSet<&str>,
    extra: OptionalColumns,
    suites: &[&str],
) -> Vec<String> {
    let mut cells = vec![safe(&row.id), safe(row.name.as_deref().unwrap_or_default())];
    let column =
        |&column: &&str| row.columns.get(column).map_or_else(String::new, |cell| safe(cell));
    cells.extend(columns.iter().map(column));
    cells.extend([row.status.to_string(), row.score.points.to_string(), row.score.of.to_string()]);
    cells.extend(extra.cells(row));
    cells.extend(suites.iter().map(|&suite| {
        let score = row.suites.iter().find(|score| score.suite == suite);
        score.map_or_else(String::new, |score| score.score.points.to_string())
    }));
    let tests = row.tests;
    let counts = [tests.pass, tests.flaky, tests.fail, tests.not_implemented, tests.undetermined];
    cells.extend(counts.map(|count| count.to_string()));
    let flaky: Vec<String> = row
        .flaky
        .iter()
        .map(|flaky| format!("{} {:.0} %", flaky.test, flaky.failure_rate * 100.0))
        .collect();
    cells.extend([
        row.runs.to_string(),
        row.failed_runs.to_string(),
        safe(&flaky.join("; ")),
        format!("{:.3}", row.wall_s),
        safe(&row.reports),
        safe(row.reason.as_deref().unwrap_or_default()),
    ]);
    cells
}

fn write_row(writer: &mut ::csv::Writer<Vec<u8>>, cells: &[String]) {
    writer.write_record(cells).expect("a vector takes everything");
}
