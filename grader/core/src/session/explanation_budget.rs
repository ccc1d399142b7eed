//! Limits how many failed runs of a test are repeated to explain their failures. A repetition can
//! take three times as long as the run, so a test that always fails must not repeat every run.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use super::queue::Job;

/// Number of failed runs of each test that are repeated with a more detailed recording, to explain
/// their failures.
const EXPLAINED_RUNS_PER_TEST: usize = 2;

/// The failed runs that may be repeated to explain their failures. Each run is stored as its test
/// index and its iteration number.
#[derive(Debug, Default)]
pub(super) struct ExplanationBudget(Mutex<BTreeSet<(usize, u64)>>);

impl ExplanationBudget {
    /// Returns whether the failed run `job` may be repeated to explain its failure.
    ///
    /// A report describes the failed runs with the lowest iteration numbers. These runs are
    /// therefore always accepted, even if they finish after other failed runs.
    pub(super) fn admit(&self, Job { test, iteration }: Job) -> bool {
        let mut admitted = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier_count = admitted.range((test, 0)..(test, iteration)).count();
        earlier_count < EXPLAINED_RUNS_PER_TEST && admitted.insert((test, iteration))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_earliest_failed_runs_of_each_test_get_an_explanation() {
        let budget = ExplanationBudget::default();
        let jobs = [(0, 5), (0, 6), (0, 7), (0, 2), (1, 9)];
        let admitted = jobs.map(|(test, iteration)| budget.admit(Job { test, iteration }));
        assert_eq!(admitted, [true, true, false, true, true]);
    }
}
