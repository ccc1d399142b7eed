//! Tests that a safety violation in a test without points costs as much as one other test.

use insta::assert_snapshot;
use protocol::{Failure, FailureKind};
use reports::score::{Flaky, Scheme, story};
use reports::terminal::Options;
use reports::{Report, json, terminal};

use crate::fixtures::{build_report, failed_run, part2_suite, passed_run, safety_violation};
use crate::schemas::{load_schema, parse_and_validate};

const RUNS: u64 = 4;
const TEST_WITHOUT_POINTS: usize = 2;

/// Returns a report of two tests with 10 points each, and one test without points. One run of each
/// of the `failing_tests` ends with `failure`.
fn report_with(failure: &Failure, failing_tests: &[usize], deducts: bool) -> Report {
    let mut suite = part2_suite(3);
    suite.deducts_for_violations = deducts;
    suite.tests[TEST_WITHOUT_POINTS].points = 0;
    let runs = (0..3).flat_map(|test| (0..RUNS).map(move |iteration| (test, iteration)));
    let runs = runs.map(|(test, iteration)| {
        if iteration == 0 && failing_tests.contains(&test) {
            failed_run(test, iteration, failure.clone())
        } else {
            passed_run(test, iteration)
        }
    });
    build_report(vec![suite], RUNS, runs, false)
}

fn violation() -> Failure {
    safety_violation("election safety", 3)
}

fn explain_score(mut report: Report, scheme: &Scheme) -> Vec<String> {
    scheme.mark(&mut report);
    story(&report)
}

#[test]
fn safety_violation_in_an_ungraded_test_deducts_the_points_of_one_test() {
    let report = report_with(&violation(), &[TEST_WITHOUT_POINTS], true);
    assert_snapshot!(explain_score(report.clone(), &Scheme::default()).join("\n"), @"
    10 of 20 points
    safety violations cost 10 points in these tests without points: part2/reconcile-long-logs
    ");
    let lenient = Scheme { flaky: Flaky::AtLeast(1), ..Scheme::default() };
    assert_eq!(explain_score(report, &lenient)[0], "10 of 20 points");
}

#[test]
fn deductions_never_make_the_score_of_a_suite_negative() {
    let report = report_with(&violation(), &[0, 1, TEST_WITHOUT_POINTS], true);
    assert_eq!(explain_score(report, &Scheme::default())[0], "0 of 20 points");
}

#[test]
fn json_report_with_a_point_deduction_matches_the_schema() {
    let mut report = report_with(&violation(), &[TEST_WITHOUT_POINTS], true);
    Scheme::default().mark(&mut report);
    let schema = load_schema(include_str!("../schema/report-1.schema.json"));
    let value = parse_and_validate(&schema, &json::render(&report));
    assert_eq!(value["suites"][0]["tests"][TEST_WITHOUT_POINTS]["score"]["points"], -10.0);
}

#[test]
fn points_are_deducted_only_for_safety_violations_and_only_if_enabled() {
    let stall = Failure::new(FailureKind::Liveness, "no leader was elected");
    let switched_off = Scheme { skips_deductions: true, ..Scheme::default() };
    for (failure, deducts, scheme) in [
        (stall, true, Scheme::default()),
        (violation(), false, Scheme::default()),
        (violation(), true, switched_off),
    ] {
        let report = report_with(&failure, &[TEST_WITHOUT_POINTS], deducts);
        assert_eq!(explain_score(report, &scheme)[0], "20 of 20 points");
    }
}

#[test]
fn report_without_scores_warns_about_the_point_deduction() {
    let render = |deducts| {
        let report = report_with(&violation(), &[TEST_WITHOUT_POINTS], deducts);
        terminal::render(&report, Options { width: 200, color: false })
    };
    assert!(render(true).contains("costs as much as one other test"), "{}", render(true));
    assert!(!render(false).contains("costs"), "{}", render(false));
}

#[test]
fn score_of_only_tests_without_points_says_that_a_violation_costs_points() {
    for (skips_deductions, expected_notes) in [(false, 1), (true, 0)] {
        let mut report = report_with(&violation(), &[], true);
        report.suites[0].tests.retain(|test| test.points == 0);
        let scheme = Scheme { skips_deductions, ..Scheme::default() };
        scheme.mark(&mut report);
        scheme.mark(&mut report);
        assert_eq!(story(&report)[0], "0 of 0 points");
        let notes = report.remarks().filter(|note| note.contains("costs as much as"));
        assert_eq!(notes.count(), expected_notes);
    }
}
