//! One run: drawn and made.

use std::sync::Arc;

use protocol::{Clock, Failure, FailureKind, Isolation, Policy, Request};
use runner::shares::{Holder, Load};
use runner::{Allowance, CancelToken, Program, RunResult};
use scenario::Scenario;

use super::plan::Search;
use crate::build::{Harness, go};
use crate::plan::jobs::Jobs;
use crate::plan::seeds;
use crate::session::EXPLORE;
use crate::session::pool::{self, Message, Work};

/// One run, to the last detail.
#[derive(Clone, Debug)]
pub struct DrawnRun {
    /// The scenario: what is done to the cluster.
    pub scenario: Arc<Scenario>,
    /// Seed of every choice of the run.
    pub seed: u64,
    /// Policy that decides which thread runs next.
    pub policy: Policy,
}

/// Policies of which each run draws one. Few delays leave a run much as the network makes it; many
/// let threads overtake each other everywhere. With PCT a thread may wait very long for another.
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
/// Steps over which PCT spreads its changes: about what a run takes.
const PCT_LENGTH: u64 = 50_000;

impl DrawnRun {
    /// Run number `run`, from 0, of `search`.
    pub fn draw(search: &Search, run: u64) -> Self {
        let seed = seeds::of_run(search.seed, EXPLORE, run);
        let scenario = Arc::new((search.draw)(seed, &search.options));
        Self { scenario, seed, policy: search.policy.unwrap_or_else(|| policy_of(seed)) }
    }

    /// The same scenario on another schedule. Number 0 is this run itself; even numbers have
    /// its policy, and so do all unless the runtime `has_policies`.
    pub(crate) fn variation(&self, number: u64, has_policies: bool) -> Self {
        if number == 0 {
            return self.clone();
        }
        let seed = seeds::of_run(self.seed, "shrink", number);
        let policy =
            if number.is_multiple_of(2) || !has_policies { self.policy } else { policy_of(seed) };
        Self { scenario: Arc::clone(&self.scenario), seed, policy }
    }

    /// The same seed and policy with another scenario.
    pub fn with(&self, scenario: Scenario) -> Self {
        Self { scenario: Arc::new(scenario), ..self.clone() }
    }
}

pub(super) fn policy_of(seed: u64) -> Policy {
    let draw = seeds::of_run(seed, "policy", 0);
    POLICIES[(draw % POLICIES.len() as u64) as usize]
}

/// Whether a failure says nothing about the submission.
pub fn is_undetermined(failure: &Failure) -> bool {
    failure.kind.says_nothing() || failure.kind == FailureKind::Killed
}

/// Whether a run failed in a way that says something about the submission.
pub fn is_violation(result: &RunResult) -> bool {
    result.failure().is_some_and(|failure| !is_undetermined(failure))
}

/// The workers that make the runs.
#[derive(Debug)]
pub struct ExploreWorkers<'a> {
    /// The harness.
    program: Program,
    /// Resources of a run, which has one process unless all are isolated.
    allowance: Allowance,
    /// The kinds of the contracts that the submission implements.
    kinds: Vec<String>,
    /// Whether a policy changes a run. In Go, none does.
    pub(super) has_policies: bool,
    /// Runs at a time.
    pub jobs: Jobs,
    /// Their part of the machine.
    pub holder: &'a Holder<'a>,
}

impl<'a> ExploreWorkers<'a> {
    /// Workers for runs of `harness`.
    pub fn new(harness: &Harness, jobs: Jobs, holder: &'a Holder<'a>) -> Self {
        if let Some(player) = go::explorer(harness) {
            let kinds = player.catalogue.explorers.clone().unwrap_or_default();
            let program = player.program();
            return Self {
                program,
                allowance: go_labs::scenarios::allowance(),
                kinds,
                has_policies: false,
                jobs,
                holder,
            };
        }
        let isolation = harness.isolation.unwrap_or(Isolation::Full).of_run(false, Clock::Sim);
        let allowance = Allowance { nodes: true, ..Allowance::for_test(Clock::Sim, 0.0) };
        let implemented = harness.catalogue.suites.iter().filter(|suite| suite.implemented);
        let kinds = implemented.filter_map(|suite| suite.needs.clone()).collect();
        let (program, allowance) = (harness.program(), allowance.with(isolation));
        Self { program, allowance, kinds, has_policies: true, jobs, holder }
    }

