//! The report: what a grading session found, in a form that every format is rendered from.
//!
//! Units are last in a name: `_s` is seconds. "Virtual" seconds are seconds on the clock in use:
//! simulated time on the simulated clock, wall time on the real one. Rates are fractions, 0 to 1.
//! Seconds are rounded to microseconds, rates to six significant digits, so that a report holds no
//! noise and no `NaN`. The order of the fields is the order in the file.

use std::fmt;
use std::path::Path;

use jiff::Timestamp;
use protocol::{Clock, FailureKind, Limits, Policy, TestInfo};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::interval::Rate;
use crate::sandbox::Sandbox;
use crate::score::{Marks, Score};
use crate::second_opinion::SecondOpinion;
use crate::verdict::{NOT_RUN, PropertyVerdict, TestVerdict};

/// Name of the report's schema, without its version.
pub const SCHEMA_NAME: &str = "lab-report";

/// Version of the report's schema. Within a version fields may be added; none is removed, renamed
/// or changes its meaning.
pub const SCHEMA_VERSION: u32 = 1;

/// The value of [`Report::schema`] that this crate writes.
pub fn schema_id() -> String {
    format!("{SCHEMA_NAME}/{SCHEMA_VERSION}")
}

/// Report of a grading session. Seconds are rounded to microseconds, and rates to six significant
/// digits.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Report {
    /// Name and version of the schema: `lab-report/1`.
    pub schema: String,
    /// The tool that wrote the report.
    pub tool: Tool,
    /// The base seed, from which the seed of each run is derived.
    pub seed: Seed,
    /// The clock that the runs were on, but for suites that have one of their own.
    #[cfg_attr(test, schemars(with = "crate::schema::Names<Clock>"))]
    pub clock: Clock,
    /// The scheduling policy; `None` on the real clock.
    #[cfg_attr(test, schemars(with = "Option<crate::schema::Policy>"))]
    pub policy: Option<Policy>,
    /// The submission that was graded.
    pub submission: SubmissionInfo,
    /// When the first run started, to the second, UTC.
    #[cfg_attr(test, schemars(extend("pattern" = crate::schema::UTC_SECOND)))]
    pub started: Timestamp,
    /// Whether the session ended before every planned run was done.
    pub interrupted: bool,
    /// Sums over all suites.
    pub totals: Totals,
    /// Points of the submission, where points are given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub score: Option<Marks>,
    /// The suites, in the order in which they were run.
    pub suites: Vec<SuiteReport>,
    /// How long the iterations of suites took that have a time limit as a whole.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub iterations: Vec<IterationReport>,
    /// How far the runs were confined; none where a report does not say.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub sandbox: Option<Sandbox>,
    /// Remarks on the session as a whole.
    pub notes: Vec<String>,
    /// Folder of the logs of failing runs, where there is one.
    pub logs: Option<String>,
}

/// The tool that wrote a report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Tool {
    /// Name of the command.
    pub name: String,
    /// Version of the command.
    pub version: String,
    /// The commit that the command was built from; `None` where that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
}

impl Tool {
    /// The version, with the first 12 digits of the commit if it is known: `1.0.0 (47d6c30f12ab)`.
    pub fn long_version(&self) -> String {
        match &self.commit {
            Some(commit) => format!("{} ({commit:.12})", self.version),
            None => self.version.clone(),
        }
    }
}

impl fmt::Display for Tool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.name, self.long_version())
    }
}

/// Name and place of the submission that was graded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SubmissionInfo {
    /// Name of the submission, as it calls itself.
    pub name: String,
    /// Folder of its package; `None` for the built-in reference.
    pub path: Option<String>,
}

/// A seed. In JSON it is a string of decimal digits, because a JSON number keeps only 53 of its 64
/// bits in most readers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(with = "String", extend("pattern" = "^(0|[1-9][0-9]{0,19})$")))]
pub struct Seed(pub u64);

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for Seed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Seed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let digits = String::deserialize(deserializer)?;
        let seed = digits.parse().map_err(|_| {
            D::Error::custom(format!("seed {digits:?} is not a number from 0 to 2^64-1"))
        })?;
        Ok(Self(seed))
    }
}

