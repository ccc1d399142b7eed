//! Workers that are held up in the middle of writing a file, while another has the same task.
//!
//! A worker may rest at any moment: its machine is busy, or its disk. When it wakes, the task may
//! be done, and its files may be read. So nobody may write where somebody else reads, or writes.

use labkit::suite::test;
use labkit::{Context, Failure, PropertyCheck, Test};
use labrt::time::{Duration, Instant};
use mapreduce_api::process::hold::{Hold, Stop};

use super::app::App;
use super::job::{JOB, SOON, TestJob};
use super::probe::{Entry, EventKind, Phase};
use super::texts::add_texts;

/// After so long a task goes to another worker.
const REISSUE: Duration = Duration::from_secs(1);
/// How long a worker may take for what it need not do.
const TIMEOUT: Duration = Duration::from_secs(3);
/// The map, and the reduce, after which workers are held up.
const HELD_FILE: &str = "held.txt";
const HELD_KEY: &str = "sierra";
/// Another map, which is held up so that no reduce begins.
const LAST_FILE: &str = "last.txt";
/// The name of the property in reports.
const PROPERTY: &str = "files of a worker that was held up do no harm";

pub(super) const STOPPED_MAP: Test = test(
    "stopped-map",
    "TestStoppedMapMapReducePlus",
    "A worker is held up while it writes a map's results; it goes on when another has done the map",
    &[
        "1. Hold up a worker in the middle of the first file that it writes for a map",
        "2. Expect another worker to do the map",
        "3. Let the first go on to its next file, and hold it up there",
        "4. Expect the job to end without it, with the output of a sequential run",
        "5. Let it go on: expect the same output, and its worker to end",
    ],
    |ctx| {
        ctx.step(1);
        let (mut job, app, hold) = mapping(ctx, &[&[Stop::Half, Stop::Before]])?;
        let Some(first) = job.held_up(&hold, 0)? else { return job.unobserved(&app, &hold) };

        ctx.step(2);
        job.expect_map_by_another(first)?;

        ctx.step(3);
        job.own(hold.let_go(0, 0))?;
        job.wait_a_while(|job| hold.held(0, 1).is_some() || goes_on(&job.journal(), first))?;

        ctx.step(4);
        job.open(LAST_FILE);
        job.wait_for_job(&app)?;
        job.expect_output(&app)?;

        ctx.step(5);
        job.own(hold.let_go(0, 1))?;
        job.wait_for_workers(SOON.time())?;
        job.expect_output(&app)
    },
);

pub(super) const SHARED_MAP: Test = test(
    "shared-map",
    "TestSharedMapMapReducePlus",
    "Two workers write the results of the same map; the second begins when the first is done",
    &SHARED_STEPS,
    |ctx| {
        ctx.step(1);
        let (job, app, hold) = mapping(ctx, &[&[Stop::Half], &[Stop::Before]])?;
        shared(ctx, job, &app, &hold)
    },
);

const SHARED_STEPS: [&str; 4] = [
    "1. Hold up a worker in the middle of the first file that it writes for a task",
    "2. Hold up the next worker that has the task, when it has opened its first file",
    "3. Let the first go on: expect the job to end, with the output of a sequential run",
    "4. Let the second go on: expect the same output, and its worker to end",
];

pub(super) const STOPPED_REDUCE: Test = test(
    "stopped-reduce",
    "TestStoppedReduceMapReducePlus",
    "A worker is held up while it writes an output file; it goes on when the job is done",
    &[
        "1. Hold up a worker in the middle of an output file",
        "2. Expect the job to end without it, with the output of a sequential run",
        "3. Let it go on: expect the same output, and its worker to end",
    ],
    |ctx| {
        ctx.step(1);
        let (mut job, app, hold) = reducing(ctx, &[&[Stop::Half]])?;
        if job.held_up(&hold, 0)?.is_none() {
            return job.unobserved(&app, &hold);
        }

        ctx.step(2);
        job.wait_for_job(&app)?;
        job.expect_output(&app)?;

        ctx.step(3);
        job.own(hold.let_go(0, 0))?;
        job.wait_for_workers(SOON.time())?;
        job.expect_output(&app)
    },
);

pub(super) const SHARED_REDUCE: Test = test(
    "shared-reduce",
    "TestSharedReduceMapReducePlus",
    "Two workers write the same output file; the second begins when the first is done",
    &SHARED_STEPS,
    |ctx| {
        ctx.step(1);
        let (job, app, hold) = reducing(ctx, &[&[Stop::Half], &[Stop::Before]])?;
        shared(ctx, job, &app, &hold)
    },
);

/// Four workers: one is held up in writing, one in another map, and two are there for the tasks of
/// both, which are handed out again in either order.
fn mapping<'a>(ctx: &'a Context, plans: &[&[Stop]]) -> Result<(TestJob<'a>, App, Hold), Failure> {
    let mut job = TestJob::new(ctx)?;
    job.reissue_after = REISSUE;
    add_texts(&mut job, &[HELD_FILE, LAST_FILE, "text-1.txt", "text-2.txt"])?;
    let hold = job.hold_up(HELD_FILE, plans);
    let mut plan = job.plan();
    plan.in_map.push(job.gate(LAST_FILE, false));
    let app = App::Probe(plan);
    job.start_job(4, &app)?;
    Ok((job, app, hold))
}

/// Two workers, of which one is held up in writing.
fn reducing<'a>(ctx: &'a Context, plans: &[&[Stop]]) -> Result<(TestJob<'a>, App, Hold), Failure> {
    let mut job = TestJob::new(ctx)?;
    job.reissue_after = REISSUE;
    add_texts(&mut job, &["text-1.txt", "text-2.txt"])?;
    job.input("words.txt", &many_words())?;
    let hold = job.hold_up(HELD_KEY, plans);
    let app = App::Probe(job.plan());
    job.start_job(2, &app)?;
    Ok((job, app, hold))
}

