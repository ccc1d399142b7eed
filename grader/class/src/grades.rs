//! The submissions of a class that are graded, as its journal has them.

use std::collections::BTreeMap;

use classroom::entry::Graded;
use classroom::names;
use reports::class::Row;

use super::journal::Done;

/// The latest result of each submission.
#[derive(Debug, Default)]
pub struct Grades {
    /// By the submission's id.
    pub(super) done: BTreeMap<String, Done>,
    /// Whether the journal has the first schema.
    pub(super) is_version_1: bool,
    /// Whether another version of the grader is known to have begun the class.
    pub(super) is_closed: bool,
}

impl Grades {
    /// The result of the submission `id` when it was graded last.
    pub fn get(&self, id: &str) -> Option<&Done> {
        self.done.get(id).or_else(|| self.only_inside(id))
    }

    /// Version 1 named a student's only submission after the package's folder, such as `ann/lab`,
    /// where it is `ann` now. The row keeps its name, which a grade book may have.
    fn only_inside(&self, id: &str) -> Option<&Done> {
        let later = self.done.range(format!("{id}/")..);
        let mut inside = later.take_while(|(other, _)| names::is_in(other, id));
        let (_, done) = inside.next().filter(|_| self.is_version_1)?;
        inside.next().is_none().then_some(done)
    }

    /// Results of all submissions that were graded, in the order of their ids.
    pub fn all(&self) -> impl Iterator<Item = &Done> {
        self.done.values()
    }
}

impl Graded for Grades {
    fn row(&self, id: &str) -> Option<&Row> {
        self.get(id).map(|done| &done.row)
    }

    fn takes_runs(&self) -> bool {
        !self.is_closed
    }

    fn rows(&self) -> Vec<&Row> {
        self.all().map(|done| &done.row).collect()
    }
}
