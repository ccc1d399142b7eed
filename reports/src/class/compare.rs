//! Two gradings of a class: whose points have changed, and in which tests.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::terminal::name;
use super::{Class, Row, Status};
use crate::compare::{Change, Comparison};
use crate::model::{Report, Seed, Tool};
use crate::remarks::listed;
use crate::score::Score;
use crate::table::{Align, Cell, Table};
use crate::terminal::text::{TextStyle, plain};
use crate::terminal::{Options, Page};
use crate::units::{count, percent, plural, rounded};

/// The schema of such a comparison.
pub const SCHEMA: &str = "lab-class-comparison/1";

/// Two gradings, compared.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Classes {
    /// [`SCHEMA`].
    pub schema: String,
    /// The earlier grading.
    pub before: Session,
    /// The later one.
    pub after: Session,
    /// The chance that is accepted of calling noise a change in some test of the class.
    #[cfg_attr(test, schemars(extend("exclusiveMinimum" = 0, "exclusiveMaximum" = 1)))]
    pub alpha: f64,
    /// All submissions of both, in the order of the later one; those that are gone come last.
    pub submissions: Vec<Compared>,
}

/// Tool and settings with which a class was graded.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Session {
    /// The tool that graded it.
    pub tool: Tool,
    /// The base seed.
    pub seed: Seed,
    /// Runs of each test.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub count: u64,
}

/// A submission in both gradings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Compared {
    /// Id of the submission.
    pub id: String,
    /// Owner of the submission.
    pub name: Option<String>,
    /// Before; none where it is new.
    pub before: Option<Grade>,
    /// After; none where it is gone.
    pub after: Option<Grade>,
    /// Tests that are not as they were.
    pub tests: Vec<ChangedTest>,
}

/// How a submission stood.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Grade {
    /// How far its grading came.
    pub status: Status,
    /// Points of the submission.
    pub score: Score,
}

/// A test that is not as it was.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ChangedTest {
    /// Full id of the test.
    pub test: String,
    /// How the test changed.
    #[cfg_attr(test, schemars(extend("not" = { "const": "same" })))]
    pub change: Change,
}

