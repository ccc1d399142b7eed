//! Provides a token that cancels runs from another thread.

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::process::Signal;

/// A token that immediately cancels all runs that use it or one of its clones. Cancellation is
/// permanent.
///
/// The token also accumulates the time that these runs [were suspended or waiting for a
/// CPU](Self::lost), so that the caller can extend its deadline.
#[derive(Clone, Debug)]
pub struct CancelToken(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    cancelled: AtomicBool,
    /// Write end of the cancellation pipe. Closing it wakes all threads that poll `pipe_reader`.
    pipe_writer: Mutex<Option<OwnedFd>>,
    pipe_reader: OwnedFd,
    /// Number of runs that are currently in progress.
    active_runs: AtomicU32,
    lost_ns: AtomicU64,
}

impl CancelToken {
    /// Creates a token that is not cancelled.
    ///
    /// # Errors
    /// Fails if the process has no file descriptors left.
    pub fn new() -> io::Result<Self> {
        let (pipe_reader, pipe_writer) = pipe_with(PipeFlags::CLOEXEC)?;
        Ok(Self(Arc::new(Inner {
            cancelled: AtomicBool::new(false),
            pipe_writer: Mutex::new(Some(pipe_writer)),
            pipe_reader,
            active_runs: AtomicU32::new(0),
            lost_ns: AtomicU64::new(0),
        })))
    }

    /// Cancels all runs that use this token.
    pub fn cancel(&self) {
        self.0.cancelled.store(true, Ordering::Release);
        let mut pipe_writer = self.0.pipe_writer.lock().unwrap_or_else(PoisonError::into_inner);
        drop(pipe_writer.take());
    }

    /// Returns whether this token has been cancelled.
    pub fn is_cancelled(&self) -> bool {
        self.0.cancelled.load(Ordering::Acquire)
    }

    /// Returns whether a child process with this exit `status` was killed by a signal that also
    /// cancelled this process.
    ///
    /// Ctrl-C and a terminal hangup signal the whole process group, which includes a child that is
    /// still starting. Stopping a container, a service or a cluster job sends SIGTERM to all of its
    /// processes. The child may exit before this process handles the signal. After such a signal,
    /// this function therefore waits up to one second for the cancellation.
    pub fn explains(&self, status: ExitStatus) -> bool {
        let shutdown_signals =
            [Signal::INT, Signal::QUIT, Signal::HUP, Signal::TERM].map(Signal::as_raw);
        if !status.signal().is_some_and(|signal| shutdown_signals.contains(&signal)) {
            return false;
        }
        let poll_fd = PollFd::new(&self.0.pipe_reader, PollFlags::IN);
        let _ = poll(&mut [poll_fd], Some(&Timespec { tv_sec: 1, tv_nsec: 0 }));
        self.is_cancelled()
    }

    /// Returns the wall-clock time during which the runs were suspended or waiting for a CPU. The
    /// time is averaged over concurrent runs.
    pub fn lost(&self) -> Duration {
        Duration::from_nanos(self.0.lost_ns.load(Ordering::Relaxed))
    }

    /// Raises the [lost time](Self::lost) to `lost`, unless it is already higher.
    #[doc(hidden)]
    pub fn raise_lost(&self, lost: Duration) {
        self.0.lost_ns.fetch_max(lost.as_nanos() as u64, Ordering::Relaxed);
    }

    /// Counts one run as active until the returned guard is dropped.
    pub(crate) fn track_run(&self) -> TrackedRun<'_> {
        self.0.active_runs.fetch_add(1, Ordering::Relaxed);
        TrackedRun(&self.0)
    }

    /// Returns a file descriptor that becomes readable when the token is cancelled.
    pub(crate) fn cancellation_fd(&self) -> BorrowedFd<'_> {
        self.0.pipe_reader.as_fd()
    }
}

/// A guard that counts a run as active until the guard is dropped. The time that a run loses to the
/// machine's load is divided by the number of active runs, and added to [`CancelToken::lost`].
pub(crate) struct TrackedRun<'a>(&'a Inner);

impl TrackedRun<'_> {
    /// Records time in which the run was suspended or waiting for a CPU.
    pub(crate) fn add_lost_time(&self, lost: Duration) {
        let part = lost / self.0.active_runs.load(Ordering::Relaxed);
        self.0.lost_ns.fetch_add(part.as_nanos() as u64, Ordering::Relaxed);
    }
}

impl Drop for TrackedRun<'_> {
    fn drop(&mut self) {
        self.0.active_runs.fetch_sub(1, Ordering::Relaxed);
    }
}
