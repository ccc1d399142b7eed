//! Applies the instructor's answers to questions that only version 1.1 asked.

use class_import_export::answers::{ACCEPT, Answers, id_of};
use class_import_export::names;
use class_ledger::branch_answer::Line;
use class_ledger::decide::Decision;
use class_ledger::doubt::Doubt;
use class_ledger::grade::Grade;
use class_ledger::hand_in::Source;
use class_ledger::history::short;
use class_ledger::ledger::Ledger;
use class_ledger::policy::Policy;
use reports::class::Topic;

use crate::plan::ClassPlan;
use crate::state::ClassState;

/// Converts the instructor's answers from version 1.1 of the grader. If a question applied to
/// several rows of the summary, version 1.1 stored one answer for all rows. The current version
/// needs one answer for each row.
///
/// This function handles only such questions about lateness or about the whole class. It answers
/// them with `accept` for each row that had no unanswered questions in version 1.1.
pub(super) fn convert_shared_answers(
    plan: &ClassPlan,
    decision: &Decision,
    state: &mut ClassState,
) {
    let rows = plan.summary.iter().flat_map(|class| &class.submissions);
    let settled_ids: names::Ids<'_> =
        rows.filter(|row| row.questions.is_empty()).map(|row| &*row.id).collect();
    let (settled, open): (Vec<&Grade>, Vec<&Grade>) =
        decision.grades.iter().partition(|grade| settled_ids.cover(&grade.row));
    for doubt in settled.iter().flat_map(|grade| &grade.doubts) {
        // A question about the deadline has one ID for all rows. It may be open in another row.
        let mut open_questions = open.iter().flat_map(|grade| &grade.questions);
        if !state.answers.is_empty()
            && doubt.for_many.is_some()
            && matches!(doubt.topic, Topic::Late | Topic::Class)
            && !state.ledger.answers.contains_key(&doubt.id)
            && open_questions.all(|question| question.id != doubt.id)
        {
            state.answers.accept(&doubt.question());
            state.ledger.answers.insert(doubt.id.clone(), ACCEPT.to_owned());
        }
    }
}

/// `doubt` is a question about which git branch to grade. This function looks for the instructor's
/// answer to the equivalent question in version 1.1 of the grader. Returns the answer and the
/// selected branch.
///
/// Version 1.1 asked one question about the working tree, and one about a set of unmerged branches.
/// The ID of the second question was a hash of the last commits of these branches.
pub(crate) fn former_branch_answer(
    grade: &Grade,
    doubt: &Doubt,
    policy: &Policy,
    answers: &Answers,
    ledger: &Ledger,
) -> Option<(String, Line)> {
    // The question may be about commits that were made after the branch from the setting `branch`
    // was merged. Version 1.1 never asked such a question, so there is no old answer.
    let offer = doubt.branch_answer.as_ref().filter(|offer| offer.configured_branch.is_none())?;
    let is_ruled = answers.branch_answer(&offer.repository).is_some();
    let answer_to = |id: &str| {
        if is_ruled { answers.typed_choice(id) } else { answers.choice_for_former_id(id) }
    };
    let mut accounts = ledger
        .accounts_of(&policy.students[grade.student])
        .filter(|_| !is_ruled || answers.has_typed());
    let (account, history) =
        accounts.find_map(|(_, account)| Some((account, account.history.as_ref()?)))?;
    let head = history.head?;
    let is_merged = history.ancestors(head);
    let mut tips: Vec<usize> =
        history.branches.iter().map(|branch| branch.tip).filter(|tip| !is_merged[*tip]).collect();
    tips.dedup();
    tips.truncate(10);
    let answer_for_set = |set: usize| {
        let ends = tips.iter().enumerate().filter(|(index, _)| set >> index & 1 == 1);
        let ends = ends.map(|(_, tip)| short(&history.commits[*tip].id));
        let base_id = id_of(&[&*grade.row].into_iter().chain(ends).collect::<Vec<_>>());
        answer_to(&id_of(&[&base_id, &history.commits[head].id])).or_else(|| answer_to(&base_id))
    };
    let files = account
        .hand_ins
        .values()
        .find(|hand_in| hand_in.is_present && hand_in.source == Source::WorkingTree);
    let files_answer =
        files.and_then(|files| answer_to(&id_of(&[&grade.row, &files.work().digest])));
    let found_answers: Vec<&str> =
        (1..1 << tips.len()).filter_map(answer_for_set).chain(files_answer).collect();
    let answer = found_answers.iter().find(|answer| **answer != ACCEPT).or(found_answers.first())?;
    let is_named = |line: &&Line| match line {
        Line::Branch { commit, .. } => short(commit) == *answer,
        line => **line == Line::Files && *answer == "files",
    };
    let mut lines = doubt.choices.iter().filter_map(|choice| choice.line.as_ref());
    Some(((*answer).to_owned(), lines.find(is_named).cloned().unwrap_or_default()))
}
