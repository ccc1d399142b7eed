//! Builds and writes the summary of a class from its computed grades and its journal.

use std::collections::BTreeSet;

use class_import_export::names;
use class_import_export::roster::Roster;
use class_ledger::grade::Grade;
use reports::class::survey::Survey;
use reports::class::{self, Class, Row, Topic};
use reports::terminal::Options;
use reports::{Report, html};

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::journal::{JournalEntry, RecordedGrades};
use crate::plan::ClassPlan;
use crate::publish::{Publisher, is_entry_for_grade};
use crate::questions;
use crate::results::JSON_REPORT;
use crate::row_lookup::{self, NamedRow};
use crate::session::metadata;
use crate::terminal::Screen;

/// The reason that is displayed for an outdated grade if the student has submitted again.
const HANDED_IN_AGAIN: &str =
    "this grade is outdated, because the student's newer submission is not graded yet";

/// Builds the summary of the class, with the rows in roster order. An earlier grade stays in the
/// summary until a new grade replaces it.
pub(crate) fn build(publisher: &Publisher<'_>, grades: &RecordedGrades) -> Result<Class> {
    let class = publisher.class;
    let mut waiting = 0;
    let mut rows = Vec::new();
    let mut without_row = BTreeSet::new();
    for grade in &class.decision.grades {
        let entry = grades.get(&grade.row).filter(|entry| !entry.is_unverified_zero());
        let is_current = entry.is_some_and(|entry| is_entry_for_grade(entry, grade));
        waiting += u64::from(!is_current);
        let Some(entry) = entry else {
            without_row.insert(class.roster.members[grade.student].id.as_str());
            continue;
        };
        let counted = grade.package();
        let row = match counted.and_then(|counted| counted.why_gone.as_ref()) {
            Some(reason) if is_current => with_reason(
                &entry.row,
                &format!(
                    "the student has no submission now ({reason}), so the earlier grade is shown"
                ),
            ),
            _ if is_current => entry.row.clone(),
            _ if entry.has_work()
                && counted.is_some_and(|counted| {
                    [&counted.work.digest, ""].contains(&&*entry.digest)
                }) =>
            {
                outdated(entry, "this grade is outdated, and the submission must be graded again")
            }
            _ => outdated(entry, HANDED_IN_AGAIN),
        };
        rows.push(with_explanation(row, grade, publisher, grades)?);
    }
    // A student has one row per submitted package, so the row IDs change between `ann` and, for
    // example, `ann/raft` when the number of packages changes. If there is no student list, keep
    // showing the rows with the old IDs until the student has a row with a new ID.
    let shown_ids: names::Ids<'_> =
        rows.iter().map(|row| row.id.split('/').next().unwrap_or_default()).collect();
    let without_row: names::Ids<'_> =
        without_row.into_iter().filter(|id| !shown_ids.cover(id)).collect();
    let earlier_entries = grades.rows().filter(|entry| {
        entry.has_work() && !entry.is_unverified_zero() && without_row.cover(&entry.row.id)
    });
    let earlier_entries = earlier_entries.filter(|_| class.plan.list.is_none());
    rows.extend(earlier_entries.map(|entry| outdated(entry, HANDED_IN_AGAIN)));
    Ok(Class { waiting, ..with_rows(&class.plan, &class.roster, rows) })
}

/// Returns the row of `entry`, marked as outdated because of `reason`.
fn outdated(entry: &JournalEntry, reason: &str) -> Row {
    Row { is_outdated: true, ..with_reason(&entry.row, reason) }
}

