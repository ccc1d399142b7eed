//! Tests that tasks run in parallel on different workers, and that each task runs only once.

use labkit::suite::test;
use labkit::{Context, Failure, Test};
use labrt::thread::sleep;
use labrt::time::Duration;

use super::app::App;
use super::job::{JOB_TIMEOUT, LONG_REISSUE_AFTER, TestJob};
use super::probe::{
    JournalEntry, Phase, ProbeAction, count_overlapping_calls, first_repeated_call, worker_pids,
};
use super::texts::add_numbered_texts;

pub(super) const MAP_PARALLELISM: Test = test(
    "map-parallelism",
    "TestMapParallelismMapReduce",
    "Two workers run map tasks at the same time",
    &STEPS,
    |ctx| {
        let entries = run_with_two_workers(ctx, Phase::Map)?;
        expect_parallel_calls(ctx, &entries, Phase::Map, "map")
    },
);

pub(super) const REDUCE_PARALLELISM: Test = test(
    "reduce-parallelism",
    "TestReduceParallelismMapReduce",
    "Two workers run reduce tasks at the same time",
    &STEPS,
    |ctx| {
        let entries = run_with_two_workers(ctx, Phase::Reduce)?;
        expect_parallel_calls(ctx, &entries, Phase::Reduce, "reduce")
    },
);

const STEPS: [&str; 3] = [
    "1. Start a coordinator and two workers. Block the first map or reduce call until the other \
     worker also makes a call",
    "2. Wait for the job to finish",
    "3. Check that both workers ran tasks at the same time, and that no task ran twice",
];

/// Runs a job with two workers and eight input files. Each call of `phase` waits until both workers
/// have started such a call. Returns the recorded call events.
fn run_with_two_workers(ctx: &Context, phase: Phase) -> Result<Vec<JournalEntry>, Failure> {
    ctx.step(1);
    let mut job = TestJob::new(ctx)?;
    // Use a long reissue timeout. Otherwise a coordinator that runs one task at a time could pass
    // the test by reassigning the blocked task.
    job.reissue_after = LONG_REISSUE_AFTER;
    add_numbered_texts(&mut job, 8)?;
    let mut plan = job.probe_plan();
    match phase {
        Phase::Map => plan.map_actions.push(ProbeAction::Rendezvous),
        Phase::Reduce => plan.reduce_actions.push(ProbeAction::Rendezvous),
    }
    let app = App::Probe(plan);
    job.start_job(2, &app)?;
    ctx.step(2);
    job.finish(&app)?;
    ctx.step(3);
    Ok(job.journal())
}

/// Declares that a busy machine may be the cause of a failure, if the test has run for at least
/// `reissue_after`. After that time, a correct coordinator may reassign a delayed task, so a map or
/// reduce call may occur twice.
fn excuse_delay_after_reissue_time(ctx: &Context, reissue_after: Duration) {
    ctx.set_depends_on_timing(labrt::world::elapsed() >= reissue_after);
}

fn expect_parallel_calls(
    ctx: &Context,
    entries: &[JournalEntry],
    phase: Phase,
    calls_label: &str,
) -> Result<(), Failure> {
    // Reject repeated calls. Otherwise one worker could do the whole job while the other worker
    // repeats calls only to appear busy.
    if let Some(name) = first_repeated_call(entries, phase) {
        excuse_delay_after_reissue_time(ctx, LONG_REISSUE_AFTER);
        let message = format!(
            "`{calls_label}` was called twice for `{name}`. No worker fails in this test, so each \
             task must run exactly once"
        );
        return Err(ctx.failure(message));
    }
    let problem = match (worker_pids(entries, phase).len(), count_overlapping_calls(entries, phase))
    {
        (2, 1..) => return Ok(()),
        (2, 0) => "the calls of the two workers never overlapped".into(),
        (worker_count, _) => format!("{worker_count} of the 2 workers made such calls"),
    };
    Err(ctx.failure(format!(
        "expected two workers to call `{calls_label}` at the same time, but {problem}. Check that \
         the coordinator assigns a task to each idle worker without waiting for other tasks to \
         finish"
    )))
}

pub(super) const JOB_COUNT: Test = test(
    "job-count",
    "TestJobCountMapReduce",
    "Each of eight slow map tasks (2 to 5 s each) runs exactly once",
    &[
        "1. Start a coordinator, and then start four workers one by one",
        "2. Wait for the job to finish. Check that no map task runs twice, and that several \
         workers run map tasks",
        "3. Compare the output with the output of a sequential run, and wait for the workers to \
         exit",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        add_numbered_texts(&mut job, 8)?;
        let mut plan = job.probe_plan();
        plan.map_actions.push(ProbeAction::Pause { min_ms: 2000, max_ms: 5000 });
        let app = App::Probe(plan);
        job.start_coordinator()?;
        for _ in 0..4 {
            job.start_worker(&app)?;
            sleep(WORKER_START_INTERVAL);
        }

        ctx.step(2);
        job.wait_for("expected the job to finish", JOB_TIMEOUT.time(), |job| {
            let entries = job.journal();
            if let Some(name) = first_repeated_call(&entries, Phase::Map) {
                excuse_delay_after_reissue_time(ctx, job.reissue_after);
                let message = format!(
                    "the map task for `{name}` ran twice. The coordinator may reassign an \
                     unfinished task only after `job.reissue_after` (10 s in this test)"
                );
                return Err(job.failure(message));
            }
            Ok(job.is_job_over()?.then_some(()))
        })?;
        if worker_pids(&job.journal(), Phase::Map).len() == 1 {
            let message = "one worker ran all map tasks, and the other three workers ran no map \
                           task. The coordinator must assign tasks to all idle workers";
            return Err(job.failure(message));
        }

        ctx.step(3);
        job.finish(&app)
    },
);

const WORKER_START_INTERVAL: Duration = Duration::from_millis(200);
