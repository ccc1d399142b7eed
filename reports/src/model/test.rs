//! The types that store the results of one test in a report: its verdict, costs and runs.

use protocol::{FailureKind, Limits, NotObserved, TestInfo, WarningKind};
use serde::{Deserialize, Serialize};

use super::{ComparedRun, FailureGroup, Seed};
use crate::interval::Rate;
use crate::score::Score;
use crate::second_opinion::SecondOpinion;
use crate::units::{is_zero, plural};
use crate::verdict::{NOT_RUN, PropertyVerdict, TestVerdict};

/// The results of all runs of one test.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct TestReport {
    /// Full ID of the test, including the suite, for example `part2/consensus-no-failure`.
    pub id: String,
    /// The name that the course uses for the test, for example `TestConsensusNoFailurePart2`.
    pub course_name: String,
    /// A one-line description of the behaviour that the test expects from a correct solution.
    pub description: String,
    /// The test's weight in the total score.
    pub points: u32,
    /// Whether a safety violation in this test always costs points, unless the course has turned
    /// that rule off. If the test has no points, its score is then negative.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deducts_for_violations: bool,
    /// Whether this test has no points, but any failure in it costs points, unless the course has
    /// turned that rule off. The test's score is then negative.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub deducts_for_failures: bool,
    /// Whether violations of Raft's safety would fail this test, but the checkers could not follow
    /// the submission's Raft. This is set only for a lab in Go.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unchecked_raft: bool,
    /// The resource limits for one run. Limits that are not set are omitted.
    #[cfg_attr(test, schemars(with = "crate::schema::Limits"))]
    pub limits: Limits,
    /// The test's verdict, based on all its runs.
    pub verdict: TestVerdict,
    /// The points awarded for the test, if the session awards points.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub score: Option<Score>,
    /// The result of rerunning the test on the real clock. A test that affects the points is rerun,
    /// for example, if its simulated runs failed often or if it has `replaced_runs`.
    ///
    /// If a rerun passes and no rerun fails, the test is marked as disputed. A disputed test gets
    /// its points, unless the instructor overrules the reruns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second_opinion: Option<SecondOpinion>,
    /// Number of runs that were requested, without `excused_runs`.
    pub planned: u64,
    /// Number of requested runs that have no result because the machine was busy, in a session with
    /// a time limit. For the score, these runs count as passed.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub excused_runs: u64,
    /// Whether the remaining runs were cancelled, because several runs hung and none passed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub given_up: bool,
    /// Number of runs that either passed or failed.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
    /// Number of runs that neither passed nor failed, for example because of an error in the
    /// toolkit.
    pub errors: u64,
    /// Number of runs that failed, but whose failure did not occur again in a retry with the same
    /// seed. The result of the retry counts instead. Runs are retried only if the session awards
    /// points.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub disturbed_runs: u64,
    /// Number of runs that used the real clock, because they could not be judged on the simulated
    /// clock. These runs have no simulated duration.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub real_clock_runs: u64,
    /// Number of real-clock runs (`real_clock_runs`) that failed.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub real_clock_failures: u64,
    /// Number of runs that passed only in a second attempt. The second attempt uses the real clock,
    /// or turns off pacing (which slows down the busy clients of a Go test). These runs are
    /// included in `failed` only if the instructor overrules `second_opinion`. A test with such
    /// runs does not get the verdict `pass`.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub replaced_runs: u64,
    /// Number of failed runs that violated a safety property, but passed the course's Go test.
    /// These runs are scored as passed, unless `charges_unsafe_runs` is set.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub unsafe_runs: u64,
    /// Whether the instructor has decided that the `unsafe_runs` cost points.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub charges_unsafe_runs: bool,
    /// Number of runs in which the busy clients of a Go test were paced (paused to save time).
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub paced_runs: u64,
    /// The fraction of runs that failed, with its 95 % confidence interval. `None` if there were no
    /// runs.
    pub failure_rate: Option<Rate>,
    /// Duration per run, in seconds on the clock in use (simulated or real). `None` if no duration
    /// was measured on that clock.
    pub virtual_s: Option<Spread<f64>>,
    /// Wall-clock time per run in seconds, including process startup. `None` if there were no runs.
    pub wall_s: Option<Spread<f64>>,
    /// CPU time per run, in seconds. `None` if no run was measured.
    pub cpu_s: Option<Spread<f64>>,
    /// Number of RPCs sent per run. `None` if the lab has no RPCs to count. The same rule applies
    /// to `bytes` and `commits`.
    pub rpcs: Option<Spread<u64>>,
    /// Encoded size of the requests and delivered replies per run, in bytes.
    pub bytes: Option<Spread<u64>>,
    /// Number of log entries committed per run.
    pub commits: Option<Spread<u64>>,
    /// The numbers that the test compares with limits of its own, sorted by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(length(max = protocol::Measurement::MAX_PER_TEST)))]
    pub measurements: Vec<MeasurementReport>,
    /// Number of servers in the test's cluster, or 0 if the test has no cluster.
    pub servers: u32,
    /// The results for the properties that were checked continuously during the runs.
    #[serde(default)]
    #[cfg_attr(test, schemars(!default, length(max = crate::properties::PROPERTY_CAP)))]
    pub properties: Vec<PropertyReport>,
    /// The distinct warnings from the test's runs, most frequent first. A warning fails its run
    /// only with `--deny-warnings`, and is then also listed in `failures`.
    #[cfg_attr(test, schemars(length(max = crate::distinct::DISTINCT_CAP)))]
    pub warnings: Vec<Warning>,
    /// Seed of the first run that produced a warning.
    #[serde(default)]
    pub warned_seed: Option<Seed>,
    /// The distinct failures of the test. Panics come first, then safety violations, and then other
    /// failures that state their cause, such as deadlocks. Within each of these classes, the most
    /// frequent failure comes first.
    #[cfg_attr(test, schemars(length(max = crate::groups::GROUP_CAP)))]
    pub failures: Vec<FailureGroup>,
    /// Number of failed runs that are not listed in `failures`, because there were too many
    /// distinct failures.
    pub unlisted_failures: u64,
    /// A passing run to compare with the failed runs. `None` if no such run was stored.
    #[serde(default)]
    pub passed_run: Option<ComparedRun>,
    /// The individual runs, in iteration order. If there are more than 1000 runs, this is an
    /// unbiased sample of 1000.
    #[cfg_attr(test, schemars(length(max = crate::sample::SAMPLE_CAP)))]
    pub sampled_runs: Vec<SampledRun>,
}

