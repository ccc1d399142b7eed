//! Tests that pause a worker in the middle of writing a file, while another worker runs the same
//! task.
//!
//! A real worker can stall at any moment, because its machine or its disk is busy. When the worker
//! resumes, its task may already be done, and other processes may be reading the task's files. A
//! worker must therefore never write to a file that another process reads or writes.

use labkit::suite::test;
use labkit::{Context, Failure, PropertyCheck, Test};
use labrt::load::Stopwatch;
use labrt::time::Duration;
use mapreduce_api::process::hold::{Hold, Stop};

use super::app::App;
use super::job::{JOB_TIMEOUT, SHORT_TIMEOUT, TestJob};
use super::probe::{EventKind, JournalEntry, Phase};
use super::texts::add_texts;

/// Time after which the coordinator must reassign an unfinished task in these tests.
const SHORT_REISSUE_AFTER: Duration = Duration::from_secs(1);
/// Maximum time to wait for a step that a worker may take but is not required to take.
const OPTIONAL_STEP_TIMEOUT: Duration = Duration::from_secs(3);
/// In the map tests, a worker is paused when it writes after the map call for this input file.
const PAUSE_FILE: &str = "held.txt";
/// In the reduce tests, a worker is paused when it writes after the reduce call for this key.
const PAUSE_KEY: &str = "sierra";
/// An input file whose map call the test blocks, so that the reduce phase cannot start.
const BLOCKED_FILE: &str = "last.txt";
/// Name under which reports list the property that these tests check.
const PROPERTY: &str = "files of a worker that was held up do no harm";

pub(super) const STOPPED_MAP: Test = test(
    "stopped-map",
    "TestStoppedMapMapReducePlus",
    "The output is correct if a worker pauses while writing a map task's files, and resumes after \
     the task was redone",
    &[
        "1. Pause a worker halfway through writing the first file of a map task",
        "2. Expect another worker to run the same map task",
        "3. Resume the first worker, and pause that worker again at its next file",
        "4. Expect the job to finish with the correct output while the first worker is still \
         paused",
        "5. Resume the paused worker. Expect all workers to exit and the output to stay the same",
    ],
    |ctx| {
        ctx.step(1);
        let (mut job, app, hold) = start_paused_map_job(ctx, &[&[Stop::Half, Stop::Before]])?;
        let Some(first_pid) = job.wait_for_pause(&hold, 0)? else {
            return job.finish_unobserved(&app, &hold);
        };

        ctx.step(2);
        job.expect_map_by_other_worker(first_pid)?;

        ctx.step(3);
        job.check_io(hold.let_go(0, 0))?;
        job.wait_for_optional_step(|job| {
            hold.held(0, 1).is_some() || has_started_next_map(&job.journal(), first_pid)
        })?;

        ctx.step(4);
        job.open_gate(BLOCKED_FILE);
        job.wait_for_job(&app)?;
        job.expect_output(&app)?;

        ctx.step(5);
        job.check_io(hold.let_go(0, 1))?;
        job.wait_for_workers(SHORT_TIMEOUT.time())?;
        job.expect_output(&app)
    },
);

pub(super) const SHARED_MAP: Test = test(
    "shared-map",
    "TestSharedMapMapReducePlus",
    "The output is correct if two workers open files for the same map task, and write one after \
     the other",
    &SHARED_STEPS,
    |ctx| {
        ctx.step(1);
        let (job, app, hold) = start_paused_map_job(ctx, &[&[Stop::Half], &[Stop::Before]])?;
        run_shared_task_test(ctx, job, &app, &hold)
    },
);

const SHARED_STEPS: [&str; 4] = [
    "1. Pause a worker halfway through writing the first file of a task",
    "2. Wait until a second worker gets the same task, and pause that worker after it opens its \
     first file",
    "3. Resume the first worker, and expect the job to finish with the correct output",
    "4. Resume the second worker. Expect all workers to exit and the output to stay the same",
];

pub(super) const STOPPED_REDUCE: Test = test(
    "stopped-reduce",
    "TestStoppedReduceMapReducePlus",
    "The output is correct if a worker pauses while writing an output file, and resumes after the \
     job is done",
    &[
        "1. Pause a worker halfway through writing an output file",
        "2. Expect the job to finish with the correct output while one worker is still paused",
        "3. Resume the paused worker. Expect all workers to exit and the output to stay the same",
    ],
    |ctx| {
        ctx.step(1);
        let (mut job, app, hold) = start_paused_reduce_job(ctx, &[&[Stop::Half]])?;
        if job.wait_for_pause(&hold, 0)?.is_none() {
            return job.finish_unobserved(&app, &hold);
        }

        ctx.step(2);
        job.wait_for_job(&app)?;
        job.expect_output(&app)?;

        ctx.step(3);
        job.check_io(hold.let_go(0, 0))?;
        job.wait_for_workers(SHORT_TIMEOUT.time())?;
        job.expect_output(&app)
    },
);

