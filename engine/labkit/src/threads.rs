//! Threads that tests start and wait for.

use std::sync::Arc;

use labrt::thread::{Builder, JoinHandle};

#[doc(hidden)]
#[expect(deprecated, reason = "it keeps its earlier path")]
pub use crate::deprecated::at_once;

/// Waits for `thread` to end, and returns its value. A panic of that thread has already ended the
/// run.
///
/// ```
/// # use labkit::doctest::{self, SECOND, put};
/// # labkit::doctest::run(|ctx| {
/// let cluster = doctest::cluster(ctx, 3)?;
/// let writer = cluster.client("writer".into(), |it| Ok(it.call(0, &put("x", "1"), SECOND)));
/// assert!(labkit::threads::join(writer).is_some());
/// # Ok(()) });
/// ```
#[track_caller]
pub fn join<T>(thread: JoinHandle<T>) -> T {
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Runs each of `jobs` on a thread of its own, waits for all, and returns their values in the order
/// of `jobs`. A job is the name of its thread and a function.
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
    let start = |(name, job): (N, J)| Builder::new().name(name).spawn(job);
    let threads: Vec<_> = jobs.into_iter().map(start).collect();
    threads.into_iter().map(join).collect()
}
