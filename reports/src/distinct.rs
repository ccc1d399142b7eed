//! Each distinct text once: how many runs gave it, in the words of the earliest.

use std::collections::BTreeMap;

use protocol::cut;

use crate::groups::shape;

/// Most distinct texts that are kept. Which ones, when there are more, is a matter of arrival.
pub const DISTINCT_CAP: usize = 20;

/// Texts by their shape: those that differ only in numbers are the same.
#[derive(Clone, Debug, Default)]
pub struct Distinct(BTreeMap<String, Occurrences>);

/// One of the texts.
#[derive(Clone, Debug)]
struct Occurrences {
    runs: u64,
    /// The earliest iteration that gave it, and its words.
    earliest: (u64, String),
}

impl Distinct {
    /// Takes in the texts of a run; each counts once a run.
    pub fn add<'a>(&mut self, iteration: u64, texts: impl IntoIterator<Item = &'a str>) {
        let mut distinct = BTreeMap::new();
        for text in texts {
            distinct.entry(shape(&cut(text))).or_insert(text);
        }
        for (shape, text) in distinct {
            self.count(shape, text, 1, iteration);
        }
    }

    /// Takes in a text that so many runs gave, the earliest of them in `iteration`.
    pub fn add_runs(&mut self, iteration: u64, text: &str, runs: u64) {
        // Most runs use the same words, and to find the shape of a text takes long.
        match self.0.values_mut().find(|given| given.earliest.1 == text) {
            Some(given) => {
                given.runs = given.runs.saturating_add(runs);
                given.earliest.0 = given.earliest.0.min(iteration);
            }
            None => self.count(shape(&cut(text)), text, runs, iteration),
        }
    }

    fn count(&mut self, shape: String, text: &str, runs: u64, iteration: u64) {
        if let Some(given) = self.0.get_mut(&shape) {
            given.runs = given.runs.saturating_add(runs);
            if iteration < given.earliest.0 {
                given.earliest = (iteration, cut(text));
            }
        } else if self.0.len() < DISTINCT_CAP {
            self.0.insert(shape, Occurrences { runs, earliest: (iteration, cut(text)) });
        }
    }

    /// The texts with their runs, the most frequent first.
    pub fn listed(&self) -> Vec<(String, u64)> {
        let mut texts: Vec<_> =
            self.0.values().map(|given| (given.earliest.1.clone(), given.runs)).collect();
        texts.sort_by_key(|(_, runs)| std::cmp::Reverse(*runs));
        texts
    }
}
