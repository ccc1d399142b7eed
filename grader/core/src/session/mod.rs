//! A session: every selected test, many times.
//!
//! ```text
//! queue ─► pool ─► collect ─► events ─► progress
//!                     └─────► report
//! ```

pub mod about;
pub mod collect;
mod control;
mod course_race;
pub mod deadline;
pub mod early_stop;
pub mod event;
pub(crate) mod hang_tracker;
pub mod interim;
pub mod logs;
pub mod part;
pub mod pool;
pub mod probe;
pub mod progress;
pub mod queue;
pub mod repeat;
pub mod replay_line;
pub mod second_opinion;
pub mod timelines;
pub mod unfinished;

use std::ops::Range;

use protocol::{
    Clock, FailureKind, Isolation, Limits, Policy, Request, SuiteInfo, SuiteKind, Weight,
};
use reports::Shard;
use runner::shares::{Holder, Load};
use runner::{Allowance, CancelToken, Program, RunResult};
use scenario::Scenario;

use crate::plan::jobs::Jobs;
use crate::plan::seeds;
use crate::plan::world::World;
use collect::Collector;
use event::{Event, Reporter};
use hang_tracker::HangTracker;
use pool::{Message, NextClock};
use queue::{Job, Order, Queue};
use repeat::Repeats;

/// The tests to run, how often, and how.
#[derive(Debug)]
pub struct Session {
    /// The harness.
    pub program: Program,
    /// The harness for each test's first run, where it differs: that run checks whether servers in
    /// other languages are deterministic.
    pub first: Option<Program>,
    /// Programs in its place for the labs of a whole course, by the ids of their tests.
    pub programs: std::collections::BTreeMap<String, Program>,
    /// The tests, in the order in which each iteration starts them.
    pub tests: Vec<PlannedTest>,
    /// The same tests on the real clock, for runs that the simulated one cannot judge; empty where
    /// it judges all.
    pub(crate) on_real_clock: Vec<PlannedTest>,
    /// The order of its runs.
    pub order: Order,
    /// Runs of each test.
    pub count: u64,
    /// Runs at a time.
    pub jobs: Jobs,
    /// Whether the first failure ends everything.
    pub fail_fast: bool,
    /// Base seed.
    pub seed: u64,
    /// The part of the runs that is made here.
    pub shard: Shard,
    /// Policy that decides which thread runs next under the simulated clock.
    pub policy: Policy,
    /// Whether servers have processes of their own; none where there is no choice.
    pub isolation: Option<Isolation>,
    /// Verbosity of the logs.
    pub vlevel: u8,
    /// Decides which tests are given up.
    pub(crate) hang_tracker: HangTracker,
    /// The repetitions of failing seeds, for each test; empty where no points are at stake.
    pub(crate) repeats: Vec<Repeats>,
}

/// One of the tests.
#[derive(Clone, Debug)]
pub struct PlannedTest {
    /// Full id.
    pub id: String,
    /// The contract that it is about.
    pub contract: Option<String>,
    /// Limits that replace the test's own.
    pub overrides: Limits,
    /// The clock that it runs on.
    pub clock: Clock,
    /// Resources of the machine that its process may use.
    pub allowance: Allowance,
    /// Part of the machine that it takes.
    pub load: Load,
}

/// The id that stands in place of a test's where a scenario is run.
pub(crate) const EXPLORE: &str = "explore";

/// Seconds that a run may take when neither its test nor anybody else sets a limit; for its process
/// on the real clock, not for its verdict.
const TIME_LIMIT_S: f64 = 120.0;

