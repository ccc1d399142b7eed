//! Doubts about the grace days that a student has used in earlier labs.

use reports::class::Topic;
use reports::units::plural;

use super::TypedDoubt;
use crate::doubt::{Doubt, Role};
use crate::policy::{GraceDoubt, GraceProblem};
use crate::stored_keys;

/// Whether the old or the new number of used grace days applies, after the regrading of an earlier
/// lab has changed that number. A grace day is a late day without a penalty.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum GraceCount {
    Old,
    New,
}

/// Creates the doubt for a student whose number of grace days used in earlier labs has changed.
/// The number was `old` when this lab was graded, and is `new` now.
///
/// The instructor is not asked, because only the instructor's own commands change that number.
/// Versions up to 1.4 asked, and their stored answer `keep` must still apply.
pub(crate) fn count_changed(student: &str, old: u64, new: u64) -> TypedDoubt<GraceCount> {
    let text = format!(
        "When this submission was graded, the student had used {} in earlier labs. That number is \
         now {new}.",
        plural(old, "grace day")
    );
    let facts = [student, "grace", &old.to_string(), &new.to_string()];
    TypedDoubt::new(Doubt { is_silent: true, ..Doubt::new(Topic::Late, &facts, &text) })
        .with_answer(GraceCount::Old, "keep", "use the old number of grace days", Role::IfDifferent)
        .with_accept(GraceCount::New, "new-number", "use the new number of grace days")
}

/// How many grace days a student is assumed to have used, if the grades of an earlier lab do not
/// show that reliably. The grade is also computed with `Zero` and `All`, to find out whether the
/// number matters.
#[derive(Clone, Copy)]
pub(crate) enum GraceUsed {
    AsShown,
    Zero,
    All,
}

/// Creates the question for an earlier lab whose grades do not show reliably how many grace days
/// the student has used.
pub(crate) fn count_is_uncertain(student: &str, cause: &GraceDoubt) -> TypedDoubt<GraceUsed> {
    let lab = &cause.display_name;
    let reason = match cause.problem {
        GraceProblem::UnderReview => {
            format!("the student's grade in the lab `{lab}` is outdated, left out or under review")
        }
        GraceProblem::Unfinished => format!("the earlier lab `{lab}` is not completely graded"),
        GraceProblem::NotCounted => {
            format!("the grace days that were used in the earlier lab `{lab}` are not counted")
        }
        GraceProblem::UnmatchedRows => format!(
            "no row of the earlier lab `{lab}` clearly belongs to the student, and some rows with \
             grace days in that lab cannot be matched to a student in this class"
        ),
    };
    let remedy = match cause.problem {
        GraceProblem::NotCounted => "pass the previous lab's grades folder with `--earlier`",
        GraceProblem::UnmatchedRows => "grade both labs with a student list (`--list`)",
        GraceProblem::UnderReview | GraceProblem::Unfinished => {
            "grade that lab again with its complete student list, and answer its questions"
        }
    };
    let text = format!(
        "The number of remaining grace days is uncertain, because {reason}. Should the current \
         number be used anyway? If not, {remedy}."
    );
    let key = stored_keys::grace_doubt(cause);
    TypedDoubt::new(Doubt::new(Topic::Late, &[student, "grace", &key], &text))
        .with_possibility(GraceUsed::Zero, Role::IfDifferent)
        .with_possibility(GraceUsed::All, Role::IfDifferent)
        .with_accept(
            GraceUsed::AsShown,
            "current-number",
            "yes, use the number of grace days that the summary shows",
        )
        .shared_as(&["grace", &key], &text)
}
