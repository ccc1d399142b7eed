//! Tests jobs that cannot succeed. The process that detects the problem must print a one-line
//! error, and no output file may be left partially written.

use std::fs;

use labkit::suite::test;
use labkit::{Context, Failure, Test};
use mapreduce_api::process::CoordinatorConfig;
use protocol::hint::Part;

use super::app::App;
use super::diagnosis::Diagnosis;
use super::job::{JOB_TIMEOUT, SHORT_TIMEOUT, TestJob};
use super::probe::{Phase, ProbeAction};
use super::process::Process;
use super::texts::add_numbered_texts;

/// A note that is the first line in the details of every failure in this module.
const BEYOND_HANDOUT: &str = "this test requires error handling that the handout does not mention. \
                              The starter's README.md lists what is required";

pub(super) const BAD_INPUT: Test = test(
    "bad-input",
    "TestBadInputMapReduce",
    "A job with invalid input fails, and the coordinator's error message contains the file name or \
     the key",
    &[
        "1. Start a coordinator with an input file that does not exist, and expect an error",
        "2. Start a coordinator with a folder as an input file, and expect an error",
        "3. Run a job with an input file that is not valid UTF-8, and expect an error",
        "4. Run a job in which `map` returns an error for one file, and expect the job to fail",
        "5. Run a job in which `reduce` returns an error for one key, and expect the job to fail",
    ],
    |ctx| {
        ctx.set_context(vec![BEYOND_HANDOUT.into()]);
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        add_numbered_texts(&mut job, 2)?;
        let config = job.config_with_input("missing.txt");
        expect_startup_error(&mut job, config, "missing.txt")?;

        ctx.step(2);
        let folder = job.path("in").join("folder.txt");
        job.check_io(fs::create_dir(folder))?;
        let config = job.config_with_input("folder.txt");
        expect_startup_error(&mut job, config, "folder.txt")?;

        ctx.step(3);
        let file = job.path("in").join("latin-1.txt");
        job.check_io(fs::write(file, b"one na\xefve word\n"))?;
        let config = job.config_with_input("latin-1.txt");
        let app = App::Probe(job.probe_plan());
        expect_job_failure(&mut job, config, &app, "latin-1.txt")?;

        ctx.step(4);
        check_app_error(ctx, Phase::Map, "text-2.txt")?;

        ctx.step(5);
        check_app_error(ctx, Phase::Reduce, "tango")
    },
);

pub(super) const BAD_PLACE: Test = test(
    "bad-place",
    "TestBadPlaceMapReduce",
    "An invalid output folder, a socket that is in use and a full disk each cause an error that \
     contains the path",
    &[
        "1. Start a coordinator whose output folder is a regular file, and expect an error",
        "2. Start two coordinators on the same socket, and expect an error from the second \
         coordinator",
        "3. Expect the first coordinator to finish its job",
        "4. Start a worker whose disk is full. Expect an error and no partly written output file",
        "5. Start a worker whose disk fills up only when the last buffer is flushed. Expect an \
         error and no partly written output file",
    ],
    |ctx| {
        ctx.set_context(vec![BEYOND_HANDOUT.into()]);
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        add_numbered_texts(&mut job, 2)?;
        let file = job.path("plain-file");
        job.check_io(fs::write(&file, ""))?;
        let config = CoordinatorConfig { folder: file, ..job.config() };
        expect_startup_error(&mut job, config, "plain-file")?;

        ctx.step(2);
        job.start_coordinator()?;
        let config = CoordinatorConfig { ready: job.marker_path("second-ready"), ..job.config() };
        expect_startup_error(&mut job, config, "socket")?;

        ctx.step(3);
        let app = App::Probe(job.probe_plan());
        job.start_worker(&app)?;
        job.finish(&app)?;

        ctx.step(4);
        check_full_disk(ctx, 256 << 10, 1 << 20)?;

        ctx.step(5);
        check_full_disk(ctx, 2 << 10, 4 << 10)
    },
);

/// Tests a worker whose disk is full. No file can grow beyond `disk_bytes`, and each reduce result
/// has `value_bytes` bytes. The worker must fail with an error and must not leave a partial output
/// file.
fn check_full_disk(ctx: &Context, disk_bytes: u64, value_bytes: usize) -> Result<(), Failure> {
    let mut job = TestJob::new(ctx)?;
    add_numbered_texts(&mut job, 2)?;
    let mut plan = job.probe_plan();
    plan.app.value_bytes = value_bytes;
    let app = App::Probe(plan);
    job.start_coordinator()?;
    let mut worker = job.spawn_worker("worker with a full disk", &app, Some(disk_bytes))?;
    job.wait_for_exit(&mut worker, "a worker with a full disk", JOB_TIMEOUT.time())?;
    job.expect_complete_files(&app)?;
    let folder = job.output_folder().to_string_lossy().into_owned();
    job.expect_error(&mut worker, &folder)
}

