//! Runs a session, in which every selected test runs many times.
//!
//! ```text
//! queue ─► pool ─► collect ─► events ─► progress
//!                     └─────► report
//! ```

pub mod added_runs;
pub mod collect;
mod control;
mod course_race;
pub mod deadline;
pub mod early_stop;
pub mod event;
pub mod evidence;
mod explanation_budget;
pub(crate) mod forecast;
pub(crate) mod hang_tracker;
pub mod interim;
pub mod logs;
pub mod metadata;
pub mod part;
pub mod pool;
pub mod probe;
pub mod queue;
pub mod repeat;
pub mod replay_line;
pub mod second_opinion;
pub mod timelines;
pub mod unfinished;
pub(crate) mod usual_time;

use std::ops::Range;

use protocol::limits::DEFAULT_TIME_LIMIT_S;
use protocol::{
    Clock, FailureKind, Isolation, Limits, Policy, Request, SuiteInfo, SuiteKind, Weight,
};
use reports::Shard;
use runner::shares::{Holder, Load};
use runner::{Allowance, CancelToken, Program, RunResult};
use scenario::Scenario;

use crate::plan::environment::RunEnvironment;
use crate::plan::jobs::Jobs;
use crate::plan::seeds;
use added_runs::AddedRuns;
use collect::Collector;
use event::{Event, Reporter};
use explanation_budget::ExplanationBudget;
use hang_tracker::HangTracker;
use pool::{FallbackClock, FinishedRun, Message};
use queue::{Job, Priority, Queue, RunOrder};
use repeat::RetryState;

/// The plan for a session: which tests to run, how often, and with which settings.
#[derive(Debug)]
pub struct Session {
    /// The harness program that executes the runs.
    pub program: Program,
    /// The harness for the first run of each test, if it differs from `program`. The first run
    /// checks whether servers in other languages are deterministic.
    pub first_run_program: Option<Program>,
    /// Programs that override `program` for individual tests, by test ID. They are used when all
    /// labs of a course are tested together.
    pub programs_by_test: std::collections::BTreeMap<String, Program>,
    /// The tests, in the order in which each iteration starts them.
    pub tests: Vec<PlannedTest>,
    /// Copies of `tests` that use the real clock. The session uses them to repeat a run that cannot
    /// be simulated, and to check whether a simulated failure also occurs on the real clock. Empty
    /// if this session never falls back to the real clock.
    pub(crate) real_clock_tests: Vec<PlannedTest>,
    /// The order in which the runs are started.
    pub order: RunOrder,
    /// Number of runs of each test.
    pub count: u64,
    /// The runs that are added to these runs.
    pub added: AddedRuns,
    /// The limit on how many runs execute concurrently.
    pub jobs: Jobs,
    /// Whether the session stops at the first failure.
    pub fail_fast: bool,
    /// Whether a warning about the submission fails a run.
    pub(crate) denies_warnings: bool,
    /// The base seed from which the seed of each run is derived.
    pub seed: u64,
    /// The shard, which determines the subset of the runs that this process executes.
    pub shard: Shard,
    /// Policy that decides which thread runs next under the simulated clock.
    pub policy: Policy,
    /// Whether each server runs in a separate process. `None` if this kind of submission offers no
    /// choice.
    pub isolation: Option<Isolation>,
    /// Whether the servers may share state in one process. The isolation `auto` then isolates the
    /// first run of each test.
    pub may_share_state: bool,
    /// Verbosity of the logs.
    pub vlevel: u8,
    /// Tracks hanging runs, and decides which tests to stop running.
    pub(crate) hang_tracker: HangTracker,
    /// The state for retrying failed seeds, by test index. Empty if no points are awarded.
    pub(crate) retries: Vec<RetryState>,
}

/// A test of a session, with the clock and the limits for its runs.
#[derive(Clone, Debug)]
pub struct PlannedTest {
    /// Full ID of the test.
    pub id: String,
    /// The contract that the submission must implement for this test, if any.
    pub(crate) contract: Option<String>,
    /// Limits that override the test's default limits.
    pub limit_overrides: Limits,
    /// The clock on which the test runs.
    pub clock: Clock,
    /// The machine resources that the process of one run may use.
    pub allowance: Allowance,
    /// The load that one run puts on the machine.
    pub(crate) load: Load,
}

/// The placeholder test ID for runs that execute a scenario.
pub(crate) const SCENARIO_TEST_ID: &str = "explore";

