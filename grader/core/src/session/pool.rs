//! The workers: one harness process per run, some at a time.

use protocol::{Clock, Failure, FailureKind, Request};
use runner::parallel;
use runner::shares::{Holder, Taken};
use runner::{Allowance, CancelToken, Ending, Log, Program, RunResult, run_once, stall};

use super::control::checked;
use super::repeat::{self, Repeats};

/// Runs that are to be made.
pub trait Work: Sync {
    /// One of them.
    type Job: Clone + Send;

    /// The next run; none when there is nothing left to begin. Workers ask at the same time.
    fn take(&self) -> Option<Self::Job>;
    /// Shares of the machine that a run takes.
    fn share(&self, job: &Self::Job) -> usize;
    /// The program that makes a run.
    fn program(&self, job: &Self::Job) -> &Program;
    /// The request to the program for a run.
    fn request(&self, job: &Self::Job, nonce: String) -> Request;
    /// Resources of the machine that the run's process may use.
    fn allowance(&self, job: &Self::Job) -> Allowance;
    /// The repetitions of the run's test; `None` if a failure counts at once.
    fn repeats(&self, _job: &Self::Job) -> Option<&Repeats> {
        None
    }
    /// How the run is made again if its clock could not judge it, as `result` says; none where it
    /// did, or there is no other clock.
    fn on_next_clock(&self, _job: &Self::Job, _result: &RunResult) -> Option<NextClock<'_>> {
        None
    }
    /// Takes notice of a run's end, on its worker's thread and before that worker takes the next.
    fn ended(&self, job: &Self::Job, result: &RunResult, cancel: &CancelToken);
}

/// A clock that judges runs which another one cannot.
pub struct NextClock<'a> {
    /// The clock.
    pub clock: Clock,
    /// Shares of the machine that a run takes on it.
    pub share: usize,
    /// Resources of the machine that the run's process may use.
    pub allowance: &'a Allowance,
}

/// A message about a run. One that is stopped from outside is never `Finished`.
pub type Message<J> = parallel::Message<J, RunResult>;

/// Messages that may wait to be read; more, and the workers wait.
const BACKLOG: usize = 64;

/// Makes all runs of `work`, at most `workers` at a time, no more than `holder` may have shares
/// for, and hands each message to `on_message`, until all is done or `cancel` stops it.
pub fn run_all<W: Work>(
    work: &W,
    workers: u64,
    holder: &Holder<'_>,
    cancel: &CancelToken,
    on_message: impl FnMut(Message<W::Job>),
) {
    let take = || if cancel.is_cancelled() { None } else { work.take() };
    let run = |job, send: &dyn Fn(_)| run_job(work, job, holder, cancel, send);
    parallel::run(workers as usize, BACKLOG, take, run, on_message);
}

/// Makes one run, as soon as `holder` has shares for it.
fn run_job<W: Work>(
    work: &W,
    job: W::Job,
    holder: &Holder<'_>,
    cancel: &CancelToken,
    send: &dyn Fn(Message<W::Job>),
) {
    let taken = holder.take(work.share(&job));
    if cancel.is_cancelled() {
        return;
    }
    send(Message::Started(job.clone()));
    let request = |nonce| work.request(&job, nonce);
    let run = || run_judged(work.program(&job), request, &work.allowance(&job), cancel);
    let result = settled(work.repeats(&job), run, &taken);
    let (result, _taken) = match work.on_next_clock(&job, &result) {
        None => (result, taken),
        Some(next) => {
            drop(taken);
            let taken = holder.take(next.share);
            let request = |nonce| Request { clock: next.clock, ..work.request(&job, nonce) };
            let run = || run_judged(work.program(&job), request, next.allowance, cancel);
            let again = settled(work.repeats(&job), run, &taken);
            (explained(again, &result), taken)
        }
    };
    if result.ending == Ending::Cancelled {
        return;
    }
    work.ended(&job, &result, cancel);
    send(Message::Finished(job, Box::new(result)));
}

/// Makes a run, and repeats it as `repeats` demand. The holder of `taken` pays for one of them.
fn settled(repeats: Option<&Repeats>, run: impl Fn() -> RunResult, taken: &Taken<'_>) -> RunResult {
    let mut start = stall::now();
    let Some(repeats) = repeats else { return repeat::unrepeated(run()) };
    let run = || checked(run(), repeats.starts_programs);
    repeats.settle(run(), || {
        taken.refund(stall::elapsed(std::mem::replace(&mut start, stall::now())));
        run()
    })
}

/// The result `of` a run that was made again, with a warning that says why.
fn explained(mut of: RunResult, before: &RunResult) -> RunResult {
    if let (Some(record), Some(failure)) = (&mut of.record, before.failure()) {
        let (why, clock) = (&failure.message, of.clock.name());
        record.warnings.push(format!("{why}; so it was made again on the {clock} clock"));
        // A judge that declines to simulate a lab has taken no time, and has seen nothing fail.
        record.is_replacement = before.record.as_ref().is_none_or(|first| first.wall_s > 0.0);
    }
    of
}

/// Makes one run, with a secret that only its judge is told.
fn run_judged(
    program: &Program,
    request: impl Fn(String) -> Request,
    allowance: &Allowance,
    cancel: &CancelToken,
) -> RunResult {
    match runner::secret::nonce() {
        Ok(nonce) => run_once(program, &request(nonce), allowance, cancel),
        Err(error) => RunResult {
            clock: request(String::new()).clock,
            ending: Ending::Failed(Failure::new(
                FailureKind::Internal,
                format!("could not draw a nonce: {error}"),
            )),
            cause: None,
            record: None,
            exit: "never started".into(),
            wall_s: 0.0,
            log: Log::default(),
            pages: Vec::new(),
        },
    }
}
