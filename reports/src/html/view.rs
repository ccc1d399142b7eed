//! Converts a report to the data that the HTML templates display. All numbers and sentences are
//! formatted here, and the templates only lay them out.

use std::collections::BTreeSet;

use serde::Serialize;

use protocol::Clock;

use super::costs::{CostRow, NEAR_LIMIT_SHARE, cost_rows, median_costs};
use super::failure::{
    ComparedRunView, FailureView, MAX_DETAIL_LINES, describe_briefly, sanitize_lines,
};
use super::head::{Badge, FailedTest, FailedTests, Footer, Header, Remark, VerdictCount};
use super::rate::RateView;
use super::session;
use super::strip::RunStrip;
use super::timelines::Timelines;
use crate::groups::Key;
use crate::model::{Evidence, PropertyReport, Reason, Report, SuiteReport, TestReport, Warning};
use crate::plain_text::{describe_session_failures, sanitize_line};
use crate::terminal::{NOTHING_TESTED, describe_uncounted_runs};
use crate::unbuilt::Unbuilt;
use crate::units::{count, duration, percent, plural};
use crate::verdict::{NOT_RUN, TestVerdict};

/// Maximum number of tests that are expanded when the page loads. With more, individual tests would
/// be hard to find.
const MAX_EXPANDED_TESTS: usize = 10;

/// Template data for the HTML page of a report.
#[derive(Debug, Serialize)]
pub(super) struct ReportView<'a> {
    pub(super) head: Header,
    /// For a submission of a class, a line that says which upload or commit was graded.
    pub(super) version: Option<String>,
    /// Facts about the session, such as the seed. They are shown at the end of the page.
    facts: Vec<(&'static str, String)>,
    /// Notes on how the tests were run. They are shown after the failures, or in the header if
    /// there are no failures.
    pub(super) notes: Vec<Remark>,
    /// The labs that do not build. The page lists these labs first.
    unbuilt: Vec<UnbuiltLab>,
    /// The tests that need the reader's attention, such as failed or flaky tests (see
    /// `is_listed_first`). The page lists these tests before the suites.
    failed: Vec<TestView<'a>>,
    /// The suites, each with its tests that are not already listed in `failed`.
    suites: Vec<SuiteView<'a>>,
    /// The percentage of a limit above which a run is near that limit, for the legend.
    near_limit: String,
    written: Footer,
}

#[derive(Debug, Serialize)]
struct UnbuiltLab {
    id: String,
    verdict: Badge,
    message: String,
    consequence: String,
    details: String,
}

#[derive(Debug, Serialize)]
struct SuiteView<'a> {
    id: String,
    title: String,
    course: String,
    clock: Option<String>,
    has_runs: bool,
    /// A summary of the suite's results, for example `5 of 7 tests passed`.
    summary: String,
    slow: Option<String>,
    tests: Vec<TestView<'a>>,
}

#[derive(Debug, Serialize)]
struct TestView<'a> {
    id: String,
    /// The displayed ID of the test. The suite prefix is omitted if the test appears under its
    /// suite's heading.
    name: String,
    /// Whether the test is listed at the top of the page, because it did not pass.
    is_first: bool,
    /// Whether the test's section is expanded when the page loads.
    is_open: bool,
    course_name: String,
    description: String,
    points: String,
    /// Text with the points that the test has earned or deducted, if the session awards points.
    score: Option<String>,
    verdict: Badge,
    /// The key of the header's count that includes the test.
    status: &'static str,
    /// The kind and the location of the test's first failure.
    cause: Option<String>,
    /// Identifies the first failure. Tests that fail in the same way have equal keys.
    #[serde(skip)]
    cause_key: Option<Key>,
    /// The test's result as text, for example `47 of 50 runs passed`.
    outcome: String,
    rate: Option<RateView>,
    servers: u32,
    /// The median time and RPCs, which the test's row shows even while it is folded.
    median_costs: String,
    costs: Vec<CostRow>,
    /// The metrics that get a chart, as the names of their columns in `runs`.
    charts: Vec<&'static str>,
    strip: Option<RunStrip>,
    /// A text alternative for the row of run bars (`strip`), for screen readers.
    strip_words: String,
    properties: Vec<PropertyRow>,
    warnings: Vec<String>,
    failures: Vec<FailureView<'a>>,
    unlisted: Option<String>,
    /// A passing run whose timeline the page can show next to a failed run.
    passed_run: Option<ComparedRunView<'a>>,
}