impl TestReport {
    /// Creates the initial report for `test`, before any of its `planned` runs has finished.
    pub(crate) fn planned(test: &TestInfo, planned: u64) -> Self {
        Self {
            id: test.id.clone(),
            course_name: test.course_name.clone(),
            description: test.description.clone(),
            points: test.points,
            limits: test.limits,
            planned,
            ..Self::default()
        }
    }

    /// Returns mutable references to the paths of all timeline files of this test.
    pub fn timelines_mut(&mut self) -> impl Iterator<Item = &mut Option<String>> {
        let failure_timelines = self.failures.iter_mut().flat_map(|failure| {
            let other = failure.other_run.as_mut().map(|run| &mut run.timeline);
            [Some(&mut failure.timeline), other].into_iter().flatten()
        });
        failure_timelines.chain(self.passed_run.iter_mut().map(|run| &mut run.timeline))
    }

    /// Returns `true` if the test was not run because the submission does not implement the tested
    /// contract (trait).
    pub fn is_absent(&self) -> bool {
        self.verdict == TestVerdict::NotImplemented && self.runs == 0
    }

    /// Returns the number of runs that passed.
    pub(crate) fn passed(&self) -> u64 {
        self.runs - self.failed
    }

    /// Returns the failure rate, or `None` if the test has fewer than two runs.
    pub(crate) fn measured_rate(&self) -> Option<Rate> {
        self.failure_rate.filter(|_| self.runs > 1)
    }

