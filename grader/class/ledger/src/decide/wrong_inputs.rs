//! Asks one question about a wrong input file, instead of the many questions that the file causes.
//!
//! The affected rows stay under review. Their other questions appear again if the instructor
//! confirms the file.

use std::collections::BTreeSet;

use reports::class::{Question, Topic};

use super::class::raise;
use crate::doubt::Doubt;
use crate::grade::Grade;
use crate::ledger::Ledger;
use crate::policy::Policy;
use crate::questions;

/// Adds the doubts about the input files to `grades`. Each doubt hides the doubts before it.
pub(super) fn check(
    ledger: &Ledger,
    policy: &Policy,
    assignment_doubt: Option<&Doubt>,
    grades: &mut [Grade],
) {
    let outdated_accounts = ledger.accounts_with_newer_work();
    let has_newer_work = |grade: &Grade| {
        policy.students[grade.student].all_accounts().any(|own| outdated_accounts.contains(own))
    };
    let open = grades.iter().filter(|grade| has_newer_work(grade));
    let open = open.flat_map(|grade| &grade.questions);
    let symptoms = open.filter(|question| is_about_uploads(question));
    let symptoms: BTreeSet<&String> = symptoms.map(|question| &question.id).collect();
    if symptoms.len() > 1 {
        let doubt = questions::downloads::outdated(ledger);
        ask_instead(ledger, &doubt, grades, |grade| {
            has_newer_work(grade) && grade.questions.iter().any(is_about_uploads)
        });
    }
    if let Some(doubt) = &policy.groups_doubt {
        ask_instead(ledger, doubt, grades, |grade| {
            let student = &policy.students[grade.student];
            student.group_name.is_some()
                || student.accounts.is_empty()
                || !grade.questions.is_empty()
        });
    }
    // If the download belongs to another lab, even a 0 for a missing submission may be wrong.
    for doubt in assignment_doubt.into_iter().chain(&policy.download_doubt) {
        ask_instead(ledger, doubt, grades, |_| true);
        hold_manual_grades(ledger, doubt, grades);
    }
}

/// Asks about `doubt` in the rows whose grade the instructor has set manually. If the download
/// belongs to another lab, such a grade may be meant for that lab too.
fn hold_manual_grades(ledger: &Ledger, doubt: &Doubt, grades: &mut [Grade]) {
    if ledger.answers.contains_key(&doubt.id) {
        return;
    }
    for grade in grades.iter_mut().filter(|grade| grade.adjustment.by_hand.is_some()) {
        grade.questions.push(doubt.question());
    }
}

/// Returns whether an outdated download can cause `question`.
fn is_about_uploads(question: &Question) -> bool {
    matches!(question.topic, Topic::Upload | Topic::Late | Topic::Untested | Topic::Class)
}

/// Raises `doubt` for the affected `grades`, and hides their other questions until it is answered.
fn ask_instead(
    ledger: &Ledger,
    doubt: &Doubt,
    grades: &mut [Grade],
    is_affected: impl Fn(&Grade) -> bool,
) {
    for grade in grades.iter_mut().filter(|grade| is_affected(grade)) {
        if !ledger.answers.contains_key(&doubt.id) && grade.adjustment.by_hand.is_none() {
            grade.questions.clear();
        }
        raise(ledger, grade, doubt.clone());
    }
}
