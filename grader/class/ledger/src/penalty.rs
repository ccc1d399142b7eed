//! Converts the points from the tests to the final points. This applies hand-graded points, the
//! late penalty, grace days, manual grades and bonuses. The penalty per day is computed in
//! `class-late-work`.

use std::fmt;

use class_late_work::lateness::{Late, days_after};
use class_late_work::time;
use jiff::{Timestamp, ZonedDateTime};
use reports::score::Score;
use reports::units::{percent, plural};

use crate::policy::Exception;
use crate::stored_keys;

/// The submission time of a hand-in, or the partial information that is available about that time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum When {
    At(Timestamp),
    /// This many days after the student's deadline.
    DaysLate(u64),
    /// The platform marks the upload as late, but reports no time. The mark refers to the deadline
    /// of the class, not to an extension.
    MarkedLate,
    /// Nothing is known. The hand-in is treated as on time.
    #[default]
    Unknown,
    /// The hand-in gets no points, whatever the late rules are.
    Never,
}

impl When {
    pub(crate) const ON_TIME: Self = Self::DaysLate(0);
}

/// The late rules that apply to one student.
#[derive(Clone, Copy, Debug)]
pub struct Deadline<'a> {
    /// The rules of the class. `None` if the class has no deadline.
    pub late: Option<&'a Late>,
    /// The student's own deadline, if it differs from the deadline of the class.
    pub due: Option<&'a ZonedDateTime>,
    /// The number of grace days that the student can use in this lab.
    pub grace_left: u64,
}

/// The cost of submitting late: a penalty and the grace days that are used. Costs are ordered by
/// the penalty first.
#[derive(Clone, Copy, Debug, Default, PartialEq, PartialOrd)]
pub struct Cost {
    /// The fraction of the points that is deducted, from 0 to 1.
    pub(crate) off: f64,
    pub grace_days: u64,
    pub(crate) is_late: bool,
}

impl Cost {
    pub(crate) const TOO_LATE: Self = Self { off: 1.0, grace_days: 0, is_late: true };

    /// Returns whether work with this cost can still get points.
    pub(crate) fn is_accepted(self) -> bool {
        self.off < 1.0
    }

    /// Compares two costs for sorting.
    pub(crate) fn compare(self, other: Self) -> std::cmp::Ordering {
        self.partial_cmp(&other).expect("a penalty is never NaN")
    }
}

impl Deadline<'_> {
    /// Returns the number of late days. Returns `None` if there is no deadline or the time is
    /// unknown.
    pub(crate) fn days_late(&self, when: When) -> Option<u64> {
        let late = self.late?;
        let due = self.due.unwrap_or(&late.due);
        match when {
            When::At(time) if time <= due.timestamp() => Some(0),
            When::At(time) => {
                // Calendar arithmetic is slow. It is needed only near the end of a late day, where
                // daylight saving time can change the result.
                let hours = (time.as_second() - due.timestamp().as_second()).unsigned_abs() / 3600;
                let is_mid_day = (2..22).contains(&(hours % 24));
                Some(if is_mid_day { hours / 24 + 1 } else { days_after(time, due) })
            }
            When::DaysLate(days) => Some(days),
            When::MarkedLate => Some(u64::from(*due <= late.due)),
            When::Unknown | When::Never => None,
        }
    }

    /// Returns the cost of work that was submitted at `when`. Uses the smallest number of grace
    /// days that gives the lowest possible penalty.
    pub(crate) fn cost(&self, when: When) -> Cost {
        let (Some(late), Some(days @ 1..)) = (self.late, self.days_late(when)) else {
            return if when == When::Never { Cost::TOO_LATE } else { Cost::default() };
        };
        let usable = days.min(self.grace_left);
        let off = late.off(days - usable);
        let grace_days = (0..usable).find(|used| late.off(days - used) <= off).unwrap_or(usable);
        Cost { off, grace_days, is_late: true }
    }

    /// Explains the cost of work that was submitted at `when`. Returns `None` if there is nothing
    /// to explain. `platform` is the name of the platform that may have marked the work as late.
    pub(crate) fn explain(&self, when: When, platform: &str) -> Option<String> {
        let marked = format!("{platform} marks the upload as late");
        let Some(late) = self.late else { return (when == When::MarkedLate).then_some(marked) };
        let Some(days) = self.days_late(when) else {
            return Some(
                "the submission time is unknown, so the submission is treated as on time"
                    .to_owned(),
            );
        };
        let cost = self.cost(when);
        let reason = if cost.grace_days > 0 {
            Some(explain_grace_days(days, cost))
        } else if self.grace_left > 0 && !cost.is_accepted() {
            let (days, left) = (plural(days, "day"), plural(self.grace_left, "grace day"));
            Some(format!(
                "submitted {days} late, which is too late for any points even with {left}"
            ))
        } else {
            late.cost(days).why
        };
        let due = self.due.unwrap_or(&late.due);
        match (when, reason) {
            (When::At(time), Some(reason)) => {
                let time = time::shown(&time.to_zoned_datetime(due.time_zone().clone()));
                Some(format!("{reason} (submitted {time}, due {})", time::shown(due)))
            }
            (When::MarkedLate, Some(reason)) => {
                Some(format!("{marked} but reports no time. The upload is treated as {reason}"))
            }
            (When::MarkedLate, None) => Some(format!(
                "{marked} but reports no time; the student has an extension, so the upload is \
                 treated as on time"
            )),
            (_, reason) => reason,
        }
    }
}

