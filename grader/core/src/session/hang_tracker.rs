//! Decides when to stop running tests that keep hanging.
//!
//! Most failures take milliseconds, so failing tests keep running in order to measure their failure
//! rate. A hanging run takes seconds and gives the same result each time. A test is therefore
//! abandoned if several of its runs hung and none passed. Tests are abandoned sooner if many runs
//! of their contract hung and none passed.
//!
//! If the session awards points, a test is abandoned only after its own failures have cost it all
//! its points.
//!
//! Each shard counts only its own runs, so shards abandon tests independently.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use protocol::{Clock, FailureKind};
use runner::RunResult;

use super::queue::Priority;

/// Number of hung runs after which a test is abandoned, if none of its runs passed. A test that
/// hangs in a third of its runs is abandoned with probability 1/27.
const MAX_HANGS_PER_TEST: usize = 3;

/// Number of slow hung runs of a contract after which its tests are abandoned, if none of their
/// runs passed. If the session awards points, each test must also have hung itself.
const MAX_HANGS_PER_CONTRACT: usize = 8;

/// A hung run counts for its contract only if it took at least this many seconds. Some hangs are
/// detected immediately, and skipping other tests because of them would save no time.
const SLOW_HANG_S: f64 = 1.0;

/// Tracks the hung and passed runs of a session, to decide which tests to abandon.
#[derive(Debug)]
pub(crate) struct HangTracker {
    tests: Vec<HangCounts>,
    /// For each test, the index of its contract in `contracts`.
    contract_indices: Vec<usize>,
    contracts: Vec<HangCounts>,
    /// `None` if the session awards no points.
    failure_limit: Option<FailureLimit>,
}

/// The facts that decide when a test has lost its points.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FailureLimit {
    /// Number of runs that may fail before a test can earn no points.
    pub(crate) max_failed_runs: u64,
    /// Whether runs on the real clock may later overrule the failures. That decision needs the
    /// failure rate, so a failing test is then not postponed.
    pub(crate) may_be_overruled: bool,
}

/// Hang statistics for one test, or for all tests of one contract.
#[derive(Debug, Default)]
struct HangCounts {
    /// Number of runs that hung.
    hung_runs: AtomicUsize,
    /// Number of runs that failed, including the runs that hung. Not counted for a contract.
    failed_runs: AtomicU64,
    /// Whether at least one run passed.
    has_passed: AtomicBool,
}

impl HangCounts {
    fn has_reached_limit(&self, max_hangs: usize) -> bool {
        self.hung_runs.load(Ordering::Relaxed) >= max_hangs
            && !self.has_passed.load(Ordering::Relaxed)
    }
}

/// A simulated run that fails with `NeedsRealClock` or `TimeLimit` counts as hung only if it took
/// more than this many seconds. Most runs with these failures end immediately.
const HANG_THRESHOLD_S: f64 = 10.0;

/// Returns whether a failure of this `kind` means that the run had to be stopped. Such a run would
/// otherwise have kept using time, memory or disk space.
pub(super) fn is_hang(kind: FailureKind) -> bool {
    use FailureKind::{BlockedOutside, Disk, EndlessLoop, Killed, Memory};
    matches!(kind, EndlessLoop | BlockedOutside | Killed | Memory | Disk)
}

fn has_hung(result: &RunResult) -> bool {
    result.failure().is_some_and(|failure| match failure.kind {
        FailureKind::NeedsRealClock => result.wall_s > HANG_THRESHOLD_S,
        // A missing trace hash means that the run hit its limit on CPU time, and not its limit on
        // simulated time.
        FailureKind::TimeLimit => result.record.as_ref().is_some_and(|record| {
            record.clock == Clock::Sim
                && record.trace_hash.is_empty()
                && record.cpu_s > HANG_THRESHOLD_S
        }),
        kind => is_hang(kind),
    })
}

