//! Compares two gradings of a class, to find the submissions whose points changed and the tests
//! that changed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::terminal::name_cell;
use super::{Class, Row, Status};
use crate::compare::{Change, Comparison};
use crate::model::{Report, Seed, Tool};
use crate::remarks::listed;
use crate::score::Score;
use crate::table::{Align, Cell, Table};
use crate::terminal::text::{TextStyle, plain};
use crate::terminal::{Options, Page};
use crate::units::{count, percent, plural, rounded};

/// Name and version of the JSON schema of a class comparison.
pub const SCHEMA: &str = "lab-class-comparison/1";

/// The comparison of two gradings of the same class.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Classes {
    /// Name and version of the JSON schema. The value is [`SCHEMA`].
    pub schema: String,
    /// The tool and the settings of the earlier grading.
    pub before: Session,
    /// The tool and the settings of the later grading.
    pub after: Session,
    /// The significance level for the whole class. It is the accepted probability that random
    /// variation in any test is reported as a change.
    #[cfg_attr(test, schemars(extend("exclusiveMinimum" = 0, "exclusiveMaximum" = 1)))]
    pub alpha: f64,
    /// The submissions of both gradings, in the order of the later grading. Submissions that exist
    /// only in the earlier grading come last.
    pub submissions: Vec<Compared>,
}

/// The tool and the settings with which a class was graded.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Session {
    /// Name and version of the program that graded the class.
    pub tool: Tool,
    /// The base seed that was used for all submissions.
    pub seed: Seed,
    /// Number of runs of each test.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub count: u64,
}

/// The results of one submission in the earlier and the later grading.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Compared {
    /// ID of the submission.
    pub id: String,
    /// Name of the submission's owner, if it is known.
    pub name: Option<String>,
    /// The grade in the earlier grading. `None` if the submission exists only in the later grading.
    pub before: Option<Grade>,
    /// The grade in the later grading. `None` if the submission exists only in the earlier grading.
    pub after: Option<Grade>,
    /// The tests whose results differ between the two gradings.
    pub tests: Vec<ChangedTest>,
}

/// The status and the score of a submission in one grading.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Grade {
    /// The grading status of the submission.
    pub status: Status,
    /// The score of the submission.
    pub score: Score,
}

/// A test whose result differs between the two gradings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ChangedTest {
    /// Full ID of the test.
    pub(crate) test: String,
    /// The way in which the test's result changed.
    #[cfg_attr(test, schemars(extend("not" = { "const": "same" })))]
    pub(crate) change: Change,
}

impl Classes {
    /// Compares two gradings of a class.
    ///
    /// `alpha` (0 to 1) is the accepted probability that random variation anywhere in the class is
    /// reported as a change. `reports` loads the earlier and the later report of a submission, or
    /// returns `None` if they are unavailable.
    pub fn between(
        before: &Class,
        after: &Class,
        alpha: f64,
        reports: impl Fn(&Row, &Row) -> Option<(Report, Report)>,
    ) -> Self {
        let by_id = |class: &'_ Class| -> BTreeMap<String, Row> {
            class.submissions.iter().map(|row| (row.id.clone(), row.clone())).collect()
        };
        let (earlier, later) = (by_id(before), by_id(after));
        let common_count = later.keys().filter(|id| earlier.contains_key(*id)).count();
        let row_alpha = alpha / common_count.max(1) as f64;
        let removed = before.submissions.iter().filter(|row| !later.contains_key(&row.id));
        let submissions = after.submissions.iter().chain(removed).map(|row| {
            let (old, new) = (earlier.get(&row.id), later.get(&row.id));
            let reports = old.zip(new).and_then(|(old, new)| reports(old, new));
            Compared {
                id: row.id.clone(),
                name: row.name.clone(),
                before: old.map(Grade::from),
                after: new.map(Grade::from),
                tests: reports
                    .map_or_else(Vec::new, |(old, new)| changed_tests(&old, &new, row_alpha)),
            }
        });
        Self {
            schema: SCHEMA.to_owned(),
            before: before.into(),
            after: after.into(),
            alpha,
            submissions: submissions.collect(),
        }
    }

    /// Returns whether any test of any submission got significantly worse, or a submission lost
    /// points because its tests were not run in the later grading.
    pub fn regressed(&self) -> bool {
        let mut tests = self.submissions.iter().flat_map(|submission| &submission.tests);
        tests.any(|test| matches!(test.change, Change::Worse | Change::Flakier))
            || self.submissions.iter().any(Compared::is_no_longer_run)
    }

    /// Serializes the comparison as JSON with a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a comparison is always JSON") + "\n"
    }

    /// Renders the comparison as text with a trailing newline.
    pub fn to_text(&self, options: Options) -> String {
        let mut page = Page::new(options);
        for (label, session) in [("before", &self.before), ("after", &self.after)] {
            let Session { tool, seed, count } = session;
            let runs = plural(*count, "run");
            let text = format!("{runs} of each test, seed {seed}, {tool}");
            page.labelled(0, 8, (label, TextStyle::Dim), &text);
        }
        let changed: Vec<&Compared> =
            self.submissions.iter().filter(|submission| !submission.is_same()).collect();
        if !changed.is_empty() {
            page.blank_line();
            page.table(2, &changes_table(&changed));
        }
        page.blank_line();
        page.wrapped(0, &self.summary_line());
        let alpha = percent(self.alpha);
        let text = format!(
            "Test results vary by chance. If nothing really changed, the probability of reporting \
             a change is at most {alpha}."
        );
        page.styled(TextStyle::Dim, &text);
        page.into_text()
    }

    /// Returns a line that counts the submissions whose points rose, fell or stayed the same.
    fn summary_line(&self) -> String {
        let gains = || self.submissions.iter().filter_map(Compared::point_change);
        let count_if =
            |matches: fn(f64) -> bool| count(gains().filter(|&gain| matches(gain)).count() as u64);
        format!(
            "{}: {} with more points, {} with fewer points, {} unchanged",
            plural(self.submissions.len() as u64, "submission"),
            count_if(|gain| gain > 0.0),
            count_if(|gain| gain < 0.0),
            count_if(|gain| gain == 0.0),
        )
    }
}

