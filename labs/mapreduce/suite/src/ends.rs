//! Workers without a coordinator, and coordinators after one another.

use labkit::suite::test;
use labkit::{Failure, Test};

use super::app::App;
use super::job::{JOB, SOON, TestJob};
use super::probe::{Phase, begun};
use super::process::Process;
use super::texts::texts;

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
        texts(&mut job, 1)?;
        let mut plan = job.plan();
        plan.in_map.push(job.gate("text-1.txt", false));
        let app = App::Probe(plan);
        let mut lonely = job.new_worker("worker without a coordinator", &app, None)?;
        job.wait_for_end(&mut lonely, "a worker that cannot reach a coordinator", SOON.time())?;
        job.expect_orderly(&mut lonely)?;

        ctx.step(2);
        job.start_job(2, &app)?;
        let busy = job.wait_for("the map to begin", JOB.time(), |job| {
            Ok(begun(&job.journal(), Phase::Map).next().map(|entry| entry.pid))
        })?;

        ctx.step(3);
        if let Some(coordinator) = &mut job.coordinator {
            coordinator.kill();
        }
        job.coordinator = None;
        let at_work = job.workers.iter().position(|worker| worker.id() == busy);
        let at_work =
            at_work.ok_or_else(|| ctx.failure("the map did not begin in any worker's process"))?;
        let mut at_work = job.workers.remove(at_work);
        let mut idle = job.workers.remove(0);
        let who = "the worker with nothing to do and without a coordinator";
        job.wait_for_end(&mut idle, who, SOON.time())?;
        job.expect_orderly(&mut idle)?;

        ctx.step(4);
        job.open("text-1.txt");
        job.wait_for_end(&mut at_work, "the other worker without a coordinator", SOON.time())?;
        job.expect_orderly(&mut at_work)?;
        if begun(&job.journal(), Phase::Reduce).next().is_some() {
            return Err(job.failure("a reduce began although there was no coordinator"));
        }

        ctx.step(5);
        job.start_job(1, &app)?;
        job.finish(&app)
    },
);

impl TestJob<'_> {
    /// The process ended with status 0, or with 1 after it has said why.
    fn expect_orderly(&mut self, process: &mut Process) -> Result<(), Failure> {
        match process.end().map(|end| end.status.code()) {
            Some(Some(0 | 1)) => Ok(()),
            _ => Err(self.failure(process.describe())),
        }
    }
}
