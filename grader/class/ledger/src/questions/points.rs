//! Doubts about manual grades and about test results.

use reports::class::{Question, Topic};

use super::class::Groups;
use super::{Completeness, TypedDoubt};
use crate::doubt::{ACCEPT, Doubt, Role};
use crate::policy::Policy;
use crate::stored_keys;

/// Whether a manual grade applies to the student's current work.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ManualGrade {
    Applies,
    Outdated,
}

/// Creates the question for a student who submitted new work after the instructor had set the grade
/// to `points` manually. `digest` is the hash of the new work.
pub(crate) fn work_changed_after_manual_grade(
    row: &str,
    points: f64,
    digest: &str,
) -> TypedDoubt<ManualGrade> {
    let text = format!(
        "The `--exceptions` file sets the student's grade to {points} points, but the submission \
         has changed since you set that grade. Should the grade also apply to the new submission? \
         If not, change `points` in that file."
    );
    let facts = [row, &stored_keys::manual_points(points), digest];
    TypedDoubt::new(Doubt::new(Topic::Exception, &facts, &text))
        .with_possibility(ManualGrade::Outdated, Role::IfDifferent)
        .with_accept(
            ManualGrade::Applies,
            "keep-manual-grade",
            "yes, keep the manual grade for the new submission",
        )
}

/// Creates the question for a student who uploaded the work `digest` after the instructor had
/// entered the hand-graded points.
pub(crate) fn upload_changed_after_hand_grading(
    row: &str,
    digest: &str,
) -> TypedDoubt<ManualGrade> {
    let text = "The graded upload has changed since you entered the hand-graded points. Do the \
                points still apply? If not, change `hand-graded` in the `--exceptions` file.";
    TypedDoubt::new(Doubt::new(Topic::Exception, &["hand-graded upload", row, digest], text))
        .with_possibility(ManualGrade::Outdated, Role::IfDifferent)
        .with_accept(ManualGrade::Applies, "same-points", "yes, keep the hand-graded points")
        .shared_as(&["hand-graded upload"], text)
}

/// Creates the question for partners who have different hand-graded points, and who uploaded the
/// different works `digests`. The teams may be those of another lab.
pub(crate) fn partners_look_separate(digests: &[&str]) -> TypedDoubt<Groups> {
    let text = "These partners uploaded different work, and have different hand-graded points. Are \
                they a team in this lab? If not, correct the teams.";
    TypedDoubt::new(Doubt::new(Topic::Exception, &[&["separate"], digests].concat(), text))
        .with_possibility(Groups::Tutorials, Role::IfDifferent)
        .with_accept(Groups::Teams, "one-team", "yes, grade one upload for all of them")
}

/// Whether a manual grade keeps its points or is scaled, after the maximum score has changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ManualScale {
    SamePoints,
    SamePercentage,
}

/// Creates the question for a manual grade of `points`, after the maximum score has changed from
/// `old` to `new`. `scaled` is the number of points that would keep the same percentage.
pub(crate) fn maximum_changed(
    row: &str,
    points: f64,
    old: f64,
    new: f64,
    scaled: f64,
) -> TypedDoubt<ManualScale> {
    let text = format!(
        "The `--exceptions` file sets the student's grade to {points} points. The maximum was \
         {old} points when you set that grade, and is now {new} points. Which grade should the \
         student get? You can also change `points` in that file."
    );
    let key = stored_keys::maximum_for_manual_points(points);
    let facts = [row, &key, &old.to_string(), &new.to_string()];
    let mut typed = TypedDoubt::new(Doubt::new(Topic::Exception, &facts, &text))
        .with_answer(
            ManualScale::SamePercentage,
            "scale",
            &format!("keep the percentage, and give {scaled} of {new} points"),
            Role::IfDifferent,
        )
        .named("same-percentage")
        .with_accept(
            ManualScale::SamePoints,
            "same-points",
            &format!("give {points} of {new} points"),
        );
    let for_many = format!(
        "The `--exceptions` file sets the grades of {{}} students. The maximum was {old} points \
         when you set these grades, and is now {new} points. Which grades should the students \
         get? You can also change `points` in that file."
    );
    typed = typed.shared_as(&["maximum", &old.to_string()], &for_many);
    let answers = typed.doubt.for_many.iter_mut().flat_map(|wording| &mut wording.answers);
    for (answer, meaning) in answers.zip(["keep each percentage", "keep each number of points"]) {
        meaning.clone_into(&mut answer.meaning);
    }
    typed
}

/// Whether points above their maximum in the exceptions file are intended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ExcessPoints {
    ExtraCredit,
    Mistyped,
}

