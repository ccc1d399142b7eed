//! Tests jobs whose workers crash, stall, or finish a task after it was reassigned.

use labkit::suite::test;
use labkit::{Context, Failure, Test};
use labrt::time::{Duration, Instant};

use super::app::App;
use super::job::{DEFAULT_REISSUE_AFTER, JOB_TIMEOUT, SHORT_TIMEOUT, TestJob};
use super::probe::{EventKind, JournalEntry, Phase, ProbeAction};
use super::texts::add_texts;

pub(super) const CRASH: Test = Test {
    time_limit_s: 240.0,
    is_long: true,
    ..test(
        "crash",
        "TestCrashMapReduce",
        "The job's output is correct although workers crash or stall in two out of three tasks",
        &CRASH_STEPS,
        |ctx| {
            run_crash_test(
                ctx,
                DEFAULT_REISSUE_AFTER,
                Duration::from_secs(10),
                Duration::from_mins(3),
            )
        },
    )
};

pub(super) const CRASH_FAST: Test = test(
    "crash-fast",
    "TestCrashFastMapReduce",
    "The job's output is correct although workers crash or stall, and many finish after their task \
     was reassigned (2 s)",
    &CRASH_STEPS,
    |ctx| run_crash_test(ctx, FAST_REISSUE_AFTER, Duration::from_secs(4), Duration::from_secs(40)),
);

const CRASH_STEPS: [&str; 3] = [
    "1. Start a coordinator and three workers",
    "2. Start a new worker whenever a worker exits, until the job finishes",
    "3. Compare the output with the output of a sequential run, and wait for the workers to exit",
];

const FAST_REISSUE_AFTER: Duration = Duration::from_secs(2);
/// Minimum time between starting two replacement workers.
const MIN_RESTART_INTERVAL: Duration = Duration::from_millis(100);

/// Runs a job whose workers randomly crash or stall for up to `max_stall`, and checks the output.
/// The job must end within `time_limit`.
fn run_crash_test(
    ctx: &Context,
    reissue_after: Duration,
    max_stall: Duration,
    time_limit: Duration,
) -> Result<(), Failure> {
    ctx.step(1);
    let mut job = TestJob::new(ctx)?;
    job.reissue_after = reissue_after;
    for number in 1..=8 {
        job.add_input(&format!("text-{number}.txt"), &"may or must fail now\n".repeat(number))?;
    }
    let crash_action = |forced_crash_name: &str| ProbeAction::Crash {
        forced_crash_name: forced_crash_name.into(),
        crash_percent: 33,
        stall_percent: 33,
        max_stall_ms: max_stall.as_millis() as u64,
    };
    let mut plan = job.probe_plan();
    plan.map_actions.push(crash_action("text-1.txt"));
    plan.reduce_actions.push(crash_action("must"));
    let app = App::Probe(plan);
    job.start_job(3, &app)?;

    ctx.step(2);
    let mut last_worker_start = Instant::now();
    let mut idle_timer = job.start_idle_timer();
    let timeout = reissue_after + max_stall + SHORT_TIMEOUT.time();
    job.wait_for("expected the job to finish", time_limit, |job| {
        if last_worker_start.elapsed() > MIN_RESTART_INTERVAL && job.replace_worker(&app)? {
            last_worker_start = Instant::now();
        }
        if idle_timer.is_idle_for(timeout) {
            return Err(job.no_progress_failure(timeout, &app));
        }
        Ok(job.is_job_over()?.then_some(()))
    })?;

    ctx.step(3);
    job.expect_output(&app)?;
    job.wait_for_workers(max_stall + SHORT_TIMEOUT.time())?;
    job.expect_output(&app)
}

impl TestJob<'_> {
    /// Returns the failure for a job that has made no progress for `timeout`. In that time, the
    /// coordinator should have reassigned each lost task to a running worker.
    fn no_progress_failure(&mut self, timeout: Duration, app: &App) -> Failure {
        let is_complete = self.compare_output(app).is_ok_and(|result| result.wrong_keys.is_empty());
        let advice = if is_complete {
            "The output is complete. Check that `Coordinator::done` returns `Ok(true)` once all \
             reduce tasks have finished, even if a task ran twice"
                .to_owned()
        } else if self.blame_lost_calls() {
            format!(
                "A task was never finished. If a worker does not finish a task within {} s, the \
                 coordinator must reassign the task to another worker",
                self.reissue_after.as_secs()
            )
        } else {
            "Every call that started has been completed by some worker. Check how the coordinator \
             records finished tasks, and when it assigns the remaining tasks"
                .to_owned()
        };
        let failure = self.timeout_failure(format!(
            "the job is stuck: no map or reduce call has started or returned for {} s. {advice}",
            timeout.as_secs()
        ));
        // A busy machine cannot explain this failure. The timeout did not count the time in which
        // the run waited for a CPU. Also, a busy machine can make a correct coordinator reassign
        // more tasks, but never prevents a reassignment.
        self.ctx.set_depends_on_timing(false);
        failure
    }
}