/// Sums over all tests of a report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Totals {
    /// Tests of what the submission has; the sum of the five counts that follow.
    pub tests: u64,
    /// Tests that passed in every run.
    pub pass: u64,
    /// Tests that passed in some runs and failed in others.
    pub flaky: u64,
    /// Tests that failed in every run.
    pub fail: u64,
    /// Tests of code that is not written yet.
    pub not_implemented: u64,
    /// Tests that nothing can be said about, because no run of theirs counts.
    pub undetermined: u64,
    /// Those of them of which no run ended.
    #[serde(default)]
    pub not_run: u64,
    /// Tests of contracts that the submission does not have; they are in none of the other counts.
    #[serde(default)]
    pub absent: u64,
    /// Runs that passed or failed.
    pub runs: u64,
    /// Runs that failed.
    pub failed_runs: u64,
    /// Runs in which the toolkit itself failed: neither passed nor failed.
    pub errors: u64,
    /// Wall seconds from the first start to the last end.
    pub wall_s: f64,
    /// CPU seconds of all runs.
    pub cpu_s: f64,
    /// Seconds on the session's clock, of all runs that were on it.
    pub virtual_s: f64,
}

/// One suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SuiteReport {
    /// Short id: `part2`.
    pub id: String,
    /// A title.
    pub title: String,
    /// The course it comes from.
    pub course: String,
    /// The clock that its runs were on, where it is another than the session's; `None` otherwise.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default, with = "Option<crate::schema::Names<Clock>>"))]
    pub clock: Option<Clock>,
    /// Whether its tests read the submission's sources and run nothing. Each is then done once,
    /// which counts as a run; there are no seeds, rates and costs.
    #[serde(default, rename = "reads")]
    #[cfg_attr(test, schemars(!default))]
    pub evidence: Evidence,
    /// Seconds on the clock in use within which one iteration of all its tests should end.
    pub budget_s: f64,
    /// Seconds on the clock in use that one iteration takes: the sum of the tests' medians. `None`
    /// until every test has been measured.
    pub iteration_s: Option<f64>,
    /// Whether an iteration takes longer than the budget. It says so; it fails nothing.
    pub slow: bool,
    /// The selected tests, in the course's order.
    pub tests: Vec<TestReport>,
}

/// What the verdicts on a suite's tests rest on. In JSON it is `reads`, true for the sources.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(from = "bool", into = "bool")]
pub enum Evidence {
    /// Runs of the submission.
    #[default]
    Runs,
    /// One check of its sources for each test; there are no seeds, rates and costs.
    Sources,
}

impl From<bool> for Evidence {
    fn from(reads: bool) -> Self {
        if reads { Self::Sources } else { Self::Runs }
    }
}

impl From<Evidence> for bool {
    fn from(evidence: Evidence) -> Self {
        evidence == Evidence::Sources
    }
}

/// How long the iterations took of suites that have a time limit as a whole. An iteration is one
/// run of each of their selected tests; it takes the sum of what these took.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IterationReport {
    /// Name of the suites as a whole: `COMP385 Raft`.
    pub name: String,
    /// Ids of the suites.
    pub suites: Vec<String>,
    /// Seconds on the clock in use that an iteration may take.
    pub limit_s: f64,
    /// Iterations of which every run ended.
    pub ended: u64,
    /// Those of them in which some run left no record, so that what they took is not known.
    pub unmeasured: u64,
    /// Iterations that took longer than the limit, also when some of their runs are missing: each
    /// is a failure of the suites as a whole.
    pub over: u64,
    /// Seconds on the clock in use that an iteration took; `None` until one was measured.
    pub iteration_s: Option<Spread<f64>>,
    /// The earliest iterations that took longer than the limit; ten at most.
    #[cfg_attr(test, schemars(length(max = crate::iterations::OVER_CAP)))]
    pub earliest_over: Vec<IterationTime>,
}

