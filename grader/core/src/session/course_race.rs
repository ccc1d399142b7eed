//! Determines whether the rare failures of a Go test are caused by a race in the course's own code.
//!
//! Every failed check has a location in the course's files, so the location does not identify the
//! cause. Instead, a control series of runs interrupts only the submission's code, and never the
//! course's code.

use std::sync::atomic::{AtomicU64, Ordering};

use grader_go::Spared;
use protocol::{Failure, Request};
use reports::model::{FailureGroup, TestReport};
use runner::{Allowance, CancelToken, Program, RunResult};

use super::Session;
use super::pool::{self, Message};
use super::queue::Job;
use super::second_opinion::RealClockRunner;

/// Minimum number of runs in the control series and in the ordinary series. If the session ran the
/// test more often, that higher number is used.
const MIN_SERIES_RUNS: u64 = 200;

/// Number of failures in ordinary runs that is enough to blame the course's code, if the control
/// runs do not show the failure. If both kinds of run were equally likely to fail, all six failures
/// would occur in ordinary runs with a probability of only 1/64.
const MIN_FAILURES_FOR_PROOF: u64 = 6;

impl RealClockRunner<'_> {
    /// Returns whether every failure of `test` occurs only when the course's code is interrupted.
    /// `test_index` is the index of the test in the session. Returns `false` if `is_over` reports a
    /// timeout before the answer is known.
    pub(super) fn is_course_race(
        self,
        (test, test_index): (&TestReport, usize),
        is_over: &dyn Fn() -> bool,
    ) -> bool {
        let program = self.session.program_for_test(test_index);
        let Some(spared) = Spared::of(program) else { return false };
        let runs = MIN_SERIES_RUNS.max(test.runs);
        let series = |program, first| RunSeries {
            session: self.session,
            program,
            test: test_index,
            next_iteration: AtomicU64::new(first),
            end_iteration: runs,
        };
        let (mut passed, mut has_recurred) = (0, false);
        self.run_until(&series(&spared.program, 0), |result| {
            passed += u64::from(result.passed());
            let is_known =
                |failure| test.failures.iter().any(|group| is_same_failure(group, failure));
            has_recurred |= result.failure().is_some_and(is_known);
            has_recurred || is_over()
        });
        // Require 90% of the control runs to pass. A few unrelated failures do not matter, but many
        // of them could hide the failures under investigation.
        if has_recurred || 10 * passed < 9 * runs {
            return false;
        }
        // A very rare failure could be missing from the control series by chance. Therefore each
        // failure must also occur often enough in ordinary runs.
        let unproven = test.failures.iter().filter(|group| !spared.is_crash_of_course(group));
        let mut counts: Vec<_> = unproven.map(|group| (group, group.runs)).collect();
        let is_proven =
            |counts: &[(_, u64)]| counts.iter().all(|(_, runs)| *runs >= MIN_FAILURES_FOR_PROOF);
        if !is_proven(&counts) {
            self.run_until(&series(program, test.runs), |result| {
                for (group, runs) in &mut counts {
                    *runs += u64::from(
                        result.failure().is_some_and(|failure| is_same_failure(group, failure)),
                    );
                }
                is_proven(&counts) || is_over()
            });
        }
        is_proven(&counts)
    }

    /// Executes the runs of `series` until `is_decided` returns `true` for a result.
    fn run_until(self, series: &RunSeries<'_>, mut is_decided: impl FnMut(&RunResult) -> bool) {
        let Ok(cancel) = CancelToken::new() else { return };
        let workers = self.session.max_concurrent_runs() as u64;
        pool::run_all(series, workers, self.holder, &cancel, |message| {
            if matches!(message, Message::Finished(_, run) if is_decided(&run.result)) {
                cancel.cancel();
            }
        });
    }
}

fn is_same_failure(group: &FailureGroup, failure: &Failure) -> bool {
    (group.kind, &group.location) == (failure.kind, &failure.location)
}

/// A series of simulated runs of one test. The runs use the seeds of the iterations
/// `next_iteration..end_iteration`.
struct RunSeries<'a> {
    session: &'a Session,
    program: &'a Program,
    test: usize,
    next_iteration: AtomicU64,
    end_iteration: u64,
}

impl pool::RunSource for RunSeries<'_> {
    type Job = Job;

    fn next_job(&self) -> Option<Job> {
        let iteration = self.next_iteration.fetch_add(1, Ordering::Relaxed);
        (iteration < self.end_iteration).then_some(Job { test: self.test, iteration })
    }

    fn required_shares(&self, job: &Job) -> usize {
        self.session.jobs.shares_per_run(self.session.tests[job.test].load)
    }

    fn program(&self, _: &Job) -> &Program {
        self.program
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        self.session.request(*job, nonce)
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.run_allowance(job.test, self.session.run_seed(*job))
    }

    fn on_finished(&self, _: &Job, _: &RunResult, _: &CancelToken) {}
}
