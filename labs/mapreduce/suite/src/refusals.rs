//! Jobs that cannot be done: whoever finds that out says it in one line, and nothing is left half
//! written.

use std::fs;

use labkit::suite::test;
use labkit::{Context, Failure, Test};
use mapreduce_api::process::CoordinatorConfig;

use super::app::App;
use super::job::{JOB, SOON, TestJob};
use super::probe::{Act, Phase};
use super::process::Process;
use super::texts::texts;

pub(super) const BAD_INPUT: Test = test(
    "bad-input",
    "TestBadInputMapReduce",
    "A job whose input cannot be used fails: the coordinator's error names it",
    &[
        "1. Give a coordinator a file that is missing",
        "2. Give it a folder",
        "3. Give it a file that is not UTF-8",
        "4. Give it a file that the application refuses",
        "5. Give it a key that the application refuses",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        texts(&mut job, 2)?;
        let config = job.config_with("missing.txt");
        expect_refused(&mut job, config, "missing.txt")?;

        ctx.step(2);
        let folder = job.path("in").join("folder.txt");
        job.own(fs::create_dir(folder))?;
        let config = job.config_with("folder.txt");
        expect_refused(&mut job, config, "folder.txt")?;

        ctx.step(3);
        let file = job.path("in").join("latin-1.txt");
        job.own(fs::write(file, b"one na\xefve word\n"))?;
        let config = job.config_with("latin-1.txt");
        let app = App::Probe(job.plan());
        expect_failed(&mut job, config, &app, "latin-1.txt")?;

        ctx.step(4);
        app_refuses(ctx, Phase::Map, "text-2.txt")?;

        ctx.step(5);
        app_refuses(ctx, Phase::Reduce, "tango")
    },
);

pub(super) const BAD_PLACE: Test = test(
    "bad-place",
    "TestBadPlaceMapReduce",
    "A bad folder, a taken socket and a full disk are errors that name the place",
    &[
        "1. Give a coordinator a folder that is a file",
        "2. Start a second coordinator at the socket of another",
        "3. Expect the first one to do its job",
        "4. Start a worker whose disk is full: expect an error, and no part of a file",
        "5. The same when the disk is full only at the end of a file, which is still in a buffer",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        texts(&mut job, 2)?;
        let file = job.path("plain-file");
        job.own(fs::write(&file, ""))?;
        let config = CoordinatorConfig { folder: file, ..job.config() };
        expect_refused(&mut job, config, "plain-file")?;

        ctx.step(2);
        job.start_coordinator()?;
        let config = CoordinatorConfig { ready: job.path("second-ready"), ..job.config() };
        expect_refused(&mut job, config, "socket")?;

        ctx.step(3);
        let app = App::Probe(job.plan());
        job.start_worker(&app)?;
        job.finish(&app)?;

        ctx.step(4);
        full_disk(ctx, 256 << 10, 1 << 20)?;

        ctx.step(5);
        full_disk(ctx, 2 << 10, 4 << 10)
    },
);

/// A worker on a disk on which no file can get longer than `disk_bytes`, while each reduce gives
/// `value_bytes`.
fn full_disk(ctx: &Context, disk_bytes: u64, value_bytes: usize) -> Result<(), Failure> {
    let mut job = TestJob::new(ctx)?;
    texts(&mut job, 2)?;
    let mut plan = job.plan();
    plan.app.value_bytes = value_bytes;
    let app = App::Probe(plan);
    job.start_coordinator()?;
    let mut worker = job.new_worker("worker with a full disk", &app, Some(disk_bytes))?;
    job.wait_for_end(&mut worker, "a worker with a full disk", JOB.time())?;
    job.expect_whole_files(&app)?;
    let folder = job.out().to_string_lossy().into_owned();
    job.expect_error(&mut worker, &folder)
}

/// A job over two texts whose application refuses `name`, in a map or in a reduce.
fn app_refuses(ctx: &Context, phase: Phase, name: &str) -> Result<(), Failure> {
    let mut job = TestJob::new(ctx)?;
    texts(&mut job, 2)?;
    let mut plan = job.plan();
    let acts = match phase {
        Phase::Map => &mut plan.in_map,
        Phase::Reduce => &mut plan.in_reduce,
    };
    acts.push(Act::Refuse { name: name.into() });
    let config = job.config();
    expect_failed(&mut job, config, &App::Probe(plan), name)
}

/// A coordinator that is told this ends with an error that names `culprit`, without any worker.
fn expect_refused(
    job: &mut TestJob<'_>,
    config: CoordinatorConfig,
    culprit: &str,
) -> Result<(), Failure> {
    let mut process = job.new_coordinator("refusing coordinator", config)?;
    job.wait_for_end(
        &mut process,
        &format!("a coordinator that cannot use {culprit}"),
        SOON.time(),
    )?;
    job.expect_error(&mut process, culprit)
}

/// A job of two workers ends with an error of the coordinator's that names `culprit`, all processes
/// end, and each output file that is there is whole.
fn expect_failed(
    job: &mut TestJob<'_>,
    config: CoordinatorConfig,
    app: &App,
    culprit: &str,
) -> Result<(), Failure> {
    let ready = config.ready.clone();
    job.coordinator = Some(job.new_coordinator("coordinator", config)?);
    let made = job.poll("`make` to return", SOON.time(), |job| {
        let at_work = job.is_coordinator_at_work();
        Ok((ready.exists() || !at_work).then_some(at_work))
    })?;
    for _ in 0..if made { 2 } else { 0 } {
        job.start_worker(app)?;
    }
    let what = format!("a job that cannot use {culprit} to fail");
    job.poll(&what, JOB.time(), |job| {
        job.expect_not_deserted()?;
        Ok((!job.is_coordinator_at_work()).then_some(()))
    })?;
    if let Some(mut coordinator) = job.coordinator.take() {
        job.expect_error(&mut coordinator, culprit)?;
    }
    job.poll("the workers of a failed job to end", SOON.time(), |job| {
        Ok(job.workers.iter_mut().all(|worker| worker.end().is_some()).then_some(()))
    })?;
    job.expect_whole_files(app)
}

/// Exit status of a program whose main thread has panicked.
const PANICKED: i32 = 101;

impl TestJob<'_> {
    /// The process has ended of its own accord, not with success, and its last line names
    /// `culprit`.
    fn expect_error(&mut self, process: &mut Process, culprit: &str) -> Result<(), Failure> {
        let code = process.end().and_then(|end| end.status.code());
        let ended = code.is_some_and(|code| code != 0 && code != PANICKED);
        if ended && process.last_line().is_some_and(|line| line.contains(culprit)) {
            return Ok(());
        }
        let how = process.describe();
        Err(self.failure(format!(
            "expected the process to fail with a one-line error that names {culprit}; {how}"
        )))
    }

    /// The configuration of a coordinator whose job has one more file.
    fn config_with(&self, file: &str) -> CoordinatorConfig {
        let mut config = self.config();
        config.files.push(self.path("in").join(file));
        config
    }

    /// Each output file that is there is as a job without errors leaves it.
    fn expect_whole_files(&mut self, app: &App) -> Result<(), Failure> {
        let (seen, whole) = (self.output()?, self.expected(app)?);
        match seen.part_of(&whole) {
            None => Ok(()),
            Some(file) => Err(self.failure(format!(
                "{file} is not complete: write to a temporary file, and rename it when it is \
                 complete"
            ))),
        }
    }
}
