//! Tests how `Aggregate` combines the outcomes of runs into a report, for arbitrary runs in any
//! order.

use std::time::Duration;

use crate::fixtures::{
    build_report, disagreement_failure, failed_run, internal_error_run, killed_run,
    near_limit_report, panic_failure, part2_suite, passed_run, safety_violation, session,
    style_report, suite_with_time_limit, with_property,
};
use proptest::prelude::*;
use protocol::{Failure, FailureKind, Verdict};
use reports::model::Spread;
use reports::{Aggregate, Report, RunEffect, RunOutcome, Seed, SourceCheck, TestVerdict};

/// Builds the report of a session that has a single test.
fn single_test_report(runs: impl IntoIterator<Item = RunOutcome>) -> Report {
    build_report(vec![part2_suite(1)], 50, runs, false)
}

/// Returns the failure of a check that has `message`. Each message stands for a different check.
fn failure_with_message(message: &str) -> Failure {
    Failure { message: message.to_owned(), details: Vec::new(), ..disagreement_failure(0) }
        .distinguished_by(message)
}

#[test]
fn failures_that_differ_only_in_numbers_are_grouped() {
    let report = single_test_report(
        (3..=9).map(|iteration| failed_run(0, iteration, disagreement_failure(iteration))),
    );
    let [failure] = &report.suites[0].tests[0].failures[..] else { panic!("{report:#?}") };
    assert_eq!(failure.runs, 7);
    assert_eq!(failure.seeds.len(), 7);
    assert!(failure.message.contains("index 3,"), "told by the earliest: {}", failure.message);
}

#[test]
fn test_report_lists_each_measurement_with_its_limit() {
    let report = near_limit_report();
    let [election, idle] = &report.suites[0].tests[0].measurements[..] else {
        panic!("{report:#?}")
    };
    assert_eq!((&*election.name, election.limit), ("RPCs for the first election", 30.0));
    assert_eq!((&*idle.name, idle.limit), ("RPCs while idle", 60.0));
    assert_eq!(idle.values, Spread { min: 20.0, median: 24.0, max: 58.0 });
}

#[test]
fn unfinished_exploration_reports_more_planned_than_completed_runs() {
    let mut suite = part2_suite(1);
    suite.kind = protocol::SuiteKind::Explores;
    let test = suite.tests[0].id.clone();
    let mut aggregate = Aggregate::new(vec![suite], 50);
    aggregate.record(&passed_run(0, 0));
    let planned = |aggregate: &Aggregate| {
        aggregate.report(&session(), Duration::ZERO, false).suites[0].tests[0].planned
    };
    assert_eq!(planned(&aggregate), 1);
    aggregate.set_exploring(&test, true);
    assert_eq!(planned(&aggregate), 2);
    aggregate.plan(&test, 60);
    assert_eq!(planned(&aggregate), 60);
}

#[test]
fn failures_with_a_different_kind_or_location_are_grouped_separately() {
    let elsewhere = Failure { location: Some("src/log.rs:1:1".to_owned()), ..panic_failure() };
    let check = Failure { kind: FailureKind::Check, ..panic_failure() };
    let runs = [panic_failure(), elsewhere, check, panic_failure()];
    let report = single_test_report(
        (0..).zip(runs).map(|(iteration, failure)| failed_run(0, iteration, failure)),
    );
    let runs: Vec<u64> =
        report.suites[0].tests[0].failures.iter().map(|group| group.runs).collect();
    assert_eq!(runs, [2, 1, 1], "the most frequent first");
}

#[test]
fn failure_group_keeps_the_seeds_of_the_earliest_runs() {
    let report = single_test_report(
        (0..40).rev().map(|iteration| failed_run(0, iteration, panic_failure())),
    );
    let earliest: Vec<Seed> =
        (0..10).map(|iteration| Seed(passed_run(0, iteration).seed)).collect();
    let failure = &report.suites[0].tests[0].failures[0];
    assert_eq!(failure.seeds, earliest);
    assert!(failure.replay.ends_with(&format!(" --seed {} --clock sim", earliest[0])));
    assert!(failure.log.as_ref().unwrap().ends_with("-0.log"));
}