/// So many words that each output file has many lines, and no two orders of them are alike.
fn many_words() -> String {
    let letters = || 'a'..='z';
    letters().flat_map(|one| letters().map(move |other| format!("word{one}{other} "))).collect()
}

/// Two workers have one task, and each is held up in writing.
fn shared(ctx: &Context, mut job: TestJob<'_>, app: &App, hold: &Hold) -> Result<(), Failure> {
    if job.held_up(hold, 0)?.is_none() {
        return job.unobserved(app, hold);
    }

    ctx.step(2);
    if job.held_up(hold, 1)?.is_none() {
        return job.unobserved(app, hold);
    }

    ctx.step(3);
    job.own(hold.let_go(0, 0))?;
    job.open(LAST_FILE);
    job.wait_for_job(app)?;
    job.expect_output(app)?;

    ctx.step(4);
    job.own(hold.let_go(1, 0))?;
    job.wait_for_workers(SOON.time())?;
    job.expect_output(app)
}

impl TestJob<'_> {
    /// Waits until a worker is held up at the beginning of a plan; its process. None when what it
    /// writes cannot be held up.
    fn held_up(&mut self, hold: &Hold, plan: usize) -> Result<Option<u32>, Failure> {
        let what = format!("a worker to write the results for {}", hold.after);
        self.wait_for(&what, JOB.time(), |job| {
            let held = hold.held(plan, 0);
            let is_missed = held.is_none() && (job.is_job_over()? || job.has_missed());
            Ok((held.is_some() || is_missed).then_some(held))
        })
    }

    /// Whether a worker has done the map and gone on.
    fn has_missed(&self) -> bool {
        let entries = self.journal();
        let done = entries.iter().filter(|entry| is_end(entry));
        done.map(|entry| entry.pid).any(|process| goes_on(&entries, process))
    }

    /// Ends a job of which the test learns nothing.
    fn unobserved(&mut self, app: &App, hold: &Hold) -> Result<(), Failure> {
        for (plan, stops) in hold.plans.iter().enumerate() {
            (0..stops.len()).try_for_each(|stop| self.own(hold.let_go(plan, stop)))?;
        }
        self.open(LAST_FILE);
        let why = "workers write their files in a way that the test cannot hold up";
        self.ctx.record_check(PropertyCheck {
            property: PROPERTY,
            checks: 0,
            not_observed: Some(why.to_owned()),
            avoidable: false,
        });
        self.finish(app)
    }

    /// Expects another worker than `first` to do the map, and waits until it has reported that.
    fn expect_map_by_another(&mut self, first: u32) -> Result<(), Failure> {
        let what = format!("the map of {HELD_FILE} to be done by another worker");
        let other = self.wait_for(&what, JOB.time(), |job| {
            let entries = job.journal();
            let other = entries.iter().find(|entry| is_end(entry) && entry.pid != first);
            Ok(other.map(|entry| entry.pid))
        })?;
        // The other map is due again and again, so there is something to do for it.
        self.wait_a_while(|job| goes_on(&job.journal(), other))
    }

    /// Waits until `look` says yes, or for [`TIMEOUT`]: nobody must do this.
    fn wait_a_while(&mut self, look: impl Fn(&Self) -> bool) -> Result<(), Failure> {
        let began = Instant::now();
        self.wait_for("a moment to pass", JOB.time(), |job| {
            Ok((look(job) || began.elapsed() > TIMEOUT).then_some(()))
        })
    }
}

/// Whether it is the end of the map after which workers are held up.
fn is_end(entry: &Entry) -> bool {
    entry.phase == Phase::Map && entry.what == EventKind::End && entry.name == HELD_FILE
}

/// Whether this process has begun another map after that one.
fn goes_on(entries: &[Entry], process: u32) -> bool {
    let mut own = entries.iter().filter(|entry| entry.pid == process);
    own.any(is_end) && own.any(|entry| entry.phase == Phase::Map && entry.what == EventKind::Begin)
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
    fn a_worker_goes_on_when_it_begins_another_map() {
        let entry =
            |what, pid, name: &str| Entry { phase: Phase::Map, what, pid, name: name.into() };
        let mut entries = vec![
            entry(EventKind::Begin, 1, HELD_FILE),
            entry(EventKind::Begin, 2, LAST_FILE),
            entry(EventKind::End, 1, HELD_FILE),
        ];
        assert!(!goes_on(&entries, 1) && !goes_on(&entries, 2));
        entries.push(entry(EventKind::Begin, 2, HELD_FILE));
        assert!(!goes_on(&entries, 1));
        entries.push(entry(EventKind::Begin, 1, LAST_FILE));
        assert!(goes_on(&entries, 1) && !goes_on(&entries, 2));
    }

    #[test]
    fn the_held_key_is_a_word_of_the_texts_and_not_alone_in_its_task() {
        let task = |word| bucket(word, REDUCES);
        let same = texts::WORDS.split_whitespace().filter(|word| task(word) == task(HELD_KEY));
        assert!(same.clone().any(|word| word == HELD_KEY) && same.count() > 1);
    }
    #[test]
    fn no_two_orders_of_the_held_output_are_alike() {
        let mut lines = BTreeSet::new();
        let mut emit = |key: &str, _: &str| {
            if bucket(key, REDUCES) == bucket(HELD_KEY, REDUCES) {
                lines.insert(key.to_owned());
            }
        };
        WordCount.map("words.txt", &many_words(), &mut emit).expect("any text will do");
        assert!(lines.len() > 20, "{lines:?}");
    }
}
