//! Recognizes the lines of the exceptions file that another lab has already applied.
//!
//! The instructor may have copied that lab's file by mistake. Such lines apply only after the
//! instructor confirms them, because an extension can also be meant for every lab.

use std::collections::BTreeMap;

use class_import_export::member::Member;
use class_ledger::decide::Decision;
use class_ledger::doubt::{Doubt, Role, id_of};
use class_ledger::ledger::Ledger;
use class_ledger::policy::{Exception, Policy, Student, Students};
use reports::class::Topic;

use crate::plan::ClassPlan;
use crate::state::ClassState;
use crate::term::nearby::OtherLab;

/// The answer that applies the lines.
const APPLY_ANSWER: &str = "apply-lines";

/// The hand-graded points count as copied if at least this many students have points in both labs,
/// and all of them have the same points. One student may have the same points by chance.
const MIN_COPIED_CELLS: usize = 3;

/// The lines about which the instructor has not answered yet.
pub(crate) struct CopiedExceptions {
    doubt: Doubt,
    /// The students of the class, with these lines applied.
    students: Students,
}

/// Removes the copied lines from the students of `policy`, unless the instructor has confirmed the
/// lines. Records the remaining exceptions in `state`, so that other labs can recognize them.
pub(crate) fn remove_unconfirmed(
    policy: &mut Policy,
    members: &[Member],
    plan: &ClassPlan,
    state: &mut ClassState,
) -> Option<CopiedExceptions> {
    let mut students = policy.students.to_vec();
    let mut facts = vec!["copied exceptions".to_owned()];
    let mut source = None;
    for lab in &state.term.other_labs {
        for (index, fact) in remove_copied(&mut students, members, lab, plan, state) {
            facts.push(format!("{} {fact}", students[index].id));
            source = Some(lab);
        }
    }
    let mut unanswered = None;
    if let Some(lab) = source {
        let doubt = doubt(lab, &facts);
        let answer = state.answers.answer_to(&doubt, Some(&doubt.id));
        if answer.as_deref() != Some(APPLY_ANSWER) {
            let students = std::mem::replace(&mut policy.students, Students::new(students));
            unanswered = answer.is_none().then_some(CopiedExceptions { doubt, students });
        }
    }
    let applied = policy
        .students
        .iter()
        .filter_map(|student| Some((student.id.clone(), fingerprint(&student.exception, plan)?)));
    state.term.stored.exceptions = applied.collect();
    unanswered
}

/// Removes from `students` what they also have in `lab`. Returns a description of the removed
/// values, keyed by the index of the student.
fn remove_copied(
    students: &mut [Student],
    members: &[Member],
    lab: &OtherLab,
    plan: &ClassPlan,
    state: &ClassState,
) -> BTreeMap<usize, String> {
    // A later lab may have copied the lines that this lab has applied first.
    let own = &state.term.stored;
    let is_later = own.gap_to(&lab.stored).is_some_and(|gap| gap.is_positive());
    let mut removed = BTreeMap::<usize, String>::new();
    let mut hand_graded = Vec::new();
    for (index, row) in lab.rows_of(members) {
        let student = &mut students[index];
        if let Some(hash) = fingerprint(&student.exception, plan)
            && lab.stored.exceptions.get(row.id) == Some(&hash)
            && !(is_later && own.exceptions.get(&student.id) == Some(&hash))
        {
            student.exception = Exception::default();
            removed.insert(index, hash);
        }
        let points = student.hand_graded.zip(row.rows[0].hand_graded).filter(|_| !is_later);
        hand_graded.extend(points.map(|(here, there)| (index, here.total_cmp(&there).is_eq())));
    }
    if hand_graded.len() >= MIN_COPIED_CELLS && hand_graded.iter().all(|(_, is_same)| *is_same) {
        for (index, _) in hand_graded {
            let points = students[index].hand_graded.take().unwrap_or_default();
            removed.entry(index).or_default().push_str(&points.to_string());
        }
    }
    removed
}

/// Returns a hash of `exception` that is the same in every lab, or `None` if the exception changes
/// no grade. Grades folders store these hashes.
fn fingerprint(exception: &Exception, plan: &ClassPlan) -> Option<String> {
    let Exception { submitted, due, points, bonus, reason, .. } = exception;
    // `+2 days` means another time in each lab, so use the length of the extension.
    let deadlines = due.as_ref().zip(plan.late.as_ref());
    let extension = deadlines.map(|(own, late)| own.datetime().duration_since(late.due.datetime()));
    let values = [
        submitted.as_ref().map_or_default(|time| time.timestamp().to_string()),
        extension.map_or_default(|span| span.as_secs().to_string()),
        points.map_or_default(|points| points.to_string()),
        bonus.map_or_default(|bonus| bonus.to_string()),
    ];
    let reason = reason.as_deref().unwrap_or_default();
    values.iter().any(|value| !value.is_empty()).then(|| id_of(&[&values.join(","), reason]))
}

fn doubt(lab: &OtherLab, facts: &[String]) -> Doubt {
    let text = format!(
        "The exceptions file has lines that were already used for another lab, in `{}`. Do these \
         lines apply to this lab too? If only some of them apply, delete the other lines first.",
        lab.folder.display()
    );
    Doubt::new(Topic::Exception, &Vec::from_iter(facts.iter().map(String::as_str)), &text)
        .with_answer(APPLY_ANSWER, "yes, apply the lines to this lab too", Role::IfDifferent)
        .with_accept("ignore-lines", "no, ignore the lines in this lab")
}

impl CopiedExceptions {
    /// Adds the question to each grade of `decision` that the lines would change.
    pub(crate) fn ask(&self, decision: &mut Decision, ledger: &Ledger, policy: &Policy) {
        let with_lines = Policy { students: self.students.clone(), ..policy.clone() };
        for index in 0..decision.grades.len() {
            let grade = &decision.grades[index];
            let others = decision.preview(ledger, &with_lines, grade.student);
            let other = others.iter().find(|other| other.row == grade.row);
            if other.is_none_or(|other| other.points != grade.points || other.grace != grade.grace)
            {
                let questions = &mut decision.grades[index].questions;
                // Missing hand-graded points are only a consequence of ignoring the lines.
                questions.retain(|question| question.topic != Topic::Exception);
                questions.push(self.doubt.question());
            }
        }
    }
}
