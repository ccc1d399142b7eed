//! Tests that a partially written output file is never visible.

use std::collections::BTreeMap;
use std::fs;

use labkit::suite::test;
use labkit::{Failure, Test};
use labrt::thread::sleep;
use labrt::time::Duration;
use mapreduce_api::{bucket, output_file};
use protocol::hint::Part;

use super::app::App;
use super::diagnosis::Diagnosis;
use super::job::{JOB_TIMEOUT, REDUCES, TestJob};
use super::probe::{Phase, started_calls};
use super::texts::add_numbered_texts;

/// How long the test blocks one reduce call.
const BLOCK_DURATION: Duration = Duration::from_secs(1);
/// Size of each reduce result in bytes. The results are large, so that writing an output file takes
/// a noticeable time.
const VALUE_BYTES: usize = 1 << 20;
/// Interval between checks of the output files. The interval is shorter than the time needed to
/// write one file.
const POLL_INTERVAL: Duration = Duration::from_micros(200);

pub(super) const ATOMIC_OUTPUT: Test = test(
    "atomic-output",
    "TestAtomicOutputMapReduce",
    "Each output file appears atomically, so a partly written file is never visible",
    &[
        "1. Start a coordinator and two workers, and block one reduce call",
        "2. Check for 1 s that the output file of the blocked reduce task does not exist",
        "3. Unblock the reduce call, and check that no output file changes size after it appears",
        "4. Compare the output with the output of a sequential run, and wait for the workers to \
         exit",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        add_numbered_texts(&mut job, 2)?;
        let mut plan = job.probe_plan();
        plan.app.value_bytes = VALUE_BYTES;
        plan.reduce_actions.push(job.gate_action(BLOCKED_KEY, false));
        let app = App::Probe(plan);
        let mut sizes = InitialFileSizes::default();
        job.start_job(2, &app)?;
        let blocked_file = output_file(bucket(BLOCKED_KEY, REDUCES));
        job.wait_for(
            "expected a worker to call `reduce` for the key `sierra`",
            JOB_TIMEOUT.time(),
            |job| {
                let entries = job.journal();
                sizes.expect_unchanged(job)?;
                Ok(started_calls(&entries, Phase::Reduce)
                    .any(|entry| entry.name == BLOCKED_KEY)
                    .then_some(()))
            },
        )?;

        ctx.step(2);
        job.watch_for(BLOCK_DURATION, |job| {
            sizes.expect_unchanged(job)?;
            if job.output_folder().join(&blocked_file).exists() {
                let symptom = format!(
                    "the output file `{blocked_file}` appeared before its reduce task had finished"
                );
                let advice = "No file may have this name until the output is complete. Write the \
                              output under another name, and rename the file as the last step";
                let fallback = Diagnosis::new(&[Part::TaskFiles], advice);
                return Err(job.unfinished_file_failure(&symptom, fallback, &app));
            }
            Ok(())
        })?;

        ctx.step(3);
        job.open_gate(BLOCKED_KEY);
        job.wait_for("expected the job to finish", JOB_TIMEOUT.time(), |job| {
            for _ in 0..20 {
                sizes.expect_unchanged(job)?;
                sleep(POLL_INTERVAL);
            }
            Ok(job.is_job_over()?.then_some(()))
        })?;

        ctx.step(4);
        sizes.expect_unchanged(&mut job)?;
        job.finish(&app)
    },
);

/// The key whose reduce call is blocked. The key is in the middle of its reduce task, between the
/// keys `alpha` and `uniform`.
const BLOCKED_KEY: &str = "sierra";

/// The size in bytes that each output file had when the test first saw the file.
#[derive(Default)]
struct InitialFileSizes(BTreeMap<String, u64>);

impl InitialFileSizes {
    /// Records the size of each new output file. Fails if the size of a previously seen file has
    /// changed.
    fn expect_unchanged(&mut self, job: &mut TestJob<'_>) -> Result<(), Failure> {
        for reduce in 0..REDUCES {
            let file = output_file(reduce);
            let Ok(metadata) = fs::metadata(job.output_folder().join(&file)) else { continue };
            let current_size = metadata.len();
            let initial_size = *self.0.entry(file.clone()).or_insert(current_size);
            if initial_size != current_size {
                return Err(job.failure(format!(
                    "the output file `{file}` had {initial_size} bytes when it appeared, and \
                     {current_size} bytes later. The file got its final name before its last \
                     write. Write the output under another name, flush it, and only then rename \
                     the file"
                )));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocked_key_shares_a_reduce_task_with_an_earlier_and_a_later_key() {
        let task = |key| bucket(key, REDUCES);
        assert_eq!([task("alpha"), task("uniform")], [task(BLOCKED_KEY); 2]);
    }
}
