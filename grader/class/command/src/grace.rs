//! Computes how many grace days (free late days) each student has used in the earlier labs of the
//! semester, and describes the grace days to the instructor.
//!
//! The days are read from the summaries of those labs.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use class_import_export::member::Member;
use class_ledger::policy::{GraceDoubt, GraceProblem, GraceSpent};
use protocol::cut;
use reports::Shard;
use reports::class::Class;
use reports::units::plural;

use crate::earlier_rows::{self, StudentKeys, StudentRows};
use crate::exit::Result;
use crate::plan::ClassPlan;
use crate::term::{self, EarlierLab, GraceBalance, Term};
use crate::terminal;

/// One student's use of grace days (days that a student may submit late without a penalty). It
/// covers the earlier labs that have been read so far.
#[derive(Clone, Default)]
struct GraceHistory {
    labs: Vec<DaysInLab>,
    doubt: Option<GraceDoubt>,
}

#[derive(Clone)]
struct DaysInLab {
    /// Identifies the earlier lab by its [`EarlierLab::number`].
    lab: usize,
    used: u64,
    extra: Option<u64>,
}

impl GraceHistory {
    /// Returns the total number of grace days that the student used, and the most recently granted
    /// number of extra days. Considers a lab only if `is_included` returns true for the lab's
    /// number.
    fn balance(&self, is_included: impl Fn(usize) -> bool) -> GraceBalance {
        let mut labs = self.labs.iter().filter(|days| is_included(days.lab));
        let used = labs.clone().fold(0, |sum: u64, days| sum.saturating_add(days.used));
        let latest_with_extra = labs.rfind(|days| days.extra.is_some());
        GraceBalance { used, extra: latest_with_extra.and_then(|days| days.extra).unwrap_or(0) }
    }

    /// Returns whether the student has used too many grace days. The limit is `allowed` plus the
    /// highest number of extra days that any earlier lab granted to the student.
    fn is_over_limit(&self, allowed: u64) -> bool {
        let extra = self.labs.iter().filter_map(|days| days.extra).max().unwrap_or(0);
        self.balance(|_| true).used > allowed.saturating_add(extra)
    }
}

/// Returns the grace days that each of `members` has used in the earlier labs of `term`. Also
/// records these numbers in `term`, so that a later lab can detect that they have become outdated.
pub(crate) fn used_grace_days(
    members: &[Member],
    term: &mut Term,
    allowed: u64,
) -> Result<Vec<GraceSpent>> {
    let mut histories = vec![GraceHistory::default(); members.len()];
    let member_keys = earlier_rows::member_keys(members);
    for lab in &term.labs {
        if lab.has_grace_days {
            add_days_of_lab(&mut histories, &member_keys, lab, &term::read_summary(&lab.folder)?);
        } else {
            terminal::warn(&format!(
                "the earlier lab in `{}` was graded without the setting `grace-days`, so no grace \
                 days are counted for that lab",
                lab.folder.display()
            ));
        }
    }
    let students = || members.iter().zip(&histories);
    let over_limit = students().filter(|(_, history)| history.is_over_limit(allowed));
    let over_limit_ids: Vec<&str> = over_limit.map(|(member, _)| &*member.id).collect();
    if !over_limit_ids.is_empty() {
        terminal::warn(&format!(
            "these students have used more than the allowed {allowed} grace days in the earlier \
             labs: {}. Grade the earlier labs again, from the first lab to the last",
            cut(&over_limit_ids.join(", "))
        ));
    }
    let balances =
        students().map(|(member, history)| (member.id.clone(), history.balance(|_| true)));
    term.stored.grace_before_lab =
        Some(balances.filter(|(_, balance)| *balance != GraceBalance::default()).collect());
    let to_spent = |history: GraceHistory| {
        let GraceBalance { used, extra } = history.balance(|_| true);
        GraceSpent { days: used, extra_days: extra, doubt: history.doubt }
    };
    Ok(histories.into_iter().map(to_spent).collect())
}