/// Runs a job with two input files, in which the application returns an error for the file or key
/// `name` in `phase`. Expects the job to fail.
fn check_app_error(ctx: &Context, phase: Phase, name: &str) -> Result<(), Failure> {
    let mut job = TestJob::new(ctx)?;
    add_numbered_texts(&mut job, 2)?;
    let mut plan = job.probe_plan();
    let actions = match phase {
        Phase::Map => &mut plan.map_actions,
        Phase::Reduce => &mut plan.reduce_actions,
    };
    actions.push(ProbeAction::ReturnError { name: name.into() });
    let config = job.config();
    expect_job_failure(&mut job, config, &App::Probe(plan), name)
}

/// Starts a coordinator with `config` and no workers. Expects the coordinator to exit with an error
/// message that contains `culprit`.
fn expect_startup_error(
    job: &mut TestJob<'_>,
    config: CoordinatorConfig,
    culprit: &str,
) -> Result<(), Failure> {
    let mut process = job.spawn_coordinator("misconfigured coordinator", config)?;
    job.wait_for_exit(
        &mut process,
        &format!("a coordinator that cannot use the path `{culprit}`"),
        SHORT_TIMEOUT.time(),
    )?;
    job.expect_error(&mut process, culprit)
}

/// Runs a job with two workers, and expects the coordinator to exit with an error message that
/// contains `culprit`. All workers must then exit, and every existing output file must be complete.
fn expect_job_failure(
    job: &mut TestJob<'_>,
    config: CoordinatorConfig,
    app: &App,
    culprit: &str,
) -> Result<(), Failure> {
    let ready_file = config.ready.clone();
    job.coordinator = Some(job.spawn_coordinator("coordinator", config)?);
    let has_started =
        job.poll("expected `Coordinator::make` to return", SHORT_TIMEOUT.time(), |job| {
            let is_running = job.is_coordinator_running();
            Ok((ready_file.exists() || !is_running).then_some(is_running))
        })?;
    for _ in 0..if has_started { 2 } else { 0 } {
        job.start_worker(app)?;
    }
    let expectation = format!(
        "the job cannot process `{culprit}`, so the test expected the coordinator to exit with an \
         error"
    );
    job.poll(&expectation, JOB_TIMEOUT.time(), |job| {
        job.expect_workers_remain()?;
        Ok((!job.is_coordinator_running()).then_some(()))
    })?;
    if let Some(mut coordinator) = job.coordinator.take() {
        job.expect_error(&mut coordinator, culprit)?;
    }
    job.poll(
        "the job has failed, so the test expected all workers to exit",
        SHORT_TIMEOUT.time(),
        |job| Ok(job.workers.iter_mut().all(|worker| worker.poll_exit().is_some()).then_some(())),
    )?;
    job.expect_complete_files(app)
}

/// Exit code of a Rust program whose main thread has panicked.
const PANIC_EXIT_CODE: i32 = 101;

impl TestJob<'_> {
    /// Fails unless `process` has exited with a non-zero code and the last line of its standard
    /// error contains `culprit`. A panic or a death by signal is not accepted.
    fn expect_error(&mut self, process: &mut Process, culprit: &str) -> Result<(), Failure> {
        let code = process.poll_exit().and_then(|exit| exit.status.code());
        let exited_with_error = code.is_some_and(|code| code != 0 && code != PANIC_EXIT_CODE);
        if exited_with_error && process.last_line().is_some_and(|line| line.contains(culprit)) {
            return Ok(());
        }
        let description = process.describe();
        Err(self.failure(format!(
            "expected the process to fail without a panic, and to print a one-line error that \
             contains `{culprit}`. Instead, {description}"
        )))
    }

    /// Returns the coordinator configuration of this job, with `file` as an additional input file.
    fn config_with_input(&self, file: &str) -> CoordinatorConfig {
        let mut config = self.config();
        config.files.push(self.path("in").join(file));
        config
    }

    /// Fails if an existing output file differs from the same file in the output of a successful
    /// job.
    fn expect_complete_files(&mut self, app: &App) -> Result<(), Failure> {
        let (actual, expected) = (self.read_output()?, self.expected_output(app)?);
        let Some(file) = actual.first_incomplete_file(&expected) else { return Ok(()) };
        let symptom = format!("the output file `{file}` is incomplete or wrong after an error");
        let advice = "A file may get its final name only after every `reduce` call, every write \
                      and the final `flush` have succeeded. A `BufWriter` that is dropped without \
                      `flush` ignores write errors";
        let fallback = Diagnosis::new(&[Part::HandlingErrors, Part::TaskFiles], advice);
        Err(self.unfinished_file_failure(&symptom, fallback, app))
    }
}
