//! What late work costs: the table `[late]` of the settings file.

use jiff::Zoned;
use reports::units::{percent, plural};

use crate::exit::{Result, Stop};
use crate::settings::LateSettings;
use crate::time::{Calendar, Meaning};

/// The rules for late work.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Late {
    /// When work is due.
    pub(crate) due: Zoned,
    /// Days after which nothing is accepted any more; none for never.
    days: Option<u64>,
    /// The part of its points that a submission loses for each day, from 0 to 1.
    penalty: f64,
}

impl LateSettings {
    /// The time that `due` means.
    pub(crate) fn due(&self, calendar: &Calendar) -> Result<Option<Zoned>> {
        let due = self.due.as_ref().map(|due| calendar.resolve(due, Meaning::Due)).transpose();
        due.map_err(|why| Stop::usage(format!("`due` below [late] in grader.toml: {why}")))
    }
}

impl Late {
    /// Returns the rules in the settings; none where nothing is due.
    pub(crate) fn new(settings: &LateSettings, calendar: &Calendar) -> Result<Option<Self>> {
        Self::due_at(settings.due(calendar)?, settings)
    }

    /// Returns the rules in the settings for work that is `due` then, whatever they say.
    pub(crate) fn due_at(due: Option<Zoned>, settings: &LateSettings) -> Result<Option<Self>> {
        let LateSettings { days, penalty, .. } = *settings;
        match due {
            Some(due) => {
                let penalty = penalty.map_or(0.0, |percent| percent.0 / 100.0);
                Ok(Some(Self { due, days, penalty }))
            }
            None if days.is_none() && penalty.is_none() => Ok(None),
            None => {
                Err(Stop::usage("[late] in grader.toml has no `due`: the time when work is due"))
            }
        }
    }

    /// The part of the points that being so many days late takes off, from 0 to 1, and why.
    pub(crate) fn cost(&self, days: u64) -> (f64, Option<String>) {
        let late = format!("handed in {} late", plural(days, "day"));
        match self.days {
            _ if days == 0 => (0.0, None),
            Some(most) if days > most => {
                let most = plural(most, "day");
                (1.0, Some(format!("{late}, and nothing is accepted after {most}")))
            }
            _ if self.penalty == 0.0 => (0.0, Some(late)),
            _ => {
                let off = (self.penalty * days as f64).min(1.0);
                (off, Some(format!("{late}, which takes off {}", percent(off))))
            }
        }
    }
}
