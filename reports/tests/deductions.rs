//! Tests that a failed test without points costs as much as one other test.

use insta::assert_snapshot;
use protocol::{Failure, FailureKind};
use reports::counts::SuiteCounts;
use reports::score::{Flaky, Scheme, explain_points};
use reports::{Report, json};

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

fn panic() -> Failure {
    Failure::new(FailureKind::Panic, "index out of bounds")
}

fn explain_score(mut report: Report, scheme: &Scheme) -> Vec<String> {
    scheme.mark(&mut report);
    explain_points(&report)
}

#[test]
fn safety_violation_in_an_ungraded_test_deducts_the_points_of_one_test() {
    let report = report_with(&violation(), &[TEST_WITHOUT_POINTS], true);
    assert_snapshot!(explain_score(report.clone(), &Scheme::default()).join("\n"), @"
    10 of 20 points
    1 failed test without points cost 10 points: part2/reconcile-long-logs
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
fn every_kind_of_failure_in_a_test_without_points_deducts_the_points_of_one_test() {
    use FailureKind::{Check, Deadlock, EndlessLoop, Liveness, NotImplemented, Panic, TimeLimit};
    for kind in [Check, Deadlock, EndlessLoop, Liveness, NotImplemented, Panic, TimeLimit] {
        let report = report_with(&Failure::new(kind, "x"), &[TEST_WITHOUT_POINTS], true);
        assert_eq!(explain_score(report, &Scheme::default())[0], "10 of 20 points", "{kind:?}");
    }
}

#[test]
fn run_without_a_verdict_in_a_test_without_points_deducts_nothing() {
    for kind in [FailureKind::Undetermined, FailureKind::Internal] {
        let report = report_with(&Failure::new(kind, "x"), &[TEST_WITHOUT_POINTS], true);
        assert_eq!(explain_score(report, &Scheme::default())[0], "20 of 20 points", "{kind:?}");
    }
}

#[test]
fn rule_for_flaky_tests_treats_a_panic_alike_in_tests_with_and_without_points() {
    for (flaky, expected) in [
        (Flaky::AtLeast(RUNS - 1), "20 of 20 points"),
        (Flaky::AtLeast(RUNS), "10 of 20 points"),
        (Flaky::Proportional, "17.5 of 20 points"),
    ] {
        for test in [0, TEST_WITHOUT_POINTS] {
            let scheme = Scheme { flaky, ..Scheme::default() };
            let lines = explain_score(report_with(&panic(), &[test], true), &scheme);
            assert_eq!(lines[0], expected, "{flaky} in test {test}");
        }
    }
}

#[test]
fn points_are_not_deducted_in_a_course_suite_or_if_the_course_turns_deductions_off() {
    let switched_off = Scheme { skips_deductions: true, ..Scheme::default() };
    for failure in [panic(), violation()] {
        for (deducts, scheme) in [(false, &Scheme::default()), (true, &switched_off)] {
            let report = report_with(&failure, &[TEST_WITHOUT_POINTS], deducts);
            assert_eq!(explain_score(report, scheme)[0], "20 of 20 points");
        }
    }
}

#[test]
fn test_that_the_course_sets_to_zero_points_deducts_only_for_a_violation() {
    for (test, full_score) in [(0, 10), (TEST_WITHOUT_POINTS, 20)] {
        for (failure, cost) in [(panic(), 0), (violation(), 10)] {
            let report = report_with(&failure, &[test], true);
            let tests = [(report.suites[0].tests[test].id.clone(), 0.0)].into();
            let lines = explain_score(report, &Scheme { tests, ..Scheme::default() });
            assert_eq!(lines[0], format!("{} of {full_score} points", full_score - cost));
        }
    }
}

/// Version 1.5 deducted points only for violations. A class's stored counts and its stored reports
/// must both keep the points that the students were given.
#[test]
fn results_that_version_1_5_stored_keep_their_points() {
    for (failure, expected) in [(panic(), 20), (violation(), 10)] {
        let report = report_with(&failure, &[TEST_WITHOUT_POINTS], true);
        let as_stored = |json: String| json.replace(",\"deducts_for_failures\":true", "");
        let counts = as_stored(serde_json::to_string(&SuiteCounts::from_report(&report)).unwrap());
        let counts: Vec<SuiteCounts> = serde_json::from_str(&counts).unwrap();
        assert_eq!(Scheme::default().score(&counts).points.to_string(), expected.to_string());
        let report = serde_json::from_str(&as_stored(serde_json::to_string(&report).unwrap()));
        let lines = explain_score(report.unwrap(), &Scheme::default());
        assert_eq!(lines[0], format!("{expected} of 20 points"));
    }
}

#[test]
fn missing_runs_of_a_test_without_points_deduct_nothing_but_cause_a_note() {
    let mut report = report_with(&panic(), &[], true);
    report.suites[0].tests[TEST_WITHOUT_POINTS].planned += 1;
    Scheme::default().mark(&mut report);
    assert_eq!(explain_points(&report)[0], "20 of 20 points");
    assert_eq!(report.remarks().filter(|note| note.text.contains("may be too high")).count(), 1);
}

#[test]
fn score_of_only_tests_without_points_says_that_a_failure_costs_points() {
    for (skips_deductions, expected_notes) in [(false, 1), (true, 0)] {
        let mut report = report_with(&panic(), &[TEST_WITHOUT_POINTS], true);
        report.suites[0].tests.retain(|test| test.points == 0);
        let scheme = Scheme { skips_deductions, ..Scheme::default() };
        scheme.mark(&mut report);
        scheme.mark(&mut report);
        assert_eq!(explain_points(&report)[0], "0 of 0 points");
        let notes = report.remarks().filter(|note| note.text.contains("costs as much as"));
        assert_eq!(notes.count(), expected_notes);
    }
}
