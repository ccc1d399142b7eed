//! The summary of a class so far, from its decision and its journal.

use std::collections::BTreeSet;

use grader_intake::names;
use grader_intake::roster::Roster;
use grader_ledger::grade::Grade;
use reports::class::survey::Survey;
use reports::class::{self, Class, Row, Topic};
use reports::terminal::Options;
use reports::{Report, html};

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::journal::Grades;
use crate::naming::{self, NamedRow};
use crate::plan::ClassPlan;
use crate::publish::{Publisher, shows};
use crate::questions;
use crate::results::JSON;
use crate::session::about;
use crate::terminal::Screen;

/// Why a row has an old grade.
const HANDED_IN_AGAIN: &str = "handed in again since, and not graded again yet";

/// The summary of the class, in the order of the roster. A grade that was given stays until another
/// one takes its place.
pub(crate) fn new(publisher: &Publisher<'_>, grades: &Grades) -> Result<Class> {
    let class = publisher.class;
    let mut waiting = 0;
    let mut rows = Vec::new();
    let mut without_row = BTreeSet::new();
    for grade in &class.decision.grades {
        let done = grades.get(&grade.row).filter(|done| !done.is_doubtful());
        let is_current = done.is_some_and(|done| shows(done, grade));
        waiting += u64::from(!is_current);
        let Some(done) = done else {
            without_row.insert(class.roster.members[grade.student].id.as_str());
            continue;
        };
        let counted = grade.package();
        let row = match counted.and_then(|counted| counted.why_gone.as_ref()) {
            Some(why) if is_current => with_reason(
                &done.row,
                &format!("no submission now ({why}); this is the earlier grade"),
            ),
            _ if is_current => done.row.clone(),
            _ if done.has_work()
                && counted
                    .is_some_and(|counted| [&counted.work.digest, ""].contains(&&*done.digest)) =>
            {
                Row { is_outdated: true, ..with_reason(&done.row, "to be graded again") }
            }
            _ => Row { is_outdated: true, ..with_reason(&done.row, HANDED_IN_AGAIN) },
        };
        rows.push(explained(row, grade, publisher, grades)?);
    }
    // Whoever has several packages now, or only one, keeps the earlier row until it is replaced.
    let shown: names::Ids<'_> =
        rows.iter().map(|row| row.id.split('/').next().unwrap_or_default()).collect();
    let without_row: names::Ids<'_> =
        without_row.into_iter().filter(|id| !shown.cover(id)).collect();
    let earlier = grades
        .all()
        .filter(|done| done.has_work() && !done.is_doubtful() && without_row.cover(&done.row.id));
    let earlier = earlier.filter(|_| class.plan.list.is_none());
    let earlier: Vec<Row> = earlier
        .map(|done| Row { is_outdated: true, ..with_reason(&done.row, HANDED_IN_AGAIN) })
        .collect();
    rows.extend(earlier);
    Ok(Class { waiting, ..with_rows(&class.plan, &class.roster, rows) })
}

/// `row` with the questions and the hand-ins of `grade`, and a report for each that has a result.
fn explained<'a>(
    mut row: Row,
    grade: &'a Grade,
    publisher: &Publisher<'a>,
    grades: &Grades,
) -> Result<Row> {
    let class = publisher.class;
    let member = &class.roster.members[grade.student];
    // As the list and the download have it now.
    row.name.clone_from(&member.name);
    row.columns.clone_from(&member.columns);
    row.handed_in.origin.clone_from(&member.handed_in.origin);
    row.hand_ins = class.decision.explain(&class.books.ledger, &class.policy, grade);
    let mut asked = grade.questions.clone();
    let of_answers = asked
        .iter_mut()
        .flat_map(|question| &mut question.answers)
        .map(|answer| &mut answer.report);
    for report in of_answers.chain(row.hand_ins.iter_mut().map(|hand_in| &mut hand_in.report)) {
        *report =
            report.take().map(|name| publisher.report(grade, &name, grades)).transpose()?.flatten();
    }
    Ok(questions::held(row, asked))
}

/// Prints the explanation of each row of `class` that `names` name.
pub fn print_explanations(class: &Class, names: &[String]) -> Result<()> {
    let rows = class.submissions.iter();
    let rows: Vec<_> = rows
        .map(|row| NamedRow { id: &row.id, name: row.name.as_deref(), columns: &row.columns })
        .collect();
    let ids = naming::named("--explain", names, &rows)?;
    let options = Options { width: Screen::Stdout.width(), color: true };
    let rows = class.submissions.iter().filter(|row| ids.contains(&row.id));
    let texts: Vec<String> = rows.map(|row| class::explanation_to_text(row, options)).collect();
    Screen::Stdout.print(&texts.join("\n"))
}

/// The summary of the class with these rows.
pub(crate) fn with_rows(plan: &ClassPlan, roster: &Roster, submissions: Vec<Row>) -> Class {
    // An export needs these, and they need not be named in each call.
    let before = plan.summary.as_ref().map(|class| (class.list.clone(), class.assignment.clone()));
    let (list, assignment) = before.unwrap_or_default();
    let is_unmatched = |member: &&grader_intake::member::Member| {
        member.questions.iter().any(|asked| asked.topic == Topic::Student)
    };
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
        unmatched: roster.members.iter().filter(is_unmatched).count() as u64,
        submissions,
    }
}

fn with_reason(row: &Row, why: &str) -> Row {
    let reason = row.reason.as_ref().map_or_else(|| why.into(), |was| format!("{why}; {was}"));
    Row { reason: Some(reason), ..row.clone() }
}

/// The page of a class.
const PAGE: &str = "index.html";

/// Writes the class's summary, and as a page if `with_page`.
pub(crate) fn write(summary: &Class, folders: &ReportFolders, with_page: bool) -> Result<()> {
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
