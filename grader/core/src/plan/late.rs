//! Resolves the `[late]` table of the settings file into a due date and penalty rules.

use class_late_work::lateness::Late;
use class_late_work::time::{Calendar, Meaning};
use jiff::Zoned;

use crate::exit::{Result, Stop};
use crate::settings::LateSettings;

impl LateSettings {
    /// Resolves the `due` setting to a point in time, using `calendar`. Returns `None` if `due` is
    /// not set.
    pub fn resolve_due(&self, calendar: &Calendar) -> Result<Option<Zoned>> {
        let due = self.due.as_ref().map(|due| calendar.resolve(due, Meaning::Due)).transpose();
        due.map_err(|error| {
            Stop::usage(format!(
                "cannot use the date `due` in the `[late]` table of `grader.toml`: {error}"
            ))
        })
    }

    /// Returns the late-penalty rules for the deadline `due`, or `None` if there is no deadline.
    /// Returns an error if `days` or `penalty` is set without a deadline.
    pub fn rules(&self, due: Option<Zoned>) -> Result<Option<Late>> {
        Ok(Late::new(due, self.days, self.penalty.map(|percent| percent.0))?)
    }
}
