//! Executes the runs of one test in parallel, and yields their results in order.

use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;

/// Number of runs per thread that may start while an earlier run has no result yet.
const MAX_RUNS_AHEAD: usize = 8;

/// Calls `run` for each number below `count`, on at most `threads` threads. `consume` receives the
/// results in the order of their numbers. No further run starts after `consume` has returned.
pub(super) fn in_order<T: Send, R>(
    count: u64,
    threads: usize,
    run: impl Fn(u64) -> T + Sync,
    consume: impl FnOnce(&mut dyn Iterator<Item = T>) -> R,
) -> R {
    let threads = threads.min(usize::try_from(count).unwrap_or(usize::MAX));
    if threads <= 1 {
        return consume(&mut (0..count).map(run));
    }
    // The queue holds one channel for the result of each started run.
    let (queue, started_runs) = mpsc::sync_channel(threads * MAX_RUNS_AHEAD);
    let numbers = Mutex::new(0..count);
    let start_next = || {
        let mut numbers = numbers.lock().unwrap_or_else(PoisonError::into_inner);
        let (number, (sender, receiver)) = (numbers.next()?, mpsc::sync_channel(1));
        queue.send(receiver).ok().map(|()| (number, sender))
    };
    thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| {
                while let Some((number, sender)) = start_next() {
                    let _ = sender.send(run(number));
                }
            });
        }
        let results = (0..count).zip(started_runs).map(|(_, result)| result.recv());
        consume(&mut results.map(|result| result.expect("a run has panicked")))
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    #[test]
    fn runs_of_one_test_overlap_and_their_results_stay_in_order() {
        let barrier = Barrier::new(3);
        let run = |number| {
            barrier.wait();
            number
        };
        assert_eq!(
            in_order(99, 3, run, |results| results.collect::<Vec<_>>()),
            Vec::from_iter(0..99)
        );
    }

    #[test]
    fn runs_stop_soon_after_the_first_failure() {
        let started = AtomicU64::new(0);
        let run = |number| {
            started.fetch_add(1, Ordering::Relaxed);
            number
        };
        let first_failure = in_order(u64::MAX, 2, run, |results| results.nth(5));
        assert_eq!(first_failure, Some(5));
        assert!(started.into_inner() <= 6 + 2 * MAX_RUNS_AHEAD as u64);
    }
}
