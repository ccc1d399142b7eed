//! Nobody ever sees a part of an output file.

use std::collections::BTreeMap;
use std::fs;

use labkit::suite::test;
use labkit::{Failure, Test};
use labrt::thread::sleep;
use labrt::time::Duration;
use mapreduce_api::{bucket, output_file};

use super::app::App;
use super::job::{JOB, REDUCES, TestJob};
use super::probe::{Phase, begun};
use super::texts::texts;

/// How long a reduce is held up.
const HELD_UP: Duration = Duration::from_secs(1);
/// How much each reduce gives, so that it takes a while to be written.
const VALUE_BYTES: usize = 1 << 20;
/// How often the folder is looked at, so that writing a file takes longer than that.
const LOOK: Duration = Duration::from_micros(200);

pub(super) const ATOMIC: Test = test(
    "atomic-output",
    "TestAtomicOutputMapReduce",
    "An output file appears as a whole, never with a part of its lines",
    &[
        "1. Start a coordinator and two workers; one reduce is held up",
        "2. Expect its output file not to be there, for 1 s",
        "3. Let it go on, and watch the folder: expect no file to change",
        "4. Compare the output with that of a sequential run, and wait for the workers to end",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        texts(&mut job, 2)?;
        let mut plan = job.plan();
        plan.app.value_bytes = VALUE_BYTES;
        plan.in_reduce.push(job.gate(HELD_KEY, false));
        let app = App::Probe(plan);
        let mut sizes = Sizes::default();
        job.start_job(2, &app)?;
        let held = output_file(bucket(HELD_KEY, REDUCES));
        job.wait_for("the reduce to begin", JOB.time(), |job| {
            let entries = job.journal();
            sizes.look(job)?;
            Ok(begun(&entries, Phase::Reduce).any(|entry| entry.name == HELD_KEY).then_some(()))
        })?;

        ctx.step(2);
        job.watch_for(HELD_UP, |job| {
            sizes.look(job)?;
            if job.out().join(&held).exists() {
                return Err(job.failure(format!(
                    "{held} existed before all reduces of its task had ended: write to a temporary \
                     file, and rename it when it is complete"
                )));
            }
            Ok(())
        })?;

        ctx.step(3);
        job.open(HELD_KEY);
        job.wait_for("the job to end", JOB.time(), |job| {
            for _ in 0..20 {
                sizes.look(job)?;
                sleep(LOOK);
            }
            Ok(job.is_job_over()?.then_some(()))
        })?;

        ctx.step(4);
        sizes.look(&mut job)?;
        job.finish(&app)
    },
);

/// A key that shares its task with `alpha`, which comes before it, and with `uniform`, which comes
/// behind.
const HELD_KEY: &str = "sierra";

/// How long each output file was when it was first seen, in bytes.
#[derive(Default)]
struct Sizes(BTreeMap<String, u64>);

impl Sizes {
    /// Looks at the files: none may be longer or shorter than before.
    fn look(&mut self, job: &mut TestJob<'_>) -> Result<(), Failure> {
        for reduce in 0..REDUCES {
            let file = output_file(reduce);
            let Ok(metadata) = fs::metadata(job.out().join(&file)) else { continue };
            let now = metadata.len();
            let first = *self.0.entry(file.clone()).or_insert(now);
            if first != now {
                return Err(job.failure(format!(
                    "{file} had {first} bytes at first and {now} later: write to a temporary file, \
                     and rename it when it is complete"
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
    fn the_held_key_is_in_the_middle_of_its_task() {
        let task = |key| bucket(key, REDUCES);
        assert_eq!([task("alpha"), task("uniform")], [task(HELD_KEY); 2]);
    }
}
