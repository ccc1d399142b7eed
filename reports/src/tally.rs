//! Aggregates run outcomes into a report, in bounded memory.
//!
//! The report does not depend on the order in which the runs finish, with two exceptions. The
//! measured wall-clock and CPU times vary. Also, if a test has more distinct failures than are
//! stored, the order decides which failures are listed.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use jiff::{Timestamp, Unit};
use protocol::{Clock, FailureKind, Policy, SuiteInfo, SuiteKind, TestInfo, cut, harmless};
use serde::{Deserialize, Serialize};

use crate::distinct::{DISTINCT_CAP, Distinct};
use crate::groups::{Groups, shape};
use crate::interval::Rate;
use crate::iterations::IterationTimes;
use crate::measurements::Measurements;
use crate::model::{
    Evidence, Report, Seed, SubmissionInfo, SuiteReport, TestReport, Tool, Totals, Warning,
    schema_id,
};
use crate::outcome::{RunEffect, RunOutcome};
use crate::properties::{PROPERTY_CAP, Properties};
use crate::remarks::Note;
use crate::sample::{Column, Sample, micros_to_seconds, seconds_to_micros};
use crate::sandbox::Sandbox;
use crate::source_check::SourceCheck;
use crate::verdict::{Counts, TestVerdict};

/// Minimum number of passing runs that must have a violation before the violation counts as common.
const MIN_COMMON_VIOLATIONS: u64 = 3;

/// The metadata of a grading session, which is known before its first run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Session {
    /// Name and version of the program that writes the report.
    pub tool: Tool,
    /// The base seed, from which the seed of each run is derived.
    pub seed: u64,
    /// The clock (simulated or real) that the runs use.
    pub clock: Clock,
    /// The scheduling policy of the simulation. It is omitted from the report if the session uses
    /// the real clock.
    pub policy: Policy,
    /// The submission that is being graded.
    pub submission: SubmissionInfo,
    /// Start time of the session's first run.
    pub started: Timestamp,
    /// The folder that contains the logs of failed runs.
    pub logs: Option<PathBuf>,
    /// The sandbox protections that apply to the runs.
    pub sandbox: Option<Sandbox>,
    /// Whether a warning about the submission fails the session.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub denies_warnings: bool,
    /// Notes about the whole session.
    #[serde(flatten, with = "crate::remarks::stored")]
    pub notes: Vec<Note>,
}

/// Accumulates the outcomes of a session's runs, and builds reports from them.
#[derive(Clone, Debug)]
pub struct Aggregate {
    suites: Vec<SuiteInfo>,
    /// The accumulated runs of each executed test, keyed by full test ID.
    tests: BTreeMap<String, TestTally>,
    /// The result of each test that checks the source code, keyed by full test ID. The value is
    /// `None` until the check has run.
    checks: BTreeMap<String, Option<SourceCheck>>,
    iterations: Vec<IterationTimes>,
}

impl Aggregate {
    /// Creates an empty aggregate. `suites` must contain only the selected tests, with their
    /// effective limits.
    ///
    /// Each test is planned to run `planned` times, with two exceptions. A source check runs once.
    /// For an exploration test, the planned count follows the number of runs that were executed.
    pub fn new(suites: Vec<SuiteInfo>, planned: u64) -> Self {
        let (iterations, indices) = IterationTimes::from_suites(&suites);
        let (mut tests, mut checks) = (BTreeMap::new(), BTreeMap::new());
        for (suite, limit_index) in suites.iter().zip(indices) {
            if suite.kind == SuiteKind::Reads {
                checks.extend(suite.tests.iter().map(|test| (test.id.clone(), None)));
                continue;
            }
            let is_exploration = suite.kind == SuiteKind::Explores;
            let planned = if is_exploration { 0 } else { planned };
            let tally =
                || TestTally { is_exploration, planned, limit_index, ..TestTally::default() };
            tests.extend(suite.tests.iter().map(|test| (test.id.clone(), tally())));
        }
        Self { suites, tests, checks, iterations }
    }

