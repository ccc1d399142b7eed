//! The worker pool, which executes several runs concurrently. Each run gets its own harness
//! process.

use std::cell::Cell;
use std::sync::RwLock;
use std::time::Duration;

use grader_base::parallel;
use protocol::{Clock, Failure, FailureKind, Request};
use runner::shares::{Holder, ReservedShares};
use runner::solo_run::SoloRuns;
use runner::{Allowance, CancelToken, Ending, Program, RunResult, run_once, stall};

use super::control::check_machine;
use super::repeat::{self, RetryState};

/// A source of runs for the worker pool.
pub(crate) trait RunSource: Sync {
    /// Identifies one run.
    type Job: Clone + Send;

    /// Returns the next run, or `None` if no runs are left to start. Workers call this method
    /// concurrently.
    fn next_job(&self) -> Option<Self::Job>;
    /// Returns the number of shares of the machine's capacity that the run `job` needs.
    fn required_shares(&self, job: &Self::Job) -> usize;
    /// Returns the program that executes the run `job`.
    fn program(&self, job: &Self::Job) -> &Program;
    /// Builds the request that tells the program to execute the run `job`.
    fn request(&self, job: &Self::Job, nonce: String) -> Request;
    /// Returns the machine resources that the process of the run `job` may use.
    fn allowance(&self, job: &Self::Job) -> Allowance;
    /// Returns the retry state of the run's test, or `None` if failed runs are not retried.
    fn retries(&self, _job: &Self::Job) -> Option<&RetryState> {
        None
    }
    /// Returns the clock on which to repeat the run, if `result` shows that the run needs another
    /// clock to reach a verdict. Returns `None` if the run needs no other clock, or if no other
    /// clock is available.
    fn fallback_clock(&self, _job: &Self::Job, _result: &RunResult) -> Option<FallbackClock<'_>> {
        None
    }
    /// Called when the run `job` has failed. Returns whether the run may be repeated with a more
    /// detailed recording, to explain its failure.
    fn wants_explanation(&self, _job: &Self::Job) -> bool {
        false
    }
    /// Returns whether [`on_finished`](Self::on_finished) cancels all other runs after a failure.
    fn stops_at_failure(&self) -> bool {
        false
    }
    /// Called when a run has finished. The call happens on the worker's thread, before that worker
    /// takes its next job.
    fn on_finished(&self, job: &Self::Job, result: &RunResult, cancel: &CancelToken);
    /// Called on the worker's thread when a run was cancelled after it had started.
    fn on_cancelled(&self, _job: Self::Job, _run: FinishedRun) {}
}

/// The clock and resources for repeating a run whose first attempt gave no verdict, because the run
/// needs another clock.
pub(crate) struct FallbackClock<'a> {
    /// The clock on which the run is repeated.
    pub(crate) clock: Clock,
    /// Number of shares of the machine's capacity that the repeated run needs.
    pub(crate) share: usize,
    /// The machine resources that the process of the repeated run may use.
    pub(crate) allowance: &'a Allowance,
}

/// A run that has finished, possibly after several attempts.
pub(crate) struct FinishedRun {
    /// The result that is reported for the run. The results of its other attempts are discarded.
    pub result: RunResult,
    /// Total CPU time of all attempts. This includes retries, and the simulated attempt of a run
    /// that was then repeated on the real clock.
    pub cpu_time: Duration,
    /// Total wall time of all attempts, without the time that they lost to a busy machine.
    pub(crate) net_wall: Duration,
}

/// A message from a worker about a run. A cancelled run never produces a `Finished` message.
pub(crate) type Message<J> = parallel::Message<J, FinishedRun>;

/// Maximum number of unread messages. Workers block when this limit is reached.
const MAX_PENDING_MESSAGES: usize = 64;

/// Executes all runs of `work`, and passes each message from the workers to `on_message`. Returns
/// when all runs have finished or `cancel` is triggered.
///
/// At most `workers` runs execute concurrently, and each run must first acquire shares of the
/// machine through `holder`. The CPU time of every attempt is added to `holder`, even if the run is
/// cancelled.
pub(crate) fn run_all<W: RunSource>(
    work: &W,
    workers: u64,
    holder: &Holder<'_>,
    cancel: &CancelToken,
    on_message: impl FnMut(Message<W::Job>),
) {
    let take = || if cancel.is_cancelled() { None } else { work.next_job() };
    let solo_runs = SoloRuns::new(workers);
    let explanations = RwLock::new(());
    let run =
        |job, send: &dyn Fn(_)| run_job(work, job, holder, &solo_runs, &explanations, cancel, send);
    parallel::run(workers as usize, MAX_PENDING_MESSAGES, take, run, on_message);
}

