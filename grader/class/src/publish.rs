//! Writes each row that has a grade: its reports, and then its line in the journal.

use std::fs;

use grader_intake::files::reports_of;
use grader_intake::member::Member;
use grader_intake::roster::ABSENT;
use grader_ledger::grade::{Counted, Grade, other_report};
use grader_ledger::hand_in::Source;
use grader_ledger::penalty::{Adjustment, Deadline, When};
use grader_ledger::policy::Exception;
use reports::class::{HandedIn, Row, Status};

use crate::class::DecidedClass;
use crate::exit::Result;
use crate::files::folder_name;
use crate::folders::ReportFolders;
use crate::journal::{Done, Grades, Journal};
use crate::places::Places;
use crate::results;
use crate::writer::ReportWriter;

/// Where rows are written.
#[derive(Clone, Copy)]
pub(crate) struct Publisher<'a> {
    pub(crate) class: &'a DecidedClass,
    pub(crate) folders: &'a ReportFolders,
    pub(crate) places: &'a Places,
}

/// Whether `done` is the row of `grade` with the work that counts now.
pub(crate) fn shows(done: &Done, grade: &Grade) -> bool {
    let is_same = match grade.package() {
        Some(counted) => done.digest == counted.work.digest,
        None => !done.has_work(),
    };
    is_same && grade.points.is_some()
}