impl Classes {
    /// Compares two gradings, accepting to call noise a change with a chance of `alpha` (0 to 1) in
    /// the whole class. `reports` reads both reports on a submission, if they are there.
    pub fn of(
        before: &Class,
        after: &Class,
        alpha: f64,
        reports: impl Fn(&Row, &Row) -> Option<(Report, Report)>,
    ) -> Self {
        let by_id = |class: &'_ Class| -> BTreeMap<String, Row> {
            class.submissions.iter().map(|row| (row.id.clone(), row.clone())).collect()
        };
        let (earlier, later) = (by_id(before), by_id(after));
        let both = later.keys().filter(|id| earlier.contains_key(*id)).count();
        let alpha_of_one = alpha / both.max(1) as f64;
        let gone = before.submissions.iter().filter(|row| !later.contains_key(&row.id));
        let submissions = after.submissions.iter().chain(gone).map(|row| {
            let (was, is) = (earlier.get(&row.id), later.get(&row.id));
            let reports = was.zip(is).and_then(|(was, is)| reports(was, is));
            Compared {
                id: row.id.clone(),
                name: row.name.clone(),
                before: was.map(Grade::from),
                after: is.map(Grade::from),
                tests: reports.map_or_else(Vec::new, |(was, is)| changed(&was, &is, alpha_of_one)),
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

    /// Whether a test of some submission got worse, beyond noise, or one that had points has none
    /// of its tests run any more.
    pub fn regressed(&self) -> bool {
        let mut tests = self.submissions.iter().flat_map(|one| &one.tests);
        tests.any(|test| matches!(test.change, Change::Worse | Change::Flakier))
            || self.submissions.iter().any(Compared::is_lost)
    }

    /// As JSON, ending in a newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a comparison is always JSON") + "\n"
    }

    /// As text, ending in a newline.
    pub fn to_text(&self, options: Options) -> String {
        let mut page = Page::new(options);
        for (label, session) in [("before", &self.before), ("after", &self.after)] {
            let Session { tool, seed, count } = session;
            let runs = plural(*count, "run");
            let words = format!("{runs} of each test, seed {seed}, {tool}");
            page.labelled(0, 8, (label, TextStyle::Dim), &words);
        }
        let changed: Vec<&Compared> =
            self.submissions.iter().filter(|one| !one.is_same()).collect();
        if !changed.is_empty() {
            page.blank();
            page.table(2, &table(&changed));
        }
        page.blank();
        page.wrapped(0, &self.closing());
        let alpha = percent(self.alpha);
        let words =
            format!("If nothing has changed, at most {alpha} of comparisons report a change.");
        page.styled(TextStyle::Dim, &words);
        page.into_text()
    }

    /// How many have more points, fewer, or as many as before.
    fn closing(&self) -> String {
        let gains = || self.submissions.iter().filter_map(Compared::gain);
        let with = |is: fn(f64) -> bool| count(gains().filter(|&gain| is(gain)).count() as u64);
        format!(
            "{}: more points for {}, fewer for {}, the same for {}",
            plural(self.submissions.len() as u64, "submission"),
            with(|gain| gain > 0.0),
            with(|gain| gain < 0.0),
            with(|gain| gain == 0.0),
        )
    }
}

impl Compared {
    /// Whether it had points and is not even run now.
    fn is_lost(&self) -> bool {
        let not_run = |is: Grade| !is.status.has_report();
        self.after.is_some_and(not_run) && self.gain().is_some_and(|gain| gain < 0.0)
    }

    fn is_same(&self) -> bool {
        self.before == self.after && self.tests.is_empty()
    }

    /// Points that it has more than before; none where it was not in both.
    fn gain(&self) -> Option<f64> {
        self.before.zip(self.after).map(|(was, is)| is.score.points - was.score.points)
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

/// The tests of a submission that are not as they were.
fn changed(before: &Report, after: &Report, alpha: f64) -> Vec<ChangedTest> {
    let compared = Comparison::of(before, after, alpha).tests.into_iter();
    let changed = compared.filter(|test| test.change != Change::Same);
    changed.map(|test| ChangedTest { test: test.test, change: test.change }).collect()
}

/// Words for the changes of tests, in the order in which the text lists them.
const CHANGES: [(Change, &str); 8] = [
    (Change::Worse, "worse"),
    (Change::Flakier, "flakier"),
    (Change::Better, "better"),
    (Change::Steadier, "steadier"),
    (Change::Undecided, "perhaps noise"),
    (Change::New, "new"),
    (Change::Gone, "gone"),
    (Change::Unknown, "unknown"),
];

fn table(changed: &[&Compared]) -> Table {
    let columns = [
        ("submission", Align::Left),
        ("before", Align::Right),
        ("after", Align::Right),
        ("change", Align::Right),
    ];
    let mut table = Table::new(columns);
    for one in changed {
        let change = match one.gain() {
            Some(gain) if gain > 0.0 => {
                Cell::new(format!("+{}", rounded(gain, 2)), TextStyle::Good)
            }
            Some(gain) if gain < 0.0 => {
                Cell::new(format!("−{}", rounded(-gain, 2)), TextStyle::Bad)
            }
            Some(_) => "0".into(),
            None => "–".into(),
        };
        let name = name(&mut table, &one.id, one.name.as_deref());
        table.row(vec![name, points(one.before), points(one.after), change]);
        for (change, words) in CHANGES {
            let tests = one.tests.iter().filter(|test| test.change == change);
            let tests: Vec<&str> = tests.map(|test| test.test.as_str()).collect();
            if let Some(tests) = listed(&tests) {
                table.span(Cell::new(plain(&format!("  {words}: {tests}")), TextStyle::Dim));
            }
        }
    }
    table
}

/// `24 of 33`
fn points(grade: Option<Grade>) -> Cell {
    let Some(Grade { status, score }) = grade else { return "–".into() };
    let points = format!("{} of {}", score.points, score.of);
    if status == Status::Graded { points.into() } else { format!("{status}, {points}").into() }
}
