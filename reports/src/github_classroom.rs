//! Renders the report for the autograding reporter of GitHub Classroom.
//!
//! GitHub retired Classroom in August 2026. This format is for courses that still run the reporter.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Serialize;

use crate::counts::SuiteCounts;
use crate::format::Format;
use crate::model::{Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::score::Scheme;
use crate::verdict::TestVerdict;
use crate::visible::{HIDDEN_ROW, remark_rows};

/// The output format that the flag `--github-classroom` selects.
pub const FORMAT: Format = Format {
    name: "github-classroom",
    help: "Write a result for GitHub Classroom (a retired service)",
    render: |report, options| {
        render_with_hidden(report, options.points.scheme, &|id| options.is_hidden(id))
    },
    render_ungraded: Some(|ungraded| render_failure(ungraded.reason, ungraded.details)),
};

/// Maximum number of characters in a test's message. The limit is low, because the whole result is
/// passed in an environment variable.
const MAX_TEXT_CHARS: usize = 1_000;

/// The top-level JSON object that the GitHub Classroom reporter reads.
#[derive(Serialize)]
struct Results {
    version: u32,
    status: Status,
    max_score: f64,
    tests: Vec<TestRow>,
}

/// One entry of the `tests` list in the GitHub Classroom result.
#[derive(Serialize)]
struct TestRow {
    name: String,
    status: Status,
    score: f64,
    message: String,
    test_code: String,
    filename: String,
    line_no: u32,
    duration: f64,
}

/// The result of a test. The variants are ordered from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Pass,
    Fail,
    Error,
}

/// Renders the report as one line of Base64-encoded JSON, which is the value of the environment
/// variable `<STEP-ID>_RESULTS`.
pub fn render(report: &Report, scheme: &Scheme) -> String {
    render_with_hidden(report, scheme, &|_| false)
}

/// Renders the report like [`render`], but combines all tests for which `hidden` returns true into
/// a single row.
fn render_with_hidden(report: &Report, scheme: &Scheme, hidden: &dyn Fn(&str) -> bool) -> String {
    let all_tests = report.suites.iter();
    let all_tests = all_tests.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)));
    let rows = |are_hidden: bool| {
        let selected = all_tests.clone().filter(move |(_, test)| hidden(&test.id) == are_hidden);
        selected.map(|(suite, test_report)| test_row(suite, test_report, scheme))
    };
    let mut tests: Vec<TestRow> = rows(false).collect();
    tests.extend(rows(true).map(|row| row.status).max().map(|status| TestRow {
        score: rows(true).map(|row| row.score).sum(),
        ..zero_point_row(status, HIDDEN_ROW.0.to_owned(), HIDDEN_ROW.1.to_owned())
    }));
    let remarks = remark_rows(report, hidden).into_iter();
    tests.extend(remarks.map(|(name, message)| zero_point_row(Status::Fail, name, message)));
    encode_results(scheme.score(&SuiteCounts::from_report(report)).rounded().of, tests)
}

/// Renders the Base64-encoded result for a submission whose tests were not run.
pub fn render_failure(reason: &str, details: &str) -> String {
    let message =
        plain_text::sanitize_and_truncate(&format!("{reason}\n{details}"), MAX_TEXT_CHARS);
    encode_results(0.0, vec![zero_point_row(Status::Error, "build".to_owned(), message)])
}

fn encode_results(max_score: f64, tests: Vec<TestRow>) -> String {
    let status = tests.iter().map(|test| test.status).max().unwrap_or(Status::Error);
    let results = Results { version: 1, status, max_score, tests };
    BASE64_STANDARD.encode(serde_json::to_string(&results).expect("results are always JSON"))
}

/// Creates a row that is worth no points, for a problem that does not belong to a test.
fn zero_point_row(status: Status, name: String, message: String) -> TestRow {
    TestRow {
        name,
        status,
        score: 0.0,
        message,
        test_code: String::new(),
        filename: String::new(),
        line_no: 0,
        duration: 0.0,
    }
}

fn test_row(suite: &SuiteReport, test: &TestReport, scheme: &Scheme) -> TestRow {
    let status = match test.verdict {
        _ if test.is_passed() => Status::Pass,
        TestVerdict::Undetermined => Status::Error,
        _ => Status::Fail,
    };
    let location = test.failures.iter().find_map(|failure| failure.location.as_deref());
    let mut parts = location.unwrap_or_default().split(':');
    let (file, line) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    TestRow {
        name: sanitize_line(&test.id),
        status,
        score: scheme.test(&suite.into(), &test.into()).rounded().points,
        message: plain_text::describe_test(suite, test, MAX_TEXT_CHARS),
        test_code: sanitize_line(&test.course_name),
        filename: sanitize_line(file),
        line_no: line.parse().unwrap_or(0),
        duration: test.wall_s.map_or(0.0, |spread| spread.median),
    }
}
