//! Compares two reports to find statistically significant regressions and improvements.
//!
//! | module | contents |
//! | --- | --- |
//! | this module | the `Comparison` type, and the rules that classify each test |
//! | `statistics` | Fisher's exact test, the Mann-Whitney test, Holm's correction for many tests |
//! | `terminal` | renders a comparison as text |
//!
//! A failure rate has changed if Fisher's exact test (two-sided) is significant at level `alpha`. A
//! cost has changed if the Mann-Whitney test on the passing runs is significant *and* the median
//! differs by at least 10 %. Holm's correction for multiple tests is applied separately to the
//! failure rates and to the costs.
//!
//! A change of verdict that is not significant is reported as undecided. Some changes need no
//! significance test, for example if a source code check now fails, or if a test is no longer
//! implemented.

mod statistics;
mod terminal;

use std::collections::BTreeMap;

use protocol::{Clock, Isolation, cut};
use serde::{Deserialize, Serialize};

use crate::groups::Key;
use crate::model::{FailureGroup, IterationReport, Report, Seed, SuiteReport, TestReport, Tool};
use crate::verdict::{self, TestVerdict};
use statistics::{fisher, holm, mann_whitney};

pub use terminal::render;

/// Name and version of the JSON schema of a [`Comparison`].
pub const SCHEMA: &str = "lab-comparison/1";

/// Minimum relative change of a median cost that is reported.
const MIN_RELATIVE_CHANGE: f64 = 0.1;

/// Minimum number of passing runs that each report needs for a cost to be compared.
const MIN_RUNS_FOR_COSTS: usize = 8;

/// The result of comparing an older report with a newer report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Comparison {
    /// Name and version of the JSON schema, as in [`SCHEMA`].
    pub schema: String,
    /// The origin of the older of the two compared reports.
    pub before: Side,
    /// The origin of the newer of the two compared reports.
    pub after: Side,
    /// The significance level: the accepted probability of reporting random noise as a change. The
    /// level applies separately to failure rates and to costs.
    #[cfg_attr(test, schemars(extend("exclusiveMinimum" = 0, "exclusiveMaximum" = 1)))]
    pub alpha: f64,
    /// Notes on differences between the two sessions, such as why costs are not compared.
    pub notes: Vec<String>,
    /// The comparison of each test, in the order of the newer report. Tests that appear only in the
    /// older report come last.
    pub tests: Vec<Compared>,
    /// The comparison of each time limit that covers a group of suites and appears in both reports.
    /// An iteration that exceeds the limit is counted as a failed run.
    #[serde(default)]
    pub limits: Vec<Compared>,
}

/// The origin of one of the compared reports: which submission was graded, when, and how.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Side {
    /// Name of the submission.
    pub(crate) submission: String,
    /// The base seed, from which the seeds of the report's runs are derived.
    pub(crate) seed: Seed,
    /// The time at which the report's first run started.
    pub(crate) started: String,
    /// The tool that wrote the report.
    pub(crate) tool: Tool,
}

/// The comparison of one test, or of one time limit, between the two reports.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Compared {
    /// Full ID of the test. For a time limit, this is the name of the group of suites that the
    /// limit covers.
    pub test: String,
    /// How the test's result changed between the two reports.
    pub change: Change,
    /// The test's result in the older report, or `None` if that report does not contain the test.
    pub before: Option<Counts>,
    /// The test's result in the newer report, or `None` if that report does not contain the test.
    pub after: Option<Counts>,
    /// The p-value of the change in the failure rate: the probability of a difference at least this
    /// large if the true rates are equal. `None` if the rates cannot be compared.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub p_value: Option<f64>,
    /// The test's costs (time, RPCs, bytes) that changed significantly.
    pub costs: Vec<CostChange>,
    /// Descriptions of the distinct failures that appear only in the newer report.
    pub new_failures: Vec<String>,
}

/// The verdict and run counts of a test in one report.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Counts {
    /// The test's verdict.
    pub verdict: TestVerdict,
    /// Number of runs that either passed or failed.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
}

/// How a test's result changed between the older and the newer report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// The test is no longer implemented, a source code check now fails, or the test fails
    /// significantly more often and now fails in every run.
    Worse,
    /// The test fails significantly more often, but not in every run.
    Flakier,
    /// The test fails significantly less often, but still fails in some runs.
    Steadier,
    /// The test fails significantly less often and now passes in every run, or a source code check
    /// now passes.
    Better,
    /// The two verdicts differ, but the difference is not statistically significant.
    Undecided,
    /// No significant change in the test's result was found.
    Same,
    /// The test is missing from the older report, or is implemented only in the newer report.
    New,
    /// The test is missing from the newer report.
    Gone,
    /// The test's verdict is undetermined in at least one of the two reports.
    Unknown,
}

