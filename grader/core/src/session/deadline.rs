//! Cancels a session when its time limit is reached.

use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, after, bounded, select};
use runner::{CancelToken, stall};

use crate::exit::UNDETERMINED;
use crate::signals::{Interrupt, abandon_work};

/// Maximum time that is reserved for writing the result before a grading platform's time limit
/// ends. The reserved time is a tenth of the limit, or this value if that is shorter.
const MAX_WRITING_TIME: Duration = Duration::from_secs(15);

/// The time by which a session must finish. A busy machine does not extend it.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    /// The time limit, measured from `start`.
    time_limit: Duration,
    /// The instant at which the time limit started.
    start: Instant,
    /// Whether a grading platform discards the result if it is not written within the time limit.
    is_for_platform: bool,
}

impl Deadline {
    /// Creates a deadline `time_limit` after `start`. Time during which this process is suspended
    /// is not counted.
    pub fn new(time_limit: Duration, start: Instant) -> Self {
        Self { time_limit, start, is_for_platform: false }
    }

    /// Creates a deadline for a grading platform. All wall-clock time since `start` is counted, and
    /// the work stops early enough for the result to be written within `time_limit`.
    pub fn for_platform(time_limit: Duration, start: Instant) -> Self {
        Self { time_limit, start, is_for_platform: true }
    }

    /// Calls `work`. If the deadline passes first, uses `interrupt` to stop all builds and runs.
    ///
    /// If `work` still has not returned shortly before the time limit ends, the process exits. The
    /// grading platform then gets the most recent interim result.
    pub fn enforce_on_process<R>(self, interrupt: &Interrupt, work: impl FnOnce() -> R) -> R {
        let timer = |done: &Receiver<()>| {
            if !wait_for(self, done) {
                return;
            }
            interrupt.time_out();
            let grace_time = self.writing_time().mul_f64(0.8);
            if done.recv_timeout(grace_time).is_err_and(|error| error.is_timeout()) {
                abandon_work();
                std::process::exit(i32::from(UNDETERMINED));
            }
        };
        run_with_timer(timer, work)
    }

    fn writing_time(self) -> Duration {
        (self.time_limit / 10).min(MAX_WRITING_TIME)
    }

    /// Returns whether this is the deadline of a grading platform.
    pub(crate) fn is_for_platform(self) -> bool {
        self.is_for_platform
    }

    /// Returns the time limit.
    pub(crate) fn time_limit(self) -> Duration {
        self.time_limit
    }

    /// Returns the time that is left for builds and runs.
    pub(crate) fn remaining(self) -> Duration {
        let used = if self.is_for_platform {
            self.start.elapsed() + grader_base::cache::time_before_restart() + self.writing_time()
        } else {
            stall::elapsed(self.start)
        };
        self.time_limit.saturating_sub(used)
    }

    /// Returns whether no time is left for builds and runs.
    pub(crate) fn is_expired(self) -> bool {
        self.remaining().is_zero()
    }

    /// Returns the time limit as a human-readable string, such as `5ms`.
    pub fn format_limit(self) -> String {
        grader_base::duration::format(self.time_limit)
    }

    /// Returns a sentence that says how to get more time.
    pub fn advice(self) -> &'static str {
        if self.is_for_platform {
            "To allow more time, the course staff can raise `session-time` and the platform's \
             timeout"
        } else {
            "To allow more time, raise `--session-time`"
        }
    }
}

/// Calls `work` while `timer` runs on another thread. The channel that `timer` gets is disconnected
/// when `work` returns.
fn run_with_timer<R>(timer: impl FnOnce(&Receiver<()>) + Send, work: impl FnOnce() -> R) -> R {
    let (done_sender, done_receiver) = bounded::<()>(0);
    thread::scope(|scope| {
        scope.spawn(|| timer(&done_receiver));
        let _done: Sender<()> = done_sender;
        work()
    })
}

/// Waits until `deadline` passes, and returns `true`. Returns `false` if `done` is disconnected
/// first.
fn wait_for(deadline: Deadline, done: &Receiver<()>) -> bool {
    loop {
        let remaining = deadline.remaining();
        if remaining.is_zero() {
            return true;
        }
        select! {
            recv(done) -> _ => return false,
            recv(after(remaining)) -> _ => {}
        }
    }
}

/// Returns `time_limit` plus the time in which the runs that use `cancel` were suspended or waited
/// for a CPU. The extension is capped at a fixed multiple of `time_limit`.
pub fn extended_limit(time_limit: Duration, cancel: &CancelToken) -> Duration {
    time_limit
        .saturating_add(cancel.lost().min(time_limit.saturating_mul(stall::MAX_EXTENSION_FACTOR)))
}

/// Returns whether the lost time exceeds the maximum extension of `time_limit`. The lost time is
/// the time in which the runs that use `cancel` were suspended or waited for a CPU.
pub fn is_starved(time_limit: Duration, cancel: &CancelToken) -> bool {
    cancel.lost() > time_limit.saturating_mul(stall::MAX_EXTENSION_FACTOR)
}

/// Calls `work`. If `deadline` is set and passes before `work` returns, triggers `cancel`.
pub fn run_with_deadline<R>(
    deadline: Option<Deadline>,
    cancel: &CancelToken,
    work: impl FnOnce() -> R,
) -> R {
    let Some(deadline) = deadline else { return work() };
    let timer = |done: &Receiver<()>| {
        if wait_for(deadline, done) {
            cancel.cancel();
        }
    };
    run_with_timer(timer, work)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deadline_does_not_cancel_work_that_finishes_in_time() {
        let cancel = CancelToken::new().expect("a token");
        let deadline = Deadline::new(Duration::MAX, Instant::now());
        assert_eq!(run_with_deadline(Some(deadline), &cancel, || 7), 7);
        assert!(!cancel.is_cancelled() && !deadline.is_expired());
    }

    #[test]
    fn deadline_cancels_work_that_never_finishes() {
        let cancel = CancelToken::new().expect("a token");
        let deadline = Deadline::new(Duration::from_millis(5), Instant::now());
        run_with_deadline(Some(deadline), &cancel, || {
            while !cancel.is_cancelled() {
                thread::yield_now();
            }
        });
        assert!(deadline.is_expired());
        assert_eq!(deadline.format_limit(), "5ms");
    }

    #[test]
    fn deadline_for_a_grading_platform_leaves_time_to_write_results() {
        for (limit_s, work_s) in [(60, 54), (540, 525)] {
            let deadline = Deadline::for_platform(Duration::from_secs(limit_s), Instant::now());
            assert!(deadline.remaining() <= Duration::from_secs(work_s));
            assert_eq!(deadline.writing_time(), Duration::from_secs(limit_s - work_s));
        }
    }
}