/// Marks `spent` as uncertain if the instructor has named no earlier lab, although the report on
/// late assignments shows one.
pub(crate) fn with_uncounted_lab(spent: GraceSpent, plan: &ClassPlan, term: &Term) -> GraceSpent {
    let report = plan.canvas_files.late_uploads.as_ref();
    let title = report.and_then(|report| report.earlier_assignment.as_ref());
    let Some(title) = title.filter(|_| !term.stored.states_earlier_labs()) else { return spent };
    let doubt = GraceDoubt {
        lab: title.clone(),
        display_name: title.clone(),
        problem: GraceProblem::NotCounted,
    };
    GraceSpent { doubt: Some(doubt), ..spent }
}

/// Adds the grace days of each student in the `summary` of `lab` to `histories`. `member_keys`
/// identifies the students, in the same order as `histories`.
fn add_days_of_lab(
    histories: &mut [GraceHistory],
    member_keys: &[StudentKeys],
    lab: &EarlierLab,
    summary: &Class,
) {
    let name = &lab.display_name;
    let doubt = |problem| GraceDoubt {
        lab: lab.folder.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        display_name: name.clone(),
        problem,
    };
    let students = StudentRows::from_summary(summary);
    let matching = earlier_rows::match_students(member_keys, &students);
    let matched: BTreeSet<usize> = matching.students.iter().flatten().copied().collect();
    let unmatched = students.iter().enumerate().filter(|(index, student)| {
        let has_days = student.used_days() > 0 || student.extra_days().is_some();
        let may_get_days = matching.doubtful.contains(index) && student.is_unsettled();
        !matched.contains(index) && (has_days || may_get_days)
    });
    let unmatched_ids: Vec<&str> = unmatched.map(|(_, student)| student.id).collect();
    let doubt_without_row = if unmatched_ids.is_empty() {
        (summary.waiting > 0).then(|| doubt(GraceProblem::Unfinished))
    } else {
        terminal::warn(&format!(
            "these students used or received grace days in the earlier lab `{name}`, but do not \
             clearly match one student in this class: {}. If they have other IDs now, pass a \
             student list with `--list` for both labs",
            cut(&unmatched_ids.join(", "))
        ));
        Some(doubt(GraceProblem::UnmatchedRows))
    };
    let mut outdated_ids = Vec::new();
    for (history, index) in histories.iter_mut().zip(&matching.students) {
        let Some(student) = index.map(|index| &students[index]) else {
            history.doubt = history.doubt.take().or(doubt_without_row.clone());
            continue;
        };
        let is_outdated = is_outdated(student, lab, history);
        outdated_ids.extend(is_outdated.then_some(student.id));
        if is_outdated || student.is_unsettled() {
            history.doubt = Some(doubt(GraceProblem::UnderReview));
        }
        let (used, extra) = (student.used_days(), student.extra_days());
        history.labs.push(DaysInLab { lab: lab.number, used, extra });
    }
    if !outdated_ids.is_empty() {
        terminal::warn(&format!(
            "the earlier lab `{name}` was graded with outdated grace days for these students: {}. \
             Run that lab's `grader class` command again, and then repeat this command. If a lab \
             before that one has a new grades folder, pass the new folder with `--earlier`",
            cut(&outdated_ids.join(", "))
        ));
    }
}

/// Returns whether `lab` was graded with outdated grace days for `student`. This happens if the
/// student's grace days in the labs before `lab` changed afterwards. Grading `lab` again may then
/// change the number of days that the student uses in `lab`.
fn is_outdated(student: &StudentRows<'_>, lab: &EarlierLab, history: &GraceHistory) -> bool {
    let Some(balances) = &lab.grace_before_lab else { return false };
    let then = balances.get(student.id).or_else(|| balances.get(&student.rows[0].id));
    let then = then.copied().unwrap_or_default();
    let now = history.balance(|number| lab.earlier_numbers.contains(&number));
    let has_other_extra_days = student.extra_days().is_none() && then.extra != now.extra;
    student.has_late_work() && (then.used != now.used || has_other_extra_days)
}

