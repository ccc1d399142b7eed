//! Tests that workers exit when they have no coordinator, and that a new coordinator can reuse the
//! socket of a killed coordinator.

use labkit::suite::test;
use labkit::{Failure, Test};

use super::app::App;
use super::job::{JOB_TIMEOUT, SHORT_TIMEOUT, TestJob};
use super::probe::{Phase, started_calls};
use super::process::Process;
use super::texts::add_numbered_texts;

pub(super) const COORDINATOR_LOST: Test = test(
    "coordinator-lost",
    "TestCoordinatorLostMapReduce",
    "Workers exit when their coordinator is gone. A new coordinator can reuse the socket and \
     finish the job",
    &[
        "1. Start a worker without a coordinator, and expect the worker to exit",
        "2. Start a coordinator and two workers, and block one map call",
        "3. Kill the coordinator, and expect the idle worker to exit",
        "4. Unblock the map call, and expect its worker to exit without calling `reduce`",
        "5. Start a new coordinator on the same socket and a new worker, and expect the job to \
         finish",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        add_numbered_texts(&mut job, 1)?;
        let mut plan = job.probe_plan();
        plan.map_actions.push(job.gate_action("text-1.txt", false));
        let app = App::Probe(plan);
        let mut lone_worker = job.spawn_worker("worker without a coordinator", &app, None)?;
        job.wait_for_exit(
            &mut lone_worker,
            "a worker that cannot reach a coordinator",
            SHORT_TIMEOUT.time(),
        )?;
        job.expect_orderly_exit(&mut lone_worker)?;

        ctx.step(2);
        job.start_job(2, &app)?;
        let busy_pid =
            job.wait_for("expected a worker to call `map`", JOB_TIMEOUT.time(), |job| {
                Ok(started_calls(&job.journal(), Phase::Map).next().map(|entry| entry.pid))
            })?;

        ctx.step(3);
        if let Some(coordinator) = &mut job.coordinator {
            coordinator.kill();
        }
        job.coordinator = None;
        let busy_index = job.workers.iter().position(|worker| worker.id() == busy_pid);
        let busy_index = busy_index.ok_or_else(|| {
            ctx.failure("`map` was called from a process that is not one of the job's workers")
        })?;
        let mut busy_worker = job.workers.remove(busy_index);
        let mut idle_worker = job.workers.remove(0);
        let description = "the idle worker whose coordinator was killed";
        job.wait_for_exit(&mut idle_worker, description, SHORT_TIMEOUT.time())?;
        job.expect_orderly_exit(&mut idle_worker)?;

        ctx.step(4);
        job.open_gate("text-1.txt");
        job.wait_for_exit(
            &mut busy_worker,
            "the busy worker whose coordinator was killed",
            SHORT_TIMEOUT.time(),
        )?;
        job.expect_orderly_exit(&mut busy_worker)?;
        if started_calls(&job.journal(), Phase::Reduce).next().is_some() {
            return Err(job.failure(
                "a worker called `reduce` although no coordinator was running. A worker must run \
                 only the tasks that the coordinator assigns",
            ));
        }

        ctx.step(5);
        job.start_job(1, &app)?;
        job.finish(&app)
    },
);

impl TestJob<'_> {
    /// Fails unless `process` has exited with code 0, or with code 1, which means that the process
    /// reported an error.
    fn expect_orderly_exit(&mut self, process: &mut Process) -> Result<(), Failure> {
        match process.poll_exit().map(|end| end.status.code()) {
            Some(Some(0 | 1)) => Ok(()),
            _ => Err(self.failure(process.describe())),
        }
    }
}
