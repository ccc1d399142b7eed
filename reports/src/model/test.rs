//! The part of a report on one test: its verdict, its costs and its failures.

use protocol::{Failure, FailureKind, Limits, TestInfo};
use serde::{Deserialize, Serialize};

use super::Seed;
use crate::interval::Rate;
use crate::score::Score;
use crate::second_opinion::SecondOpinion;
use crate::units::is_zero;
use crate::verdict::{NOT_RUN, PropertyVerdict, TestVerdict};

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
    /// Reruns on the real clock, where points were at stake and simulated runs failed often or were
    /// replaced. With a pass and no failure, the test is disputed and gets its points.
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
    /// Runs whose failure did not repeat with the same seed, so that the new result counts in their
    /// place. Seeds are repeated only where points are given.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub disturbed_runs: u64,
    /// Runs that the simulated clock could not judge, and that were made on the real one. They have
    /// no virtual seconds.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub real_clock_runs: u64,
    /// Those of them that failed.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub real_clock_failures: u64,
    /// Runs that passed only in a second attempt, on the real clock or without pacing. They are
    /// among `failed` only if the second opinion is overruled.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(test, schemars(range(min = 1)))]
    pub replaced_runs: u64,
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
            disturbed_runs: 0,
            real_clock_runs: 0,
            real_clock_failures: 0,
            replaced_runs: 0,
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

    /// Whether the submission does not have the contract that is tested, so that nothing was run.
    pub fn is_absent(&self) -> bool {
        self.verdict == TestVerdict::NotImplemented && self.runs == 0
    }

    /// Runs that passed.
    pub fn passed(&self) -> u64 {
        self.runs - self.failed
    }

    /// The failure rate, if there is more than one run to measure it by.
    pub(crate) fn measured_rate(&self) -> Option<Rate> {
        self.failure_rate.filter(|_| self.runs > 1)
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

    /// The points that the test is worth, to hundredths. Where none are given, its weight.
    pub fn worth(&self) -> f64 {
        self.score.map_or(f64::from(self.points), |score| score.rounded().of)
    }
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

impl From<(String, u64)> for Reason {
    /// A text and the runs that gave it.
    fn from((reason, runs): (String, u64)) -> Self {
        Self { reason, runs }
    }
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
    /// The command that repeats one of them: in an exploration, or where it violated a property.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
}

impl From<(String, u64)> for Warning {
    /// A text and the runs that gave it.
    fn from((message, runs): (String, u64)) -> Self {
        Self { message, runs, replay: None }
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

impl FailureGroup {
    /// The kind of failure, in words: `safety violated (election safety)`.
    pub fn title(&self) -> String {
        self.kind.title(self.property.as_deref())
    }

    /// The failure as its run reported it.
    pub fn as_failure(&self) -> Failure {
        let Self { kind, message, property, step, location, details, .. } = self.clone();
        Failure { kind, message, property, step, location, details }
    }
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