/// Time that one iteration took.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct IterationTime {
    /// Number of the iteration, from 0.
    pub iteration: u64,
    /// Seconds on the clock in use, of those of its runs that left a record.
    pub time_s: f64,
}

/// One test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct TestReport {
    /// Full id, suite included: `part2/consensus-no-failure`.
    pub id: String,
    /// The course's own name: `TestConsensusNoFailurePart2`.
    pub course_name: String,
    /// One line: what a correct solution shows.
    pub description: String,
    /// Weight in a score.
    pub points: u32,
    /// Limits for one run. A limit that is not set is absent.
    #[cfg_attr(test, schemars(with = "crate::schema::Limits"))]
    pub limits: Limits,
    /// Verdict on the test, from its runs.
    pub verdict: TestVerdict,
    /// Points of the test, where points are given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub score: Option<Score>,
    /// Reruns on the real clock, where at least half of the simulated ones failed and points were
    /// at stake. With a pass and no failure, the test is disputed and gets its points.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second_opinion: Option<SecondOpinion>,
    /// Runs asked for.
    pub planned: u64,
    /// Whether it was given up: several runs hung and none passed, so fewer runs were made.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub given_up: bool,
    /// Runs that passed or failed.
    pub runs: u64,
    /// Runs that failed.
    pub failed: u64,
    /// Runs in which the toolkit itself failed: neither passed nor failed.
    pub errors: u64,
    /// Runs that the simulated clock could not judge, and that were made on the real one. They have
    /// no virtual seconds.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub real_clock_runs: u64,
    /// Failed runs over runs, with its 95 % interval; `None` with no run.
    pub failure_rate: Option<Rate>,
    /// Seconds on the clock in use, per run; `None` when no run left a record.
    pub virtual_s: Option<Spread<f64>>,
    /// Wall seconds per run, start of the process included; `None` with no run.
    pub wall_s: Option<Spread<f64>>,
    /// CPU seconds per run; `None` when no run was measured.
    pub cpu_s: Option<Spread<f64>>,
    /// RPCs sent, per run; `None`, as of bytes and commits, where the lab has none to count.
    pub rpcs: Option<Spread<u64>>,
    /// Bytes of requests and delivered replies, encoded, per run.
    pub bytes: Option<Spread<u64>>,
    /// Log entries committed, per run.
    pub commits: Option<Spread<u64>>,
    /// Servers in the cluster; 0 where the test has none.
    pub servers: u32,
    /// The properties that were watched all the time, and what came of it.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default, length(max = crate::properties::PROPERTY_CAP)))]
    pub properties: Vec<PropertyReport>,
    /// Warnings, which are no failures: each distinct one once, the most frequent first.
    #[cfg_attr(test, schemars(length(max = crate::distinct::DISTINCT_CAP)))]
    pub warnings: Vec<Warning>,
    /// Seed of the earliest run that gave a warning.
    #[serde(default)]
    pub warned_seed: Option<Seed>,
    /// Each distinct failure once, the most frequent first.
    #[cfg_attr(test, schemars(length(max = crate::groups::GROUP_CAP)))]
    pub failures: Vec<FailureGroup>,
    /// Failed runs whose failures are not listed, because there were too many distinct ones.
    pub unlisted_failures: u64,
    /// A run that passed, to compare the failures with; `None` where none was kept.
    #[serde(default)]
    pub passed_run: Option<ComparedRun>,
    /// Single runs in the order of their iterations: all of them, or a fair sample of 1000.
    #[cfg_attr(test, schemars(length(max = crate::sample::SAMPLE_CAP)))]
    pub sampled_runs: Vec<SampledRun>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Least, middle and greatest of the runs that measured something.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Spread_of_{T}"))]
pub struct Spread<T> {
    /// The least, of all runs.
    pub min: T,
    /// The middle one; of an even number the lower of the two. Of more than 1000 runs, that of a
    /// fair sample.
    pub median: T,
    /// The greatest, of all runs.
    pub max: T,
}

