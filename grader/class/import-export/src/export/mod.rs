//! Exports the grades of a class as a file that a course platform can import.
//!
//! An import overwrites the grades on the platform. The file is therefore built only from the
//! platform's student list, and contains only grades that are certain. A student without a certain
//! grade gets no line, because an empty cell would erase the existing grade.

mod archives;
mod comments;
pub mod feedback;
mod grades;
mod omission;
mod record;
mod restrictions;
mod scaling;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::class::{Class, Line, Question};

use crate::answers::Answers;
use crate::facts::{ExportHistory, Facts};
use crate::platform::{Importer, PlatformId};
use crate::sheet::{Sheet, to_csv};
use crate::{Error, Result};
use feedback::{ExportedLines, Feedback};
use grades::WantedGrades;
pub use omission::Omission;
use record::CheckedChanges;

/// The suffix that marks an exported file as outdated.
pub const OLD_SUFFIX: &str = ".old";

/// The facts that an export needs, and that the summary of a class does not contain.
#[derive(Debug, Default)]
pub struct Circumstances {
    /// Whether the course has set the points of its suites.
    pub has_suite_points: bool,
    /// The IDs of the students who could still get points for work that came after the download.
    pub may_still_submit: BTreeSet<String>,
}

/// The grade file for a platform, together with the remarks and questions about the export.
#[derive(Debug)]
pub struct Export {
    /// The content of the grade file, as CSV.
    pub text: String,
    /// The number of grades in the file.
    pub grades: u64,
    /// The heading of the column that contains the grades.
    pub column: String,
    /// The maximum points in the grader and the maximum points on the platform, if they differ. The
    /// exported grades are then scaled.
    pub scaled: Option<(f64, f64)>,
    /// The IDs of the students who are not in the file, grouped by reason.
    pub left_out: BTreeMap<Omission, Vec<String>>,
    /// The students whose grade the platform will skip if an earlier export has been imported since
    /// the student list was downloaded.
    pub corrected: Vec<String>,
    /// Whether a student in the file submitted late.
    pub has_late_work: bool,
    /// The open review questions for the instructor, keyed by the ID of a row of the grade summary.
    /// The grade of each such row is omitted from the file until the question is answered.
    pub questions: BTreeMap<String, Question>,
    importer: &'static Importer,
    history: ExportHistory,
    sheet: Sheet,
    /// The platform's ID for each line of `sheet`.
    platform_ids: Vec<PlatformId>,
    /// The cells of each student's line in the grade file.
    lines: Vec<Vec<String>>,
}

impl Export {
    /// Adds this export to the history of exports in `facts`, so that later exports know which
    /// grades the grader wrote.
    pub fn record_in(&self, facts: &mut Facts) {
        let columns = facts.contents.exports.entry(self.importer.file()).or_default();
        columns.insert(self.column.clone(), self.history.clone());
    }

    /// Builds the feedback files for `class` from the reports in the folder `out`. If the platform
    /// can import comments, also generates a comment for each student. The comments are added to
    /// the grade file, or to a second CSV file in the result.
    pub fn add_feedback(&mut self, class: &Class, out: &Path) -> Feedback {
        let lines = ExportedLines {
            importer: self.importer,
            sheet: &self.sheet,
            platform_ids: &self.platform_ids,
            cells: &self.lines,
        };
        let recipients = lines.recipients(class);
        let mut feedback = feedback::pack(&lines, class, &recipients, out);
        if let Some(comments) = comments::generate(&lines, class, &recipients, out) {
            let has_new_comments = comments.unchanged_students.len() < recipients.len();
            if comments.unchanged_students.is_empty() {
                self.text = comments.worksheet;
            } else if has_new_comments {
                feedback.worksheet = Some(comments.worksheet);
            }
            feedback.kept_comments = comments.unchanged_students;
        }
        feedback
    }
}

impl Importer {
    /// Returns the name of the exported grade file in the output folder of the class.
    pub fn file(&self) -> String {
        format!("{}.csv", self.name)
    }

    /// Returns the name that the grade file has while it is outdated.
    pub fn old_file(&self) -> String {
        self.file() + OLD_SUFFIX
    }

    /// Returns the platform's ID for each line of `sheet`. Fails if an ID is invalid, or differs
    /// from the student's ID in the download.
    fn checked_ids(&self, class: &Class, sheet: &Sheet) -> Result<Vec<PlatformId>> {
        let Self { name: flag, platform, .. } = *self;
        let user_ids =
            class.submissions.iter().filter(|row| row.handed_in.platform == Some(platform));
        let user_ids: BTreeMap<&str, &str> =
            user_ids.filter_map(|row| Some((&*row.id, row.handed_in.user.as_deref()?))).collect();
        let checked_id = |Line { id, cells }: &Line| {
            let cell = &cells[sheet.id_column];
            let reason = match ((self.parse_id)(cell), user_ids.get(&**id)) {
                (None, _) => format!("`{cell}` in the student list is not a valid {platform} ID"),
                (Some(listed), Some(user)) if (self.parse_id)(user).as_ref() != Some(&listed) => {
                    format!(
                        "a student has the ID {user} in the download, but the ID `{cell}` in the \
                         student list"
                    )
                }
                (Some(listed), _) => return Ok(listed),
            };
            Err(Error::input(format!(
                "--export {flag}: {reason}. Check that the download and the student list are both \
                 from this assignment, and that no spreadsheet program has changed the IDs"
            )))
        };
        sheet.list.lines.iter().map(checked_id).collect()
    }

    /// Exports the grades of `class`, assuming that there was no earlier export. Fails if the
    /// assignment, its maximum points or the students' IDs on the platform are uncertain.
    pub fn export(&'static self, class: &Class) -> Result<Export> {
        self.export_after(class, &Circumstances::default(), &Facts::default(), &Answers::default())
    }

    /// Exports the grades like [`export`](Self::export), but takes into account the earlier exports
    /// that are recorded in `facts`.
    pub fn export_after(
        &'static self,
        class: &Class,
        circumstances: &Circumstances,
        facts: &Facts,
        answers: &Answers,
    ) -> Result<Export> {
        let sheet = (self.build_sheet)(class)?;
        let platform_ids = self.checked_ids(class, &sheet)?;
        let class_max = class.submissions.iter().map(|row| row.score.of).fold(0.0, f64::max);
        let WantedGrades { changes, mut left_out } =
            WantedGrades::new(self, class, &sheet, circumstances);
        let scaled =
            ((sheet.max_points - class_max).abs() > 0.005).then_some((class_max, sheet.max_points));
        let scale_question =
            scaled.and_then(|_| scaling::check(class, class_max, &sheet, circumstances, answers));
        let checked =
            CheckedChanges::check(self, &sheet, &changes, scale_question.as_ref(), facts, answers);
        for (reason, ids) in checked.omitted {
            left_out.entry(reason).or_default().extend(ids);
        }
        let list = &sheet.list;
        let points_line = Some(&list.points_possible).filter(|cells| !cells.is_empty());
        Ok(Export {
            text: to_csv(&list.headings, points_line.into_iter().chain(&checked.lines)),
            grades: checked.lines.len() as u64,
            column: sheet.grade_heading().to_owned(),
            scaled,
            left_out,
            corrected: checked.corrected,
            has_late_work: checked.has_late_work,
            questions: checked.questions,
            importer: self,
            history: checked.history,
            sheet,
            platform_ids,
            lines: checked.lines,
        })
    }
}

#[cfg(test)]
mod tests;
