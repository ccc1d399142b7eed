//! Checks the class as a whole, and combines equal questions of several students.
//!
//! One mistake by the instructor, such as last year's deadline, must not become thirty zeros.

use std::collections::{BTreeMap, BTreeSet};

use reports::TestVerdict;
use reports::class::{Question, Status, Topic};

use super::downloads;
use crate::doubt::{Doubt, ForMany, id_of_all};
use crate::grade::Grade;
use crate::ledger::{Ledger, TestResult};
use crate::policy::Policy;
use crate::questions::class::{CommonLoss, Loss};

/// The rows that get 0 points for one reason.
struct Zeros {
    loss: Loss,
    /// Indices into the grades of the class.
    rows: Vec<usize>,
    /// The number of rows that could have had this loss.
    total: usize,
}

/// Adds the doubts that concern the whole class to `grades`.
pub(super) fn check_whole_class(ledger: &Ledger, policy: &Policy, grades: &mut [Grade]) {
    for Zeros { loss, mut rows, total } in find_zeros(ledger, policy, grades) {
        rows.retain(|index| grades[*index].adjustment.by_hand.is_none());
        if rows.len() < 2 || rows.len() * 2 <= total {
            continue;
        }
        let due = policy.late.as_ref().map(|late| late.due.timestamp());
        let common = CommonLoss { loss, affected: rows.len(), total, due };
        for index in rows {
            let grade = &mut grades[index];
            let digest = grade.counted.as_ref().map_or("", |counted| &counted.work.digest);
            let doubt = common.doubt(&grade.row, digest);
            raise(ledger, grade, doubt);
        }
    }
    for doubt in &policy.doubts {
        for grade in grades.iter_mut().filter(|grade| grade.has_package()) {
            raise(ledger, grade, doubt.clone());
        }
    }
    if let Some(doubt) = downloads::doubt_about_assignment(ledger, policy) {
        for grade in grades.iter_mut().filter(|grade| grade.counted.is_some()) {
            // Other questions can wait, because they may be about the wrong assignment's uploads.
            if !ledger.answers.contains_key(&doubt.id) && grade.adjustment.by_hand.is_none() {
                grade.questions.retain(|question| question.topic == Topic::Student);
            }
            raise(ledger, grade, doubt.clone());
        }
    }
}

fn find_zeros(ledger: &Ledger, policy: &Policy, grades: &[Grade]) -> Vec<Zeros> {
    let (with_package, absent): (Vec<usize>, Vec<usize>) =
        (0..grades.len()).partition(|index| grades[*index].has_package());
    let mut zeros = Vec::new();
    if can_count_absences(policy, grades) {
        zeros.push(Zeros { loss: Loss::Absent, rows: absent, total: grades.len() });
    }
    let mut too_late = with_package.clone();
    too_late.retain(|index| !grades[*index].adjustment.cost.is_accepted());
    zeros.push(Zeros { loss: Loss::Late, rows: too_late, total: with_package.len() });

    let mut tested = Vec::new();
    for index in with_package {
        let grade = &grades[index];
        let digest = grade.package().map_or("", |counted| &counted.work.digest);
        if let Some((_, result)) = ledger.result(&policy.students[grade.student], digest) {
            tested.push((index, loss_without_failed_test(result, policy)));
        }
    }
    for loss in [Loss::OutOfTime, Loss::Unbuilt, Loss::Untested] {
        let affected = tested.iter().filter(|(_, row_loss)| *row_loss == Some(loss));
        let rows = affected.map(|(index, _)| *index).collect();
        zeros.push(Zeros { loss, rows, total: tested.len() });
    }
    zeros
}