    /// Overrides the number of planned runs for the test with the full ID `test`. For an
    /// exploration test, `runs` is a minimum, and any further runs also count as planned.
    pub fn plan(&mut self, test: &str, runs: u64) {
        tally_mut(&mut self.tests, test).planned = runs;
    }

    /// Sets whether the exploration test with the full ID `test` is still running. While it is
    /// running, one extra run counts as planned, so that an interrupted exploration is reported as
    /// incomplete.
    pub fn set_exploring(&mut self, test: &str, is_exploring: bool) {
        tally_mut(&mut self.tests, test).is_exploring = is_exploring;
    }

    /// Sanitizes the strings in a finished run's `outcome`, and adds the run to the aggregate.
    ///
    /// # Panics
    ///
    /// Panics if the run's test was not selected or is a source check.
    pub fn record(&mut self, outcome: &RunOutcome) -> RunEffect {
        self.record_sanitized(&outcome.clone().harmless())
    }

    /// Adds a finished run like `record`, but expects an `outcome` that is already sanitized.
    pub(crate) fn record_sanitized(&mut self, outcome: &RunOutcome) -> RunEffect {
        let tally = tally_mut(&mut self.tests, &outcome.test);
        let overrun = tally.limit_index.and_then(|index| self.iterations[index].add(outcome));
        RunEffect { overrun, ..tally.record(outcome) }
    }

    /// Adds the result of a test that checks the source code.
    ///
    /// # Panics
    ///
    /// Panics if the test is not a selected source check, or already has a result.
    pub fn record_check(&mut self, check: SourceCheck) {
        match self.checks.get_mut(&check.test) {
            Some(result @ None) => *result = Some(check),
            Some(Some(_)) => panic!("the source code check {:?} already has a result", check.test),
            None => panic!(
                "received a result for {:?}, which is not a selected source code check",
                check.test
            ),
        }
    }

    /// Returns whether the test with the full ID `test` is selected.
    pub fn has(&self, test: &str) -> bool {
        self.tests.contains_key(test) || self.checks.contains_key(test)
    }

    /// Builds the report from the runs recorded so far. `wall` is the elapsed wall-clock time of
    /// the session. `interrupted` means that the remaining planned runs will not be executed.
    pub fn report(&self, session: &Session, wall: Duration, interrupted: bool) -> Report {
        let suites: Vec<SuiteReport> =
            self.suites.iter().map(|suite| self.suite_report(suite, session.clock)).collect();
        Report {
            schema: schema_id(),
            tool: session.tool.clone(),
            seed: Seed(session.seed),
            clock: session.clock,
            policy: (session.clock == Clock::Sim).then_some(session.policy),
            submission: SubmissionInfo {
                name: harmless::line(&session.submission.name),
                path: session.submission.path.clone(),
            },
            started: session.started.round(Unit::Second).unwrap_or(session.started),
            interrupted,
            omits_hidden_tests: false,
            uses_submitted_tests: false,
            denies_warnings: session.denies_warnings,
            totals: self.totals(&suites, wall, session.clock),
            score: None,
            suites,
            iterations: self.iterations.iter().map(IterationTimes::report).collect(),
            sandbox: session.sandbox.clone(),
            notes: session.notes.clone(),
            logs: session.logs.as_ref().map(|path| path.to_string_lossy().into_owned()),
        }
    }

    fn suite_report(&self, suite: &SuiteInfo, clock: Clock) -> SuiteReport {
        let suite_clock = suite.clock.unwrap_or(clock);
        let tests: Vec<TestReport> =
            suite.tests.iter().map(|test| self.test_report(test, suite, suite_clock)).collect();
        let medians = tests.iter().map(|test| test.virtual_s.map(|spread| spread.median));
        // Round to microseconds again, because adding rounded floats introduces small errors.
        let iteration_s =
            medians.sum::<Option<f64>>().map(|sum| micros_to_seconds(seconds_to_micros(sum)));
        SuiteReport {
            id: suite.id.clone(),
            title: suite.title.clone(),
            course: suite.course.clone(),
            clock: suite.clock.filter(|suite_clock| *suite_clock != clock),
            evidence: if suite.kind == SuiteKind::Reads {
                Evidence::Sources
            } else {
                Evidence::Runs
            },
            budget_s: suite.budget_s,
            iteration_s,
            slow: iteration_s.is_some_and(|iteration_s| iteration_s > suite.budget_s),
            tests,
        }
    }

