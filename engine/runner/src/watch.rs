//! Waits for the process of a run, reads its pipes, and enforces its limits.
//!
//! A run ends when its process exits, not when its pipes close. A grandchild may keep the pipes
//! open forever, and the process may close them early.

use std::io::{self, PipeReader};
use std::os::fd::{AsFd, OwnedFd};
use std::process::ExitStatus;
use std::time::Duration;

use protocol::{MAX_RECORD_BYTES, harmless};
use rustix::buffer::spare_capacity;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process_group, waitid};

use crate::delays::Delays;
use crate::live_log::LiveLog;
use crate::process::Process;
use crate::stall;
use crate::usage::{Excess, UsageMeter};
use crate::{Allowance, CancelToken, Log};

/// Interval at which to check whether a process has exited, if the kernel does not support `pidfd`.
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(2);

/// Maximum number of chunks to read from a pipe after the process has exited. This is more than a
/// pipe's buffer can contain.
const MAX_FINAL_CHUNKS: usize = 64;

/// The reason why the runner stopped waiting for the process of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StopReason {
    /// The process exited.
    Exited,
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
    /// Exit status of the process, whether it exited by itself or was killed.
    pub(crate) status: ExitStatus,
    /// The standard output of the process, truncated slightly above [`MAX_RECORD_BYTES`].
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

/// Limits the CPU time of `child` and disables its core dumps. The limits are set from outside with
/// `prlimit`, so the child cannot skip them.
pub(crate) fn apply_limits(child: &Process, allowance: &Allowance) {
    use rustix::process::{Resource, Rlimit, prlimit};

    let set_limit = |resource, soft, hard| {
        let limit = Rlimit { current: Some(soft), maximum: Some(hard) };
        // Ignore errors, because the process may already have exited.
        let _ = prlimit(Some(child.pid()), resource, limit);
    };
    set_limit(Resource::Core, 0, 0);
    if let Some(cpu) = allowance.cpu {
        // The soft limit sends SIGXCPU, which shows why the process died. The hard limit kills a
        // process that survives SIGXCPU.
        let cpu_s = cpu.as_secs().max(1);
        set_limit(Resource::Cpu, cpu_s, cpu_s + 2);
    }
}

/// Waits for `child` to exit and collects its output. Kills the child's process group early if the
/// run times out, exceeds a limit that `meter` checks, or is cancelled. Calls `add_lost_time` with
/// the time in which the run was suspended or waiting for a CPU.
pub(crate) fn watch(
    mut child: Process,
    allowance: &Allowance,
    meter: &UsageMeter<'_>,
    cancel: &CancelToken,
    add_lost_time: &dyn Fn(Duration),
) -> io::Result<ProcessOutput> {
    let pid = child.pid();
    let pidfd = open_pidfd(pid);
    let mut log = Log::new(allowance.log_bytes);
    let mut output = Vec::new();
    let mut stdout = OutputPipe::new(child.stdout.take());
    let mut stderr = OutputPipe::new(child.stderr.take());
    let mut delays = Delays::start(meter, add_lost_time);
    let start = delays.start;
    let mut last_check = delays.start;
    // The highest CPU time measured so far. A later measurement can be lower, because an exited
    // process is no longer counted if its parent does not wait for it.
    let mut cpu_time = Duration::ZERO;
    let mut keep_output = |chunk: &[u8]| {
        if output.len() <= MAX_RECORD_BYTES {
            output.extend_from_slice(chunk);
        }
    };
    let mut live = allowance.live_log.then(|| LiveLog::new(io::stderr()));
    let mut keep_text = |text: String| {
        log.push(text.as_bytes());
        if let Some(live) = &mut live {
            live.show(&text);
        }
    };
    let mut sanitizer = harmless::Stream::default();
    let mut keep_log = |chunk: &[u8]| keep_text(sanitizer.take(chunk));

    let stop_reason = loop {
        if has_exited(pid) {
            break StopReason::Exited;
        }
        if cancel.is_cancelled() {
            break StopReason::Cancelled;
        }
        if delays.time_left(allowance.wall).is_none() {
            // Before timing out, measure how long the run waited for a CPU, because a busy machine
            // may have delayed it.
            delays.measure_load();
        }
        let Some(time_left) = delays.time_left(allowance.wall) else {
            break StopReason::TimedOut;
        };
        if last_check.elapsed() >= meter.poll_interval() {
            if let Some(excess) = meter.exceeded_limit() {
                break StopReason::LimitExceeded(excess);
            }
            cpu_time = cpu_time.max(meter.cpu_time());
            meter.publish_schedule(start.elapsed());
            delays.update(stall::elapsed(last_check));
            last_check = stall::now();
        }
        wait_for_event(
            time_left.min(meter.poll_interval()),
            pidfd.as_ref(),
            &stdout,
            &stderr,
            cancel,
        );
        stdout.read(1, &mut keep_output);
        stderr.read(1, &mut keep_log);
    };
    let was_suspended = delays.was_suspended();
    if !cpu_time.is_zero() || !stdout.has_delivered {
        cpu_time = cpu_time.max(meter.cpu_time());
    }
    // Kill the process group before reaping the child. After reaping, the kernel could reuse the
    // child's ID, which is also the group's ID.
    let _ = kill_process_group(pid, Signal::KILL);
    let status = child.wait()?;
    if !delays.load.has_measured() {
        // The run ended before the first measurement, so assume that it was busy the whole time
        // and estimate its CPU waiting time.
        add_lost_time(stall::elapsed(last_check).mul_f64(stall::cpu_contention()));
    }
    let is_shutdown = stop_reason == StopReason::Exited && cancel.explains(status);
    let stop_reason = if is_shutdown { StopReason::Cancelled } else { stop_reason };
    stdout.read(MAX_FINAL_CHUNKS, &mut keep_output);
    stderr.read(MAX_FINAL_CHUNKS, &mut keep_log);
    keep_text(sanitizer.end());
    let lost_time = delays.load.total();
    let net_wall = delays.net_wall();
    Ok(ProcessOutput {
        stop_reason,
        status,
        output,
        log,
        was_suspended,
        cpu_time,
        lost_time,
        net_wall,
    })
}

