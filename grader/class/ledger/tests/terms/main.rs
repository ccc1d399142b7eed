//! Seeded terms of a course, with teams, merges, wrong clocks, late uploads, repairs, vanished
//! uploads and changes of policy. Some terms also have a change of teams, a wrong download, a
//! reactivated attempt, or a ruling that may be withdrawn again.
//!
//! A story first draws the work that is meant to count, and so its true grade. It then adds events
//! that must not change that grade. The crate `class-command` plays a sample of the same stories
//! with real files.
//!
//! Among the [simulators](testkit::class), only this one has grace days, rulings and wrong clocks.
//! It needs no files, and so is fast enough to try thousands of terms, and combinations of answers.

mod class;
mod events;
mod story;

use std::collections::BTreeSet;
use std::num::NonZero;
use std::{panic, thread};

use class::{Answer, Class};
use class_ledger::grade::Grade;
use class_ledger::policy::Counts;
use story::{Platform, Term, is_about_settings};

/// The points of a grade, as bits, and its grace days.
type Outcome = (u64, u64);

#[test]
fn grades_are_correct_or_under_review_in_200_random_semesters() {
    check_terms(200);
}

/// In these terms, one team's uploads vanish while another team changes its members or reactivates
/// an earlier upload.
#[test]
fn question_about_an_outdated_download_holds_only_students_with_newer_work() {
    for seed in [3997, 7383, 8175] {
        check_term(seed);
    }
}

#[test]
#[ignore = "slow"]
fn grades_are_correct_or_under_review_in_thousands_of_random_semesters() {
    check_terms(testkit::campaign::sample_or_full(3000, 10_000));
}

fn check_terms(default_count: u64) {
    let seeds: Vec<u64> = testkit::class::seeds(default_count).collect();
    let check = |seed: &u64| panic::catch_unwind(|| check_term(*seed)).map_err(|_| *seed);
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let results: Vec<_> = thread::scope(|scope| {
        let shares = seeds.chunks(seeds.len().div_ceil(cores));
        let threads: Vec<_> = shares
            .map(|share| scope.spawn(|| share.iter().map(check).collect::<Vec<_>>()))
            .collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("panics are caught")).collect()
    });
    let failed: Vec<_> = results.iter().filter_map(|result| result.as_ref().err()).collect();
    assert!(failed.is_empty(), "set LAB_CLASS to one of these seeds: {failed:?}");
    // A class that holds every row gives no wrong grade, either.
    let rows: Vec<bool> = results.into_iter().flatten().flatten().collect();
    let held = rows.iter().filter(|is_held| **is_held).count();
    assert!(seeds.len() < 100 || (held > 0 && held * 3 < rows.len()), "{held} of {}", rows.len());
}

/// Checks the term of `seed`, and returns for each student whether the grade is held.
fn check_term(seed: u64) -> Vec<bool> {
    let term = Term::draw(seed);
    let class = Class::after(&term, false);
    // With two calls or fewer, only the order of the students can differ.
    let is_shuffled = term.calls.len() > 2 || seed.is_multiple_of(4);
    let shuffled = is_shuffled.then(|| Class::after(&term, true).grades);
    let shuffled = shuffled.unwrap_or_else(|| class.grades.iter().rev().cloned().collect());
    check_others_are_unaffected_by_move(&term, &class);
    let pairs = class.grades.iter().zip(shuffled.iter().rev());
    for (truth, (grade, other)) in term.truths().iter().zip(pairs) {
        for grade in [grade, other] {
            let grace_days = grade.grace.map_or(0, |days| days.used);
            truth.check(grade.points.expect("all is run"), grace_days, &grade.questions, &term);
        }
        let is_same =
            grade.points == other.points && grade.questions.len() == other.questions.len();
        assert!(is_same || truth.is_in_doubt, "the order matters: {grade:?}\n{other:?}\n{term:?}");
        for question in grade.questions.iter().filter(|question| !is_about_settings(question)) {
            let answers = class.answers(grade, question);
            let matters_in = |class: &Class<'_>| {
                // Most answers differ at once, and some only together with later ones.
                (0..3).any(|more| {
                    let mut all = answers.iter().map(|one| reachable(class, grade, one, more));
                    all.next().is_some_and(|first| all.any(|other| other != first))
                })
            };
            let others = grade.questions.iter().filter(|other| !is_about_settings(other));
            let mut others = others.flat_map(|other| class.answers(grade, other));
            let matters = matters_in(&class)
                || others.any(|other| matters_in(&class.answered(grade, &other)));
            assert!(matters, "no answer matters: {question:?}\n{grade:?}\n{term:?}");
        }
    }
    class.grades.iter().map(|grade| !grade.questions.is_empty()).collect()
}

/// Checks that a change of teams does not even change the provisional points of the new partners.
fn check_others_are_unaffected_by_move(term: &Term, class: &Class<'_>) {
    let Some(change) = term.team_change else { return };
    let without_move = Term { team_change: None, ..term.clone() };
    for (grade, before) in class.grades.iter().zip(Class::after(&without_move, false).grades) {
        // Moodle removes the moved student's own upload, which raises a question for the old team.
        let is_exempt = term.platform == Platform::Moodle
            && grade.row.starts_with(&format!("t{}m", change.from));
        assert!(is_exempt || grade.points == before.points, "{grade:?}\n{before:?}\n{term:?}");
    }
}

/// The outcomes that `grade` can have after `answer` and up to `more` answers.
fn reachable(class: &Class<'_>, grade: &Grade, answer: &Answer, more: usize) -> BTreeSet<Outcome> {
    let class = class.answered(grade, answer);
    let grade = &class.grades[grade.student];
    let points = grade.points.expect("all is run");
    let mut all = BTreeSet::from([(points.to_bits(), grade.adjustment.cost.grace_days)]);
    let next = grade.questions.iter().find(|question| more > 0 && !is_about_settings(question));
    for answer in next.map_or_default(|question| class.answers(grade, question)) {
        all.extend(reachable(&class, grade, &answer, more - 1));
    }
    all
}
