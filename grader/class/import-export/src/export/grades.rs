//! Determines the grade that each line of the platform's student list should get.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::{Class, Row, Status, Topic};

use super::record::GradeChange;
use crate::facts::Facts;
use crate::names;
use crate::platform::Importer;
use crate::sheet::{Sheet, format_points};

/// The highest score that is exported, relative to the maximum points: 1.5 means 150 %. A higher
/// score is probably not a bonus but a mistake, such as points entered on a different scale.
const MAX_SCORE_FRACTION: f64 = 1.5;

/// The certain grades of a class, before they are compared with the grades on the platform.
#[derive(Default)]
pub(super) struct WantedGrades<'a> {
    pub(super) changes: Vec<GradeChange<'a>>,
    /// The listed students who have no certain grade, each with the reason.
    pub(super) left_out: Vec<String>,
    /// The IDs of the summary rows that belong to no line of the student list.
    pub(super) unlisted_rows: Vec<&'a str>,
    /// One warning for each grade that is capped at the maximum.
    pub(super) warnings: Vec<String>,
}

impl<'a> WantedGrades<'a> {
    /// Scales the points in `class` to the maximum of `sheet`.
    pub(super) fn new(importer: &Importer, class: &'a Class, sheet: &'a Sheet) -> Self {
        let mut wanted = Self::default();
        let mut rows: BTreeMap<&str, &Row> =
            class.submissions.iter().map(|row| (row.id.as_str(), row)).collect();
        for line in &sheet.list.lines {
            let id = &line.id;
            let student_rows = take_rows_of(&mut rows, id);
            let platform_grade = &line.cells[sheet.grade_column];
            let fraction = match score_fraction(&student_rows, platform_grade, class.unmatched > 0)
            {
                Ok(fraction) => fraction,
                Err(reason) => {
                    wanted.left_out.push(format!("{id} ({reason})"));
                    continue;
                }
            };
            let maximum = sheet.max_points;
            let points = fraction * maximum;
            let is_capped = !importer.accepts_bonus && points > maximum + 0.005;
            if is_capped {
                wanted.warnings.push(format!(
                    "the grade of {id} is capped at {maximum} points, because {} does not accept a \
                     grade above the maximum",
                    importer.platform
                ));
            }
            wanted.changes.push(GradeChange {
                line,
                is_absent: is_absent(&student_rows),
                rows: student_rows,
                grade: format_points(if is_capped { maximum } else { points }),
            });
        }
        wanted.unlisted_rows = rows.into_keys().collect();
        wanted
    }
}

/// Removes the summary rows of the student `id` from `rows`, and returns them.
fn take_rows_of<'a>(rows: &mut BTreeMap<&str, &'a Row>, id: &str) -> Vec<&'a Row> {
    let candidates = rows.range(id..).take_while(|(other, _)| other.starts_with(id));
    let student_rows: Vec<&Row> =
        candidates.map(|(_, row)| *row).filter(|row| names::is_in(&row.id, id)).collect();
    for row in &student_rows {
        rows.remove(row.id.as_str());
    }
    student_rows
}

/// Returns the IDs of the rows that have no final grade among the `changes`.
pub(super) fn waiting_rows<'a>(
    class: &'a Class,
    facts: &'a Facts,
    changes: &[GradeChange<'_>],
) -> BTreeSet<&'a String> {
    let all_rows = class.submissions.iter().map(|row| &row.id);
    let mut waiting_rows: BTreeSet<&String> =
        all_rows.chain(facts.contents.uploads.keys()).collect();
    for row in changes.iter().flat_map(|change| &change.rows) {
        waiting_rows.remove(&row.id);
    }
    waiting_rows
}

/// Returns a student's grade as a fraction of the maximum, or the reason why the grade is not
/// exported.
///
/// `rows` are the student's rows in the summary, and `platform_grade` is the grade that the
/// platform currently has. `has_unmatched` is true if some upload has not been matched with a
/// student.
fn score_fraction(rows: &[&Row], platform_grade: &str, has_unmatched: bool) -> Result<f64, String> {
    let Some(first) = rows.first() else { return Err("not graded yet".to_owned()) };
    // `N/A` means that the assignment is not assigned to the student.
    let is_excused =
        ["EX", "excused", "N/A"].iter().any(|mark| platform_grade.eq_ignore_ascii_case(mark));
    // Ignore questions that an earlier export asked about the platform's gradebook, because this
    // export asks them again. Any other unanswered question means that the grade may still change.
    let is_under_review =
        |row: &&Row| row.questions.iter().any(|question| question.topic != Topic::Gradebook);
    let has_only_hand_graded_points =
        |row: &&Row| row.progress() == Status::NoSubmission && row.hand_graded.is_some();
    let score = first.unrounded.unwrap_or(first.score);
    let fraction = if score.of > 0.0 { score.points / score.of } else { 0.0 };
    let reason = match () {
        () if rows.iter().any(is_under_review) => "under review",
        () if rows.iter().any(|row| row.is_outdated) => {
            "the grade is out of date; run `grader class` again"
        }
        () if is_excused => return Err(format!("marked as `{platform_grade}` on the platform")),
        () if has_unmatched
            && (is_absent(rows) || rows.iter().all(has_only_hand_graded_points)) =>
        {
            "has no submission, but may own an upload that is not matched to a student yet"
        }
        () if rows.iter().any(|row| row.score != first.score) => {
            "has several submissions with different scores; set `points` in the exceptions file"
        }
        () if fraction > MAX_SCORE_FRACTION => {
            let points = first.score.points;
            let max_points = first.score.of;
            return Err(format!(
                "{points} of {max_points} points is too high; check the exceptions file, and \
                 `maximum` under [points] in grader.toml"
            ));
        }
        () => return Ok(fraction),
    };
    Err(reason.to_owned())
}

/// Returns `true` if the student with these `rows` submitted nothing and has no manually set
/// points.
fn is_absent(rows: &[&Row]) -> bool {
    rows.iter().all(|row| row.progress() == Status::NoSubmission && row.earned.is_none())
}
