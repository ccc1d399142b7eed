//! Tests that processes wait correctly for an unfinished task. No process may start a reduce too
//! early, exit too early or busy-wait.

use std::path::Path;

use labkit::suite::test;
use labkit::{Failure, Limit, Test};
use labrt::load::Stopwatch;
use labrt::thread::sleep;
use labrt::time::Duration;
use protocol::{Schedule, Warning};

use super::app::App;
use super::comparison::Comparison;
use super::job::{JOB_TIMEOUT, LONG_REISSUE_AFTER, TestJob};
use super::probe::{JournalEntry, Phase, has_ended, started_calls};
use super::texts::{add_numbered_texts, add_texts};

/// How long the test blocks one call while all other workers are idle.
const BLOCK_DURATION: Duration = Duration::from_secs(3);
/// Limit on the CPU demand of idle processes. The demand is the fraction of the time during which
/// at least one of the processes would run if the machine had no other load.
pub(super) const MAX_IDLE_CPU_SHARE: Limit = Limit::new(
    "idle-share",
    0.2,
    "maximum fraction of one CPU core that idle processes may try to use",
);
/// Minimum CPU usage that counts as evidence of busy-waiting, as a fraction of one core. Processes
/// that together use less pass the check regardless of `MAX_IDLE_CPU_SHARE`, unless their threads
/// were waiting for a CPU all the time.
const MIN_SPIN_CPU_USAGE: f64 = 0.03;
/// A threshold for the average number of threads that are running or waiting for a CPU. The test
/// has two idle workers, so an average this high means that the workers hardly ever sleep.
const MIN_SPINNING_THREADS: f64 = 1.5;
/// A process counts as busy if it causes more than this fraction of the job's CPU usage.
const MIN_SPINNER_SHARE: f64 = 0.1;
/// Number of measurements that must all show too much CPU usage before the test fails.
const MAX_CPU_MEASUREMENTS: u32 = 2;
/// Interval between checks for a new sample of the processes' CPU times.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) const PHASES: Test = test(
    "phases",
    "TestPhasesMapReduce",
    "While a map task is still running, no reduce task starts, and idle workers do not exit or \
     busy-wait",
    &[
        "1. Start a coordinator and three workers, and block one map call",
        "2. Wait until all map calls except the blocked call have returned",
        "3. Check for 3 s that no reduce call starts, no process exits, and the processes use \
         little CPU time",
        "4. Unblock the map call, and wait for the job to finish",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        job.reissue_after = LONG_REISSUE_AFTER;
        add_numbered_texts(&mut job, 4)?;
        add_texts(&mut job, &["held.txt"])?;
        let mut plan = job.probe_plan();
        plan.map_actions.push(job.gate_action("held.txt", false));
        let app = App::Probe(plan);
        job.start_job(3, &app)?;

        ctx.step(2);
        job.wait_for(
            "expected the workers to start the map task for `held.txt` and to finish all other map \
             tasks",
            JOB_TIMEOUT.time(),
            |job| {
                let entries = job.journal();
                let other_files = (1..=4).map(|number| format!("text-{number}.txt"));
                let blocked_map_began =
                    started_calls(&entries, Phase::Map).any(|entry| entry.name == "held.txt");
                let other_maps_ended =
                    other_files.into_iter().all(|name| has_ended(&entries, Phase::Map, &name));
                Ok((blocked_map_began && other_maps_ended).then_some(()))
            },
        )?;

        ctx.step(3);
        job.expect_idle(|job| {
            job.expect_no_reduce("held.txt")?;
            job.expect_all_running("while a map task was still running")
        })?;

        ctx.step(4);
        job.open_gate("held.txt");
        job.finish(&app)
    },
);

