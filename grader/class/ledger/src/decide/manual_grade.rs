//! Checks that a manual grade still means what it meant when the instructor set it.

use super::outcome::rounded;
use super::scenario::Scenario;
use crate::grade::Counted;
use crate::hand_in::HandIn;
use crate::policy::UNKNOWN_FULL_SCORE;
use crate::questions::points::{self, ExcessPoints, ManualGrade, ManualScale, MissingPoints};
use crate::stored_keys;

impl Scenario<'_, '_> {
    /// Returns the points that the instructor set manually for this student, if any. `counted` is
    /// the work that is graded. If that work has changed since the points were set, the instructor
    /// may be asked whether they still apply.
    pub(super) fn manual_points(&mut self, counted: Option<&Counted>) -> Option<f64> {
        let row = self.row;
        let points = row.exception.points?;
        let hand_in = counted.and_then(|counted| row.ledger.hand_in(&counted.hand_in));
        let digest = hand_in.map_or("", HandIn::subject);
        if self.subject_of(stored_keys::manual_points(points), digest) != digest {
            let doubt = points::work_changed_after_manual_grade(&row.id, points, digest);
            if self.choose(doubt) == ManualGrade::Outdated {
                return None;
            }
        }
        // Points that fit into the hand-graded part may have been entered in the wrong column.
        if !row.policy.has_hand_graded_column
            && points > 0.0
            && points <= row.policy.lab_maximum() - row.policy.full_score
            && self.choose(points::no_hand_graded_points(&row.id, digest, row.policy))
                == MissingPoints::NotEnteredYet
        {
            return None;
        }
        let points = self.scale_to_maximum(points);
        (!self.is_mistyped("points", points, row.policy.lab_maximum())).then_some(points)
    }

    /// Records a possible question if the `points` in a `column` of the exceptions file exceed
    /// `maximum`. Returns whether this scenario assumes that the points are a mistake.
    pub(super) fn is_mistyped(&mut self, column: &str, points: f64, maximum: f64) -> bool {
        let maximum = rounded(maximum);
        points > maximum
            && self.choose(points::above_maximum(&self.row.id, column, points, maximum))
                == ExcessPoints::Mistyped
    }

    /// Handles a maximum score that has changed since the instructor set `points` manually. The
    /// instructor may be asked whether to keep the points or the percentage. Returns the resulting
    /// points.
    fn scale_to_maximum(&mut self, points: f64) -> f64 {
        let new = self.row.policy.lab_maximum();
        if new >= UNKNOWN_FULL_SCORE {
            return points;
        }
        let new = rounded(new);
        let old = self.subject_of(stored_keys::maximum_for_manual_points(points), &new.to_string());
        let Some(old) = old.parse().ok().filter(|old: &f64| *old > 0.0) else { return points };
        let scaled = rounded(points * new / old);
        if old.total_cmp(&new).is_eq() {
            return points;
        }
        match self.choose(points::maximum_changed(&self.row.id, points, old, new, scaled)) {
            ManualScale::SamePoints => points,
            ManualScale::SamePercentage => scaled,
        }
    }
}
