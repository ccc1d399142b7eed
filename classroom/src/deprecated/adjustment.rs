//! From the points that tests give to those that count: less for late work, others by hand.

mod questions;

use std::collections::BTreeMap;

use jiff::{Timestamp, ZonedDateTime};
use protocol::cut;
use reports::class::HandedIn;

use crate::deprecated::lateness::{self, Evidence};
use crate::entry::{Entry, Graded};
use crate::exceptions::{self, Exception};
use crate::lateness::{Late, Lateness};
use crate::time::{self, Calendar};
use crate::{Error, Result};
use class_import_export::list;

/// The adjustment of one submission's points.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Adjustment {
    /// Days that it was late, where that is known.
    pub days_late: Option<u64>,
    /// The part of its points that is taken off, from 0 to 1.
    pub off: f64,
    /// The points, where somebody decided them.
    decided: Option<f64>,
    bonus: Option<f64>,
    /// Why, in one line, if anything is to be said.
    pub why: Option<String>,
    /// Whether the course made an exception.
    pub is_exception: bool,
}

/// The course's rules for all students.
#[derive(Debug, Default)]
pub struct Rules {
    pub(crate) late: Option<Late>,
    /// The exception of each row, if it has a line.
    exceptions: BTreeMap<String, Exception>,
    /// The times that the list has for each row: when it was handed in, and when it was due.
    listed: BTreeMap<String, (Option<ZonedDateTime>, Option<ZonedDateTime>)>,
}

impl Adjustment {
    /// The points that count, where they are not those that the tests gave.
    pub fn of(&self, points: f64) -> Option<f64> {
        let changed = self.decided.or((self.off > 0.0).then_some(points * (1.0 - self.off)));
        self.bonus.map(|bonus| (changed.unwrap_or(points) + bonus).max(0.0)).or(changed)
    }

    /// Whether somebody decided the points.
    pub fn is_decided(&self) -> bool {
        self.decided.is_some()
    }

    /// No adjustment, for a submission of which all else is still true.
    #[must_use]
    pub fn without_effect(self) -> Self {
        let why = self
            .bonus
            .map(|_| "the bonus is not applied, because there is no submission".to_owned());
        Self { is_exception: self.is_exception, why, ..Self::default() }
    }
}

impl Rules {
    /// The rules for `members`: the id of each row with the list's columns.
    ///
    /// # Errors
    /// When a time cannot be read, or an exception gives a due time and nothing else is due.
    pub fn new(
        late: Option<&Late>,
        calendar: &Calendar,
        exceptions: &BTreeMap<String, Exception>,
        members: &BTreeMap<&str, &BTreeMap<String, String>>,
    ) -> Result<Self> {
        if late.is_none() && exceptions.values().any(|exception| exception.due.is_some()) {
            let why = "the exceptions file has a column `due`, but the class has no deadline. Set \
                       `due` in the [late] section of grader.toml";
            return Err(Error::input(why));
        }
        let own = |id: &&str| Some(((*id).to_owned(), exceptions::of(exceptions, id)?.clone()));
        let exceptions = members.keys().filter_map(own).collect();
        let students: Vec<_> = members.iter().map(|(id, columns)| (*id, *columns)).collect();
        let listings = list::listings(&students, calendar, late.map(|late| &late.due))?;
        let times = listings.into_iter().map(|listing| (listing.submitted, listing.due));
        let listed = members.keys().map(|id| (*id).to_owned()).zip(times).collect();
        Ok(Self { late: late.cloned(), exceptions, listed })
    }

    /// When the course says that the submission `id` was handed in.
    pub fn submitted(&self, id: &str) -> Option<Timestamp> {
        let exception = self.exceptions.get(id).and_then(|it| it.submitted.as_ref());
        exception.or_else(|| self.listed.get(id)?.0.as_ref()).map(ZonedDateTime::timestamp)
    }

    /// The rules for late work, with the due time of the submission `id`.
    pub(crate) fn late_for(&self, id: &str) -> Option<Late> {
        let mut late = self.late.clone()?;
        let exception = self.exceptions.get(id).cloned().unwrap_or_default();
        if let Some(due) = self.evidence(id, &HandedIn::default(), &exception).due {
            late.due.clone_from(due);
        }
        Some(late)
    }

    /// Whether an exception says when the submission `id` was handed in.
    pub(crate) fn has_own_time(&self, id: &str) -> bool {
        self.exceptions.get(id).is_some_and(|exception| exception.submitted.is_some())
    }

