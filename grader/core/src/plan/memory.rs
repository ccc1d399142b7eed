//! Connects `grader run` with the failures that the history remembers for a package.

use std::time::UNIX_EPOCH;

use protocol::{Isolation, Policy};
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
    /// The failures that were remembered when the command started.
    failures: Vec<RememberedFailure>,
    usage: Usage,
    /// Whether the user has specified the base seed. Passes then do not count.
    has_seed: bool,
}

/// Specifies how a command uses the remembered failures. Every command records new failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Usage {
    AddsRuns,
    /// The user has specified the number of runs, and is reminded of the failures.
    Reminds,
    OnlyRecords,
}

impl MemoryPlan {
    /// Reads the memory of the package `source`. Returns `None` unless the user works in that
    /// package, outside CI.
    pub(super) fn new(args: &RunArgs, source: &Source, base: &BaseConfig) -> Option<Self> {
        let store = base.history().ok().filter(|_| base.is_started_inside(source))?;
        let memory = store.failure_memory(source.path());
        let has_seed = args.tests.batch.seed.or(base.settings.seed).is_some();
        let usage = match args.tests.count.or(base.settings.count) {
            _ if has_seed => Usage::OnlyRecords,
            Some(_) if args.duration.is_none() => Usage::Reminds,
            _ => Usage::AddsRuns,
        };
        Some(Self { failures: memory.failures(), memory, usage, has_seed })
    }

    /// Returns a plan that records failures, but adds no runs.
    pub(super) fn only_recording(self) -> Self {
        Self { usage: Usage::OnlyRecords, ..self }
    }

    pub(super) fn failures(&self) -> &[RememberedFailure] {
        &self.failures
    }

    /// Returns the failure for which `test` gets additional runs, if any.
    fn failure(&self, test: &PlannedTest, policy: Policy) -> Option<&RememberedFailure> {
        let mut failures = self.failures.iter().filter(|_| self.usage == Usage::AddsRuns);
        failures.find(|RememberedFailure { test: key, .. }| {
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
            total_runs: failure.missing_passes(),
        }
    }

    /// Returns the line that tells the user about the additional runs of `session`, if it has any.
    pub fn announcement(&self, session: &Session) -> Option<String> {
        let tests = session.tests.iter();
        failure_memory::announcement(tests.filter_map(|test| self.failure(test, session.policy)))
    }

    /// Returns a line about the tests that have passed in `report`, but are still remembered.
    pub fn reminder(&self, report: &Report) -> Option<String> {
        let failures = self.memory.failures();
        let has_passed = |failure: &&RememberedFailure| {
            let TestKey { id, clock, policy, .. } = &failure.test;
            report.policy.is_none_or(|own| own == *policy)
                && report.suites.iter().any(|suite| {
                    suite.clock.unwrap_or(report.clock) == *clock
                        && suite.tests.iter().any(|test| test.id == *id && test.is_passed())
                })
        };
        let failures = failures.iter().filter(|_| self.usage != Usage::OnlyRecords);
        let count_option = (self.usage == Usage::Reminds).then_some("--count");
        failure_memory::reminder(failures.filter(has_passed), count_option)
    }

    /// Stores the results of `session` in the memory. An error only prints a warning.
    pub fn record(&self, session: &Session, report: &Report) {
        let results = session.tests.iter().enumerate().filter_map(|(index, planned)| {
            let test = report.tests().find(|test| test.id == planned.id)?;
            let first_runs = session.count + u64::from(session.added.failed_run(index).is_some());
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
                has_repeated_seed: self.failure(planned, session.policy).is_some()
                    && test.runs >= first_runs
                    && test.errors == 0,
                has_random_seeds: !self.has_seed,
            })
        });
        let command_id = format!("{} {}", report.started, std::process::id());
        if let Err(error) = self.memory.record(&results.collect::<Vec<_>>(), &command_id) {
            terminal::warn(&error.to_string());
        }
    }
}

/// Returns whether `failure` occurred after the session of `report`, for example in `cargo test`.
pub fn is_newer_than(failure: &RememberedFailure, report: &Report) -> bool {
    let failed_at = failure.failed_at.duration_since(UNIX_EPOCH).unwrap_or_default();
    // The start of a report is rounded to the nearest second.
    failed_at.as_secs_f64() > report.started.as_second() as f64 + 0.5
        && report.replayable().all(|(_, group)| group.replay != failure.run.replay)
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