fn explain_grace_days(days_late: u64, cost: Cost) -> String {
    let remainder = if cost.off == 0.0 {
        String::new()
    } else {
        format!(", and the penalty for the remaining late days is {}", percent(cost.off))
    };
    let used = plural(cost.grace_days, "grace day");
    format!("submitted {} late, which uses {used}{remainder}", plural(days_late, "day"))
}

/// The facts about the time of a hand-in that explain its penalty.
#[derive(Clone, Copy, Debug)]
pub struct Timing<'a> {
    pub deadline: Deadline<'a>,
    pub when: When,
    /// The name of the platform that may have marked the hand-in as late.
    pub platform: &'a str,
    /// Whether the submission would normally use grace days, but uses none because it earns no
    /// points.
    pub saves_grace_days: bool,
}

impl Timing<'_> {
    fn explain(&self) -> Option<String> {
        if self.saves_grace_days {
            let days = plural(self.deadline.days_late(self.when)?, "day");
            return Some(format!(
                "submitted {days} late; no grace days are used, because the submission earned no \
                 points"
            ));
        }
        self.deadline.explain(self.when, self.platform)
    }
}

/// The points for the part of a lab that the course grades by hand, such as a design document.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct HandGraded {
    pub points: f64,
    /// Whether all members of the student's team get these points.
    pub is_same_for_team: bool,
}

impl fmt::Display for HandGraded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:+} for the hand-graded part", self.points)
    }
}

/// The difference between the points from the tests and the final points.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Adjustment {
    /// The number of late days, if known.
    pub days_late: Option<u64>,
    pub cost: Cost,
    /// The whole grade, if the instructor set it manually.
    pub by_hand: Option<f64>,
    /// The points that are added to the points from the tests, before the late penalty.
    pub hand_graded: Option<HandGraded>,
    pub bonus: Option<f64>,
    /// A one-line explanation. `None` if there is nothing to explain.
    pub why: Option<String>,
    /// The facts that `why` mentions, in a form that stays the same if `why` is reworded. See
    /// [`stored_keys`].
    pub why_key: Option<String>,
}

impl Adjustment {
    /// Creates the adjustment for a package that was submitted at `when`, without an explanation.
    pub fn new(deadline: &Deadline<'_>, when: When, exception: &Exception) -> Self {
        Self {
            days_late: deadline.days_late(when),
            cost: deadline.cost(when),
            by_hand: exception.points,
            bonus: exception.bonus,
            ..Self::default()
        }
    }

    /// Creates the adjustment for a student who submitted nothing that can be tested. There is no
    /// late penalty, and a bonus applies only on top of a manual grade.
    pub(crate) fn without_package(exception: &Exception) -> Self {
        let bonus = exception.points.and(exception.bonus);
        Self { by_hand: exception.points, bonus, ..Self::default() }
    }

    /// Adds the explanation. `timing` is `None` if there is no package.
    pub fn explained(mut self, timing: Option<&Timing<'_>>, exception: &Exception) -> Self {
        self.why_key = stored_keys::adjustment_reason(&self, timing, exception);
        let lateness = timing.filter(|_| self.by_hand.is_none()).and_then(Timing::explain);
        let parts: Vec<String> =
            lateness.into_iter().chain(self.explain_exception(exception)).collect();
        self.why = (!parts.is_empty()).then(|| parts.join("; "));
        self
    }

    fn explain_exception(&self, exception: &Exception) -> Option<String> {
        let reason = exception.reason.as_ref().map_or_else(String::new, |text| format!(": {text}"));
        if self.by_hand.is_some() {
            Some(format!("the instructor set the grade manually{reason}"))
        } else if let Some(bonus) = self.bonus {
            Some(format!("the instructor adjusted the grade by {bonus:+}{reason}"))
        } else if exception.bonus.is_some() {
            Some("the bonus applies only if the student has a submission".to_owned())
        } else if self.hand_graded.is_some() && exception.due.is_none() {
            exception.reason.as_ref().map(|_| format!("the instructor's remark{reason}"))
        } else if exception.reason.is_some() {
            Some(format!("the instructor made an exception{reason}"))
        } else {
            None
        }
    }

    /// Returns the final points. `earned` is the number of points from the tests. Returns `None` if
    /// the adjustment has no effect.
    pub fn apply(&self, earned: f64) -> Option<f64> {
        let has_effect = self.cost.off > 0.0 || self.hand_graded.is_some();
        let after_penalty = self.before_penalty(earned) * (1.0 - self.cost.off);
        let before_bonus = self.by_hand.or(has_effect.then_some(after_penalty));
        match self.bonus {
            Some(bonus) => Some((before_bonus.unwrap_or(earned) + bonus).max(0.0)),
            None => before_bonus,
        }
    }

    fn before_penalty(&self, earned: f64) -> f64 {
        earned + self.hand_graded.map_or(0.0, |part| part.points)
    }

    /// Lists the parts of the final points, as in "80 of 80 points for the tests, +18 for the
    /// hand-graded part, -9.8 for the late penalty". `earned` is the score of the tests that
    /// `tests` describes. Returns `None` if the grade was set manually, or has no other parts.
    pub fn describe_parts(&self, earned: Score, tests: &str) -> Option<String> {
        self.apply(earned.points).filter(|_| self.by_hand.is_none())?;
        let penalty = self.before_penalty(earned.points) * self.cost.off;
        let penalty = Score { points: penalty, ..earned }.rounded().points;
        let parts = [
            Some(format!("{} of {} points for {tests}", earned.points, earned.of)),
            self.hand_graded.map(|part| part.to_string()),
            (penalty > 0.0).then(|| format!("-{penalty} for the late penalty")),
            self.bonus.map(|bonus| format!("{bonus:+} for the instructor's adjustment")),
        ];
        Some(parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
    }
}
