//! Lists the runs that this process is executing.
//!
//! The thread that executes a run adds the run before it starts the run's first process, and
//! removes the run after the last process has exited. The list therefore contains every run that
//! has a process, however far other threads lag behind.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use protocol::Request;

static ACTIVE_RUNS: Mutex<Vec<Arc<ActiveRun>>> = Mutex::new(Vec::new());

/// A run that has started and has not finished yet.
#[derive(Debug)]
pub struct ActiveRun {
    /// Full ID of the run's test.
    pub test: String,
    /// Seed of the run.
    pub seed: u64,
    /// When the run started.
    pub started: Instant,
}

/// Returns all active runs, oldest first.
pub fn list() -> Vec<Arc<ActiveRun>> {
    lock_list().clone()
}

/// Keeps a run in the list until this guard is dropped.
pub(crate) struct ListedRun(Arc<ActiveRun>);

impl ListedRun {
    pub(crate) fn add(request: &Request) -> Self {
        let (test, seed) = (request.test.clone(), request.seed);
        let run = Arc::new(ActiveRun { test, seed, started: Instant::now() });
        lock_list().push(Arc::clone(&run));
        Self(run)
    }
}

impl Drop for ListedRun {
    fn drop(&mut self) {
        lock_list().retain(|run| !Arc::ptr_eq(run, &self.0));
    }
}

fn lock_list() -> MutexGuard<'static, Vec<Arc<ActiveRun>>> {
    ACTIVE_RUNS.lock().unwrap_or_else(PoisonError::into_inner)
}
