//! Cancels a session when its time limit is reached.

use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, after, bounded, select};
use runner::{CancelToken, stall};

/// The time by which a session must finish.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    /// The time limit, measured from `start`.
    time_limit: Duration,
    /// The instant at which the time limit started.
    start: Instant,
    /// Whether the deadline is extended by the time in which runs are suspended or wait for a CPU.
    adds_lost_time: bool,
}

impl Deadline {
    /// Creates a deadline `time_limit` after `start`. Time during which this process is suspended
    /// is not counted.
    pub fn new(time_limit: Duration, start: Instant) -> Self {
        Self { time_limit, start, adds_lost_time: false }
    }

    /// Returns a deadline that is extended by the time in which runs are suspended or wait for a
    /// CPU.
    pub fn extended_by_lost_time(self) -> Self {
        Self { adds_lost_time: true, ..self }
    }

    /// Calls `work`, and triggers `cancel` if the deadline passes before `work` returns.
    pub fn enforce<R>(self, cancel: &CancelToken, work: impl FnOnce() -> R) -> R {
        let (done_sender, done_receiver) = bounded::<()>(0);
        thread::scope(|scope| {
            scope.spawn(|| self.cancel_on_timeout(cancel, &done_receiver));
            // Dropping this sender makes the timer thread exit.
            let _done: Sender<()> = done_sender;
            work()
        })
    }

    fn cancel_on_timeout(self, cancel: &CancelToken, done_receiver: &Receiver<()>) {
        loop {
            let time_limit = if self.adds_lost_time {
                extended_limit(self.time_limit, cancel)
            } else {
                self.time_limit
            };
            let remaining = time_limit.saturating_sub(stall::elapsed(self.start));
            if remaining.is_zero() {
                return cancel.cancel();
            }
            select! {
                recv(done_receiver) -> _ => return,
                recv(after(remaining)) -> _ => {}
            }
        }
    }

    /// Returns whether the time limit has been reached. Ignores the extension for the time in which
    /// runs were suspended or waited for a CPU.
    pub fn is_expired(self) -> bool {
        stall::elapsed(self.start) >= self.time_limit
    }

    /// Returns the time limit as a human-readable string, such as `5ms`.
    pub fn format_limit(self) -> String {
        humantime::format_duration(self.time_limit).to_string()
    }
}

/// Returns `time_limit` plus the time in which the runs that use `cancel` were suspended or waited
/// for a CPU. The extension is capped at a fixed multiple of `time_limit`.
pub fn extended_limit(time_limit: Duration, cancel: &CancelToken) -> Duration {
    time_limit.saturating_add(cancel.lost().min(time_limit.saturating_mul(stall::MOST_LOST)))
}

/// Returns whether the lost time exceeds the maximum extension of `time_limit`. The lost time is
/// the time in which the runs that use `cancel` were suspended or waited for a CPU.
pub fn is_starved(time_limit: Duration, cancel: &CancelToken) -> bool {
    cancel.lost() > time_limit.saturating_mul(stall::MOST_LOST)
}

/// Calls `work`. If `deadline` is set and passes before `work` returns, triggers `cancel`.
pub fn run_with_deadline<R>(
    deadline: Option<Deadline>,
    cancel: &CancelToken,
    work: impl FnOnce() -> R,
) -> R {
    match deadline {
        Some(deadline) => deadline.enforce(cancel, work),
        None => work(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_done_before_is_not_cancelled() {
        let cancel = CancelToken::new().expect("a token");
        let deadline = Deadline::new(Duration::MAX, Instant::now());
        assert_eq!(deadline.enforce(&cancel, || 7), 7);
        assert!(!cancel.is_cancelled() && !deadline.is_expired());
    }

    #[test]
    fn what_goes_on_for_ever_is_cancelled() {
        let cancel = CancelToken::new().expect("a token");
        let deadline = Deadline::new(Duration::from_millis(5), Instant::now());
        deadline.enforce(&cancel, || {
            while !cancel.is_cancelled() {
                thread::yield_now();
            }
        });
        assert!(deadline.is_expired());
        assert_eq!(deadline.format_limit(), "5ms");
    }
}
