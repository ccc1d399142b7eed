//! Tests the time limit that applies to a group of suites. The limit applies to the total time of
//! all their tests in one iteration.

use std::time::Duration;

use crate::fixtures::{
    build_report, internal_error_run, killed_run, part2_suite, passed_run, session,
    suite_with_time_limit,
};
use protocol::SuiteInfo;
use reports::model::{IterationReport, IterationTime, Spread};
use reports::{Aggregate, Overrun, RunOutcome};

/// Returns a passing run of `test` that took `seconds` of simulated time.
fn run_with_time(test: usize, iteration: u64, seconds: f64) -> RunOutcome {
    let mut run = passed_run(test, iteration);
    run.record.as_mut().unwrap().virtual_s = seconds;
    run
}

/// Builds the iteration report from `runs` of a suite that has two tests and a time limit of ten
/// seconds per iteration.
fn iteration_report(runs: impl IntoIterator<Item = RunOutcome>) -> IterationReport {
    let mut report = build_report(vec![suite_with_time_limit(2, 10.0)], 50, runs, false);
    assert_eq!(report.iterations.len(), 1);
    report.iterations.remove(0)
}

#[test]
fn iteration_time_is_the_sum_of_the_run_times() {
    let runs = [
        run_with_time(0, 0, 4.0),
        run_with_time(0, 1, 5.0),
        run_with_time(1, 1, 5.0),
        run_with_time(1, 0, 3.5),
        run_with_time(0, 2, 9.0),
    ];
    let all = iteration_report(runs);
    assert_eq!((all.ended, all.unmeasured, all.over), (2, 0, 0), "the limit itself is allowed");
    assert_eq!(all.iteration_s, Some(Spread { min: 7.5, median: 7.5, max: 10.0 }));
    assert_eq!(all.earliest_over, []);
}

#[test]
fn exceeding_the_total_time_limit_fails_the_iteration_but_not_the_tests() {
    let runs = [
        run_with_time(0, 0, 6.0),
        run_with_time(1, 0, 4.1),
        run_with_time(0, 1, 6.0),
        run_with_time(1, 1, 4.0),
    ];
    let report = build_report(vec![suite_with_time_limit(2, 10.0)], 2, runs, false);
    let all = &report.iterations[0];
    assert_eq!((all.ended, all.over), (2, 1));
    assert_eq!(all.earliest_over, [IterationTime { iteration: 0, time_s: 10.1 }]);
    assert_eq!((report.totals.pass, report.totals.failed_runs), (2, 0));
}

#[test]
fn exceeded_total_time_limit_is_reported_immediately_and_only_once() {
    let mut aggregate = Aggregate::new(vec![suite_with_time_limit(2, 10.0)], 1);
    assert_eq!(
        aggregate.record(&run_with_time(0, 7, 11.0)).overrun,
        Some(Overrun {
            name: "COMP385 Raft".to_owned(),
            iteration: 7,
            time_s: 11.0,
            limit_s: 10.0,
        })
    );
    assert_eq!(aggregate.record(&run_with_time(1, 7, 2.0)).overrun, None);
    let report = aggregate.report(&session(), Duration::ZERO, false);
    assert_eq!(report.iterations[0].over, 1);
    assert_eq!(report.iterations[0].earliest_over[0].time_s.to_string(), "13");
}

#[test]
fn iteration_with_a_missing_run_time_is_excluded_from_time_statistics() {
    let all = iteration_report([
        run_with_time(0, 0, 4.0),
        killed_run(1, 0),
        internal_error_run(0, 1),
        run_with_time(1, 1, 10.5),
        run_with_time(0, 2, 1.0),
        run_with_time(1, 2, 1.0),
    ]);
    assert_eq!((all.ended, all.unmeasured, all.over), (3, 2, 1));
    assert_eq!(all.iteration_s, Some(Spread { min: 2.0, median: 2.0, max: 2.0 }));
}

#[test]
fn suites_in_the_same_group_share_one_time_limit() {
    let part3 = |limit_s| {
        let mut suite = suite_with_time_limit(1, limit_s);
        suite.id = "part3".to_owned();
        suite.tests[0].id = "part3/basic".to_owned();
        suite
    };
    let left_out = SuiteInfo { id: "p2unit".to_owned(), implemented: false, ..part3(10.0) };
    let mut alone = part2_suite(1);
    alone.tests[0].id = "labrpc/basic".to_owned();
    let mut aggregate =
        Aggregate::new(vec![suite_with_time_limit(1, 10.0), left_out, part3(10.0), alone], 1);
    aggregate.record(&run_with_time(0, 0, 6.0));
    aggregate.record(&RunOutcome { test: "labrpc/basic".to_owned(), ..run_with_time(0, 0, 60.0) });
    let last = RunOutcome { test: "part3/basic".to_owned(), ..run_with_time(0, 0, 6.0) };
    assert!(aggregate.record(&last).overrun.is_some());
    let report = aggregate.report(&session(), Duration::ZERO, false);
    let [all] = &report.iterations[..] else { panic!("{report:#?}") };
    assert_eq!((&all.suites[..], all.ended), (&["part2".to_owned(), "part3".to_owned()][..], 1));
}

#[test]
fn report_lists_only_the_first_ten_iterations_over_the_time_limit() {
    let runs =
        (0..5_000).flat_map(|i| [run_with_time(0, i, 6.0), run_with_time(1, i, 5.0 + i as f64)]);
    let all = iteration_report(runs);
    assert_eq!((all.ended, all.over), (5_000, 5_000));
    let earliest: Vec<u64> = all.earliest_over.iter().map(|over| over.iteration).collect();
    assert_eq!(earliest, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
    let Spread { min, median, max } = all.iteration_s.unwrap();
    assert_eq!((min, max), (11.0, 5_010.0), "exact whatever the sample");
    assert!((2_000.0..3_000.0).contains(&median), "{median} is far from the middle");
}
