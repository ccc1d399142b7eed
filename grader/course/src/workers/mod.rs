//! Many submissions, some at a time, each by a worker of its own, all on one machine.

pub mod environment;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded, select};
use runner::CancelToken;
use runner::parallel;
use runner::shares::{Holder, Shares};

use crate::exit::{Result, SETUP, Stop};
use crate::plan::jobs::Jobs;
use crate::session::deadline::extended;
use crate::signals::Interrupt;

/// Wall time for one submission, if nobody says otherwise.
pub const SUBMISSION_TIME: Duration = Duration::from_mins(10);

/// A message about a piece of work. An error says nothing about that piece.
pub type Message<'a, T, R> = parallel::Message<&'a T, Result<R>>;

/// The workers, and the limits for their work.
pub struct WorkerPool<'a> {
    /// Interrupt that stops them.
    pub interrupt: &'a Interrupt,
    /// The machine, which all pieces of work that are under way divide equally.
    pub shares: &'a Shares,
    /// Wall time for one piece of work, in which it has shares.
    pub time: Duration,
    /// Pieces of work at a time.
    pub at_once: usize,
    /// Time after which no further one is begun.
    pub deadline: Option<Instant>,
}

/// The token and the part of the machine for one piece of work.
#[derive(Clone, Copy)]
pub struct Turn<'a> {
    /// Ends it, when its time is over or at an interrupt.
    pub cancel: &'a CancelToken,
    /// Part of the machine for the work.
    pub holder: &'a Holder<'a>,
}

/// The number of submissions at a time. Even a single core gets two, so that one is built while
/// another runs. `--jobs` lowers the number, since it would not limit the builds otherwise.
pub fn at_once(jobs: Jobs) -> usize {
    runner::shares::cores().max(2).min(jobs.shares())
}

impl WorkerPool<'_> {
    /// Does `work` on each of `all` and hands each message to `on_message`. None is begun after an
    /// interrupt or after the deadline; work that takes longer than its time is cancelled through
    /// its token.
    pub fn each<T: Sync, R: Send>(
        &self,
        all: &[T],
        work: impl Fn(&T, Turn<'_>) -> Result<R> + Sync,
        on_message: impl FnMut(Message<'_, T, R>),
    ) {
        let next = AtomicUsize::new(0);
        parallel::run(
            self.at_once.min(all.len()),
            self.at_once,
            || all.get(next.fetch_add(1, Ordering::Relaxed)).filter(|_| self.goes_on()),
            |one, send| {
                send(Message::Started(one));
                send(Message::Finished(one, Box::new(self.within_time(|turn| work(one, turn)))));
            },
            on_message,
        );
    }

    fn goes_on(&self) -> bool {
        let over = self.deadline.is_some_and(|deadline| Instant::now() >= deadline);
        self.interrupt.signal().is_none() && !over
    }

    /// Does one piece of work within its time.
    fn within_time<R>(&self, work: impl FnOnce(Turn<'_>) -> Result<R>) -> Result<R> {
        let cancel = CancelToken::new()
            .map_err(|error| Stop::new(SETUP, format!("cannot watch a submission: {error}")))?;
        let holder = self.shares.join();
        let turn = Turn { cancel: &cancel, holder: &holder };
        let (done, ended) = bounded::<()>(0);
        let outcome = thread::scope(|scope| {
            scope.spawn(|| self.cancel_in_time(turn, &ended));
            // When this is dropped the other thread ends.
            let _done: Sender<()> = done;
            work(turn)
        });
        // What an interrupt cut short says nothing about the submission.
        if self.interrupt.signal().is_some() && cancel.is_cancelled() {
            Err(self.interrupt.stop())
        } else {
            outcome
        }
    }

    /// Cancels when the time is over, or at an interrupt, unless the work has ended before.
    fn cancel_in_time(&self, turn: Turn<'_>, ended: &Receiver<()>) {
        loop {
            let left = extended(self.time, turn.cancel).saturating_sub(turn.holder.used());
            if left.is_zero() {
                return turn.cancel.cancel();
            }
            select! {
                recv(ended) -> _ => return,
                recv(self.interrupt.receiver()) -> _ => return turn.cancel.cancel(),
                // Its own time goes by no faster than the clock, and stands still while it waits
                // for its turn.
                recv(crossbeam_channel::after(left)) -> _ => {}
            }
        }
    }
}