/// Returns whether the number of students without a submission is known and unconfirmed.
///
/// The number is unknown while an upload is unread or belongs to no student. An export gives no 0
/// for a missing submission in that state.
fn can_count_absences(policy: &Policy, grades: &[Grade]) -> bool {
    let is_all_read = grades.iter().all(|grade| grade.counted.is_some() || grade.needs.is_empty());
    let mut questions = grades.iter().flat_map(|grade| &grade.questions);
    let has_unowned_upload = questions.any(|question| question.topic == Topic::Student);
    is_all_read && !has_unowned_upload && !policy.accepts_missing
}

/// Returns the reason why `result` has no points although no test failed. Returns `None` if it has
/// points, a failed test or a test without a verdict.
fn loss_without_failed_test(result: &TestResult, policy: &Policy) -> Option<Loss> {
    let mut tests = result.counts.iter().flat_map(|suite| &suite.tests);
    let has_points = policy.scheme.score(&result.counts).points > 0.0;
    if has_points || tests.clone().any(|test| test.failed > 0) {
        return None;
    }
    match result.status {
        Status::DoesNotBuild => Some(Loss::Unbuilt),
        Status::OutOfTime => Some(Loss::OutOfTime),
        _ if tests.any(|test| test.verdict == TestVerdict::Undetermined) => None,
        _ => Some(Loss::Untested),
    }
}

/// Adds `doubt` to `grade`. It becomes a question unless it is answered or the grade is manual.
fn raise(ledger: &Ledger, grade: &mut Grade, doubt: Doubt) {
    if !ledger.answers.contains_key(&doubt.id) && grade.adjustment.by_hand.is_none() {
        grade.questions.push(doubt.question());
    }
    grade.doubts.push(doubt);
}

/// A question that several rows may share.
struct SharedQuestion {
    question: Question,
    /// The IDs of the doubts that the question stands for.
    doubt_ids: BTreeSet<String>,
    /// The indices of the grades that have one of these doubts.
    rows: BTreeSet<usize>,
}

impl SharedQuestion {
    fn new(first: &Question, wording: &ForMany) -> Self {
        let question = Question {
            text: wording.text.clone(),
            answers: wording.answers.clone(),
            files: Vec::new(),
            ..first.clone()
        };
        Self { question, doubt_ids: BTreeSet::new(), rows: BTreeSet::new() }
    }
}

/// Replaces the questions whose doubts have the same `ForMany::key` with one shared question.
/// Returns the IDs of the doubts that each shared question stands for.
pub(super) fn share_questions(grades: &mut [Grade]) -> BTreeMap<String, BTreeSet<String>> {
    let mut doubts_by_question = BTreeMap::new();
    for SharedQuestion { mut question, doubt_ids, rows } in group_questions(grades) {
        if doubt_ids.len() < 2 {
            continue;
        }
        question.id = id_of_all(doubt_ids.iter().map(String::as_str));
        question.text = question.text.replace("{}", &rows.len().to_string());
        for index in rows {
            for own in grades[index].questions.iter_mut().filter(|own| doubt_ids.contains(&own.id))
            {
                own.clone_from(&question);
            }
        }
        doubts_by_question.insert(question.id, doubt_ids);
    }
    for grade in grades {
        let mut seen = BTreeSet::new();
        grade.questions.retain(|question| seen.insert(question.id.clone()));
    }
    doubts_by_question
}

fn group_questions(grades: &[Grade]) -> Vec<SharedQuestion> {
    let mut by_key = BTreeMap::<&[String], SharedQuestion>::new();
    for (index, grade) in grades.iter().enumerate() {
        for question in &grade.questions {
            let doubt = grade.doubts.iter().find(|doubt| doubt.id == question.id);
            let Some(wording) = doubt.and_then(|doubt| doubt.for_many.as_ref()) else { continue };
            let shared = by_key
                .entry(&wording.key)
                .or_insert_with(|| SharedQuestion::new(question, wording));
            shared.question.is_tentative &= question.is_tentative;
            shared.doubt_ids.insert(question.id.clone());
            shared.rows.insert(index);
        }
    }
    by_key.into_values().collect()
}
