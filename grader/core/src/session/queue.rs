//! The one queue of runs that all workers take from.

use std::ops::Range;
use std::sync::{Mutex, PoisonError};

/// One run: a test and its iteration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// Index of the test, from 0.
    pub test: usize,
    /// Which run of the test, from 0.
    pub iteration: u64,
}

/// When a test has its next run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// As soon as each of the others has had as many.
    Now,
    /// When each of the others has had [many more](LAG).
    Last,
    /// Not at all.
    Never,
}

/// Runs that others have before one that comes last has its next.
const LAG: u64 = 50;

/// The order of the runs after each test has had its first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    /// Every test again and again: what fails now and then is seen early.
    #[default]
    InTurns,
    /// Test by test: when time runs out, most have all their runs, and so their points.
    TestByTest,
}

/// Every test once, so that each is seen early, and then as the order says. Nothing in it grows
/// with the number of runs: a count of a thousand million just starts.
#[derive(Debug)]
pub(crate) struct Queue {
    order: Order,
    start: u64,
    end: u64,
    /// The next iteration of each test.
    next: Mutex<Vec<u64>>,
}

impl Queue {
    /// These runs of each of `tests` tests.
    pub(crate) fn new(tests: usize, iterations: Range<u64>, order: Order) -> Self {
        let Range { start, end } = iterations;
        Self { order, start, end, next: Mutex::new(vec![start; tests]) }
    }

    /// The next run, where `turn` says when each test has its next; `None` when there is no more.
    pub(crate) fn take(&self, turn: impl Fn(usize) -> Turn) -> Option<Job> {
        let mut next = self.next.lock().unwrap_or_else(PoisonError::into_inner);
        let open = (0..next.len()).filter(|&test| next[test] < self.end);
        // More first runs may hang, and use up the time that tests which pass need for points.
        let some_hung = (0..next.len()).any(|test| turn(test) != Turn::Now);
        let round = |test: usize| match self.order {
            Order::InTurns => next[test],
            Order::TestByTest if some_hung && turn(test) == Turn::Now => self.start,
            Order::TestByTest => next[test].min(self.start + 1),
        };
        let turns = open.filter_map(|test| match turn(test) {
            Turn::Now => Some((round(test), test)),
            Turn::Last => Some((round(test).saturating_add(LAG), test)),
            Turn::Never => None,
        });
        let (_, test) = turns.min()?;
        let iteration = next[test];
        next[test] += 1;
        Some(Job { test, iteration })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goes_round_the_tests() {
        let queue = Queue::new(2, 3..5, Order::InTurns);
        assert_eq!(order(&queue, |_| Turn::Now), [(3, 0), (3, 1), (4, 0), (4, 1)]);
    }

    #[test]
    fn goes_round_once_and_then_finishes_test_by_test() {
        let queue = Queue::new(2, 3..6, Order::TestByTest);
        let runs = [(3, 0), (3, 1), (4, 0), (5, 0), (4, 1), (5, 1)];
        assert_eq!(order(&queue, |_| Turn::Now), runs);
    }

    #[test]
    fn after_a_hang_tests_are_finished_before_others_have_their_first_run() {
        let turn = |test| [Turn::Now, Turn::Last, Turn::Now][test];
        let runs = [(0, 0), (1, 0), (0, 2), (1, 2), (0, 1), (1, 1)];
        assert_eq!(order(&Queue::new(3, 0..2, Order::TestByTest), turn), runs);
    }

    #[test]
    fn who_is_last_waits_for_many_runs_of_the_others() {
        let turn = |test| [Turn::Last, Turn::Never, Turn::Now][test];
        assert_eq!(
            order(&Queue::new(3, 0..2, Order::InTurns), turn),
            [(0, 2), (1, 2), (0, 0), (1, 0)]
        );
        let first = order(&Queue::new(3, 0..1000, Order::InTurns), turn)
            .into_iter()
            .position(|run| run.1 == 0);
        assert_eq!(first, Some(50));
    }

    /// Iteration and test of all runs in the queue.
    fn order(queue: &Queue, turn: impl Fn(usize) -> Turn) -> Vec<(u64, usize)> {
        let jobs = std::iter::from_fn(|| queue.take(&turn));
        jobs.map(|job| (job.iteration, job.test)).collect()
    }

    #[test]
    fn has_room_for_any_count() {
        assert!(Queue::new(60, 0..u64::MAX, Order::InTurns).take(|_| Turn::Now).is_some());
        assert_eq!(Queue::new(0, 0..u64::MAX, Order::InTurns).take(|_| Turn::Now), None);
    }
}
