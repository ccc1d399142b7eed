//! Waits for a process and reads its pipes, whatever it does to them.
//!
//! The end of the process is what counts, not the end of its pipes: a grandchild may hold those
//! open for ever, and the process may close them early.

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

use crate::live::Live;
use crate::process::Process;
use crate::stall::{self, MOST_LOST};
use crate::usage::{Excess, Meter};
use crate::{Allowance, CancelToken, Log};

/// How often to look for the end of a process where the kernel does not tell.
const TICK: Duration = Duration::from_millis(2);

/// Most pieces that are read from a pipe once the process has ended; its buffer holds fewer.
const MAX_LAST_PIECES: usize = 64;

/// Why the watching ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    /// The process ended.
    Ended,
    /// It did not within its wall time.
    WallTime,
    /// The run used too much of something.
    Excess(Excess),
    /// The run was cancelled.
    Cancelled,
}

/// What a process has left.
#[derive(Debug)]
pub(crate) struct Finished {
    /// Why the watching ended.
    pub(crate) cause: Cause,
    /// How the process ended, of itself or because it was killed.
    pub(crate) status: ExitStatus,
    /// Bytes that it wrote to its standard output, up to a little more than [`MAX_RECORD_BYTES`].
    pub(crate) output: Vec<u8>,
    /// Text that it wrote to its standard error, made harmless.
    pub(crate) log: Log,
    /// Whether one of its processes, or ours, was seen to be stopped meanwhile.
    pub(crate) was_stopped: bool,
}

/// Limits what the kernel grants `child`: CPU time, and no core dumps. Of the process itself this
/// asks nothing, so it cannot refuse.
#[cfg(target_os = "linux")]
pub(crate) fn limit(child: &Process, allowance: &Allowance) {
    use rustix::process::{Resource, Rlimit, prlimit};

    let limit = |resource, soft, hard| {
        let limit = Rlimit { current: Some(soft), maximum: Some(hard) };
        // It fails only for a process that has ended.
        let _ = prlimit(Some(child.pid()), resource, limit);
    };
    limit(Resource::Core, 0, 0);
    if let Some(cpu) = allowance.cpu {
        // At the soft limit it dies of SIGXCPU, which says what it was; at the hard one in any
        // case.
        let cpu_s = cpu.as_secs().max(1);
        limit(Resource::Cpu, cpu_s, cpu_s + 2);
    }
}

/// Elsewhere the limits of the wall have to do.
#[cfg(not(target_os = "linux"))]
pub(crate) fn limit(_child: &Process, _allowance: &Allowance) {}

/// Waits for the end of `child`, or ends it with its whole process group when its time is up,
/// `meter` finds that it uses too much, or `cancel` says so. `lose` is told of time in which the
/// run could not work.
pub(crate) fn watch(
    mut child: Process,
    allowance: &Allowance,
    meter: &Meter<'_>,
    cancel: &CancelToken,
    lose: &dyn Fn(Duration),
) -> io::Result<Finished> {
    let pid = child.pid();
    let end = end_of(pid);
    let mut log = Log::new(allowance.log_bytes);
    let mut output = Vec::new();
    let mut stdout = Pipe::new(child.stdout.take());
    let mut stderr = Pipe::new(child.stderr.take());
    let start = stall::now();
    let (mut looked, mut starved, mut stopped) = (start, Duration::ZERO, Duration::ZERO);
    // The wait for a processor that `lose` was told of; none before the first look.
    let mut told = None::<Duration>;
    let mut keep_output = |piece: &[u8]| {
        if output.len() <= MAX_RECORD_BYTES {
            output.extend_from_slice(piece);
        }
    };
    let mut live = allowance.live_log.then(|| Live::on(io::stderr()));
    let mut keep_text = |text: String| {
        log.push(text.as_bytes());
        if let Some(live) = &mut live {
            live.show(&text);
        }
    };
    let mut said = harmless::Stream::default();
    let mut keep_log = |piece: &[u8]| keep_text(said.take(piece));

    let cause = loop {
        if has_ended(pid) {
            break Cause::Ended;
        }
        if cancel.is_cancelled() {
            break Cause::Cancelled;
        }
        let elapsed = stall::elapsed(start);
        let left = |lost: Duration| {
            let lost = lost.min(allowance.wall.saturating_mul(MOST_LOST));
            allowance.wall.saturating_add(lost).checked_sub(elapsed)
        };
        if left(starved + stopped).is_none() {
            // On a busy machine that may not be its own fault.
            starved = meter.starved(elapsed);
        }
        let Some(left) = left(starved + stopped) else { break Cause::WallTime };
        if looked.elapsed() >= meter.pause() {
            if let Some(excess) = meter.excess() {
                break Cause::Excess(excess);
            }
            meter.publish(start.elapsed());
            let span = stall::elapsed(looked);
            if meter.is_stopped() {
                stopped += span;
                lose(span);
            } else {
                let (before, waited) = (told.unwrap_or_default(), meter.starved(elapsed));
                lose(waited.saturating_sub(before).min(span));
                told = Some(waited.max(before));
            }
            looked = stall::now();
        }
        wait(left.min(meter.pause()), end.as_ref(), &stdout, &stderr, cancel);
        stdout.read(1, &mut keep_output);
        stderr.read(1, &mut keep_log);
    };
    let was_stopped = !stopped.is_zero() || stall::has_stopped_since(start);
    // Before the child is waited for: until then its id, and with it the group's, stays its own.
    let _ = kill_process_group(pid, Signal::KILL);
    let status = child.wait()?;
    if told.is_none() {
        // It was too short to be looked at, so it has hardly slept.
        lose(stall::elapsed(looked).mul_f64(stall::contention()));
    }
    let is_ours = cause == Cause::Ended && cancel.explains(status);
    let cause = if is_ours { Cause::Cancelled } else { cause };
    stdout.read(MAX_LAST_PIECES, &mut keep_output);
    stderr.read(MAX_LAST_PIECES, &mut keep_log);
    keep_text(said.end());
    Ok(Finished { cause, status, output, log, was_stopped })
}

