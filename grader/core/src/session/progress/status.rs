//! Tracks how many runs of a session have finished, and which run each worker is executing.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use reports::units::{duration, plural};

use crate::session::Session;
use crate::session::event::Event;

/// The current state of a session, shared with the thread that handles status requests.
pub(super) struct SessionStatus {
    /// The full ID of each test, by test index.
    pub(super) test_ids: Vec<String>,
    seed: u64,
    planned_runs: u64,
    started: Instant,
    run_state: Mutex<RunState>,
}

#[derive(Default)]
struct RunState {
    finished: u64,
    failed: u64,
    /// The start time and seed of each active run, by (test index, iteration).
    running: BTreeMap<(usize, u64), (Instant, u64)>,
}

impl SessionStatus {
    pub(super) fn new(session: &Session) -> Self {
        Self {
            test_ids: session.tests.iter().map(|test| test.id.clone()).collect(),
            seed: session.seed,
            planned_runs: session.total_planned_runs(),
            started: Instant::now(),
            run_state: Mutex::default(),
        }
    }

    /// Records the start or the end of a run. Ignores other events.
    pub(super) fn on_event(&self, event: &Event<'_>) {
        let mut runs = self.lock_runs();
        if let Event::RunStarted { job, seed } = event {
            runs.running.insert((job.test, job.iteration), (Instant::now(), *seed));
        } else if let Event::RunFinished { job, effect: noted, .. } = event {
            runs.running.remove(&(job.test, job.iteration));
            runs.finished += 1;
            runs.failed += u64::from(!noted.passed);
        }
    }

    /// Returns a summary such as "3 of 20 runs, 1 failed".
    pub(super) fn summary(&self) -> String {
        let runs = self.lock_runs();
        format!("{} of {}, {} failed", runs.finished, plural(self.planned_runs, "run"), runs.failed)
    }

    /// Returns the summary of the run counts, followed by one line for each active run, oldest
    /// first.
    pub(super) fn full_status(&self) -> String {
        let age = |since: Instant| duration(since.elapsed().as_secs_f64());
        let head = format!("{}, after {}, seed {}", self.summary(), age(self.started), self.seed);
        let mut running = Vec::from_iter(self.lock_runs().running.clone());
        running.sort_by_key(|(_, (since, _))| *since);
        let lines = running.into_iter().map(|((test, iteration), (since, seed))| {
            let (id, number) = (&self.test_ids[test], iteration + 1);
            format!("\n  {id}, run {number}, seed {seed}: running for {}", age(since))
        });
        std::iter::once(head).chain(lines).collect()
    }

    fn lock_runs(&self) -> MutexGuard<'_, RunState> {
        self.run_state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