#[test]
fn recording_a_failed_run_returns_whether_the_failure_is_new() {
    let mut aggregate = Aggregate::new(vec![part2_suite(1)], 50);
    let noted = |passed, new_failure, is_representative| RunEffect {
        passed,
        new_failure,
        is_example: is_representative,
        overrun: None,
    };
    assert_eq!(aggregate.record(&passed_run(0, 0)), noted(true, false, false));
    assert_eq!(aggregate.record(&failed_run(0, 5, panic_failure())), noted(false, true, true));
    assert_eq!(aggregate.record(&failed_run(0, 6, panic_failure())), noted(false, false, false));
    assert_eq!(aggregate.record(&failed_run(0, 3, panic_failure())), noted(false, false, true));
    assert_eq!(
        aggregate.record(&failed_run(0, 4, failure_with_message("other"))),
        noted(false, true, true)
    );
}

#[test]
fn run_with_a_missing_or_contradictory_result_is_counted_as_failed() {
    let no_record = RunOutcome { record: None, ..passed_run(0, 0) };
    let mut silent = passed_run(0, 1);
    silent.record.as_mut().unwrap().verdict = Verdict::Fail;
    let mut contradictory = passed_run(0, 2);
    contradictory.record.as_mut().unwrap().failure = Some(panic_failure());
    let over_limit =
        RunOutcome { failure: Some(failure_with_message("over the limit")), ..passed_run(0, 3) };
    for run in [no_record, silent, contradictory, over_limit] {
        let report = single_test_report([run.clone()]);
        assert_eq!(report.suites[0].tests[0].verdict, TestVerdict::Fail, "{run:#?}");
        assert_eq!(report.totals.failed_runs, 1);
    }
}

#[test]
fn internal_grader_errors_are_counted_as_neither_passed_nor_failed() {
    let report =
        single_test_report((0..5).map(|i| passed_run(0, i)).chain([internal_error_run(0, 5)]));
    let test = &report.suites[0].tests[0];
    assert_eq!((test.runs, test.failed, test.errors), (5, 0, 1));
    assert_eq!(test.verdict, TestVerdict::Undetermined);
    assert_eq!(test.failures[0].kind, FailureKind::Internal);
    assert_eq!(test.sampled_runs.len(), 5);
}

#[test]
fn absent_suites_are_counted_separately_from_unimplemented_tests() {
    let mut suite = part2_suite(2);
    suite.implemented = false;
    let totals = build_report(vec![suite], 50, [], false).totals;
    assert_eq!((totals.tests, totals.not_implemented, totals.undetermined), (0, 0, 0));
    assert_eq!(totals.absent, 2);
    let missing =
        Failure { kind: FailureKind::NotImplemented, ..failure_with_message("no internals") };
    let totals = single_test_report([failed_run(0, 0, missing)]).totals;
    assert_eq!((totals.not_implemented, totals.fail), (1, 0));
}

#[test]
fn suite_is_slow_if_the_sum_of_median_times_exceeds_the_budget() {
    let iteration = |tests: usize, budget_s| {
        let mut suite = part2_suite(2);
        suite.budget_s = budget_s;
        let runs = (0..tests).flat_map(|test| (0..3).map(move |i| passed_run(test, i)));
        let suite = build_report(vec![suite], 3, runs, false).suites.remove(0);
        (suite.iteration_s, suite.slow)
    };
    // The simulated times of the first test are 2 s, 2.48 s and 2.74 s. The second test takes six
    // times as long.
    assert_eq!(iteration(2, 17.0), (Some(17.36), true));
    assert_eq!(iteration(2, 18.0), (Some(17.36), false));
    assert_eq!(iteration(1, 1.0), (None, false), "not before every test was measured");
}

