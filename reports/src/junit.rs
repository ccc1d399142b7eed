//! Renders the report as `JUnit` XML, in the dialect that Jenkins reads and nextest writes.
//!
//! Each test becomes a test case. Each distinct failure after the first becomes an extra element.
//! These elements are `flakyFailure` or `flakyError` for a flaky test, and `rerunFailure` or
//! `rerunError` for a test that always fails.
//!
//! By default, a flaky test is reported as failed, because it shows a real bug that depends on
//! timing. Users who prefer to track flaky tests can have them reported as passed, with the same
//! elements.
//!
//! GitLab shows no text for a test case that passed, and never shows the attribute `message`. Each
//! warning therefore also becomes a skipped test case, whose text GitLab shows.

mod xml;

use std::time::Duration;

use protocol::FailureKind;
use protocol::hint::Explanation;

use self::xml::Element;
use crate::format::Format;
use crate::model::{FailureGroup, Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::verdict::TestVerdict;

/// The output format that the flag `--junit` selects.
pub(crate) const FORMAT: Format = Format {
    name: "junit",
    help: "Write JUnit XML for CI services such as Jenkins and GitLab",
    render: |report, options| render(report, options.flaky),
    render_ungraded: None,
};

/// Maximum number of characters in the description of a test or of a failure.
const MAX_TEXT_CHARS: usize = 20_000;

/// Maximum number of characters in the message of a rerun element, which describes an additional
/// failure of a test.
const MAX_MESSAGE_CHARS: usize = 2_000;

/// Maximum number of rerun elements for one test. Each element describes an additional failure.
const MAX_RERUNS: usize = 20;

/// Name of the suite for failures that no single test shows.
const SESSION_SUITE: &str = "session";

/// Name of the suite for warnings.
const WARNINGS_SUITE: &str = "warnings";

/// Selects whether a flaky test is reported as failed or as passed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Flaky {
    /// A flaky test is reported as failed.
    #[default]
    Fails,
    /// A flaky test is reported as passed, with its failures attached.
    Passes,
}

/// Renders the report as `JUnit` XML.
pub fn render(report: &Report, flaky: Flaky) -> String {
    let mut suites: Vec<Element> =
        report.suites.iter().map(|suite| test_suite(report, suite, flaky)).collect();
    let session_failures = plain_text::describe_session_failures(report);
    if !session_failures.is_empty() {
        let cases = session_failures.into_iter().map(|(name, message)| {
            let failure = Element::new("failure").attribute("message", &message).text(message);
            extra_case(SESSION_SUITE, &name, failure)
        });
        suites.push(group("testsuite", SESSION_SUITE, cases));
    }
    suites.extend(warnings_suite(report));
    group("testsuites", &report.submission.name, suites)
        .attribute("timestamp", start_time(report))
        .attribute("time", format_seconds(report.totals.wall_s))
        .to_document()
}

/// Returns a suite with one skipped test case for each warning, or `None` if there is no warning.
fn warnings_suite(report: &Report) -> Option<Element> {
    let warnings = report.ci_warnings();
    let cases = warnings.iter().zip(1..).map(|(warning, number)| {
        let text = plain_text::sanitize_and_truncate(&warning.lines().join("\n"), MAX_TEXT_CHARS);
        let skipped = Element::new("skipped").attribute("message", &warning.text).text(text);
        // The number makes the name unique, because GitLab keeps only one case for each name.
        extra_case(WARNINGS_SUITE, &format!("{number}. {}", warning.title), skipped)
    });
    (!warnings.is_empty()).then(|| group("testsuite", WARNINGS_SUITE, cases))
}

/// Returns a test case of `suite` that does not stand for a test.
fn extra_case(suite: &str, name: &str, status: Element) -> Element {
    Element::new("testcase")
        .attribute("name", name)
        .attribute("classname", suite)
        .children([status])
}

/// Returns a `system-out` element with `lines`, or `None` if there are no lines.
fn system_out(lines: &[String]) -> Option<Element> {
    let text = plain_text::sanitize_and_truncate(&lines.join("\n"), MAX_TEXT_CHARS);
    // In this element, CI services take `[[ATTACHMENT|path]]` as a reference to a file.
    let text = text.replace("[ATTACHMENT|", "[ ATTACHMENT|");
    (!lines.is_empty()).then(|| Element::new("system-out").text(text))
}

/// Returns a `testsuite` or `testsuites` element, with the totals of the test cases in `children`.
fn group(tag: &'static str, name: &str, children: impl IntoIterator<Item = Element>) -> Element {
    let mut group = Element::new(tag).attribute("name", sanitize_line(name)).children(children);
    for (attribute, counted_tag) in [
        ("tests", "testcase"),
        ("skipped", "skipped"),
        ("failures", "failure"),
        ("errors", "error"),
    ] {
        let count = group.count(counted_tag);
        group = group.attribute(attribute, count);
    }
    group
}