pub(super) const EARLY_EXIT: Test = test(
    "early-exit",
    "TestEarlyExitMapReduce",
    "The coordinator and the workers do not exit before the output is complete",
    &[
        "1. Start a coordinator and three workers, and block the reduce call for one key",
        "2. Wait until the blocked reduce call has started",
        "3. Check for 3 s that no process exits",
        "4. Unblock the reduce call, and wait for the first process to exit",
        "5. Check that the output was complete when the first process exited",
    ],
    |ctx| {
        ctx.step(1);
        let mut job = TestJob::new(ctx)?;
        add_numbered_texts(&mut job, 8)?;
        job.add_input("sherlock.txt", "sherlock tom sherlock\n")?;
        let mut plan = job.probe_plan();
        plan.reduce_actions.push(job.gate_action("sherlock", false));
        let app = App::Probe(plan);
        job.start_job(3, &app)?;

        ctx.step(2);
        job.wait_for(
            "expected a worker to call `reduce` for the key `sherlock`",
            JOB_TIMEOUT.time(),
            |job| {
                let entries = job.journal();
                let is_blocked_key = |entry: &JournalEntry| entry.name == "sherlock";
                Ok(started_calls(&entries, Phase::Reduce).any(is_blocked_key).then_some(()))
            },
        )?;

        ctx.step(3);
        job.watch_for(BLOCK_DURATION, |job| {
            job.expect_all_running("while a reduce task was still running")
        })?;

        ctx.step(4);
        job.open_gate("sherlock");
        let output_at_first_exit = job.wait_for(
            "expected the coordinator or a worker to exit",
            JOB_TIMEOUT.time(),
            |job| {
                if job.processes().all(|process| process.poll_exit().is_none()) {
                    return Ok(None);
                }
                job.read_output().map(Some)
            },
        )?;

        ctx.step(5);
        job.finish(&app)?;
        let expected = job.expected_output(&app)?;
        if output_at_first_exit.matches(&expected) {
            return Ok(());
        }
        let mut failure = job.failure(
            "the coordinator or a worker exited before the job's output was complete. Check that a \
             worker reports a reduce task only after its output file is complete, and that no \
             process exits before all reduce tasks are reported",
        );
        failure.details.splice(..0, Comparison::new(&output_at_first_exit, &expected).describe());
        Err(failure)
    },
);

/// Returns the average number of threads that were running or waiting for a CPU between two
/// samples. A thread is counted only if `is_selected` returns `true` for its process ID.
fn runnable_threads(before: &Schedule, after: &Schedule, is_selected: impl Fn(u32) -> bool) -> f64 {
    let runnable_ns = |sample: &Schedule| -> u64 {
        let threads = sample.threads.iter().filter(|thread| is_selected(thread.process));
        threads.map(|thread| thread.worked_ns + thread.waited_ns).sum()
    };
    let interval_ns = after.at_ns.saturating_sub(before.at_ns).max(1);
    runnable_ns(after).saturating_sub(runnable_ns(before)) as f64 / interval_ns as f64
}