pub(super) const SHARED_REDUCE: Test = test(
    "shared-reduce",
    "TestSharedReduceMapReducePlus",
    "The output is correct if two workers open files for the same reduce task, and write one after \
     the other",
    &SHARED_STEPS,
    |ctx| {
        ctx.step(1);
        let (job, app, hold) = start_paused_reduce_job(ctx, &[&[Stop::Half], &[Stop::Before]])?;
        run_shared_task_test(ctx, job, &app, &hold)
    },
);

/// Starts a job that pauses workers while they write the map output for `PAUSE_FILE`.
///
/// The job has four workers. One worker is paused while writing, and one is blocked in the map call
/// for `BLOCKED_FILE`. The other two workers take over these two tasks, which may be reassigned in
/// either order.
fn start_paused_map_job<'a>(
    ctx: &'a Context,
    plans: &[&[Stop]],
) -> Result<(TestJob<'a>, App, Hold), Failure> {
    let mut job = TestJob::new(ctx)?;
    job.reissue_after = SHORT_REISSUE_AFTER;
    add_texts(&mut job, &[PAUSE_FILE, BLOCKED_FILE, "text-1.txt", "text-2.txt"])?;
    let hold = job.pause_writes(PAUSE_FILE, plans);
    let mut plan = job.probe_plan();
    plan.map_actions.push(job.gate_action(BLOCKED_FILE, false));
    let app = App::Probe(plan);
    job.start_job(4, &app)?;
    Ok((job, app, hold))
}

/// Starts a job with two workers. `plans` specifies where a worker is paused while it writes the
/// output file for `PAUSE_KEY`.
fn start_paused_reduce_job<'a>(
    ctx: &'a Context,
    plans: &[&[Stop]],
) -> Result<(TestJob<'a>, App, Hold), Failure> {
    let mut job = TestJob::new(ctx)?;
    job.reissue_after = SHORT_REISSUE_AFTER;
    add_texts(&mut job, &["text-1.txt", "text-2.txt"])?;
    job.add_input("words.txt", &many_words())?;
    let hold = job.pause_writes(PAUSE_KEY, plans);
    let app = App::Probe(job.probe_plan());
    job.start_job(2, &app)?;
    Ok((job, app, hold))
}

/// Returns a text with enough different words to give each output file many lines. Two workers that
/// write these lines in different orders then produce different files.
fn many_words() -> String {
    let letters = || 'a'..='z';
    letters()
        .flat_map(|first_letter| {
            letters().map(move |second_letter| format!("word{first_letter}{second_letter} "))
        })
        .collect()
}

/// Runs a test in which two workers have the same task, and both are paused while writing. The
/// first worker resumes before the job ends, and the second worker resumes afterwards.
fn run_shared_task_test(
    ctx: &Context,
    mut job: TestJob<'_>,
    app: &App,
    hold: &Hold,
) -> Result<(), Failure> {
    if job.wait_for_pause(hold, 0)?.is_none() {
        return job.finish_unobserved(app, hold);
    }

    ctx.step(2);
    if job.wait_for_pause(hold, 1)?.is_none() {
        return job.finish_unobserved(app, hold);
    }

    ctx.step(3);
    job.check_io(hold.let_go(0, 0))?;
    job.open_gate(BLOCKED_FILE);
    job.wait_for_job(app)?;
    job.expect_output(app)?;

    ctx.step(4);
    job.check_io(hold.let_go(1, 0))?;
    job.wait_for_workers(SHORT_TIMEOUT.time())?;
    job.expect_output(app)
}

