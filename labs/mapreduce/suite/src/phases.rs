//! Processes that wait until others are ready: nobody goes on too early, nobody leaves, nobody
//! spins.

use std::path::Path;

use labkit::suite::test;
use labkit::{Failure, Limit, Test};
use labrt::time::{Duration, Instant};
use protocol::Schedule;

use super::app::App;
use super::job::{JOB, LATE_REISSUE, TestJob};
use super::probe::{Entry, Phase, begun, has_ended};
use super::texts::{add_texts, texts};

/// How long a call is held up while everybody else has nothing to do.
const HELD_UP: Duration = Duration::from_secs(3);
/// The part of that time in which at least one of them may want a processor core.
pub(super) const MUCH: Limit = Limit::new("idle-share", 0.2, "part of a core that idlers may want");
/// Who uses less than this part of a core does not spin, however long it waits for its turns.
const SOME_WORK: f64 = 0.03;
/// How often that is measured before it counts as too much.
const CHANCES: u32 = 2;
/// How often to look whether there is a new measurement.
const LOOK: Duration = Duration::from_millis(50);

pub(super) const PHASES: Test = test(
    "phases",
    "TestPhasesMapReduce",
    "While one map is still running, no reduce starts, and idle workers neither end nor spin",
    &[
        "1. Start a coordinator and three workers; one map is held up",
        "2. Wait until the other maps have ended",
        "3. For 3 s, expect no reduce, no process to end, and little processor time to be used",
        "4. Let the map go on, and wait for the end of the job",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        job.reissue_after = LATE_REISSUE;
        texts(&mut job, 4)?;
        add_texts(&mut job, &["held.txt"])?;
        let mut plan = job.plan();
        plan.in_map.push(job.gate("held.txt", false));
        let app = App::Probe(plan);
        job.start_job(3, &app)?;

        ctx.step(2);
        job.wait_for("all maps but one to end, and that one to begin", JOB.time(), |job| {
            let entries = job.journal();
            let others = (1..=4).map(|number| format!("text-{number}.txt"));
            let held = begun(&entries, Phase::Map).any(|entry| entry.name == "held.txt");
            let ended = others.into_iter().all(|name| has_ended(&entries, Phase::Map, &name));
            Ok((held && ended).then_some(()))
        })?;

        ctx.step(3);
        job.expect_idle(|job| {
            job.expect_no_reduce("held.txt")?;
            job.expect_all_there("while a map was still running")
        })?;

        ctx.step(4);
        job.open("held.txt");
        job.finish(&app)
    },
);

pub(super) const EARLY_EXIT: Test = test(
    "early-exit",
    "TestEarlyExitMapReduce",
    "No worker and no coordinator ends before the output is complete",
    &[
        "1. Start a coordinator and three workers; one reduce is held up",
        "2. Wait until the reduce has begun",
        "3. Expect no process to end for 3 s",
        "4. Let the reduce go on, and wait for the first process to end",
        "5. Expect the output to have been complete at that moment",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        texts(&mut job, 8)?;
        job.input("sherlock.txt", "sherlock tom sherlock\n")?;
        let mut plan = job.plan();
        plan.in_reduce.push(job.gate("sherlock", false));
        let app = App::Probe(plan);
        job.start_job(3, &app)?;

        ctx.step(2);
        job.wait_for("the reduce of `sherlock` to begin", JOB.time(), |job| {
            let entries = job.journal();
            let slow = |entry: &Entry| entry.name == "sherlock";
            Ok(begun(&entries, Phase::Reduce).any(slow).then_some(()))
        })?;

        ctx.step(3);
        job.watch_for(HELD_UP, |job| job.expect_all_there("while a reduce was still running"))?;

        ctx.step(4);
        job.open("sherlock");
        let then = job.wait_for("a process to end", JOB.time(), |job| {
            if job.processes().all(|process| process.end().is_none()) {
                return Ok(None);
            }
            job.output().map(Some)
        })?;

        ctx.step(5);
        job.finish(&app)?;
        match then.difference(&job.output()?) {
            None => Ok(()),
            Some(how) => {
                let what =
                    format!("the output was not complete when the first process ended: {how}");
                Err(job.failure(what))
            }
        }
    },
);

impl TestJob<'_> {
    /// Nobody has ended.
    fn expect_all_there(&mut self, when: &str) -> Result<(), Failure> {
        let gone = self.processes().find_map(|p| p.end().map(|_| p.name.clone()));
        match gone {
            Some(name) => Err(self.failure(format!("{name} ended {when}"))),
            None => Ok(()),
        }
    }

    /// Nobody wants much of the processor for a while in which `holds` is true all the time. A
    /// worker that is still busy with its own start gets another chance.
    fn expect_idle(
        &mut self,
        mut holds: impl FnMut(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        for chance in 1.. {
            // What is there already may be older than a process.
            let Some(old) = self.scheduled(0, &mut holds)? else { break };
            let Some(before) = self.scheduled(old.at_ns + 1, &mut holds)? else { break };
            let end_ns = before.at_ns + HELD_UP.as_nanos() as u64;
            let Some(after) = self.scheduled(end_ns, &mut holds)? else { break };
            if after.is_blank() {
                break;
            }
            let processes = self.processes().map(|process| (process.id(), process.name.clone()));
            let processes: Vec<(u32, String)> = processes.collect();
            let all = after.used(&before, |id| processes.iter().any(|process| process.0 == id));
            if all.worked < SOME_WORK || all.wanted < MUCH.value() {
                return Ok(());
            }
            if chance == CHANCES {
                let worked = |one: &(u32, String)| after.used(&before, |id| id == one.0).worked;
                let most = processes.iter().max_by(|a, b| worked(a).total_cmp(&worked(b)));
                return Err(self.failure(format!(
                    "the processes had nothing to do for {} s, but wanted the processor for \
                     {:.0} % of that time, most of all {}: they spin instead of sleeping",
                    HELD_UP.as_secs(),
                    100.0 * all.wanted,
                    most.map_or_else(String::new, |(_, name)| name.clone()),
                )));
            }
        }
        self.ctx.warn(
            "whether idle processes spin was not observed: this system does not report their \
             processor time",
        );
        Ok(())
    }

    /// Waits, while `holds` is true, for what the processes have had of the processor at `at_ns` or
    /// later; none where nobody looks.
    fn scheduled(
        &mut self,
        at_ns: u64,
        holds: &mut impl FnMut(&mut Self) -> Result<(), Failure>,
    ) -> Result<Option<Schedule>, Failure> {
        let Some(file) = self.ctx.schedule().map(Path::to_owned) else { return Ok(None) };
        let mut seen = None;
        let start = Instant::now();
        while seen.is_none() && start.elapsed() < 3 * HELD_UP {
            self.watch_for(LOOK, &mut *holds)?;
            seen = Schedule::read(&file).filter(|seen| seen.at_ns >= at_ns);
        }
        Ok(seen)
    }

    /// No reduce has begun, since the map of the file `held` goes on.
    pub(super) fn expect_no_reduce(&mut self, held: &str) -> Result<(), Failure> {
        let entries = self.journal();
        match begun(&entries, Phase::Reduce).next() {
            Some(entry) => {
                let key = &entry.name;
                let what =
                    format!("the reduce of `{key}` began before the map of {held} had ended");
                Err(self.failure(what))
            }
            None => Ok(()),
        }
    }
}