/// A change in one cost of a test, such as the number of RPCs per run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CostChange {
    /// The cost metric that changed.
    pub figure: Figure,
    /// The median cost in the older report, in seconds of simulated time or as a count.
    pub(crate) before: f64,
    /// The median cost in the newer report, in the same unit as `before`.
    pub(crate) after: f64,
    /// The p-value of the change: the probability of a difference at least this large if the true
    /// costs are equal.
    #[cfg_attr(test, schemars(range(max = 1)))]
    pub(crate) p_value: f64,
}

/// A metric for the cost of a run. These metrics do not depend on the machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Figure {
    /// Duration of the run, in seconds of simulated time.
    VirtualTime,
    /// Number of RPCs sent.
    Rpcs,
    /// Total size of the requests and delivered replies, in bytes.
    Bytes,
}

impl CostChange {
    /// Returns `true` if the cost increased.
    pub(crate) fn is_more(&self) -> bool {
        self.after > self.before
    }
}

impl Compared {
    /// Returns `true` if the test's result or any of its costs got significantly worse.
    pub fn regressed(&self) -> bool {
        matches!(self.change, Change::Worse | Change::Flakier)
            || self.costs.iter().any(CostChange::is_more)
    }

    /// Returns `true` if the test's result is [`Change::Same`], and none of its costs changed
    /// significantly.
    pub(crate) fn is_same(&self) -> bool {
        self.change == Change::Same && self.costs.is_empty()
    }
}

impl Comparison {
    /// Compares two reports at the significance level `alpha`, which is between 0 and 1. `alpha` is
    /// the accepted probability of reporting random noise as a change.
    pub fn between(before: &Report, after: &Report, alpha: f64) -> Self {
        let notes = session_differences(before, after);
        let is_same_version = before.tool.long_version() == after.tool.long_version();
        let old_tests: BTreeMap<&str, (&SuiteReport, &TestReport)> = tests_by_id(before).collect();
        let mut compared = Vec::new();
        for (id, (suite, test)) in tests_by_id(after) {
            compared.push(match old_tests.get(id) {
                Some((_, old_test)) => compare_test(old_test, test, suite, is_same_version),
                None => unmatched_test(test, Change::New),
            });
        }
        let new_tests: BTreeMap<&str, _> = tests_by_id(after).collect();
        let removed_tests = tests_by_id(before).filter(|(id, _)| !new_tests.contains_key(id));
        compared.extend(removed_tests.map(|(_, (_, test))| {
            let gone = unmatched_test(test, Change::Gone);
            // A submission that no longer builds has lost the tests that it passed.
            if after.is_failed_build() && test.passed() > 0 {
                let after = Some(Counts { verdict: TestVerdict::Fail, runs: 1, failed: 1 });
                Compared { change: Change::Worse, after, ..gone }
            } else {
                gone
            }
        }));
        let number_of_tests = compared.len();
        compared.extend(compare_time_limits(before, after));
        classify_rate_changes(&mut compared, alpha);
        let limits = compared.split_off(number_of_tests);
        if why_costs_are_incomparable(before, after).is_none() {
            add_cost_changes(&mut compared, &old_tests, &new_tests, alpha);
        }
        Self {
            schema: SCHEMA.to_owned(),
            before: report_origin(before),
            after: report_origin(after),
            alpha,
            notes,
            tests: compared,
            limits,
        }
    }

    /// Returns `true` if any test or time limit got significantly worse.
    pub fn regressed(&self) -> bool {
        self.tests.iter().chain(&self.limits).any(Compared::regressed)
    }

    /// Serializes the comparison as JSON, with a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("a comparison is always JSON") + "\n"
    }
}

fn tests_by_id(report: &Report) -> impl Iterator<Item = (&str, (&SuiteReport, &TestReport))> {
    let suites = report.suites.iter();
    suites.flat_map(|suite| suite.tests.iter().map(move |test| (test.id.as_str(), (suite, test))))
}

fn report_origin(report: &Report) -> Side {
    Side {
        submission: report.submission.name.clone(),
        seed: report.seed,
        started: report.started.to_string(),
        tool: report.tool.clone(),
    }
}