    fn test_report(&self, test: &TestInfo, suite: &SuiteInfo, clock: Clock) -> TestReport {
        let is_common = |property: &str| self.is_common_violation(property, test, suite);
        let report = match self.checks.get(&test.id) {
            Some(check) => SourceCheck::test_report(check.as_ref(), test),
            None => self.tests[&test.id].report(test, clock, is_common).clear_run_data_if_unbuilt(),
        };
        let verdict = if suite.implemented { report.verdict } else { TestVerdict::NotImplemented };
        let deducts_for_violations = suite.deducts_for_violations;
        let deducts_for_failures = deducts_for_violations && test.points == 0;
        TestReport { deducts_for_violations, deducts_for_failures, verdict, ..report }
    }

    /// Returns whether most passing runs of `test` violate `property`. If the test has no passing
    /// run, uses the passing runs of its `suite`.
    fn is_common_violation(&self, property: &str, test: &TestInfo, suite: &SuiteInfo) -> bool {
        let own_tally = &self.tests[&test.id];
        let tallies: Vec<&TestTally> = if own_tally.passed_runs() > 0 {
            vec![own_tally]
        } else {
            suite.tests.iter().filter_map(|other| self.tests.get(&other.id)).collect()
        };
        let violations = tallies.iter().filter_map(|tally| tally.passed_violations.get(property));
        let violations: u64 = violations.sum();
        violations >= MIN_COMMON_VIOLATIONS
            && 2 * violations > tallies.iter().map(|tally| tally.passed_runs()).sum()
    }

    fn totals(&self, suites: &[SuiteReport], wall: Duration, clock: Clock) -> Totals {
        let mut totals = Totals {
            wall_s: micros_to_seconds(seconds_to_micros(wall.as_secs_f64())),
            ..Totals::default()
        };
        for test in suites.iter().flat_map(|suite| &suite.tests) {
            totals.add_test(test);
        }
        let sum = |column, is_included: fn(&SuiteReport) -> bool| {
            let tests =
                suites.iter().filter(|suite| is_included(suite)).flat_map(|suite| &suite.tests);
            let tallies = tests.filter_map(|test| self.tests.get(&test.id));
            let micros: u128 = tallies.map(|tally| tally.sample.sum(column)).sum();
            micros as f64 / 1e6
        };
        let unjudged_cpu: u128 = self.tests.values().map(|tally| tally.unjudged_cpu_us).sum();
        totals.cpu_s = sum(Column::Cpu, |_| true) + unjudged_cpu as f64 / 1e6;
        totals.cpu_s = micros_to_seconds(seconds_to_micros(totals.cpu_s));
        totals.virtual_s = sum(Column::for_clock(clock), |suite| suite.clock.is_none());
        totals
    }
}

impl Report {
    /// Adds to the total wall time and CPU time. Use this for runs that the report does not list,
    /// such as the reruns on the real clock that confirm a simulated failure.
    pub fn add_time(&mut self, wall: Duration, cpu: Duration) {
        let add = |total_s: f64, time: Duration| {
            micros_to_seconds(seconds_to_micros(total_s + time.as_secs_f64()))
        };
        self.totals.wall_s = add(self.totals.wall_s, wall);
        self.totals.cpu_s = add(self.totals.cpu_s, cpu);
    }
}

/// Returns the accumulated runs of `test`. Panics if `test` is not among the tests to run.
fn tally_mut<'a>(tests: &'a mut BTreeMap<String, TestTally>, test: &str) -> &'a mut TestTally {
    match tests.get_mut(test) {
        Some(tally) => tally,
        None => panic!("received a run of test {test:?}, which is not a selected test"),
    }
}

