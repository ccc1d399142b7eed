//! Results of the runs of a test for the properties that must hold at every moment.

use std::collections::{BTreeMap, BTreeSet};

use protocol::{Failure, Observation, Record};

use crate::distinct::Distinct;
use crate::model::{PropertyReport, Reason};
use crate::verdict::PropertyVerdict;

/// Most properties of a test that are kept.
pub(crate) const PROPERTY_CAP: usize = 50;

/// Why runs say nothing that left no record, or one without the property.
pub(crate) const NO_WORD: &str = "the run ended before it could report this";

/// The properties of a test.
#[derive(Clone, Debug, Default)]
pub struct Properties(BTreeMap<String, Tally>);

/// The runs of a test, by what they say about one property.
#[derive(Clone, Debug, Default)]
struct Tally {
    /// The least place that it has in a record, so that reports list properties as records do.
    place: usize,
    held: u64,
    not_observed: u64,
    violated: u64,
    checks: u64,
    reasons: Distinct,
    avoidable: Option<String>,
}

impl Properties {
    /// Takes in what run number `run`, which passed or failed, says by its record, if it left one.
    pub fn add(&mut self, run: u64, record: Option<&Record>, failure: Option<&Failure>) {
        let watched = record.map_or(&[][..], |record| &record.watched);
        let mut seen = BTreeSet::new();
        for (place, watched) in watched.iter().enumerate() {
            let property = watched.property.as_str();
            if seen.insert(property) {
                let observation = watched.observation(failure);
                self.count(property, place, observation, watched.checks, run);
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
            self.count(property, usize::MAX, Observation::Violated, 0, run);
        }
    }

    fn count(
        &mut self,
        property: &str,
        place: usize,
        observation: Observation<'_>,
        checks: u64,
        iteration: u64,
    ) {
        let Some(tally) = self.tally(property, place) else { return };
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

    /// Takes in what the runs of part number `part` say, as [`listed`](Self::listed) gave it there.
    pub fn join(&mut self, part: u64, listed: &[PropertyReport]) {
        for (place, report) in listed.iter().enumerate() {
            let Some(tally) = self.tally(&report.property, place) else { continue };
            let add = |sum: &mut u64, more: u64| *sum = sum.saturating_add(more);
            add(&mut tally.held, report.held);
            add(&mut tally.violated, report.violated);
            add(&mut tally.checks, report.checks);
            add(&mut tally.not_observed, report.not_observed);
            report.avoidable.iter().for_each(|reason| tally.add_avoidable(reason));
            for Reason { reason, runs } in &report.reasons {
                if reason == NO_WORD {
                    // They are counted when all are listed.
                    tally.not_observed = tally.not_observed.saturating_sub(*runs);
                } else {
                    tally.reasons.add_runs(part, reason, *runs);
                }
            }
        }
    }

    /// The tally of `property`, which has this place in a record; none where there are too many.
    fn tally(&mut self, property: &str, place: usize) -> Option<&mut Tally> {
        if !self.0.contains_key(property) {
            if self.0.len() == PROPERTY_CAP {
                return None;
            }
            self.0.insert(property.to_owned(), Tally { place, ..Tally::default() });
        }
        let tally = self.0.get_mut(property)?;
        tally.place = tally.place.min(place);
        Some(tally)
    }

    /// The properties, in the order of the records. A run of the test's `runs` that did not speak
    /// of a property did not observe it.
    pub fn listed(&self, runs: u64) -> Vec<PropertyReport> {
        let mut properties: Vec<_> = self.0.iter().collect();
        properties.sort_by_key(|(_, tally)| tally.place);
        properties.into_iter().map(|(property, tally)| tally.listed(property, runs)).collect()
    }
}

impl Tally {
    /// Keeps the first reason in the alphabet, which does not depend on the order of runs.
    fn add_avoidable(&mut self, reason: &str) {
        if self.avoidable.as_deref().is_none_or(|known| reason < known) {
            self.avoidable = Some(reason.to_owned());
        }
    }

    fn listed(&self, property: &str, runs: u64) -> PropertyReport {
        let Self { held, violated, checks, .. } = *self;
        let spoke = [held, self.not_observed, violated].into_iter().fold(0, u64::saturating_add);
        let silent = runs.saturating_sub(spoke);
        let not_observed = self.not_observed + silent;
        let mut reasons: Vec<Reason> =
            self.reasons.listed().into_iter().map(Reason::from).collect();
        if silent > 0 {
            reasons.push(Reason { reason: NO_WORD.to_owned(), runs: silent });
            reasons.sort_by_key(|reason| std::cmp::Reverse(reason.runs));
        }
        PropertyReport {
            property: property.to_owned(),
            standing: PropertyVerdict::of(held, not_observed, violated),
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

    /// The record of a run that tells of two properties, or of none.
    fn record(run: u64) -> Option<Record> {
        let watched = |property: &str, not_observed: Option<String>| Watched {
            violated: false,
            property: property.to_owned(),
            checks: run,
            avoidable: run.is_multiple_of(2),
            not_observed,
        };
        let reason = run.is_multiple_of(3).then(|| format!("no leader in {run} s"));
        let all = vec![watched("election safety", None), watched("log matching", reason)];
        let passed = Record::passed(&Request::new("explore", run, ""));
        (run % 5 != 4).then_some(Record { watched: all, ..passed })
    }

    #[test]
    fn parts_say_together_what_all_runs_say() {
        let property = Some("log matching".into());
        let violated = Failure { property, ..Failure::new(FailureKind::Safety, "two entries") };
        let add = |to: &mut Properties, run: u64| {
            to.add(run, record(run).as_ref(), run.is_multiple_of(7).then_some(&violated));
        };
        let (mut whole, mut joined) = (Properties::default(), Properties::default());
        (0..60).for_each(|run| add(&mut whole, run));
        for part in 0..3 {
            let mut own = Properties::default();
            (part * 20..part * 20 + 20).for_each(|run| add(&mut own, run));
            joined.join(part, &own.listed(20));
        }
        assert_eq!(joined.listed(60), whole.listed(60));
    }
}