#[derive(Debug, Serialize)]
struct PropertyRow {
    name: String,
    standing: String,
    words: String,
}

impl<'a> ReportView<'a> {
    pub(super) fn from_report(report: &'a Report, timelines: &'a Timelines) -> Self {
        let mut suites: Vec<SuiteView<'_>> =
            report.suites.iter().map(|suite| self::suite_view(suite, report, timelines)).collect();
        let tests =
            suites.iter_mut().flat_map(|suite| suite.tests.extract_if(.., |test| test.is_first));
        let mut failed: Vec<TestView<'_>> = tests.collect();
        let order = report.tests_in_failure_order();
        failed.sort_by_cached_key(|view| {
            order.iter().position(|(_, test)| sanitize_line(&test.id) == view.name)
        });
        expand_distinct_failures(&mut failed);
        let unbuilt: Vec<_> = report.unbuilt().iter().map(unbuilt_lab).collect();
        let unbuilt_links = unbuilt.iter().map(|lab| FailedTest {
            id: lab.id.clone(),
            verdict: lab.verdict,
            why: Some("does not build".to_owned()),
        });
        Self {
            head: Header {
                brand: "lab report",
                subject: sanitize_line(&report.submission.name),
                headline: headline(report),
                verdict: verdict_badge(report.verdict()),
                failed: FailedTests::from_tests(
                    unbuilt_links.chain(failed.iter().map(failed_test_link)),
                ),
                counts: report.totals.verdicts().map(verdict_count).collect(),
                facts: session::score_fact(report).into_iter().collect(),
                remarks: session::verdict_remarks(report),
            },
            version: None,
            facts: session::facts(report),
            notes: session::notes(report),
            unbuilt,
            failed,
            suites,
            near_limit: percent(NEAR_LIMIT_SHARE),
            written: Footer::new(&report.tool, &report.schema),
        }
    }
}

