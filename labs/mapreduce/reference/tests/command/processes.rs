//! Helpers to observe, suspend and kill the processes that a test starts.

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::TestDir;

/// Timeout for every wait in these tests. It is long enough even for a slow machine.
const WAIT_TIMEOUT: Duration = Duration::from_mins(5);

/// Calls `poll` repeatedly until it returns `Some`, and returns that value. Panics on timeout with
/// a message that includes `description`.
pub(crate) fn wait_for<T>(description: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(value) = poll() {
            return value;
        }
        assert!(start.elapsed() < WAIT_TIMEOUT, "waited in vain for {description}");
        thread::sleep(Duration::from_millis(2));
    }
}

/// A child process that a test started. The process is killed when this value is dropped.
pub(crate) struct Process(Child);

impl Process {
    /// Spawns `mapreduce` with the whitespace-separated `args` in `dir`.
    pub(crate) fn start(dir: &TestDir, args: &str) -> Self {
        Self(dir.spawn(args))
    }

    pub(crate) fn pid(&self) -> Pid {
        Pid::from_child(&self.0)
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(self.pid(), signal).expect("it runs");
    }

    /// Suspends this process in the middle of a task, while that task is the only one in progress.
    pub(crate) fn stop_in_a_task(&self, dir: &TestDir) {
        suspend_when(|| vec![self.pid()], || attempt_folders(&dir.path("out")).len() == 1);
    }

    /// Waits until this process has `count` workers and at least one task is in progress. Then
    /// suspends the workers and returns their PIDs.
    pub(crate) fn stop_workers_in_a_task(&self, count: usize, dir: &TestDir) -> Vec<Pid> {
        let all_started = || self.workers().len() == count;
        suspend_when(
            || self.workers(),
            || all_started() && !attempt_folders(&dir.path("out")).is_empty(),
        )
    }

    /// Returns the PIDs of this process's child processes (its workers) that are still alive.
    pub(crate) fn workers(&self) -> Vec<Pid> {
        let pid = self.0.id();
        let children = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children"));
        let children = children.unwrap_or_default();
        let pids = children.split_whitespace().filter_map(|pid| Pid::from_raw(pid.parse().ok()?));
        pids.filter(|pid| is_worker(*pid)).collect()
    }

    pub(crate) fn has_exited(&mut self) -> bool {
        self.0.try_wait().expect("a process").is_some()
    }

    /// Waits for the process to exit, and returns its exit code and its stderr output.
    pub(crate) fn wait_for_exit(mut self) -> (Option<i32>, String) {
        wait_for("the end of a process", || self.has_exited().then_some(()));
        let mut stderr_text = String::new();
        let stderr = self.0.stderr.take().expect("a pipe");
        std::io::BufReader::new(stderr).read_to_string(&mut stderr_text).expect("text");
        (self.0.wait().expect("a status").code(), stderr_text)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Suspends `processes` with `SIGSTOP` at a moment when `condition` holds, and returns their PIDs.
pub(crate) fn suspend_when(
    processes: impl Fn() -> Vec<Pid>,
    condition: impl Fn() -> bool,
) -> Vec<Pid> {
    wait_for("the right moment", || {
        let stopped = condition().then(&processes)?;
        let signal_all = |signal| {
            for pid in &stopped {
                let _ = kill_process(*pid, signal);
            }
        };
        signal_all(Signal::STOP);
        wait_for("processes that stand still", || {
            stopped.iter().all(|pid| is_stopped_or_gone(*pid)).then_some(())
        });
        // Check the condition again, because it may have changed before the processes stopped.
        let still_holds = condition();
        if !still_holds {
            signal_all(Signal::CONT);
        }
        still_holds.then_some(stopped)
    })
}

/// Returns whether the process `pid` is running `mapreduce worker`. This is false until a new child
/// has called `exec`. Suspending the child before that call would also block its parent.
fn is_worker(pid: Pid) -> bool {
    let command_line = fs::read_to_string(format!("/proc/{}/cmdline", pid.as_raw_nonzero()));
    command_line.is_ok_and(|line| line.split('\0').nth(1) == Some("worker"))
}

/// Returns whether the process `pid` is suspended or has exited.
fn is_stopped_or_gone(pid: Pid) -> bool {
    process_state(pid) == Some('T') || !is_alive(pid)
}

/// Returns whether the process `pid` exists and is not a zombie.
pub(crate) fn is_alive(pid: Pid) -> bool {
    process_state(pid).is_some_and(|state| !matches!(state, 'Z' | 'X'))
}

/// Returns the one-letter state of a process from `/proc/<pid>/stat`, or `None` if the process does
/// not exist.
fn process_state(pid: Pid) -> Option<char> {
    let pid = pid.as_raw_nonzero();
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit_once(") ")?.1.chars().next()
}

/// Returns the working folders of the task attempts that are in progress in the output folder
/// `out`.
pub(crate) fn attempt_folders(out: &Path) -> Vec<PathBuf> {
    job_folders(out).iter().flat_map(|job| entries_with_prefix(job, "attempt-")).collect()
}

/// Returns the temporary folders of the jobs in the output folder `out`.
pub(crate) fn job_folders(out: &Path) -> Vec<PathBuf> {
    entries_with_prefix(out, "mr-job-")
}

/// Returns the paths in `folder` whose names start with `prefix`. The list is empty if the folder
/// does not exist.
fn entries_with_prefix(folder: &Path, prefix: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let matching =
        entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(prefix.as_bytes()));
    matching.map(|entry| entry.path()).collect()
}
