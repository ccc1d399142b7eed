//! Provides a token that cancels runs from another thread.

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::pipe::{PipeFlags, pipe_with};
use rustix::process::{Pid, Signal, kill_process_group};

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
    /// The process groups of the runs that are currently in progress.
    active_runs: Mutex<Vec<Pid>>,
    lost_ns: AtomicU64,
}

impl Inner {
    fn active_runs(&self) -> MutexGuard<'_, Vec<Pid>> {
        self.active_runs.lock().unwrap_or_else(PoisonError::into_inner)
    }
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
            active_runs: Mutex::default(),
            lost_ns: AtomicU64::new(0),
        })))
    }

    /// Cancels all runs that use this token.
    pub fn cancel(&self) {
        self.0.cancelled.store(true, Ordering::Release);
        let mut pipe_writer = self.0.pipe_writer.lock().unwrap_or_else(PoisonError::into_inner);
        drop(pipe_writer.take());
        // Kill the runs from this thread. The thread that watches a run may be in the middle of a
        // slow measurement, or may get no CPU as long as the runs are busy.
        for group in self.0.active_runs().iter() {
            let _ = kill_process_group(*group, Signal::KILL);
        }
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
    pub fn is_cause_of_exit(&self, status: ExitStatus) -> bool {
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
    pub fn raise_lost(&self, lost: Duration) {
        self.0.lost_ns.fetch_max(lost.as_nanos() as u64, Ordering::Relaxed);
    }

    /// Counts the run in the process `group` as active until the returned guard is dropped. Drop
    /// the guard before reaping the group's leader, because the kernel may then reuse the ID.
    pub fn track_run(&self, group: Pid) -> TrackedRun<'_> {
        self.0.active_runs().push(group);
        TrackedRun { token: &self.0, group }
    }

    /// Returns a file descriptor that becomes readable when the token is cancelled.
    pub(crate) fn cancellation_fd(&self) -> BorrowedFd<'_> {
        self.0.pipe_reader.as_fd()
    }
}

/// A guard that counts a run as active until the guard is dropped. The time that a run loses to the
/// machine's load is divided by the number of active runs, and added to [`CancelToken::lost`].
pub struct TrackedRun<'a> {
    token: &'a Inner,
    group: Pid,
}

impl TrackedRun<'_> {
    /// Records time in which the run was suspended or waiting for a CPU.
    pub fn add_lost_time(&self, lost: Duration) {
        let part = lost / self.token.active_runs().len() as u32;
        self.token.lost_ns.fetch_add(part.as_nanos() as u64, Ordering::Relaxed);
    }
}

impl Drop for TrackedRun<'_> {
    fn drop(&mut self) {
        self.token.active_runs().retain(|group| *group != self.group);
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt;
    use std::process::Command;

    use super::*;

    #[test]
    fn cancellation_kills_a_run_without_the_help_of_its_watcher() {
        let cancel = CancelToken::new().unwrap();
        let mut child = Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
        let run = cancel.track_run(Pid::from_child(&child));
        cancel.cancel();
        drop(run);
        assert_eq!(child.wait().unwrap().signal(), Some(Signal::KILL.as_raw()));
    }
}
