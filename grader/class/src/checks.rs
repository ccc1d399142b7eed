//! Refuses a call that would change many grades by a slip of the instructor: the wrong folder, a
//! forgotten table, or rules for late work without any times.

use std::collections::BTreeSet;
use std::path::Path;

use grader_intake::member::Member;
use grader_intake::names;
use grader_intake::roster::{ABSENT, Roster};
use grader_ledger::decide::Decision;
use grader_ledger::grade::Grade;
use grader_ledger::hand_in::HandIn;
use grader_ledger::ledger::Ledger;
use grader_ledger::policy::Policy;
use handin::time;
use protocol::cut;

use crate::build::manifest::Manifest;
use crate::exit::{Result, Stop};
use crate::journal::Grades;
use crate::plan::ClassPlan;
use crate::terminal;

/// Of those that must be there, one in this many is; where fewer are, it is the wrong folder.
const ONE_IN: usize = 4;

/// Whether `member` has something that could be a submission, be it as it should be or not.
fn is_there(member: &Member, ledger: &Ledger) -> bool {
    ledger.present(&member.accounts).map(HandIn::work).any(|work| {
        let path = Path::new(&work.path);
        work.is_package() || path.is_file() || path.join(Manifest::FILE).symlink_metadata().is_ok()
    })
}

/// Refuses a download without any submission, and a list that is hardly about the same students.
pub(crate) fn roster(roster: &Roster, ledger: &Ledger, plan: &ClassPlan) -> Result<()> {
    let members = &roster.members;
    let found = members.iter().filter(|member| is_there(member, ledger)).count();
    if let Some(list) = plan.list.as_ref().filter(|list| list.has_paths()) {
        let what = format!("of the submissions that {} names", list.file.display());
        return refuse_few(found, members.len(), &plan.download, &what);
    }
    let shown = plan.download.display();
    if found == 0 {
        let mut first = ledger.present(&members[0].accounts);
        let why = first.find_map(|hand_in| hand_in.work().why_missing()).unwrap_or(ABSENT);
        return Err(Stop::usage(format!(
            "nobody in {shown} has a submission ({why}); name the platform's download as it came, \
             or add --accept-missing to give everybody 0 points"
        )));
    }
    let uploads = roster.download.uploads.len();
    match &plan.list {
        Some(list) if uploads.saturating_sub(roster.unlisted.len()) * ONE_IN < uploads => {
            let remedy = roster.download.advice_on_names().unwrap_or_else(|| {
                "name a list with their ids, logins or addresses, or a column `path`".to_owned()
            });
            Err(Stop::usage(format!(
                "hardly any of those who handed in to {shown} are in {}; {remedy}, or add \
                 --accept-missing",
                list.file.display()
            )))
        }
        _ => Ok(()),
    }
}

/// Refuses a download that has hardly any of the submissions in the `grades` of the folder `out`.
pub(crate) fn graded(
    members: &[Member],
    ledger: &Ledger,
    grades: &Grades,
    out: &Path,
    plan: &ClassPlan,
) -> Result<()> {
    let there = members.iter().filter(|member| is_there(member, ledger));
    let ids: names::Ids<'_> = there.clone().map(|member| &*member.id).collect();
    // An answer may have given an upload another id since, and so may another column of the list.
    let others: BTreeSet<&String> =
        there.flat_map(|member| member.columns.values().chain(&member.accounts)).collect();
    let graded = grades.all().filter(|done| done.has_work());
    let found =
        graded.clone().filter(|done| ids.overlap(&done.row.id) || others.contains(&done.row.id));
    let what = format!("of the submissions graded into {}", out.display());
    refuse_few(found.count(), graded.count(), &plan.download, &what)
}

fn refuse_few(found: usize, of: usize, folder: &Path, what: &str) -> Result<()> {
    if of == 0 || (found > 0 && found * ONE_IN >= of) {
        return Ok(());
    }
    let few = if found == 0 { "none".to_owned() } else { format!("only {found} of {of}") };
    Err(Stop::usage(format!(
        "{few} {what} is in {}; name the folder that holds them, or add --accept-missing if the \
         others handed in nothing",
        folder.display()
    )))
}

/// Refuses rules for late work where nothing says when any was handed in, and the loss of a penalty
/// that nobody asked for. Warns of exceptions that look like slips.
pub(crate) fn times(
    decision: &Decision,
    policy: &Policy,
    grades: &Grades,
    plan: &ClassPlan,
) -> Result<()> {
    let is_lost = |grade: &&Grade| {
        let was_penalized = grades
            .get(&grade.row)
            .is_some_and(|done| done.row.days_late > Some(0) && done.row.earned.is_some());
        let student = &policy.students[grade.student];
        let is_meant = grade.adjustment.by_hand.is_some()
            || (policy.late.is_some() && student.has_exception_line);
        was_penalized && grade.has_package() && grade.adjustment.days_late.is_none() && !is_meant
    };
    let lost: Vec<&str> = decision.grades.iter().filter(is_lost).map(|grade| &*grade.row).collect();
    if !lost.is_empty() {
        let remedy = match policy.late {
            Some(_) => "nothing says when they handed in; give the column `submitted` again",
            None => {
                "there is no [late] in grader.toml; put it back, with `penalty = 0` if late \
                 work is free"
            }
        };
        return Err(Stop::usage(format!(
            "penalties would be lifted for {}: {remedy}",
            cut(&lost.join(", "))
        )));
    }
    let students = || policy.students.iter();
    let is_known = decision.grades.iter().any(|grade| grade.adjustment.days_late.is_some())
        || students().any(|student| {
            student.listing.submitted.is_some() || student.exception.submitted.is_some()
        });
    if policy.late.is_some() && !is_known && decision.grades.iter().any(Grade::has_package) {
        return Err(Stop::usage(
            "[late] in grader.toml needs to know when work was handed in: add the column \
             `submitted` to the list or to the exceptions, or name Moodle's worksheet with --list",
        ));
    }
    if policy.late.is_none() && students().any(|student| student.exception.submitted.is_some()) {
        terminal::warn("the exceptions' column `submitted` is not used: grader.toml has no [late]");
    }
    for student in students() {
        let exception = &student.exception;
        if let Some((due, _)) =
            exception.due.as_ref().zip(plan.late.as_ref()).filter(|(due, late)| **due < late.due)
        {
            terminal::warn(&format!(
                "an exception makes {} due before the class, on {}",
                student.id,
                time::shown(due)
            ));
        }
        let points = exception.points.unwrap_or(0.0) + exception.bonus.unwrap_or(0.0);
        if points > policy.full_score {
            terminal::warn(&format!(
                "an exception gives {} {points} points, more than the {} that there are",
                student.id, policy.full_score
            ));
        }
    }
    Ok(())
}
