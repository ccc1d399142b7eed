//! Aggregates the results of property checks over the runs of a test. A property is a condition
//! that must always hold.

use std::collections::{BTreeMap, BTreeSet};

use protocol::{Failure, NotObserved, Observation, Record};

use crate::distinct::Distinct;
use crate::model::{PropertyReport, Reason};
use crate::verdict::PropertyVerdict;

/// Maximum number of properties that are stored for one test.
pub(crate) const PROPERTY_CAP: usize = 50;

/// The accumulated results of each property over the runs of one test.
#[derive(Clone, Debug, Default)]
pub struct Properties(BTreeMap<String, PropertyTally>);

/// Counts the runs of a test in which one property held, was not observed or was violated.
#[derive(Clone, Debug, Default)]
struct PropertyTally {
    /// The lowest index that the property has in any run's record. Reports sort by this index, so
    /// that they list properties in the same order as the records.
    position: usize,
    held: u64,
    not_observed: u64,
    violated: u64,
    checks: u64,
    reasons: Distinct<NotObserved>,
    avoidable: Option<NotObserved>,
}

impl Properties {
    /// Adds the property results of the run with index `run`, which passed or failed. `record` is
    /// `None` if the run wrote no record.
    pub fn add(&mut self, run: u64, record: Option<&Record>, failure: Option<&Failure>) {
        let watched = record.map_or(&[][..], |record| &record.watched);
        let warnings = record.map_or(&[][..], |record| &record.warnings);
        let mut seen = BTreeSet::new();
        for (position, watched) in watched.iter().enumerate() {
            let property = watched.property.as_str();
            if seen.insert(property) {
                let observation = watched.observation(failure, warnings);
                self.add_observation(property, position, observation, watched.checks, run);
                if let Observation::NotObserved(reason) = observation
                    && watched.avoidable
                    && let Some(tally) = self.0.get_mut(property)
                {
                    tally.add_avoidable(reason);
                }
            }
        }
        let violated = failure.and_then(Failure::violated);
        if let Some(property) = violated.filter(|property| !seen.contains(property)) {
            self.add_observation(property, usize::MAX, Observation::Violated, 0, run);
        }
    }

    fn add_observation(
        &mut self,
        property: &str,
        position: usize,
        observation: Observation<'_>,
        checks: u64,
        iteration: u64,
    ) {
        let Some(tally) = self.tally_mut(property, position) else { return };
        tally.checks = tally.checks.saturating_add(checks);
        match observation {
            Observation::Held => tally.held += 1,
            Observation::Violated => tally.violated += 1,
            Observation::NotObserved(reason) => {
                tally.not_observed += 1;
                tally.reasons.add_runs(iteration, reason, 1);
            }
        }
    }

    /// Merges the property results of the shard with index `part`. `listed` is the value that
    /// [`listed`](Self::listed) returned for that shard.
    pub fn join(&mut self, part: u64, listed: &[PropertyReport]) {
        for (position, report) in listed.iter().enumerate() {
            let Some(tally) = self.tally_mut(&report.property, position) else { continue };
            let add = |sum: &mut u64, more: u64| *sum = sum.saturating_add(more);
            add(&mut tally.held, report.held);
            add(&mut tally.violated, report.violated);
            add(&mut tally.checks, report.checks);
            add(&mut tally.not_observed, report.not_observed);
            report.avoidable.iter().for_each(|reason| tally.add_avoidable(reason));
            for Reason { reason, runs } in &report.reasons {
                if *reason == NotObserved::NotReported {
                    // Subtract the runs that did not report the property, because `listed` counts
                    // them again from the total number of runs.
                    tally.not_observed = tally.not_observed.saturating_sub(*runs);
                } else {
                    tally.reasons.add_runs(part, reason, *runs);
                }
            }
        }
    }

    /// Returns the tally of `property`, and creates it if necessary. `position` is the property's
    /// index in a run's record. Returns `None` if a new tally would exceed `PROPERTY_CAP`.
    fn tally_mut(&mut self, property: &str, position: usize) -> Option<&mut PropertyTally> {
        if !self.0.contains_key(property) {
            if self.0.len() == PROPERTY_CAP {
                return None;
            }
            self.0.insert(
                property.to_owned(),
                PropertyTally { position, ..PropertyTally::default() },
            );
        }
        let tally = self.0.get_mut(property)?;
        tally.position = tally.position.min(position);
        Some(tally)
    }

    /// Returns a report for each property, in the order of the runs' records. `runs` is the test's
    /// total number of runs. Runs that did not report a property are counted as not observing it.
    pub fn listed(&self, runs: u64) -> Vec<PropertyReport> {
        let mut properties: Vec<_> = self.0.iter().collect();
        properties.sort_by_key(|(_, tally)| tally.position);
        properties.into_iter().map(|(property, tally)| tally.to_report(property, runs)).collect()
    }
}

impl PropertyTally {
    /// Records why the submission's design prevented the checkers from observing the property. Only
    /// the alphabetically first reason is stored, so that the result does not depend on the order
    /// of the runs.
    fn add_avoidable(&mut self, reason: &NotObserved) {
        if self.avoidable.as_ref().is_none_or(|current| reason < current) {
            self.avoidable = Some(reason.clone());
        }
    }

    fn to_report(&self, property: &str, runs: u64) -> PropertyReport {
        let Self { held, violated, checks, .. } = *self;
        let reported = [held, self.not_observed, violated].into_iter().fold(0, u64::saturating_add);
        let unreported = runs.saturating_sub(reported);
        let not_observed = self.not_observed + unreported;
        let mut reasons: Vec<Reason> =
            self.reasons.listed().into_iter().map(Reason::from).collect();
        if unreported > 0 {
            reasons.push(Reason { reason: NotObserved::NotReported, runs: unreported });
            reasons.sort_by_key(|reason| std::cmp::Reverse(reason.runs));
        }
        PropertyReport {
            property: property.to_owned(),
            standing: PropertyVerdict::from_counts(held, not_observed, violated),
            held,
            not_observed,
            violated,
            checks,
            reasons,
            avoidable: self.avoidable.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use protocol::{FailureKind, Request, Watched};

    use super::*;

    /// Returns a sample record with two properties for run number `run`. Returns `None` for every
    /// fifth run.
    fn record(run: u64) -> Option<Record> {
        let watched = |property: &str, not_observed: Option<String>| Watched {
            violated: false,
            property: property.to_owned(),
            checks: run,
            avoidable: run.is_multiple_of(2),
            not_observed: not_observed.map(NotObserved::Other),
        };
        let reason = run.is_multiple_of(3).then(|| format!("no leader in {run} s"));
        let all = vec![watched("election safety", None), watched("log matching", reason)];
        let passed = Record::passed(&Request::new("explore", run, ""));
        (run % 5 != 4).then_some(Record { watched: all, ..passed })
    }

    #[test]
    fn property_results_merged_from_shards_equal_the_unsharded_results() {
        let property = Some("log matching".into());
        let violated = Failure { property, ..Failure::new(FailureKind::Safety, "two entries") };
        let add = |properties: &mut Properties, run: u64| {
            properties.add(run, record(run).as_ref(), run.is_multiple_of(7).then_some(&violated));
        };
        let (mut whole, mut joined) = (Properties::default(), Properties::default());
        (0..60).for_each(|run| add(&mut whole, run));
        for part in 0..3 {
            let mut shard = Properties::default();
            (part * 20..part * 20 + 20).for_each(|run| add(&mut shard, run));
            joined.join(part, &shard.listed(20));
        }
        assert_eq!(joined.listed(60), whole.listed(60));
    }
}