impl PlannedTest {
    /// Plans the runnable tests of the implemented `suites` with the settings in `environment`. The
    /// tests in `suites` must already have their effective limits.
    pub fn from_suites(suites: &[SuiteInfo], environment: &RunEnvironment) -> Vec<Self> {
        let runnable_suites =
            suites.iter().filter(|suite| suite.implemented && suite.kind == SuiteKind::Runs);
        runnable_suites
            .flat_map(|suite| {
                let clock = suite.clock(environment.clock);
                let load = Load::of(clock, suite.effort);
                suite.tests.iter().map(move |test| {
                    let time_s = test.limits.time_s.unwrap_or(DEFAULT_TIME_LIMIT_S);
                    Self {
                        id: test.id.clone(),
                        contract: suite.needs.clone(),
                        limit_overrides: environment.limits.overrides(&test.id),
                        clock,
                        allowance: Allowance {
                            processes: suite.processes,
                            nodes: suite.nodes,
                            ..Allowance::for_test(clock, time_s)
                        },
                        load,
                    }
                })
            })
            .collect()
    }

    /// Raises the resource limits of a simulated test in Go. `on_real_clock` is the same test on
    /// the real clock.
    ///
    /// The judge (the process that executes the test) may start the test several times, for example
    /// to check whether a run has stalled. Each attempt may need as much CPU time as a run on the
    /// real clock. The judge enforces the CPU limit of each attempt itself. It must not be killed
    /// before it can report where the goroutines are stuck.
    pub fn allow_go_attempts(&mut self, on_real_clock: &Self) {
        const MAX_ATTEMPTS: u32 = 4;
        let real = &on_real_clock.allowance;
        self.allowance.wall = self.allowance.wall.max(real.wall.saturating_mul(MAX_ATTEMPTS));
        self.allowance.cpu = self.allowance.cpu.max(real.cpu);
    }

    /// Returns the isolation mode for one run of this test. A test that spawns processes itself
    /// always gets full isolation. See [`Isolation::for_run`] for `checks_sharing`.
    pub fn run_isolation(&self, isolation: Isolation, checks_sharing: bool) -> Isolation {
        if self.allowance.processes {
            Isolation::Full
        } else {
            isolation.for_run(checks_sharing, self.clock)
        }
    }

    /// Creates a planned test that runs `scenario`, for an exploration.
    pub fn from_scenario(scenario: &Scenario, environment: &RunEnvironment) -> Self {
        let overrides = environment.limits.overrides(SCENARIO_TEST_ID);
        let scenario_s = f64::from(scenario.until.0) / 1000.0;
        // This time only decides when `grader` kills the process of a run on the real clock.
        let time_s = overrides.time_s.unwrap_or(scenario_s + DEFAULT_TIME_LIMIT_S);
        let allowance = Allowance { nodes: true, ..Allowance::for_test(environment.clock, time_s) };
        let load = Load::of(environment.clock, Weight::Normal);
        let (id, contract) = (SCENARIO_TEST_ID.to_owned(), None);
        Self { id, contract, limit_overrides: overrides, clock: environment.clock, allowance, load }
    }
}

impl Session {
    /// Returns the maximum number of concurrent runs.
    pub fn max_concurrent_runs(&self) -> usize {
        self.jobs.max_parallel(self.tests.iter().map(|test| test.load))
    }

    /// Returns the number of worker threads. It can exceed `max_concurrent_runs`, because more runs
    /// fit on the machine if they fall back to the real clock.
    fn worker_count(&self) -> usize {
        let tests = self.tests.iter().chain(&self.real_clock_tests);
        self.jobs.max_parallel(tests.map(|test| test.load))
    }

    /// Returns how many runs of the test with index `test` this shard executes.
    pub(crate) fn planned_runs(&self, test: usize) -> u64 {
        self.shard.runs(test, self.count)
    }

    /// Returns how many runs this shard executes for all tests together.
    pub fn total_planned_runs(&self) -> u64 {
        (0..self.tests.len()).fold(0, |sum, test| sum.saturating_add(self.planned_runs(test)))
    }

    /// Returns the maximum number of runs of the test with index `test`, including added runs.
    /// Returns `None` if only time limits the runs.
    pub(crate) fn max_runs(&self, test: usize) -> Option<u64> {
        Some(self.planned_runs(test) + self.added.max_runs(test)?)
    }

