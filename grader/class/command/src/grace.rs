//! Computes how many grace days (free late days) each student has used in the earlier labs of the
//! semester, and describes the grace days to the instructor.
//!
//! The days are read from the summaries of those labs.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::Path;

use class_import_export::facts::Facts;
use class_import_export::member::Member;
use class_ledger::policy::{GraceDoubt, GraceProblem, GraceSpent};
use protocol::cut;
use reports::Shard;
use reports::class::Class;
use reports::units::plural;

use crate::earlier_rows::{self, StudentRows};
use crate::exit::{Result, Stop};
use crate::plan::ClassPlan;
use crate::term::nearby::OtherLab;
use crate::term::{self, EarlierLab, GraceBalance, Term};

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
}

/// Returns the grace days that each of `members` has used in the earlier labs of `term`. Also
/// records these numbers in `term`, so that a later lab can detect that they have become outdated.
pub(crate) fn used_grace_days(members: &[Member], term: &mut Term) -> Result<Vec<GraceSpent>> {
    let mut histories = vec![GraceHistory::default(); members.len()];
    doubt_uncounted_labs(&mut histories, members, term);
    for lab in term.labs.iter().filter(|lab| lab.has_grace_days) {
        add_days_of_lab(&mut histories, members, lab)?;
    }
    let students = members.iter().zip(&histories);
    let balances = students.map(|(member, history)| (member.id.clone(), history.balance(|_| true)));
    term.stored.grace_before_lab =
        Some(balances.filter(|(_, balance)| *balance != GraceBalance::default()).collect());
    let to_spent = |history: GraceHistory| {
        let GraceBalance { used, extra } = history.balance(|_| true);
        GraceSpent { days: used, extra_days: extra, doubt: history.doubt }
    };
    Ok(histories.into_iter().map(to_spent).collect())
}

/// Fails if a new lab has a deadline but no grace days, although its students had grace days in
/// another lab. The instructor has then probably forgotten the setting.
pub(crate) fn check_setting_is_kept(
    plan: &ClassPlan,
    members: &[Member],
    term: &Term,
) -> Result<()> {
    let has_grace_days =
        |lab: &&OtherLab| lab.rows_of(members).iter().any(|(_, own)| own.rows[0].grace.is_some());
    let may_be_forgotten =
        plan.late.is_some() && plan.grace_days.is_none() && plan.summary.is_none();
    match term.other_labs.iter().filter(|_| may_be_forgotten).find(has_grace_days) {
        None => Ok(()),
        Some(lab) => Err(Stop::usage(format!(
            "the students have grace days in `{}`, but this lab does not set `grace-days` under \
             [late]. Add the setting. To allow no grace days in this lab, also set \
             `grace-days-per-lab = 0`",
            lab.folder.display()
        ))),
    }
}

/// Marks the history of each student who has used grace days in an earlier lab that is not counted.
/// The instructor has then probably copied `--earlier` from the previous lab's command or settings.
fn doubt_uncounted_labs(histories: &mut [GraceHistory], members: &[Member], term: &Term) {
    let (counted, uncounted): (Vec<&OtherLab>, Vec<_>) = term
        .other_labs
        .iter()
        .partition(|other| term.labs.iter().any(|lab| lab.folder == other.folder));
    for lab in uncounted {
        let is_earlier = lab.stored.gap_to(&term.stored).is_some_and(|gap| gap.is_positive());
        if !is_earlier || counted.iter().any(|other| other.stored.is_same_lab(&lab.stored)) {
            continue;
        }
        for (index, _) in lab.rows_of(members).iter().filter(|(_, rows)| rows.used_days() > 0) {
            histories[*index].doubt = Some(GraceDoubt {
                lab: lab.stored.due.map_or_default(|due| due.to_string()),
                display_name: lab.folder.display().to_string(),
                problem: GraceProblem::NotCounted,
            });
        }
    }
}

/// Adds the grace days that each of `members` has used in `lab` to `histories`.
fn add_days_of_lab(
    histories: &mut [GraceHistory],
    members: &[Member],
    lab: &EarlierLab,
) -> Result<()> {
    let summary = &term::read_summary(&lab.folder)?;
    let leavers = Facts::read(&lab.folder, &[] as &[&Path])?.leavers();
    let name = &lab.display_name;
    let doubt = |problem| GraceDoubt {
        lab: lab.folder.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        display_name: name.clone(),
        problem,
    };
    let students = StudentRows::from_summary(summary);
    let matching = earlier_rows::match_students(&earlier_rows::member_keys(members), &students);
    let matched: BTreeSet<usize> = matching.students.iter().flatten().copied().collect();
    let has_unmatched = students.iter().enumerate().any(|(index, student)| {
        let has_days = student.used_days() > 0 || student.extra_days().is_some();
        let may_get_days = matching.doubtful.contains(&index) && student.is_unsettled();
        !matched.contains(&index) && (has_days || may_get_days)
    });
    let doubt_without_row = if has_unmatched {
        Some(doubt(GraceProblem::UnmatchedRows))
    } else {
        (summary.waiting > 0).then(|| doubt(GraceProblem::Unfinished))
    };
    for ((history, member), index) in histories.iter_mut().zip(members).zip(&matching.students) {
        let Some(student) = index.map(|index| &students[index]) else {
            // That lab's last student list may have omitted the student by mistake.
            if leavers.iter().any(|leaver| !leaver.aliases.is_disjoint(&member.aliases)) {
                history.doubt = Some(doubt(GraceProblem::UnderReview));
            }
            history.doubt = history.doubt.take().or(doubt_without_row.clone());
            continue;
        };
        let may_change = lab.is_stale && student.has_late_work();
        if may_change || is_outdated(student, lab, history) || student.is_unsettled() {
            history.doubt = Some(doubt(GraceProblem::UnderReview));
        }
        let (used, extra) = (student.used_days(), student.extra_days());
        history.labs.push(DaysInLab { lab: lab.number, used, extra });
    }
    Ok(())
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
    if names.is_empty() {
        text += ". No earlier lab is counted\n";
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
    Some(format!(
        "the grace days of these students have changed: {}. If you have already graded later \
         labs, run their `grader class` commands again, in the order of the labs",
        cut(&changes.join(", "))
    ))
}
