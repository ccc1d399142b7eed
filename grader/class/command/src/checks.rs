//! Rejects an invocation in which a likely mistake of the instructor would change many grades.
//! Examples are a wrong folder, a forgotten table, and late penalties without any submission times.

use std::collections::BTreeSet;
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use class_import_export::member::Member;
use class_import_export::names;
use class_import_export::roster::{NO_UPLOAD_MESSAGE, Roster};
use class_ledger::decide::Decision;
use class_ledger::download;
use class_ledger::grade::Grade;
use class_ledger::hand_in::HandIn;
use class_ledger::ledger::Ledger;
use class_ledger::policy::Policy;
use jiff::Timestamp;
use protocol::cut;

use crate::build::manifest::Manifest;
use crate::exit::{Result, Stop};
use crate::journal::RecordedGrades;
use crate::plan::ClassPlan;
use crate::publish::is_entry_for_grade;

/// The download must contain at least one of every `MAX_EXPECTED_PER_FOUND` expected submissions.
/// If it contains fewer, the instructor probably passed the wrong folder.
const MAX_EXPECTED_PER_FOUND: usize = 4;

/// The highest number in a name such as `list (1).csv` that is checked.
const MAX_BROWSER_COPIES: usize = 30;

/// Returns whether the current download contains something from `member` that looks like a
/// submission, even if it is invalid.
fn has_upload(member: &Member, ledger: &Ledger) -> bool {
    ledger.present(&member.accounts).map(HandIn::work).any(|work| {
        let path = Path::new(&work.path);
        work.is_package() || path.is_file() || path.join(Manifest::FILE).symlink_metadata().is_ok()
    })
}

/// Fails if the folder that was downloaded from the course platform contains no submission, or if
/// the student list matches too few of the uploads in that folder.
pub(crate) fn check_roster(roster: &Roster, ledger: &Ledger, plan: &ClassPlan) -> Result<()> {
    let members = &roster.members;
    let found_count = members.iter().filter(|member| has_upload(member, ledger)).count();
    if let Some(list) = plan.list.as_ref().filter(|list| list.has_paths()) {
        let description = format!("submissions that are listed in `{}`", list.file.display());
        return reject_too_few(found_count, members.len(), &plan.download, &description);
    }
    let folder = plan.download.display();
    if found_count == 0 {
        let mut hand_ins = ledger.present(&members[0].accounts);
        let reason =
            hand_ins.find_map(|hand_in| hand_in.work().why_missing()).unwrap_or(NO_UPLOAD_MESSAGE);
        return Err(Stop::usage(format!(
            "no student has a submission in `{folder}` ({reason}). Pass the download from your \
             course platform, unchanged. To give every student 0 points instead, add \
             `--accept-missing`"
        )));
    }
    let uploads = roster.download.uploads.len();
    match &plan.list {
        Some(list)
            if uploads.saturating_sub(roster.unlisted.len()) * MAX_EXPECTED_PER_FOUND < uploads =>
        {
            let remedy = roster.download.advice_on_names().unwrap_or_else(|| {
                "use a student list that contains the students' IDs, logins or email addresses, or \
                 add a column `path` to the list"
                    .to_owned()
            });
            let list_file = list.file.display();
            let problem = format!(
                "very few of the uploads in `{folder}` match a student in the list `{list_file}`"
            );
            Err(Stop::usage(problem)
                .with_remedy("check that both files are from the same course and assignment")
                .with_remedy(&remedy)
                .with_remedy("to grade the class anyway, add `--accept-missing`"))
        }
        _ => Ok(()),
    }
}

/// Fails if too many of the already graded submissions are missing from the current download.
/// `grades` contains the grades that are recorded in the grades folder `out`.
pub(crate) fn check_graded_are_present(
    members: &[Member],
    ledger: &Ledger,
    grades: &RecordedGrades,
    out: &Path,
    plan: &ClassPlan,
) -> Result<()> {
    let with_upload = members.iter().filter(|member| has_upload(member, ledger));
    let ids: names::Ids<'_> = with_upload.clone().map(|member| &*member.id).collect();
    // A graded submission also counts as present if its ID equals an account name or any value in a
    // student's line of the student list. The ID may have changed since the grading. For example,
    // the instructor may have assigned the upload to another student, or the IDs may now come from
    // another column of the list.
    let other_ids: BTreeSet<&String> =
        with_upload.flat_map(|member| member.columns.values().chain(&member.accounts)).collect();
    let is_present = |id: &String| ids.overlap(id) || other_ids.contains(id);
    // Work from an ignored download may be missing, because that download was the wrong one.
    let graded = grades.rows().filter(|entry| {
        let is_ignored = ledger.ignores_downloads_of_work(entry.account.iter(), &entry.digest);
        entry.has_work() && (!is_ignored || is_present(&entry.row.id))
    });
    let found = graded.clone().filter(|entry| is_present(&entry.row.id));
    let description = format!("submissions that were already graded into `{}`", out.display());
    reject_too_few(found.count(), graded.count(), &plan.download, &description).map_err(|stop| {
        let stop = stop.with_remedy("each lab needs its own grades folder (`--out`)");
        match ledger.used_downloads().last() {
            Some((index, _)) => stop.with_remedy(&format!(
                "if the download that was graded before is the wrong one, add `--ignore {}`",
                download::label(index)
            )),
            None => stop,
        }
    })
}

