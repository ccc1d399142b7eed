//! Estimates how much time a session would save by running each test in a single process instead of
//! isolating the servers. That mode needs an extra build of the suites.

use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use protocol::{Isolation, Request};
use runner::shares::Shares;
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::pool::{self, RunSource};
use super::queue::Job;
use crate::terminal::Activity;

/// Minimum number of runs for which the saving is estimated. Fewer runs would save too little time.
const MIN_RUNS: u64 = 100;

/// The fraction of an isolated run's time that is saved by running in a single process.
const SAVED_FRACTION: f64 = 0.85;

/// Estimates the wall-clock time that `session` would save in single-process mode, by timing the
/// first run of each test that can use this mode.
///
/// Returns `None` if the session has too few runs. Also returns `None` if a timed run fails. The
/// user should see that failure without waiting for the extra build that single-process mode needs.
pub fn estimate_saving(session: &Session, cancel: &CancelToken) -> Option<Duration> {
    let would_benefit = |test: &usize| {
        session.tests[*test].run_isolation(Isolation::Auto, false) == Isolation::None
    };
    let tests: Vec<usize> = (0..session.tests.len()).filter(would_benefit).collect();
    if (session.count - 1).saturating_mul(tests.len() as u64) < MIN_RUNS {
        return None;
    }
    let mut activity = Activity::new("measuring how long the tests take".to_owned());
    activity.waits("running each test once");
    let probe = TimingProbe { session, tests, next: 0.into(), durations_s: Mutex::default() };
    let shares = Shares::new(session.jobs.total_shares());
    pool::run_all(&probe, session.max_concurrent_runs() as u64, &shares.join(), cancel, drop);
    let durations_s = probe
        .durations_s
        .into_inner()
        .ok()
        .filter(|durations| durations.len() == probe.tests.len())?;
    let total_s = durations_s.iter().sum::<f64>() * (session.count - 1) as f64;
    let saved_s = total_s * SAVED_FRACTION / session.max_concurrent_runs() as f64;
    Some(Duration::try_from_secs_f64(saved_s).unwrap_or(Duration::MAX))
}

/// Executes the first run of each test in `tests`, and stops at the first failure.
struct TimingProbe<'a> {
    session: &'a Session,
    tests: Vec<usize>,
    next: AtomicUsize,
    /// Wall-clock duration in seconds of each run that has passed.
    durations_s: Mutex<Vec<f64>>,
}

impl RunSource for TimingProbe<'_> {
    type Job = Job;

    fn next_job(&self) -> Option<Job> {
        let test = *self.tests.get(self.next.fetch_add(1, Ordering::Relaxed))?;
        Some(Job { test, iteration: 0 })
    }

    fn required_shares(&self, job: &Job) -> usize {
        self.session.jobs.shares_per_run(self.session.tests[job.test].load)
    }

    fn program(&self, job: &Job) -> &Program {
        self.session.program_for_test(job.test)
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        self.session.request(*job, nonce)
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.tests[job.test].allowance.clone()
    }

    fn on_finished(&self, _: &Job, result: &RunResult, _: &CancelToken) {
        if result.passed() {
            self.durations_s.lock().expect("no worker panics").push(result.wall_s);
        } else {
            self.next.store(self.tests.len(), Ordering::Relaxed);
        }
    }
}
