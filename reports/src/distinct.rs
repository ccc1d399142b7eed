//! Deduplicates messages, and counts the runs that produced each message.

use std::collections::BTreeMap;

use protocol::cut;

use crate::groups::shape;

/// Maximum number of distinct messages that are stored. Further messages are dropped, so the stored
/// set then depends on the order of arrival.
pub const DISTINCT_CAP: usize = 20;

/// A set of distinct messages with their run counts. Messages that differ only in their numbers are
/// treated as equal.
#[derive(Clone, Debug, Default)]
pub struct Distinct(BTreeMap<String, Occurrences>);

/// The run count and the earliest occurrence of one distinct message.
#[derive(Clone, Debug)]
struct Occurrences {
    runs: u64,
    /// The earliest iteration that produced the message, and the exact text of the message in that
    /// iteration.
    earliest: (u64, String),
}

impl Distinct {
    /// Records the messages of one run. Equal messages within the run are counted once.
    pub fn add<'a>(&mut self, iteration: u64, texts: impl IntoIterator<Item = &'a str>) {
        let mut distinct = BTreeMap::new();
        for text in texts {
            distinct.entry(shape(&cut(text))).or_insert(text);
        }
        for (shape, text) in distinct {
            self.record(shape, text, 1, iteration);
        }
    }

    /// Records that `runs` runs produced the message `text`. `iteration` is the earliest of these
    /// runs.
    pub fn add_runs(&mut self, iteration: u64, text: &str, runs: u64) {
        // Look for an exact match first, because most runs produce identical text and `shape` is
        // slow.
        match self.0.values_mut().find(|entry| entry.earliest.1 == text) {
            Some(entry) => {
                entry.runs = entry.runs.saturating_add(runs);
                entry.earliest.0 = entry.earliest.0.min(iteration);
            }
            None => self.record(shape(&cut(text)), text, runs, iteration),
        }
    }

    fn record(&mut self, shape: String, text: &str, runs: u64, iteration: u64) {
        if let Some(entry) = self.0.get_mut(&shape) {
            entry.runs = entry.runs.saturating_add(runs);
            if iteration < entry.earliest.0 {
                entry.earliest = (iteration, cut(text));
            }
        } else if self.0.len() < DISTINCT_CAP {
            self.0.insert(shape, Occurrences { runs, earliest: (iteration, cut(text)) });
        }
    }

    /// Returns each message with its number of runs, most frequent first.
    pub fn listed(&self) -> Vec<(String, u64)> {
        let mut texts: Vec<_> =
            self.0.values().map(|entry| (entry.earliest.1.clone(), entry.runs)).collect();
        texts.sort_by_key(|(_, runs)| std::cmp::Reverse(*runs));
        texts
    }
}
