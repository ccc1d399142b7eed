//! Names the rows whose points change when this version opens a class that another version graded.
//!
//! The test results of such a class stay, but the points are computed with this version's rules.
//! The instructor may already have published the earlier points.

use std::collections::BTreeMap;

use reports::score::Score;

use crate::class::DecidedClass;
use crate::journal::RecordedGrades;

/// The score of each row before an invocation updates the rows, keyed by row ID.
pub(crate) struct EarlierScores(BTreeMap<String, Score>);

impl EarlierScores {
    pub(crate) fn from_grades(grades: &RecordedGrades) -> Self {
        Self(grades.rows().map(|entry| (entry.row.id.clone(), entry.row.score)).collect())
    }

    /// Returns a warning that lists each row of `class` whose score has changed. `self` contains
    /// the old scores, and `grades` contains the new scores. Returns `None` if no score has
    /// changed.
    pub(crate) fn warning(&self, class: &DecidedClass, grades: &RecordedGrades) -> Option<String> {
        let changes = class.decision.grades.iter().filter_map(|grade| {
            // Also look up the old score under the ID from the student list. A student's row has
            // that ID until the student's first upload arrives.
            let listed_id = class.roster.members[grade.student].listed_as.as_ref();
            let old = self.0.get(&grade.row).or_else(|| self.0.get(listed_id?))?;
            let new = &grades.get(&grade.row)?.row.score;
            (old != new).then(|| {
                format!(
                    "\n  {}: was {} of {}, is now {} of {}",
                    grade.row, old.points, old.of, new.points, new.of
                )
            })
        });
        let lines: String = changes.collect();
        (!lines.is_empty()).then(|| {
            format!(
                "the points of these rows have changed under this version's rules and your current \
                 settings. To see how a row is graded, add `--explain ID`{lines}"
            )
        })
    }
}