fn reject_too_few(found: usize, expected: usize, folder: &Path, description: &str) -> Result<()> {
    if expected == 0 || (found > 0 && found * MAX_EXPECTED_PER_FOUND >= expected) {
        return Ok(());
    }
    let amount = if found == 0 {
        "none of the".to_owned()
    } else {
        format!("only {found} of the {expected}")
    };
    Err(Stop::usage(format!(
        "the download `{}` contains {amount} {description}. Pass the folder that contains these \
         submissions. If the missing students really submitted nothing, add `--accept-missing`",
        folder.display()
    )))
}

/// Fails if late penalties are configured but no submission time is known. Also fails if a penalty
/// from an earlier grading would disappear without the instructor's request.
pub(crate) fn check_late_rules(
    decision: &Decision,
    policy: &Policy,
    ledger: &Ledger,
    grades: &RecordedGrades,
) -> Result<()> {
    check_penalties_are_kept(decision, policy, ledger, grades)?;
    check_any_time_is_known(decision, policy)
}

/// Fails if a late penalty in the earlier `grades` would disappear without the instructor's
/// request.
fn check_penalties_are_kept(
    decision: &Decision,
    policy: &Policy,
    ledger: &Ledger,
    grades: &RecordedGrades,
) -> Result<()> {
    let loses_penalty = |grade: &&Grade| {
        let was_penalized = grades
            .get(&grade.row)
            .is_some_and(|entry| entry.row.days_late > Some(0) && entry.row.earned.is_some());
        let student = &policy.students[grade.student];
        let is_intended = grade.adjustment.by_hand.is_some()
            || (policy.late.is_some() && student.has_exception_line);
        let has_other_work = grades.get(&grade.row).is_some_and(|entry| {
            !ledger.rulings.is_empty() && policy.late.is_some() && !is_entry_for_grade(entry, grade)
        });
        was_penalized
            && !has_other_work
            && grade.has_package()
            && grade.adjustment.days_late.is_none()
            && !is_intended
    };
    let lifted_rows: Vec<&str> =
        decision.grades.iter().filter(loses_penalty).map(|grade| &*grade.row).collect();
    if !lifted_rows.is_empty() {
        let remedy = match policy.late {
            Some(_) => {
                "The submission times of these students are no longer known. Put the column \
                 `submitted` back into the student list or the exceptions file"
            }
            None => {
                "grader.toml no longer sets `due` under [late]. Put the deadline back. If late \
                 submissions should lose no points, set `penalty = 0` there"
            }
        };
        return Err(Stop::usage(format!(
            "this command would remove the late penalties of these students: {}. {remedy}",
            cut(&lifted_rows.join(", "))
        )));
    }
    Ok(())
}

/// Fails if late penalties are configured, but no submission has a time.
fn check_any_time_is_known(decision: &Decision, policy: &Policy) -> Result<()> {
    let has_any_time = decision.grades.iter().any(|grade| grade.adjustment.days_late.is_some())
        || policy.students.iter().any(|student| {
            student.listing.submitted.is_some() || student.exception.submitted.is_some()
        });
    if policy.late.is_some() && !has_any_time && decision.grades.iter().any(Grade::has_package) {
        return Err(Stop::usage(
            "grader.toml has a [late] section, but no submission time is known. Add a column \
             `submitted` to the student list or the exceptions file, or pass Moodle's grading \
             worksheet with `--list`",
        ));
    }
    Ok(())
}

/// Returns when `file` was saved. Returns `None` for a folder, because the time of a folder does
/// not change when the clones in the folder are updated.
pub(crate) fn file_time(file: &Path) -> Option<Timestamp> {
    file.metadata().ok().filter(Metadata::is_file)?.modified().ok()?.try_into().ok()
}

/// Fails if a browser has saved a newer version of `file` next to it, such as `list (1).csv`.
pub(crate) fn check_is_newest(file: &Path) -> Result<()> {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let stem = stem.rsplit_once('(').map_or(&*stem, |(start, _)| start).trim_end();
    let extension = file.extension().unwrap_or_default().display();
    let names = (1..=MAX_BROWSER_COPIES)
        .flat_map(|number| [" ", ""].map(|gap| format!("{stem}{gap}({number}).{extension}")));
    let is_newer =
        |other: &PathBuf| file_time(file).is_some() && file_time(other) > file_time(file);
    match names.map(|name| file.with_file_name(name)).find(is_newer) {
        None => Ok(()),
        Some(newer) => Err(Stop::usage(format!(
            "`{}` is newer than `{}`, so the grades could be outdated. Replace the old file with \
             the new file. If the new file is for another lab, give it another name",
            newer.display(),
            file.display()
        ))),
    }
}
