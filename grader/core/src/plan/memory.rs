//! Connects `grader run` with the failures that the history remembers for a package.

use protocol::Isolation;
use reports::model::TestReport;
use reports::{Report, replay};
use runner::failure_memory::{self, FailedRun, FailureMemory, RememberedFailure};
use runner::failure_memory::{TestKey, TestResults};

use super::seeds::run_seed;
use super::submission::Source;
use super::{BaseConfig, TestPlan};
use crate::cli::{self, Command, ReplayArgs, RunArgs};
use crate::session::added_runs::Recheck;
use crate::session::{PlannedTest, Session};
use crate::terminal;

/// The memory of a package, and the way in which one command uses it.
#[derive(Debug)]
pub struct MemoryPlan {
    memory: FailureMemory,
    /// The failures whose tests get additional runs. Empty if the user has specified the runs.
    failures: Vec<RememberedFailure>,
    /// Whether the base seed is random. Only then do tests get extra runs, and do passes count.
    has_random_seeds: bool,
}

impl MemoryPlan {
    /// Reads the memory of the package `source`. Returns `None` unless the user works in that
    /// package, outside CI.
    pub(super) fn new(args: &RunArgs, source: &Source, base: &BaseConfig) -> Option<Self> {
        let store = base.history().ok().filter(|_| base.is_started_inside(source))?;
        let memory = store.failure_memory(source.path());
        let has_seed = args.tests.batch.seed.or(base.settings.seed).is_some();
        let has_count =
            args.duration.is_none() && args.tests.count.or(base.settings.count).is_some();
        let failures = if has_seed || has_count { Vec::new() } else { memory.failures() };
        Some(Self { memory, failures, has_random_seeds: !has_seed && !args.rerun_failed })
    }

    /// Returns a plan that records failures, but adds no runs.
    pub(super) fn without_added_runs(self) -> Self {
        Self { failures: Vec::new(), ..self }
    }

    fn failure(&self, test: &PlannedTest, policy: protocol::Policy) -> Option<&RememberedFailure> {
        self.failures.iter().find(|RememberedFailure { test: key, .. }| {
            key.id == test.id && key.clock == test.clock && key.policy == policy
        })
    }

    /// Returns the runs that `test` gets in addition to those of `plan`.
    pub(crate) fn recheck(&self, test: &PlannedTest, plan: &TestPlan) -> Recheck {
        let Some(failure) = self.failure(test, plan.environment.policy) else {
            return Recheck::default();
        };
        // With `--rerun-failed`, the planned runs usually contain the failed run.
        let is_planned = |run: &&FailedRun| {
            (0..plan.count).any(|number| run_seed(plan.seed, &test.id, number) == run.seed)
        };
        Recheck {
            failed_run: failure.run_to_repeat().filter(|run| !is_planned(run)).cloned(),
            total_runs: if self.has_random_seeds { failure.missing_passes() } else { 0 },
        }
    }

    /// Returns the line that tells the user about the additional runs of `session`, if it has any.
    pub fn announcement(&self, session: &Session) -> Option<String> {
        let tests = session.tests.iter().filter(|_| self.has_random_seeds);
        failure_memory::announcement(tests.filter_map(|test| self.failure(test, session.policy)))
    }

    /// Stores the results of `session` in the memory. An error only prints a warning.
    pub fn record(&self, session: &Session, report: &Report) {
        let results = session.tests.iter().enumerate().filter_map(|(index, planned)| {
            let test = report.tests().find(|test| test.id == planned.id)?;
            Some(TestResults {
                test: TestKey {
                    id: test.id.clone(),
                    course_name: test.course_name.clone(),
                    clock: planned.clock,
                    policy: session.policy,
                },
                passed: test.runs - test.failed,
                failed: test.failed,
                failed_run: failed_run(test),
                has_repeated_seed: session.added.failed_run(index).is_some()
                    && test.runs > session.count
                    && test.errors == 0,
                has_random_seeds: self.has_random_seeds,
            })
        });
        let command_id = format!("{} {}", report.started, std::process::id());
        if let Err(error) = self.memory.record(&results.collect::<Vec<_>>(), &command_id) {
            terminal::warn(&error.to_string());
        }
    }
}

/// Returns the run of the first failure of `test` that shows a bug.
fn failed_run(test: &TestReport) -> Option<FailedRun> {
    let mut failures = test.failures.iter();
    let failure = failures.find(|failure| failure_memory::is_memorable(&failure.as_failure()))?;
    let args = parse_replay(&failure.replay)?;
    Some(FailedRun {
        seed: args.seed?.0,
        was_isolated: args.world.isolation.isolation != Some(Isolation::None),
        replay: failure.replay.clone(),
    })
}

/// Returns the options in a stored `grader replay` command.
pub fn parse_replay(line: &str) -> Option<ReplayArgs> {
    match cli::parse(replay::words(line)?).ok()?.command {
        Command::Replay(args) => Some(args),
        _ => None,
    }
}
