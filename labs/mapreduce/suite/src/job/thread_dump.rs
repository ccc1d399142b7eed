//! Collects thread dumps from a job's processes, to show where they are blocked when an expected
//! event does not happen.

use labkit::{Failure, FailureKind};
use labrt::load::Stopwatch;
use labrt::thread::sleep;
use labrt::time::Duration;
use labrt::waits::{Thread, told};

use super::TestJob;
use crate::probe::{Phase, first_repeated_call};
use crate::process::{Process, still_running_message};

/// Maximum time to wait for the thread dumps of the processes. Resolving the source locations can
/// take several seconds. Delays caused by a busy machine do not count towards this limit.
const DUMP_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The time on a process's own clock, and the state of the process's threads at that time.
type ThreadDump = (Duration, Vec<Thread>);

/// Returns whether the run has spent over four fifths of its time waiting for a CPU. A small error
/// in measuring that wait is then enough to make a timeout expire.
fn is_starved() -> bool {
    // The latest measurement may be old, because the runner also waits for a CPU.
    labrt::load::wait_for_measurement();
    labrt::load::lost_time() * 5 > labrt::world::elapsed() * 4
}

impl TestJob<'_> {
    /// Returns a liveness failure for an expected event that did not happen. The details show where
    /// the coordinator and the workers are blocked.
    #[track_caller]
    pub(crate) fn timeout_failure(&mut self, message: impl Into<String>) -> Failure {
        self.timeout_failure_with(message, None)
    }

    /// Returns a liveness failure that shows where the job's processes are blocked. The failure
    /// also covers `extra_process`, which is not one of [`processes`](Self::processes).
    #[track_caller]
    pub(super) fn timeout_failure_with(
        &mut self,
        message: impl Into<String>,
        extra_process: Option<&mut Process>,
    ) -> Failure {
        self.ctx.set_depends_on_timing(is_starved() || self.may_have_reissued_under_load());
        let dumps = self.collect_thread_dumps(extra_process);
        self.blame_lost_calls();
        let mut failure = self.failure(message);
        // Remove the line "is still running" for each process that has a thread dump, because the
        // dump already shows that the process is running.
        let is_redundant =
            |line: &String| dumps.iter().any(|(name, _)| *line == still_running_message(name));
        failure.details.retain(|line| !is_redundant(line));
        failure.details.extend(describe_waits(dumps.into_iter().map(|(_, dump)| dump).collect()));
        Failure { kind: FailureKind::Liveness, ..failure }
    }

    /// Returns whether the machine's load may have made the coordinator reassign a task. Such a
    /// task can block the worker that the test needs for another task.
    fn may_have_reissued_under_load(&self) -> bool {
        let entries = self.journal();
        let has_repeated = |phase| first_repeated_call(&entries, phase).is_some();
        labrt::load::lost_time() >= self.reissue_after / 2
            && (has_repeated(Phase::Map) || has_repeated(Phase::Reduce))
    }

    /// Requests a thread dump from each running process, including `extra_process`. Returns the
    /// process name and the dump for each process that sent a non-empty dump in time.
    fn collect_thread_dumps(
        &mut self,
        mut extra_process: Option<&mut Process>,
    ) -> Vec<(String, ThreadDump)> {
        if self.dump_folder.ask().is_err() {
            return Vec::new();
        }
        let dump_folder = self.dump_folder.clone();
        let since_request = Stopwatch::start();
        loop {
            let processes = self.processes().chain(extra_process.as_deref_mut());
            let running_processes: Vec<(u32, String)> =
                processes.filter_map(id_and_name_if_running).collect();
            let read_dump = |(id, name): &(u32, String)| {
                let (now, threads) = dump_folder.answer(*id)?;
                Some((name.clone(), (now, label_threads(name, threads))))
            };
            let mut dumps: Vec<_> = running_processes.iter().filter_map(read_dump).collect();
            if dumps.len() == running_processes.len() || since_request.has_exceeded(DUMP_TIMEOUT) {
                dumps.retain(|(_, (_, threads))| !threads.is_empty());
                return dumps;
            }
            sleep(POLL_INTERVAL);
        }
    }
}

fn id_and_name_if_running(process: &mut Process) -> Option<(u32, String)> {
    process.poll_exit().is_none().then(|| (process.id(), process.name.clone()))
}

/// Sets the name of each thread to the process name `name`, and returns the threads.
fn label_threads(name: &str, mut threads: Vec<Thread>) -> Vec<Thread> {
    for thread in &mut threads {
        name.clone_into(&mut thread.name);
    }
    threads
}

/// Describes what the threads of several processes are waiting for. Each process has its own clock,
/// so the timestamps are first converted to a common clock.
fn describe_waits(mut processes: Vec<ThreadDump>) -> Vec<String> {
    let latest = processes.iter().map(|(now, _)| *now).max().unwrap_or_default();
    for (now, threads) in &mut processes {
        let waits = threads.iter_mut().filter_map(|thread| thread.wait.as_mut());
        for since in waits.filter_map(|wait| wait.since.as_mut()) {
            *since += latest.saturating_sub(*now);
        }
    }
    let threads: Vec<_> = processes.into_iter().map(|(_, threads)| threads).collect();
    told(&threads, latest)
}

#[cfg(test)]
mod tests {
    use labrt::waits::Wait;

    use super::*;

    #[test]
    fn thread_dump_computes_wait_times_with_the_clock_of_each_process() {
        let thread = |reason: &str, since| Thread {
            wait: Some(Wait {
                what: reason.into(),
                since: Some(Duration::from_secs(since)),
                ..Wait::default()
            }),
            at: Some("src/lib.rs:7:1".into()),
            ..Thread::default()
        };
        let coordinator =
            label_threads("coordinator", vec![thread("a lock", 1), thread("a lock", 2)]);
        let worker = label_threads("worker 1", vec![thread("data to read", 3)]);
        let lines = describe_waits(vec![
            (Duration::from_secs(9), coordinator),
            (Duration::from_secs(5), worker),
        ]);
        assert_eq!(
            lines,
            [
                "coordinator (2 threads) have waited up to 8.0 s for a lock at src/lib.rs:7:1",
                "worker 1 has waited 2.0 s for data to read at src/lib.rs:7:1",
            ]
        );
    }
}
