//! Renders the report in the `classroom50/result/v1` format of the Classroom 50 platform.
//!
//! Classroom 50 rejects unknown top-level keys, so the result contains only the required keys.
//! Scores are integers.

use jiff::{Timestamp, Unit};
use serde::Serialize;

use crate::format::Format;
use crate::model::{Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::score::{Scheme, Score};
use crate::visible::{HIDDEN_ROW, remark_rows};

/// The output format that the flag `--classroom50` selects.
pub const FORMAT: Format = Format {
    name: "classroom50",
    help: "Write a result for Classroom 50, even if the build fails",
    render: |report, options| {
        let rows = all_rows(report, options.points.scheme, &|id| options.is_hidden(id));
        serialize_results(options.assignment.expect(MISSING_ASSIGNMENT), Timestamp::now(), rows)
    },
    render_ungraded: Some(|ungraded| {
        let about = ungraded.assignment.expect(MISSING_ASSIGNMENT);
        render_failure(ungraded.reason, ungraded.details, about, Timestamp::now())
    }),
};

const MISSING_ASSIGNMENT: &str =
    "the assignment's details are required to write a Classroom 50 result";

/// Name and version of the result schema of Classroom 50.
pub(crate) const SCHEMA: &str = "classroom50/result/v1";

/// Maximum number of characters in the output text of one test.
const MAX_TEXT_CHARS: usize = 8_000;

/// Identifies the assignment and the owner of a submission. Classroom 50 requires this metadata,
/// which a report does not contain. Each field becomes a top-level key of the result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct About {
    /// Name of the classroom on Classroom 50.
    pub classroom: String,
    /// Name of the assignment on Classroom 50.
    pub assignment: String,
    /// Type of the assignment, either `individual` or `group`.
    pub assignment_type: String,
    /// The owner of the submission's repository.
    pub owner: String,
    /// The Git tag of the submission, which starts with `submit/`.
    pub submission: String,
    /// The Git commit that was submitted.
    pub commit: String,
    /// The URL of the submission's release. The default is the submission's Git tag.
    pub release: String,
    /// The URL at which the submission can be reviewed. The default is the submitted commit.
    pub review: String,
}

/// The top-level JSON object of the result. Do not add fields, because Classroom 50 rejects unknown
/// keys.
#[derive(Serialize)]
struct Results<'a> {
    schema: &'static str,
    #[serde(flatten)]
    about: &'a About,
    datetime: String,
    score: u64,
    #[serde(rename = "max-score")]
    max_score: u64,
    tests: Vec<TestRow>,
}

/// One entry of the `tests` list in the result. Classroom 50 preserves additional keys in these
/// entries.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct TestRow {
    test_name: String,
    passed: bool,
    score: u64,
    max_score: u64,
    output: String,
}

/// Renders the result as JSON with a trailing newline. `now` is recorded as the time of the result.
pub fn render(report: &Report, scheme: &Scheme, about: &About, now: Timestamp) -> String {
    serialize_results(about, now, all_rows(report, scheme, &|_| false))
}

/// Returns the result rows for `report`. All tests for which `hidden` returns true are combined
/// into a single row.
fn all_rows(report: &Report, scheme: &Scheme, hidden: &dyn Fn(&str) -> bool) -> Vec<TestRow> {
    let mut visible_rows = Vec::new();
    let mut hidden_rows = Vec::new();
    for suite in &report.suites {
        for (index, row) in suite_rows(suite, scheme).into_iter().enumerate() {
            // A row after the last test row contains the points of the whole suite. That row is
            // hidden only if all tests of the suite are hidden.
            let tests = suite.tests.get(index..=index).unwrap_or(&suite.tests);
            let is_hidden = tests.iter().all(|test| hidden(&test.id));
            if is_hidden { hidden_rows.push(row) } else { visible_rows.push(row) }
        }
    }
    visible_rows.extend((!hidden_rows.is_empty()).then(|| TestRow {
        test_name: HIDDEN_ROW.0.to_owned(),
        passed: hidden_rows.iter().all(|row| row.passed),
        score: hidden_rows.iter().map(|row| row.score).sum(),
        max_score: hidden_rows.iter().map(|row| row.max_score).sum(),
        output: HIDDEN_ROW.1.to_owned(),
    }));
    visible_rows.extend(
        remark_rows(report, hidden).into_iter().map(|(name, text)| zero_point_row(name, text)),
    );
    visible_rows
}

/// Renders the result for a submission whose tests were not run. The result has no points and shows
/// `reason` and `details`.
pub fn render_failure(reason: &str, details: &str, about: &About, now: Timestamp) -> String {
    let output = plain_text::sanitize_and_truncate(&format!("{reason}\n{details}"), MAX_TEXT_CHARS);
    serialize_results(about, now, vec![zero_point_row("build".to_owned(), output)])
}

/// Returns one row for each test of `suite`.
///
/// If any test has fractional points, an extra row contains the points of the whole suite, and the
/// test rows have no points. Rounding each test separately could double the suite's points or
/// reduce them to zero. The same applies if a test has negative points, which Classroom 50 rejects.
fn suite_rows(suite: &SuiteReport, scheme: &Scheme) -> Vec<TestRow> {
    let score = |test: &TestReport| scheme.test(&suite.into(), &test.into());
    let has_plain_points = suite.tests.iter().map(score).all(|score| {
        let Score { points, of: max_points } = score;
        points >= 0.0 && points.fract() == 0.0 && max_points.fract() == 0.0
    });
    let row = |test| {
        let score = if has_plain_points { score(test) } else { Score::default() };
        let output = plain_text::describe_test(suite, test, MAX_TEXT_CHARS);
        TestRow::new(sanitize_line(&test.id), test.is_passed(), score, output)
    };
    let mut rows: Vec<TestRow> = suite.tests.iter().map(row).collect();
    if !has_plain_points {
        let all_passed = suite.tests.iter().all(TestReport::is_passed);
        let output = "This row shows the total points for all tests of this suite.".to_owned();
        let score = scheme.suite(&suite.into());
        rows.push(TestRow::new(
            format!("{} (points)", sanitize_line(&suite.id)),
            all_passed,
            score,
            output,
        ));
    }
    rows
}

impl TestRow {
    fn new(test_name: String, passed: bool, score: Score, output: String) -> Self {
        // The cast to `u64` is valid, because points are finite and not negative.
        let [score, max_score] = [score.points, score.of].map(|points| points.round() as u64);
        Self { test_name, passed, score, max_score, output }
    }
}

/// Creates a failed row that is worth no points.
fn zero_point_row(test_name: String, output: String) -> TestRow {
    TestRow::new(test_name, false, Score::default(), output)
}

fn serialize_results(about: &About, now: Timestamp, tests: Vec<TestRow>) -> String {
    let results = Results {
        schema: SCHEMA,
        about,
        datetime: now.round(Unit::Second).unwrap_or(now).to_string(),
        // Sum the rounded scores of the rows, so that the total matches the rows.
        score: tests.iter().map(|test| test.score).sum(),
        max_score: tests.iter().map(|test| test.max_score).sum(),
        tests,
    };
    serde_json::to_string_pretty(&results).expect("results are always JSON") + "\n"
}
