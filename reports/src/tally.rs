//! From outcomes to the report, in bounded memory.
//!
//! The content of a report does not depend on the order in which runs end, except for the wall and
//! CPU seconds, which are what they are, and for which failures are listed when a test has more
//! distinct ones than are kept.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use jiff::{Timestamp, Unit};
use protocol::{
    Clock, FailureKind, Figures, Policy, SuiteInfo, SuiteKind, TestInfo, cut, harmless,
};
use serde::{Deserialize, Serialize};

use crate::distinct::{DISTINCT_CAP, Distinct};
use crate::groups::{Groups, shape};
use crate::interval::Rate;
use crate::iterations::Iterations;
use crate::model::{
    Evidence, Report, Seed, SubmissionInfo, SuiteReport, TestReport, Tool, Totals, Warning,
    schema_id,
};
use crate::outcome::{Noted, RunOutcome};
use crate::properties::Properties;
use crate::remarks::Note;
use crate::sample::{Column, Sample, micros, seconds};
use crate::sandbox::Sandbox;
use crate::source_check::SourceCheck;
use crate::verdict::{Counts, TestVerdict};

/// Facts about a session that are known before its first run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Session {
    /// The tool that writes the report.
    pub tool: Tool,
    /// The base seed.
    pub seed: u64,
    /// The clock in use.
    pub clock: Clock,
    /// The scheduling policy; left out of the report on the real clock.
    pub policy: Policy,
    /// The submission that is graded.
    pub submission: SubmissionInfo,
    /// When the first run starts.
    pub started: Timestamp,
    /// Folder of the logs of failing runs.
    pub logs: Option<PathBuf>,
    /// How far the runs are confined.
    pub sandbox: Option<Sandbox>,
    /// Remarks on the session as a whole.
    pub notes: Vec<String>,
    /// See [`Report::subjects`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subjects: Vec<Note>,
}

/// All runs so far.
#[derive(Clone, Debug)]
pub struct Aggregate {
    suites: Vec<SuiteInfo>,
    /// The tests that are run, by full id.
    tests: BTreeMap<String, Tally>,
    /// The tests that check the sources, each with its result once it is there.
    checks: BTreeMap<String, Option<SourceCheck>>,
    iterations: Vec<Iterations>,
}

impl Aggregate {
    /// No run yet of the selected `suites` (with only their selected tests, and with the limits in
    /// force), each test of which is to be run `planned` times; where sources are read, once, and
    /// where scenarios are explored, as often as it is.
    pub fn new(suites: Vec<SuiteInfo>, planned: u64) -> Self {
        let (iterations, indices) = Iterations::of(&suites);
        let (mut tests, mut checks) = (BTreeMap::new(), BTreeMap::new());
        for (suite, iterations) in suites.iter().zip(indices) {
            if suite.kind == SuiteKind::Reads {
                checks.extend(suite.tests.iter().map(|test| (test.id.clone(), None)));
                continue;
            }
            let explores = suite.kind == SuiteKind::Explores;
            let planned = if explores { 0 } else { planned };
            let tally = || Tally { explores, planned, iterations, ..Tally::default() };
            tests.extend(suite.tests.iter().map(|test| (test.id.clone(), tally())));
        }
        Self { suites, tests, checks, iterations }
    }

    /// Sets the number of runs that are planned of `test` (full id), where it is not that of all.
    /// Of one that explores, it is the least number; what was made beyond it was planned, too.
    pub fn plan(&mut self, test: &str, runs: u64) {
        tally(&mut self.tests, test).planned = runs;
    }

    /// Says whether `test` (full id) explores at the moment, so that one more run is planned than
    /// there are: whoever is stopped has not done all.
    pub fn set_exploring(&mut self, test: &str, is_exploring: bool) {
        tally(&mut self.tests, test).is_exploring = is_exploring;
    }

    /// Takes in a run that ended. What it says is made harmless.
    ///
    /// # Panics
    ///
    /// When the run is of a test that was not selected, or that reads.
    pub fn record(&mut self, outcome: &RunOutcome) -> Noted {
        self.add(&outcome.clone().harmless())
    }

    /// The same for a run that was made harmless before.
    pub(crate) fn add(&mut self, outcome: &RunOutcome) -> Noted {
        let tally = tally(&mut self.tests, &outcome.test);
        let overrun = tally.iterations.and_then(|at| self.iterations[at].add(outcome));
        Noted { overrun, ..tally.record(outcome) }
    }

    /// Takes in the result of a test that checks the sources.
    ///
    /// # Panics
    ///
    /// When no such test was selected, or it has a result already.
    pub fn record_check(&mut self, check: SourceCheck) {
        match self.checks.get_mut(&check.test) {
            Some(result @ None) => *result = Some(check),
            Some(Some(_)) => panic!("a second check of {:?}", check.test),
            None => panic!("a check of {:?}, which is no selected test of the sources", check.test),
        }
    }

    /// Whether `test` (full id) is among the selected tests.
    pub fn has(&self, test: &str) -> bool {
        self.tests.contains_key(test) || self.checks.contains_key(test)
    }

