//! Resolves the `[late]` table of the settings file into a due date and penalty rules.

use class_late_work::lateness::Late;
use class_late_work::time::{Calendar, Meaning};
use jiff::ZonedDateTime;

use crate::exit::{Result, Stop};
use crate::settings::LateSettings;

impl LateSettings {
    /// Resolves the `due` setting to a point in time, using `calendar`. Returns `None` if `due` is
    /// not set.
    pub fn resolve_due(&self, calendar: &Calendar) -> Result<Option<ZonedDateTime>> {
        let due = self.due.as_ref().map(|due| calendar.resolve(due, Meaning::Due)).transpose();
        due.map_err(|error| {
            Stop::usage(format!(
                "cannot use the date `due` in the `[late]` table of `grader.toml`: {error}"
            ))
        })
    }

    /// Returns an error if grace days are set. An autograder grades a single upload, so it cannot
    /// know how many days the student has used in earlier labs.
    pub fn reject_grace_days(&self) -> Result<()> {
        if self.grace_days.is_none() && self.grace_days_per_lab.is_none() {
            return Ok(());
        }
        Err(Stop::usage(
            "an autograder cannot apply `grace-days`, because it does not know the earlier labs. \
             Give the autograder a settings file without the table [late], and compute the final \
             grades with `grader class`",
        ))
    }

    /// Returns the late-penalty rules for the deadline `due`, or `None` if there is no deadline.
    /// Returns an error if `days` or `penalty` is set without a deadline, or if `penalty` seems to
    /// be a fraction instead of a percentage.
    pub fn rules(&self, due: Option<ZonedDateTime>) -> Result<Option<Late>> {
        let penalty = self.penalty.map(|percent| percent.0);
        if let Some(percent) = penalty.filter(|percent| *percent > 0.0 && *percent < 1.0) {
            let intended = reports::units::rounded(percent * 100.0, 6);
            return Err(Stop::usage(format!(
                "`penalty = {percent}` under [late] would deduct only {percent} % per day. To \
                 deduct {intended} %, set `penalty = {intended}`"
            )));
        }
        Ok(Late::new(due, self.days, penalty)?)
    }
}