/// Creates the question for `points` in the `column` of the exceptions file that exceed `maximum`.
pub(crate) fn above_maximum(
    row: &str,
    column: &str,
    points: f64,
    maximum: f64,
) -> TypedDoubt<ExcessPoints> {
    let text = |students: &str| {
        format!(
            "The column `{column}` of the `--exceptions` file gives {students} more than the \
             possible {maximum} points. Is that extra credit? If not, correct the file, or \
             `maximum` under [points] in grader.toml."
        )
    };
    let facts = ["above maximum", row, column, &points.to_string()];
    TypedDoubt::new(Doubt::new(Topic::Exception, &facts, &text("this student")))
        .with_possibility(ExcessPoints::Mistyped, Role::IfDifferent)
        .with_accept(ExcessPoints::ExtraCredit, "extra-credit", "yes, give these points")
        .shared_as(&["above maximum", column], &text("these {} students"))
}

/// Creates the question for work that ran out of time before all its tests had run. Such work may
/// be correct but slow.
pub(crate) fn out_of_time(row: &str, digest: &str) -> TypedDoubt<Completeness> {
    let text = |subject: &str| {
        format!(
            "{subject} did not finish the tests within the time limit. Should the unfinished tests \
             give no points? If not, run the command again with a higher `--submission-time`."
        )
    };
    let facts = [stored_keys::OUT_OF_TIME, &format!("{row} {digest}"), ""];
    let doubt = Doubt::new(Topic::Class, &facts, &text("The submission"));
    TypedDoubt::about_missing_work(doubt, "keep-score", "yes, count only the finished tests")
        .shared_as(&[stored_keys::OUT_OF_TIME], &text("The submissions of {} students"))
}

/// Why a student has no hand-graded points.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MissingPoints {
    NotEnteredYet,
    NoneEarned,
}

/// Creates the question for a student who has submitted the work `digest`, but has no points for
/// the hand-graded part of the lab.
pub(crate) fn no_hand_graded_points(
    row: &str,
    digest: &str,
    policy: &Policy,
) -> TypedDoubt<MissingPoints> {
    let cause = if policy.has_hand_graded_column {
        "The column `hand-graded` of the `--exceptions` file has no points for".to_owned()
    } else {
        format!(
            "The lab's `maximum` is {} points, but the tests give only {}. There are no \
             hand-graded points for",
            policy.lab_maximum(),
            policy.full_score
        )
    };
    let text = |students: &str| {
        format!(
            "{cause} {students}. Should the hand-graded part count as 0? If not, enter the points \
             in the column `hand-graded` of the `--exceptions` file."
        )
    };
    let facts = ["hand-graded", row, digest];
    TypedDoubt::new(Doubt::new(Topic::Exception, &facts, &text("this student")))
        .with_possibility(MissingPoints::NotEnteredYet, Role::IfDifferent)
        .with_accept(MissingPoints::NoneEarned, "give-zero", "yes, give 0 points for that part")
        .shared_as(&["hand-graded"], &text("these {} students"))
}

/// The possible interpretations of an uncertain test result, about which the instructor may be
/// asked.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Interpretation {
    AsReported,
    /// Tests that passed only on the real clock count as failed.
    SimulatedClock,
    /// Assumes that the runs without a verdict, and the runs that never started, would have passed.
    MightHavePassed,
    /// The safety checkers could not observe the student's Raft in some tests. Assumes that they
    /// would have found a violation in each of these tests.
    MightBeUnsafe,
    /// The safety checkers could not observe the student's Raft in some tests. Assumes that they
    /// would have found no violation.
    MightBeSafe,
}

/// Converts a `question` about an uncertain test result into a [`TypedDoubt`]. The question's ID
/// and text were stored with the test result, and are reused here.
pub(crate) fn about_result(question: &Question) -> TypedDoubt<Interpretation> {
    let mut doubt = Doubt::new(question.topic, &[&question.id], &question.text);
    doubt.id.clone_from(&question.id);
    let mut typed = TypedDoubt::new(doubt);
    for answer in &question.answers {
        let (value, role) = if answer.choice == ACCEPT {
            (Interpretation::AsReported, Role::Provisional)
        } else {
            (Interpretation::SimulatedClock, Role::IfDifferent)
        };
        typed = typed.with_answer(value, &answer.choice, &answer.meaning, role);
        typed.last_choice().name.clone_from(&answer.name);
    }
    if question.answers.iter().all(|answer| answer.choice != ACCEPT) {
        typed =
            typed.with_accept(Interpretation::AsReported, "keep-score", "keep the current score");
    }
    if question.topic == Topic::Unchecked {
        return typed
            .with_possibility(Interpretation::MightBeUnsafe, Role::IfDifferent)
            .with_possibility(Interpretation::MightBeSafe, Role::IfDifferent);
    }
    typed.with_possibility(Interpretation::MightHavePassed, Role::IfBetter)
}
