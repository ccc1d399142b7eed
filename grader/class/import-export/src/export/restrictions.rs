//! Asks about the grades that a platform will not accept, because they are above the maximum or
//! locked.

use reports::class::{Question, Topic};

use super::record::GradeChange;
use crate::answers::{Answers, confirmation};
use crate::sheet::Sheet;

/// Returns the unanswered question whether to reduce grades to the maximum of `sheet`.
pub(super) fn ask_about_cap(sheet: &Sheet, answers: &Answers) -> Option<Question> {
    let maximum = sheet.max_points.to_string();
    let text = format!(
        "The platform accepts no grade above {maximum} points, so the extra points would be lost. \
         Should higher grades be reduced to {maximum}? To keep the extra points, raise the maximum \
         both on the platform and under [points] in grader.toml."
    );
    let facts = ["capped", sheet.grade_heading(), &maximum];
    let question =
        confirmation(Topic::Gradebook, &facts, &text, "cap-grades", "yes, export the maximum");
    answers.choice(&question).is_none().then_some(question)
}

/// Asks whether the `locked` grades should stay on the platform. Returns the question for each
/// change, or `None` if the instructor has agreed.
pub(super) fn ask_about_locks(
    sheet: &Sheet,
    locked: &[&GradeChange<'_>],
    answers: &Answers,
) -> Vec<Option<Question>> {
    let text = "The list shows `No` under `Grade can be changed`, so the platform may skip the new \
                grade. Should the grade on the platform stay? If not, remove the lock or the \
                override on the platform, and download the list again.";
    let part = |change: &&GradeChange<'_>| {
        let facts = ["locked", &change.line.cells[sheet.id_column], &change.grade];
        confirmation(Topic::Gradebook, &facts, text, "keep-grade", "keep the grade on the platform")
    };
    let parts: Vec<Question> = locked.iter().map(part).collect();
    let shared = answers.combine(&parts, &["locked"]);
    let ask = |(part, choice): (Question, &Option<String>)| {
        choice.is_none().then(|| Question { id: shared.id.clone(), ..part })
    };
    parts.into_iter().zip(&shared.choices).map(ask).collect()
}
