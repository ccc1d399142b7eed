//! A class as CSV: a line for each submission, under a line of headings.

use std::collections::BTreeSet;

use super::{Class, HandedIn, Platform, Row};
use crate::csv::safe;

/// The summary as CSV.
pub fn render(class: &Class) -> String {
    let suites = class.suites();
    let columns: BTreeSet<&str> =
        class.submissions.iter().flat_map(|row| row.columns.keys().map(String::as_str)).collect();
    let mut writer = ::csv::Writer::from_writer(Vec::new());
    let mut headings = vec!["status".to_owned(), "score".to_owned(), "of".to_owned()];
    let extra = Extra::of(class);
    headings.extend(extra.headings());
    headings.extend(suites.iter().map(|&suite| safe(suite)));
    headings.extend(COUNTS.map(str::to_owned));
    headings.extend(
        ["runs", "failed_runs", "flaky_tests", "wall_s", "reports", "reason"].map(str::to_owned),
    );
    let known =
        |(_, cell): &&Fact| class.submissions.iter().any(|row| cell(&row.handed_in).is_some());
    let facts: Vec<&Fact> = FACTS.iter().filter(known).collect();
    headings.extend(facts.iter().map(|(heading, _)| (*heading).to_owned()));
    let has_questions = class.submissions.iter().any(|row| !row.questions.is_empty());
    headings.extend(has_questions.then(|| "questions".to_owned()));
    let has_notes = class.submissions.iter().any(|row| !row.notes.is_empty());
    headings.extend(has_notes.then(|| "notes".to_owned()));
    let has_grace = class.submissions.iter().any(|row| row.grace.is_some());
    headings.extend(GRACE.iter().filter(|_| has_grace).map(|heading| (*heading).to_owned()));
    // Whoever looks for a heading of ours finds ours, whatever the list calls its columns.
    let of_list = |&column: &&str| {
        let mut ours = headings.iter().map(String::as_str).chain(["id", "name"]);
        let is_ours = ours.any(|heading| heading.eq_ignore_ascii_case(column));
        safe(&if is_ours { format!("list:{column}") } else { column.to_owned() })
    };
    let mut all = vec!["id".to_owned(), "name".to_owned()];
    all.extend(columns.iter().map(of_list));
    all.extend(headings);
    write(&mut writer, &all);
    for row in &class.submissions {
        let mut cells = cells(row, &columns, extra, &suites);
        cells.extend(facts.iter().map(|(_, cell)| safe(&cell(&row.handed_in).unwrap_or_default())));
        let questions: Vec<&str> = row.questions.iter().map(|it| it.text.as_str()).collect();
        cells.extend(has_questions.then(|| safe(&questions.join(" "))));
        cells.extend(has_notes.then(|| safe(&row.notes.join("; "))));
        let grace = row.grace.map(|days| [days.used, days.left].map(|days| days.to_string()));
        cells.extend(grace.unwrap_or_default().into_iter().filter(|_| has_grace));
        write(&mut writer, &cells);
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    String::from_utf8(bytes).expect("what was text is text")
}

const COUNTS: [&str; 5] = ["pass", "flaky", "fail", "not_implemented", "undetermined"];

const GRACE: [&str; 2] = ["grace_days_used", "grace_days_left"];

/// A column about how work was handed in: its heading, and its cell.
type Fact = (&'static str, fn(&HandedIn) -> Option<String>);

/// They come last, and only where a download has them, so that all others keep their places.
const FACTS: [Fact; 4] = [
    ("sid", |it| it.user.clone().filter(|_| it.platform == Some(Platform::Gradescope))),
    ("handed_in_at", |it| it.time.map(|time| time.to_string())),
    ("commit", |it| it.commit.clone()),
    ("repaired", |it| (!it.repaired.is_empty()).then(|| it.repaired.join("; "))),
];

/// Columns that only some classes need.
#[derive(Clone, Copy)]
struct Extra {
    earned: bool,
    days_late: bool,
}

impl Extra {
    fn of(class: &Class) -> Self {
        let rows = &class.submissions;
        Self {
            earned: rows.iter().any(|row| row.earned.is_some()),
            days_late: rows.iter().any(|row| row.days_late.is_some()),
        }
    }

    /// Of two texts, those whose columns are there.
    fn choose(self, [earned, days_late]: [String; 2]) -> impl Iterator<Item = String> {
        let chosen = [self.earned.then_some(earned), self.days_late.then_some(days_late)];
        chosen.into_iter().flatten()
    }

    fn headings(self) -> impl Iterator<Item = String> {
        self.choose(["earned", "days_late"].map(str::to_owned))
    }

    fn cells(self, row: &Row) -> impl Iterator<Item = String> {
        let earned = row.earned.unwrap_or(row.score.points).to_string();
        self.choose([earned, row.days_late.map_or_else(String::new, |days| days.to_string())])
    }
}

fn cells(row: &Row, columns: &BTreeSet<&str>, extra: Extra, suites: &[&str]) -> Vec<String> {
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

fn write(writer: &mut ::csv::Writer<Vec<u8>>, cells: &[String]) {
    writer.write_record(cells).expect("a vector takes everything");
}
