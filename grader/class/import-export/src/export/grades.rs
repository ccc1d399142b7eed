//! Determines the grade that each line of the platform's student list should get.

use std::collections::BTreeMap;

use reports::class::{Class, Row, Status, Topic};

use super::record::GradeChange;
use super::{Circumstances, Omission};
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
    /// The IDs of the students who have no certain grade, grouped by reason.
    pub(super) left_out: BTreeMap<Omission, Vec<String>>,
}

impl<'a> WantedGrades<'a> {
    /// Scales the points in `class` to the maximum of `sheet`.
    pub(super) fn new(
        importer: &Importer,
        class: &'a Class,
        sheet: &'a Sheet,
        circumstances: &Circumstances,
    ) -> Self {
        let mut wanted = Self::default();
        let mut rows: BTreeMap<&str, &Row> =
            class.submissions.iter().map(|row| (row.id.as_str(), row)).collect();
        for line in &sheet.list.lines {
            let student_rows = take_rows_of(&mut rows, &line.id);
            let platform_grade = &line.cells[sheet.grade_column];
            let may_submit = circumstances.may_still_submit.contains(&line.id);
            match score_fraction(&student_rows, platform_grade, class.unmatched > 0, may_submit) {
                Ok(fraction) => {
                    let maximum = sheet.max_points;
                    let points = fraction * maximum;
                    let is_capped = !importer.accepts_bonus && points > maximum + 0.005;
                    wanted.changes.push(GradeChange {
                        line,
                        is_absent: is_absent(&student_rows),
                        is_capped,
                        rows: student_rows,
                        grade: format_points(if is_capped { maximum } else { points }),
                    });
                }
                Err(reason) => wanted.left_out.entry(reason).or_default().push(line.id.clone()),
            }
        }
        for id in rows.into_keys() {
            wanted.left_out.entry(Omission::Unlisted).or_default().push(id.to_owned());
        }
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

/// Returns a student's grade as a fraction of the maximum, or the reason why the grade is not
/// exported.
///
/// `rows` are the student's rows in the summary, and `platform_grade` is the grade that the
/// platform currently has. `has_unmatched` is true if some upload has not been matched with a
/// student. `may_submit` is true if the student's work could still arrive after the download.
fn score_fraction(
    rows: &[&Row],
    platform_grade: &str,
    has_unmatched: bool,
    may_submit: bool,
) -> Result<f64, Omission> {
    let first = rows.first().ok_or(Omission::Ungraded)?;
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
    let has_no_work = is_absent(rows) || rows.iter().all(has_only_hand_graded_points);
    match () {
        () if rows.iter().any(is_under_review) => Err(Omission::UnderReview),
        () if rows.iter().any(|row| row.is_outdated) => Err(Omission::Ungraded),
        () if is_excused => Err(Omission::Excused),
        () if has_no_work && has_unmatched => Err(Omission::MayOwnUpload),
        () if has_no_work && may_submit => Err(Omission::MayStillSubmit),
        () if rows.iter().any(|row| row.score != first.score) => Err(Omission::SeveralScores),
        () if fraction > MAX_SCORE_FRACTION => Err(Omission::TooHigh),
        () => Ok(fraction),
    }
}

/// Returns `true` if the student with these `rows` submitted nothing and has no manually set
/// points.
fn is_absent(rows: &[&Row]) -> bool {
    rows.iter().all(|row| row.progress() == Status::NoSubmission && row.earned.is_none())
}
