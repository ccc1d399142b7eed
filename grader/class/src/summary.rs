//! Summary of a class so far, from its journal.

use std::collections::BTreeSet;

use reports::class::survey::Survey;
use reports::class::{self, Class, Row, Status, Topic};
use reports::{Report, html};

use super::Entry;
use super::Roster;
use super::folders::ReportFolders;
use super::journal::{Done, Journal};
use super::plan::ClassPlan;
use super::review::Review;
use super::state::{GradingState, is_grade};
use super::writer::JSON;
use crate::exit::Result;
use crate::session::about;
use classroom::names;

/// Why a row has an old grade.
const HANDED_IN_AGAIN: &str = "handed in again since, and not graded again yet";

/// Returns the summary of the class, in the order of the roster. A grade that was given stays until
/// another one takes its place.
pub fn of(plan: &ClassPlan, roster: &Roster, journal: &Journal, review: &Review<'_>) -> Class {
    let entries = &roster.entries;
    let mut waiting = 0;
    let mut submissions = Vec::new();
    for entry in entries {
        let state = GradingState::of(entry, journal, plan.accept_missing);
        waiting += u64::from(state.is_open());
        let hold = |row| review.hold(row, &entry.id, journal.get(&entry.id));
        submissions.extend(row(entry, &state).map(hold));
    }
    if plan.list.is_none() && !plan.accept_missing {
        let gone = gone(entries, journal, &submissions).into_iter();
        submissions.extend(gone.filter(|row| !roster.settled.contains(&row.id)).map(|row| {
            let id = row.id.clone();
            review.hold(row, &id, journal.get(&id))
        }));
    }
    Class { waiting, ..with_rows(plan, roster, submissions) }
}

/// The summary of the class with these rows.
pub(crate) fn with_rows(plan: &ClassPlan, roster: &Roster, submissions: Vec<Row>) -> Class {
    // An export needs these, and they need not be named in each call.
    let before = plan.summary.as_ref().map(|class| (class.list.clone(), class.assignment.clone()));
    let (list, assignment) = before.unwrap_or_default();
    let is_unmatched = |entry: &&Entry| entry.questions.iter().any(|it| it.topic == Topic::Student);
    Class {
        schema: class::SCHEMA.to_owned(),
        tool: about::tool(),
        seed: reports::Seed(plan.tests.seed),
        clock: plan.tests.world.clock,
        count: plan.tests.count,
        flaky: plan.marking.scheme.flaky,
        time_zone: plan.time_zone(),
        assignment: plan.assignment.clone().or(assignment),
        list: roster.list.clone().or(list),
        waiting: 0,
        unmatched: roster.entries.iter().filter(is_unmatched).count() as u64,
        submissions,
    }
}

/// The row of `entry`, if it was ever graded.
fn row(entry: &Entry, state: &GradingState<'_>) -> Option<Row> {
    let row = match state {
        GradingState::Graded(done) => done.row.clone(),
        GradingState::Missing(done) => {
            kept(done, entry.package.as_ref().err().map_or("", |why| &why.0))
        }
        GradingState::Outdated(done) => {
            let why = match done.digest.as_str() {
                "" => "to be graded again",
                _ => HANDED_IN_AGAIN,
            };
            Row { is_outdated: true, ..with_reason(done.row.clone(), why) }
        }
        GradingState::Waiting => return None,
    };
    // As the list and the download have it now.
    let mut row = Row { name: entry.name.clone(), columns: entry.columns.clone(), ..row };
    row.handed_in.origin.clone_from(&entry.handed_in.origin);
    Some(row)
}

/// The rows of those that were graded and are not among `entries` any more. Whoever handed in again
/// under another name has a newer one in `rows`.
fn gone(entries: &[Entry], journal: &Journal, rows: &[Row]) -> Vec<Row> {
    let listed: BTreeSet<&str> = entries.iter().map(|entry| entry.id.as_str()).collect();
    let newer = rows.iter().filter(|row| row.progress() != Status::NoSubmission);
    let newer: names::Ids<'_> = newer.map(|row| row.id.as_str()).collect();
    let next = entries.iter().filter(|entry| entry.package.is_ok());
    let next: names::Ids<'_> = next.map(|entry| entry.id.as_str()).collect();
    let is_gone = |done: &&Done| {
        let id = done.row.id.as_str();
        is_grade(done) && !listed.contains(id) && !newer.overlap(id)
    };
    let row = |done: &Done| {
        if next.overlap(&done.row.id) {
            Row { is_outdated: true, ..with_reason(done.row.clone(), HANDED_IN_AGAIN) }
        } else {
            kept(done, "its folder is gone")
        }
    };
    journal.all().filter(is_gone).map(row).collect()
}

/// The row of what is not there any more, because of `why`.
fn kept(done: &Done, why: &str) -> Row {
    with_reason(done.row.clone(), &format!("no submission now ({why}); this is the earlier grade"))
}

fn with_reason(row: Row, why: &str) -> Row {
    let reason = row.reason.as_ref().map_or_else(|| why.into(), |was| format!("{why}; {was}"));
    Row { reason: Some(reason), ..row }
}

/// The page of a class.
const PAGE: &str = "index.html";

/// Writes the class's summary, and as a page if `with_page`.
pub fn write(summary: &Class, folders: &ReportFolders, with_page: bool) -> Result<()> {
    folders.write_summary("summary.csv", &class::to_csv(summary))?;
    folders.write_summary(class::FILE, &summary.to_json())?;
    // A page that is there stays true, whoever calls.
    if !with_page && !folders.folder().join(PAGE).is_file() {
        return Ok(());
    }
    let report = |row: &Row| Report::read(&folders.file(&row.id, JSON)).ok();
    let survey = Survey::of(summary, report);
    folders.write_summary(PAGE, &html::class::render_in(folders.folder(), summary, &survey))
}