    /// Returns `true` if some runs have no verdict because they need the real clock, and no run
    /// ended in an internal error of the toolkit.
    pub(crate) fn needs_real_clock(&self) -> bool {
        let has_failure = |kind| self.failures.iter().any(|failure| failure.kind == kind);
        has_failure(FailureKind::NeedsRealClock) && !has_failure(FailureKind::Internal)
    }

    /// Returns `true` if some runs have no verdict, although no run ended in an internal error of
    /// the toolkit.
    pub fn lacks_verdicts(&self) -> bool {
        let has_failure = |kind| self.failures.iter().any(|failure| failure.kind == kind);
        self.needs_real_clock()
            || (has_failure(FailureKind::Undetermined) && !has_failure(FailureKind::Internal))
    }

    /// Returns `true` if no run of the test finished, so that there is no information about the
    /// test.
    pub(crate) fn is_not_run(&self) -> bool {
        self.verdict == TestVerdict::Undetermined && self.runs + self.errors == 0
    }

    /// Returns the number of planned runs that did not finish. Returns 0 for a test that is not
    /// implemented.
    pub fn missing_runs(&self) -> u64 {
        match self.verdict {
            TestVerdict::NotImplemented => 0,
            _ => self.planned.saturating_sub(self.runs + self.errors),
        }
    }

    /// Excuses `runs` of the planned runs, so that they do not lower the score. Does nothing unless
    /// a run has passed, because there is then no evidence that the missing runs would pass.
    pub fn excuse_runs(&mut self, runs: u64) {
        let runs = if self.scored_as_passed() > 0 { runs.min(self.missing_runs()) } else { 0 };
        self.planned -= runs;
        self.excused_runs += runs;
    }

    /// Returns `true` if all planned runs of the test finished and passed. Also returns `true` if
    /// the test is disputed, and the passing runs count instead of the simulated runs.
    pub fn is_passed(&self) -> bool {
        let has_passed = self.verdict == TestVerdict::Pass
            || (self.is_disputed() && self.failed + self.errors == 0);
        (has_passed && self.missing_runs() == 0) || self.passes_on_real_clock()
    }

    /// Returns the test's verdict as text for display.
    pub fn words(&self) -> &'static str {
        match () {
            () if self.is_disputed() => "disputed",
            () if self.is_not_run() => NOT_RUN,
            () => self.verdict.words(),
        }
    }

    /// Returns the caveats on the verdict: the result of reruns on the real clock, and the number
    /// of runs that have no verdict.
    pub(crate) fn caveats(&self) -> Vec<String> {
        let uncounted = (self.errors > 0).then(|| {
            let reason = if self.needs_real_clock() {
                "could not be checked without the real clock"
            } else if self.lacks_verdicts() {
                "ended without a verdict"
            } else {
                "ended with an internal error of the grader"
            };
            format!("{} {reason} (neither passed nor failed)", plural(self.errors, "run"))
        });
        self.describe_second_opinion().into_iter().chain(uncounted).collect()
    }

    /// Returns a note on how many of the test's runs fell back to the real clock, or `None` if no
    /// run did.
    pub(crate) fn real_clock_note(&self) -> Option<String> {
        crate::units::on_real_clock(self.real_clock_runs, self.runs)
    }

    /// Returns the test's ID without the suite prefix, for example `consensus-no-failure`.
    pub fn short_id(&self) -> &str {
        self.id.split_once('/').map_or(&self.id, |(_, test)| test)
    }

    /// Returns the maximum points for the test, rounded to two decimals. Returns the test's weight
    /// if the session awards no points.
    pub fn worth(&self) -> f64 {
        self.score.map_or(f64::from(self.points), |score| score.rounded().of)
    }
}

/// The minimum, median and maximum of a measurement, over the runs that recorded a value.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Spread_of_{T}"))]
pub struct Spread<T> {
    /// The minimum value over all runs.
    pub min: T,
    /// The median value. For an even number of runs, this is the lower of the two middle values.
    /// For more than 1000 runs, it is computed from an unbiased sample.
    pub median: T,
    /// The maximum value over all runs.
    pub max: T,
}