/// Returns the text about grace days that is printed before grading. It states how many grace days
/// each student has, and from which earlier labs the used days are subtracted. Returns `None` if
/// the course has no grace days.
pub(crate) fn describe_rules(plan: &ClassPlan, term: &Term) -> Option<String> {
    let mut text =
        format!("each student has {} for the term", plural(plan.grace_days?, "grace day"));
    if let Some(limit) = plan.grace_days_per_lab {
        let _ = write!(text, ", and can use at most {limit} in this lab");
    }
    let counted = term.labs.iter().filter(|lab| lab.has_grace_days);
    let names: Vec<String> = counted.map(|lab| format!("`{}`", lab.display_name)).collect();
    if names.is_empty() && term.stored.states_earlier_labs() {
        text += ". No earlier lab is counted\n";
    } else if names.is_empty() {
        text += ". No earlier lab is counted. If students could use grace days before this lab, \
                 pass the grades folder of the previous lab with `--earlier`\n";
    } else {
        let _ = writeln!(text, ". These earlier labs are counted: {}", names.join(", "));
    }
    for (skipped, preferred) in &term.duplicates {
        let _ = writeln!(
            text,
            "`{skipped}` is not counted, because it is another grading of the lab in `{preferred}`"
        );
    }
    Some(text)
}

/// Returns a warning if students use grace days in `summary`, and the instructor has never stated
/// which labs came before this one.
pub(crate) fn describe_missing_earlier_labs(term: &Term, summary: &Class) -> Option<String> {
    let students = StudentRows::from_summary(summary);
    let ids: Vec<&str> =
        students.iter().filter(|student| student.used_days() > 0).map(|rows| rows.id).collect();
    (!term.stored.states_earlier_labs() && !ids.is_empty()).then(|| {
        format!(
            "these students use grace days, but no earlier lab is counted: {}. Their grades are \
             too high if they already used the days in an earlier lab. Run the command again with \
             `--earlier` and the previous lab's grades folder. If this is the first lab of the \
             term, add `--earlier none` once to hide this warning",
            cut(&ids.join(", "))
        )
    })
}

/// Returns a warning if the grace days in `summary` differ from those in the previous summary,
/// because later labs depend on them.
pub(crate) fn describe_changes(plan: &ClassPlan, summary: &Class) -> Option<String> {
    let previous = plan.summary.as_ref().filter(|_| plan.shard == Shard::ALL)?;
    let days = |student: &StudentRows<'_>| (student.used_days(), student.extra_days());
    let previous_days: BTreeMap<&str, _> =
        StudentRows::from_summary(previous).iter().map(|rows| (rows.id, days(rows))).collect();
    let mut changes = Vec::new();
    for student in StudentRows::from_summary(summary) {
        let (old_used, old_extra) = previous_days.get(student.id).copied().unwrap_or_default();
        let (used, extra) = days(&student);
        if used != old_used {
            changes.push(format!("{} ({used} used instead of {old_used})", student.id));
        }
        if extra != old_extra {
            let extra = extra.map_or("no extra days stated".into(), |days| format!("{days} extra"));
            changes.push(format!("{} (now {extra})", student.id));
        }
    }
    if changes.is_empty() {
        return None;
    }
    let mut text = format!(
        "the grace days of these students have changed: {}. If you have already graded later \
         labs, run their `grader class` commands again, in the order of the labs",
        cut(&changes.join(", "))
    );
    if plan.taken_over.is_some() {
        let out = plan.out_folder.display();
        let _ =
            write!(text, ". Pass `--earlier {out}` to the next lab, so that it counts this folder");
    }
    Some(text)
}