/// A descriptor that becomes readable when the process ends, where there is such a thing.
#[cfg(target_os = "linux")]
fn end_of(pid: Pid) -> Option<OwnedFd> {
    rustix::process::pidfd_open(pid, rustix::process::PidfdFlags::empty()).ok()
}

#[cfg(not(target_os = "linux"))]
fn end_of(_pid: Pid) -> Option<OwnedFd> {
    None
}

/// Whether the process has ended. It stays to be waited for.
fn has_ended(pid: Pid) -> bool {
    let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    matches!(waitid(WaitId::Pid(pid), options), Ok(Some(_)))
}

/// Waits until something may have happened, at most for `left`.
fn wait(left: Duration, end: Option<&OwnedFd>, stdout: &Pipe, stderr: &Pipe, cancel: &CancelToken) {
    let cancelled = cancel.hung_up();
    let mut fds = vec![PollFd::from_borrowed_fd(cancelled, PollFlags::IN)];
    let others = [end.map(AsFd::as_fd), stdout.fd(), stderr.fd()];
    for fd in others.into_iter().flatten() {
        fds.push(PollFd::from_borrowed_fd(fd, PollFlags::IN));
    }
    let timeout = if end.is_some() { left } else { left.min(TICK) };
    let timeout = Timespec::try_from(timeout).ok();
    // An interrupted wait is as good as an event: the caller looks again.
    let _ = poll(&mut fds, timeout.as_ref());
}

/// Our end of one of the process's pipes; reading it never blocks.
struct Pipe {
    open: Option<PipeReader>,
    buffer: Vec<u8>,
}

impl Pipe {
    const PIECE_BYTES: usize = 64 << 10;

    fn new(pipe: Option<PipeReader>) -> Self {
        let open = pipe.filter(|pipe| {
            fcntl_getfl(pipe).and_then(|flags| fcntl_setfl(pipe, flags | OFlags::NONBLOCK)).is_ok()
        });
        Self { open, buffer: Vec::with_capacity(Self::PIECE_BYTES) }
    }

    fn fd(&self) -> Option<std::os::fd::BorrowedFd<'_>> {
        self.open.as_ref().map(AsFd::as_fd)
    }

    /// Hands up to `pieces` pieces of what is there to `keep`.
    fn read(&mut self, pieces: usize, keep: &mut impl FnMut(&[u8])) {
        for _ in 0..pieces {
            let Some(pipe) = &self.open else { return };
            self.buffer.clear();
            match rustix::io::read(pipe, spare_capacity(&mut self.buffer)) {
                Ok(1..) => keep(&self.buffer),
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return,
                Ok(0) | Err(_) => self.open = None,
            }
        }
    }
}