/// Results of the runs of a test for a property that must hold at every moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PropertyReport {
    /// Name of the property: `election safety`.
    pub property: String,
    /// Verdict on the property, from all runs.
    pub standing: PropertyVerdict,
    /// Runs in which it was observed and never violated.
    pub held: u64,
    /// Runs that say nothing about it.
    pub not_observed: u64,
    /// Runs in which it was violated.
    pub violated: u64,
    /// How often something was seen that could have violated it, over all runs.
    pub checks: u64,
    /// Why runs say nothing about it: each distinct reason once, the most frequent first.
    #[cfg_attr(test, schemars(length(max = crate::distinct::DISTINCT_CAP + 1)))]
    pub reasons: Vec<Reason>,
    /// One of these reasons that is a choice of the submission, with its remedy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub avoidable: Option<String>,
}

/// Why runs say nothing about a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Reason {
    /// The reason, as the earliest of these runs gave it.
    pub reason: String,
    /// Runs that gave it.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
}

/// A warning that runs gave.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Warning {
    /// The warning, as the earliest of these runs gave it.
    pub message: String,
    /// Runs that gave it.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
    /// The command that repeats the earliest of them, where that violated a property and passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
}

impl From<(String, u64)> for Warning {
    /// A text and the runs that gave it.
    fn from((message, runs): (String, u64)) -> Self {
        Self { message, runs, replay: None }
    }
}

impl From<(String, u64)> for Reason {
    /// A text and the runs that gave it.
    fn from((reason, runs): (String, u64)) -> Self {
        Self { reason, runs }
    }
}

/// A distinct failure: runs that failed in the same way.
///
/// The same way means the same kind and property, the same source location, and a message that
/// differs at most in its numbers. All that is told in detail is told of the earliest of these
/// runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FailureGroup {
    /// The kind. With `safety`, a property that must hold at every moment did not. With `liveness`,
    /// what must happen in the end did not happen in time. Three kinds count as errors, not as
    /// failed runs: `internal` (the toolkit failed), `needs-real-clock` (the simulated clock cannot
    /// judge the run) and `undetermined` (a checker had too few steps, or the suite has a mistake).
    #[cfg_attr(test, schemars(with = "crate::schema::Names<FailureKind>"))]
    pub kind: FailureKind,
    /// The property that was violated, where it is one that is watched all the time.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub property: Option<Box<str>>,
    /// One line for a person: what was expected and what was seen.
    pub message: String,
    /// Source location it points to: `src/raft.rs:120:9`.
    pub location: Option<String>,
    /// The step of the test during which it failed.
    pub step: Option<String>,
    /// Further lines.
    #[cfg_attr(test, schemars(length(max = 200)))]
    pub details: Vec<String>,
    /// Runs that failed in this way.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
    /// Seeds of the earliest of these runs, in the order of their iterations; ten at most. None
    /// where sources were read.
    #[cfg_attr(test, schemars(length(max = crate::groups::SEED_CAP)))]
    pub seeds: Vec<Seed>,
    /// The command that repeats the earliest of these runs. It is empty where the lab does not
    /// build; `step` is then "building the lab".
    pub replay: String,
    /// The last lines that the earliest of these runs printed, its log among them; a few, and cut
    /// where they are long.
    #[serde(default)]
    pub output: Vec<String>,
    /// Log of that run, where one was kept.
    pub log: Option<String>,
    /// Hash of that run's events, which a replay must show again; `None` where it has none.
    pub trace_hash: Option<String>,
    /// File with what happened in that run, for a picture of it; `None` where none was kept.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default))]
    pub timeline: Option<String>,
    /// Another of these runs, to compare that one with; `None` where none was kept.
    #[serde(default)]
    pub other_run: Option<ComparedRun>,
}

/// A run that the page can draw beside a failure of the same test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ComparedRun {
    /// Seed of the run.
    pub seed: Seed,
    /// File with what happened in it, for a picture; `None` where it is gone.
    pub timeline: Option<String>,
}

