//! Names the rows whose points have changed since the previous invocation. The instructor may
//! already have published the earlier points.

use std::collections::BTreeMap;

use reports::class::{Class, Row};

/// Returns a line that lists each row of `summary` that had other points in the `previous` summary.
pub(crate) fn describe(previous: &Class, summary: &Class) -> Option<String> {
    let old_points: BTreeMap<&str, f64> =
        previous.submissions.iter().map(|row| (&*row.id, row.score.points)).collect();
    let change = |Row { id, score, .. }: &Row| {
        let old = old_points.get(&**id).filter(|old| old.total_cmp(&score.points).is_ne())?;
        Some(format!("{id} from {old} to {}", score.points))
    };
    let changes: Vec<String> = summary.submissions.iter().filter_map(change).collect();
    (!changes.is_empty()).then(|| format!("these points have changed: {}\n", changes.join(", ")))
}
