//! Generates the inputs of an exploration run from a seed, and executes such runs on a worker pool.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::{Clock, Failure, FailureKind, Isolation, Policy, Request};
use runner::shares::{Holder, Load};
use runner::{Allowance, CancelToken, Program, RunResult};
use scenario::Scenario;

use super::plan::SearchConfig;
use crate::build::{Harness, go};
use crate::plan::jobs::Jobs;
use crate::plan::seeds;
use crate::session::SCENARIO_TEST_ID;
use crate::session::pool::{self, FinishedRun, Message, RunSource};
use crate::session::usual_time::UsualTime;

/// The inputs that completely determine one exploration run.
#[derive(Clone, Debug)]
pub struct RunSpec {
    /// The scenario, which lists the faults and other events that are applied to the cluster.
    pub scenario: Arc<Scenario>,
    /// Seed for all random choices in the run.
    pub seed: u64,
    /// Policy that decides which thread runs next.
    pub policy: Policy,
}

/// Scheduling policies from which each run picks one at random.
///
/// With rare delays, the network mostly determines the order of events. Frequent delays reorder
/// threads everywhere. With PCT (probabilistic concurrency testing), one thread may wait a very
/// long time for another.
const POLICIES: [Policy; 9] = [
    Policy::Random { delay_one_in: 0 },
    Policy::Random { delay_one_in: 10 },
    Policy::Random { delay_one_in: 40 },
    Policy::Random { delay_one_in: 40 },
    Policy::Random { delay_one_in: 200 },
    Policy::Random { delay_one_in: 1000 },
    Policy::Pct { depth: 1, length: PCT_LENGTH },
    Policy::Pct { depth: 3, length: PCT_LENGTH },
    Policy::Pct { depth: 10, length: PCT_LENGTH },
];
/// Number of scheduler steps over which the PCT policy spreads its priority changes. This is
/// roughly the length of a run.
const PCT_LENGTH: u64 = 50_000;

impl RunSpec {
    /// Generates the inputs for run number `run` of `search`. Runs are numbered from 0.
    pub(crate) fn generate(search: &SearchConfig, run: u64) -> Self {
        let seed = seeds::run_seed(search.seed, SCENARIO_TEST_ID, run);
        let scenario = Arc::new((search.generate_scenario)(seed, &search.options));
        Self { scenario, seed, policy: search.policy.unwrap_or_else(|| policy_for_seed(seed)) }
    }

    /// Returns a run with the same scenario but a different seed, and therefore a different
    /// schedule. Variation 0 is this run itself. Odd variations also pick a random policy, unless
    /// `has_policies` is `false`.
    pub(crate) fn variation(&self, number: u64, has_policies: bool) -> Self {
        if number == 0 {
            return self.clone();
        }
        let seed = seeds::run_seed(self.seed, "shrink", number);
        let policy = if number.is_multiple_of(2) || !has_policies {
            self.policy
        } else {
            policy_for_seed(seed)
        };
        Self { scenario: Arc::clone(&self.scenario), seed, policy }
    }

    /// Returns a run with the same seed and policy, but with the given `scenario`.
    pub(crate) fn with_scenario(&self, scenario: Scenario) -> Self {
        Self { scenario: Arc::new(scenario), ..self.clone() }
    }
}

pub(super) fn policy_for_seed(seed: u64) -> Policy {
    let draw = seeds::run_seed(seed, "policy", 0);
    POLICIES[(draw % POLICIES.len() as u64) as usize]
}

/// Returns `true` if `failure` does not show whether the submission is correct. Examples are an
/// internal error and a killed process.
pub(crate) fn is_undetermined(failure: &Failure) -> bool {
    failure.kind.says_nothing() || failure.kind == FailureKind::Killed
}

/// Returns `true` if the run failed and the failure is attributable to the submission.
pub(crate) fn is_violation(result: &RunResult) -> bool {
    result.failure().is_some_and(|failure| !is_undetermined(failure))
}

/// The worker pool that executes the runs of an exploration.
#[derive(Debug)]
pub struct ExploreWorkers<'a> {
    /// The harness program that executes each run.
    program: Program,
    /// Resource limits of a run. For a Rust lab, the limits depend on whether each server runs in
    /// its own process.
    allowance: Allowance,
    /// The names of the contracts (lab interfaces) that the submission implements.
    contract_kinds: Vec<String>,
    /// Whether the scheduling policy affects a run. This is `false` for labs in Go.
    pub(super) has_policies: bool,
    /// Whether a warning about the submission fails a run.
    pub denies_warnings: bool,
    /// Number of runs to execute in parallel.
    pub(crate) jobs: Jobs,
    /// The handle through which the workers reserve their share of the machine's CPUs.
    pub(crate) holder: &'a Holder<'a>,
    usual_time: Mutex<UsualTime>,
    /// Whether a cancelled run had taken far longer than the finished runs.
    may_hang: AtomicBool,
}