/// A number that a test compares with a limit of its own.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MeasurementReport {
    /// Name of the number, which includes its unit, for example `RPCs while idle`.
    pub name: String,
    /// The highest value per run, over the runs that have measured the number.
    pub values: Spread<f64>,
    /// The highest value that the test accepts. Some tests only warn about a higher value.
    pub limit: f64,
}

/// The results of a test's runs for one property that must hold at all times.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PropertyReport {
    /// Name of the property, for example `election safety`.
    pub property: String,
    /// The verdict on the property, based on all runs.
    pub standing: PropertyVerdict,
    /// Number of runs in which the property was observed and never violated.
    pub held: u64,
    /// Number of runs in which the property could not be observed.
    pub not_observed: u64,
    /// Number of runs in which the property was violated.
    pub violated: u64,
    /// Number of observations that could have revealed a violation of the property, summed over all
    /// runs.
    pub checks: u64,
    /// The distinct reasons why runs could not observe the property, most frequent first.
    #[cfg_attr(test, schemars(length(max = crate::distinct::DISTINCT_CAP + 1)))]
    pub reasons: Vec<Reason>,
    /// One of the `reasons`, if the student can avoid that reason by changing the submission. The
    /// text also describes the necessary change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<String>"))]
    pub avoidable: Option<NotObserved>,
}

/// A reason why some runs could not observe a property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Reason {
    /// The text of the reason, taken from the first run that reported it.
    #[cfg_attr(test, schemars(with = "String"))]
    pub reason: NotObserved,
    /// Number of runs that reported this reason.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
}

impl From<(NotObserved, u64)> for Reason {
    /// Converts a reason and the number of runs that reported it.
    fn from((reason, runs): (NotObserved, u64)) -> Self {
        Self { reason, runs }
    }
}

/// A warning that one or more runs of a test produced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Warning {
    /// The text of the warning, taken from the first run that produced it.
    pub message: String,
    /// What the warning is about. One mistake causes warnings of the same kind, even if their
    /// messages differ. Absent if only the message describes the warning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "Option<crate::schema::WarningKind>"))]
    pub kind: Option<WarningKind>,
    /// Number of runs that produced this warning.
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub runs: u64,
    /// The command that replays a passing run with this warning. It is recorded only for an
    /// exploration, or if the warning is about a violated property.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
}

impl Warning {
    /// Creates the entry for `warning`, which `runs` runs have produced.
    pub fn new(warning: protocol::Warning, runs: u64, replay: Option<String>) -> Self {
        Self { message: warning.message, kind: warning.kind, runs, replay }
    }
}

/// The result and measurements of a single run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct SampledRun {
    /// Zero-based index of the run within its test.
    pub(crate) iteration: u64,
    /// Seed of the run.
    pub seed: Seed,
    /// Whether the run passed.
    pub passed: bool,
    /// Zero-based index of the run's failure in the test's `failures`. `None` if the run passed or
    /// its failure is not listed.
    pub failure: Option<usize>,
    /// Duration of the run, in seconds on the clock in use (simulated or real). `None` if the run
    /// fell back to the real clock. If the run wrote no result record, this field is `None`, and so
    /// are `rpcs`, `bytes` and `commits`.
    pub(crate) virtual_s: Option<f64>,
    /// Wall-clock time of the run, in seconds.
    pub(crate) wall_s: f64,
    /// CPU time of the run, in seconds.
    pub(crate) cpu_s: Option<f64>,
    /// Number of RPCs sent during the run.
    pub rpcs: Option<u64>,
    /// Encoded size of the run's requests and delivered replies, in bytes.
    pub(crate) bytes: Option<u64>,
    /// Number of log entries committed during the run.
    pub(crate) commits: Option<u64>,
    /// The largest fraction that the run has used of a limit in the test's `measurements`. Absent
    /// if the run has no such measurement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) limit_share: Option<f64>,
}