impl PlannedTest {
    /// The tests of `suites` that are run, whose limits are those in force, in a world of `world`'s
    /// kind.
    pub fn of_suites(suites: &[SuiteInfo], world: &World) -> Vec<Self> {
        let implemented =
            suites.iter().filter(|suite| suite.implemented && suite.kind == SuiteKind::Runs);
        implemented
            .flat_map(|suite| {
                let clock = suite.clock(world.clock);
                let load = Load::of(clock, suite.effort);
                suite.tests.iter().map(move |test| {
                    let time_s = test.limits.time_s.unwrap_or(TIME_LIMIT_S);
                    Self {
                        id: test.id.clone(),
                        contract: suite.needs.clone(),
                        overrides: world.limits.overrides(&test.id),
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

    /// How one of its runs is hosted. A test that starts processes itself always has them.
    pub fn hosting(&self, isolation: Isolation, is_first: bool) -> Isolation {
        if self.allowance.processes {
            Isolation::Full
        } else {
            isolation.of_run(is_first, self.clock)
        }
    }

    /// A scenario of an exploration in place of a test.
    pub fn of_scenario(scenario: &Scenario, world: &World) -> Self {
        let overrides = world.limits.overrides(EXPLORE);
        let safety_s = f64::from(scenario.until.0) / 1000.0;
        let time_s = overrides.time_s.unwrap_or(safety_s + TIME_LIMIT_S);
        let allowance = Allowance { nodes: true, ..Allowance::for_test(world.clock, time_s) };
        let load = Load::of(world.clock, Weight::Normal);
        let (id, contract) = (EXPLORE.to_owned(), None);
        Self { id, contract, overrides, clock: world.clock, allowance, load }
    }
}

impl Session {
    /// Most runs at a time.
    pub fn at_a_time(&self) -> usize {
        self.jobs.at_most(self.tests.iter().map(|test| test.load))
    }

    /// Threads that make them. On the real clock, should it be needed, more runs have room.
    fn workers(&self) -> usize {
        let tests = self.tests.iter().chain(&self.on_real_clock);
        self.jobs.at_most(tests.map(|test| test.load))
    }

    /// Runs that are made here of the test with this index.
    pub fn planned(&self, test: usize) -> u64 {
        self.shard.runs(test, self.count)
    }

    /// Runs that are made here of all tests.
    pub fn all_planned(&self) -> u64 {
        (0..self.tests.len()).fold(0, |sum, test| sum.saturating_add(self.planned(test)))
    }

    /// The program that makes the runs of the test with this index.
    fn program_of(&self, test: usize) -> &Program {
        self.programs.get(&self.tests[test].id).unwrap_or(&self.program)
    }

    /// The program that makes the run of the test with this index and this seed.
    fn program_for(&self, test: usize, seed: u64) -> &Program {
        let first = self.first.as_ref().filter(|_| self.is_first(test, seed));
        first.unwrap_or_else(|| self.program_of(test))
    }

    /// Whether `seed` is that of the first run of the test with this index.
    fn is_first(&self, test: usize, seed: u64) -> bool {
        seed == self.seed_of(Job { test, iteration: 0 })
    }

    /// The seed of a run.
    pub(crate) fn seed_of(&self, job: Job) -> u64 {
        seeds::of_run(self.seed, &self.tests[job.test].id, job.iteration)
    }

    /// How the run of the test with this index and this seed is hosted, if there is a choice.
    fn isolation_of(&self, test: usize, seed: u64) -> Option<Isolation> {
        let is_first = self.is_first(test, seed);
        self.isolation.map(|isolation| self.tests[test].hosting(isolation, is_first))
    }

    /// The resources of that run.
    fn allowance_of(&self, test: usize, seed: u64) -> Allowance {
        self.tests[test].allowance.with(self.isolation_of(test, seed).unwrap_or(Isolation::Full))
    }

    /// The request to the harness for a run.
    fn request(&self, job: Job, nonce: String) -> Request {
        let test = &self.tests[job.test];
        Request {
            clock: test.clock,
            policy: self.policy,
            vlevel: self.vlevel,
            limits: test.overrides,
            ..Request::new(&test.id, self.seed_of(job), nonce)
        }
    }

    /// Makes the runs of these iterations, as many at a time as `holder` may have shares for, or
    /// until `cancel`. All that happens is told to `reporter`; what was found is then in
    /// `collector`.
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
        let workers = runs.min(self.workers() as u64);
        let queue = Queue::new(self.tests.len(), iterations, self.order);
        let runs = Runs { session: self, queue };
        let mut has_stopped = false;
        pool::run_all(&runs, workers, holder, cancel, |message| {
            match message {
                // Workers run ahead of this thread. How far must not show in the report.
                _ if has_stopped => {}
                Message::Started(job) => {
                    collector.begin(job);
                    reporter.see(&Event::RunStarted { job, seed: self.seed_of(job) });
                }
                Message::Finished(job, result) => {
                    let overrun = self.finished(job, &result, collector, reporter);
                    has_stopped = self.fail_fast && overrun;
                    if has_stopped {
                        cancel.cancel();
                    }
                }
                Message::Quiet => {}
            }
            collector.tend();
        });
    }

    /// Takes in a run that ended. Returns whether its iteration took too long with it.
    fn finished(
        &self,
        job: Job,
        result: &RunResult,
        collector: &mut Collector<'_>,
        reporter: &mut dyn Reporter,
    ) -> bool {
        let (outcome, noted) = collector.take(self, job, result);
        let overrun = noted.overrun.is_some();
        reporter.see(&Event::RunFinished { job, outcome: &outcome, noted });
        if let Some((verdict, runs, failed)) = collector.decided(self, job) {
            let figures = collector.aggregate.figures(&outcome.test);
            let test = job.test;
            reporter.see(&Event::TestDecided { test, verdict, runs, failed, figures });
        }
        overrun
    }
}

/// The runs of a session.
struct Runs<'a> {
    session: &'a Session,
    queue: Queue,
}

impl pool::Work for Runs<'_> {
    type Job = Job;

    fn take(&self) -> Option<Job> {
        loop {
            let job = self.queue.take(|test| self.session.hang_tracker.turn(test))?;
            if self.session.shard.has(job.test, job.iteration) {
                return Some(job);
            }
        }
    }

    fn share(&self, job: &Job) -> usize {
        self.session.jobs.share(self.session.tests[job.test].load)
    }

    fn program(&self, job: &Job) -> &Program {
        self.session.program_for(job.test, self.session.seed_of(*job))
    }

    fn request(&self, job: &Job, nonce: String) -> Request {
        self.session.request(*job, nonce)
    }

    fn allowance(&self, job: &Job) -> Allowance {
        self.session.allowance_of(job.test, self.session.seed_of(*job))
    }

    fn repeats(&self, job: &Job) -> Option<&Repeats> {
        self.session.repeats.get(job.test)
    }

    fn on_next_clock(&self, job: &Job, result: &RunResult) -> Option<NextClock<'_>> {
        let session = self.session;
        let is_open = result.failure().is_some_and(|why| why.kind == FailureKind::NeedsRealClock);
        let test = session.on_real_clock.get(job.test).filter(|_| is_open)?;
        session.hang_tracker.notice(job.test, result);
        let share = session.jobs.share(test.load);
        Some(NextClock { clock: test.clock, share, allowance: &test.allowance })
    }

    fn ended(&self, job: &Job, result: &RunResult, cancel: &CancelToken) {
        self.session.hang_tracker.notice(job.test, result);
        if self.session.fail_fast && !result.passed() {
            cancel.cancel();
        }
    }
}