/// Expands the first test of each distinct failure, so that the page does not repeat a failure.
fn expand_distinct_failures(tests: &mut [TestView<'_>]) {
    let mut seen = BTreeSet::new();
    let distinct = tests.iter_mut().filter(|test| seen.insert(test.cause_key.clone()));
    distinct.take(MAX_EXPANDED_TESTS).for_each(|test| test.is_open = true);
}

fn unbuilt_lab(lab: &Unbuilt<'_>) -> UnbuiltLab {
    UnbuiltLab {
        // The failure message starts with the lab's folder name in backticks, so extract the name
        // from there.
        id: sanitize_line(lab.failure.message.split('`').nth(1).unwrap_or_default()) + "/",
        verdict: verdict_badge(TestVerdict::Fail),
        message: sanitize_line(&lab.failure.message),
        consequence: lab.consequence(),
        details: sanitize_lines(&lab.failure.details, MAX_DETAIL_LINES).join("\n"),
    }
}

/// Returns `true` if `test` needs the reader's attention and is therefore listed at the top of the
/// page.
fn is_listed_first(test: &TestReport) -> bool {
    match test.verdict {
        TestVerdict::Fail | TestVerdict::Flaky => !test.is_unbuilt(),
        TestVerdict::Undetermined => !test.is_not_run(),
        TestVerdict::Pass | TestVerdict::NotImplemented => false,
    }
}

fn failed_test_link(test: &TestView<'_>) -> FailedTest {
    FailedTest { id: test.id.clone(), verdict: test.verdict, why: test.cause.clone() }
}

/// Summarizes the report's verdicts in one line, for example
/// `5 of 7 tests passed, 1 flaky, 1 fail`.
fn headline(report: &Report) -> String {
    if report.is_failed_build() {
        return "the submission cannot be tested".to_owned();
    }
    let totals = &report.totals;
    let tests = plural(totals.selected(), "test");
    let rest = totals.verdicts().filter(|(_, verdict, _)| *verdict != TestVerdict::Pass);
    let rest: Vec<String> =
        rest.map(|(tests, _, label)| format!("{} {label}", count(tests))).collect();
    let passed = match totals.pass {
        _ if totals.selected() == 0 => NOTHING_TESTED.to_owned(),
        pass if pass == totals.selected() && report.verdict() != TestVerdict::Pass => {
            let problems = describe_session_failures(report).into_iter().map(|(name, _)| name);
            format!("{}, but no test failed", problems.collect::<Vec<_>>().join(", "))
        }
        pass if pass == totals.selected() && pass > 1 => format!("all {tests} passed"),
        pass => format!("{} of {tests} passed", count(pass)),
    };
    [vec![passed], rest].concat().join(", ")
}

fn verdict_badge(test_verdict: TestVerdict) -> Badge {
    match test_verdict {
        TestVerdict::Pass => Badge::pass("pass"),
        TestVerdict::Flaky => Badge::flaky("flaky"),
        TestVerdict::Fail => Badge::fail("fail"),
        TestVerdict::NotImplemented => Badge::none("not implemented"),
        TestVerdict::Undetermined => Badge::unknown("undetermined"),
    }
}

fn verdict_count((tests, test_verdict, word): (u64, TestVerdict, &'static str)) -> VerdictCount {
    let verdict = Badge { word, ..verdict_badge(test_verdict) };
    VerdictCount {
        text: format!("{} {}", count(tests), verdict.word),
        status: word.to_owned(),
        verdict,
    }
}

fn suite_view<'a>(
    suite: &'a SuiteReport,
    report: &'a Report,
    timelines: &'a Timelines,
) -> SuiteView<'a> {
    let clock = suite.clock.map(|clock| format!("on the {} clock", clock.name()));
    let is_simulated = suite.clock.unwrap_or(report.clock) == Clock::Sim;
    let kind = if is_simulated { " of simulated time" } else { "" };
    let slow = suite.iteration_s.filter(|_| suite.slow).map(|seconds| {
        let (time, budget) = (duration(seconds), duration(suite.budget_s));
        format!(
            "This suite is slow. Running all its tests once takes {time}{kind}, but should take at \
             most {budget}."
        )
    });
    let passed = suite.tests.iter().filter(|test| test.verdict == TestVerdict::Pass).count();
    let tests = plural(suite.tests.len() as u64, "test");
    SuiteView {
        id: sanitize_line(&suite.id),
        title: sanitize_line(&suite.title),
        course: sanitize_line(&suite.course),
        clock,
        has_runs: suite.has_runs(),
        summary: if suite.is_absent() {
            format!("the submission does not implement this suite ({tests})")
        } else {
            format!("{passed} of {tests} passed")
        },
        slow,
        tests: suite
            .tests
            .iter()
            .map(|test_report| test_view(test_report, suite, report, timelines))
            .collect(),
    }
}

fn test_view<'a>(
    test: &'a TestReport,
    suite: &SuiteReport,
    report: &Report,
    timelines: &'a Timelines,
) -> TestView<'a> {
    let is_simulated = suite.clock.unwrap_or(report.clock) == Clock::Sim;
    let groups = if test.is_unbuilt() { &[] } else { &test.failures[..] };
    let failures: Vec<_> =
        groups.iter().map(|group| FailureView::new(group, test, timelines)).collect();
    let is_first = is_listed_first(test);
    TestView {
        id: sanitize_line(&test.id),
        name: sanitize_line(if is_first { &test.id } else { test.short_id() }),
        is_first,
        is_open: false,
        course_name: sanitize_line(&test.course_name),
        description: sanitize_line(&test.description),
        points: test.worth().to_string(),
        score: test.describe_score(),
        verdict: Badge { word: test.words(), ..verdict_badge(test.verdict) },
        status: if test.is_not_run() { NOT_RUN } else { test.verdict.words() },
        cause: groups.first().map(describe_briefly),
        cause_key: groups.first().map(|group| Key::of(&group.as_failure())),
        outcome: outcome_text(test, suite.evidence),
        rate: test.measured_rate().map(RateView::from),
        servers: test.servers,
        median_costs: median_costs(test),
        costs: cost_rows(test, is_simulated),
        charts: super::runs::charted_columns(test),
        strip_words: strip_alt_text(test),
        strip: RunStrip::from_test(test),
        properties: test.properties.iter().map(property_row).collect(),
        warnings: test.warnings.iter().map(warning_text).collect(),
        failures,
        unlisted: (test.unlisted_failures > 0).then(|| {
            let runs = plural(test.unlisted_failures, "run");
            format!(
                "{runs} had other failures, which are not listed because there are too many \
                 different failures."
            )
        }),
        passed_run: ComparedRunView::new(test.passed_run.as_ref(), timelines),
    }
}

