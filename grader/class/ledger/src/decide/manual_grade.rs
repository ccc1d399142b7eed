//! Checks that a manual grade still means what it meant when the instructor set it.

use super::scenario::Scenario;
use crate::grade::Counted;
use crate::hand_in::HandIn;
use crate::questions::points::{self, ManualGrade};
use crate::stored_keys;

impl Scenario<'_, '_> {
    /// Returns the manual points that apply to the work `counted` in this scenario.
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
        Some(points)
    }
}