/// Returns notes on how the two sessions differ, apart from the submission.
fn session_differences(before: &Report, after: &Report) -> Vec<String> {
    let reason = why_costs_are_incomparable(before, after);
    let mut notes =
        Vec::from_iter(reason.map(|reason| format!("costs are not compared, because {reason}")));
    let (old_version, new_version) = (before.tool.long_version(), after.tool.long_version());
    if old_version != new_version {
        notes.push(format!(
            "the grader version changed from {old_version} to {new_version}, so the tests may have \
             changed too"
        ));
    }
    for (report, which) in [(before, "earlier"), (after, "later")] {
        if report.interrupted {
            notes.push(format!("the {which} session was stopped early"));
        }
    }
    notes
}

/// Returns the reason why the costs in the two reports can differ although the code is the same.
fn why_costs_are_incomparable(before: &Report, after: &Report) -> Option<String> {
    let isolation = |report: &Report| report.sandbox.as_ref()?.isolation;
    if before.clock != after.clock {
        Some(format!("the clock changed from `{}` to `{}`", before.clock, after.clock))
    } else if before.clock == Clock::Real {
        Some("costs on the real clock depend on the machine".to_owned())
    } else if before.policy != after.policy {
        Some("the two sessions used different scheduling policies".to_owned())
    } else {
        // The mode `auto` isolates only the first run of a test, so its costs are those of `none`.
        let (old, new) = isolation(before).zip(isolation(after))?;
        ((old == Isolation::Full) != (new == Isolation::Full))
            .then(|| format!("the isolation changed from `{old}` to `{new}`"))
    }
}

fn run_counts(test: &TestReport) -> Counts {
    Counts { verdict: test.verdict, runs: test.runs, failed: test.failed }
}

fn unmatched_test(test: &TestReport, change: Change) -> Compared {
    let is_new = change == Change::New;
    Compared {
        test: test.id.clone(),
        change,
        before: (!is_new).then(|| run_counts(test)),
        after: is_new.then(|| run_counts(test)),
        p_value: None,
        costs: Vec::new(),
        new_failures: Vec::new(),
    }
}

/// Compares a test that appears in both reports. The result is provisional, because
/// `classify_rate_changes` later checks significance across all tests.
fn compare_test(
    old_test: &TestReport,
    new_test: &TestReport,
    suite: &SuiteReport,
    is_same_version: bool,
) -> Compared {
    use TestVerdict::{Fail, NotImplemented, Pass, Undetermined};
    let change = match (old_test.verdict, new_test.verdict) {
        (Undetermined, _) | (_, Undetermined) => Change::Unknown,
        (NotImplemented, NotImplemented) => Change::Same,
        (NotImplemented, _) => Change::New,
        (_, NotImplemented) => Change::Worse,
        // A source code check is deterministic, so a changed verdict needs no significance test.
        (Pass, Fail) if !suite.has_runs() => Change::Worse,
        (Fail, Pass) if !suite.has_runs() => Change::Better,
        (old, new) if old == new => Change::Same,
        _ => Change::Undecided,
    };
    let comparable = suite.has_runs() && !matches!(change, Change::Unknown | Change::New);
    let p_value = comparable
        .then(|| fisher((old_test.failed, old_test.runs), (new_test.failed, new_test.runs)))
        .filter(|_| new_test.verdict != NotImplemented && old_test.verdict != NotImplemented);
    Compared {
        test: new_test.id.clone(),
        change,
        before: Some(run_counts(old_test)),
        after: Some(run_counts(new_test)),
        p_value,
        costs: Vec::new(),
        new_failures: new_failures(old_test, new_test, is_same_version),
    }
}

/// Compares the time limits that cover a group of suites and appear in both reports.
fn compare_time_limits(before: &Report, after: &Report) -> Vec<Compared> {
    let to_counts = |group: &IterationReport| {
        let runs = group.ended.max(group.over);
        let counts = verdict::Counts { runs, failed: group.over, ..verdict::Counts::default() };
        Counts { verdict: TestVerdict::from_counts(counts), runs, failed: group.over }
    };
    let compared = after.iterations.iter().filter_map(|group| {
        let old_group = before.iterations.iter().find(|candidate| candidate.name == group.name)?;
        let (old, new) = (to_counts(old_group), to_counts(group));
        let change = if old.verdict == new.verdict { Change::Same } else { Change::Undecided };
        Some(Compared {
            test: group.name.clone(),
            change,
            before: Some(old),
            after: Some(new),
            p_value: Some(fisher((old.failed, old.runs), (new.failed, new.runs))),
            costs: Vec::new(),
            new_failures: Vec::new(),
        })
    });
    compared.collect()
}

