//! From the points that tests give to those that count: less for late work, others by hand.

use std::collections::BTreeMap;

use jiff::{Timestamp, Zoned};
use protocol::cut;
use reports::class::{HandedIn, Row};

use super::entry::Entry;
use super::exceptions::{self, Exception};
use super::journal::Journal;
use crate::exit::{Result, Stop};
use crate::plan::late::Late;
use crate::table::column::{self, Column};
use crate::terminal;
use crate::time::{self, Calendar, Meaning};

/// The adjustment of one submission's points.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Adjustment {
    /// Days that it was late, where that is known.
    pub(crate) days_late: Option<u64>,
    /// The part of its points that is taken off, from 0 to 1.
    pub(crate) off: f64,
    /// The points, where somebody decided them.
    decided: Option<f64>,
    bonus: Option<f64>,
    /// Why, in one line, if anything is to be said.
    pub(crate) why: Option<String>,
    /// Whether the course made an exception.
    pub(crate) is_exception: bool,
}

/// The course's rules for all students.
#[derive(Debug, Default)]
pub(crate) struct Rules {
    pub(crate) late: Option<Late>,
    /// The exception of each row, if it has a line.
    exceptions: BTreeMap<String, Exception>,
    /// The times that the list has for each row: when it was handed in, and when it was due.
    listed: BTreeMap<String, (Option<Zoned>, Option<Zoned>)>,
}

impl Adjustment {
    /// The points that count, where they are not those that the tests gave.
    pub(crate) fn of(&self, points: f64) -> Option<f64> {
        let changed = self.decided.or((self.off > 0.0).then_some(points * (1.0 - self.off)));
        self.bonus.map(|bonus| (changed.unwrap_or(points) + bonus).max(0.0)).or(changed)
    }

    /// Whether somebody decided the points.
    pub(crate) fn is_decided(&self) -> bool {
        self.decided.is_some()
    }

    /// No adjustment, for a submission of which all else is still true.
    pub(crate) fn without_effect(self) -> Self {
        let why = self.bonus.map(|_| "a bonus counts only with a submission".to_owned());
        Self { is_exception: self.is_exception, why, ..Self::default() }
    }
}

impl Rules {
    /// The rules for `members`: the id of each row with the list's columns.
    ///
    /// # Errors
    /// When a time cannot be read, or an exception gives a due time and nothing else is due.
    pub(crate) fn new(
        late: Option<&Late>,
        calendar: &Calendar,
        exceptions: &BTreeMap<String, Exception>,
        members: &BTreeMap<&str, &BTreeMap<String, String>>,
    ) -> Result<Self> {
        if late.is_none() && exceptions.values().any(|exception| exception.due.is_some()) {
            let why = "the exceptions have a column `due`, but [late] in grader.toml does not say \
                       when work is due";
            return Err(Stop::usage(why));
        }
        let own = |id: &&str| Some(((*id).to_owned(), exceptions::of(exceptions, id)?.clone()));
        let exceptions = members.keys().filter_map(own).collect();
        let mut this = Self { late: late.cloned(), exceptions, listed: BTreeMap::new() };
        let mut headings: Vec<&String> = members.values().flat_map(|it| it.keys()).collect();
        headings.sort_unstable();
        headings.dedup();
        // The standard heading goes first, since the first time of handing in counts.
        headings.sort_by_key(|it| !it.eq_ignore_ascii_case(Column::Submitted.heading()));
        for heading in headings.into_iter().filter(|_| late.is_some()) {
            let meaning = match Column::of(heading) {
                Some(Column::Submitted) => Meaning::Submitted,
                Some(Column::Due) => Meaning::Due,
                _ => continue,
            };
            let cell = |(id, columns): (&&str, &&'_ BTreeMap<String, String>)| {
                let text = columns.get(heading).cloned().unwrap_or_default();
                (format!("the list's column `{heading}` for `{id}`"), text)
            };
            let cells: Vec<(String, String)> = members.iter().map(cell).collect();
            let cells: Vec<_> =
                cells.iter().map(|(place, text)| (place.clone(), &**text)).collect();
            let times = column::times(&cells, calendar, meaning).map_err(Stop::usage)?;
            for (id, time) in members.keys().zip(times) {
                let (submitted, due) = this.listed.entry((*id).to_owned()).or_default();
                match meaning {
                    Meaning::Submitted => *submitted = submitted.take().or(time),
                    // Moodle has a due date and an extension.
                    Meaning::Due => *due = due.take().max(time),
                }
            }
        }
        Ok(this)
    }

    /// When the course says that the submission `id` was handed in.
    pub(crate) fn submitted(&self, id: &str) -> Option<Timestamp> {
        let exception = self.exceptions.get(id).and_then(|it| it.submitted.as_ref());
        exception.or_else(|| self.listed.get(id)?.0.as_ref()).map(Zoned::timestamp)
    }

