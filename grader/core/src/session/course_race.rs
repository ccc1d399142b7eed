//! Tells whether the rare failures of a test in Go come from a race in the course's own code.
//!
//! Each check fails at a place in the course's files, so that place says nothing. The control is a
//! series of runs in which only the submission's code is interrupted.

use std::sync::atomic::{AtomicU64, Ordering};

use go_labs::Spared;
use protocol::{Failure, Request};
use reports::model::{FailureGroup, TestReport};
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::pool::{self, Message};
use super::queue::Job;
use super::second_opinion::RealClock;

/// Runs of each series, unless the session had more.
const RUNS: u64 = 200;

/// So many failures fall into one of two equal series once in 64 times by chance.
const ENOUGH_FAILURES: u64 = 6;

impl RealClock<'_> {
    /// Whether each failure of `test`, which is at `place`, needs the course's code to be
    /// interrupted. It does not if the time `is_over` before that is known.
    pub(super) fn blames_course(
        self,
        (test, place): (&TestReport, usize),
        is_over: &dyn Fn() -> bool,
    ) -> bool {
        let program = self.session.program_of(place);
        let Some(spared) = Spared::of(program) else { return false };
        let runs = RUNS.max(test.runs);
        let series = |program, first| Series {
            session: self.session,
            program,
            test: place,
            next: AtomicU64::new(first),
            end: runs,
        };
        let (mut passed, mut comes_again) = (0, false);
        self.run_until(&series(&spared.program, 0), |result| {
            passed += u64::from(result.passed());
            let is_known = |new| test.failures.iter().any(|group| is_like(group, new));
            comes_again |= result.failure().is_some_and(is_known);
            comes_again || is_over()
        });
        // Failures of another kind cost nothing here, but many would hide those in question.
        if comes_again || 10 * passed < 9 * runs {
            return false;
        }
        // A failure that is rare enough is missing from that series anyway.
        let unproven = test.failures.iter().filter(|group| !spared.is_crash_of_course(group));
        let mut seen: Vec<_> = unproven.map(|group| (group, group.runs)).collect();
        let is_proven = |seen: &[(_, u64)]| seen.iter().all(|(_, runs)| *runs >= ENOUGH_FAILURES);
        if !is_proven(&seen) {
            self.run_until(&series(program, test.runs), |result| {
                for (group, runs) in &mut seen {
                    *runs += u64::from(result.failure().is_some_and(|new| is_like(group, new)));
                }
                is_proven(&seen) || is_over()
            });
        }
        is_proven(&seen)
    }

    /// Makes the runs of `series`, until it `is_decided` by one.
    fn run_until(self, series: &Series<'_>, mut is_decided: impl FnMut(&RunResult) -> bool) {
        let Ok(cancel) = CancelToken::new() else { return };
        let workers = self.session.at_a_time() as u64;
        pool::run_all(series, workers, self.holder, &cancel, |message| {
            if matches!(message, Message::Finished(_, result) if is_decided(&result)) {
                cancel.cancel();
            }
        });
    }
}

fn is_like(group: &FailureGroup, failure: &Failure) -> bool {
    (group.kind, &group.location) == (failure.kind, &failure.location)
}

/// Simulated runs of one test, with the seeds of the iterations from `next` to `end`.
struct Series<'a> {
    session: &'a Session,
    program: &'a Program,
    test: usize,
    next: AtomicU64,
    end: u64,
}

impl pool::Work for Series<'_> {
    type Job = Job;

    fn take(&self) -> Option<Job> {
        let iteration = self.next.fetch_add(1, Ordering::Relaxed);
        (iteration < self.end).then_some(Job { test: self.test, iteration })
    }

    fn share(&self, job: &Job) -> usize {
        self.session.jobs.share(self.session.tests[job.test].load)
    }

    fn program(&self, _: &Job) -> &Program {
        self.program
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        self.session.request(*job, nonce)
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.allowance_of(job.test, self.session.seed_of(*job))
    }

    fn ended(&self, _: &Job, _: &RunResult, _: &CancelToken) {}
}