/// The accumulated results of the runs of one test.
#[derive(Clone, Debug, Default)]
struct TestTally {
    /// Whether the test is an exploration, whose runs are randomly generated scenarios.
    is_exploration: bool,
    /// Number of planned runs. For an exploration test, this number is a minimum.
    planned: u64,
    /// Whether the exploration is currently running.
    is_exploring: bool,
    /// Whether a problem of the machine left any run without a result.
    is_disturbed: bool,
    counts: Counts,
    sample: Sample,
    measurements: Measurements,
    failures: Groups,
    properties: Properties,
    /// For each property, the number of runs that passed although they violated the property.
    passed_violations: BTreeMap<String, u64>,
    warnings: Distinct<protocol::Warning>,
    /// The iteration number and the seed of the earliest run that produced a warning.
    earliest_warning: Option<(u64, u64)>,
    /// Maps each warning to the iteration number and the replay command of the earliest run that
    /// passed with this warning. `shape` masks the numbers in the key.
    warning_replays: BTreeMap<String, (u64, String)>,
    servers: u32,
    /// Number of real-clock runs that passed or failed.
    real_clock_runs: u64,
    /// Number of real-clock runs that failed.
    real_clock_failures: u64,
    /// Number of runs that passed in a second attempt after the simulated attempt did not pass.
    replaced_runs: u64,
    /// Number of runs that violated a safety property, but passed the course's test.
    unsafe_runs: u64,
    /// Number of runs whose busy clients were paused.
    paced_runs: u64,
    /// CPU time of the runs without a verdict, in microseconds. `sample` omits these runs.
    unjudged_cpu_us: u128,
    /// Index into `Aggregate::iterations` for the time limit that the test's suite shares. `None`
    /// if the suite has no such limit.
    limit_index: Option<usize>,
}

impl TestTally {
    fn record(&mut self, outcome: &RunOutcome) -> RunEffect {
        if let Some(record) = &outcome.record {
            self.servers = self.servers.max(record.servers);
            self.paced_runs += u64::from(record.was_paced);
            self.warnings.add(outcome.iteration, &record.warnings);
            let has_violation = record.watched.iter().any(|watched| watched.violated);
            let is_explored = !record.history.is_empty() && !outcome.replay.is_empty();
            let is_replaced = record.is_replacement && !outcome.replay.is_empty();
            let has_replay =
                outcome.failure.is_none() && (has_violation || is_explored || is_replaced);
            // If the run violated a property, attach the replay command only to the last warning,
            // because that warning reports the violation.
            let replayed =
                record.warnings.iter().rev().take(if has_violation { 1 } else { usize::MAX });
            for warning in replayed.filter(|_| has_replay) {
                let candidate = (outcome.iteration, outcome.replay.clone());
                if self.warning_replays.len() < DISTINCT_CAP {
                    self.warning_replays
                        .entry(shape(&cut(&warning.message)))
                        .or_insert_with(|| candidate.clone());
                }
                if let Some(earliest) = self.warning_replays.get_mut(&shape(&cut(&warning.message)))
                {
                    *earliest = candidate.min(earliest.clone());
                }
            }
            if !record.warnings.is_empty() {
                let candidate = (outcome.iteration, outcome.seed);
                self.earliest_warning =
                    Some(self.earliest_warning.map_or(candidate, |earlier| earlier.min(candidate)));
            }
        }
        let failure = outcome.verdict();
        let kind = failure.as_ref().map(|failure| failure.kind);
        self.counts.add(kind);
        self.is_disturbed |= outcome.is_disturbed;
        let keeps_points = outcome.record.as_ref().is_some_and(|record| record.keeps_points);
        self.unsafe_runs += u64::from(keeps_points && kind == Some(FailureKind::Safety));
        let passed_record = outcome.record.iter().filter(|_| failure.is_none() || keeps_points);
        for watched in passed_record.flat_map(|record| &record.watched) {
            if watched.violated && self.passed_violations.len() < PROPERTY_CAP {
                *self.passed_violations.entry(watched.property.clone()).or_default() += 1;
            }
        }
        let (group, noted) = match &failure {
            Some(failure) => self.failures.add(outcome, failure),
            None => (None, RunEffect::passed()),
        };
        if kind.is_some_and(FailureKind::says_nothing) {
            let cpu_s = outcome.cpu_s.or(outcome.record.as_ref().map(|record| record.cpu_s));
            self.unjudged_cpu_us += u128::from(cpu_s.map_or(0, seconds_to_micros));
        } else {
            self.properties.add(outcome.iteration, outcome.record.as_ref(), failure.as_ref());
            let is_real = outcome.record.as_ref().is_some_and(|record| record.clock == Clock::Real);
            self.real_clock_runs += u64::from(is_real);
            self.real_clock_failures += u64::from(is_real && failure.is_some());
            let is_replacement =
                outcome.record.as_ref().is_some_and(|record| record.is_replacement);
            self.replaced_runs += u64::from(is_replacement && failure.is_none());
            self.measurements.add(outcome);
            self.sample.add(outcome, failure.is_none(), group);
        }
        noted
    }

