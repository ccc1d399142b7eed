//! Decides which runs a session adds to its planned runs, for `--for` and for tests that have
//! failed before.
//!
//! A remembered failed run is repeated before all planned runs, and takes the first free iteration
//! number. The other added runs follow the planned runs. An added run that has not started when its
//! time is over is not missing, so the session's result is still complete.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use protocol::FailureKind;
use runner::RunResult;
use runner::failure_memory::{EXTRA_TIME_PER_TEST, FailedRun};

use super::queue::Job;

/// The runs that one test gets because it has failed before.
#[derive(Clone, Debug, Default)]
pub struct Recheck {
    /// The failed run to repeat.
    pub failed_run: Option<FailedRun>,
    /// Number of runs that the test needs in total.
    pub total_runs: u64,
}

/// The runs that a session adds to its planned runs.
#[derive(Debug)]
pub struct AddedRuns {
    /// The time for which all tests are repeated, if the user specified one.
    duration: Option<Duration>,
    start: Instant,
    /// Number of planned runs of each test.
    count: u64,
    tests: Vec<AddedTest>,
}

#[derive(Debug)]
struct AddedTest {
    failed_run: Option<FailedRun>,
    /// The iteration number after the test's last run.
    end: u64,
    state: Mutex<TestState>,
}

#[derive(Debug, Default)]
struct TestState {
    /// Total time of the test's finished runs.
    time: Duration,
    /// Whether the test gets no further added runs.
    is_closed: bool,
}

impl AddedRuns {
    /// Starts the time for tests that have `count` planned runs. `rechecks` has one entry for each
    /// test of the session.
    pub(crate) fn new(count: u64, duration: Option<Duration>, rechecks: Vec<Recheck>) -> Self {
        let to_test = |Recheck { failed_run, total_runs }| {
            let min_runs = count.saturating_add(u64::from(Option::is_some(&failed_run)));
            let end = if duration.is_some() { u64::MAX } else { min_runs.max(total_runs) };
            AddedTest { failed_run, end, state: Mutex::default() }
        };
        let tests = rechecks.into_iter().map(to_test).collect();
        Self { duration, start: Instant::now(), count, tests }
    }

    /// Returns the time for which all tests are repeated, if the user specified one.
    pub fn duration(&self) -> Option<Duration> {
        self.duration
    }

    /// Returns whether any test may get added runs.
    pub(crate) fn exist(&self) -> bool {
        (0..self.tests.len()).any(|test| self.max_runs(test) != Some(0))
    }

    /// Returns the maximum number of added runs of `test`, or `None` if only time limits them.
    pub(crate) fn max_runs(&self, test: usize) -> Option<u64> {
        self.duration.is_none().then(|| self.tests[test].end - self.count)
    }

    /// Returns the runs that repeat a failed run.
    pub(super) fn repeats(&self) -> impl Iterator<Item = Job> {
        let jobs = (0..self.tests.len()).map(|test| Job { test, iteration: self.count });
        jobs.filter(|job| self.repeated_run(*job).is_some())
    }

    /// Returns the failed run that `test` repeats, if any.
    pub fn failed_run(&self, test: usize) -> Option<&FailedRun> {
        self.tests[test].failed_run.as_ref()
    }

    /// Returns the failed run that `job` repeats, if any.
    pub(super) fn repeated_run(&self, job: Job) -> Option<&FailedRun> {
        self.failed_run(job.test).filter(|_| job.iteration == self.count)
    }

    /// Returns whether `test` may get another run after the planned runs.
    pub(super) fn is_open(&self, test: usize) -> bool {
        !self.state(test).is_closed && self.duration.is_none_or(|time| self.start.elapsed() < time)
    }

    /// Returns whether `job`, which follows the planned runs, is executed.
    pub(super) fn admit(&self, job: Job) -> bool {
        let is_beyond_end = job.iteration >= self.tests[job.test].end;
        self.state(job.test).is_closed |= is_beyond_end;
        !is_beyond_end && self.repeated_run(job).is_none()
    }

    /// Records a finished run of `test`.
    pub(super) fn record(&self, test: usize, result: &RunResult) {
        let mut state = self.state(test);
        state.time += result.used.net_wall;
        state.is_closed |= match self.duration {
            Some(_) => {
                result.failure().is_some_and(|failure| failure.kind == FailureKind::NotImplemented)
            }
            None => !result.passed() || state.time >= EXTRA_TIME_PER_TEST,
        };
    }

    fn state(&self, test: usize) -> MutexGuard<'_, TestState> {
        self.tests[test].state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use protocol::{Clock, Failure};
    use runner::Ending;

    use super::*;

    fn rechecked(duration: Option<Duration>) -> AddedRuns {
        let failed_run = FailedRun { seed: 7, was_isolated: false, replay: String::new() };
        let recheck = Recheck { failed_run: Some(failed_run), total_runs: 4 };
        AddedRuns::new(1, duration, vec![Recheck::default(), recheck])
    }

    fn failed() -> RunResult {
        RunResult::without_process(Clock::Sim, Ending::Failed(Failure::new(FailureKind::Check, "")))
    }

    #[test]
    fn only_a_remembered_test_gets_its_failed_run_and_extra_runs() {
        let added = rechecked(None);
        assert!(added.repeats().eq([Job { test: 1, iteration: 1 }]));
        let admitted =
            |test| (1..9).filter(move |&iteration| rechecked(None).admit(Job { test, iteration }));
        assert_eq!(admitted(0).count(), 0);
        assert!(admitted(1).eq([2, 3]));
    }

    #[test]
    fn extra_runs_end_at_a_failure_or_when_their_time_is_used_up() {
        let mut slow = RunResult::without_process(Clock::Sim, Ending::Passed);
        slow.used.net_wall = EXTRA_TIME_PER_TEST / 2;
        let added = rechecked(None);
        added.record(1, &slow);
        assert!(added.is_open(1));
        added.record(1, &slow);
        assert!(!added.is_open(1));
        let added = rechecked(None);
        added.record(1, &failed());
        assert!(!added.is_open(1));
    }

    #[test]
    fn timed_session_repeats_failing_tests_until_its_time_is_over() {
        let added = rechecked(Some(Duration::from_hours(1)));
        added.record(0, &failed());
        assert!(added.is_open(0) && added.admit(Job { test: 0, iteration: 1 << 40 }));
        assert!(!rechecked(Some(Duration::ZERO)).is_open(0));
    }
}