impl TestJob<'_> {
    /// Waits until a worker is paused at the first stop in `hold.plans[plan]`, and returns the
    /// worker's process ID. A plan lists the points (stops) at which one worker is paused. Returns
    /// `None` if the test cannot pause the workers because of the way they write their files.
    fn wait_for_pause(&mut self, hold: &Hold, plan: usize) -> Result<Option<u32>, Failure> {
        let expectation = format!(
            "expected a worker to write the results of the task that processes `{}`",
            hold.after
        );
        self.wait_for(&expectation, JOB_TIMEOUT.time(), |job| {
            let paused_pid = hold.held(plan, 0);
            let is_missed = paused_pid.is_none() && (job.is_job_over()? || job.has_missed_pause());
            Ok((paused_pid.is_some() || is_missed).then_some(paused_pid))
        })
    }

    /// Returns whether a worker has finished the map call for `PAUSE_FILE` and has started another
    /// map call. Such a worker has passed the point at which it should have been paused.
    fn has_missed_pause(&self) -> bool {
        let entries = self.journal();
        let end_events = entries.iter().filter(|entry| is_pause_file_map_end(entry));
        end_events.map(|entry| entry.pid).any(|pid| has_started_next_map(&entries, pid))
    }

    /// Resumes all workers, records the property as not observed, and lets the job finish. A test
    /// calls this method if it could not pause a worker.
    fn finish_unobserved(&mut self, app: &App, hold: &Hold) -> Result<(), Failure> {
        for (plan, stops) in hold.plans.iter().enumerate() {
            (0..stops.len()).try_for_each(|stop| self.check_io(hold.let_go(plan, stop)))?;
        }
        self.open_gate(BLOCKED_FILE);
        let reason = "the workers write their files in a way that the test cannot pause";
        self.ctx.record_check(PropertyCheck {
            property: PROPERTY,
            checks: 0,
            not_observed: Some(reason.to_owned()),
            avoidable: false,
        });
        self.finish(app)
    }

    /// Expects a worker other than `first_pid` to run the map call for `PAUSE_FILE`. Then gives
    /// that worker time to report the finished task.
    fn expect_map_by_other_worker(&mut self, first_pid: u32) -> Result<(), Failure> {
        let expectation = format!(
            "one worker is paused, so the test expected another worker to run the map task for \
             `{PAUSE_FILE}`"
        );
        let other_pid = self.wait_for(&expectation, JOB_TIMEOUT.time(), |job| {
            let entries = job.journal();
            let end_event =
                entries.iter().find(|entry| is_pause_file_map_end(entry) && entry.pid != first_pid);
            Ok(end_event.map(|entry| entry.pid))
        })?;
        // A worker that starts another map call has reported its previous task. The worker can get
        // another map task, because the coordinator keeps reassigning the blocked one.
        self.wait_for_optional_step(|job| has_started_next_map(&job.journal(), other_pid))
    }

    /// Waits until `condition` is true, for at most [`OPTIONAL_STEP_TIMEOUT`]. A timeout is not a
    /// failure, because workers are not required to meet the condition.
    fn wait_for_optional_step(&mut self, condition: impl Fn(&Self) -> bool) -> Result<(), Failure> {
        let start = Stopwatch::start();
        self.wait_for("expected the test's own short wait to finish", JOB_TIMEOUT.time(), |job| {
            let is_over = job.have_all_exited() || start.has_exceeded(OPTIONAL_STEP_TIMEOUT);
            Ok((condition(job) || is_over).then_some(()))
        })
    }
}

/// Returns whether `entry` records the end of a map call for `PAUSE_FILE`.
fn is_pause_file_map_end(entry: &JournalEntry) -> bool {
    entry.phase == Phase::Map && entry.kind == EventKind::End && entry.name == PAUSE_FILE
}

/// Returns whether the process `pid` has started another map call after it finished the map call
/// for `PAUSE_FILE`.
fn has_started_next_map(entries: &[JournalEntry], pid: u32) -> bool {
    let mut events = entries.iter().filter(|entry| entry.pid == pid);
    events.any(is_pause_file_map_end)
        && events.any(|entry| entry.phase == Phase::Map && entry.kind == EventKind::Begin)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use mapreduce_api::apps::WordCount;
    use mapreduce_api::{Application, bucket};

    use super::super::job::REDUCES;
    use super::super::texts;
    use super::*;

    #[test]
    fn start_of_the_next_map_task_is_detected_for_each_worker() {
        let entry = |kind, pid, name: &str| JournalEntry::new(Phase::Map, kind, pid, name);
        let mut entries = vec![
            entry(EventKind::Begin, 1, PAUSE_FILE),
            entry(EventKind::Begin, 2, BLOCKED_FILE),
            entry(EventKind::End, 1, PAUSE_FILE),
        ];
        assert!(!has_started_next_map(&entries, 1) && !has_started_next_map(&entries, 2));
        entries.push(entry(EventKind::Begin, 2, PAUSE_FILE));
        assert!(!has_started_next_map(&entries, 1));
        entries.push(entry(EventKind::Begin, 1, BLOCKED_FILE));
        assert!(has_started_next_map(&entries, 1) && !has_started_next_map(&entries, 2));
    }

    #[test]
    fn key_that_pauses_a_worker_shares_a_reduce_task_with_other_words() {
        let task = |word| bucket(word, REDUCES);
        let same_task_words =
            texts::WORDS.split_whitespace().filter(|word| task(word) == task(PAUSE_KEY));
        assert!(
            same_task_words.clone().any(|word| word == PAUSE_KEY) && same_task_words.count() > 1
        );
    }
    #[test]
    fn paused_reduce_task_has_more_than_20_distinct_keys() {
        let mut lines = BTreeSet::new();
        let mut emit = |key: &str, _: &str| {
            if bucket(key, REDUCES) == bucket(PAUSE_KEY, REDUCES) {
                lines.insert(key.to_owned());
            }
        };
        WordCount.map("words.txt", &many_words(), &mut emit).expect("any text will do");
        assert!(lines.len() > 20, "{lines:?}");
    }
}
