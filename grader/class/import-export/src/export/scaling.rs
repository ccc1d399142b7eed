//! Checks an export that scales the points of the tests to a different maximum on the platform.
//!
//! The maxima may differ because a part of the lab is graded by hand. Scaling is then wrong, and a
//! bonus that exceeds the points of the tests is the usual sign.

use reports::class::{Class, Question, Row, Topic};

use crate::answers::{Answers, confirmation};
use crate::sheet::{Sheet, format_points};

const ADVICE: &str = "If the lab has points that the tests do not give, set `maximum` under \
                      [points] in grader.toml to the points of the whole lab";

/// Checks the scaling of `class` from the maximum `from` to the maximum `to`. Returns an unanswered
/// question if a scaled grade exceeds `to`. Adds to `warnings` if a smaller bonus is scaled.
pub(super) fn check(
    class: &Class,
    (from, to): (f64, f64),
    sheet: &Sheet,
    answers: &Answers,
    warnings: &mut Vec<String>,
) -> Option<Question> {
    let has_bonus = |row: &&Row| row.earned.is_some_and(|earned| row.score.points > earned);
    let with_bonus = class.submissions.iter().filter(has_bonus);
    let highest = with_bonus.max_by(|a, b| a.score.points.total_cmp(&b.score.points))?;
    let (id, points) = (&highest.id, highest.score.points);
    let column = sheet.grade_heading();
    let effect = format!(
        "tests give up to {from} points, but `{column}` has a maximum of {to}. The export scales \
         all points, so the {points} points of {id} become {}",
        format_points(points * to / from)
    );
    let question = confirmation(
        Topic::Gradebook,
        &["scaled", column, &from.to_string(), &to.to_string()],
        &format!("The {effect}, which is above the maximum. Is that right? {ADVICE}."),
        "scale-grades",
        "yes, scale all grades, including the bonuses",
    );
    if answers.choice(&question).is_some() {
        return None;
    }
    if points > from + 0.005 {
        return Some(question);
    }
    warnings.push(format!("the {effect}. This includes points from the exceptions file. {ADVICE}"));
    None
}
