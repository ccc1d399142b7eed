//! The shared queue from which all workers take their runs.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// Identifies one run by its test and its iteration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// Index of the test in the session, counted from 0.
    pub test: usize,
    /// Number of this run among the runs of its test, counted from 0.
    pub iteration: u64,
}

/// The priority of a test's next run in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Priority {
    /// The test runs in its normal position in the queue order.
    Normal,
    /// The test has hung, and has never passed. It runs only after the other tests have had
    /// [many more runs](LOW_PRIORITY_LAG), or have no runs left.
    Hanging,
    /// The test has failed too often to earn points. It is postponed like a hanging test.
    Lost,
    /// The test gets no more runs.
    Skip,
}

/// Number of runs by which the other tests must be ahead before a low-priority test gets its next
/// run.
const LOW_PRIORITY_LAG: u64 = 50;

/// The order of the remaining runs after every test has had its first run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RunOrder {
    /// Cycles through all tests, so that intermittent failures are seen early.
    #[default]
    RoundRobin,
    /// Finishes all runs of one test before the next test. If time runs out, most tests then have
    /// all their runs, and so can earn their points.
    TestByTest,
    /// Finishes all runs of one test before the next test starts. Unlike `TestByTest`, this order
    /// does not begin with one run of every test. A slow test therefore cannot use up the time that
    /// earlier tests need.
    Sequential,
}

/// The queue of a session's runs. It normally starts with one run of every test, so that each test
/// gets an early result, and then follows its `RunOrder`.
///
/// Its memory use does not depend on the number of runs, so even a billion runs start immediately.
#[derive(Debug)]
pub(crate) struct Queue {
    /// The current order, or `None` if the queue hands out no more runs.
    order: Mutex<Option<RunOrder>>,
    /// Runs that are handed out before all other runs.
    first_jobs: Mutex<VecDeque<Job>>,
    start: u64,
    end: u64,
    /// The number of the next iteration of each test, by test index.
    next_iterations: Mutex<Vec<u64>>,
}

impl Queue {
    /// Creates a queue with the given `iterations` for each of `test_count` tests.
    pub(crate) fn new(test_count: usize, iterations: Range<u64>, order: RunOrder) -> Self {
        let Range { start, end } = iterations;
        let order = Mutex::new(Some(order));
        let next_iterations = Mutex::new(vec![start; test_count]);
        Self { order, first_jobs: Mutex::default(), start, end, next_iterations }
    }

    /// Returns a queue that hands out `jobs` before its other runs.
    pub(crate) fn starting_with(self, jobs: VecDeque<Job>) -> Self {
        Self { first_jobs: Mutex::new(jobs), ..self }
    }

    /// Changes the order of the remaining runs. With `None`, the queue hands out no more runs.
    pub(crate) fn set_order(&self, order: Option<RunOrder>) {
        *self.order.lock().unwrap_or_else(PoisonError::into_inner) = order;
    }

    /// Removes and returns the next run, or `None` if no runs are left. `priority` returns the
    /// priority of the test with a given index.
    pub(crate) fn pop(&self, priority: impl Fn(usize) -> Priority) -> Option<Job> {
        let order = (*self.order.lock().unwrap_or_else(PoisonError::into_inner))?;
        if let Some(job) =
            self.first_jobs.lock().unwrap_or_else(PoisonError::into_inner).pop_front()
        {
            return Some(job);
        }
        let mut next = self.next_iterations.lock().unwrap_or_else(PoisonError::into_inner);
        let unfinished = (0..next.len()).filter(|&test| next[test] < self.end);
        // Once a test has hung, `TestByTest` no longer starts with one run of every test. It
        // finishes each test before it starts the next. The first runs of other tests might hang
        // too, and use up the time that passing tests need to earn their points.
        let has_hung_test = order == RunOrder::TestByTest
            && (0..next.len())
                .any(|test| matches!(priority(test), Priority::Hanging | Priority::Skip));
        let round = |test: usize| match order {
            RunOrder::RoundRobin => next[test],
            RunOrder::Sequential => self.start,
            RunOrder::TestByTest if has_hung_test && priority(test) == Priority::Normal => {
                self.start
            }
            RunOrder::TestByTest => next[test].min(self.start + 1),
        };
        let candidates = unfinished.filter_map(|test| match priority(test) {
            Priority::Normal => Some((round(test), test)),
            Priority::Hanging | Priority::Lost => {
                Some((round(test).saturating_add(LOW_PRIORITY_LAG), test))
            }
            Priority::Skip => None,
        });
        let (_, test) = candidates.min()?;
        let iteration = next[test];
        next[test] += 1;
        Some(Job { test, iteration })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_robin_queue_alternates_between_tests() {
        let queue = Queue::new(2, 3..5, RunOrder::RoundRobin);
        assert_eq!(drain_runs(&queue, |_| Priority::Normal), [(3, 0), (3, 1), (4, 0), (4, 1)]);
    }

    #[test]
    fn queue_runs_every_test_once_before_finishing_tests_in_order() {
        let queue = Queue::new(2, 3..6, RunOrder::TestByTest);
        let runs = [(3, 0), (3, 1), (4, 0), (5, 0), (4, 1), (5, 1)];
        assert_eq!(drain_runs(&queue, |_| Priority::Normal), runs);
    }

    #[test]
    fn queue_postpones_a_low_priority_test_until_other_tests_finish() {
        let priority = |test| [Priority::Normal, Priority::Hanging, Priority::Normal][test];
        let runs = [(0, 0), (1, 0), (0, 2), (1, 2), (0, 1), (1, 1)];
        assert_eq!(drain_runs(&Queue::new(3, 0..2, RunOrder::TestByTest), priority), runs);
    }

    #[test]
    fn queue_postpones_a_test_that_lost_its_points_and_starts_each_other_test_once() {
        let priority = |test| [Priority::Lost, Priority::Normal, Priority::Normal][test];
        let runs = [(0, 1), (0, 2), (1, 1), (1, 2), (0, 0), (1, 0)];
        assert_eq!(drain_runs(&Queue::new(3, 0..2, RunOrder::TestByTest), priority), runs);
    }

    #[test]
    fn round_robin_queue_delays_but_does_not_starve_low_priority_tests() {
        let priority = |test| [Priority::Hanging, Priority::Skip, Priority::Normal][test];
        assert_eq!(
            drain_runs(&Queue::new(3, 0..2, RunOrder::RoundRobin), priority),
            [(0, 2), (1, 2), (0, 0), (1, 0)]
        );
        let first = drain_runs(&Queue::new(3, 0..1000, RunOrder::RoundRobin), priority)
            .into_iter()
            .position(|run| run.1 == 0);
        assert_eq!(first, Some(50));
    }

    /// Empties `queue`, and returns the (iteration, test index) of each run in order.
    fn drain_runs(queue: &Queue, priority: impl Fn(usize) -> Priority) -> Vec<(u64, usize)> {
        let jobs = std::iter::from_fn(|| queue.pop(&priority));
        jobs.map(|job| (job.iteration, job.test)).collect()
    }

    #[test]
    fn queue_supports_the_maximum_iteration_count() {
        assert!(
            Queue::new(60, 0..u64::MAX, RunOrder::RoundRobin).pop(|_| Priority::Normal).is_some()
        );
        assert_eq!(
            Queue::new(0, 0..u64::MAX, RunOrder::RoundRobin).pop(|_| Priority::Normal),
            None
        );
    }
}
