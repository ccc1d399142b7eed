//! How to stop runs from another thread.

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

/// Stops every run that was given it, or a clone of it, at once. It cannot be taken back.
///
/// It also adds up the time that these runs [lose](Self::lost), for whoever limits their time.
#[derive(Clone, Debug)]
pub struct CancelToken(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    cancelled: AtomicBool,
    /// Closing it makes `hung_up` readable, which wakes whoever polls that.
    open: Mutex<Option<OwnedFd>>,
    hung_up: OwnedFd,
    /// Runs that are watched at the moment.
    runs: AtomicU32,
    lost_ns: AtomicU64,
}

impl CancelToken {
    /// A token that cancels nothing yet.
    ///
    /// # Errors
    /// When the process has no file descriptors left.
    pub fn new() -> io::Result<Self> {
        let (hung_up, open) = pipe_with(PipeFlags::CLOEXEC)?;
        Ok(Self(Arc::new(Inner {
            cancelled: AtomicBool::new(false),
            open: Mutex::new(Some(open)),
            hung_up,
            runs: AtomicU32::new(0),
            lost_ns: AtomicU64::new(0),
        })))
    }

    /// Stops the runs.
    pub fn cancel(&self) {
        self.0.cancelled.store(true, Ordering::Release);
        let mut open = self.0.open.lock().unwrap_or_else(PoisonError::into_inner);
        drop(open.take());
    }

    /// Whether the runs were stopped.
    pub fn is_cancelled(&self) -> bool {
        self.0.cancelled.load(Ordering::Acquire)
    }

    /// Whether `status` is the end of a process that was stopped together with us, and not on its
    /// own account.
    ///
    /// Ctrl-C, and the end of a terminal, reach all processes of our group at once; a child that is
    /// being started is still one of them. Whoever stops a container, a service or a job of a
    /// cluster sends SIGTERM to all that is in it. The child's end may be noticed before the signal
    /// to us, so this waits for the cancellation: a second at most, and only after such a signal.
    pub fn explains(&self, status: ExitStatus) -> bool {
        let to_all = [Signal::INT, Signal::QUIT, Signal::HUP, Signal::TERM].map(Signal::as_raw);
        if !status.signal().is_some_and(|signal| to_all.contains(&signal)) {
            return false;
        }
        let noticed = PollFd::new(&self.0.hung_up, PollFlags::IN);
        let _ = poll(&mut [noticed], Some(&Timespec { tv_sec: 1, tv_nsec: 0 }));
        self.is_cancelled()
    }

    /// Returns the wall time in which the runs were stopped, or waited for a processor. Of runs at
    /// the same time it is the mean.
    pub fn lost(&self) -> Duration {
        Duration::from_nanos(self.0.lost_ns.load(Ordering::Relaxed))
    }

    /// Counts a run as under way while `watch` lasts. `watch` gets a function that takes each span
    /// of time which the run loses.
    pub(crate) fn with_run<R>(&self, watch: impl FnOnce(&dyn Fn(Duration)) -> R) -> R {
        let Inner { runs, lost_ns, .. } = &*self.0;
        runs.fetch_add(1, Ordering::Relaxed);
        let result = watch(&|lost| {
            let part = lost / runs.load(Ordering::Relaxed);
            lost_ns.fetch_add(part.as_nanos() as u64, Ordering::Relaxed);
        });
        runs.fetch_sub(1, Ordering::Relaxed);
        result
    }

    /// A descriptor that hangs up when the runs are stopped.
    pub(crate) fn hung_up(&self) -> BorrowedFd<'_> {
        self.0.hung_up.as_fd()
    }
}