    /// Returns the sum of [`max_runs`](Self::max_runs) for all tests.
    pub(crate) fn total_max_runs(&self) -> Option<u64> {
        let mut runs = (0..self.tests.len()).map(|test| self.max_runs(test));
        runs.try_fold(0, |sum, runs| Some(runs?.saturating_add(sum)))
    }

    /// Returns whether a violation of Raft's safety properties makes a run fail in the test with
    /// index `test`. Always returns `false` unless the test belongs to a lab in Go.
    pub(crate) fn enforces_raft_safety(&self, test: usize) -> bool {
        let request = || self.request(Job { test, iteration: 0 }, String::new());
        let observer = self.program_for_test(test).observer.as_ref();
        observer.is_some_and(|observer| observer.enforces_raft_safety(&request()))
    }

    /// Returns the program that executes the runs of the test with index `test`.
    fn program_for_test(&self, test: usize) -> &Program {
        self.programs_by_test.get(&self.tests[test].id).unwrap_or(&self.program)
    }

    /// Returns the program that executes the run with `seed` of the test with index `test`.
    fn program_for_run(&self, test: usize, seed: u64) -> &Program {
        let first = self.first_run_program.as_ref().filter(|_| self.is_first_run(test, seed));
        first.unwrap_or_else(|| self.program_for_test(test))
    }

    /// Returns whether `seed` is the seed of the first run of the test with index `test`.
    fn is_first_run(&self, test: usize, seed: u64) -> bool {
        seed == self.run_seed(Job { test, iteration: 0 })
    }

    /// Returns the seed of the run `job`.
    pub(crate) fn run_seed(&self, job: Job) -> u64 {
        match self.added.repeated_run(job) {
            Some(run) => run.seed,
            None => seeds::run_seed(self.seed, &self.tests[job.test].id, job.iteration),
        }
    }

    /// Returns the isolation mode for the run with `seed` of the test with index `test`. Returns
    /// `None` if this kind of submission offers no choice.
    fn run_isolation(&self, test: usize, seed: u64) -> Option<Isolation> {
        let repeated_run = self.added.failed_run(test).filter(|run| run.seed == seed);
        let checks_sharing = self.may_share_state
            && repeated_run.map_or_else(|| self.is_first_run(test, seed), |run| run.was_isolated);
        self.isolation.map(|isolation| self.tests[test].run_isolation(isolation, checks_sharing))
    }

    /// Returns the resource limits for the run with `seed` of the test with index `test`.
    fn run_allowance(&self, test: usize, seed: u64) -> Allowance {
        self.tests[test].allowance.with(self.run_isolation(test, seed).unwrap_or(Isolation::Full))
    }

    /// Builds the request that tells the harness to execute the run `job`.
    fn request(&self, job: Job, nonce: String) -> Request {
        let test = &self.tests[job.test];
        Request {
            clock: test.clock,
            policy: self.policy,
            vlevel: self.vlevel,
            limits: test.limit_overrides,
            denies_warnings: self.denies_warnings,
            ..Request::new(&test.id, self.run_seed(job), nonce)
        }
    }

    /// Executes the added runs that follow the planned runs. The arguments are those of
    /// [`run_iterations`](Self::run_iterations).
    pub(crate) fn run_added(
        &self,
        holder: &Holder<'_>,
        cancel: &CancelToken,
        collector: &mut Collector<'_>,
        reporter: &mut dyn Reporter,
    ) {
        self.run_iterations(self.count..u64::MAX, holder, cancel, collector, reporter);
        collector.plan_added_runs(self);
    }

