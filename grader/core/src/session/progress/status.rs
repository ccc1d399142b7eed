//! How far a session is, and what each worker is doing.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use reports::units::{duration, plural};

use crate::session::Session;
use crate::session::event::Event;

/// The state of a session, shared with the thread that answers questions.
pub(super) struct Status {
    /// Ids of the tests.
    pub(super) tests: Vec<String>,
    seed: u64,
    planned: u64,
    started: Instant,
    runs: Mutex<Runs>,
}

#[derive(Default)]
struct Runs {
    ended: u64,
    failed: u64,
    /// Start and seed of the runs that are under way, by test and iteration.
    running: BTreeMap<(usize, u64), (Instant, u64)>,
}

impl Status {
    pub(super) fn new(session: &Session) -> Self {
        Self {
            tests: session.tests.iter().map(|test| test.id.clone()).collect(),
            seed: session.seed,
            planned: session.all_planned(),
            started: Instant::now(),
            runs: Mutex::default(),
        }
    }

    /// Records a run that starts or ends.
    pub(super) fn see(&self, event: &Event<'_>) {
        let mut runs = self.runs();
        if let Event::RunStarted { job, seed } = event {
            runs.running.insert((job.test, job.iteration), (Instant::now(), *seed));
        } else if let Event::RunFinished { job, noted, .. } = event {
            runs.running.remove(&(job.test, job.iteration));
            runs.ended += 1;
            runs.failed += u64::from(!noted.passed);
        }
    }

    /// "3 of 20 runs, 1 failed".
    pub(super) fn counts(&self) -> String {
        let runs = self.runs();
        format!("{} of {}, {} failed", runs.ended, plural(self.planned, "run"), runs.failed)
    }

    /// The counts, and a line for each run that is under way, the oldest first.
    pub(super) fn text(&self) -> String {
        let age = |since: Instant| duration(since.elapsed().as_secs_f64());
        let head = format!("{}, after {}, seed {}", self.counts(), age(self.started), self.seed);
        let mut running = Vec::from_iter(self.runs().running.clone());
        running.sort_by_key(|(_, (since, _))| *since);
        let lines = running.into_iter().map(|((test, iteration), (since, seed))| {
            let (id, number) = (&self.tests[test], iteration + 1);
            format!("\n  {id}, run {number}, seed {seed}: for {}", age(since))
        });
        std::iter::once(head).chain(lines).collect()
    }

    fn runs(&self) -> MutexGuard<'_, Runs> {
        self.runs.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
