//! Waits for the process of a run, reads its pipes, and enforces its limits.
//!
//! A run ends when its process exits, not when its pipes close. A grandchild may keep the pipes
//! open forever, and the process may close them early. A run in a [worker](crate::worker) also ends
//! when the worker is ready for another run.

use std::io;
use std::os::fd::AsFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::{Duration, Instant};

use protocol::Schedule;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Signal, kill_process_group};

use crate::delays::Delays;
use crate::output::OutputReader;
use crate::process::Process;
use crate::schedule_file::ScheduleFile;
use crate::usage::{Excess, UsageMeter};
use crate::{Allowance, CancelToken, Log, stall};

/// Interval at which to check whether a process has exited, if the kernel does not support `pidfd`.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(2);

/// The reason why the runner stopped waiting for the process of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopReason {
    /// The process exited.
    Exited,
    /// The process is a worker that has finished the run, and waits for another request.
    Ready,
    /// The process exceeded its wall-clock time limit.
    TimedOut,
    /// The run exceeded its memory or disk limit.
    LimitExceeded(Excess),
    /// The run was cancelled.
    Cancelled,
}

/// The exit status and the output of a run's process.
#[derive(Debug)]
pub(crate) struct ProcessOutput {
    /// The reason why the runner stopped waiting for the process.
    pub(crate) stop_reason: StopReason,
    /// Exit status of the process, whether it exited by itself or was killed. It is 0 for a worker
    /// that is ready for another run.
    pub(crate) status: ExitStatus,
    /// The standard output of the process, truncated slightly above
    /// [`protocol::MAX_RECORD_BYTES`].
    pub(crate) output: Vec<u8>,
    /// The sanitized standard error output of the process.
    pub(crate) log: Log,
    /// Whether a process of the run, or this process, was found to be suspended during the run.
    pub(crate) was_suspended: bool,
    /// CPU time of the run's processes, as measured from outside. This is zero for a run that wrote
    /// its record before the first check, because measuring would slow down such short runs.
    pub(crate) cpu_time: Duration,
    /// The time that the run lost to the machine's load.
    pub(crate) lost_time: Duration,
    /// The run's wall time, without the time in which it was suspended or waited for a CPU.
    pub(crate) net_wall: Duration,
}

/// Waits for `child` to exit and collects its output. Kills the child's process group early if the
/// run times out, exceeds a limit that `meter` checks, or is cancelled. The time in which the run
/// was suspended or waiting for a CPU is added to `cancel`.
pub(crate) fn watch(
    child: &Process,
    allowance: &Allowance,
    meter: &UsageMeter<'_>,
    schedule_file: Option<&ScheduleFile>,
    cancel: &CancelToken,
) -> io::Result<ProcessOutput> {
    let delays = Delays::start(meter, schedule_file, cancel);
    let mut watcher = Watcher {
        child,
        allowance,
        meter,
        schedule_file,
        cancel,
        output: OutputReader::new(child, allowance),
        last_check: delays.start,
        delays,
        cpu_time: Duration::ZERO,
    };
    let stop_reason = watcher.wait_for_stop();
    watcher.end_run(stop_reason)
}

/// The state of [`watch`] for one run.
struct Watcher<'a> {
    child: &'a Process,
    allowance: &'a Allowance,
    meter: &'a UsageMeter<'a>,
    schedule_file: Option<&'a ScheduleFile>,
    cancel: &'a CancelToken,
    output: OutputReader<'a>,
    delays: Delays<'a>,
    /// When the run's resource usage was last checked.
    last_check: Instant,
    /// The highest CPU time measured so far. A later measurement can be lower, because a
    /// measurement omits each exited process that its parent has not waited for.
    cpu_time: Duration,
}

impl Watcher<'_> {
    /// Reads the run's output until the process exits or must be killed.
    fn wait_for_stop(&mut self) -> StopReason {
        loop {
            if self.child.has_exited() {
                return StopReason::Exited;
            }
            if self.cancel.is_cancelled() {
                return StopReason::Cancelled;
            }
            if self.delays.time_left(self.allowance.wall).is_none() {
                // Before timing out, measure how long the run waited for a CPU, because a busy
                // machine may have delayed it.
                self.delays.measure_load();
            }
            let Some(time_left) = self.delays.time_left(self.allowance.wall) else {
                return StopReason::TimedOut;
            };
            if self.last_check.elapsed() >= self.meter.poll_interval() {
                if let Some(excess) = self.meter.exceeded_limit() {
                    return StopReason::LimitExceeded(excess);
                }
                self.measure_times();
            }
            self.wait_for_event(time_left.min(self.meter.poll_interval()));
            self.output.read_chunk();
            if self.child.is_worker && self.output.take_ready_mark() {
                return StopReason::Ready;
            }
        }
    }

    /// Measures the run's CPU time and delays. If the test starts processes, also writes the CPU
    /// statistics of the run's threads to the schedule file.
    fn measure_times(&mut self) {
        self.cpu_time = self.cpu_time.max(self.meter.cpu_time());
        if let Some(file) = self.schedule_file.filter(|_| self.allowance.processes) {
            let at_ns = self.delays.start.elapsed().as_nanos() as u64;
            file.write(&Schedule { at_ns, threads: self.meter.threads() });
        }
        self.delays.update(stall::elapsed(self.last_check));
        self.last_check = stall::now();
    }

    /// Blocks until the process exits, a pipe becomes readable, the run is cancelled, or `max_wait`
    /// has passed. May also return early.
    fn wait_for_event(&self, max_wait: Duration) {
        let pidfd = self.child.pidfd.as_ref().map(AsFd::as_fd);
        let fds = self.output.open_pipes().chain(pidfd).chain([self.cancel.cancellation_fd()]);
        let mut fds: Vec<_> = fds.map(|fd| PollFd::from_borrowed_fd(fd, PollFlags::IN)).collect();
        let timeout = if pidfd.is_some() { max_wait } else { max_wait.min(EXIT_POLL_INTERVAL) };
        let timeout = Timespec::try_from(timeout).ok();
        // Ignore errors such as an interrupted `poll`, because the caller checks all conditions
        // again.
        let _ = poll(&mut fds, timeout.as_ref());
    }

    /// Takes the last measurements, kills the run's processes, and reads the remaining output.
    fn end_run(mut self, stop_reason: StopReason) -> io::Result<ProcessOutput> {
        let was_suspended = self.delays.was_suspended();
        if !self.cpu_time.is_zero() || !self.output.has_stdout() {
            self.cpu_time = self.cpu_time.max(self.meter.cpu_time());
        }
        // Kill the process group before reaping the child. After reaping, the kernel could reuse
        // the child's ID, which is also the group's ID.
        let must_exit = stop_reason != StopReason::Ready;
        if must_exit {
            let _ = kill_process_group(self.child.pid(), Signal::KILL);
        }
        self.delays.estimate_if_unmeasured(stall::elapsed(self.last_check));
        let lost_time = self.delays.load.total();
        let net_wall = self.delays.net_wall();
        drop(self.delays);
        let status = if must_exit { self.child.wait()? } else { ExitStatus::default() };
        let was_killed = status.signal() == Some(Signal::KILL.as_raw());
        let is_shutdown = stop_reason == StopReason::Exited
            && (was_killed && self.cancel.is_cancelled() || self.cancel.is_cause_of_exit(status));
        let (output, log) = self.output.finish();
        Ok(ProcessOutput {
            stop_reason: if is_shutdown { StopReason::Cancelled } else { stop_reason },
            status,
            output,
            log,
            was_suspended,
            cpu_time: self.cpu_time,
            lost_time,
            net_wall,
        })
    }
}
