//! Deduplicates messages, and counts the runs that produced each message.

use std::collections::BTreeMap;

use protocol::{NotObserved, Warning, cut};

use crate::groups::shape;

/// Maximum number of distinct messages that are stored. Further messages are dropped, so the stored
/// set then depends on the order of arrival.
pub const DISTINCT_CAP: usize = 20;

/// A value that [`Distinct`] can count, such as a warning.
pub trait Message: Clone {
    /// Returns the text that identifies the message.
    fn text(&self) -> &str;

    /// Returns a copy whose text is short enough for a report.
    #[must_use]
    fn truncated(&self) -> Self;
}

impl Message for Warning {
    fn text(&self) -> &str {
        &self.message
    }

    fn truncated(&self) -> Self {
        Self { message: cut(&self.message), kind: self.kind.clone() }
    }
}

impl Message for NotObserved {
    fn text(&self) -> &str {
        self.stored_name()
    }

    fn truncated(&self) -> Self {
        cut(self.stored_name()).into()
    }
}

/// A set of distinct messages with their run counts. Messages that differ only in their numbers are
/// treated as equal.
#[derive(Clone, Debug)]
pub struct Distinct<M>(BTreeMap<String, Occurrences<M>>);

/// The run count and the earliest occurrence of one distinct message.
#[derive(Clone, Debug)]
struct Occurrences<M> {
    runs: u64,
    /// The earliest iteration that produced the message, and the exact message in that iteration.
    earliest: (u64, M),
}

impl<M> Default for Distinct<M> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<M: Message> Distinct<M> {
    /// Records the messages of one run. Equal messages within the run are counted once.
    pub fn add(&mut self, iteration: u64, messages: &[M]) {
        let mut distinct = BTreeMap::new();
        for message in messages {
            distinct.entry(shape(&cut(message.text()))).or_insert(message);
        }
        for (shape, message) in distinct {
            self.record(shape, message, 1, iteration);
        }
    }

    /// Records that `runs` runs produced `message`. `iteration` is the earliest of these runs.
    pub fn add_runs(&mut self, iteration: u64, message: &M, runs: u64) {
        // Look for an exact match first, because most runs produce identical text and `shape` is
        // slow.
        match self.0.values_mut().find(|entry| entry.earliest.1.text() == message.text()) {
            Some(entry) => {
                entry.runs = entry.runs.saturating_add(runs);
                entry.earliest.0 = entry.earliest.0.min(iteration);
            }
            None => self.record(shape(&cut(message.text())), message, runs, iteration),
        }
    }

    fn record(&mut self, shape: String, message: &M, runs: u64, iteration: u64) {
        if let Some(entry) = self.0.get_mut(&shape) {
            entry.runs = entry.runs.saturating_add(runs);
            if iteration < entry.earliest.0 {
                entry.earliest = (iteration, message.truncated());
            }
        } else if self.0.len() < DISTINCT_CAP {
            self.0.insert(shape, Occurrences { runs, earliest: (iteration, message.truncated()) });
        }
    }

    /// Returns each message with its number of runs, most frequent first.
    pub fn listed(&self) -> Vec<(M, u64)> {
        let mut messages: Vec<_> =
            self.0.values().map(|entry| (entry.earliest.1.clone(), entry.runs)).collect();
        messages.sort_by_key(|(_, runs)| std::cmp::Reverse(*runs));
        messages
    }
}
