//! Reads Canvas's report on late assignments. The report has the time of each student's last late
//! upload, for all assignments of the course.
//!
//! Canvas does not document the file. The columns are therefore found by their headings, and a due
//! date may lack its time of day.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context, bail, ensure};
use class_late_work::lateness::days_after;
use class_late_work::time::{Calendar, Meaning};
use class_ledger::policy::{LateMark, Listing, SubmissionStatus};
use jiff::{SignedDuration, ToSpan, ZonedDateTime};
use protocol::harmless;
use reports::remarks;

use crate::groups::has_group_upload;
use crate::lookup::key;
use crate::member::Member;
use crate::table::Table;
use crate::table::column::{self, Column};
use crate::{Error, Result, platforms};

/// If the assignment's title is unknown, its due date in the report must be this close to the
/// deadline of the class. A due date without a time of day may be off by more than a day.
const MAX_DUE_DIFFERENCE: SignedDuration = SignedDuration::from_hours(48);

/// An assignment that is due this far from the deadline of the class may be a different lab.
const OTHER_LAB_DIFFERENCE: SignedDuration = SignedDuration::from_hours(7 * 24);

/// The late uploads for one assignment.
#[derive(Debug, Default)]
pub struct LateReport {
    /// The title of the assignment. `None` if the report has no line for this lab.
    pub assignment: Option<String>,
    /// The times of each late student, keyed by the normalized Canvas user ID.
    students: BTreeMap<String, LateUpload>,
}

#[derive(Debug)]
struct LateUpload {
    id: String,
    assignment: String,
    submitted: ZonedDateTime,
    /// The student's due date on Canvas.
    due: Option<ZonedDateTime>,
    has_time_of_day: bool,
    /// The time from the due date on Canvas until the upload, if the report shows it.
    late_by: Option<SignedDuration>,
}

impl LateUpload {
    fn add_to(&self, listing: &mut Listing) {
        listing.due = listing.due.take().or_else(|| self.due.clone());
        if listing.submitted.is_none() {
            listing.submitted = Some(self.submitted.clone());
            listing.status = Some(SubmissionStatus {
                platform: "Canvas",
                is_submitted: true,
                is_late: true,
                late_by: self.late_by.map(|exact| (exact, exact)),
                ..SubmissionStatus::default()
            });
        }
    }
}

/// The facts that identify the lab among the assignments in the report.
#[derive(Clone, Copy, Debug)]
pub struct Lab<'a> {
    /// The deadline of the class.
    pub due: &'a ZonedDateTime,
    /// The title or the ID of the assignment, if known.
    pub assignment: Option<&'a str>,
    /// The headings of the gradebook, which connect the ID of an assignment with its title.
    pub headings: &'a [String],
}

impl LateReport {
    /// Reads the lines for `lab` from the report in `file`.
    pub fn read(file: &Path, calendar: &Calendar, lab: Lab<'_>) -> Result<Self> {
        let uploads = Table::read(file).and_then(|table| parse(&table, calendar));
        let result = uploads.and_then(|uploads| Self::select(uploads, lab));
        let context = || format!("cannot use the report on late assignments `{}`", file.display());
        result.with_context(context).map_err(Error::input)
    }

    fn select(mut uploads: Vec<LateUpload>, lab: Lab<'_>) -> anyhow::Result<Self> {
        let title = lab.assignment.map(|name| platforms::canvas_title(lab.headings, name));
        let offset = |upload: &LateUpload| Some(upload.due.as_ref()?.duration_since(lab.due));
        let is_near =
            |upload: &LateUpload| offset(upload).is_some_and(|gap| gap.abs() < MAX_DUE_DIFFERENCE);
        let is_for_lab = |upload: &&LateUpload| match title {
            Some(title) => upload.assignment.eq_ignore_ascii_case(title),
            None => is_near(upload),
        };
        // A later due date may be an extension, unless another assignment has the right due date.
        let nearest =
            uploads.iter().filter(is_for_lab).filter_map(offset).min_by_key(|gap| gap.abs());
        if let Some((title, gap)) = title.zip(nearest) {
            ensure!(
                gap.abs() < OTHER_LAB_DIFFERENCE
                    || (gap.is_positive() && !uploads.iter().any(is_near)),
                "the due date of `{title}` is {} days away from the deadline in grader.toml. \
                 Correct `--assignment`, or `due` under [late]",
                gap.abs().as_hours() / 24
            );
        }
        let titles = uploads.iter().filter(is_for_lab).map(|upload| upload.assignment.clone());
        let mut titles: BTreeSet<String> = titles.collect();
        ensure!(
            titles.len() < 2,
            "several assignments are due near this lab's deadline: `{}`. Pass the lab's title \
             with `--assignment`",
            Vec::from_iter(titles).join("`, `")
        );
        let assignment = titles.pop_first();
        uploads.retain(|upload| Some(&upload.assignment) == assignment.as_ref());
        keep_only_extensions(&mut uploads, lab.due);
        // A student who is in two sections may have two lines.
        uploads.sort_by_key(|upload| upload.submitted.timestamp());
        let students = uploads.into_iter().map(|upload| (key(&upload.id), upload)).collect();
        Ok(Self { assignment, students })
    }

    /// Returns the number of students with a late upload.
    pub fn late_count(&self) -> usize {
        self.students.len()
    }

