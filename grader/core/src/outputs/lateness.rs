//! What `[late]` takes off a submission on Gradescope, whose `submission_metadata.json` says when
//! it was handed in and when it was due.

use std::path::Path;

use handin::autograder::{METADATA, Metadata};
use handin::lateness::due_on_gradescope;
use handin::time::{Calendar, Moment};
use jiff::tz::TimeZone;
use reports::score::{Adjusted, Marks, Score};

use crate::exit::{Result, SETUP, Stop};
use crate::files::absolute;
use crate::settings::LateSettings;
use crate::terminal;

/// The cost of a late submission.
#[derive(Debug)]
pub(super) struct Lateness {
    /// The part of its points that is taken off, from 0 to 1.
    off: f64,
    /// Why, in one line.
    why: String,
}

impl Lateness {
    /// The cost for the submission whose result goes to the file `results` (none for another
    /// platform than Gradescope). Returns none if it is on time, or if that is unknown.
    ///
    /// # Errors
    /// When `[late]` is set, and the metadata is damaged or nothing says when the work is due.
    pub(super) fn find(results: Option<&Path>, settings: &LateSettings) -> Result<Option<Self>> {
        if matches!(settings, LateSettings { due: None, days: None, penalty: None, .. }) {
            return Ok(None);
        }
        let file = results.and_then(|file| Some(absolute(file).parent()?.parent()?.join(METADATA)));
        let Some(file) = file.filter(|file| file.exists()) else {
            terminal::warn(&format!(
                "[late] in grader.toml takes no points off here: it needs `grader class`, or \
                 Gradescope's {METADATA} beside the folder of the results"
            ));
            return Ok(None);
        };
        let metadata = Metadata::read(&file).map_err(|why| {
            let remedy = "repair it, or take [late] out of grader.toml";
            Stop::new(SETUP, format!("{} {why}; {remedy}", file.display()))
        })?;
        let zone = settings.time_zone.clone().map(|zone| zone.0);
        let is_local = zone.is_none() && settings.due.as_ref().is_some_and(Moment::is_local);
        let calendar =
            Calendar { zone: zone.unwrap_or_else(TimeZone::system), order: settings.date_order };
        let mut set = settings.due(&calendar)?;
        // The container's time zone is UTC, which the course hardly means.
        if is_local && metadata.due().is_some() {
            terminal::warn(
                "`due` in [late] has no time zone, so the assignment's due date on Gradescope \
                 counts; add one, as in \"2026-03-01T23:59-05:00\", or leave `due` out",
            );
            set = None;
        }
        let late = settings.rules(due_on_gradescope(&metadata, set.as_ref()))?;
        let cost = late.map(|late| late.at(metadata.submitted())).unwrap_or_default();
        Ok(cost.why.map(|why| Self { off: cost.off, why }))
    }

    /// Takes the cost off `marks`.
    pub(super) fn apply(&self, marks: &mut Marks) {
        let left = Score { points: marks.score.points * (1.0 - self.off), ..marks.score };
        let points = Some(left.rounded().points);
        marks.adjusted = Some(Adjusted { points, why: self.why.clone() });
    }
}
