//! Applies the late penalty from the `[late]` settings to a submission on Gradescope. The
//! submission time and the due date come from Gradescope's `submission_metadata.json`.

use std::path::Path;

use class_late_work::autograder::{METADATA, Metadata};
use class_late_work::lateness::due_on_gradescope;
use class_late_work::time::{Calendar, Moment};
use jiff::tz::TimeZone;
use reports::score::{Adjusted, Marks, Score};

use crate::exit::{Result, SETUP, Stop};
use crate::files::absolute;
use crate::settings::LateSettings;
use crate::terminal;

/// The penalty for a late submission.
#[derive(Debug)]
pub(super) struct LatePenalty {
    /// Fraction of the points that is deducted, from 0 to 1.
    fraction: f64,
    /// One-line explanation of the penalty.
    reason: String,
}

impl LatePenalty {
    /// Computes the late penalty for a submission. `results` is the path of Gradescope's results
    /// file, or `None` on other platforms. Returns `None` if `[late]` is not set, if the submission
    /// is on time, or if its lateness is unknown.
    ///
    /// # Errors
    /// Fails if `[late]` has grace days. Also fails if `[late]` is set, and either the metadata is
    /// invalid or no due date is known.
    pub(super) fn compute(results: Option<&Path>, settings: &LateSettings) -> Result<Option<Self>> {
        settings.reject_grace_days()?;
        if matches!(settings, LateSettings { due: None, days: None, penalty: None, .. }) {
            return Ok(None);
        }
        let file = results.and_then(|file| Some(absolute(file).parent()?.parent()?.join(METADATA)));
        let Some(file) = file.filter(|file| file.exists()) else {
            terminal::warn(&format!(
                "no late penalty is applied, because the submission time is unknown. The `[late]` \
                 table in `grader.toml` works only with `grader class`, or if Gradescope's \
                 `{METADATA}` is next to the results folder"
            ));
            return Ok(None);
        };
        let metadata = Metadata::read(&file).map_err(|error| {
            let remedy = "Repair the file, or remove the `[late]` table from `grader.toml`";
            Stop::new(SETUP, format!("the file `{}` {error}. {remedy}", file.display()))
        })?;
        let zone = settings.time_zone.clone().map(|zone| zone.0);
        let is_local = zone.is_none() && settings.due.as_ref().is_some_and(Moment::is_local);
        let calendar =
            Calendar { zone: zone.unwrap_or_else(TimeZone::system), order: settings.date_order };
        let mut configured_due = settings.resolve_due(&calendar)?;
        // Prefer Gradescope's due date if `due` has no time zone. `due` would be read in the
        // container's time zone, UTC, which the course is unlikely to mean.
        if is_local && metadata.due().is_some() {
            terminal::warn(
                "`due` in the `[late]` table has no time zone, so the assignment's due date on \
                 Gradescope is used instead. Add a time zone, as in `due = \
                 \"2026-03-01T23:59-05:00\"`, or remove `due`",
            );
            configured_due = None;
        }
        let late = settings.rules(due_on_gradescope(&metadata, configured_due.as_ref()))?;
        let cost = late.map_or_default(|late| late.at(metadata.submitted()));
        Ok(cost.why.map(|why| Self { fraction: cost.off, reason: why }))
    }

    /// Deducts the penalty from the points in `marks`.
    pub(super) fn apply(&self, marks: &mut Marks) {
        let remaining = Score { points: marks.score.points * (1.0 - self.fraction), ..marks.score };
        let points = Some(remaining.rounded().points);
        marks.adjusted = Some(Adjusted { points, why: self.reason.clone() });
    }
}