    /// Executes all runs of `iterations`, or stops early if `cancel` is triggered.
    ///
    /// Each run needs CPU shares, so the shares that `holder` can acquire limit the number of
    /// concurrent runs. Events are sent to `reporter`, and results are stored in `collector`.
    pub(crate) fn run_iterations(
        &self,
        iterations: Range<u64>,
        holder: &Holder<'_>,
        cancel: &CancelToken,
        collector: &mut Collector<'_>,
        reporter: &mut dyn Reporter,
    ) {
        let count = iterations.end.saturating_sub(iterations.start);
        let runs = (self.tests.len() as u64).saturating_mul(count);
        let workers = runs.min(self.worker_count() as u64);
        let is_added = iterations.start >= self.count;
        let repeats = self.added.repeats().filter(|_| iterations.start == 0).collect();
        let queue = Queue::new(self.tests.len(), iterations, self.order).starting_with(repeats);
        let (cancelled_sender, cancelled_runs) = crossbeam_channel::unbounded();
        let work = SessionWork {
            session: self,
            explanation_budget: ExplanationBudget::default(),
            queue,
            is_added,
            cancelled_sender,
        };
        let mut has_stopped = false;
        pool::run_all(&work, workers, holder, cancel, |message| {
            match message {
                // Ignore messages after the session has stopped. The workers run ahead of this
                // thread, and the report must not depend on how far ahead they are.
                _ if has_stopped => {}
                Message::Started(job) => {
                    reporter.on_event(&Event::RunStarted { job, seed: self.run_seed(job) });
                }
                Message::Finished(job, run) => {
                    let has_overrun = self.handle_finished_run(job, &run, collector, reporter);
                    has_stopped = self.fail_fast && has_overrun;
                    if has_stopped {
                        cancel.cancel();
                    }
                }
                Message::Quiet => {}
            }
            if let Some(forecast) = &mut collector.forecast {
                work.queue.set_order(forecast.choose_order());
            }
            collector.write_interim_if_due();
        });
        if let Some(forecast) = &mut collector.forecast {
            cancelled_runs.try_iter().for_each(|(job, run)| forecast.record_cancelled(job, &run));
        }
    }

    /// Records and reports a finished run. Some suites share one time limit for each iteration.
    /// Returns `true` if this run made its iteration exceed that limit.
    fn handle_finished_run(
        &self,
        job: Job,
        run: &FinishedRun,
        collector: &mut Collector<'_>,
        reporter: &mut dyn Reporter,
    ) -> bool {
        let (outcome, noted) = collector.record_result(self, job, run);
        let has_overrun = noted.overrun.is_some();
        let log = &run.result.log;
        reporter.on_event(&Event::RunFinished { job, outcome: &outcome, effect: noted, log });
        has_overrun
    }
}

/// Supplies the runs of a session to the worker pool.
struct SessionWork<'a> {
    session: &'a Session,
    queue: Queue,
    /// Whether the queue contains the added runs that follow the planned runs.
    is_added: bool,
    explanation_budget: ExplanationBudget,
    /// Receives the runs that were cancelled after they had started.
    cancelled_sender: crossbeam_channel::Sender<(Job, FinishedRun)>,
}

impl pool::RunSource for SessionWork<'_> {
    type Job = Job;

    fn next_job(&self) -> Option<Job> {
        let Session { added, hang_tracker, shard, .. } = self.session;
        let priority = |test| {
            if self.is_added && !added.is_open(test) {
                Priority::Skip
            } else {
                hang_tracker.priority(test)
            }
        };
        loop {
            let job = self.queue.pop(priority)?;
            if shard.has(job.test, job.iteration) && (!self.is_added || added.admit(job)) {
                return Some(job);
            }
        }
    }

    fn required_shares(&self, job: &Job) -> usize {
        self.session.jobs.shares_per_run(self.session.tests[job.test].load)
    }

    fn program(&self, job: &Job) -> &Program {
        self.session.program_for_run(job.test, self.session.run_seed(*job))
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        self.session.request(*job, nonce)
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.run_allowance(job.test, self.session.run_seed(*job))
    }

    fn retries(&self, job: &Job) -> Option<&RetryState> {
        self.session.retries.get(job.test)
    }

    fn fallback_clock(&self, job: &Job, result: &RunResult) -> Option<FallbackClock<'_>> {
        let session = self.session;
        let is_unjudged =
            result.failure().is_some_and(|failure| failure.kind == FailureKind::NeedsRealClock);
        let test = session.real_clock_tests.get(job.test).filter(|_| is_unjudged)?;
        session.hang_tracker.record_result(job.test, result);
        let share = session.jobs.shares_per_run(test.load);
        Some(FallbackClock { clock: test.clock, share, allowance: &test.allowance })
    }

    fn wants_explanation(&self, job: &Job) -> bool {
        self.explanation_budget.admit(*job)
    }

    fn stops_at_failure(&self) -> bool {
        self.session.fail_fast
    }

    fn on_finished(&self, job: &Job, result: &RunResult, cancel: &CancelToken) {
        self.session.hang_tracker.record_result(job.test, result);
        self.session.added.record(job.test, result);
        if self.session.fail_fast && !result.passed() {
            cancel.cancel();
        }
    }

    fn on_cancelled(&self, job: Job, run: FinishedRun) {
        let _ = self.cancelled_sender.send((job, run));
    }
}