/// Returns a file descriptor that becomes readable when the process exits, or `None` if the kernel
/// does not support `pidfd`.
fn open_pidfd(pid: Pid) -> Option<OwnedFd> {
    rustix::process::pidfd_open(pid, rustix::process::PidfdFlags::empty()).ok()
}

/// Returns whether the process has exited, without reaping it.
fn has_exited(pid: Pid) -> bool {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    matches!(waitid(WaitId::Pid(pid), options), Ok(Some(_)))
}

/// Blocks until the process exits, a pipe becomes readable, the run is cancelled, or `max_wait` has
/// passed. May also return early.
fn wait_for_event(
    max_wait: Duration,
    pidfd: Option<&OwnedFd>,
    stdout: &OutputPipe,
    stderr: &OutputPipe,
    cancel: &CancelToken,
) {
    let cancelled = cancel.cancellation_fd();
    let mut fds = vec![PollFd::from_borrowed_fd(cancelled, PollFlags::IN)];
    let others = [pidfd.map(AsFd::as_fd), stdout.fd(), stderr.fd()];
    for fd in others.into_iter().flatten() {
        fds.push(PollFd::from_borrowed_fd(fd, PollFlags::IN));
    }
    let timeout = if pidfd.is_some() { max_wait } else { max_wait.min(EXIT_POLL_INTERVAL) };
    let timeout = Timespec::try_from(timeout).ok();
    // Ignore errors such as an interrupted `poll`, because the caller checks all conditions again.
    let _ = poll(&mut fds, timeout.as_ref());
}

/// The non-blocking read end of a pipe from the run's process.
struct OutputPipe {
    reader: Option<PipeReader>,
    buffer: Vec<u8>,
    /// Whether any data has been read from the pipe.
    has_delivered: bool,
}

impl OutputPipe {
    const CHUNK_BYTES: usize = 64 << 10;

    fn new(pipe: Option<PipeReader>) -> Self {
        let reader = pipe.filter(|pipe| {
            fcntl_getfl(pipe).and_then(|flags| fcntl_setfl(pipe, flags | OFlags::NONBLOCK)).is_ok()
        });
        Self { reader, buffer: Vec::with_capacity(Self::CHUNK_BYTES), has_delivered: false }
    }

    fn fd(&self) -> Option<std::os::fd::BorrowedFd<'_>> {
        self.reader.as_ref().map(AsFd::as_fd)
    }

    /// Reads up to `max_chunks` chunks of available data, and passes each chunk to `on_chunk`.
    fn read(&mut self, max_chunks: usize, on_chunk: &mut impl FnMut(&[u8])) {
        for _ in 0..max_chunks {
            let Some(pipe) = &self.reader else { return };
            self.buffer.clear();
            match rustix::io::read(pipe, spare_capacity(&mut self.buffer)) {
                Ok(1..) => {
                    self.has_delivered = true;
                    on_chunk(&self.buffer);
                }
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return,
                Ok(0) | Err(_) => self.reader = None,
            }
        }
    }
}