/// Returns the start time of the session, in whole seconds.
fn start_time(report: &Report) -> String {
    report.started.strftime("%Y-%m-%dT%H:%M:%S.000+00:00").to_string()
}

/// Formats a duration. A negative or invalid duration from a stored report becomes 0.
fn format_seconds(seconds: f64) -> String {
    format!("{:.3}", Duration::try_from_secs_f64(seconds).unwrap_or_default().as_secs_f64())
}

fn properties(entries: Vec<(&str, String)>) -> Element {
    Element::new("properties").children(entries.into_iter().map(|(name, value)| {
        Element::new("property").attribute("name", name).attribute("value", value)
    }))
}

fn test_suite(report: &Report, suite: &SuiteReport, flaky: Flaky) -> Element {
    let mut children = vec![properties(vec![
        ("seed", report.seed.to_string()),
        ("clock", suite.clock.unwrap_or(report.clock).to_string()),
        ("tool", sanitize_line(&report.tool.to_string())),
    ])];
    children.extend(suite.tests.iter().map(|test| test_case(suite, test, flaky)));
    let notes: Vec<String> = report.ci_notes().iter().map(|note| format!("note: {note}")).collect();
    children.extend(system_out(&notes));
    group("testsuite", &suite.id, children)
        .attribute("timestamp", start_time(report))
        .attribute("time", format_seconds(suite.tests.iter().map(total_wall_s).sum()))
}

/// Estimates the total wall-clock time of a test's runs from the median time of one run.
fn total_wall_s(test: &TestReport) -> f64 {
    test.wall_s.map_or(0.0, |spread| spread.median) * test.runs as f64
}

fn test_case(suite: &SuiteReport, test: &TestReport, flaky: Flaky) -> Element {
    let mut entries = vec![
        ("verdict", test.words().to_owned()),
        ("runs", test.runs.to_string()),
        ("failed", test.failed.to_string()),
    ];
    entries.extend(test.failure_rate.map(|rate| ("failure-rate", rate.words())));
    Element::new("testcase")
        .attribute("name", sanitize_line(test.short_id()))
        .attribute("classname", sanitize_line(&suite.id))
        .attribute("time", format_seconds(total_wall_s(test)))
        .children([properties(entries)])
        .children(status(suite, test, flaky))
        .children(system_out(&plain_text::warning_lines(test)))
}

/// Returns the elements that describe the result of `test`. A test that passed has no such element.
fn status(suite: &SuiteReport, test: &TestReport, flaky: Flaky) -> Vec<Element> {
    let message = plain_text::describe_outcome(suite, test);
    let message = plain_text::sanitize_and_truncate(&message, MAX_TEXT_CHARS);
    let outcome = |tag| Element::new(tag).attribute("message", &message);
    let reruns = test.failures.iter().map(|failure| rerun(suite, test, failure));
    match test.verdict {
        TestVerdict::Pass if test.is_passed() => Vec::new(),
        _ if test.is_not_run() => vec![outcome("skipped").text(message.clone())],
        TestVerdict::Flaky if flaky == Flaky::Passes => reruns.take(MAX_RERUNS).collect(),
        _ => {
            let status = match test.failures.first() {
                Some(first) => outcome(if is_error(first) { "error" } else { "failure" })
                    .attribute("type", sanitize_line(&first.title())),
                None => outcome("error"),
            };
            let status = status.text(plain_text::describe_test(suite, test, MAX_TEXT_CHARS));
            [status].into_iter().chain(reruns.skip(1).take(MAX_RERUNS)).collect()
        }
    }
}

/// Classifies a failure for `JUnit`. A *failure* means that the submission did not meet a
/// requirement of the test, such as a check or an RPC limit. Other problems, such as a panic or a
/// deadlock, are an *error*.
fn is_error(failure: &FailureGroup) -> bool {
    !failure.kind.is_symptom() && !matches!(failure.kind, FailureKind::Safety | FailureKind::Style)
}

fn rerun(suite: &SuiteReport, test: &TestReport, failure: &FailureGroup) -> Element {
    let tag = match test.verdict {
        TestVerdict::Flaky if is_error(failure) => "flakyError",
        TestVerdict::Flaky => "flakyFailure",
        _ if is_error(failure) => "rerunError",
        _ => "rerunFailure",
    };
    let Explanation { facts, hint } = failure.explanation();
    let message = plain_text::sanitize_and_truncate(&facts, MAX_MESSAGE_CHARS);
    let lines: Vec<String> = failure
        .location
        .iter()
        .map(|location| format!("at {location}"))
        .chain(hint.map(|hint| format!("look at {hint}")))
        .chain(plain_text::replay_command(suite, failure))
        .chain(failure.details.iter().cloned())
        .chain(plain_text::output_lines(failure))
        .collect();
    let details = plain_text::sanitize_and_truncate(&lines.join("\n"), MAX_TEXT_CHARS);
    Element::new(tag)
        .attribute("message", message)
        .attribute("type", sanitize_line(&failure.title()))
        .children([Element::new("stackTrace").text(details)])
}
