//! Renders the report as `JUnit` XML, in the dialect that Jenkins reads and nextest writes.
//!
//! Each test becomes a test case. Each distinct failure after the first becomes an extra element.
//! These elements are `flakyFailure` or `flakyError` for a flaky test, and `rerunFailure` or
//! `rerunError` for a test that always fails.
//!
//! By default, a flaky test is reported as failed, because it shows a real bug that depends on
//! timing. Users who prefer to track flaky tests can have them reported as passed, with the same
//! elements.

use std::time::Duration;

use protocol::FailureKind;
use quick_junit::{
    FlakyOrRerun, NonSuccessKind, Report as Junit, TestCase, TestCaseStatus, TestRerun, TestSuite,
};

use crate::format::Format;
use crate::model::{FailureGroup, Report, SuiteReport, TestReport};
use crate::plain_text::{self, sanitize_line};
use crate::verdict::TestVerdict;

/// The output format that the flag `--junit` selects.
pub const FORMAT: Format = Format {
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
    let mut junit = Junit::new(sanitize_line(&report.submission.name));
    junit.set_time(to_duration(report.totals.wall_s));
    junit.timestamp = start_time(report);
    for suite in &report.suites {
        junit.add_test_suite(test_suite(report, suite, flaky));
    }
    let overruns = plain_text::describe_overruns(report);
    if !overruns.is_empty() {
        let mut suite = TestSuite::new("time limits");
        for (name, message) in overruns {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_message(message);
            suite.add_test_case(TestCase::new(name, status));
        }
        junit.add_test_suite(suite);
    }
    junit.to_string().expect("a string takes all")
}

/// Returns the start time of the session.
fn start_time(report: &Report) -> Option<chrono::DateTime<chrono::FixedOffset>> {
    chrono::DateTime::from_timestamp(report.started.as_second(), 0).map(Into::into)
}

fn test_suite(report: &Report, suite_report: &SuiteReport, flaky: Flaky) -> TestSuite {
    let mut suite = TestSuite::new(sanitize_line(&suite_report.id));
    suite.timestamp = start_time(report);
    suite.add_property(("seed", report.seed.to_string().as_str()));
    suite.add_property(("clock", suite_report.clock.unwrap_or(report.clock).to_string().as_str()));
    suite.add_property(("tool", sanitize_line(&report.tool.to_string()).as_str()));
    let mut total_s = 0.0;
    for test in &suite_report.tests {
        // Estimate the total wall-clock time of the test's runs from the median time of one run.
        let wall_s = test.wall_s.map_or(0.0, |spread| spread.median) * test.runs as f64;
        total_s += wall_s;
        let mut case =
            TestCase::new(sanitize_line(test.short_id()), status(suite_report, test, flaky));
        case.set_classname(sanitize_line(&suite_report.id));
        case.set_time(to_duration(wall_s));
        case.add_property(("verdict", test.words()));
        case.add_property(("runs", test.runs.to_string().as_str()));
        case.add_property(("failed", test.failed.to_string().as_str()));
        if let Some(rate) = test.failure_rate {
            case.add_property(("failure-rate", rate.words().as_str()));
        }
        if let Some(line) = plain_text::unobserved_line(test) {
            case.set_system_out(sanitize_line(&line));
        }
        suite.add_test_case(case);
    }
    suite.set_time(to_duration(total_s));
    suite
}

fn to_duration(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

fn status(suite: &SuiteReport, test: &TestReport, flaky: Flaky) -> TestCaseStatus {
    let text = || plain_text::describe_test(suite, test, MAX_TEXT_CHARS);
    match test.verdict {
        TestVerdict::Pass if test.is_passed() => TestCaseStatus::success(),
        _ if test.verdict == TestVerdict::NotImplemented || test.is_not_run() => {
            let mut status = TestCaseStatus::skipped();
            status.set_message(plain_text::describe_outcome(suite, test));
            status
        }
        TestVerdict::Flaky if flaky == Flaky::Passes => {
            let mut status = TestCaseStatus::success();
            status.add_reruns(
                test.failures.iter().take(MAX_RERUNS).map(|failure| rerun(suite, failure)),
            );
            status
        }
        _ => {
            let first = test.failures.first();
            let mut status =
                TestCaseStatus::non_success(first.map_or(NonSuccessKind::Error, non_success_kind));
            status.set_message(plain_text::describe_outcome(suite, test));
            if let Some(first) = first {
                status.set_type(sanitize_line(&first.title()));
            }
            status.set_description(text());
            status.add_reruns(
                test.failures.iter().skip(1).take(MAX_RERUNS).map(|failure| rerun(suite, failure)),
            );
            if test.verdict == TestVerdict::Flaky {
                status.set_rerun_kind(FlakyOrRerun::Flaky);
            }
            status
        }
    }
}

/// Classifies a failure for `JUnit`. A `Failure` means that the submission did not meet a
/// requirement of the test, such as a check or an RPC limit. Other problems, such as a panic or a
/// deadlock, are an `Error`.
fn non_success_kind(failure: &FailureGroup) -> NonSuccessKind {
    use FailureKind::{ByteLimit, Check, Liveness, RpcLimit, Safety, Style, TimeLimit};
    match failure.kind {
        Check | Safety | Liveness | TimeLimit | RpcLimit | ByteLimit | Style => {
            NonSuccessKind::Failure
        }
        _ => NonSuccessKind::Error,
    }
}

fn rerun(suite: &SuiteReport, failure: &FailureGroup) -> TestRerun {
    let mut rerun = TestRerun::new(non_success_kind(failure));
    rerun.set_type(sanitize_line(&failure.title()));
    rerun.set_message(plain_text::sanitize_and_truncate(&failure.message, MAX_MESSAGE_CHARS));
    let lines: Vec<String> = failure
        .location
        .iter()
        .map(|location| format!("at {location}"))
        .chain(failure.hint().map(|code| format!("look at {code}")))
        .chain(plain_text::replay_command(suite, failure))
        .chain(failure.details.iter().cloned())
        .chain(plain_text::output_lines(failure))
        .collect();
    rerun.set_stack_trace(plain_text::sanitize_and_truncate(&lines.join("\n"), MAX_TEXT_CHARS));
    rerun
}
