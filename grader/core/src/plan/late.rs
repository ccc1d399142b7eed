//! The table `[late]` of the settings file, resolved.

use handin::lateness::Late;
use handin::time::{Calendar, Meaning};
use jiff::Zoned;

use crate::exit::{Result, Stop};
use crate::settings::LateSettings;

impl LateSettings {
    /// The time that `due` means.
    pub fn due(&self, calendar: &Calendar) -> Result<Option<Zoned>> {
        let due = self.due.as_ref().map(|due| calendar.resolve(due, Meaning::Due)).transpose();
        due.map_err(|why| Stop::usage(format!("`due` below [late] in grader.toml: {why}")))
    }

    /// The rules for work that is `due` then; none where nothing is due.
    pub fn rules(&self, due: Option<Zoned>) -> Result<Option<Late>> {
        Ok(Late::new(due, self.days, self.penalty.map(|percent| percent.0))?)
    }
}