/// Describes each failure that occurs in `new_test` but not in `old_test`.
///
/// Two versions of the grader may give the same check different keys. Unless `is_same_version`,
/// failures are therefore compared only by their kind and property.
fn new_failures(
    old_test: &TestReport,
    new_test: &TestReport,
    is_same_version: bool,
) -> Vec<String> {
    let failure_key = |failure: &FailureGroup| {
        let failure = failure.as_failure();
        if is_same_version { Key::of(&failure) } else { Key::of_kind(&failure) }
    };
    let old_keys: Vec<Key> = old_test.failures.iter().map(failure_key).collect();
    let new = new_test.failures.iter().filter(|failure| !old_keys.contains(&failure_key(failure)));
    new.map(|failure| format!("{}: {}", failure.title(), cut(&failure.full_message()))).collect()
}

/// Updates the `change` field of each test whose failure rate changed significantly.
fn classify_rate_changes(compared: &mut [Compared], alpha: f64) {
    // Skip tests that failed in neither report, because their failure rate cannot have changed.
    let tested: Vec<usize> = (0..compared.len())
        .filter(|&i| {
            let failed = |side: Option<Counts>| side.is_some_and(|counts| counts.failed > 0);
            let Compared { p_value, before, after, .. } = &compared[i];
            p_value.is_some() && (failed(*before) || failed(*after))
        })
        .collect();
    let p_values: Vec<f64> = tested.iter().filter_map(|&i| compared[i].p_value).collect();
    for (&i, is_significant) in tested.iter().zip(holm(&p_values, alpha)) {
        let test = &mut compared[i];
        if let (Some(before), Some(after), true) = (test.before, test.after, is_significant) {
            let rate = |counts: Counts| counts.failed as f64 / counts.runs as f64;
            test.change = match (rate(after) > rate(before), after.verdict) {
                (true, TestVerdict::Fail) => Change::Worse,
                (true, _) => Change::Flakier,
                (false, TestVerdict::Pass) => Change::Better,
                (false, _) => Change::Steadier,
            };
        }
    }
}

type TestsById<'a> = BTreeMap<&'a str, (&'a SuiteReport, &'a TestReport)>;

/// Adds to each compared test the costs that changed significantly.
fn add_cost_changes(
    compared: &mut [Compared],
    old_tests: &TestsById<'_>,
    new_tests: &TestsById<'_>,
    alpha: f64,
) {
    let mut candidates: Vec<(usize, CostChange)> = Vec::new();
    for (i, test) in compared.iter().enumerate() {
        let (Some((suite, before)), Some((_, after))) =
            (old_tests.get(test.test.as_str()), new_tests.get(test.test.as_str()))
        else {
            continue;
        };
        if suite.clock.is_none() {
            candidates.extend(compare_costs(before, after).into_iter().map(|cost| (i, cost)));
        }
    }
    let p_values: Vec<f64> = candidates.iter().map(|(_, cost)| cost.p_value).collect();
    let significance = holm(&p_values, alpha);
    for ((i, cost), is_significant) in candidates.into_iter().zip(significance) {
        let differs = (cost.after - cost.before).abs() >= MIN_RELATIVE_CHANGE * cost.before.abs();
        if is_significant && differs {
            compared[i].costs.push(cost);
        }
    }
}

fn compare_costs(before: &TestReport, after: &TestReport) -> Vec<CostChange> {
    let figures = [Figure::VirtualTime, Figure::Rpcs, Figure::Bytes];
    let cost = |figure| {
        let (old_values, new_values) =
            (passing_run_costs(before, figure), passing_run_costs(after, figure));
        if old_values.len() < MIN_RUNS_FOR_COSTS || new_values.len() < MIN_RUNS_FOR_COSTS {
            return None;
        }
        let p_value = mann_whitney(&old_values, &new_values);
        Some(CostChange {
            figure,
            before: lower_median(old_values),
            after: lower_median(new_values),
            p_value,
        })
    };
    figures.into_iter().filter_map(cost).collect()
}

/// Returns the value of the cost metric `figure` for each sampled run that passed. Failed runs are
/// skipped, because they may have stopped early.
fn passing_run_costs(test: &TestReport, figure: Figure) -> Vec<f64> {
    let passed = test.sampled_runs.iter().filter(|run| run.passed);
    let figures = passed.filter_map(|run| match figure {
        Figure::VirtualTime => run.virtual_s,
        Figure::Rpcs => run.rpcs.map(|rpcs| rpcs as f64),
        Figure::Bytes => run.bytes.map(|bytes| bytes as f64),
    });
    figures.collect()
}

/// Returns the median. For an even number of values, returns the lower of the two middle values.
fn lower_median(mut figures: Vec<f64>) -> f64 {
    let index = (figures.len() - 1) / 2;
    let (_, middle, _) = figures.select_nth_unstable_by(index, f64::total_cmp);
    *middle
}