fn outcome_text(test: &TestReport, evidence: Evidence) -> String {
    let runs = plural(test.runs, "run");
    let is_source_check = evidence == Evidence::Sources;
    let result = match test.verdict {
        _ if test.is_unbuilt() => "the code for this lab does not build".to_owned(),
        TestVerdict::Pass if is_source_check => "passed".to_owned(),
        TestVerdict::Undetermined if is_source_check => "not checked".to_owned(),
        TestVerdict::Fail if is_source_check => "failed".to_owned(),
        TestVerdict::NotImplemented if test.runs == 0 => {
            "the submission does not provide the API that this test needs".to_owned()
        }
        TestVerdict::NotImplemented => "not implemented yet".to_owned(),
        _ if test.is_not_run() => "no run finished".to_owned(),
        _ if test.runs == 0 => "no run gave a verdict".to_owned(),
        _ => format!("{} of {runs} passed", count(test.passed())),
    };
    let missing = match test.missing_runs() {
        0 => String::new(),
        number => format!(", {} not completed", plural(number, "planned run")),
    };
    let errors = match test.errors {
        0 => String::new(),
        errors => format!(", {}", describe_uncounted_runs(errors, std::iter::once(test))),
    };
    let warnings = match test.warnings.len() {
        0 => String::new(),
        warnings => format!(", {}", plural(warnings as u64, "warning")),
    };
    let clock = test.real_clock_note().map_or_default(|mark| format!(", {mark}"));
    let second_opinion =
        test.describe_second_opinion().map_or_default(|sentence| format!(". {sentence}"));
    format!("{result}{clock}{missing}{errors}{warnings}{second_opinion}")
}

fn strip_alt_text(test: &TestReport) -> String {
    let sampled = test.sampled_runs.len() as u64;
    let failed = test.sampled_runs.iter().filter(|run| !run.passed).count() as u64;
    let sample = if sampled < test.runs {
        format!(" (a representative sample of all {} runs)", count(test.runs))
    } else {
        String::new()
    };
    format!("Chart of {} in order{sample}. Failed runs: {}", plural(sampled, "run"), count(failed))
}

fn property_row(property: &PropertyReport) -> PropertyRow {
    let runs = property.held + property.not_observed + property.violated;
    let mut parts = Vec::new();
    for (run_count, label) in [
        (property.violated, "violated"),
        (property.held, "held"),
        (property.not_observed, "not observed"),
    ] {
        if run_count > 0 {
            parts.push(format!("{label} in {} of {}", count(run_count), plural(runs, "run")));
        }
    }
    parts.push(plural(property.checks, "check"));
    parts.extend(property.reasons.iter().map(|Reason { reason, .. }| reason.to_string()));
    PropertyRow {
        name: sanitize_line(&property.property),
        standing: property.standing.to_string(),
        words: sanitize_line(&parts.join("; ")),
    }
}

fn warning_text(Warning { message, runs, replay, .. }: &Warning) -> String {
    let replay =
        replay.as_ref().map_or_default(|command| format!("; replay: {}", sanitize_line(command)));
    format!("{} (in {}){replay}", sanitize_line(message), plural(*runs, "run"))
}
