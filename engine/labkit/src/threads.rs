//! Provides helpers with which tests spawn and join threads.

use std::sync::Arc;

use labrt::thread::{Builder, JoinHandle};

/// Waits for `thread` to finish, and returns its result. There is no error case, because a panic in
/// that thread ends the whole run.
///
/// ```
/// # use labkit::doctest::{self, SECOND, put};
/// # labkit::doctest::run(|ctx| {
/// let cluster = doctest::cluster(ctx, 3)?;
/// let writer = cluster.client("writer".into(), |cluster| {
///     Ok(cluster.call(0, &put("x", "1"), SECOND))
/// });
/// assert!(labkit::threads::join(writer).is_some());
/// # Ok(()) });
/// ```
#[track_caller]
pub fn join<T>(thread: JoinHandle<T>) -> T {
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Runs each job on its own thread, waits for all threads, and returns the results in the order of
/// `jobs`. A job is a pair of a thread name and a function.
///
/// ```
/// # labkit::doctest::run(|ctx| {
/// let jobs = (1..=3).map(|n| (format!("client {n}"), move || n * n));
/// assert_eq!(labkit::threads::run_concurrently(jobs), [1, 4, 9]);
/// # Ok(()) });
/// ```
pub fn run_concurrently<T, N, J>(jobs: impl IntoIterator<Item = (N, J)>) -> Vec<T>
where
    T: Send + 'static,
    N: Into<Arc<str>>,
    J: FnOnce() -> T + Send + 'static,
{
    let spawn_job = |(name, job): (N, J)| Builder::new().name(name).spawn(job);
    let threads: Vec<_> = jobs.into_iter().map(spawn_job).collect();
    threads.into_iter().map(join).collect()
}
