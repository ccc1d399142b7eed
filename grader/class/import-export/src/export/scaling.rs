//! Checks an export that scales the points of the lab to a different maximum on the platform.
//!
//! The maxima may differ because a part of the lab is graded by hand, because some suites were not
//! selected, or because the setting `maximum` is outdated. Scaling is then wrong.

use reports::class::{Class, Question, Row, Topic};

use super::Circumstances;
use crate::answers::{Answers, confirmation};
use crate::sheet::{Sheet, format_points};

/// Returns the unanswered question whether to scale `class` from the maximum `from` to the maximum
/// of `sheet`. There is no question if the course has stated no points, because the tests' default
/// weights are always meant to be scaled.
pub(super) fn check(
    class: &Class,
    from: f64,
    sheet: &Sheet,
    circumstances: &Circumstances,
    answers: &Answers,
) -> Option<Question> {
    let has_bonus = |row: &Row| row.earned.is_some_and(|earned| row.score.points > earned);
    let is_stated = circumstances.has_suite_points || class.maximum.is_some();
    let stated = class.submissions.iter().filter(|row| is_stated || has_bonus(row));
    let highest = stated.max_by(|a, b| a.score.points.total_cmp(&b.score.points))?;
    let points = highest.unrounded.unwrap_or(highest.score).points;
    let column = sheet.grade_heading();
    let to = sheet.max_points;
    let text = format!(
        "The lab has {from} points, but `{column}` has a maximum of {to}. If all points are \
         scaled, the {} points of {} become {}. Is that right? If not, set `maximum` under \
         [points] in grader.toml to the points of the whole lab, including any hand-graded part.",
        highest.score.points,
        highest.id,
        format_points(points * to / from)
    );
    let question = confirmation(
        Topic::Gradebook,
        &["scaled", column, &from.to_string(), &to.to_string()],
        &text,
        "scale-grades",
        "yes, scale all grades, including any bonuses",
    );
    answers.choice(&question).is_none().then_some(question)
}