/// One run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SampledRun {
    /// Number of the run within its test, from 0.
    pub iteration: u64,
    /// Seed of the run.
    pub seed: Seed,
    /// Whether it passed.
    pub passed: bool,
    /// Index of its failure in the test's `failures`, from 0; `None` when it passed or when its
    /// failure is not listed.
    pub failure: Option<usize>,
    /// Seconds on the clock in use; `None`, as all that follows, when the run left no record.
    pub virtual_s: Option<f64>,
    /// Wall seconds.
    pub wall_s: f64,
    /// CPU seconds.
    pub cpu_s: Option<f64>,
    /// RPCs sent.
    pub rpcs: Option<u64>,
    /// Bytes of requests and delivered replies, encoded.
    pub bytes: Option<u64>,
    /// Log entries committed.
    pub commits: Option<u64>,
}

impl TestReport {
    /// The report on `test` before the first of its `planned` runs.
    pub(crate) fn planned(test: &TestInfo, planned: u64) -> Self {
        Self {
            id: test.id.clone(),
            course_name: test.course_name.clone(),
            description: test.description.clone(),
            points: test.points,
            limits: test.limits,
            verdict: TestVerdict::Undetermined,
            score: None,
            second_opinion: None,
            planned,
            given_up: false,
            runs: 0,
            failed: 0,
            errors: 0,
            real_clock_runs: 0,
            failure_rate: None,
            virtual_s: None,
            wall_s: None,
            cpu_s: None,
            rpcs: None,
            bytes: None,
            commits: None,
            servers: 0,
            properties: Vec::new(),
            warnings: Vec::new(),
            warned_seed: None,
            failures: Vec::new(),
            unlisted_failures: 0,
            passed_run: None,
            sampled_runs: Vec::new(),
        }
    }

    /// The files of its timelines.
    pub fn timelines_mut(&mut self) -> impl Iterator<Item = &mut Option<String>> {
        let of_failures = self.failures.iter_mut().flat_map(|failure| {
            let other = failure.other_run.as_mut().map(|run| &mut run.timeline);
            [Some(&mut failure.timeline), other].into_iter().flatten()
        });
        of_failures.chain(self.passed_run.iter_mut().map(|run| &mut run.timeline))
    }
}

impl Report {
    /// All tests, suite by suite.
    pub fn tests(&self) -> impl Iterator<Item = &TestReport> {
        self.suites.iter().flat_map(|suite| &suite.tests)
    }

    /// Names its logs and timelines in `folder`, to which they have been moved.
    pub fn move_logs(&mut self, folder: &Path) {
        let moved = |file: &mut String| {
            let name = Path::new(&*file).file_name().unwrap_or_default().to_owned();
            *file = folder.join(name).to_string_lossy().into_owned();
        };
        if let Some(logs) = &mut self.logs {
            *logs = folder.to_string_lossy().into_owned();
        }
        for test in self.suites.iter_mut().flat_map(|suite| &mut suite.tests) {
            test.failures.iter_mut().filter_map(|failure| failure.log.as_mut()).for_each(moved);
            test.timelines_mut().flatten().for_each(moved);
        }
    }

    /// The files of its timelines: those of failures first, then those to compare them with.
    pub fn timelines(&self) -> impl Iterator<Item = &String> {
        let failures = || self.tests().flat_map(|test| &test.failures);
        let passed = self.tests().filter_map(|test| test.passed_run.as_ref());
        let compared = passed.chain(failures().filter_map(|failure| failure.other_run.as_ref()));
        let failures = failures().filter_map(|failure| failure.timeline.as_ref());
        failures.chain(compared.filter_map(|run| run.timeline.as_ref()))
    }

    /// The tests of which nothing is known because the grader itself failed in runs of theirs.
    pub fn not_judged(&self) -> impl Iterator<Item = &TestReport> {
        self.tests().filter(|test| test.verdict == TestVerdict::Undetermined && test.errors > 0)
    }
}

