//! The report as the autograding reporter of GitHub Classroom reads it. GitHub retired Classroom in
//! August 2026; this is for courses that still run the reporter.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::Serialize;

use crate::account::{self, words};
use crate::counts::SuiteCounts;
use crate::format::Format;
use crate::model::{Report, SuiteReport, TestReport};
use crate::score::Scheme;
use crate::verdict::TestVerdict;
use crate::visible::{HIDDEN_ROW, remark_rows};

/// The format `--github-classroom`.
pub const FORMAT: Format = Format {
    name: "github-classroom",
    help: "Write a result for the reporter of the retired GitHub Classroom",
    render: |report, options| render_hiding(report, options.points.scheme, &|id| options.hides(id)),
    render_ungraded: Some(|ungraded| render_failure(ungraded.reason, ungraded.details)),
};

/// Most characters of a test's message: the whole result travels in an environment variable.
const TEXT_CHARS: usize = 1_000;

/// The result as it is written.
#[derive(Serialize)]
struct Results {
    version: u32,
    status: Status,
    max_score: f64,
    tests: Vec<Row>,
}

/// One test of the result.
#[derive(Serialize)]
struct Row {
    name: String,
    status: Status,
    score: f64,
    message: String,
    test_code: String,
    filename: String,
    line_no: u32,
    duration: f64,
}

/// How a test came out, the worst last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Status {
    Pass,
    Fail,
    Error,
}

/// The value of `<STEP-ID>_RESULTS`: base64 of JSON, in one line.
pub fn render(report: &Report, scheme: &Scheme) -> String {
    render_hiding(report, scheme, &|_| false)
}

/// Like [`render`], with one row for all tests that are `hidden`.
fn render_hiding(report: &Report, scheme: &Scheme, hidden: &dyn Fn(&str) -> bool) -> String {
    let all = report.suites.iter();
    let all = all.flat_map(|suite| suite.tests.iter().map(move |test| (suite, test)));
    let rows = |are_hidden: bool| {
        let meant = all.clone().filter(move |(_, of)| hidden(&of.id) == are_hidden);
        meant.map(|(suite, of)| test(suite, of, scheme))
    };
    let mut tests: Vec<Row> = rows(false).collect();
    tests.extend(rows(true).map(|row| row.status).max().map(|status| Row {
        score: rows(true).map(|row| row.score).sum(),
        ..pointless(status, HIDDEN_ROW.0.to_owned(), HIDDEN_ROW.1.to_owned())
    }));
    let remarks = remark_rows(report, hidden).into_iter();
    tests.extend(remarks.map(|(name, message)| pointless(Status::Fail, name, message)));
    encoded(scheme.score(&SuiteCounts::of(report)).rounded().of, tests)
}

/// The same for a submission of which no test was run.
pub fn render_failure(reason: &str, details: &str) -> String {
    let message = account::bounded(&format!("{reason}\n{details}"), TEXT_CHARS);
    encoded(0.0, vec![pointless(Status::Error, "build".to_owned(), message)])
}

fn encoded(max_score: f64, tests: Vec<Row>) -> String {
    let status = tests.iter().map(|test| test.status).max().unwrap_or(Status::Error);
    let results = Results { version: 1, status, max_score, tests };
    BASE64_STANDARD.encode(serde_json::to_string(&results).expect("results are always JSON"))
}

/// A row without points, for a problem that belongs to no test.
fn pointless(status: Status, name: String, message: String) -> Row {
    Row {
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

fn test(suite: &SuiteReport, test: &TestReport, scheme: &Scheme) -> Row {
    let status = match test.verdict {
        _ if test.is_passed() => Status::Pass,
        TestVerdict::Undetermined => Status::Error,
        _ => Status::Fail,
    };
    let location = test.failures.iter().find_map(|failure| failure.location.as_deref());
    let mut place = location.unwrap_or_default().split(':');
    let (file, line) = (place.next().unwrap_or_default(), place.next().unwrap_or_default());
    Row {
        name: words(&test.id),
        status,
        score: scheme.test(&suite.into(), &test.into()).rounded().points,
        message: account::of_test(suite, test, TEXT_CHARS),
        test_code: words(&test.course_name),
        filename: words(file),
        line_no: line.parse().unwrap_or(0),
        duration: test.wall_s.map_or(0.0, |spread| spread.median),
    }
}