#[test]
fn median_of_many_runs_is_estimated_from_an_unbiased_sample() {
    let runs = 20_000;
    let report = single_test_report((0..runs).map(|iteration| {
        let mut run = passed_run(0, iteration);
        run.record.as_mut().unwrap().rpcs = iteration;
        run
    }));
    let test = &report.suites[0].tests[0];
    assert_eq!(test.sampled_runs.len(), reports::SAMPLE_CAP);
    let Spread { min, median, max } = test.rpcs.unwrap();
    assert_eq!((min, max), (0, runs - 1), "exact whatever the sample");
    assert!((9_000..11_000).contains(&median), "{median} is far from the middle");
}

#[test]
fn number_of_stored_failure_groups_is_limited() {
    let runs = 5_000_u32;
    let report = single_test_report((0..runs).map(|i| {
        let name = char::from_u32(0x4e00 + i).unwrap();
        failed_run(0, i.into(), failure_with_message(&name.to_string()))
    }));
    let test = &report.suites[0].tests[0];
    assert_eq!(test.failures.len(), reports::groups::GROUP_CAP);
    let listed: u64 = test.failures.iter().map(|group| group.runs).sum();
    assert_eq!(listed + test.unlisted_failures, u64::from(runs));
}

/// Generates a list of runs of two tests, with a random test and a random outcome for each run.
fn arbitrary_runs() -> impl Strategy<Value = Vec<RunOutcome>> {
    prop::collection::vec((0..2_usize, 0..12_u8), 0..120).prop_map(|plan| {
        let runs = (0..).zip(plan).map(|(iteration, (test, end))| match end {
            0 => failed_run(test, iteration, disagreement_failure(iteration)),
            1 => failed_run(test, iteration, panic_failure()),
            2 => killed_run(test, iteration),
            3 => internal_error_run(test, iteration),
            4 => {
                let mut run = passed_run(test, iteration);
                run.record.as_mut().unwrap().warnings =
                    vec![format!("{iteration} threads left").into()];
                run
            }
            5 => {
                let reason = format!("{iteration} restarts were too few");
                with_property(passed_run(test, iteration), "one vote a term", 3, Some(&reason))
            }
            6 => failed_run(test, iteration, safety_violation("election safety", iteration)),
            7 => with_property(passed_run(test, iteration), "election safety", iteration % 2, None),
            _ => passed_run(test, iteration),
        });
        runs.collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(testkit::campaign::sample_or_full(64, 256)))]

    #[test]
    fn report_does_not_depend_on_the_order_in_which_runs_finish(
        (runs, shuffled) in arbitrary_runs().prop_flat_map(|runs| {
            let shuffled = Just(runs.clone()).prop_shuffle();
            (Just(runs), shuffled)
        })
    ) {
        let report_from = |runs: Vec<RunOutcome>| {
            build_report(vec![suite_with_time_limit(2, 3.0)], 60, runs, false)
        };
        prop_assert_eq!(report_from(runs), report_from(shuffled));
    }

    #[test]
    fn report_totals_match_the_recorded_runs(runs in arbitrary_runs()) {
        let (errors, counted): (Vec<_>, Vec<_>) = runs.iter().partition(|run| {
            run.failure.as_ref().is_some_and(|failure| failure.kind == FailureKind::Internal)
        });
        let failed_runs = counted.iter().filter(|run| run.failure.is_some()).count() as u64;
        let report = build_report(vec![part2_suite(2)], 120, runs.clone(), false);
        let totals = report.totals;
        prop_assert_eq!(totals.runs, counted.len() as u64);
        prop_assert_eq!(totals.errors, errors.len() as u64);
        prop_assert_eq!(totals.failed_runs, failed_runs);
        let verdicts = totals.pass + totals.flaky + totals.fail;
        prop_assert_eq!(verdicts + totals.not_implemented + totals.undetermined, totals.tests);
        for test in report.tests() {
            let listed: u64 = test.failures.iter().map(|group| group.runs).sum();
            prop_assert_eq!(listed, test.failed + test.errors);
            prop_assert_eq!(test.sampled_runs.len() as u64, test.runs);
            for run in &test.sampled_runs {
                prop_assert_eq!(run.passed, run.failure.is_none());
                let group = run.failure.map(|failure| &test.failures[failure]);
                prop_assert!(group.is_none_or(|group| group.kind != FailureKind::Internal));
            }
            prop_assert_eq!(
                test.verdict == TestVerdict::Pass,
                test.failed + test.errors == 0 && test.runs > 0
            );
        }
    }

    #[test]
    fn reported_min_median_and_max_match_the_recorded_runs(runs in arbitrary_runs()) {
        let report = build_report(vec![part2_suite(2)], 120, runs.clone(), false);
        for test in report.tests() {
            let records =
                runs.iter().filter(|run| run.test == test.id).filter_map(|run| run.record.as_ref());
            let mut bytes: Vec<u64> = records.map(|record| record.bytes).collect();
            bytes.sort_unstable();
            let spread = bytes.first().map(|&min| Spread {
                min,
                median: bytes[(bytes.len() - 1) / 2],
                max: bytes[bytes.len() - 1],
            });
            prop_assert_eq!(test.bytes, spread);
        }
    }
}

