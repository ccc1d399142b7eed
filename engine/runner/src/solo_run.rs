//! Repeats a real-clock run without other runs beside it, if the machine's load left the run
//! undetermined.
//!
//! Several real-clock runs share a core. If a submission spins, its runs take the CPU from each
//! other, and all of them would be undetermined although the machine is otherwise idle. The
//! repeated run shows whether the test also fails without that load. A pass does not replace the
//! first result, because the seed does not determine a run on the real clock.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};

use protocol::{Cause, Clock};

use crate::RunResult;

/// Decides which runs are repeated while no other run of the worker pool executes. This is done for
/// real-clock runs that got no verdict because the machine was busy.
#[derive(Debug, Default)]
pub struct SoloRuns {
    /// IDs of the tests that already had a run repeated alone. Each test gets only one such
    /// repetition, because all other runs must wait for it.
    repeated_tests: Mutex<BTreeSet<String>>,
    /// Whether repeating a run alone is useless, because the machine is busy with programs outside
    /// this worker pool.
    is_load_external: AtomicBool,
}

impl SoloRuns {
    /// Creates the state for a pool with the given number of `workers`.
    pub fn new(workers: u64) -> Self {
        Self { is_load_external: AtomicBool::new(workers == 1), ..Self::default() }
    }

    /// Returns whether the run with this `result` must be repeated while no other run executes. If
    /// so, records that the run's test has had its one repetition. The callback `test` returns the
    /// test's ID.
    pub fn claim(&self, result: &RunResult, test: impl FnOnce() -> String) -> bool {
        is_disturbed(result)
            && !self.is_load_external.load(Relaxed)
            && self.repeated_tests.lock().unwrap_or_else(PoisonError::into_inner).insert(test())
    }

    /// Calls `repeat` to run the test again, unless that is known to be useless. Returns the new
    /// result if it is a conclusive failure, and otherwise returns `first`. The caller must have
    /// reserved the whole machine.
    pub fn final_result(&self, first: RunResult, repeat: impl FnOnce() -> RunResult) -> RunResult {
        if self.is_load_external.load(Relaxed) {
            return first;
        }
        let second = repeat();
        self.is_load_external.fetch_or(is_disturbed(&second), Relaxed);
        let has_failed = second.failure().is_some_and(|failure| !failure.kind.says_nothing());
        if has_failed { second } else { first }
    }
}

fn is_disturbed(result: &RunResult) -> bool {
    result.clock == Clock::Real && result.cause == Some(Cause::Machine)
}

#[cfg(test)]
mod tests {
    use protocol::{Failure, FailureKind};

    use super::*;
    use crate::Ending;

    fn run_result(ending: Ending, cause: Option<Cause>) -> RunResult {
        RunResult { cause, ..RunResult::without_process(Clock::Real, ending) }
    }

    fn disturbed() -> RunResult {
        let failure = Failure::new(FailureKind::Undetermined, "too busy");
        run_result(Ending::Failed(failure), Some(Cause::Machine))
    }

    #[test]
    fn undetermined_result_is_replaced_only_if_the_retry_fails() {
        let solo_runs = SoloRuns::new(4);
        let after =
            |second| solo_runs.final_result(disturbed(), || run_result(second, None)).ending;
        let failed = Ending::Failed(Failure::check("no leader"));
        assert_eq!(after(failed.clone()), failed);
        assert_eq!(after(Ending::Passed), disturbed().ending);
    }

    #[test]
    fn each_test_is_retried_alone_once_unless_the_machine_stays_busy() {
        let solo_runs = SoloRuns::new(4);
        let claim = |test: &str| solo_runs.claim(&disturbed(), || test.to_owned());
        assert!(claim("first") && !claim("first") && claim("second"));
        solo_runs.final_result(disturbed(), disturbed);
        assert!(!claim("third"));
    }
}