    /// Runs taken in so far of `test` (full id): all, and those that failed. For live counts.
    pub fn progress(&self, test: &str) -> Option<(u64, u64)> {
        self.tests.get(test).map(|tally| (tally.counts.runs, tally.counts.failed))
    }

    /// The verdict on `test` (full id), from the runs taken in so far.
    pub fn verdict(&self, test: &str) -> Option<TestVerdict> {
        self.tests.get(test).map(Tally::verdict)
    }

    /// The figures of `test` (full id) so far, the five that a course asks for: the number of
    /// servers, and for all else the median of a run. `None` until a run left a record.
    pub fn figures(&self, test: &str) -> Option<Figures> {
        let Tally { sample, servers, .. } = self.tests.get(test)?;
        let count = |column| sample.counts(column).map_or(0, |spread| spread.median);
        Some(Figures {
            virtual_s: sample
                .seconds(Column::Simulated)
                .or(sample.seconds(Column::Virtual))?
                .median,
            servers: *servers,
            rpcs: count(Column::Rpcs),
            bytes: count(Column::Bytes),
            commits: sample.counts(Column::Commits).map(|spread| spread.median),
        })
    }

    /// The report on the runs so far, after `wall` of the session. `interrupted` says that the rest
    /// of the planned runs will not come.
    pub fn report(&self, session: &Session, wall: Duration, interrupted: bool) -> Report {
        let suites: Vec<SuiteReport> =
            self.suites.iter().map(|suite| self.suite(suite, session.clock)).collect();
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
            totals: self.totals(&suites, wall, session.clock),
            score: None,
            suites,
            iterations: self.iterations.iter().map(Iterations::report).collect(),
            sandbox: session.sandbox.clone(),
            notes: session.notes.iter().map(|note| harmless::line(note)).collect(),
            subjects: session.subjects.clone(),
            logs: session.logs.as_ref().map(|path| path.to_string_lossy().into_owned()),
        }
    }

    fn suite(&self, suite: &SuiteInfo, clock: Clock) -> SuiteReport {
        let own = suite.clock.unwrap_or(clock);
        let tests: Vec<TestReport> =
            suite.tests.iter().map(|test| self.test(test, suite.implemented, own)).collect();
        let medians = tests.iter().map(|test| test.virtual_s.map(|spread| spread.median));
        // Rounded anew: a sum of rounded numbers is not itself round.
        let iteration_s = medians.sum::<Option<f64>>().map(|sum| seconds(micros(sum)));
        SuiteReport {
            id: suite.id.clone(),
            title: suite.title.clone(),
            course: suite.course.clone(),
            clock: suite.clock.filter(|own| *own != clock),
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

    fn test(&self, test: &TestInfo, implemented: bool, clock: Clock) -> TestReport {
        let report = match self.checks.get(&test.id) {
            Some(check) => SourceCheck::report(check.as_ref(), test),
            None => self.tests[&test.id].report(test, clock).without_runs_if_unbuilt(),
        };
        let verdict = if implemented { report.verdict } else { TestVerdict::NotImplemented };
        TestReport { verdict, ..report }
    }

    fn totals(&self, suites: &[SuiteReport], wall: Duration, clock: Clock) -> Totals {
        let mut totals =
            Totals { wall_s: seconds(micros(wall.as_secs_f64())), ..Totals::default() };
        for test in suites.iter().flat_map(|suite| &suite.tests) {
            totals.count(test);
        }
        let sum = |column, counts: fn(&SuiteReport) -> bool| {
            let tests = suites.iter().filter(|suite| counts(suite)).flat_map(|suite| &suite.tests);
            let tallies = tests.filter_map(|test| self.tests.get(&test.id));
            let micros: u128 = tallies.map(|tally| tally.sample.sum(column)).sum();
            micros as f64 / 1e6
        };
        totals.cpu_s = sum(Column::Cpu, |_| true);
        totals.virtual_s = sum(Column::time_on(clock), |suite| suite.clock.is_none());
        totals
    }
}

/// The runs of `test`.
fn tally<'a>(tests: &'a mut BTreeMap<String, Tally>, test: &str) -> &'a mut Tally {
    match tests.get_mut(test) {
        Some(tally) => tally,
        None => panic!("a run of {test:?}, which is not among the tests to run"),
    }
}

/// The runs of one test.
#[derive(Clone, Debug, Default)]
struct Tally {
    /// Whether its runs are scenarios that are drawn.
    explores: bool,
    /// Runs that are planned; the least where it explores.
    planned: u64,
    /// Whether scenarios are explored at the moment.
    is_exploring: bool,
    /// Whether a run that the machine disturbed is left without a result.
    is_disturbed: bool,
    counts: Counts,
    sample: Sample,
    failures: Groups,
    properties: Properties,
    warnings: Distinct,
    /// The earliest iteration with a warning, and its seed.
    warned: Option<(u64, u64)>,
    /// The earliest run that has passed with a warning and a replay line, and that line, by the
    /// warning's shape.
    warning_replays: BTreeMap<String, (u64, String)>,
    servers: u32,
    /// Runs that count and were on the real clock.
    real_clock_runs: u64,
    /// Those of them that failed.
    real_clock_failures: u64,
    /// Runs that passed in place of a simulated attempt that did not.
    replaced_runs: u64,
    /// Index of the iterations that its runs belong to; none without a limit on them.
    iterations: Option<usize>,
}

