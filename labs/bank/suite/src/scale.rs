//! Chooses workload sizes for the real and the simulated clock, and runs jobs concurrently.

use std::iter::{from_fn, once};
use std::sync::Arc;

use labkit::Failure;
use labkit::threads::run_concurrently;
use labrt::Clock;

/// Returns `real` on the real clock, and `sim` on the simulated clock.
pub(super) fn by_clock<T>(real: T, sim: T) -> T {
    match labrt::world::clock() {
        Clock::Real => real,
        Clock::Sim => sim,
    }
}

/// Maximum number of job threads that exist at the same time. On the real clock, more threads would
/// only wait for a CPU, and they are slow to create.
const MAX_THREADS: usize = 2000;

/// Runs `jobs` on up to `MAX_THREADS` threads at a time, and returns the first failure. Each thread
/// runs `jobs_per_thread` jobs in sequence, and gets the name of its first job.
pub(super) fn run_jobs<N, J>(
    jobs_per_thread: usize,
    jobs: impl IntoIterator<Item = (N, J)>,
) -> Result<(), Failure>
where
    N: Into<Arc<str>>,
    J: FnOnce() -> Result<(), Failure> + Send + 'static,
{
    let mut jobs = jobs.into_iter();
    let next_thread = || {
        let (name, first_job) = jobs.next()?;
        let other_jobs: Vec<J> =
            jobs.by_ref().take(jobs_per_thread - 1).map(|(_, job)| job).collect();
        Some((name, move || once(first_job).chain(other_jobs).try_for_each(|job| job())))
    };
    let mut threads = from_fn(next_thread).peekable();
    while threads.peek().is_some() {
        run_concurrently(threads.by_ref().take(MAX_THREADS))
            .into_iter()
            .collect::<Result<(), Failure>>()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[test]
    fn run_jobs_runs_every_job_exactly_once() {
        for (jobs_per_thread, jobs) in [(1, 0), (1, 1), (3, 7), (3, 9), (1, 2 * MAX_THREADS + 1)] {
            let run_counts: Arc<Vec<AtomicUsize>> = Arc::new((0..jobs).map(|_| 0.into()).collect());
            let result = run_jobs(
                jobs_per_thread,
                (0..jobs).map(|job| {
                    let run_counts = Arc::clone(&run_counts);
                    ("worker", move || {
                        run_counts[job].fetch_add(1, Ordering::Relaxed);
                        Ok(())
                    })
                }),
            );
            assert_eq!(result, Ok(()));
            let counts: Vec<usize> =
                run_counts.iter().map(|job| job.load(Ordering::Relaxed)).collect();
            assert_eq!(counts, vec![1; jobs], "{jobs_per_thread} in a thread");
        }
    }

    #[test]
    fn run_jobs_returns_the_first_failure() {
        let failure = |job| Failure::check(format!("job {job} failed"));
        let jobs = (0..10)
            .map(|job| ("worker", move || if job % 4 == 3 { Err(failure(job)) } else { Ok(()) }));
        assert_eq!(run_jobs(2, jobs), Err(failure(3)));
    }
}