/// Waits until `holder` has reserved enough of the machine's capacity, and then executes the run
/// `job`.
///
/// A worker holds a read lock on `explanations` while it repeats a failed run to explain the
/// failure. Other workers take the write lock to wait for these repetitions.
fn run_job<W: RunSource>(
    work: &W,
    job: W::Job,
    holder: &Holder<'_>,
    solo_runs: &SoloRuns,
    explanations: &RwLock<()>,
    cancel: &CancelToken,
    send: &dyn Fn(Message<W::Job>),
) {
    let shares = holder.take(work.required_shares(&job));
    if cancel.is_cancelled() {
        return;
    }
    send(Message::Started(job.clone()));
    let cpu_time = Cell::new(Duration::ZERO);
    let net_wall = Cell::new(Duration::ZERO);
    let attempt = |request: &dyn Fn(String) -> Request, allowance: &Allowance| {
        let result = run_with_nonce(work.program(&job), request, allowance, cancel);
        if result.failure().is_some() {
            grader_base::cache::restart_if_programs_are_damaged();
        }
        holder.add_cpu_time(result.used.cpu);
        cpu_time.set(cpu_time.get().saturating_add(result.used.cpu));
        net_wall.set(net_wall.get().saturating_add(result.used.net_wall));
        result
    };
    let run = || attempt(&|nonce| work.request(&job, nonce), &work.allowance(&job));
    let result = run_with_retries(work.retries(&job), run, &shares);
    let (mut result, shares) = match work.fallback_clock(&job, &result) {
        None if work.required_shares(&job) < holder.count()
            && solo_runs.claim(&result, || work.request(&job, String::new()).test) =>
        {
            drop(shares);
            let shares = holder.take(holder.count());
            let repeat = || run_with_retries(work.retries(&job), run, &shares);
            (solo_runs.final_result(result, repeat), shares)
        }
        None => (result, shares),
        Some(fallback) => {
            drop(shares);
            let shares = holder.take(fallback.share);
            let request = |nonce| Request { clock: fallback.clock, ..work.request(&job, nonce) };
            let run = || attempt(&request, fallback.allowance);
            let rerun = run_with_retries(work.retries(&job), run, &shares);
            (add_fallback_warning(rerun, &result), shares)
        }
    };
    if result.failure().is_some() && work.wants_explanation(&job) {
        let _explaining = explanations.read();
        let explanation_time = explain(work, &job, &mut result, &shares, cancel);
        cpu_time.set(cpu_time.get().saturating_add(explanation_time));
    }
    if result.failure().is_some() && work.stops_at_failure() {
        // This failure will cancel all other runs. First wait for the workers that are still
        // repeating a failed run to explain it, so that their explanations are not lost.
        drop(explanations.write());
    }
    let run = FinishedRun { result, cpu_time: cpu_time.get(), net_wall: net_wall.get() };
    if run.result.ending == Ending::Cancelled {
        return work.on_cancelled(job, run);
    }
    work.on_finished(&job, &run.result, cancel);
    send(Message::Finished(job, Box::new(run)));
}

/// Tries to explain the failure in `result` by repeating the run with a more detailed recording.
/// Returns the CPU time of the repetition.
///
/// The elapsed time is refunded to `shares`, so that it does not count towards the submission's
/// time limit.
fn explain<W: RunSource>(
    work: &W,
    job: &W::Job,
    result: &mut RunResult,
    shares: &ReservedShares<'_>,
    cancel: &CancelToken,
) -> Duration {
    let Ok(nonce) = runner::secret::nonce() else { return Duration::ZERO };
    let start = stall::now();
    let request = work.request(job, nonce);
    let cpu_time = grader_base::explanation::explain_failure(
        work.program(job),
        &request,
        &work.allowance(job),
        cancel,
        result,
    );
    shares.refund(stall::elapsed(start));
    cpu_time
}

/// Executes a run, and retries it as `retries` requires. The time of each replaced attempt is
/// refunded to `shares`, so only the last attempt counts as use of the machine.
fn run_with_retries(
    retries: Option<&RetryState>,
    run: impl Fn() -> RunResult,
    shares: &ReservedShares<'_>,
) -> RunResult {
    let mut start = stall::now();
    let Some(retries) = retries else { return repeat::result_without_retry(run()) };
    let run = || check_machine(run(), retries.starts_programs);
    retries.final_result(run(), || {
        shares.refund(stall::elapsed(std::mem::replace(&mut start, stall::now())));
        run()
    })
}

/// Returns `rerun`, the result of a run on the fallback clock, with a warning that explains why the
/// run was repeated.
fn add_fallback_warning(mut rerun: RunResult, first_attempt: &RunResult) -> RunResult {
    if let (Some(record), Some(failure)) = (&mut rerun.record, first_attempt.failure()) {
        let (reason, clock) = (&failure.message, rerun.clock.name());
        let warning = format!("{reason}. The run was therefore repeated on the {clock} clock");
        record.warnings.push(warning.into());
        record.is_replacement =
            first_attempt.record.as_ref().is_none_or(|first| !first.is_unsupported);
    }
    rerun
}

/// Executes one run with a fresh nonce, a secret that only the run's judge receives.
fn run_with_nonce(
    program: &Program,
    request: impl Fn(String) -> Request,
    allowance: &Allowance,
    cancel: &CancelToken,
) -> RunResult {
    match runner::secret::nonce() {
        Ok(nonce) => run_once(program, &request(nonce), allowance, cancel),
        Err(error) => {
            let message = format!("cannot generate a random token (nonce) for the run: {error}");
            let ending = Ending::Failed(Failure::new(FailureKind::Internal, message));
            RunResult::without_process(request(String::new()).clock, ending)
        }
    }
}