impl Tally {
    fn record(&mut self, outcome: &RunOutcome) -> Noted {
        if let Some(record) = &outcome.record {
            self.servers = self.servers.max(record.servers);
            self.warnings.add(outcome.iteration, record.warnings.iter().map(String::as_str));
            let violates = record.watched.iter().any(|watched| watched.violated);
            let is_explored = !record.history.is_empty() && !outcome.replay.is_empty();
            let has_replay = outcome.failure.is_none() && (violates || is_explored);
            // After a violation, the line is for the last warning, which reports it.
            let replayed = record.warnings.iter().rev().take(if violates { 1 } else { usize::MAX });
            for warning in replayed.filter(|_| has_replay) {
                let this = (outcome.iteration, outcome.replay.clone());
                if self.warning_replays.len() < DISTINCT_CAP {
                    self.warning_replays
                        .entry(shape(&cut(warning)))
                        .or_insert_with(|| this.clone());
                }
                if let Some(earliest) = self.warning_replays.get_mut(&shape(&cut(warning))) {
                    *earliest = this.min(earliest.clone());
                }
            }
            if !record.warnings.is_empty() {
                let this = (outcome.iteration, outcome.seed);
                self.warned = Some(self.warned.map_or(this, |earlier| earlier.min(this)));
            }
        }
        let failure = outcome.verdict();
        let kind = failure.as_ref().map(|failure| failure.kind);
        self.counts.add(kind);
        self.is_disturbed |= outcome.is_disturbed;
        let (group, noted) = match &failure {
            Some(failure) => self.failures.add(outcome, failure),
            None => (None, Noted::passed()),
        };
        if !kind.is_some_and(FailureKind::says_nothing) {
            self.properties.add(outcome.iteration, outcome.record.as_ref(), failure.as_ref());
            let is_real = outcome.record.as_ref().is_some_and(|it| it.clock == Clock::Real);
            self.real_clock_runs += u64::from(is_real);
            self.real_clock_failures += u64::from(is_real && failure.is_some());
            let replaces = outcome.record.as_ref().is_some_and(|record| record.is_replacement);
            self.replaced_runs += u64::from(replaces && failure.is_none());
            self.sample.add(outcome, failure.is_none(), group);
        }
        noted
    }

    fn verdict(&self) -> TestVerdict {
        match TestVerdict::of(self.counts) {
            // That most scenarios did not show a fault is no merit.
            TestVerdict::Flaky if self.explores => TestVerdict::Fail,
            // Its points may depend on how many runs failed.
            TestVerdict::Flaky if self.is_disturbed => TestVerdict::Undetermined,
            verdict => verdict,
        }
    }

    /// The report on the test, whose runs were meant to be on `clock`.
    fn report(&self, test: &TestInfo, clock: Clock) -> TestReport {
        let Counts { runs, failed, errors, .. } = self.counts;
        let explored = runs + errors + u64::from(self.is_exploring);
        let planned = if self.explores { self.planned.max(explored) } else { self.planned };
        let (mut failures, places) = self.failures.listed();
        for failure in failures.iter_mut().filter(|_| !self.explores) {
            crate::replay::add_rate(&mut failure.replay, failure.runs, runs + errors);
        }
        let warning = |(message, runs): (String, u64)| {
            let replay =
                self.warning_replays.get(&shape(&message)).map(|(_, replay)| replay.clone());
            Warning { message, runs, replay }
        };
        TestReport {
            verdict: self.verdict(),
            runs,
            failed,
            errors,
            failure_rate: Rate::of(failed, runs),
            real_clock_runs: if clock == Clock::Sim { self.real_clock_runs } else { 0 },
            real_clock_failures: if clock == Clock::Sim { self.real_clock_failures } else { 0 },
            replaced_runs: self.replaced_runs,
            virtual_s: self.sample.seconds(Column::time_on(clock)),
            wall_s: self.sample.seconds(Column::Wall),
            cpu_s: self.sample.seconds(Column::Cpu),
            rpcs: self.sample.counts(Column::Rpcs),
            bytes: self.sample.counts(Column::Bytes),
            commits: self.sample.counts(Column::Commits),
            servers: self.servers,
            properties: self.properties.listed(runs),
            warnings: self.warnings.listed().into_iter().map(warning).collect(),
            warned_seed: self.warned.map(|(_, seed)| Seed(seed)),
            failures,
            unlisted_failures: self.failures.unlisted(),
            sampled_runs: self.sample.listed(&places, Column::time_on(clock)),
            ..TestReport::planned(test, planned)
        }
    }
}
