//! Applies the instructor's answers to the uncertain facts (`Doubt`) that came up when the grades
//! were computed.

use class_import_export::answers::{Answers, choice_named};
use class_ledger::branch_answer::{BranchAnswer, Line};
use class_ledger::decide::Decision;
use class_ledger::doubt::{ACCEPT, Doubt};
use class_ledger::grade::Grade;
use class_ledger::ledger::Ledger;
use class_ledger::policy::Policy;
use reports::class::Answer;
use reports::replay;

use crate::{old_classes, terminal};

/// Warns about each choice between several answers that `--answer all=accept` has made. The
/// provisional answer is not always the right one, for example after a list of teams was corrected.
pub(crate) fn warn_about_default_choices(answers: &Answers) {
    for question in answers.chosen_by_default() {
        let (chosen, others): (Vec<_>, Vec<_>) =
            question.answers.iter().partition(|answer| answer.choice == ACCEPT);
        let Some(chosen) = chosen.first() else { continue };
        let option = |answer: &&Answer| {
            let value = format!("{}={}", question.id, answer.shown_choice());
            format!("`{}`", replay::line(["--answer", &value]))
        };
        terminal::warn(&format!(
            "`--answer all=accept` chose the answer `{}` ({}). To choose differently, add {}",
            chosen.shown_choice(),
            chosen.meaning,
            others.iter().map(option).collect::<Vec<_>>().join(" or ")
        ));
    }
}

/// Records in `ledger` how the instructor answered the uncertain facts (`Doubt`) in `decision`.
/// Returns whether any answer was new.
///
/// At most one new answer is recorded per grade, because that answer may resolve the grade's other
/// doubts. The remaining doubts are handled after the grades are recomputed.
pub(crate) fn record_answers(
    decision: &Decision,
    policy: &Policy,
    answers: &Answers,
    ledger: &mut Ledger,
) -> bool {
    let mut has_changed = false;
    for grade in decision.grades.iter().filter(|_| answers.has_any()) {
        for doubt in &grade.doubts {
            let question_id = question_id_for(decision, grade, doubt);
            let is_new = match &doubt.branch_answer {
                Some(offer) => {
                    let legacy_answer =
                        || old_classes::former_branch_answer(grade, doubt, policy, answers, ledger);
                    let chosen = chosen_line(doubt, offer, question_id, answers, legacy_answer);
                    chosen.is_some_and(|chosen| record_line(doubt, offer, chosen, answers, ledger))
                }
                None => answers.answer_to(doubt, question_id).is_some_and(|choice| {
                    ledger.answers.insert(doubt.id.clone(), choice.clone()) != Some(choice)
                }),
            };
            if is_new {
                has_changed = true;
                break;
            }
        }
    }
    has_changed
}

/// Returns the ID of the question that asks the instructor about `doubt`, or `None` if `grade` has
/// no such question.
fn question_id_for<'a>(decision: &Decision, grade: &'a Grade, doubt: &Doubt) -> Option<&'a str> {
    let covers_doubt = |id: &&String| {
        **id == doubt.id || decision.shared.get(*id).is_some_and(|parts| parts.contains(&doubt.id))
    };
    grade.questions.iter().map(|question| &question.id).find(covers_doubt).map(String::as_str)
}

/// The instructor's answer to a question about git branches, and the `Line` (branch, checked-out
/// commit or working tree) that the answer selects.
type ChosenLine = (String, Line);

/// Returns the branch that the instructor's answer selects. If there is no such answer, returns the
/// result of `legacy_answer`. That callback looks up the answer to the corresponding question in
/// version 1.1 of the grader.
fn chosen_line(
    doubt: &Doubt,
    offer: &BranchAnswer,
    question_id: Option<&str>,
    answers: &Answers,
    legacy_answer: impl FnOnce() -> Option<ChosenLine>,
) -> Option<ChosenLine> {
    // The stored choice of a branch came from an earlier answer, and the instructor may have edited
    // that answer since. If the edited answer is `accept`, select the branch or commit that is
    // graded by default.
    let question = doubt.question();
    if let Some((id, stored_answer, _)) = answers.branch_answer(&offer.repository)
        && let Some(new_answer) =
            answers.typed_choice(id).map(|typed| choice_named(&question, typed))
        && new_answer != stored_answer
    {
        let line = match &offer.configured_branch {
            _ if new_answer != ACCEPT => doubt.line_for(new_answer),
            None => Some(Line::Head),
            Some(_) => {
                let mut lines = doubt.choices.iter().filter_map(|choice| choice.line.clone());
                lines.find(|line| *line != Line::Head)
            }
        };
        return Some((new_answer.to_owned(), line?));
    }
    let is_answered =
        answers.branch_answer(&offer.repository).is_some_and(|(id, ..)| id == doubt.id);
    let answer =
        (!doubt.is_silent && !is_answered).then(|| answers.answer_to(doubt, question_id)).flatten();
    answer
        .and_then(|answer| Some((answer.clone(), doubt.line_for(&answer)?)))
        .or_else(legacy_answer)
}

/// Records the `chosen` branch in `answers` and `ledger`. Returns `false` if the same choice was
/// already recorded.
fn record_line(
    doubt: &Doubt,
    offer: &BranchAnswer,
    chosen: ChosenLine,
    answers: &Answers,
    ledger: &mut Ledger,
) -> bool {
    let (answer, line) = chosen;
    let stored = ledger.branch_answers.get(&offer.repository);
    let branch_answer = BranchAnswer { chosen: line, ..offer.clone() };
    if stored == Some(&branch_answer) {
        return false;
    }
    answers.record_branch_answer(&doubt.question(), &answer, branch_answer.clone());
    ledger.branch_answers.insert(offer.repository.clone(), branch_answer);
    true
}