impl<'a> Publisher<'a> {
    fn writer(&self, grade: &Grade, adjustment: &'a Adjustment) -> ReportWriter<'a> {
        let DecidedClass { plan, policy, .. } = self.class;
        ReportWriter {
            marking: &plan.marking,
            html: plan.html,
            folders: self.folders,
            of: policy.full_score,
            adjustment,
            is_provisional: grade.questions.iter().any(|question| !question.is_tentative),
            overrules_real_clock: grade
                .package()
                .is_some_and(|counted| counted.overrules_real_clock),
            time_zone: plan.time_zone(),
            places: self.places,
        }
    }

    /// Writes the row of `grade`, which has points, unless it is written already. `fresh` is a
    /// result that the journal lacks. Returns whether it wrote anything.
    pub(crate) fn publish(
        &self,
        grade: &'a Grade,
        fresh: Option<&Done>,
        journal: &mut Journal,
    ) -> Result<bool> {
        let out = self.folders.folder();
        let grades = &journal.grades;
        let Some(result) = self.result(grade, fresh, grades).filter(Done::can_be_rescored) else {
            return Ok(false);
        };
        let before = grades.get(&grade.row);
        let mut done = Done { is_other: false, ..result.clone() };
        self.describe(&mut done, grade, before)?;
        let writer = self.writer(grade, &grade.adjustment);
        let shelf = results::shelf_of(out, &done);
        let before = match before {
            Some(before) if before.is_same_result(&done) && !shelf.is_dir() => {
                if writer.is_current(&done, &before.marked) {
                    return Ok(false);
                }
                before
            }
            _ => {
                let from = results::locate(out, grades, &result).filter(|_| grade.has_package());
                shelve(&grade.row, grades, self.folders)?;
                from.map_or(Ok(()), |from| results::copy(&from, &self.folders.of(&grade.row)))?;
                &result
            }
        };
        writer.print(&mut done, &before.row.path)?;
        journal.add(done)?;
        let _ = fs::remove_dir_all(shelf);
        Ok(true)
    }

    /// The result of the work that counts for `grade`, or a line that says why there is no work.
    fn result(&self, grade: &Grade, fresh: Option<&Done>, grades: &Grades) -> Option<Done> {
        let Some(counted) = grade.package() else {
            let why = grade.counted.as_ref().and_then(|counted| counted.work.why_missing());
            let row = Row { status: Status::NoSubmission, ..Row::new(&grade.row) };
            return Some(Done {
                cause: Some(why.unwrap_or(ABSENT).to_owned()),
                ..Done::new("", "", row)
            });
        };
        let digest = &counted.work.digest;
        let student = &self.class.policy.students[grade.student];
        let (account, _) = self.class.books.ledger.result(student, digest)?;
        let fresh = fresh
            .filter(|fresh| fresh.digest == *digest && fresh.account.as_ref() == Some(account));
        fresh.or_else(|| grades.result(account, digest)).cloned()
    }

    /// Writes into `done` all that is known about the row of `grade` besides its runs.
    fn describe(&self, done: &mut Done, grade: &Grade, before: Option<&Done>) -> Result<()> {
        let DecidedClass { roster, policy, recorder, .. } = self.class;
        let member = &roster.members[grade.student];
        let student = &policy.students[grade.student];
        let mut exceptions = student.exceptions_by_folder.values().chain([&student.exception]);
        done.is_exception = exceptions.any(|exception| *exception != Exception::default());
        let counted = grade.counted.as_deref();
        done.row = Row {
            id: grade.row.clone(),
            name: member.name.clone(),
            columns: member.columns.clone(),
            reports: before
                .map_or_else(|| reports_of(&grade.row), |before| before.row.reports.clone()),
            handed_in: handed_in(member, counted, before),
            grace: grade.grace,
            path: match counted {
                Some(counted) => self.path(counted)?,
                None => {
                    recorder.folder.join(folder_name(&member.id)).to_string_lossy().into_owned()
                }
            },
            ..done.row.clone()
        };
        Ok(())
    }

    /// The folder of the `counted` work. An upload that has gone is restored from its copy.
    fn path(&self, counted: &Counted) -> Result<String> {
        let hand_in = self.class.books.ledger.hand_in(&counted.hand_in);
        let is_gone = hand_in
            .is_some_and(|one| !one.is_present && !matches!(one.source, Source::Commit { .. }));
        Ok(match counted.work.copy.as_ref().filter(|_| is_gone) {
            Some(copy) => self.class.recorder.copies.restore(copy)?.to_string_lossy().into_owned(),
            None => counted.work.path.clone(),
        })
    }

    /// Gives the row of `grade`, whose new work has no result yet, the points and the hidden tests
    /// that the settings say now for its earlier work. Returns whether it wrote anything.
    pub(crate) fn rescore_outdated(&self, grade: &Grade, journal: &mut Journal) -> Result<bool> {
        let Some(mut done) = journal.grades.get(&grade.row).cloned() else { return Ok(false) };
        let exception = &self.class.policy.students[grade.student].exception;
        let grace_left = done.row.grace.map_or(0, |days| days.used);
        let deadline = Deadline { late: self.class.policy.late.as_ref(), due: None, grace_left };
        let when = done.row.days_late.map_or(When::Unknown, When::DaysLate);
        let adjustment = Adjustment::new(&deadline, when, exception)
            .explained(deadline.explain(when, ""), exception);
        let publisher: Publisher<'_> = *self;
        let writer = publisher.writer(grade, &adjustment);
        if done.marked.starts_with(&writer.settings())
            || !done.can_be_rescored()
            || !done.has_work()
            || done.is_doubtful()
        {
            return Ok(false);
        }
        let path = done.row.path.clone();
        writer.print(&mut done, &path)?;
        journal.add(done).map(|()| true)
    }

    /// The file of the instructor's report `name` on the row of `grade`, relative to the folder of
    /// the class's reports. A report on work that does not count is written if it is not there.
    pub(crate) fn report(
        &self,
        grade: &'a Grade,
        name: &str,
        grades: &Grades,
    ) -> Result<Option<String>> {
        let folder = reports_of(&grade.row);
        let counted = grade.package().map(|counted| other_report(&counted.work.digest));
        if name == "report" || counted.as_deref() == Some(name) {
            return Ok(Some(format!("{folder}/report.txt")));
        }
        let writer = self.writer(grade, &grade.adjustment);
        let file = writer.other_file(&grade.row, name);
        if !self.folders.file(&grade.row, &file).is_file() {
            let accounts =
                self.class.books.ledger.accounts_of(&self.class.policy.students[grade.student]);
            let mut results = accounts.flat_map(|(name, account)| {
                account.results.keys().map(move |digest| (name, digest))
            });
            let other = results.find(|(_, digest)| other_report(digest) == name);
            let other = other.and_then(|(account, digest)| grades.result(account, digest));
            let from =
                other.and_then(|other| results::locate(self.folders.folder(), grades, other));
            let (Some(other), Some(from), Some(own)) = (other, from, grades.get(&grade.row)) else {
                return Ok(None);
            };
            writer.write_other(&own.row, &file, other, &from)?;
        }
        Ok(Some(format!("{folder}/{file}")))
    }
}

/// Empties the folder of the row `id`. The reports on its result go to their shelf.
pub(crate) fn shelve(id: &str, grades: &Grades, folders: &ReportFolders) -> Result<()> {
    let is_result = |done: &&Done| {
        let result = done.account.as_ref().and_then(|account| grades.result(account, &done.digest));
        result.is_some_and(|result| result.is_same_result(done))
    };
    if let Some(done) = grades.get(id).filter(is_result) {
        let shelf = results::shelf_of(folders.folder(), done);
        if !shelf.is_dir() {
            results::copy(&folders.of(id), &shelf)?;
        }
    }
    folders.clear(id)
}

/// The facts about the `counted` hand-in, with the names that the platform has for `member`.
fn handed_in(member: &Member, counted: Option<&Counted>, before: Option<&Done>) -> HandedIn {
    let mut facts = counted.map(|counted| counted.handed_in.clone()).unwrap_or_default();
    let today = &member.handed_in;
    let known = before
        .map(|done| &done.row.handed_in)
        .filter(|_| member.places.is_empty() && counted.is_some());
    let HandedIn { user, email, .. } = known.unwrap_or(today).clone();
    facts.notes.extend(
        today.notes.iter().filter(|note| !facts.notes.contains(note)).cloned().collect::<Vec<_>>(),
    );
    HandedIn {
        platform: today.platform.or(facts.platform),
        origin: today.origin.clone(),
        user,
        email,
        ..facts
    }
}