    /// Whether the submission implements the contract of this kind.
    pub fn implements(&self, kind: &String) -> bool {
        self.kinds.contains(kind)
    }

    /// Makes the runs that `next` gives, each known by a number, and hands each end to `on_end`,
    /// until there is no next or `cancel` stops it. `notice` sees each end before the next run
    /// begins in its place.
    pub fn make(
        &self,
        next: impl Fn() -> Option<(u64, DrawnRun)> + Sync,
        notice: impl Fn(u64, &DrawnRun, &RunResult) + Sync,
        cancel: &CancelToken,
        mut on_end: impl FnMut(u64, DrawnRun, RunResult),
    ) {
        let drawn = DrawnRuns { workers: self, next, notice };
        pool::run_all(&drawn, self.jobs.simulated() as u64, self.holder, cancel, |message| {
            if let Message::Finished((number, drawn), result) = message {
                on_end(number, drawn, *result);
            }
        });
    }

    /// Makes the run of `test` with this seed and policy.
    ///
    /// # Errors
    /// When no nonce can be drawn.
    pub fn make_test(
        &self,
        test: &str,
        seed: u64,
        policy: Policy,
        cancel: &CancelToken,
    ) -> std::io::Result<RunResult> {
        let request = Request { policy, ..Request::new(test, seed, runner::secret::nonce()?) };
        Ok(runner::run_once(&self.program, &request, &self.allowance, cancel))
    }

    /// Makes one run; none when `cancel` stopped it.
    pub(crate) fn make_one(&self, drawn: &DrawnRun, cancel: &CancelToken) -> Option<RunResult> {
        let taken = std::sync::atomic::AtomicBool::new(false);
        let mut ended = None;
        let once = || {
            let first = !taken.swap(true, std::sync::atomic::Ordering::Relaxed);
            first.then(|| (0, drawn.clone()))
        };
        self.make(once, |_, _, _| {}, cancel, |_, _, result| ended = Some(result));
        ended
    }
}

/// Runs as the pool takes them.
struct DrawnRuns<'a, N, E> {
    workers: &'a ExploreWorkers<'a>,
    next: N,
    notice: E,
}

impl<N, E> Work for DrawnRuns<'_, N, E>
where
    N: Fn() -> Option<(u64, DrawnRun)> + Sync,
    E: Fn(u64, &DrawnRun, &RunResult) + Sync,
{
    type Job = (u64, DrawnRun);

    fn take(&self) -> Option<Self::Job> {
        (self.next)()
    }

    fn share(&self, _: &Self::Job) -> usize {
        self.workers.jobs.share(Load::Core)
    }

    fn program(&self, _: &Self::Job) -> &Program {
        &self.workers.program
    }

    fn request(&self, (_, drawn): &Self::Job, nonce: String) -> Request {
        Request {
            policy: drawn.policy,
            scenario: Some(drawn.scenario.to_string()),
            ..Request::new(EXPLORE, drawn.seed, nonce)
        }
    }

    fn allowance(&self, _: &Self::Job) -> Allowance {
        self.workers.allowance.clone()
    }

    fn ended(&self, (run, drawn): &Self::Job, result: &RunResult, _: &CancelToken) {
        (self.notice)(*run, drawn, result);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_follows_from_the_base_seed_and_its_number() {
        let drawn = |base, run| {
            let DrawnRun { scenario, seed, policy } =
                DrawnRun::draw(&Search { seed: base, ..Search::default() }, run);
            (scenario.to_string(), seed, policy.to_string())
        };
        assert_eq!(drawn(7, 3), drawn(7, 3));
        assert_ne!(drawn(7, 3), drawn(7, 4));
        assert_ne!(drawn(7, 3), drawn(8, 3));
    }
}
