//! Decides which runs a test gets, including the additional runs after an earlier failure.

use std::time::Duration;

use runner::RunResult;
use runner::failure_memory::{EXTRA_TIME_PER_TEST, FailedRun, RememberedFailure};

/// Identifies one of the runs of a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RunId {
    /// The position of this run among the runs of the test, starting at 0.
    pub(super) number: u64,
    pub(super) seed: u64,
    /// Whether the run is isolated if the servers may share state.
    pub(super) checks_sharing: bool,
    /// Whether the run is an extra run, which is left out if the test has used up its time.
    pub(super) is_extra: bool,
}

/// The runs of one test: a remembered failed run, the requested runs, and then the extra runs.
pub(super) struct RunList<'a> {
    pub(super) first_seed: u64,
    pub(super) requested_runs: u64,
    pub(super) remembered: Option<&'a RememberedFailure>,
}

impl RunList<'_> {
    pub(super) fn repeated_run(&self) -> Option<&FailedRun> {
        self.remembered?.run_to_repeat()
    }

    /// Returns the maximum number of runs.
    pub(super) fn len(&self) -> u64 {
        let required_runs = self.requested_runs + u64::from(self.repeated_run().is_some());
        required_runs.max(self.remembered.map_or(0, RememberedFailure::missing_passes))
    }

    /// Returns the run at position `number`.
    pub(super) fn get(&self, number: u64) -> RunId {
        match (self.repeated_run(), number) {
            (Some(run), 0) => {
                RunId { number, seed: run.seed, checks_sharing: run.was_isolated, is_extra: false }
            }
            (repeated_run, _) => {
                let index = number - u64::from(repeated_run.is_some());
                RunId {
                    number,
                    seed: self.first_seed.wrapping_add(index),
                    checks_sharing: index == 0,
                    is_extra: index >= self.requested_runs,
                }
            }
        }
    }
}

/// Counts the finished runs of one test.
#[derive(Default)]
pub(super) struct RunTally {
    pub(super) passed: u64,
    pub(super) failed: u64,
    time: Duration,
}

impl RunTally {
    pub(super) fn add(&mut self, result: &RunResult) {
        self.passed += u64::from(result.passed());
        self.failed += u64::from(!result.passed());
        self.time += result.used.net_wall;
    }

    /// Returns whether the next run in `list` is still wanted.
    pub(super) fn wants_next(&self, list: &RunList<'_>) -> bool {
        !list.get(self.passed + self.failed).is_extra || self.time < EXTRA_TIME_PER_TEST
    }
}