    /// The adjustment of the submission `id`, which was `handed_in` so.
    pub(crate) fn adjustment(&self, id: &str, handed_in: &HandedIn) -> Adjustment {
        let exception = self.exceptions.get(id).cloned().unwrap_or_default();
        let (days_late, off, lateness) = self.lateness(id, handed_in, &exception);
        let reason = exception.reason.as_ref().map_or_else(String::new, |why| format!(": {why}"));
        let bonus = exception.bonus.map(|bonus| format!("{bonus:+} by hand"));
        let why = match (exception.points, bonus) {
            (Some(_), _) => Some(format!("decided by hand{reason}")),
            (None, Some(bonus)) => {
                Some(lateness.into_iter().chain([bonus + &reason]).collect::<Vec<_>>().join("; "))
            }
            (None, None) => lateness,
        };
        let is_exception = exception != Exception::default();
        let (decided, bonus) = (exception.points, exception.bonus);
        Adjustment { days_late, off, decided, bonus, why, is_exception }
    }

    /// The days that it was late, the part of the points that this costs, and why.
    fn lateness(
        &self,
        id: &str,
        handed_in: &HandedIn,
        exception: &Exception,
    ) -> (Option<u64>, f64, Option<String>) {
        let marked = "Canvas marks it as late";
        let Some(late) = &self.late else {
            return (None, 0.0, (handed_in.is_late == Some(true)).then(|| marked.to_owned()));
        };
        let listed = self.listed.get(id).and_then(|(_, due)| due.as_ref());
        let due = exception.due.as_ref().or(listed).unwrap_or(&late.due);
        match (self.submitted(id).or(handed_in.time), handed_in.is_late) {
            (Some(time), _) => {
                let days = time::days_after(time, due);
                let (off, why) = late.cost(days);
                let time = time::shown(&time.to_zoned(due.time_zone().clone()));
                (
                    Some(days),
                    off,
                    why.map(|why| format!("{why} (at {time}, due {})", time::shown(due))),
                )
            }
            (None, Some(false)) => (Some(0), 0.0, None),
            (None, Some(true)) if *due > late.due => {
                let why =
                    format!("{marked} without a time; with its extension it counts as on time");
                (Some(0), 0.0, Some(why))
            }
            (None, Some(true)) => {
                let (off, why) = late.cost(1);
                let why = why.unwrap_or_default();
                (Some(1), off, Some(format!("{marked} without a time, so it counts as {why}")))
            }
            (None, None) => {
                let why = "it is unknown when it was handed in, so it counts as on time";
                (None, 0.0, Some(why.to_owned()))
            }
        }
    }

    /// Refuses rules for late work where nothing says when any was handed in, and the loss of a
    /// penalty that nobody asked for. Warns of points above the `of` that there are.
    pub(crate) fn check(&self, entries: &[Entry], journal: &Journal, of: f64) -> Result<()> {
        let days = |entry: &Entry| self.adjustment(&entry.id, &entry.handed_in).days_late;
        let was_late = |entry: &&Entry| {
            let row: Option<&Row> = journal.get(&entry.id).map(|done| &done.row);
            row.is_some_and(|row| row.days_late > Some(0) && row.earned.is_some())
        };
        let is_asked = |entry: &&Entry| {
            let exception = self.exceptions.get(&entry.id);
            exception.is_some_and(|it| self.late.is_some() || it.points.is_some())
        };
        let penalised = entries.iter().filter(|it| it.package.is_ok()).filter(was_late);
        let lost = penalised.filter(|entry| days(entry).is_none() && !is_asked(entry));
        let lost = cut(&lost.map(|entry| entry.id.as_str()).collect::<Vec<_>>().join(", "));
        if !lost.is_empty() {
            let remedy = match self.late {
                Some(_) => "nothing says when they handed in; give the column `submitted` again",
                None => {
                    "there is no [late] in grader.toml; put it back, with `penalty = 0` if late \
                         work is free"
                }
            };
            return Err(Stop::usage(format!("penalties would be lifted for {lost}: {remedy}")));
        }
        let rows = || journal.all().map(|done| self.adjustment(&done.row.id, &done.row.handed_in));
        let is_known = entries.iter().any(|entry| days(entry).is_some())
            || rows().any(|one| one.days_late.is_some());
        if self.late.is_some() && !is_known {
            let why = "[late] in grader.toml needs to know when work was handed in: add the column \
                       `submitted` to the list or to the exceptions, or name Moodle's worksheet \
                       with --list";
            return Err(Stop::usage(why));
        }
        if self.late.is_none() && self.exceptions.values().any(|it| it.submitted.is_some()) {
            terminal::warn(
                "the exceptions' column `submitted` is not used: grader.toml has no [late]",
            );
        }
        for (id, exception) in &self.exceptions {
            let dues = exception.due.as_ref().zip(self.late.as_ref());
            if let Some((due, _)) = dues.filter(|(due, late)| **due < late.due) {
                let due = time::shown(due);
                terminal::warn(&format!("an exception makes {id} due before the class, on {due}"));
            }
            let points = exception.points.unwrap_or(0.0) + exception.bonus.unwrap_or(0.0);
            if points > of {
                terminal::warn(&format!(
                    "an exception gives {id} {points} points, more than the {of} that there are"
                ));
            }
        }
        Ok(())
    }
}
