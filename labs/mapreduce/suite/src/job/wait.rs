//! Waits for events in a test job, and detects failures such as unexpected process exits while
//! waiting. No timeout counts the time that the run loses to the machine's load.

use labkit::{Failure, FailureKind};
use labrt::load::Stopwatch;
use labrt::thread::sleep;
use labrt::time::Duration;

use super::{JOB_TIMEOUT, SHORT_TIMEOUT, TestJob};
use crate::app::App;
use crate::comparison::Comparison;
use crate::output::JobOutput;
use crate::probe::has_running_call;
use crate::process::Process;

/// Interval between checks of the output files while the job is running.
const OUTPUT_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Interval between checks of the processes while the test waits.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Exit code of a worker that reports an error because it found no coordinator.
const NO_COORDINATOR_EXIT_CODE: i32 = 1;
/// Maximum time that a coordinator process may keep running after workers can no longer connect to
/// it.
const COORDINATOR_EXIT_GRACE: Duration = Duration::from_secs(1);

fn timeout_message(expectation: &str, timeout: Duration) -> String {
    format!("{expectation} within {} s", timeout.as_secs_f64())
}

impl TestJob<'_> {
    /// Calls `check` repeatedly until it returns a value, and returns that value. Fails after
    /// `timeout`, with a message that contains `expectation`.
    ///
    /// Also fails if a process exits unexpectedly, or if the coordinator is still running
    /// `SHORT_TIMEOUT` after all workers have exited.
    pub(crate) fn wait_for<T>(
        &mut self,
        expectation: &str,
        timeout: Duration,
        mut check: impl FnMut(&mut Self) -> Result<Option<T>, Failure>,
    ) -> Result<T, Failure> {
        self.poll(expectation, timeout, |job| match check(job)? {
            Some(value) => Ok(Some(value)),
            None => job.expect_no_process_failure().map(|()| None),
        })
    }

    /// Calls `check` repeatedly until it returns a value, and fails after `timeout` or as soon as
    /// all processes have exited. Unlike `wait_for`, this method does not check how processes exit.
    #[track_caller]
    pub(crate) fn poll<T>(
        &mut self,
        expectation: &str,
        timeout: Duration,
        mut check: impl FnMut(&mut Self) -> Result<Option<T>, Failure>,
    ) -> Result<T, Failure> {
        let start = Stopwatch::start();
        loop {
            // Look at the processes first, so that `check` sees everything that they did.
            let has_ended = self.have_all_exited();
            if let Some(value) = check(self)? {
                return Ok(value);
            }
            if has_ended {
                return Err(self.failure(format!(
                    "{expectation}, but the job ended without that. The coordinator and all \
                     workers have exited"
                )));
            }
            if start.has_exceeded(timeout) {
                return Err(self.timeout_failure(timeout_message(expectation, timeout)));
            }
            sleep(POLL_INTERVAL);
        }
    }

    /// Waits until `process` exits with any status, and fails after `timeout`. The process must not
    /// be one of [`processes`](Self::processes). `description` identifies the process in the
    /// failure message.
    #[track_caller]
    pub(crate) fn wait_for_exit(
        &mut self,
        process: &mut Process,
        description: &str,
        timeout: Duration,
    ) -> Result<(), Failure> {
        let start = Stopwatch::start();
        while process.poll_exit().is_none() {
            if start.has_exceeded(timeout) {
                let message = timeout_message(&format!("expected {description} to exit"), timeout);
                return Err(self.timeout_failure_with(message, Some(process)));
            }
            sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Calls `check_invariant` repeatedly for `duration`, or until all processes have exited. Fails
    /// if `check_invariant` fails or if a process exits unexpectedly.
    pub(crate) fn watch_for(
        &mut self,
        duration: Duration,
        mut check_invariant: impl FnMut(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let start = Stopwatch::start();
        while !start.has_exceeded(duration) {
            let has_ended = self.have_all_exited();
            check_invariant(self)?;
            self.expect_no_process_failure()?;
            if has_ended {
                break;
            }
            sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Waits until the job ends, compares the job's output with the expected output, and waits
    /// until all workers have exited.
    pub(crate) fn finish(&mut self, app: &App) -> Result<(), Failure> {
        self.wait_for_job(app)?;
        self.expect_output(app)?;
        self.wait_for_workers(SHORT_TIMEOUT.time())
    }

    /// Waits until the coordinator exits. Once the output is complete, the coordinator must exit
    /// within `SHORT_TIMEOUT`.
    pub(crate) fn wait_for_job(&mut self, app: &App) -> Result<(), Failure> {
        let expected = self.expected_output(app)?;
        let mut last_check = Stopwatch::start();
        let mut complete_since = None;
        let mut idle_timer = self.start_idle_timer();
        self.wait_for("expected the job to finish", JOB_TIMEOUT.time(), |job| {
            if complete_since.is_none() && last_check.has_exceeded(OUTPUT_POLL_INTERVAL) {
                last_check = Stopwatch::start();
                let is_complete = job.read_output()?.matches(&expected);
                complete_since = is_complete.then_some(last_check);
            }
            let has_no_recent_calls = idle_timer.is_idle_for(SHORT_TIMEOUT.time() / 2);
            if complete_since.is_some_and(|since| since.has_exceeded(SHORT_TIMEOUT.time())) {
                return Err(job.never_done_failure(has_no_recent_calls));
            }
            Ok(job.is_job_over()?.then_some(()))
        })
    }

    /// Returns the failure for a coordinator that keeps running although the output is complete.
    ///
    /// On a busy machine, a correct coordinator may reassign a task and wait for the second
    /// attempt. However, if no map or reduce call is running, blocked or recent, the coordinator
    /// has nothing to wait for. The failure then counts even on a busy machine.
    fn never_done_failure(&mut self, has_no_recent_calls: bool) -> Failure {
        let failure = self.timeout_failure(format!(
            "the output has been complete for {} s, but the coordinator is still running. Check \
             that `Coordinator::done` returns `Ok(true)` once all reduce tasks have finished",
            SHORT_TIMEOUT.value()
        ));
        let may_be_blocked = self.hold.is_some() || has_running_call(&self.journal());
        if has_no_recent_calls && !may_be_blocked {
            self.ctx.set_depends_on_timing(false);
        }
        failure
    }

    /// Returns whether the coordinator has exited successfully. Fails if the coordinator has exited
    /// unsuccessfully.
    pub(crate) fn is_job_over(&mut self) -> Result<bool, Failure> {
        match self.coordinator.as_mut().and_then(Process::poll_exit) {
            None => Ok(false),
            Some(exit) if exit.status.success() => Ok(true),
            Some(_) => self.expect_no_process_failure().map(|()| false),
        }
    }

    /// Waits until all workers have exited. Fails after `timeout`, or if a process exits
    /// unexpectedly. A crash that the test caused is expected.
    pub(crate) fn wait_for_workers(&mut self, timeout: Duration) -> Result<(), Failure> {
        self.poll("the job is done, so the test expected every worker to exit", timeout, |job| {
            job.expect_no_process_failure()?;
            Ok(job.workers.iter_mut().all(|worker| worker.poll_exit().is_some()).then_some(()))
        })?;
        self.expect_no_process_failure()
    }

    /// Fails if the job's output differs from the expected output of `app`.
    pub(crate) fn expect_output(&mut self, app: &App) -> Result<(), Failure> {
        let expected = self.expected_output(app)?;
        let actual = self.read_output()?;
        if actual.matches(&expected) {
            return Ok(());
        }
        let symptom = "the job's output differs from the output of a sequential run";
        Err(self.output_failure(symptom, Some(&Comparison::new(&actual, &expected))))
    }

    /// Computes the output that `app` must produce for the job's input files.
    pub(crate) fn expected_output(&self, app: &App) -> Result<JobOutput, Failure> {
        let expected = JobOutput::expected(app.model(), &self.inputs, self.reduces);
        expected.map_err(|error| self.ctx.failure(error.to_string()))
    }

    /// Reads the output files that currently exist in the job's folder.
    pub(crate) fn read_output(&self) -> Result<JobOutput, Failure> {
        JobOutput::read(&self.output_folder(), self.reduces)
            .map_err(|failure| self.ctx.failure(failure.message))
    }

    /// Fails if a process has exited unsuccessfully. Two cases are allowed: a crash that the test
    /// planned, and a worker that finds no coordinator at the end of the job.
    ///
    /// Also fails if the coordinator is still running `SHORT_TIMEOUT` after all workers have
    /// exited.
    pub(crate) fn expect_no_process_failure(&mut self) -> Result<(), Failure> {
        let unexpected_exit = |process: &mut Process| {
            let exit = process.poll_exit()?;
            let is_expected = exit.status.success() || exit.is_planned_crash;
            (!is_expected).then(|| (exit.status.code(), process.describe()))
        };
        let unexpected_exits: Vec<_> = self.processes().filter_map(unexpected_exit).collect();
        for (code, description) in unexpected_exits {
            // A worker that starts after the job has ended finds no coordinator, and is allowed to
            // exit with an error.
            if code != Some(NO_COORDINATOR_EXIT_CODE) || !self.coordinator_succeeds_soon() {
                return Err(self.failure(description));
            }
        }
        self.expect_workers_remain()
    }

    /// Returns whether the coordinator has exited successfully or does so within
    /// `COORDINATOR_EXIT_GRACE`. The grace period is needed because a coordinator may close its
    /// socket shortly before it exits.
    pub(crate) fn coordinator_succeeds_soon(&mut self) -> bool {
        let start = Stopwatch::start();
        loop {
            // Poll the workers as well, so that the log shows their exits at the right time.
            for worker in &mut self.workers {
                worker.poll_exit();
            }
            match self.coordinator.as_mut().and_then(Process::poll_exit) {
                Some(exit) => return exit.status.success(),
                None if start.has_exceeded(COORDINATOR_EXIT_GRACE) => return false,
                None => sleep(POLL_INTERVAL),
            }
        }
    }

    /// Returns whether no process of the job is still running.
    pub(crate) fn have_all_exited(&mut self) -> bool {
        self.processes().all(|process| process.poll_exit().is_some())
    }

    pub(crate) fn is_coordinator_running(&mut self) -> bool {
        self.coordinator.as_mut().is_some_and(|process| process.poll_exit().is_none())
    }

    /// Fails if the coordinator is still running although all workers exited more than
    /// `SHORT_TIMEOUT` ago.
    pub(crate) fn expect_workers_remain(&mut self) -> Result<(), Failure> {
        let coordinator_runs = self.is_coordinator_running();
        let mut running_workers =
            self.workers.iter_mut().filter_map(|worker| worker.poll_exit().is_none().then_some(()));
        if !coordinator_runs || running_workers.next().is_some() || self.workers.is_empty() {
            self.no_workers_since = None;
            return Ok(());
        }
        let since = *self.no_workers_since.get_or_insert_with(Stopwatch::start);
        if since.has_exceeded(SHORT_TIMEOUT.time()) {
            let failure = self.timeout_failure(
                "all workers have exited, but the coordinator is still running. Check that workers \
                 do not exit before the job is done, and that they report every finished or failed \
                 task to the coordinator",
            );
            return Err(Failure { kind: FailureKind::Check, ..failure });
        }
        Ok(())
    }
}
