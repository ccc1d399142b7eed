//! Turns the instructor's answers into rulings on the doubts that a decision has raised.

use grader_intake::answers::Answers;
use grader_ledger::decide::Decision;
use grader_ledger::doubt::{ACCEPT, BranchOffer, BranchRuling, Doubt, Line};
use grader_ledger::grade::Grade;
use grader_ledger::ledger::Ledger;
use grader_ledger::policy::Policy;

use crate::upgrade;

/// Records the answers to the doubts of `decision` in `ledger`, and returns whether any is new. A
/// new ruling may remove the later doubts of its row, so those wait for the next decision.
pub(crate) fn record(
    decision: &Decision,
    policy: &Policy,
    answers: &Answers,
    ledger: &mut Ledger,
) -> bool {
    let mut has_changed = false;
    for grade in decision.grades.iter().filter(|_| answers.has_any()) {
        for doubt in &grade.doubts {
            let shown_as = shown_as(decision, grade, doubt);
            let is_new = match &doubt.branches {
                Some(offer) => {
                    let former =
                        || upgrade::former_branch_answer(grade, offer, policy, answers, ledger);
                    let chosen = chosen_line(doubt, offer, shown_as, answers, former);
                    chosen.is_some_and(|chosen| record_line(doubt, offer, chosen, answers, ledger))
                }
                None => answers.ruling(doubt, shown_as).is_some_and(|choice| {
                    ledger.rulings.insert(doubt.id.clone(), choice.clone()) != Some(choice)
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

/// The id of the open question that stands for `doubt`.
fn shown_as<'a>(decision: &Decision, grade: &'a Grade, doubt: &Doubt) -> Option<&'a str> {
    let stands_for_it = |id: &&String| {
        **id == doubt.id || decision.shared.get(*id).is_some_and(|parts| parts.contains(&doubt.id))
    };
    grade.questions.iter().map(|question| &question.id).find(stands_for_it).map(String::as_str)
}

/// An answer about branches, with the line that it names.
type ChosenLine = (String, Line);

/// The line that an answer of this call chooses among those of `offer`, or else the `former` one.
fn chosen_line(
    doubt: &Doubt,
    offer: &BranchOffer,
    shown_as: Option<&str>,
    answers: &Answers,
    former: impl FnOnce() -> Option<ChosenLine>,
) -> Option<ChosenLine> {
    let line = |answer: &str| offer.lines.get(doubt.position(answer)?).cloned();
    // The question that led to the stored ruling can be answered again. When it was asked, to
    // accept meant the branch that is checked out.
    if let Some((id, stored, _)) = answers.decision(&offer.ruling.repository)
        && let Some(typed) = answers.typed(id).filter(|typed| *typed != stored)
    {
        let line = if typed == ACCEPT { Some(Line::Head) } else { line(typed) };
        return Some((typed.to_owned(), line?));
    }
    let is_ruled =
        answers.decision(&offer.ruling.repository).is_some_and(|(id, ..)| id == doubt.id);
    let answer = (!doubt.is_silent && !is_ruled).then(|| answers.ruling(doubt, shown_as)).flatten();
    answer.and_then(|answer| Some((answer.clone(), line(&answer)?))).or_else(former)
}

/// Records the ruling for a `chosen` line, and returns whether it is new.
fn record_line(
    doubt: &Doubt,
    offer: &BranchOffer,
    chosen: ChosenLine,
    answers: &Answers,
    ledger: &mut Ledger,
) -> bool {
    let (answer, line) = chosen;
    let known = ledger.branch_rulings.get(&offer.ruling.repository);
    let ruling = BranchRuling { chosen: line, ..offer.ruling.clone() };
    if known == Some(&ruling) {
        return false;
    }
    answers.decide(&doubt.question(), &answer, ruling.clone());
    ledger.branch_rulings.insert(ruling.repository.clone(), ruling);
    true
}