impl Totals {
    /// Counts `test` and its runs; times are not added.
    pub(crate) fn count(&mut self, test: &TestReport) {
        self.tests += u64::from(!test.is_absent());
        *match test.verdict {
            TestVerdict::NotImplemented if test.is_absent() => &mut self.absent,
            TestVerdict::Pass => &mut self.pass,
            TestVerdict::Flaky => &mut self.flaky,
            TestVerdict::Fail => &mut self.fail,
            TestVerdict::NotImplemented => &mut self.not_implemented,
            TestVerdict::Undetermined => &mut self.undetermined,
        } += 1;
        self.not_run += u64::from(test.is_not_run());
        self.runs += test.runs;
        self.failed_runs += test.failed;
        self.errors += test.errors;
    }

    /// How many tests have each verdict, and the verdict in words, those that none has left out.
    pub fn verdicts(&self) -> impl Iterator<Item = (u64, TestVerdict, &'static str)> {
        let of = |tests, verdict: TestVerdict| (tests, verdict, verdict.words());
        let counts = [
            of(self.pass, TestVerdict::Pass),
            of(self.flaky, TestVerdict::Flaky),
            of(self.fail, TestVerdict::Fail),
            of(self.not_implemented, TestVerdict::NotImplemented),
            of(self.undetermined.saturating_sub(self.not_run), TestVerdict::Undetermined),
            (self.not_run, TestVerdict::Undetermined, NOT_RUN),
        ];
        counts.into_iter().filter(|(tests, ..)| *tests > 0)
    }
}

impl FailureGroup {
    /// The kind of failure, in words: `safety violated (election safety)`.
    pub fn title(&self) -> String {
        self.kind.title(self.property.as_deref())
    }
}

impl SuiteReport {
    /// Whether its tests run the submission, and so have seeds, rates and costs.
    pub fn has_runs(&self) -> bool {
        self.evidence == Evidence::Runs
    }

    /// Whether the submission does not have the contract that the suite tests.
    pub fn is_absent(&self) -> bool {
        self.tests.iter().all(TestReport::is_absent)
    }
}

impl TestReport {
    /// Whether the submission does not have the contract that is tested, so that nothing was run.
    pub fn is_absent(&self) -> bool {
        self.verdict == TestVerdict::NotImplemented && self.runs == 0
    }

    /// Runs that passed.
    pub fn passed(&self) -> u64 {
        self.runs - self.failed
    }

    /// Whether its runs that do not count need the real clock, and none ended in an error of ours.
    pub fn needs_real_clock(&self) -> bool {
        let has = |kind| self.failures.iter().any(|failure| failure.kind == kind);
        has(FailureKind::NeedsRealClock) && !has(FailureKind::Internal)
    }

    /// Whether some of its runs do not count although the toolkit has not failed in any.
    pub fn lacks_verdicts(&self) -> bool {
        let has = |kind| self.failures.iter().any(|failure| failure.kind == kind);
        self.needs_real_clock() || (has(FailureKind::Undetermined) && !has(FailureKind::Internal))
    }

    /// Whether no run of it ended, so that nothing at all is known of it.
    pub fn is_not_run(&self) -> bool {
        self.verdict == TestVerdict::Undetermined && self.runs + self.errors == 0
    }

    /// Planned runs that did not end. Of what is not implemented none is missing.
    pub fn not_made(&self) -> u64 {
        match self.verdict {
            TestVerdict::NotImplemented => 0,
            _ => self.planned.saturating_sub(self.runs + self.errors),
        }
    }

    /// Whether it passed in each of its planned runs, those apart in which the toolkit failed; or
    /// on the real clock, where that counts instead.
    pub fn is_passed(&self) -> bool {
        (self.verdict == TestVerdict::Pass && self.not_made() == 0) || self.passes_on_real_clock()
    }

    /// The verdict in words.
    pub fn words(&self) -> &'static str {
        match () {
            () if self.is_disputed() => "disputed",
            () if self.is_not_run() => NOT_RUN,
            () => self.verdict.words(),
        }
    }

    /// Says how many of its runs left the simulated clock, if any did.
    pub(crate) fn real_clock_mark(&self) -> Option<String> {
        crate::units::on_real_clock(self.real_clock_runs, self.runs)
    }

    /// The id without its suite: `consensus-no-failure`.
    pub fn short_id(&self) -> &str {
        self.id.split_once('/').map_or(&self.id, |(_, test)| test)
    }
}