/// Adds two things from `grade` to `row`: the unanswered questions for the instructor, and the list
/// of versions that the student submitted. Each tested version gets the path of its test report. A
/// possible answer to a question also gets that path if the answer selects a tested version.
fn with_explanation<'a>(
    mut row: Row,
    grade: &'a Grade,
    publisher: &Publisher<'a>,
    grades: &RecordedGrades,
) -> Result<Row> {
    let class = publisher.class;
    let member = &class.roster.members[grade.student];
    // Use the student's details from the current list and download.
    row.name.clone_from(&member.name);
    row.columns.clone_from(&member.columns);
    row.handed_in.origin.clone_from(&member.handed_in.origin);
    row.hand_ins = class.decision.explain(&class.state.ledger, &class.policy, grade);
    let mut open_questions = grade.questions.clone();
    let answer_reports = open_questions
        .iter_mut()
        .flat_map(|question| &mut question.answers)
        .map(|answer| &mut answer.report);
    for report in answer_reports.chain(row.hand_ins.iter_mut().map(|hand_in| &mut hand_in.report)) {
        *report = report
            .take()
            .map(|name| publisher.report_path(grade, &name, grades))
            .transpose()?
            .flatten();
    }
    Ok(questions::attach_to_row(row, open_questions))
}

/// Prints the submitted versions for each row of `class` that matches `names`. Also prints why each
/// version is or is not graded.
pub fn print_explanations(class: &Class, names: &[String]) -> Result<()> {
    let rows = class.submissions.iter();
    let rows: Vec<_> = rows
        .map(|row| NamedRow { id: &row.id, name: row.name.as_deref(), columns: &row.columns })
        .collect();
    let ids = row_lookup::find_row_ids("--explain", names, &rows)?;
    let options = Options { width: Screen::Stdout.width(), color: true };
    let rows = class.submissions.iter().filter(|row| ids.contains(&row.id));
    let texts: Vec<String> = rows.map(|row| class::explanation_to_text(row, options)).collect();
    Screen::Stdout.print(&texts.join("\n"))
}

/// Creates a class summary that contains the rows `submissions`.
pub(crate) fn with_rows(plan: &ClassPlan, roster: &Roster, submissions: Vec<Row>) -> Class {
    // Keep the student list and the assignment from the previous summary. Exports need both, and
    // the instructor does not have to pass them every time.
    let previous =
        plan.summary.as_ref().map(|class| (class.list.clone(), class.assignment.clone()));
    let (list, assignment) = previous.unwrap_or_default();
    let is_unmatched = |member: &&class_import_export::member::Member| {
        member.questions.iter().any(|question| question.topic == Topic::Student)
    };
    Class {
        schema: class::SCHEMA.to_owned(),
        tool: metadata::tool_info(),
        seed: reports::Seed(plan.tests.seed),
        clock: plan.tests.environment.clock,
        count: plan.tests.count,
        flaky: plan.scoring.scheme.flaky,
        time_zone: plan.time_zone(),
        maximum: plan.maximum,
        assignment: plan.assignment.clone().or(assignment),
        list: roster.list.clone().or(list),
        waiting: 0,
        unmatched: roster.members.iter().filter(is_unmatched).count() as u64,
        submissions,
    }
}

fn with_reason(row: &Row, reason: &str) -> Row {
    let combined = row
        .reason
        .as_ref()
        .map_or_else(|| reason.into(), |old_reason| format!("{reason}; {old_reason}"));
    Row { reason: Some(combined), ..row.clone() }
}

/// File name of the HTML overview of a class.
const INDEX_PAGE: &str = "index.html";

/// Writes the class summary as CSV and JSON. Also writes the HTML overview if `with_html` is true
/// or the overview already exists.
pub(crate) fn write(summary: &Class, folders: &ReportFolders, with_html: bool) -> Result<()> {
    folders.write_summary("summary.csv", &class::to_csv(summary))?;
    folders.write_summary(class::FILE, &summary.to_json())?;
    // Update an existing HTML overview even without `--html`, so that it does not become outdated.
    if !with_html && !folders.folder().join(INDEX_PAGE).is_file() {
        return Ok(());
    }
    let report = |row: &Row| Report::read(&folders.file(&row.id, JSON_REPORT)).ok();
    let survey = Survey::from_class(summary, report);
    folders.write_summary(INDEX_PAGE, &html::class::render_in(folders.folder(), summary, &survey))
}