pub(super) const REISSUE_LATE: Test = test(
    "reissue",
    "TestReissueMapReduce",
    "The coordinator reassigns an unfinished task, and a late result from the first worker does no \
     harm",
    &[
        "1. Start four workers. Block the first map call for `late.txt` and every map call for \
         `held.txt`",
        "2. Expect the coordinator to reassign the map task for `late.txt` after 2 s, and not \
         earlier",
        "3. Unblock the first map call for `late.txt`. Expect no reduce call while `held.txt` is \
         still blocked",
        "4. Unblock the map calls for `held.txt`, and block one worker in a reduce call. Expect \
         the other workers to finish the job",
        "5. Unblock the reduce call. Expect all workers to exit and the output to stay the same",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        job.reissue_after = FAST_REISSUE_AFTER;
        add_texts(&mut job, &["late.txt", "held.txt", "text-1.txt", "text-2.txt"])?;
        let mut plan = job.probe_plan();
        plan.map_actions
            .extend([job.gate_action("late.txt", true), job.gate_action("held.txt", false)]);
        plan.reduce_actions.push(job.gate_action("alpha", true));
        let app = App::Probe(plan);
        job.start_coordinator()?;
        let start = Instant::now();
        // Start four workers. Two workers block in map calls, and both map tasks may be reassigned
        // in either order, so two more workers must be free.
        for _ in 0..4 {
            job.start_worker(&app)?;
        }
        job.wait_for(
            "expected the workers to call `map` for `late.txt` and `held.txt`",
            JOB_TIMEOUT.time(),
            |job| {
                let entries = job.journal();
                let has_begun =
                    |name| count_events(&entries, Phase::Map, EventKind::Begin, name) > 0;
                Ok((has_begun("late.txt") && has_begun("held.txt")).then_some(()))
            },
        )?;

        ctx.step(2);
        let expectation = "the coordinator must reassign the blocked map task for `late.txt` after \
                           2 s. The test expected another worker to finish that task";
        job.wait_for(expectation, FAST_REISSUE_AFTER + SHORT_TIMEOUT.time(), |job| {
            let entries = job.journal();
            let was_reassigned =
                count_events(&entries, Phase::Map, EventKind::Begin, "late.txt") > 1;
            if was_reassigned && start.elapsed() < FAST_REISSUE_AFTER {
                let elapsed_s = start.elapsed().as_secs_f64();
                let message = format!(
                    "the coordinator reassigned the map task for `late.txt` too early, \
                     {elapsed_s:.1} s after the first worker started. Reassign a task only after \
                     `job.reissue_after` (2 s in this test) has passed since the task was assigned"
                );
                return Err(job.failure(message));
            }
            Ok((count_events(&entries, Phase::Map, EventKind::End, "late.txt") > 0).then_some(()))
        })?;

        ctx.step(3);
        job.open_gate("late.txt");
        job.wait_for(
            "expected the unblocked map call for `late.txt` to return",
            SHORT_TIMEOUT.time(),
            |job| {
                let end_count =
                    count_events(&job.journal(), Phase::Map, EventKind::End, "late.txt");
                Ok((end_count > 1).then_some(()))
            },
        )?;
        job.watch_for(Duration::from_secs(1), |job| job.expect_no_reduce("held.txt"))?;

        ctx.step(4);
        job.open_gate("held.txt");
        job.wait_for_job(&app)?;
        job.expect_output(&app)?;

        ctx.step(5);
        job.open_gate("alpha");
        job.wait_for_workers(SHORT_TIMEOUT.time())?;
        job.expect_output(&app)
    },
);

/// Returns the number of events of the given `kind` in calls of `phase` for the file or key `name`.
fn count_events(entries: &[JournalEntry], phase: Phase, kind: EventKind, name: &str) -> usize {
    let is_match =
        |entry: &&JournalEntry| entry.phase == phase && entry.kind == kind && entry.name == name;
    entries.iter().filter(is_match).count()
}
