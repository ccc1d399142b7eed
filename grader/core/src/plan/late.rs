//! Resolves the `[late]` table of the settings file into a due date and penalty rules.

use class_late_work::lateness::Late;
use class_late_work::time::{Calendar, Meaning};
use jiff::ZonedDateTime;

use crate::exit::{Result, Stop};
use crate::settings::LateSettings;
use crate::terminal;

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

    /// Returns the late-penalty rules for the deadline `due`, or `None` if there is no deadline.
    /// Returns an error if `days` or `penalty` is set without a deadline.
    pub fn rules(&self, due: Option<ZonedDateTime>) -> Result<Option<Late>> {
        let penalty = self.penalty.map(|percent| percent.0);
        if let Some(percent) = penalty.filter(|percent| *percent > 0.0 && *percent < 1.0) {
            let intended = reports::units::rounded(percent * 100.0, 6);
            terminal::warn(&format!(
                "`penalty = {percent}` under [late] deducts only {percent} % per day. To deduct \
                 {intended} %, set `penalty = {intended}`"
            ));
        }
        Ok(Late::new(due, self.days, penalty)?)
    }
}
