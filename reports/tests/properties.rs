//! Tests how a report summarizes the checks of a property, such as election safety, over many runs.

use crate::fixtures::{
    build_report, failed_run, internal_error_run, killed_run, panic_failure, part2_suite,
    passed_run, safety_violation, with_property,
};
use protocol::{Failure, FailureKind};
use reports::PropertyVerdict;
use reports::RunOutcome;
use reports::model::PropertyReport;

const PROPERTY: &str = "election safety";

/// Builds a report from `runs` of one test, and returns the summary of its only property.
fn property_report(runs: impl IntoIterator<Item = RunOutcome>) -> PropertyReport {
    let report = build_report(vec![part2_suite(1)], 50, runs, false);
    let [property] = &report.suites[0].tests[0].properties[..] else { panic!("{report:#?}") };
    property.clone()
}

fn observed_run(iteration: u64) -> RunOutcome {
    with_property(passed_run(0, iteration), PROPERTY, 4, None)
}

fn run_counts(property: &PropertyReport) -> (u64, u64, u64) {
    (property.held, property.not_observed, property.violated)
}

fn reasons(property: &PropertyReport) -> Vec<(&str, u64)> {
    property.reasons.iter().map(|reason| (reason.reason.stored_name(), reason.runs)).collect()
}

#[test]
fn property_holds_if_observed_in_every_run() {
    let property = property_report((0..50).map(observed_run));
    assert_eq!((property.standing, run_counts(&property)), (PropertyVerdict::Held, (50, 0, 0)));
    assert_eq!((property.checks, reasons(&property)), (200, vec![]));
}

#[test]
fn unobserved_property_is_not_reported_as_held() {
    let unseen = with_property(passed_run(0, 0), PROPERTY, 4, Some("7 messages could not be read"));
    let idle = with_property(passed_run(0, 0), PROPERTY, 0, None);
    for run in [unseen, idle] {
        let property = property_report([run]);
        assert_eq!(
            (property.standing, run_counts(&property)),
            (PropertyVerdict::NotObserved, (0, 1, 0))
        );
        assert_eq!(property.reasons.len(), 1);
    }
}

#[test]
fn property_holds_partially_if_only_some_runs_observed_the_property() {
    let unseen = |iteration| {
        let reason = format!("{iteration} messages could not be read");
        with_property(passed_run(0, iteration), PROPERTY, 1, Some(&reason))
    };
    let silent = [killed_run(0, 7), passed_run(0, 8), failed_run(0, 9, panic_failure())];
    let property = property_report(
        (3..7).rev().map(unseen).chain(silent).chain([observed_run(1), internal_error_run(0, 2)]),
    );
    assert_eq!(
        (property.standing, run_counts(&property)),
        (PropertyVerdict::HeldInPart, (1, 7, 0))
    );
    let silent = "the run ended before it could report this";
    assert_eq!(reasons(&property), [("3 messages could not be read", 4), (silent, 3)]);
}

#[test]
fn property_still_holds_if_a_run_fails_for_another_reason() {
    let other = safety_violation("log matching", 1);
    let runs = [failed_run(0, 0, panic_failure()), failed_run(0, 1, other)];
    let report = build_report(
        vec![part2_suite(1)],
        2,
        runs.map(|run| with_property(run, PROPERTY, 4, None)),
        false,
    );
    let properties = &report.suites[0].tests[0].properties;
    let standings: Vec<_> =
        properties.iter().map(|p| (p.property.as_str(), p.standing, run_counts(p))).collect();
    assert_eq!(
        standings,
        [
            (PROPERTY, PropertyVerdict::Held, (2, 0, 0)),
            ("log matching", PropertyVerdict::Violated, (0, 1, 1)),
        ]
    );
}

#[test]
fn property_named_in_a_failure_is_violated_even_if_marked_unobserved() {
    let run = with_property(
        failed_run(0, 1, safety_violation(PROPERTY, 1)),
        PROPERTY,
        4,
        Some("no word"),
    );
    let property = property_report([observed_run(0), run]);
    assert_eq!((property.standing, run_counts(&property)), (PropertyVerdict::Violated, (1, 0, 1)));
}

/// The violation of a course requirement has the failure kind `Check` or `Liveness`, so those kinds
/// must also mark a property as violated.
#[test]
fn property_is_marked_violated_by_check_liveness_or_safety_failures() {
    for kind in [FailureKind::Check, FailureKind::Liveness, FailureKind::Safety] {
        let failure = Failure { kind, ..safety_violation(PROPERTY, 1) };
        let property =
            property_report([with_property(failed_run(0, 0, failure), PROPERTY, 4, None)]);
        assert_eq!(
            (property.standing, run_counts(&property)),
            (PropertyVerdict::Violated, (0, 0, 1))
        );
    }
}

#[test]
fn property_recorded_twice_in_a_run_is_counted_once() {
    let property =
        property_report([with_property(observed_run(0), PROPERTY, 2, Some("twice in one record"))]);
    assert_eq!((run_counts(&property), property.checks), ((1, 0, 0), 4));
}

#[test]
fn number_of_stored_reasons_for_an_unobserved_property_is_limited() {
    let property = property_report((0..500).map(|iteration| {
        let reason = char::from_u32(0x4e00 + iteration as u32).unwrap().to_string();
        with_property(passed_run(0, iteration), PROPERTY, 0, Some(&reason))
    }));
    assert_eq!((property.reasons.len(), property.not_observed), (20, 500));
}

#[test]
fn violations_of_different_properties_are_grouped_separately() {
    let runs = ["election safety", "log matching", "election safety"];
    let runs = (0..).zip(runs).map(|(iteration, property)| {
        failed_run(0, iteration, safety_violation(property, iteration))
    });
    let failures = &build_report(vec![part2_suite(1)], 3, runs, false).suites[0].tests[0].failures;
    let found: Vec<_> = failures.iter().map(|group| (group.title(), group.runs)).collect();
    assert_eq!(
        found,
        [
            ("safety violated (election safety)".to_owned(), 2),
            ("safety violated (log matching)".to_owned(), 1)
        ]
    );
}
