//! The findings of an exploration.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::{Failure, FailureKind, Record, cut};
use reports::distinct::{DISTINCT_CAP, Distinct};
use reports::groups::{Key, shape};
use reports::properties::Properties;
use runner::RunResult;
use xxhash_rust::xxh3::xxh3_64;

use super::drawn::{DrawnRun, is_undetermined};

/// The findings of all runs.
#[derive(Debug, Default)]
pub struct Findings {
    /// Runs that ended.
    pub runs: u64,
    /// Log entries committed, in all runs.
    pub commits: u64,
    /// Seconds on the simulated clock.
    pub virtual_s: f64,
    /// Wall time from the first run to the last.
    pub wall: Duration,
    /// Hashes of the distinct mixes, of 53 bits: of a long exploration there are very many.
    pub(crate) mixes: BTreeSet<u64>,
    /// Results for the properties, from all runs that can be judged.
    pub properties: Properties,
    /// Warnings, each distinct one once.
    pub warnings: Distinct,
    /// A run for each shape of warning, with its words. It is the one with the fewest events, and
    /// then the least seed, so its line is short and does not depend on shards.
    pub examples: BTreeMap<String, (DrawnRun, String)>,
    /// The earliest run that gave a warning, with the first that it gave.
    pub warned: Option<(u64, String)>,
    /// The distinct violations, by the way in which a run fails: the earliest run, and how many
    /// there were.
    pub violations: BTreeMap<Key, Violation>,
    /// Runs about which nothing can be said.
    pub undetermined: u64,
    /// The first of those runs.
    pub(crate) unjudged: Vec<Ended>,
    /// The message that the submission has no Raft, if it has none.
    pub not_implemented: Option<String>,
}

/// A distinct violation.
#[derive(Clone, Debug)]
pub struct Violation {
    /// Number of the earliest run that failed in this way.
    pub run: u64,
    /// Runs that failed in this way.
    pub runs: u64,
    /// The earliest of them.
    pub ended: Ended,
}

/// A run that failed, and how.
#[derive(Clone, Debug)]
pub struct Ended {
    /// The run.
    pub drawn: DrawnRun,
    /// Why it failed.
    pub failure: Failure,
    /// Record of the run, if it left one.
    pub record: Option<Record>,
}

/// Most undetermined runs that are reported.
pub(super) const UNJUDGED: usize = 3;

impl Findings {
    /// The violations, taken out, the earliest first.
    pub fn violations(&mut self) -> Vec<Violation> {
        let mut violations: Vec<Violation> =
            std::mem::take(&mut self.violations).into_values().collect();
        violations.sort_by_key(|violation| violation.run);
        violations
    }

    /// Why there was nothing to explore: the submission has no Raft, or no run came further than to
    /// code that is not written.
    pub fn unwritten(&self) -> Option<String> {
        let ends_there =
            |found: &&Violation| found.ended.failure.kind == FailureKind::NotImplemented;
        let ended_there: u64 = self.violations.values().filter(ends_there).map(|it| it.runs).sum();
        let first = self.violations.values().filter(ends_there).min_by_key(|found| found.run);
        let reached = first.filter(|_| ended_there == self.runs).map(|found| {
            let Failure { message, location, .. } = &found.ended.failure;
            let at = location.as_deref().map_or_else(String::new, |at| format!("{at}: "));
            format!("every run ended at code that is not written: {at}{message}")
        });
        self.not_implemented.clone().or(reached)
    }

    /// Takes in a run.
    pub fn take(&mut self, run: u64, drawn: DrawnRun, result: RunResult) {
        self.runs += 1;
        let mix = format!("{} {}", drawn.scenario.mix(), drawn.policy);
        self.mixes.insert(xxh3_64(mix.as_bytes()) >> 11);
        if let Some(record) = &result.record {
            self.virtual_s += record.virtual_s;
            self.commits += record.commits;
            self.warnings.add(run, record.warnings.iter().map(String::as_str));
            record.warnings.iter().for_each(|warning| self.keep_example(warning, &drawn));
            let warned = record.warnings.first().map(|warning| (run, warning.clone()));
            self.warned = self.warned.take().into_iter().chain(warned).min();
        }
        let failure = result.failure().cloned();
        if !failure.as_ref().is_some_and(is_undetermined) {
            self.properties.add(run, result.record.as_ref(), failure.as_ref());
        }
        match failure {
            None => {}
            // Code that is not written has a place, and reaching it is a failure like others.
            Some(failure)
                if failure.kind == FailureKind::NotImplemented && failure.location.is_none() =>
            {
                self.not_implemented = Some(failure.message);
            }
            Some(failure) => self.blame(run, Ended { drawn, failure, record: result.record }),
        }
    }

    fn keep_example(&mut self, warning: &str, drawn: &DrawnRun) {
        let (shape, has_room) = (shape(&cut(warning)), self.examples.len() < DISTINCT_CAP);
        let rank = |run: &DrawnRun| (run.scenario.events.len(), run.seed);
        if self.examples.get(&shape).map_or(has_room, |(known, _)| rank(drawn) < rank(known)) {
            self.examples.insert(shape, (drawn.clone(), cut(warning)));
        }
    }

    fn blame(&mut self, run: u64, ended: Ended) {
        if is_undetermined(&ended.failure) {
            self.undetermined += 1;
            if self.unjudged.len() < UNJUDGED {
                self.unjudged.push(ended);
            }
            return;
        }
        let way = Key::of(&ended.failure);
        match self.violations.get_mut(&way) {
            None => drop(self.violations.insert(way, Violation { run, runs: 1, ended })),
            Some(known) => {
                known.runs += 1;
                if run < known.run {
                    (known.run, known.ended) = (run, ended);
                }
            }
        }
    }
}
