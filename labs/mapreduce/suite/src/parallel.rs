//! Tasks run side by side, and each runs once.

use labkit::suite::test;
use labkit::{Context, Failure, Test};
use labrt::thread::sleep;
use labrt::time::Duration;

use super::app::App;
use super::job::{JOB, LATE_REISSUE, TestJob};
use super::probe::{Act, Entry, Phase, in_company, twice, workers};
use super::texts::texts;

pub(super) const MAPS: Test = test(
    "map-parallelism",
    "TestMapParallelismMapReduce",
    "Two workers run maps at the same time",
    &STEPS,
    |ctx| {
        let entries = two_workers(ctx, Phase::Map)?;
        expect_company(ctx, &entries, Phase::Map, "maps")
    },
);

pub(super) const REDUCES: Test = test(
    "reduce-parallelism",
    "TestReduceParallelismMapReduce",
    "Two workers run reduces at the same time",
    &STEPS,
    |ctx| {
        let entries = two_workers(ctx, Phase::Reduce)?;
        expect_company(ctx, &entries, Phase::Reduce, "reduces")
    },
);

const STEPS: [&str; 3] = [
    "1. Start a coordinator and two workers; the first call waits for one in the other worker",
    "2. Wait for the end of the job",
    "3. Expect calls in both workers, some at the same time, and none twice",
];

/// A job over eight texts in which calls of `phase` wait for each other; what its calls did.
fn two_workers(ctx: &Context, phase: Phase) -> Result<Vec<Entry>, Failure> {
    ctx.step(1);
    let mut job = TestJob::new(ctx)?;
    // Who runs one task at a time must not get out of it by handing a task out again.
    job.reissue_after = LATE_REISSUE;
    texts(&mut job, 8)?;
    let mut plan = job.plan();
    match phase {
        Phase::Map => plan.in_map.push(Act::Meet),
        Phase::Reduce => plan.in_reduce.push(Act::Meet),
    }
    let app = App::Probe(plan);
    job.start_job(2, &app)?;
    ctx.step(2);
    job.finish(&app)?;
    ctx.step(3);
    Ok(job.journal())
}

fn expect_company(
    ctx: &Context,
    entries: &[Entry],
    phase: Phase,
    what: &str,
) -> Result<(), Failure> {
    // Else somebody could do all of it, and the others the same once more for show.
    if let Some(name) = twice(entries, phase) {
        let message = format!("expected {what} to run once each; that of {name} ran twice");
        return Err(ctx.failure(message));
    }
    let how = match (workers(entries, phase).len(), in_company(entries, phase)) {
        (2, 1..) => return Ok(()),
        (2, 0) => "each ran alone".into(),
        (workers, _) => format!("they ran in {workers} of the 2 workers"),
    };
    Err(ctx.failure(format!("expected {what} in two workers at the same time; {how}")))
}

pub(super) const JOB_COUNT: Test = test(
    "job-count",
    "TestJobCountMapReduce",
    "Each of eight maps, which take 2 to 5 s, runs exactly once",
    &[
        "1. Start a coordinator and four workers, one after the other",
        "2. Expect no map to run twice until the job ends, and not all in one worker",
        "3. Compare the output with that of a sequential run, and wait for the workers to end",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        texts(&mut job, 8)?;
        let mut plan = job.plan();
        plan.in_map.push(Act::Pause { least_ms: 2000, most_ms: 5000 });
        let app = App::Probe(plan);
        job.start_coordinator()?;
        for _ in 0..4 {
            job.start_worker(&app)?;
            sleep(BETWEEN_WORKERS);
        }

        ctx.step(2);
        job.wait_for("the job to end", JOB.time(), |job| {
            let entries = job.journal();
            if let Some(name) = twice(&entries, Phase::Map) {
                let what = format!(
                    "the map of {name} ran twice; a task may be handed out again only after 10 s"
                );
                return Err(job.failure(what));
            }
            Ok(job.is_job_over()?.then_some(()))
        })?;
        if workers(&job.journal(), Phase::Map).len() == 1 {
            let what = "one worker ran all maps, one after the other, and the others got none";
            return Err(job.failure(what));
        }

        ctx.step(3);
        job.finish(&app)
    },
);

const BETWEEN_WORKERS: Duration = Duration::from_millis(200);