#[test]
fn creating_an_interim_report_does_not_change_the_totals() {
    let mut aggregate = Aggregate::new(vec![part2_suite(1)], 2);
    let now = |aggregate: &Aggregate| aggregate.report(&session(), Duration::ZERO, false);
    aggregate.record(&passed_run(0, 0));
    let early = now(&aggregate);
    assert_eq!(now(&aggregate), early);
    aggregate.record(&passed_run(0, 1));
    assert_eq!(now(&aggregate).totals.runs, 2);
    assert_eq!(early.totals.runs, 1);
}

#[test]
fn style_check_is_counted_as_one_run_with_zero_time() {
    let report = style_report();
    let totals = report.totals;
    assert_eq!((totals.tests, totals.pass, totals.fail, totals.undetermined), (4, 2, 1, 1));
    assert_eq!((totals.runs, totals.failed_runs, totals.errors), (52, 1, 1));
    let alone = single_test_report((0..50).map(|iteration| passed_run(0, iteration)));
    assert_eq!((totals.cpu_s, totals.virtual_s), (alone.totals.cpu_s, alone.totals.virtual_s));
}

#[test]
#[should_panic(expected = "which is not a selected source code check")]
fn recording_a_normal_test_as_a_source_code_check_panics() {
    let check = SourceCheck { test: passed_run(0, 0).test, failure: None, replay: String::new() };
    Aggregate::new(vec![part2_suite(1)], 1).record_check(check);
}

#[test]
#[should_panic(expected = "which is not a selected test")]
fn recording_a_source_code_check_as_a_test_run_panics() {
    let suite = protocol::SuiteInfo { kind: protocol::SuiteKind::Reads, ..part2_suite(1) };
    Aggregate::new(vec![suite], 1).record(&passed_run(0, 0));
}

#[test]
fn violation_in_a_single_passing_run_does_not_count_as_common() {
    let first_failure_kind = |passed_runs: u64| {
        let mut failed = failed_run(0, 0, safety_violation("log matching", 0));
        failed.record.as_mut().unwrap().final_failure = Some(Box::new(panic_failure()));
        let passed = (1..=passed_runs).map(|iteration| {
            let mut run = with_property(passed_run(0, iteration), "log matching", 1, None);
            run.record.as_mut().unwrap().watched[0].violated = true;
            run
        });
        single_test_report(passed.chain([failed])).suites[0].tests[0].failures[0].kind
    };
    assert_eq!(first_failure_kind(1), FailureKind::Safety);
    assert_eq!(first_failure_kind(3), FailureKind::Panic);
}
