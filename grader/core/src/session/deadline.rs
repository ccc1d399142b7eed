//! The end of a session's time.

use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, after, bounded, select};
use runner::{CancelToken, stall};

/// When a session must end.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    /// The time that it has.
    time: Duration,
    /// When that began.
    start: Instant,
    /// Whether time that its runs lose is added.
    is_for_points: bool,
}

impl Deadline {
    /// `time` after `start`, not counting when this process is stopped.
    pub fn new(time: Duration, start: Instant) -> Self {
        Self { time, start, is_for_points: false }
    }

    /// The same, but later by the time in which runs are stopped or wait for a processor.
    pub fn for_points(self) -> Self {
        Self { is_for_points: true, ..self }
    }

    /// Does `work`, and cancels it when the time is over before it is done.
    pub fn keep<R>(self, cancel: &CancelToken, work: impl FnOnce() -> R) -> R {
        let (done, ended) = bounded::<()>(0);
        thread::scope(|scope| {
            scope.spawn(|| self.cancel_in_time(cancel, &ended));
            // When this is dropped the other thread ends.
            let _done: Sender<()> = done;
            work()
        })
    }

    fn cancel_in_time(self, cancel: &CancelToken, ended: &Receiver<()>) {
        loop {
            let time = if self.is_for_points { extended(self.time, cancel) } else { self.time };
            let left = time.saturating_sub(stall::elapsed(self.start));
            if left.is_zero() {
                return cancel.cancel();
            }
            select! {
                recv(ended) -> _ => return,
                recv(after(left)) -> _ => {}
            }
        }
    }

    /// Whether the time is over.
    pub fn is_over(self) -> bool {
        stall::elapsed(self.start) >= self.time
    }

    /// The time that there is, in words.
    pub fn words(self) -> String {
        humantime::format_duration(self.time).to_string()
    }
}

/// Returns the limit `time`, extended by what the runs of `cancel` have lost.
pub fn extended(time: Duration, cancel: &CancelToken) -> Duration {
    time.saturating_add(cancel.lost().min(time.saturating_mul(stall::MOST_LOST)))
}

/// Whether the runs of `cancel` have lost more than the limit `time` is extended by.
pub fn is_starved(time: Duration, cancel: &CancelToken) -> bool {
    cancel.lost() > time.saturating_mul(stall::MOST_LOST)
}

/// Does `work` before `deadline`, where there is one.
pub fn keep<R>(deadline: Option<Deadline>, cancel: &CancelToken, work: impl FnOnce() -> R) -> R {
    match deadline {
        Some(deadline) => deadline.keep(cancel, work),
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
        assert_eq!(deadline.keep(&cancel, || 7), 7);
        assert!(!cancel.is_cancelled() && !deadline.is_over());
    }

    #[test]
    fn what_goes_on_for_ever_is_cancelled() {
        let cancel = CancelToken::new().expect("a token");
        let deadline = Deadline::new(Duration::from_millis(5), Instant::now());
        deadline.keep(&cancel, || {
            while !cancel.is_cancelled() {
                thread::yield_now();
            }
        });
        assert!(deadline.is_over());
        assert_eq!(deadline.words(), "5ms");
    }
}