    /// Adds the report's times to the `listings` of `members`. Times that the student list already
    /// specifies are kept.
    pub fn complete(&self, members: &[Member], listings: &mut [Listing]) {
        let late_upload = |index: &usize| self.students.get(&canvas_id(&members[*index]));
        let mut groups = BTreeMap::<&String, Vec<usize>>::new();
        for (index, (member, listing)) in members.iter().zip(&mut *listings).enumerate() {
            if let Some(upload) = late_upload(&index) {
                upload.add_to(listing);
            }
            if let Some(account) = member.accounts.first().filter(|_| has_group_upload(member)) {
                listing.late_mark = LateMark::ForGroup;
                groups.entry(account).or_default().push(index);
            }
        }
        // In a group assignment, Canvas gives every member a submission. If the report confirms
        // that, a member of a late group who is missing from the report has an extension.
        if groups.values().all(|group| group.iter().filter_map(late_upload).count() < 2) {
            return;
        }
        for group in groups.values() {
            let Some(upload) = group.iter().find_map(late_upload) else { continue };
            for &index in group.iter().filter(|index| late_upload(index).is_none()) {
                listings[index].due.get_or_insert_with(|| upload.submitted.clone());
                if members[index].is_author {
                    for &partner in group {
                        listings[partner].late_mark = LateMark::Missing;
                    }
                }
            }
        }
    }

    /// Lists the students who have a later due date on Canvas than the rest of the class.
    pub fn students_with_extension(&self) -> Option<String> {
        list_ids(self.students.values().filter(|upload| upload.due.is_some()))
    }
}

fn list_ids<'a>(uploads: impl Iterator<Item = &'a LateUpload>) -> Option<String> {
    remarks::listed(&uploads.map(|upload| &*upload.id).collect::<Vec<_>>())
}

/// Returns the normalized Canvas user ID of `member`.
fn canvas_id(member: &Member) -> String {
    let listed = member
        .columns
        .iter()
        .find(|(heading, _)| Column::from_heading(heading) == Some(Column::Id));
    key(listed.map_or(&member.id, |(_, cell)| cell))
}

fn parse(table: &Table, calendar: &Calendar) -> anyhow::Result<Vec<LateUpload>> {
    let index_of = |heading: &str| match table.named(heading) {
        Some(index) => Ok(index),
        None => bail!(
            "the file has no column `{heading}`. In Canvas, open Course Analytics, and run the \
             report Late Assignments"
        ),
    };
    let (submitted, due) = (index_of("Submitted Date")?, index_of("Due Date")?);
    let (id, assignment) = (index_of("Student ID")?, index_of("Assignment Name")?);
    let times = |index: usize, meaning| {
        let place = |line: u64| format!("line {line}, `{}`", table.headings[index]);
        let cells = table.rows.iter().map(|row| (place(row.line), &*row.cells[index]));
        column::times(&cells.collect::<Vec<_>>(), calendar, meaning)
    };
    let all_times =
        times(submitted, Meaning::Submitted)?.into_iter().zip(times(due, Meaning::Due)?);
    let mut uploads = Vec::new();
    for (row, (submitted_at, due_at)) in table.rows.iter().zip(all_times) {
        // A line has no time if an instructor has marked an empty submission as late.
        let Some(submitted_at) = submitted_at else { continue };
        uploads.push(LateUpload {
            id: harmless::line(&row.cells[id]),
            assignment: harmless::line(&row.cells[assignment]),
            submitted: submitted_at.with_time_zone(calendar.zone.clone()),
            due: due_at.map(|due| due.with_time_zone(calendar.zone.clone())),
            has_time_of_day: has_time_of_day(&row.cells[due]),
            late_by: None,
        });
    }
    Ok(uploads)
}

/// A spreadsheet program may save a time as a number of days with a fraction.
fn has_time_of_day(cell: &str) -> bool {
    cell.contains(':') || cell.replace(',', ".").parse().is_ok_and(|days: f64| days.fract() > 0.0)
}

/// Computes how late each of `uploads` is on Canvas. Then removes each due date that is not later
/// than `class_due`.
fn keep_only_extensions(uploads: &mut [LateUpload], class_due: &ZonedDateTime) {
    let days_later = |due: &ZonedDateTime| (due.date() - class_due.date()).get_days();
    // A date without a time of day may be in another time zone, and thus be one day off. That must
    // be the case if the earliest date is the next day, but an upload was already late before then.
    let earliest = uploads.iter().filter_map(|upload| upload.due.as_ref()).map(days_later).min();
    let is_early = |upload: &LateUpload| days_after(upload.submitted.timestamp(), class_due) <= 1;
    let shift = i32::from(earliest == Some(1) && uploads.iter().any(is_early));
    for upload in uploads {
        let mut due = upload.due.take();
        if !upload.has_time_of_day {
            let days = due.map(|due| days_later(&due) - shift).filter(|days| *days != 0);
            due = days.and_then(|days| class_due.checked_add(days.days()).ok());
        }
        let late_by = due.as_ref().map(|due| upload.submitted.duration_since(due));
        upload.late_by = late_by.filter(SignedDuration::is_positive);
        upload.due = due.filter(|due| days_after(due.timestamp(), class_due) > 0);
    }
}
