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
    "Workers end when their coordinator is gone; a new one takes over the socket and does the job",
    &[
        "1. Start a worker without a coordinator: expect it to end",
        "2. Start a coordinator and two workers; one map is held up",
        "3. Kill the coordinator: expect the worker with nothing to do to end",
        "4. Let the map go on: expect its worker to end, without a reduce",
        "5. Start a coordinator at the same socket, and a worker: expect the job to end",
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
        let busy_pid = job.wait_for("the map to begin", JOB_TIMEOUT.time(), |job| {
            Ok(started_calls(&job.journal(), Phase::Map).next().map(|entry| entry.pid))
        })?;

        ctx.step(3);
        if let Some(coordinator) = &mut job.coordinator {
            coordinator.kill();
        }
        job.coordinator = None;
        let busy_index = job.workers.iter().position(|worker| worker.id() == busy_pid);
        let busy_index = busy_index
            .ok_or_else(|| ctx.failure("the map did not begin in any worker's process"))?;
        let mut busy_worker = job.workers.remove(busy_index);
        let mut idle_worker = job.workers.remove(0);
        let description = "the worker with nothing to do and without a coordinator";
        job.wait_for_exit(&mut idle_worker, description, SHORT_TIMEOUT.time())?;
        job.expect_orderly_exit(&mut idle_worker)?;

        ctx.step(4);
        job.open_gate("text-1.txt");
        job.wait_for_exit(
            &mut busy_worker,
            "the other worker without a coordinator",
            SHORT_TIMEOUT.time(),
        )?;
        job.expect_orderly_exit(&mut busy_worker)?;
        if started_calls(&job.journal(), Phase::Reduce).next().is_some() {
            return Err(job.failure("a reduce began although there was no coordinator"));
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