impl TestJob<'_> {
    /// Fails if the coordinator or any worker has exited. `when` describes the situation for the
    /// failure message.
    fn expect_all_running(&mut self, when: &str) -> Result<(), Failure> {
        let exited = self.processes().find_map(|process| {
            Some((process.poll_exit()?.status.success(), process.name.clone()))
        });
        let Some((has_succeeded, name)) = exited else { return Ok(()) };
        // A worker is right to exit if the coordinator has told it that the job is done.
        let advice = if has_succeeded && !self.coordinator_succeeds_soon() {
            self.blame_lost_calls();
            ". A worker that gets no task must wait and ask again, and the coordinator must not \
             tell a worker to exit before the job is done"
        } else {
            ""
        };
        Err(self.failure(format!("{name} exited {when}{advice}")))
    }

    /// Fails if the processes use too much CPU time while they should be idle. Calls
    /// `check_invariant` repeatedly during the measurement. A high measurement is repeated, because
    /// a worker may still be starting up.
    fn expect_idle(
        &mut self,
        mut check_invariant: impl FnMut(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        for attempt in 1.. {
            // Skip the existing CPU sample, because it may have been taken before one of the
            // processes started.
            let Some(old_sample) = self.wait_for_cpu_sample(0, &mut check_invariant)? else {
                break;
            };
            let Some(before) =
                self.wait_for_cpu_sample(old_sample.at_ns + 1, &mut check_invariant)?
            else {
                break;
            };
            let end_ns = before.at_ns + BLOCK_DURATION.as_nanos() as u64;
            let Some(after) = self.wait_for_cpu_sample(end_ns, &mut check_invariant)? else {
                break;
            };
            if after.is_blank() {
                break;
            }
            let processes = self.processes().map(|process| (process.id(), process.name.clone()));
            let processes: Vec<(u32, String)> = processes.collect();
            let is_in_job = |id| processes.iter().any(|process| process.0 == id);
            let total_usage = after.used(&before, is_in_job);
            let runnable = runnable_threads(&before, &after, is_in_job);
            let is_measurable = total_usage.worked >= MIN_SPIN_CPU_USAGE;
            // Low CPU usage proves nothing if some thread was always waiting for a CPU.
            let has_slept = !is_measurable && runnable < 1.0;
            let max_share = MAX_IDLE_CPU_SHARE.value();
            let is_idle = has_slept || total_usage.wanted < max_share;
            if is_idle || attempt == MAX_CPU_MEASUREMENTS {
                let share = if has_slept { total_usage.worked } else { total_usage.wanted };
                self.ctx.record_measurement("CPU cores while idle", share, max_share);
            }
            if is_idle {
                return Ok(());
            }
            if attempt == MAX_CPU_MEASUREMENTS {
                // On a busy machine, even a worker that sleeps between polls often waits for a CPU.
                // Busy-waiting is certain only if the processes really used too much CPU time, or
                // if their threads hardly ever slept.
                let is_certain = total_usage.worked >= max_share
                    || (is_measurable && runnable >= MIN_SPINNING_THREADS);
                self.ctx.set_depends_on_timing(!is_certain);
                let cpu_usage =
                    |(pid, name): (u32, String)| (name, after.used(&before, |id| id == pid).worked);
                let usages: Vec<_> = processes.into_iter().map(cpu_usage).collect();
                return Err(self.spin_failure(total_usage.wanted, &usages));
            }
        }
        self.ctx.warn(Warning::about_environment(
            "CPU time",
            "the test could not check for busy-waiting (not observed), because this system does \
             not report the CPU time of processes",
        ));
        Ok(())
    }

    /// Returns the failure for processes that busy-wait. `wanted` is the fraction of the time in
    /// which they tried to use a CPU. `usages` contains the name and the CPU usage (in cores) of
    /// each process, starting with the coordinator.
    fn spin_failure(&mut self, wanted: f64, usages: &[(String, f64)]) -> Failure {
        let total: f64 = usages.iter().map(|(_, usage)| usage).sum();
        let is_busy = |usage: f64| usage > total * MIN_SPINNER_SHARE;
        // A worker that spins also keeps the coordinator busy with its requests.
        let advice = if usages.iter().skip(1).any(|(_, usage)| is_busy(*usage)) {
            "An idle worker spins. Let it sleep or block before it asks for a task again"
        } else {
            "The coordinator spins. Let its threads sleep or block while they wait"
        };
        let mut failure = self.failure(format!(
            "the processes had no work for {} s, but tried to use the CPU for {:.0} % of that \
             time. {advice}, instead of busy-waiting",
            BLOCK_DURATION.as_secs(),
            100.0 * wanted,
        ));
        failure.details.clear();
        for (name, usage) in usages.iter().filter(|(_, usage)| is_busy(*usage)) {
            let action = format!("used {:.0} % of a CPU core without any work", 100.0 * usage);
            failure.details.push(format!("{name} {action}"));
            self.activity.record_action(name, action);
        }
        failure
    }

    /// Waits for a sample of the processes' CPU times that was taken at `at_ns` or later, and calls
    /// `check_invariant` while waiting. Returns `None` if CPU times are not monitored or no such
    /// sample arrives in time.
    fn wait_for_cpu_sample(
        &mut self,
        at_ns: u64,
        check_invariant: &mut impl FnMut(&mut Self) -> Result<(), Failure>,
    ) -> Result<Option<Schedule>, Failure> {
        let Some(file) = self.ctx.schedule().map(Path::to_owned) else { return Ok(None) };
        let mut sample = None;
        let start = Stopwatch::start();
        while sample.is_none() && !start.has_exceeded(3 * BLOCK_DURATION) {
            check_invariant(self)?;
            self.expect_no_process_failure()?;
            sleep(POLL_INTERVAL);
            sample = Schedule::read(&file).filter(|sample| sample.at_ns >= at_ns);
        }
        Ok(sample)
    }

    /// Fails if any reduce call has started. No reduce may start yet, because the map call for
    /// `blocked_file` is still running.
    pub(super) fn expect_no_reduce(&mut self, blocked_file: &str) -> Result<(), Failure> {
        let entries = self.journal();
        if started_calls(&entries, Phase::Reduce).next().is_none() {
            return Ok(());
        }
        Err(self.failure(format!(
            "a worker called `reduce` while the map task for `{blocked_file}` was still running"
        )))
    }
}
