//! Tests the comparison of two reports.

use insta::assert_snapshot;
use proptest::prelude::*;
use protocol::{Clock, Isolation};
use reports::compare::{Change, Compared, Comparison, Figure, render};
use reports::terminal::Options;
use reports::{Report, RunOutcome};
use unicode_width::UnicodeWidthStr;

use crate::schemas::{load_schema, parse_and_validate};

use crate::fixtures::{
    build_report, disagreement_failure, failed_run, flaky_report, internal_error_run,
    panic_failure, part2_suite, passed_run, passing_report, style_report, suite_with_time_limit,
    unsafe_and_slow_report,
};

const ALPHA: f64 = 0.05;

/// Returns a report with one test that ran `runs` times. The first `failures` runs failed.
fn report_with_failures(failures: u64, runs: u64) -> Report {
    let run = |iteration| {
        if iteration < failures {
            failed_run(0, iteration, disagreement_failure(iteration))
        } else {
            passed_run(0, iteration)
        }
    };
    build_report(vec![part2_suite(1)], runs, (0..runs).map(run), false)
}

fn compare(before: &Report, after: &Report) -> Comparison {
    Comparison::between(before, after, ALPHA)
}

fn first_test_change(before: &Report, after: &Report) -> Change {
    compare(before, after).tests[0].change
}

#[test]
fn comparison_accepts_reports_with_the_largest_number_of_runs() {
    let mut huge = report_with_failures(1, 10);
    huge.suites[0].tests[0].runs = u64::MAX;
    assert_eq!(first_test_change(&huge, &huge), Change::Same);
    let comparison = compare(&huge, &report_with_failures(1, 10));
    assert_eq!(comparison.tests[0].change, Change::Flakier);
    assert!(render(&comparison, Options { width: 80, color: false }).contains("flakier"));
}

#[test]
fn costs_are_compared_only_if_both_or_neither_of_the_sessions_is_fully_isolated() {
    let report = |isolation, rpcs| {
        let mut report = report_with_failures(0, 20);
        let sandbox = crate::fixtures::sandbox("auto", [None; 3]);
        report.sandbox = Some(reports::Sandbox { isolation: Some(isolation), ..sandbox });
        report.suites[0].tests[0].sampled_runs.iter_mut().for_each(|run| run.rpcs = Some(rpcs));
        report
    };
    let before = report(Isolation::Auto, 100);
    assert!(compare(&before, &report(Isolation::None, 200)).regressed());
    let comparison = compare(&before, &report(Isolation::Full, 200));
    let note = "costs are not compared, because the isolation changed from `auto` to `full`";
    assert_eq!((comparison.regressed(), &comparison.notes[..]), (false, &[note.to_owned()][..]));
}

#[test]
fn comparison_notes_a_different_grader_commit_with_the_same_version() {
    let mut after = passing_report();
    after.tool.commit = Some("47d6c30f12ab34cd".to_owned());
    let note = "the grader version changed from 0.1.0 to 0.1.0 (47d6c30f12ab), so the tests may \
                have changed too";
    assert_eq!(compare(&passing_report(), &after).notes, [note]);
}

#[test]
fn comparison_does_not_report_statistical_noise_as_a_regression() {
    for (before, after) in
        [((0, 50), (1, 50)), ((0, 1), (1, 1)), ((3, 50), (7, 50)), ((0, 3), (3, 3))]
    {
        let comparison = compare(
            &report_with_failures(before.0, before.1),
            &report_with_failures(after.0, after.1),
        );
        assert!(!comparison.regressed(), "{before:?} {after:?}");
    }
    assert_eq!(
        first_test_change(&report_with_failures(0, 50), &report_with_failures(1, 50)),
        Change::Undecided
    );
    assert_eq!(
        first_test_change(&report_with_failures(3, 50), &report_with_failures(7, 50)),
        Change::Same
    );
}

#[test]
fn comparison_classifies_significant_changes_in_the_failure_rate() {
    let cases = [
        ((0, 50), (20, 50), Change::Flakier),
        ((0, 50), (50, 50), Change::Worse),
        ((20, 50), (50, 50), Change::Worse),
        ((20, 50), (0, 50), Change::Better),
        ((50, 50), (10, 50), Change::Steadier),
    ];
    for (before, after, expected) in cases {
        let (before, after) =
            (report_with_failures(before.0, before.1), report_with_failures(after.0, after.1));
        assert_eq!(first_test_change(&before, &after), expected);
        let regressed = matches!(expected, Change::Worse | Change::Flakier);
        assert_eq!(compare(&before, &after).regressed(), regressed);
    }
}

#[test]
fn report_compared_with_itself_shows_no_changes() {
    for report in [passing_report(), flaky_report(), unsafe_and_slow_report(), style_report()] {
        let comparison = compare(&report, &report);
        assert!(!comparison.regressed());
        let changes: Vec<Change> = comparison.tests.iter().map(|test| test.change).collect();
        assert!(changes.iter().all(|change| matches!(change, Change::Same | Change::Unknown)));
    }
}

/// Returns a report of 50 passing runs whose simulated time is multiplied by `factor`.
fn report_with_scaled_time(factor: f64) -> Report {
    let run = |iteration| {
        let mut run: RunOutcome = passed_run(0, iteration);
        let record = run.record.as_mut().unwrap();
        record.virtual_s *= factor;
        run
    };
    build_report(vec![part2_suite(1)], 50, (0..50).map(run), false)
}

