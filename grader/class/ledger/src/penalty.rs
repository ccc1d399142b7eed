//! From the points that tests give to those that count: less for late work, others by hand.

use class_late_work::lateness::{Late, days_after};
use class_late_work::time;
use jiff::{Timestamp, Zoned};
use reports::units::{percent, plural};

use crate::policy::Exception;
use crate::stored_keys;

/// When something was handed in, as far as that is known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum When {
    At(Timestamp),
    /// So many days after the student's deadline; 0 is on time.
    DaysLate(u64),
    /// After the class's deadline by the platform's mark, which comes without a time.
    MarkedLate,
    /// Nothing is known, so it counts as on time.
    #[default]
    Unknown,
    /// So late that it gives no points, whatever the rules accept.
    Never,
}

/// The rules for the late work of one student.
#[derive(Clone, Copy, Debug)]
pub struct Deadline<'a> {
    pub late: Option<&'a Late>,
    /// The student's own due time.
    pub due: Option<&'a Zoned>,
    /// The grace days that earlier labs have left.
    pub grace_left: u64,
}

/// What a hand-in's time costs. A less costly one sorts first.
#[derive(Clone, Copy, Debug, Default, PartialEq, PartialOrd)]
pub struct Cost {
    /// The part of the points that is taken off, from 0 to 1.
    pub off: f64,
    pub grace_days: u64,
    pub is_late: bool,
}

impl Cost {
    pub const TOO_LATE: Self = Self { off: 1.0, grace_days: 0, is_late: true };

    /// Whether work can still get points.
    pub fn is_accepted(self) -> bool {
        self.off < 1.0
    }
}

impl Deadline<'_> {
    /// The days that work is late, if anything is due and its time is known.
    pub fn days_late(&self, when: When) -> Option<u64> {
        let late = self.late?;
        let due = self.due.unwrap_or(&late.due);
        match when {
            When::At(time) if time <= due.timestamp() => Some(0),
            When::At(time) => {
                // The calendar is slow, and matters only near the end of a day.
                let hours = (time.as_second() - due.timestamp().as_second()).unsigned_abs() / 3600;
                let is_clear = (2..22).contains(&(hours % 24));
                Some(if is_clear { hours / 24 + 1 } else { days_after(time, due) })
            }
            When::DaysLate(days) => Some(days),
            When::MarkedLate => Some(u64::from(*due <= late.due)),
            When::Unknown | When::Never => None,
        }
    }

    /// The cost of work that came at `when`. It uses as few grace days as give the least penalty.
    pub fn cost(&self, when: When) -> Cost {
        let (Some(late), Some(days @ 1..)) = (self.late, self.days_late(when)) else {
            return if when == When::Never { Cost::TOO_LATE } else { Cost::default() };
        };
        let most = days.min(self.grace_left);
        let off = late.off(days - most);
        let grace_days = (0..most).find(|free| late.off(days - free) <= off).unwrap_or(most);
        Cost { off, grace_days, is_late: true }
    }

    /// The sentence that explains the cost of work that came at `when`, if there is anything to
    /// say. `platform` is the name of the one that may have marked it as late.
    pub fn explain(&self, when: When, platform: &str) -> Option<String> {
        let marked = format!("{platform} marks the upload as late");
        let Some(late) = self.late else { return (when == When::MarkedLate).then_some(marked) };
        let Some(days) = self.days_late(when) else {
            return Some(
                "the submission time is unknown, so the submission is treated as on time"
                    .to_owned(),
            );
        };
        let Cost { off, grace_days, .. } = self.cost(when);
        let mut why = late.cost(days).why;
        if grace_days > 0 {
            let rest = match off {
                0.0 => String::new(),
                off => format!(", and the penalty for the remaining late days is {}", percent(off)),
            };
            let used = plural(grace_days, "grace day");
            why = Some(format!("submitted {} late, which uses {used}{rest}", plural(days, "day")));
        }
        let due = self.due.unwrap_or(&late.due);
        match (when, why) {
            (When::At(time), Some(why)) => {
                let time = time::shown(&time.to_zoned(due.time_zone().clone()));
                Some(format!("{why} (submitted {time}, due {})", time::shown(due)))
            }
            (When::MarkedLate, Some(why)) => {
                Some(format!("{marked} but reports no time. The upload is treated as {why}"))
            }
            (When::MarkedLate, None) => Some(format!(
                "{marked} but reports no time; the student has an extension, so the upload is \
                 treated as on time"
            )),
            (_, why) => why,
        }
    }
}

/// The facts about the time of a hand-in that explain its penalty.
#[derive(Clone, Copy, Debug)]
pub struct Timing<'a> {
    pub deadline: Deadline<'a>,
    pub when: When,
    /// The name of the platform that may have marked the hand-in as late.
    pub platform: &'a str,
    /// Whether the hand-in uses no grace days only because it earns no points.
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

/// The change from the points that the tests gave to those that count.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Adjustment {
    /// Days that the work was late, where that is known.
    pub days_late: Option<u64>,
    pub cost: Cost,
    /// The points, where somebody set them by hand.
    pub by_hand: Option<f64>,
    pub bonus: Option<f64>,
    /// Why, in one line, if anything is to be said.
    pub why: Option<String>,
    /// A [stored key](stored_keys) for the facts that `why` mentions.
    pub why_key: Option<String>,
}

impl Adjustment {
    /// The adjustment of a package that came at `when`, without its explanation.
    pub fn new(deadline: &Deadline<'_>, when: When, exception: &Exception) -> Self {
        Self {
            days_late: deadline.days_late(when),
            cost: deadline.cost(when),
            by_hand: exception.points,
            bonus: exception.bonus,
            why: None,
            why_key: None,
        }
    }

    /// The adjustment for a student without a package, who is not late and gets no bonus.
    pub fn without_package(exception: &Exception) -> Self {
        let bonus = exception.points.and(exception.bonus);
        Self { by_hand: exception.points, bonus, ..Self::default() }
    }

    /// Adds the explanation. `timing` is `None` if there is no package.
    pub fn explained(mut self, timing: Option<&Timing<'_>>, exception: &Exception) -> Self {
        self.why_key = stored_keys::adjustment_reason(&self, timing, exception);
        let reason = exception.reason.as_ref().map_or_else(String::new, |why| format!(": {why}"));
        let by_exception = match (self.bonus, exception.bonus) {
            _ if self.by_hand.is_some() => {
                Some(format!("the instructor set the grade manually{reason}"))
            }
            (Some(bonus), _) => {
                Some(format!("the instructor adjusted the grade by {bonus:+}{reason}"))
            }
            (None, Some(_)) => {
                Some("the bonus applies only if the student has a submission".to_owned())
            }
            (None, None) => exception
                .reason
                .as_ref()
                .map(|_| format!("the instructor made an exception{reason}")),
        };
        let lateness = timing.filter(|_| self.by_hand.is_none()).and_then(Timing::explain);
        self.why = lateness.into_iter().chain(by_exception).reduce(|all, next| all + "; " + &next);
        self
    }

    /// The points that count, where they are not the `earned` ones.
    pub fn apply(&self, earned: f64) -> Option<f64> {
        let off = self.cost.off;
        let changed = self.by_hand.or((off > 0.0).then_some(earned * (1.0 - off)));
        self.bonus.map(|bonus| (changed.unwrap_or(earned) + bonus).max(0.0)).or(changed)
    }
}
