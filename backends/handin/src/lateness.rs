//! How late work is, and what that costs.

use jiff::{Timestamp, ToSpan, Unit, Zoned};
use reports::units::{percent, plural};

use crate::autograder::Metadata;
use crate::{Error, Result};

/// The rules for late work: the table `[late]` of the settings file.
#[derive(Clone, Debug, PartialEq)]
pub struct Late {
    /// When work is due.
    pub due: Zoned,
    /// Days after which nothing is accepted any more; none for never.
    days: Option<u64>,
    /// The part of its points that a submission loses for each day, from 0 to 1.
    penalty: f64,
}

/// The verdict on one submission's time.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Lateness {
    /// Days that it was late, where that is known.
    pub days: Option<u64>,
    /// The part of its points that is taken off, from 0 to 1.
    pub off: f64,
    /// Why, in one line, if anything is to be said.
    pub why: Option<String>,
}

impl Late {
    /// The rules for work that is `due` then, is accepted for so many `days`, and loses `penalty`
    /// percent for each. Returns none where nothing is set.
    pub fn new(
        due: Option<Zoned>,
        days: Option<u64>,
        penalty: Option<f64>,
    ) -> Result<Option<Self>> {
        match due {
            Some(due) => Ok(Some(Self { due, days, penalty: penalty.unwrap_or(0.0) / 100.0 })),
            None if days.is_none() && penalty.is_none() => Ok(None),
            None => {
                Err(Error::input("[late] in grader.toml has no `due`: the time when work is due"))
            }
        }
    }

    /// The verdict on work that was handed in at `time`, without an extension.
    pub fn at(&self, time: Timestamp) -> Lateness {
        self.cost(days_after(time, &self.due))
    }

    /// Whether work can be so late that it loses points.
    #[doc(hidden)]
    pub fn has_cost(&self) -> bool {
        self.days.is_some() || self.penalty > 0.0
    }

    /// The part of its points that work loses if it is so many `days` late.
    #[doc(hidden)]
    pub fn off(&self, days: u64) -> f64 {
        if self.days.is_some_and(|most| days > most) {
            return 1.0;
        }
        (self.penalty * days as f64).min(1.0)
    }

    /// The verdict on work that is so many `days` late.
    #[doc(hidden)]
    pub fn cost(&self, days: u64) -> Lateness {
        let off = self.off(days);
        let late = format!("handed in {} late", plural(days, "day"));
        let why = match self.days {
            _ if days == 0 => None,
            Some(most) if days > most => {
                Some(format!("{late}, and nothing is accepted after {}", plural(most, "day")))
            }
            _ if off == 0.0 => Some(late),
            _ => Some(format!("{late}, which takes off {}", percent(off))),
        };
        Lateness { days: Some(days), off, why }
    }
}

/// When a submission on Gradescope was due: at the time that the course `set`, or else at the
/// assignment's due date; later if a student has an extension. In a group the longest one counts.
pub fn due_on_gradescope(metadata: &Metadata, set: Option<&Zoned>) -> Option<Zoned> {
    let general = metadata.due();
    let is_extension = |own: &&Zoned| Some(own.timestamp()) > general.map(Zoned::timestamp);
    let dues = metadata.students_dues().filter(is_extension).chain(set.or(general));
    dues.max_by_key(|due| due.timestamp()).cloned()
}

/// Days from `due` until `time`, one that has begun included. They are those of the calendar where
/// it was due: on some, clocks change. Work that is due at 23:59 may come until that minute is
/// over, as course platforms have it.
pub fn days_after(time: Timestamp, due: &Zoned) -> u64 {
    let rest = if due.second() == 0 { 59 } else { 0 };
    let due = &due.saturating_add(rest.seconds());
    let time = time.to_zoned(due.time_zone().clone());
    let time = time.saturating_sub(time.subsec_nanosecond().nanoseconds());
    let whole = due.until((Unit::Day, &time)).map_or(0, |span| span.get_days());
    let is_begun = due.checked_add(whole.days()).is_ok_and(|day| day < time);
    u64::try_from(whole).unwrap_or(0) + u64::from(is_begun && time > *due)
}
