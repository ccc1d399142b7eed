//! Processes many submissions concurrently on one machine, with one worker thread for each
//! submission in progress.

pub mod environment;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, Sender, bounded, select};
use grader_base::parallel;
use grader_base::session_delay::DelayMeter;
use runner::CancelToken;
use runner::shares::{Holder, Shares};

use crate::exit::{Result, SETUP, Stop};
use crate::plan::jobs::Jobs;
use crate::session::deadline::extended_limit;
use crate::signals::Interrupt;

/// Default wall-clock time limit for one submission.
pub const DEFAULT_SUBMISSION_TIME: Duration = Duration::from_mins(10);

/// A progress message from a worker about one task. An `Err` result is either the task's own error,
/// or an error of the pool, such as an interrupt.
pub type Message<'a, T, R> = parallel::Message<&'a T, Result<R>>;

/// A pool of worker threads that runs tasks, such as grading a submission, under time limits.
pub struct WorkerPool<'a> {
    /// The interrupt signal (such as Ctrl-C) that stops the workers.
    pub interrupt: &'a Interrupt,
    /// The machine's capacity, which is divided equally among all running tasks.
    pub shares: &'a Shares,
    /// Maximum time for one task. The clock stops while the task waits for its part of the
    /// machine's capacity (`shares`), and while other programs keep the task from running.
    pub time_limit: Duration,
    /// Maximum number of tasks that run concurrently.
    pub max_concurrent: usize,
    /// The time after which no new task is started.
    pub deadline: Option<Instant>,
}

/// The cancellation token and the share of the machine that a worker gives to one task.
#[derive(Clone, Copy)]
pub struct TaskContext<'a> {
    /// The token that cancels the task when its time limit expires or the user interrupts the
    /// command.
    pub cancel: &'a CancelToken,
    /// The handle through which the task acquires its share of the machine's capacity.
    pub(crate) holder: &'a Holder<'a>,
}

/// Returns how many submissions are processed concurrently. Even a machine with one core processes
/// two submissions, so that one is built while the other runs. `--jobs` caps the number, because
/// otherwise that flag would not limit the number of builds.
pub fn concurrency(jobs: Jobs) -> usize {
    runner::shares::cores().max(2).min(jobs.total_shares())
}

impl WorkerPool<'_> {
    /// Runs `work` on each of `items`, and passes each progress message to `on_message`. No task is
    /// started after an interrupt or after the deadline. A task that exceeds its time limit is
    /// cancelled through its token.
    pub fn run_each<T: Sync, R: Send>(
        &self,
        items: &[T],
        work: impl Fn(&T, TaskContext<'_>) -> Result<R> + Sync,
        on_message: impl FnMut(Message<'_, T, R>),
    ) {
        let next = AtomicUsize::new(0);
        let meter = DelayMeter::start();
        parallel::run(
            self.max_concurrent.min(items.len()),
            self.max_concurrent,
            || items.get(next.fetch_add(1, Ordering::Relaxed)).filter(|_| self.may_start_task()),
            |item, send| {
                send(Message::Started(item));
                send(Message::Finished(
                    item,
                    Box::new(self.run_with_time_limit(&meter, |task| work(item, task))),
                ));
            },
            on_message,
        );
    }

    fn may_start_task(&self) -> bool {
        let is_past_deadline = self.deadline.is_some_and(|deadline| Instant::now() >= deadline);
        self.interrupt.signal().is_none() && !is_past_deadline
    }

    /// Runs one task, and cancels it if it exceeds the time limit.
    fn run_with_time_limit<R>(
        &self,
        meter: &DelayMeter,
        work: impl FnOnce(TaskContext<'_>) -> Result<R>,
    ) -> Result<R> {
        let cancel = CancelToken::new().map_err(|error| {
            Stop::new(SETUP, format!("cannot set up the time limit for a submission: {error}"))
        })?;
        let holder = self.shares.join();
        let task = TaskContext { cancel: &cancel, holder: &holder };
        let (done_sender, done_receiver) = bounded::<()>(0);
        let outcome = thread::scope(|scope| {
            scope.spawn(|| self.cancel_on_timeout(task, meter, &done_receiver));
            // Dropping this sender when the work returns makes the timeout thread exit.
            let _done: Sender<()> = done_sender;
            work(task)
        });
        // Discard the outcome of an interrupted task, because it is not a valid result for the
        // submission.
        if self.interrupt.signal().is_some() && cancel.is_cancelled() {
            Err(self.interrupt.stop())
        } else {
            outcome
        }
    }

    /// Cancels the task when its time limit expires or an interrupt arrives. Returns without
    /// cancelling if the task finishes first.
    fn cancel_on_timeout(
        &self,
        task: TaskContext<'_>,
        meter: &DelayMeter,
        done_receiver: &Receiver<()>,
    ) {
        let start = meter.read();
        loop {
            // Extend the time limit by the time that the task has waited for a CPU. Each test run
            // also reports its own waiting time, but that value is inaccurate for a short run.
            let used = task.holder.used();
            task.cancel.raise_lost(used.mul_f64(meter.read().since(start).waiting_fraction()));
            let remaining = extended_limit(self.time_limit, task.cancel).saturating_sub(used);
            if remaining.is_zero() {
                return task.cancel.cancel();
            }
            select! {
                recv(done_receiver) -> _ => return,
                recv(self.interrupt.receiver()) -> _ => return task.cancel.cancel(),
                // Sleep for the remaining time and check again. The task's used time grows no
                // faster than the wall clock, and does not grow while the task waits for a share of
                // the machine.
                recv(crossbeam_channel::after(remaining)) -> _ => {}
            }
        }
    }
}