    /// The adjustment of the submission `id`, which was `handed_in` so.
    pub fn adjustment(&self, id: &str, handed_in: &HandedIn) -> Adjustment {
        let exception = self.exceptions.get(id).cloned().unwrap_or_default();
        let Lateness { days: days_late, off, why: lateness } =
            self.lateness(id, handed_in, &exception);
        let reason = exception.reason.as_ref().map_or_else(String::new, |why| format!(": {why}"));
        let bonus =
            exception.bonus.map(|bonus| format!("the instructor adjusted the points by {bonus:+}"));
        let why = match (exception.points, bonus) {
            (Some(_), _) => Some(format!("the instructor set the points{reason}")),
            (None, Some(bonus)) => {
                Some(lateness.into_iter().chain([bonus + &reason]).collect::<Vec<_>>().join("; "))
            }
            (None, None) => {
                let given = exception
                    .reason
                    .as_ref()
                    .map(|_| format!("the instructor made an exception{reason}"));
                lateness.into_iter().chain(given).reduce(|one, other| one + "; " + &other)
            }
        };
        let is_exception = exception != Exception::default();
        let (decided, bonus) = (exception.points, exception.bonus);
        Adjustment { days_late, off, decided, bonus, why, is_exception }
    }

    fn lateness(&self, id: &str, handed_in: &HandedIn, exception: &Exception) -> Lateness {
        lateness::judge(self.late.as_ref(), self.evidence(id, handed_in, exception))
    }

    /// The exceptions' times come before the list's, and those before the platform's.
    fn evidence<'a>(
        &'a self,
        id: &str,
        handed_in: &HandedIn,
        exception: &'a Exception,
    ) -> Evidence<'a> {
        let listed = self.listed.get(id).and_then(|(_, due)| due.as_ref());
        Evidence {
            time: self.submitted(id).or(handed_in.time),
            is_marked_late: handed_in.is_late,
            due: exception.due.as_ref().or(listed),
        }
    }

    /// Whether the course has set the points of the submission `id` by hand.
    pub fn is_decided(&self, id: &str) -> bool {
        self.decided(id).is_some()
    }

    /// The points that the course has set by hand for the submission `id`.
    pub(crate) fn decided(&self, id: &str) -> Option<f64> {
        self.exceptions.get(id)?.points
    }

    /// Refuses rules for late work where nothing says when any was handed in, and the loss of a
    /// penalty that nobody asked for. Returns warnings, such as of points above the `of` that there
    /// are.
    pub fn check<S>(
        &self,
        entries: &[Entry<S>],
        graded: &dyn Graded,
        of: f64,
    ) -> Result<Vec<String>> {
        let days = |entry: &Entry<S>| self.adjustment(&entry.id, &entry.handed_in).days_late;
        let was_late = |entry: &&Entry<S>| {
            graded.row(&entry.id).is_some_and(|row| row.days_late > Some(0) && row.earned.is_some())
        };
        let is_asked = |entry: &&Entry<S>| {
            let exception = self.exceptions.get(&entry.id);
            exception.is_some_and(|it| self.late.is_some() || it.points.is_some())
        };
        let penalised = entries.iter().filter(|it| it.package.is_ok()).filter(was_late);
        let lost = penalised.filter(|entry| days(entry).is_none() && !is_asked(entry));
        let lost = cut(&lost.map(|entry| entry.id.as_str()).collect::<Vec<_>>().join(", "));
        if !lost.is_empty() {
            let remedy = match self.late {
                Some(_) => {
                    "Their submission times are no longer known. Add the column `submitted` to the \
                     class list or the exceptions file again"
                }
                None => {
                    "grader.toml no longer has a [late] section. Restore the section. If late work \
                     should not lose points, set `penalty = 0` there"
                }
            };
            return Err(Error::input(format!(
                "these students had a late penalty, which would now be removed: {lost}. {remedy}"
            )));
        }
        let rows = || graded.rows().into_iter().map(|row| self.adjustment(&row.id, &row.handed_in));
        let is_known = entries.iter().any(|entry| days(entry).is_some())
            || rows().any(|one| one.days_late.is_some());
        if self.late.is_some() && !is_known {
            let why = "grader.toml has a [late] section, but no submission time is known. Add a \
                       column `submitted` to the class list or the exceptions file, or pass \
                       Moodle's grading worksheet with --list";
            return Err(Error::input(why));
        }
        let mut warnings = Vec::new();
        if self.late.is_none() && self.exceptions.values().any(|it| it.submitted.is_some()) {
            let why = "the column `submitted` in the exceptions file is ignored, because \
                       grader.toml has no [late] section";
            warnings.push(why.to_owned());
        }
        for (id, exception) in &self.exceptions {
            let dues = exception.due.as_ref().zip(self.late.as_ref());
            if let Some((due, _)) = dues.filter(|(due, late)| **due < late.due) {
                let due = time::shown(due);
                warnings.push(format!(
                    "an exception sets the deadline of {id} to {due}, which is earlier than the \
                     class's deadline"
                ));
            }
            let points = exception.points.unwrap_or(0.0) + exception.bonus.unwrap_or(0.0);
            if points > of {
                warnings.push(format!(
                    "an exception gives {id} {points} points, which is more than the maximum of \
                     {of}"
                ));
            }
        }
        Ok(warnings)
    }
}
