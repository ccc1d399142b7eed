//! Computes how many days late a submission is, and the resulting penalty.

use jiff::{Timestamp, ToSpan, Unit, ZonedDateTime};
use reports::units::{percent, plural};

use crate::autograder::Metadata;
use crate::{Error, Result};

/// The rules for late submissions, from the `[late]` table of the settings file.
#[derive(Clone, Debug, PartialEq)]
pub struct Late {
    /// The deadline for submissions.
    pub due: ZonedDateTime,
    /// Maximum number of late days for which a submission is still accepted. `None` means no limit.
    max_days: Option<u64>,
    /// The fraction of its points that a submission loses per late day, from 0 to 1.
    penalty_per_day: f64,
}

/// The late penalty for one submission.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Lateness {
    /// The fraction of the submission's points that is deducted, from 0 to 1.
    pub off: f64,
    /// A one-line explanation of the lateness and the penalty, if there is anything to report.
    pub why: Option<String>,
}

impl Late {
    /// Creates the rules for the deadline `due`. A submission is accepted up to `days` days late,
    /// and loses `penalty` percent of its points per day.
    ///
    /// Returns `None` if no argument is set, and an error if `days` or `penalty` is set without
    /// `due`.
    pub fn new(
        due: Option<ZonedDateTime>,
        days: Option<u64>,
        penalty: Option<f64>,
    ) -> Result<Option<Self>> {
        if due.is_none() && (days.is_some() || penalty.is_some()) {
            return Err(Error::input(
                "the `[late]` table in `grader.toml` sets `days` or `penalty`, but no deadline. \
                 Add the deadline, for example `due = \"2026-03-01 23:59\"`",
            ));
        }
        let penalty_per_day = penalty.unwrap_or(0.0) / 100.0;
        Ok(due.map(|due| Self { due, max_days: days, penalty_per_day }))
    }

    /// Returns the lateness of a submission that was made at `time` and has no extension.
    pub fn at(&self, time: Timestamp) -> Lateness {
        self.cost(days_after(time, &self.due))
    }

    /// Returns whether a late submission can lose points under these rules.
    pub fn has_cost(&self) -> bool {
        self.max_days.is_some() || self.penalty_per_day > 0.0
    }

    /// Returns the maximum number of late days that are accepted, or `None` if there is no limit.
    pub fn max_days(&self) -> Option<u64> {
        self.max_days
    }

    /// Returns the fraction of its points that a submission loses if it is `days` days late.
    pub fn off(&self, days: u64) -> f64 {
        if self.max_days.is_some_and(|max_days| days > max_days) {
            return 1.0;
        }
        (self.penalty_per_day * days as f64).min(1.0)
    }

    /// Returns the penalty and its explanation for a submission that is `days` days late.
    pub fn cost(&self, days: u64) -> Lateness {
        let off = self.off(days);
        let late_text = format!("submitted {} late", plural(days, "day"));
        let why = match self.max_days {
            _ if days == 0 => None,
            Some(max_days) if days > max_days => Some(format!(
                "{late_text}, and work that is more than {} late gets 0 points",
                plural(max_days, "day")
            )),
            _ if off == 0.0 => Some(late_text),
            _ => Some(format!("{late_text}, so the late penalty is {}", percent(off))),
        };
        Lateness { off, why }
    }
}

/// Returns the deadline for a submission on Gradescope.
///
/// The deadline is `course_due` if it is given, and otherwise the assignment's due date. A
/// student's extension moves the deadline later. For a group, the longest extension applies.
pub fn due_on_gradescope(
    metadata: &Metadata,
    course_due: Option<&ZonedDateTime>,
) -> Option<ZonedDateTime> {
    let assignment_due = metadata.due();
    let is_extension = |student_due: &&ZonedDateTime| {
        Some(student_due.timestamp()) > assignment_due.map(ZonedDateTime::timestamp)
    };
    let due_dates =
        metadata.student_due_dates().filter(is_extension).chain(course_due.or(assignment_due));
    due_dates.max_by_key(|due| due.timestamp()).cloned()
}

/// Returns the number of days from `due` until `time`, rounded up.
///
/// The days are calendar days in the time zone of `due`, so a day is shorter or longer when
/// daylight saving time changes. As on course platforms, a deadline of 23:59 includes that whole
/// minute.
pub fn days_after(time: Timestamp, due: &ZonedDateTime) -> u64 {
    let grace_s = if due.second() == 0 { 59 } else { 0 };
    let due = &due.saturating_add(grace_s.seconds());
    let time = time.to_zoned_datetime(due.time_zone().clone());
    let time = time.saturating_sub(time.subsec_nanosecond().nanoseconds());
    let whole_days = due.until((Unit::Day, &time)).map_or(0, |span| span.get_days());
    let has_partial_day = due.checked_add(whole_days.days()).is_ok_and(|day| day < time);
    u64::try_from(whole_days).unwrap_or(0) + u64::from(has_partial_day && time > *due)
}