#[test]
fn comparison_reports_longer_simulated_time_as_a_regression() {
    let comparison = compare(&report_with_scaled_time(1.0), &report_with_scaled_time(1.5));
    let text = render(&comparison, Options { width: 80, color: false });
    assert!(text.contains("worse: 1 of 1 test; 0 of 1 test unchanged"), "{text}");
    let test = |factor| -> Compared {
        compare(&report_with_scaled_time(1.0), &report_with_scaled_time(factor)).tests.remove(0)
    };
    let dear = test(1.5);
    assert_eq!((dear.costs.len(), dear.costs[0].figure), (1, Figure::VirtualTime));
    assert!(dear.regressed() && dear.change == Change::Same);
    assert!(!test(0.5).regressed() && !test(0.5).costs.is_empty());
    assert_eq!(test(1.05).costs, [], "less than a tenth");
    let mut real = report_with_scaled_time(1.5);
    real.clock = Clock::Real;
    let comparison = compare(&report_with_scaled_time(1.0), &real);
    assert!(!comparison.regressed());
    assert!(
        comparison.notes[0]
            .starts_with("costs are not compared, because the clock changed from `sim` to `real`"),
        "{:?}",
        comparison.notes
    );
}

#[test]
fn comparison_lists_new_failure_messages() {
    let other = build_report(
        vec![part2_suite(1)],
        50,
        (0..50).map(|i| failed_run(0, i, panic_failure())),
        false,
    );
    let comparison = compare(&report_with_failures(50, 50), &other);
    assert_eq!(comparison.tests[0].change, Change::Same);
    assert_eq!(
        comparison.tests[0].new_failures,
        ["panic: index out of bounds: the len is 5 but the index is 6"]
    );
}

#[test]
fn failure_is_listed_as_new_only_if_the_same_grader_version_gives_it_another_key() {
    let before = report_with_failures(50, 50);
    let mut after = before.clone();
    after.suites[0].tests[0].failures[0].message = "the same failure in other words".into();
    assert_eq!(compare(&before, &after).tests[0].new_failures, [""; 0]);
    after.suites[0].tests[0].failures[0].key = protocol::FailureKey::from_caller();
    assert_eq!(compare(&before, &after).tests[0].new_failures.len(), 1);
    after.tool.version = "99.0.0".into();
    assert_eq!(compare(&before, &after).tests[0].new_failures, [""; 0]);
}

#[test]
fn comparison_detects_added_removed_and_undetermined_tests() {
    let two = build_report(vec![part2_suite(2)], 1, [passed_run(0, 0), passed_run(1, 0)], false);
    let changes = |before: &Report, after: &Report| -> Vec<Change> {
        compare(before, after).tests.iter().map(|test| test.change).collect()
    };
    assert_eq!(changes(&report_with_failures(0, 1), &two), [Change::Same, Change::New]);
    assert_eq!(changes(&two, &report_with_failures(0, 1)), [Change::Same, Change::Gone]);
    let broken = build_report(vec![part2_suite(1)], 1, [internal_error_run(0, 0)], false);
    assert_eq!(changes(&report_with_failures(0, 1), &broken), [Change::Unknown]);
    let mut left_out = part2_suite(1);
    left_out.implemented = false;
    let left_out = build_report(vec![left_out], 1, [], false);
    assert_eq!(changes(&left_out, &report_with_failures(1, 1)), [Change::New]);
    assert_eq!(changes(&report_with_failures(0, 1), &left_out), [Change::Worse]);
}

#[test]
fn comparison_counts_time_limits_separately_from_tests() {
    let took = |virtual_s: f64| {
        let run = move |(iteration, test)| {
            let mut run = passed_run(test, iteration);
            run.record.as_mut().unwrap().virtual_s = virtual_s;
            run
        };
        let runs = (0..50).flat_map(|iteration| [(iteration, 0), (iteration, 1)]);
        build_report(vec![suite_with_time_limit(2, 10.0)], 50, runs.map(run), false)
    };
    let comparison = compare(&took(4.9), &took(5.1));
    let text = render(&comparison, Options { width: 80, color: false });
    assert_eq!((comparison.tests.len(), comparison.limits.len()), (2, 1));
    assert!(comparison.regressed());
    assert!(text.contains("worse: 1 time limit; 2 of 2 tests unchanged"), "{text}");
}

/// Returns a comparison that has content in every section of the output.
fn full_comparison() -> Comparison {
    let mut comparison = compare(&passing_report(), &flaky_report());
    comparison
        .tests
        .extend(compare(&report_with_failures(20, 50), &report_with_failures(0, 50)).tests);
    comparison
        .tests
        .extend(compare(&report_with_scaled_time(1.0), &report_with_scaled_time(1.5)).tests);
    comparison
}

#[test]
fn comparison_text_matches_the_snapshot() {
    assert_snapshot!(render(&full_comparison(), Options { width: 80, color: false }));
}

#[test]
fn comparison_json_matches_the_schema() {
    let schema = load_schema(include_str!("../schema/comparison-1.schema.json"));
    let json = parse_and_validate(&schema, &full_comparison().to_json());
    let back: Comparison = serde_json::from_value(json).unwrap();
    assert_eq!(back.tests.len(), full_comparison().tests.len());
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn comparison_text_fits_the_terminal_width(
        width in 80_usize..200,
        text in "\\PC{0,80}|.{0,40}",
    ) {
        let mut comparison = full_comparison();
        comparison.notes.push(text.clone());
        for test in &mut comparison.tests {
            test.new_failures.push(text.clone());
        }
        let plain = render(&comparison, Options { width, color: false });
        for line in plain.lines() {
            prop_assert!(line.width() <= width, "{line:?}");
        }
        let colored = render(&comparison, Options { width, color: true });
        prop_assert_eq!(anstream::adapter::strip_str(&colored).to_string(), plain);
    }
}