impl HangTracker {
    /// Creates a tracker. `tests` yields the name of each test's contract, in the order of the
    /// tests.
    pub(crate) fn new<'a>(
        tests: impl Iterator<Item = Option<&'a str>>,
        failure_limit: Option<FailureLimit>,
    ) -> Self {
        let mut contract_names = Vec::new();
        let index_of = |contract| {
            contract_names.iter().position(|other| *other == contract).unwrap_or_else(|| {
                contract_names.push(contract);
                contract_names.len() - 1
            })
        };
        let contract_indices: Vec<usize> = tests.map(index_of).collect();
        let new_counts = |len| std::iter::repeat_with(HangCounts::default).take(len).collect();
        Self {
            tests: new_counts(contract_indices.len()),
            contracts: new_counts(contract_names.len()),
            contract_indices,
            failure_limit,
        }
    }

    /// Records the result of a run of the test with index `test`.
    pub(crate) fn record_result(&self, test: usize, result: &RunResult) {
        let test_counts = &self.tests[test];
        let contract_counts = &self.contracts[self.contract_indices[test]];
        if result.earns_points() {
            test_counts.has_passed.store(true, Ordering::Relaxed);
            contract_counts.has_passed.store(true, Ordering::Relaxed);
            return;
        }
        if has_hung(result) {
            test_counts.hung_runs.fetch_add(1, Ordering::Relaxed);
            let is_slow = result.wall_s >= SLOW_HANG_S;
            contract_counts.hung_runs.fetch_add(is_slow.into(), Ordering::Relaxed);
        }
        let has_failed = result.failure().is_some_and(|failure| !failure.kind.says_nothing());
        test_counts.failed_runs.fetch_add(has_failed.into(), Ordering::Relaxed);
    }

    /// Returns whether the test with index `test` has failed too often to earn any points.
    pub(crate) fn is_lost(&self, test: usize) -> bool {
        let failed_runs = self.tests[test].failed_runs.load(Ordering::Relaxed);
        self.failure_limit.is_some_and(|failure_limit| failed_runs > failure_limit.max_failed_runs)
    }

    /// Returns whether the test with index `test` is abandoned, because too many runs hung and none
    /// passed.
    pub(crate) fn is_abandoned(&self, test: usize) -> bool {
        let test_counts = &self.tests[test];
        let contract_counts = &self.contracts[self.contract_indices[test]];
        let keeps_hanging = test_counts.has_reached_limit(MAX_HANGS_PER_TEST)
            || contract_counts.has_reached_limit(MAX_HANGS_PER_CONTRACT);
        let has_lost_by_hanging = test_counts.has_reached_limit(1) && self.is_lost(test);
        keeps_hanging && (self.failure_limit.is_none() || has_lost_by_hanging)
    }

    /// Returns the queue priority of the test with index `test`. A test that hangs or has lost its
    /// points is postponed, so that it does not use up the time that other tests need to earn their
    /// points.
    pub(crate) fn priority(&self, test: usize) -> Priority {
        let is_final =
            self.failure_limit.is_some_and(|failure_limit| !failure_limit.may_be_overruled);
        match () {
            () if self.is_abandoned(test) => Priority::Skip,
            () if self.tests[test].has_reached_limit(1) => Priority::Hanging,
            () if is_final && self.is_lost(test) => Priority::Lost,
            () => Priority::Normal,
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::Failure;
    use runner::Ending;

    use super::*;

    fn run_result(ending: Ending) -> RunResult {
        RunResult::without_process(Clock::Sim, ending)
    }

    fn failed_run(kind: FailureKind) -> RunResult {
        run_result(Ending::Failed(Failure::new(kind, "x")))
    }

    fn record_hangs(hang_tracker: &HangTracker, test: usize, times: usize) {
        let hang = RunResult { wall_s: 60.0, ..failed_run(FailureKind::Killed) };
        (0..times).for_each(|_| hang_tracker.record_result(test, &hang));
    }

    #[test]
    fn test_that_hangs_repeatedly_is_abandoned_unless_a_run_passed() {
        let hang_tracker = HangTracker::new([None; 3].into_iter(), None);
        record_hangs(&hang_tracker, 0, MAX_HANGS_PER_TEST);
        (0..MAX_HANGS_PER_TEST)
            .for_each(|_| hang_tracker.record_result(1, &failed_run(FailureKind::Check)));
        hang_tracker.record_result(2, &run_result(Ending::Passed));
        record_hangs(&hang_tracker, 2, MAX_HANGS_PER_TEST);
        assert_eq!([0, 1, 2].map(|test| hang_tracker.is_abandoned(test)), [true, false, false]);
        assert_eq!(
            [0, 1, 2].map(|test| hang_tracker.priority(test)),
            [Priority::Skip, Priority::Normal, Priority::Normal]
        );
    }

    #[test]
    fn run_that_needs_the_real_clock_is_treated_as_hung_only_if_slow() {
        let hang_tracker = HangTracker::new([None; 2].into_iter(), None);
        let quick_run = failed_run(FailureKind::NeedsRealClock);
        let long_run = RunResult { wall_s: 16.0, ..quick_run.clone() };
        (0..MAX_HANGS_PER_TEST).for_each(|_| hang_tracker.record_result(0, &quick_run));
        (0..MAX_HANGS_PER_TEST).for_each(|_| hang_tracker.record_result(1, &long_run));
        assert_eq!([0, 1].map(|test| hang_tracker.is_abandoned(test)), [false, true]);
    }

    #[test]
    fn test_that_hung_has_low_priority_until_a_run_passes() {
        let hang_tracker = HangTracker::new([None].into_iter(), None);
        record_hangs(&hang_tracker, 0, MAX_HANGS_PER_TEST - 1);
        assert_eq!(hang_tracker.priority(0), Priority::Hanging);
        hang_tracker.record_result(0, &run_result(Ending::Passed));
        assert_eq!(hang_tracker.priority(0), Priority::Normal);
    }

    #[test]
    fn hangs_in_one_lab_do_not_stop_the_tests_of_other_labs() {
        let labs = [[Some("raft"); 9], [Some("bank"); 9]];
        let hang_tracker = HangTracker::new(labs.into_iter().flatten(), None);
        (0..MAX_HANGS_PER_CONTRACT).for_each(|test| record_hangs(&hang_tracker, test, 1));
        assert_eq!([8, 9].map(|test| hang_tracker.is_abandoned(test)), [true, false]);
        hang_tracker.record_result(8, &run_result(Ending::Passed));
        assert!(!hang_tracker.is_abandoned(8));
    }

    #[test]
    fn hangs_that_are_detected_immediately_do_not_stop_other_tests() {
        let hang_tracker = HangTracker::new([Some("weather"); 9].into_iter(), None);
        let quick_hang = failed_run(FailureKind::BlockedOutside);
        (0..MAX_HANGS_PER_CONTRACT).for_each(|test| hang_tracker.record_result(test, &quick_hang));
        assert!(!hang_tracker.is_abandoned(8));
    }

    #[test]
    fn test_worth_points_is_not_abandoned_before_it_has_hung_itself() {
        let failure_limit = FailureLimit { max_failed_runs: 0, may_be_overruled: false };
        let hang_tracker = HangTracker::new([Some("weather"); 10].into_iter(), Some(failure_limit));
        (0..MAX_HANGS_PER_CONTRACT).for_each(|test| record_hangs(&hang_tracker, test, 1));
        hang_tracker.record_result(8, &failed_run(FailureKind::Check));
        assert_eq!(
            [0, 8, 9].map(|test| hang_tracker.priority(test)),
            [Priority::Skip, Priority::Lost, Priority::Normal]
        );
    }

    #[test]
    fn hanging_test_is_not_abandoned_while_the_flaky_rule_still_allows_points() {
        let failure_limit = FailureLimit { max_failed_runs: 5, may_be_overruled: false };
        let hang_tracker = HangTracker::new([None].into_iter(), Some(failure_limit));
        record_hangs(&hang_tracker, 0, 5);
        assert_eq!(hang_tracker.priority(0), Priority::Hanging);
        record_hangs(&hang_tracker, 0, 1);
        assert_eq!(hang_tracker.priority(0), Priority::Skip);
    }
}