impl Compared {
    /// Returns whether the submission lost points, and its tests were not run in the later grading.
    fn is_no_longer_run(&self) -> bool {
        let not_run = |grade: Grade| !grade.status.has_report();
        self.after.is_some_and(not_run) && self.point_change().is_some_and(|gain| gain < 0.0)
    }

    fn is_same(&self) -> bool {
        self.before == self.after && self.tests.is_empty()
    }

    /// Returns the later points minus the earlier points, or `None` if the submission is missing
    /// from either grading.
    fn point_change(&self) -> Option<f64> {
        self.before.zip(self.after).map(|(old, new)| new.score.points - old.score.points)
    }
}

impl From<&Class> for Session {
    fn from(class: &Class) -> Self {
        Self { tool: class.tool.clone(), seed: class.seed, count: class.count }
    }
}

impl From<&Row> for Grade {
    fn from(row: &Row) -> Self {
        Self { status: row.status, score: row.score }
    }
}

/// Returns the tests whose results differ between two reports of a submission.
fn changed_tests(before: &Report, after: &Report, alpha: f64) -> Vec<ChangedTest> {
    let compared = Comparison::between(before, after, alpha).tests.into_iter();
    let changed = compared.filter(|test| test.change != Change::Same);
    changed.map(|test| ChangedTest { test: test.test, change: test.change }).collect()
}

/// The label of each kind of test change, in the order in which the text output lists the changes.
const CHANGE_LABELS: [(Change, &str); 8] = [
    (Change::Worse, "worse"),
    (Change::Flakier, "flakier"),
    (Change::Better, "better"),
    (Change::Steadier, "steadier"),
    (Change::Undecided, "undecided (may be chance)"),
    (Change::New, "new"),
    (Change::Gone, "gone"),
    (Change::Unknown, "unknown"),
];

fn changes_table(changed: &[&Compared]) -> Table {
    let columns = [
        ("submission", Align::Left),
        ("before", Align::Right),
        ("after", Align::Right),
        ("change", Align::Right),
    ];
    let mut table = Table::new(columns);
    for submission in changed {
        let change = match submission.point_change() {
            Some(gain) if gain > 0.0 => {
                Cell::new(format!("+{}", rounded(gain, 2)), TextStyle::Good)
            }
            Some(gain) if gain < 0.0 => {
                Cell::new(format!("−{}", rounded(-gain, 2)), TextStyle::Bad)
            }
            Some(_) => "0".into(),
            None => "–".into(),
        };
        let name = name_cell(&mut table, &submission.id, submission.name.as_deref());
        table.push_row(vec![
            name,
            grade_cell(submission.before),
            grade_cell(submission.after),
            change,
        ]);
        for (change, label) in CHANGE_LABELS {
            let tests = submission.tests.iter().filter(|test| test.change == change);
            let tests: Vec<&str> = tests.map(|test| test.test.as_str()).collect();
            if let Some(tests) = listed(&tests) {
                table.push_span(Cell::new(plain(&format!("  {label}: {tests}")), TextStyle::Dim));
            }
        }
    }
    table
}

/// Formats a grade as a table cell, such as `24 of 33`.
fn grade_cell(grade: Option<Grade>) -> Cell {
    let Some(Grade { status, score }) = grade else { return "–".into() };
    let points = format!("{} of {}", score.points, score.of);
    if status == Status::Graded { points.into() } else { format!("{status}, {points}").into() }
}