impl<'a> ExploreWorkers<'a> {
    /// Creates workers that execute runs with `harness`.
    pub fn new(harness: &Harness, jobs: Jobs, holder: &'a Holder<'a>) -> Self {
        let player = go::explorer(harness);
        let (allowance, contract_kinds) = if let Some(player) = player {
            (
                grader_go::scenarios::allowance(),
                player.catalogue.explorers.clone().unwrap_or_default(),
            )
        } else {
            let isolation = harness.isolation.unwrap_or(Isolation::Full).for_run(false, Clock::Sim);
            let allowance = Allowance { nodes: true, ..Allowance::for_test(Clock::Sim, 0.0) };
            let implemented = harness.catalogue.suites.iter().filter(|suite| suite.implemented);
            (
                allowance.with(isolation),
                implemented.filter_map(|suite| suite.needs.clone()).collect(),
            )
        };
        Self {
            program: player.unwrap_or(harness).program(),
            allowance,
            contract_kinds,
            has_policies: player.is_none(),
            denies_warnings: false,
            jobs,
            holder,
            usual_time: Mutex::default(),
            may_hang: AtomicBool::default(),
        }
    }

    /// Returns `true` if the submission implements the contract of the given `kind`.
    pub fn implements(&self, kind: &String) -> bool {
        self.contract_kinds.contains(kind)
    }

    /// Executes the numbered runs that `next` returns, until it returns `None` or `cancel` is
    /// triggered. Passes the result of each run to `on_end`.
    ///
    /// `observe` also receives each result, and is called before the same worker starts its next
    /// run.
    pub(crate) fn run_all(
        &self,
        next: impl Fn() -> Option<(u64, RunSpec)> + Sync,
        observe: impl Fn(u64, &RunSpec, &RunResult) + Sync,
        cancel: &CancelToken,
        mut on_end: impl FnMut(u64, RunSpec, RunResult),
    ) {
        let queue = RunQueue { workers: self, next, observe };
        pool::run_all(
            &queue,
            self.jobs.max_parallel_simulated() as u64,
            self.holder,
            cancel,
            |message| {
                if let Message::Finished((number, spec), mut run) = message {
                    if let Some(record) = &mut run.result.record {
                        record.warnings.retain(|warning| !warning.is_about_scenario());
                    }
                    self.usual_time().record(&run);
                    on_end(number, spec, run.result);
                }
            },
        );
    }

    fn usual_time(&self) -> MutexGuard<'_, UsualTime> {
        self.usual_time.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether a cancelled run is suspected of hanging.
    pub(crate) fn may_hang(&self) -> bool {
        self.may_hang.load(Ordering::Relaxed)
    }

    /// Runs `test` once with the given seed and policy.
    ///
    /// # Errors
    /// Fails if no random nonce can be generated.
    pub fn run_test(
        &self,
        test: &str,
        seed: u64,
        policy: Policy,
        cancel: &CancelToken,
    ) -> std::io::Result<RunResult> {
        let request = Request { policy, ..Request::new(test, seed, runner::secret::nonce()?) };
        Ok(runner::run_once(&self.program, &request, &self.allowance, cancel))
    }

    /// Executes a single run. Returns `None` if `cancel` stopped the run.
    pub(crate) fn run_one(&self, spec: &RunSpec, cancel: &CancelToken) -> Option<RunResult> {
        let is_taken = AtomicBool::new(false);
        let mut outcome = None;
        let next_once = || {
            let is_first = !is_taken.swap(true, Ordering::Relaxed);
            is_first.then(|| (0, spec.clone()))
        };
        self.run_all(next_once, |_, _, _| {}, cancel, |_, _, result| outcome = Some(result));
        outcome
    }
}

/// Adapter that feeds exploration runs to the worker pool.
struct RunQueue<'a, N, E> {
    workers: &'a ExploreWorkers<'a>,
    next: N,
    observe: E,
}

impl<N, E> RunSource for RunQueue<'_, N, E>
where
    N: Fn() -> Option<(u64, RunSpec)> + Sync,
    E: Fn(u64, &RunSpec, &RunResult) + Sync,
{
    type Job = (u64, RunSpec);

    fn next_job(&self) -> Option<Self::Job> {
        (self.next)()
    }

    fn required_shares(&self, _: &Self::Job) -> usize {
        self.workers.jobs.shares_per_run(Load::Core)
    }

    fn program(&self, _: &Self::Job) -> &Program {
        &self.workers.program
    }

    fn request(&self, (_, spec): &Self::Job, nonce: String) -> Request {
        Request {
            policy: spec.policy,
            scenario: Some(spec.scenario.to_string()),
            denies_warnings: self.workers.denies_warnings,
            ..Request::new(SCENARIO_TEST_ID, spec.seed, nonce)
        }
    }

    fn allowance(&self, _: &Self::Job) -> Allowance {
        self.workers.allowance.clone()
    }

    fn on_finished(&self, (run, spec): &Self::Job, result: &RunResult, _: &CancelToken) {
        (self.observe)(*run, spec, result);
    }

    fn on_cancelled(&self, _: Self::Job, run: FinishedRun) {
        let may_hang = self.workers.usual_time().suggests_hang(&run);
        self.workers.may_hang.fetch_or(may_hang, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_run_is_determined_by_base_seed_and_run_number() {
        let generate = |base, run| {
            let RunSpec { scenario, seed, policy } =
                RunSpec::generate(&SearchConfig { seed: base, ..SearchConfig::default() }, run);
            (scenario.to_string(), seed, policy.to_string())
        };
        assert_eq!(generate(7, 3), generate(7, 3));
        assert_ne!(generate(7, 3), generate(7, 4));
        assert_ne!(generate(7, 3), generate(8, 3));
    }
}