    /// Returns the number of runs that passed the test itself, with or without a violation.
    fn passed_runs(&self) -> u64 {
        self.counts.runs - self.counts.failed + self.unsafe_runs
    }

    fn verdict(&self) -> TestVerdict {
        match TestVerdict::from_counts(self.counts) {
            // An exploration fails if any scenario fails, even if most scenarios do not trigger the
            // bug.
            TestVerdict::Flaky if self.is_exploration => TestVerdict::Fail,
            // A problem of the machine left at least one run without a result. The points of a
            // flaky test may depend on that result, so the verdict is undetermined.
            TestVerdict::Flaky if self.is_disturbed => TestVerdict::Undetermined,
            verdict => verdict.with_replaced_runs(self.replaced_runs),
        }
    }

    /// Builds the report for `test`. `clock` is the clock that its runs were configured to use.
    /// `is_common` returns whether most passing runs violate the given property.
    fn report(
        &self,
        test: &TestInfo,
        clock: Clock,
        is_common: impl Fn(&str) -> bool,
    ) -> TestReport {
        let Counts { runs, failed, errors, .. } = self.counts;
        let explored = runs + errors + u64::from(self.is_exploring);
        let planned = if self.is_exploration { self.planned.max(explored) } else { self.planned };
        let (mut failures, positions) = self.failures.listed(is_common);
        for failure in failures.iter_mut().filter(|_| !self.is_exploration) {
            crate::replay::add_failure_rate(&mut failure.replay, failure.runs, runs + errors);
        }
        let warning = |(warning, runs): (protocol::Warning, u64)| {
            let earliest = self.warning_replays.get(&shape(&warning.message));
            Warning::new(warning, runs, earliest.map(|(_, replay)| replay.clone()))
        };
        TestReport {
            verdict: self.verdict(),
            runs,
            failed,
            errors,
            failure_rate: Rate::from_counts(failed, runs),
            real_clock_runs: if clock == Clock::Sim { self.real_clock_runs } else { 0 },
            real_clock_failures: if clock == Clock::Sim { self.real_clock_failures } else { 0 },
            replaced_runs: self.replaced_runs,
            unsafe_runs: self.unsafe_runs,
            paced_runs: self.paced_runs,
            virtual_s: self.sample.seconds(Column::for_clock(clock)),
            wall_s: self.sample.seconds(Column::Wall),
            cpu_s: self.sample.seconds(Column::Cpu),
            rpcs: self.sample.counts(Column::Rpcs),
            bytes: self.sample.counts(Column::Bytes),
            commits: self.sample.counts(Column::Commits),
            measurements: self.measurements.listed(),
            servers: self.servers,
            properties: self.properties.listed(runs),
            warnings: self.warnings.listed().into_iter().map(warning).collect(),
            warned_seed: self.earliest_warning.map(|(_, seed)| Seed(seed)),
            failures,
            unlisted_failures: self.failures.unlisted(),
            sampled_runs: self.sample.listed(&positions, Column::for_clock(clock)),
            ..TestReport::planned(test, planned)
        }
    }
}
