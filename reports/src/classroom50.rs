//! The report as Classroom 50 reads it: `classroom50/result/v1`. It refuses keys that it does not
//! know, so that nothing stands here besides what it asks for; scores are whole numbers.

use jiff::{Timestamp, Unit};
use serde::{Deserialize, Serialize};

use crate::account::{self, words};
use crate::format::Format;
use crate::model::{Report, SuiteReport, TestReport};
use crate::score::{Scheme, Score};
use crate::visible::{HIDDEN_ROW, remark_rows};

/// The format `--classroom50`.
pub const FORMAT: Format = Format {
    name: "classroom50",
    help: "Write a result for Classroom 50; if the submission does not build, it says why",
    render: |report, options| {
        let rows = all_rows(report, options.points.scheme, &|id| options.hides(id));
        written(options.assignment.expect(NEEDED), Timestamp::now(), rows)
    },
    render_ungraded: Some(|ungraded| {
        let about = ungraded.assignment.expect(NEEDED);
        render_failure(ungraded.reason, ungraded.details, about, Timestamp::now())
    }),
};

const NEEDED: &str = "a result for Classroom 50 needs the assignment";

/// The schema.
pub const SCHEMA: &str = "classroom50/result/v1";

/// Most characters of what is told of a test.
const TEXT_CHARS: usize = 8_000;

/// Facts that a report does not know: which assignment this is, and whose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct About {
    /// The classroom.
    pub classroom: String,
    /// The assignment.
    pub assignment: String,
    /// Kind of the assignment: `individual`, `group`.
    pub assignment_type: String,
    /// The owner of the repository.
    pub owner: String,
    /// The tag of the submission; it begins with `submit/`.
    pub submission: String,
    /// The commit.
    pub commit: String,
    /// The release of the submission.
    pub release: String,
    /// Where it is reviewed.
    pub review: String,
}

/// The result as it is written; unknown keys are refused, so that there are no others.
#[derive(Serialize)]
struct Results<'a> {
    schema: &'static str,
    classroom: &'a str,
    assignment: &'a str,
    assignment_type: &'a str,
    owner: &'a str,
    submission: &'a str,
    commit: &'a str,
    release: &'a str,
    review: &'a str,
    datetime: String,
    score: u64,
    #[serde(rename = "max-score")]
    max_score: u64,
    tests: Vec<Row>,
}

/// A test of it. What it does not ask for is kept.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Row {
    test_name: String,
    passed: bool,
    score: u64,
    max_score: u64,
    output: String,
}

/// The result as JSON, ending in a newline. It is of the moment `now`.
pub fn render(report: &Report, scheme: &Scheme, about: &About, now: Timestamp) -> String {
    written(about, now, all_rows(report, scheme, &|_| false))
}

/// The rows of `report`, with one for all tests that are `hidden`.
fn all_rows(report: &Report, scheme: &Scheme, hidden: &dyn Fn(&str) -> bool) -> Vec<Row> {
    let mut shown = Vec::new();
    let mut withheld = Vec::new();
    for suite in &report.suites {
        for (at, row) in rows(suite, scheme).into_iter().enumerate() {
            // A row after those of the tests is about all of them.
            let tests = suite.tests.get(at..=at).unwrap_or(&suite.tests);
            let is_hidden = tests.iter().all(|test| hidden(&test.id));
            if is_hidden { withheld.push(row) } else { shown.push(row) }
        }
    }
    shown.extend((!withheld.is_empty()).then(|| Row {
        test_name: HIDDEN_ROW.0.to_owned(),
        passed: withheld.iter().all(|row| row.passed),
        score: withheld.iter().map(|row| row.score).sum(),
        max_score: withheld.iter().map(|row| row.max_score).sum(),
        output: HIDDEN_ROW.1.to_owned(),
    }));
    shown.extend(remark_rows(report, hidden).into_iter().map(|(name, text)| pointless(name, text)));
    shown
}

/// The result of a submission of which no test was run: no points, and why.
pub fn render_failure(reason: &str, details: &str, about: &About, now: Timestamp) -> String {
    let output = account::bounded(&format!("{reason}\n{details}"), TEXT_CHARS);
    written(about, now, vec![pointless("build".to_owned(), output)])
}

/// The tests of a suite. Where they are worth parts of points, rounding each of them could double
/// the suite's points or lose them; then the points stand in a row of their own.
fn rows(suite: &SuiteReport, scheme: &Scheme) -> Vec<Row> {
    let score = |test: &TestReport| scheme.test(&suite.into(), &test.into());
    let is_whole = suite.tests.iter().map(score).all(|score| {
        let Score { points, of } = score;
        points.fract() == 0.0 && of.fract() == 0.0
    });
    let row = |test| {
        let score = if is_whole { score(test) } else { Score::default() };
        let output = account::of_test(suite, test, TEXT_CHARS);
        Row::new(words(&test.id), test.is_passed(), score, output)
    };
    let mut rows: Vec<Row> = suite.tests.iter().map(row).collect();
    if !is_whole {
        let all_passed = suite.tests.iter().all(TestReport::is_passed);
        let output = "The points for all tests of this suite together.".to_owned();
        let score = scheme.suite(&suite.into());
        rows.push(Row::new(format!("{} (points)", words(&suite.id)), all_passed, score, output));
    }
    rows
}

impl Row {
    fn new(test_name: String, passed: bool, score: Score, output: String) -> Self {
        // Points are finite and not negative.
        let [score, max_score] = [score.points, score.of].map(|points| points.round() as u64);
        Self { test_name, passed, score, max_score, output }
    }
}

/// Something that failed and has no points.
fn pointless(test_name: String, output: String) -> Row {
    Row::new(test_name, false, Score::default(), output)
}

fn written(about: &About, now: Timestamp, tests: Vec<Row>) -> String {
    let results = Results {
        schema: SCHEMA,
        classroom: &about.classroom,
        assignment: &about.assignment,
        assignment_type: &about.assignment_type,
        owner: &about.owner,
        submission: &about.submission,
        commit: &about.commit,
        release: &about.release,
        review: &about.review,
        datetime: now.round(Unit::Second).unwrap_or(now).to_string(),
        // The sum of what stands below it, which is rounded.
        score: tests.iter().map(|test| test.score).sum(),
        max_score: tests.iter().map(|test| test.max_score).sum(),
        tests,
    };
    serde_json::to_string_pretty(&results).expect("results are always JSON") + "\n"
}
