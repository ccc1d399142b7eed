//! Decides whether a session is worth the build that runs in one process need.

use std::sync::atomic::{AtomicUsize, Ordering};

use protocol::{Isolation, Request};
use runner::shares::Shares;
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::pool::{self, Work};
use super::queue::Job;
use crate::terminal::Activity;

/// Whoever asks for so many runs in one process is hunting rare failures, and will ask again.
const MANY_RUNS: u64 = 300;

/// Whether `session` has many runs that one process would speed up, and the first run of each of
/// those tests passes. A failure is a result that should not wait for a build.
pub(crate) fn pays_for_build(session: &Session, cancel: &CancelToken) -> bool {
    let gains =
        |test: &usize| session.tests[*test].hosting(Isolation::Auto, false) == Isolation::None;
    let tests: Vec<usize> = (0..session.tests.len()).filter(gains).collect();
    if (session.count - 1).saturating_mul(tests.len() as u64) < MANY_RUNS {
        return false;
    }
    let mut activity = Activity::new("trying the tests".to_owned());
    activity.waits("each runs once");
    let probe = Probe { session, tests, next: 0.into(), passed: 0.into() };
    let shares = Shares::new(session.jobs.shares());
    pool::run_all(&probe, session.at_a_time() as u64, &shares.join(), cancel, drop);
    probe.passed.into_inner() == probe.tests.len()
}

/// The first runs of some tests, up to the first failure.
struct Probe<'a> {
    session: &'a Session,
    tests: Vec<usize>,
    next: AtomicUsize,
    passed: AtomicUsize,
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
            self.passed.fetch_add(1, Ordering::Relaxed);
        } else {
            self.next.store(self.tests.len(), Ordering::Relaxed);
        }
    }
}
