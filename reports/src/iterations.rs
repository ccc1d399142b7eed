//! Measures the total time of each iteration for suites that share a time limit.
//!
//! Runs finish in any order, and runs of several iterations can be in progress at once. An
//! iteration stays open until all its runs have finished. The number of open iterations is at most
//! the number of concurrent runs plus one.

use std::collections::BTreeMap;

use protocol::{SuiteInfo, Together};

use crate::model::{IterationReport, IterationTime};
use crate::outcome::{Overrun, RunOutcome};
use crate::sample::{Series, micros_to_seconds, seconds_to_micros, spread_in_seconds};

/// Maximum number of iterations over the time limit that a report lists.
pub(crate) const OVER_CAP: usize = 10;

/// Tracks the iteration times of one group of suites that share a time limit.
#[derive(Clone, Debug, Default)]
pub(crate) struct IterationTimes {
    shared_limit: Together,
    suites: Vec<String>,
    /// Number of runs in one iteration, which equals the number of tests in the suites.
    runs_per_iteration: usize,
    open: BTreeMap<u64, OpenIteration>,
    ended: u64,
    unmeasured: u64,
    overrun_count: u64,
    /// Duration in microseconds of the earliest iterations that exceeded the limit, keyed by
    /// iteration.
    earliest_overruns: BTreeMap<u64, u64>,
    /// Duration in microseconds of each finished iteration in which all runs were measured.
    durations: Series,
}

/// The running totals of an iteration in which only some runs have finished.
#[derive(Clone, Debug, Default)]
struct OpenIteration {
    micros: u64,
    ended: usize,
    unmeasured: bool,
}

impl IterationTimes {
    /// Creates a tracker for each time limit that several of `suites` share. Also returns, for each
    /// suite, the index of its tracker. The index is `None` if the suite has no shared limit, or if
    /// the suite is marked as not `implemented`.
    pub(crate) fn from_suites(suites: &[SuiteInfo]) -> (Vec<Self>, Vec<Option<usize>>) {
        let mut trackers: Vec<Self> = Vec::new();
        let mut indices = Vec::new();
        for suite in suites {
            let together = suite.together.as_ref().filter(|_| suite.implemented);
            indices.push(together.map(|together| {
                let existing =
                    trackers.iter().position(|tracker| tracker.shared_limit.name == together.name);
                let index = existing.unwrap_or(trackers.len());
                if existing.is_none() {
                    trackers.push(Self::new(together.clone()));
                }
                trackers[index].suites.push(suite.id.clone());
                trackers[index].runs_per_iteration += suite.tests.len();
                index
            }));
        }
        (trackers, indices)
    }

    fn new(together: Together) -> Self {
        Self { shared_limit: together, ..Self::default() }
    }

    /// Records a finished run. Returns an `Overrun` if this run made its iteration exceed the time
    /// limit.
    pub(crate) fn add(&mut self, outcome: &RunOutcome) -> Option<Overrun> {
        let iteration = outcome.iteration;
        let open = self.open.entry(iteration).or_default();
        let before = open.micros;
        open.ended += 1;
        match &outcome.record {
            Some(record) => {
                open.micros = before.saturating_add(seconds_to_micros(record.virtual_s));
            }
            None => open.unmeasured = true,
        }
        let OpenIteration { micros, ended, unmeasured } = *open;
        if ended == self.runs_per_iteration {
            self.open.remove(&iteration);
            self.ended += 1;
            if unmeasured {
                self.unmeasured += 1;
            } else {
                self.durations.add(iteration, micros);
            }
        }
        let limit = seconds_to_micros(self.shared_limit.limit_s);
        if micros <= limit {
            return None;
        }
        let is_new_overrun = before <= limit;
        self.overrun_count += u64::from(is_new_overrun);
        self.record_overrun(iteration, micros);
        is_new_overrun.then(|| Overrun {
            name: self.shared_limit.name.clone(),
            iteration,
            time_s: micros_to_seconds(micros),
            limit_s: self.shared_limit.limit_s,
        })
    }

    fn record_overrun(&mut self, iteration: u64, sum: u64) {
        self.earliest_overruns.insert(iteration, sum);
        if self.earliest_overruns.len() > OVER_CAP {
            self.earliest_overruns.pop_last();
        }
    }

    pub(crate) fn report(&self) -> IterationReport {
        let time = |(&iteration, &sum)| IterationTime { iteration, time_s: micros_to_seconds(sum) };
        IterationReport {
            name: self.shared_limit.name.clone(),
            suites: self.suites.clone(),
            limit_s: self.shared_limit.limit_s,
            ended: self.ended,
            unmeasured: self.unmeasured,
            over: self.overrun_count,
            iteration_s: self.durations.spread().map(spread_in_seconds),
            earliest_over: self.earliest_overruns.iter().map(time).collect(),
        }
    }
}
