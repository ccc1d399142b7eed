//! Collects the violations, warnings and statistics from the runs of an exploration.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::{Failure, FailureKind, Record, Warning};
use reports::distinct::{DISTINCT_CAP, Distinct, Message};
use reports::groups::{Key, shape};
use reports::properties::Properties;
use runner::RunResult;
use xxhash_rust::xxh3::xxh3_64;

use super::runs::{RunSpec, is_undetermined};

/// The accumulated results of all runs of an exploration.
#[derive(Debug, Default)]
pub struct Findings {
    /// Number of finished runs.
    pub runs: u64,
    /// Total number of log entries committed in all runs.
    pub commits: u64,
    /// Total simulated time of all runs, in seconds.
    pub virtual_s: f64,
    /// Wall-clock time from the start of the first run to the end of the last run.
    pub wall_time: Duration,
    /// 53-bit hashes of the distinct pairs of scenario type (`Scenario::mix`) and scheduling policy
    /// that were run. Only hashes are stored, because a long exploration has very many such pairs.
    pub(crate) mix_hashes: BTreeSet<u64>,
    /// Results of the property checks, from all runs whose outcome is not undetermined.
    pub properties: Properties,
    /// The distinct warnings of all runs.
    pub warnings: Distinct<Warning>,
    /// An example run and its message for each kind of warning, keyed by the message without its
    /// numbers. The example is the run with the fewest events, and then the smallest seed. This
    /// keeps its replay command short and independent of sharding.
    pub warning_examples: BTreeMap<String, (RunSpec, Warning)>,
    /// The distinct violations. Failures with the same `Key` count as one violation. Each entry has
    /// the earliest failing run and the number of such runs.
    pub violations: BTreeMap<Key, Violation>,
    /// Number of runs that failed for a reason that is not attributable to the submission.
    pub undetermined_runs: u64,
    /// The first few runs with an undetermined outcome, as examples for the report.
    pub(crate) undetermined_examples: Vec<RunFailure>,
    /// The failure message, if a run reported that the submission does not implement the explored
    /// lab at all.
    pub not_implemented: Option<String>,
}

/// A group of runs that failed in the same way.
#[derive(Clone, Debug)]
pub struct Violation {
    /// Number of the earliest run that failed in this way.
    pub first_run: u64,
    /// Number of runs that failed in this way.
    pub run_count: u64,
    /// The earliest run that failed in this way.
    pub first_failure: RunFailure,
}

/// The inputs and the result of a failed exploration run.
#[derive(Clone, Debug)]
pub struct RunFailure {
    /// The scenario, seed and policy of the failed run.
    pub(crate) spec: RunSpec,
    /// The reason why the run failed.
    pub failure: Failure,
    /// The record that the harness wrote for the run, if there is one.
    pub(crate) record: Option<Record>,
}

/// Maximum number of undetermined runs that are listed in the report.
pub(super) const MAX_UNDETERMINED_EXAMPLES: usize = 3;

impl Findings {
    /// Removes and returns the violations, ordered by their earliest run.
    pub(crate) fn take_violations(&mut self) -> Vec<Violation> {
        let mut violations: Vec<Violation> =
            std::mem::take(&mut self.violations).into_values().collect();
        violations.sort_by_key(|violation| violation.first_run);
        violations
    }

    /// Returns an explanation if there was nothing to explore, because the submission does not
    /// implement the lab or every run stopped at unimplemented code. Otherwise returns `None`.
    pub fn unimplemented_reason(&self) -> Option<String> {
        let is_unimplemented = |violation: &&Violation| {
            violation.first_failure.failure.kind == FailureKind::NotImplemented
        };
        let unimplemented_runs: u64 = self
            .violations
            .values()
            .filter(is_unimplemented)
            .map(|violation| violation.run_count)
            .sum();
        let first = self
            .violations
            .values()
            .filter(is_unimplemented)
            .min_by_key(|violation| violation.first_run);
        let reason = first.filter(|_| unimplemented_runs == self.runs).map(|violation| {
            let Failure { message, location, .. } = &violation.first_failure.failure;
            let prefix = location.as_deref().map_or_else(String::new, |place| format!("{place}: "));
            format!(
                "there is nothing to explore, because every run stopped at code that is not \
                 implemented yet: {prefix}{message}"
            )
        });
        self.not_implemented.clone().or(reason)
    }

    /// Adds the result of a finished run to the findings.
    pub(crate) fn add_run(&mut self, run: u64, spec: RunSpec, result: RunResult) {
        self.runs += 1;
        let mix = format!("{} {}", spec.scenario.mix(), spec.policy);
        self.mix_hashes.insert(xxh3_64(mix.as_bytes()) >> 11);
        if let Some(record) = &result.record {
            self.virtual_s += record.virtual_s;
            self.commits += record.commits;
            self.warnings.add(run, &record.warnings);
            record.warnings.iter().for_each(|warning| self.update_warning_example(warning, &spec));
        }
        let failure = result.failure().cloned();
        if !failure.as_ref().is_some_and(is_undetermined) {
            self.properties.add(run, result.record.as_ref(), failure.as_ref());
        }
        match failure {
            None => {}
            // A `NotImplemented` failure without a source location means that the whole contract is
            // missing. With a location, the run reached a stub, which counts as an ordinary
            // failure.
            Some(failure)
                if failure.kind == FailureKind::NotImplemented && failure.location.is_none() =>
            {
                self.not_implemented = Some(failure.message);
            }
            Some(failure) => {
                self.add_failure(run, RunFailure { spec, failure, record: result.record });
            }
        }
    }

    fn update_warning_example(&mut self, warning: &Warning, spec: &RunSpec) {
        let warning = warning.truncated();
        let (shape, has_room) =
            (shape(&warning.message), self.warning_examples.len() < DISTINCT_CAP);
        let rank = |run: &RunSpec| (run.scenario.events.len(), run.seed);
        if self
            .warning_examples
            .get(&shape)
            .map_or(has_room, |(example, _)| rank(spec) < rank(example))
        {
            self.warning_examples.insert(shape, (spec.clone(), warning));
        }
    }

    fn add_failure(&mut self, run: u64, failed_run: RunFailure) {
        if is_undetermined(&failed_run.failure) {
            self.undetermined_runs += 1;
            if self.undetermined_examples.len() < MAX_UNDETERMINED_EXAMPLES {
                self.undetermined_examples.push(failed_run);
            }
            return;
        }
        let key = Key::of(&failed_run.failure);
        match self.violations.get_mut(&key) {
            None => drop(self.violations.insert(
                key,
                Violation { first_run: run, run_count: 1, first_failure: failed_run },
            )),
            Some(existing) => {
                existing.run_count += 1;
                if run < existing.first_run {
                    (existing.first_run, existing.first_failure) = (run, failed_run);
                }
            }
        }
    }
}
