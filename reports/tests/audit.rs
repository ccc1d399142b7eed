//! Tests how an audit computes its results from test runs, and how it renders them as text and as
//! JSON.

use crate::audits::{
    RUNS_PER_TEST, bug_description, bug_result, passing_runs, runs_failing_every, sample_audit,
    session_report, variant_result,
};
use crate::fixtures::{disagreement_failure, failed_run, internal_error_run};
use reports::audit::{
    Audit, Bug, BugDescription, BugStatus, Detection, Explored, LeftOut, VariantStatus,
    catches_per_test,
};
use reports::terminal::Options;
use reports::{Report, RunOutcome};

#[test]
fn iteration_catches_a_bug_if_any_test_fails() {
    let report = session_report(2, runs_failing_every(0, 5).chain(runs_failing_every(1, 2)));
    let detection = Detection::from_tests(report.tests()).expect("iterations");
    assert_eq!((detection.iterations, detection.caught), (50, 30), "of 10: 0 2 4 5 6 8");
    assert_eq!(detection.runs_99, Some(6));
    let found_in_s = detection.found_in_s.expect("found");
    assert!((found_in_s - detection.iteration_s / 0.6).abs() < 2e-6);
}

#[test]
fn bug_detection_rate_uses_only_iterations_in_which_every_test_ran() {
    let given_up =
        (0..3).map(|iteration| failed_run(1, iteration, disagreement_failure(iteration)));
    let report = session_report(2, passing_runs(0).chain(given_up));
    let detection = Detection::from_tests(report.tests()).expect("iterations");
    assert_eq!((detection.iterations, detection.caught), (3, 3));
    assert!(detection.rate.low < 0.4, "three iterations say little: {:?}", detection.rate);
    let errors = (0..RUNS_PER_TEST).map(|iteration| internal_error_run(1, iteration));
    let report = session_report(2, passing_runs(0).chain(errors));
    assert_eq!(Detection::from_tests(report.tests()), None);
}

#[test]
fn bug_status_depends_on_which_tests_fail_and_how_often() {
    let status_of = |runs: Vec<RunOutcome>| bug_result("x", &session_report(2, runs)).status;
    assert_eq!(
        status_of(runs_failing_every(0, 5).chain(passing_runs(1)).collect()),
        BugStatus::Caught
    );
    assert_eq!(
        status_of(passing_runs(0).chain(runs_failing_every(1, 5)).collect()),
        BugStatus::Elsewhere
    );
    assert_eq!(
        status_of(runs_failing_every(0, 50).chain(passing_runs(1)).collect()),
        BugStatus::Seldom
    );
    assert_eq!(status_of(passing_runs(0).chain(passing_runs(1)).collect()), BugStatus::Missed);
    assert_eq!(status_of(Vec::new()), BugStatus::Broken);
}

#[test]
fn audit_reports_whether_exploration_found_or_missed_a_bug() {
    let report = session_report(1, passing_runs(0));
    let left = || {
        Bug::judged(
            BugDescription { explore: true, ..bug_description("x", &report) },
            &report,
            RUNS_PER_TEST,
        )
    };
    assert_eq!(left().status, BugStatus::NotExplored);
    let explored = |found| Explored { runs: 9, wall_s: 1.0, found, message: None };
    assert_eq!(left().explored(explored(Some(3))).status, BugStatus::Explored);
    assert_eq!(left().explored(explored(None)).status, BugStatus::Missed);
}

#[test]
fn audit_lists_the_bugs_that_only_one_test_catches() {
    let both = bug_result(
        "both",
        &session_report(2, runs_failing_every(0, 1).chain(runs_failing_every(1, 1))),
    );
    let only_first =
        bug_result("one", &session_report(2, runs_failing_every(0, 1).chain(passing_runs(1))));
    let seldom =
        bug_result("seldom", &session_report(2, passing_runs(0).chain(runs_failing_every(1, 50))));
    let worths = catches_per_test(&[both, only_first, seldom], |_| RUNS_PER_TEST);
    assert_eq!((worths[0].caught, worths[0].alone.as_slice()), (2, &["one".to_owned()][..]));
    assert_eq!((worths[1].caught, worths[1].alone.len()), (1, 0));
}

#[test]
fn audit_reports_a_false_alarm_if_a_correct_solution_fails() {
    let status = |report: &Report| variant_result(report, Vec::new()).status;
    assert_eq!(status(&session_report(1, passing_runs(0))), VariantStatus::LeftAlone);
    assert_eq!(status(&session_report(1, runs_failing_every(0, 50))), VariantStatus::FalseAlarm);
    assert_eq!(status(&session_report(1, passing_runs(0).take(3))), VariantStatus::Broken);
    let blamed = session_report(1, runs_failing_every(0, 50));
    let test_id = blamed.suites[0].tests[0].id.clone();
    let skipped = vec![LeftOut { what: test_id, why: "it has none".into() }];
    assert_eq!(
        variant_result(&blamed, skipped).status,
        VariantStatus::Broken,
        "nothing is left to run"
    );
}

#[test]
fn audit_terminal_report_matches_the_snapshot() {
    let options = Options { width: 80, color: false };
    let text = reports::terminal::audit::render(&sample_audit(), options);
    insta::assert_snapshot!(text);
    assert!(text.chars().all(|c| c == '\n' || !c.is_control()), "{text:?}");
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn audit_json_round_trips_and_matches_the_schema() {
    let json = sample_audit().to_json();
    let back: Audit = serde_json::from_str(&json).expect("an audit");
    assert_eq!(back, sample_audit());
    let schema = include_str!("../schema/audit-1.schema.json");
    let schema: serde_json::Value = serde_json::from_str(schema).expect("JSON");
    let validator = jsonschema::validator_for(&schema).expect("a schema");
    let value: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    let errors: Vec<String> =
        validator.iter_errors(&value).map(|error| error.to_string()).collect();
    assert!(errors.is_empty(), "{errors:?}");
    let mut wrong = value;
    wrong["bugs"][0]["status"] = "excellent".into();
    assert!(!validator.is_valid(&wrong));
}
