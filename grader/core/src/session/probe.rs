//! Estimates how much time a session would save in one process, for which the suites must be built.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use protocol::{Isolation, Request};
use runner::shares::Shares;
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::pool::{self, Work};
use super::queue::Job;
use crate::terminal::Activity;

/// Fewer runs save too little to be worth a look.
const MANY_RUNS: u64 = 100;

/// The part of an isolated run's time that a run in one process saves.
const SAVED_PART: f64 = 0.85;

/// The wall time that `session` would save, by the first run of each test that would gain. `None`
/// if the session is small, or one of those runs fails: that result should not wait for a build.
pub fn saving(session: &Session, cancel: &CancelToken) -> Option<Duration> {
    let gains =
        |test: &usize| session.tests[*test].hosting(Isolation::Auto, false) == Isolation::None;
    let tests: Vec<usize> = (0..session.tests.len()).filter(gains).collect();
    if (session.count - 1).saturating_mul(tests.len() as u64) < MANY_RUNS {
        return None;
    }
    let mut activity = Activity::new("trying the tests".to_owned());
    activity.waits("each runs once");
    let probe = Probe { session, tests, next: 0.into(), passed: Mutex::default() };
    let shares = Shares::new(session.jobs.shares());
    pool::run_all(&probe, session.at_a_time() as u64, &shares.join(), cancel, drop);
    let passed = probe.passed.into_inner().ok().filter(|all| all.len() == probe.tests.len())?;
    let all_s = passed.iter().sum::<f64>() * (session.count - 1) as f64;
    let saved_s = all_s * SAVED_PART / session.at_a_time() as f64;
    Some(Duration::try_from_secs_f64(saved_s).unwrap_or(Duration::MAX))
}

/// The first runs of some tests, up to the first failure.
struct Probe<'a> {
    session: &'a Session,
    tests: Vec<usize>,
    next: AtomicUsize,
    /// The wall seconds of each run that has passed.
    passed: Mutex<Vec<f64>>,
}

impl Work for Probe<'_> {
    type Job = Job;

    fn take(&self) -> Option<Job> {
        let test = *self.tests.get(self.next.fetch_add(1, Ordering::Relaxed))?;
        Some(Job { test, iteration: 0 })
    }

    fn share(&self, job: &Job) -> usize {
        self.session.jobs.share(self.session.tests[job.test].load)
    }

    fn program(&self, job: &Job) -> &Program {
        self.session.program_of(job.test)
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        self.session.request(*job, nonce)
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.tests[job.test].allowance.clone()
    }

    fn ended(&self, _: &Job, result: &RunResult, _: &CancelToken) {
        if result.passed() {
            self.passed.lock().expect("no worker panics").push(result.wall_s);
        } else {
            self.next.store(self.tests.len(), Ordering::Relaxed);
        }
    }
}
