//! Checks the class as a whole, and combines equal questions of several students.
//!
//! One mistake by the instructor, such as last year's deadline, must not become thirty zeros.

use std::collections::{BTreeMap, BTreeSet};

use reports::TestVerdict;
use reports::class::{Question, Status, Topic};

use super::class_facts::ClassFacts;
use crate::doubt::{Doubt, ForMany, id_of_all};
use crate::grade::Grade;
use crate::ledger::{Ledger, TestResult};
use crate::policy::Policy;
use crate::questions::class::{CommonLoss, Loss};

/// Minimum number of students without a submission that suggests unknown teams.
const MIN_ABSENT_PARTNERS: usize = 5;

/// The students who get 0 points for the same reason, for example because their work is too late.
struct ZeroScoreGroup {
    loss: Loss,
    /// The affected students, as indices into the list of the class's grades.
    rows: Vec<usize>,
    /// The number of students who were checked for this reason, including those who are not
    /// affected.
    total: usize,
}

/// Looks for signs of a mistake that affects the whole class, such as a wrong deadline. Adds each
/// possible mistake to the affected `grades` as a [`Doubt`], which the instructor may be asked
/// about.
pub(super) fn check_whole_class(
    ledger: &Ledger,
    policy: &Policy,
    facts: &ClassFacts,
    grades: &mut [Grade],
) {
    for Grade { questions, .. } in grades.iter_mut() {
        // The time of an upload cannot be checked until its owners are known.
        if questions.iter().any(|question| question.topic == Topic::Student) {
            questions.retain(|question| question.topic != Topic::Late);
        }
    }
    for ZeroScoreGroup { loss, mut rows, total } in find_zeros(ledger, policy, grades) {
        // The question about the platform's deadline already covers a wrong deadline.
        if loss == Loss::Late && facts.disagreement.is_some() {
            continue;
        }
        rows.retain(|index| grades[*index].adjustment.by_hand.is_none());
        // If pairs upload under one name and the teams are unknown, half of the class seems absent.
        let may_be_partners = loss == Loss::Absent
            && rows.len() >= MIN_ABSENT_PARTNERS.max(total.div_ceil(3))
            && policy.students.iter().all(|student| student.group_name.is_none());
        if !may_be_partners && (rows.len() < 2 || rows.len() * 2 <= total) {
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
}

fn find_zeros(ledger: &Ledger, policy: &Policy, grades: &[Grade]) -> Vec<ZeroScoreGroup> {
    let (with_package, absent): (Vec<usize>, Vec<usize>) =
        (0..grades.len()).partition(|index| grades[*index].has_package());
    let mut zeros = Vec::new();
    if should_check_missing_submissions(policy, grades) {
        zeros.push(ZeroScoreGroup { loss: Loss::Absent, rows: absent, total: grades.len() });
    }
    let mut too_late = with_package.clone();
    too_late.retain(|index| !grades[*index].adjustment.cost.is_accepted());
    zeros.push(ZeroScoreGroup { loss: Loss::Late, rows: too_late, total: with_package.len() });

    let mut tested = Vec::new();
    for index in with_package {
        let grade = &grades[index];
        let digest = grade.package().map_or("", |counted| &counted.work.digest);
        if let Some((_, result)) = ledger.result(&policy.students[grade.student], digest) {
            tested.push((index, loss_without_failed_test(result, policy)));
        }
    }
    for loss in [Loss::Unbuilt, Loss::Untested] {
        let affected = tested.iter().filter(|(_, row_loss)| *row_loss == Some(loss));
        let rows = affected.map(|(index, _)| *index).collect();
        zeros.push(ZeroScoreGroup { loss, rows, total: tested.len() });
    }
    zeros
}

/// Returns whether to check if suspiciously many students have no submission.
///
/// The check is skipped if the instructor has confirmed that these students submitted nothing. It
/// is also skipped while an upload is unread or has no known owner, because the number of these
/// students is then unknown. Skipping is safe in that case, because exported grades then contain no
/// 0 for a missing submission.
fn should_check_missing_submissions(policy: &Policy, grades: &[Grade]) -> bool {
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
        Status::OutOfTime => None,
        _ if tests.any(|test| test.verdict == TestVerdict::Undetermined) => None,
        _ => Some(Loss::Untested),
    }
}

/// Records an uncertain fact (`doubt`) in `grade`. Also adds a question about it for the
/// instructor, unless the instructor has already answered or has set the grade manually.
pub(super) fn raise(ledger: &Ledger, grade: &mut Grade, doubt: Doubt) {
    if !ledger.answers.contains_key(&doubt.id) && grade.adjustment.by_hand.is_none() {
        grade.questions.push(doubt.question());
    }
    grade.doubts.push(doubt);
}

/// A question for the instructor that may apply to several students.
struct SharedQuestion {
    question: Question,
    /// The IDs of the individual questions that this question replaces. Each is also the ID of a
    /// [`Doubt`].
    doubt_ids: BTreeSet<String>,
    /// The students whom the question applies to, as indices into the list of the class's grades.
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

/// Merges equivalent questions about several students into one shared question, so that the
/// instructor answers only once. Questions are equivalent if they have the same `ForMany::key`.
///
/// Returns a map from the ID of each shared question to the IDs of the questions that it replaces.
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
