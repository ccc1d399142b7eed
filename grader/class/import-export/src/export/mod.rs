//! Exports the grades of a class as a file that a course platform can import.
//!
//! An import overwrites the grades on the platform. The file is therefore built only from the
//! platform's student list, and contains only grades that are certain. A student without a certain
//! grade gets no line, because an empty cell would erase the existing grade.

mod archives;
mod comments;
pub mod feedback;
mod grades;
mod record;
mod scaling;

use std::collections::BTreeMap;
use std::path::Path;

use reports::class::{Class, Line, Question};
use reports::units::plural;

use crate::answers::Answers;
use crate::facts::{ExportHistory, Facts};
use crate::platform::{Importer, PlatformId};
use crate::sheet::{Sheet, to_csv};
use crate::{Error, Result};
use feedback::{ExportedLines, Feedback};
use grades::WantedGrades;
use record::CheckedChanges;

/// The grade file for a platform, together with the warnings and questions about the export.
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
    /// Warnings for the instructor, for example about students who were omitted from the file, or
    /// whose grades were capped or lowered.
    pub warnings: Vec<String>,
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
                "--export {flag}: {reason}. Download this assignment's student list again, and do \
                 not save the file from a spreadsheet program"
            )))
        };
        sheet.list.lines.iter().map(checked_id).collect()
    }

    /// Returns the warnings about the students who are `left_out` of the export, whose grade is
    /// `lowered`, or who get new `zeros`.
    fn warnings_about_students(
        &self,
        left_out: &[String],
        lowered: &[String],
        zeros: &[String],
    ) -> Vec<String> {
        let mut warnings = Vec::new();
        if !left_out.is_empty() {
            warnings.push(format!(
                "these students are left out of {}: {}",
                self.file(),
                left_out.join(", ")
            ));
        }
        if !lowered.is_empty() {
            let grades = plural(lowered.len() as u64, "grade");
            warnings.push(format!(
                "importing {} will lower {grades}: {}",
                self.file(),
                lowered.join(", ")
            ));
        }
        if self.may_skip_zero && !zeros.is_empty() {
            warnings.push(format!(
                "some versions of {} do not import a grade of 0. After the import, check the \
                 grades of these students: {}",
                self.platform,
                zeros.join(", ")
            ));
        }
        warnings
    }

    /// Exports the grades of `class`, assuming that there was no earlier export. Fails if the
    /// assignment, its maximum points or the students' IDs on the platform are uncertain.
    pub fn export(&'static self, class: &Class) -> Result<Export> {
        self.export_after(class, &Facts::default(), &Answers::default())
    }

    /// Exports the grades like [`export`](Self::export), but takes into account the earlier exports
    /// that are recorded in `facts`.
    pub fn export_after(
        &'static self,
        class: &Class,
        facts: &Facts,
        answers: &Answers,
    ) -> Result<Export> {
        let sheet = (self.build_sheet)(class)?;
        let platform_ids = self.checked_ids(class, &sheet)?;
        let class_max = class.submissions.iter().map(|row| row.score.of).fold(0.0, f64::max);
        let WantedGrades { changes, mut left_out, unlisted_rows, mut warnings } =
            WantedGrades::new(self, class, &sheet);
        let waiting_rows = grades::waiting_rows(class, facts, &changes);
        let scaled =
            ((sheet.max_points - class_max).abs() > 0.005).then_some((class_max, sheet.max_points));
        let guessed_scale = scaled.filter(|_| class.maximum.is_none());
        let scale_question = guessed_scale
            .and_then(|scale| scaling::check(class, scale, &sheet, answers, &mut warnings));
        let CheckedChanges { lines, omitted, lowered, new_zeros, questions, history } =
            CheckedChanges::check(
                self,
                &sheet,
                changes,
                &waiting_rows,
                scale_question,
                facts,
                answers,
            );
        let Sheet { ref list, grade_column, .. } = sheet;
        left_out.extend(omitted);
        let describe_unlisted = |id| format!("{id} (not on the platform's student list)");
        left_out.extend(unlisted_rows.into_iter().map(describe_unlisted));
        warnings.extend(self.warnings_about_students(&left_out, &lowered, &new_zeros));
        let points_line = Some(&list.points_possible).filter(|cells| !cells.is_empty());
        Ok(Export {
            text: to_csv(&list.headings, points_line.into_iter().chain(&lines)),
            grades: lines.len() as u64,
            column: list.headings[grade_column].clone(),
            scaled,
            warnings,
            questions,
            importer: self,
            history,
            sheet,
            platform_ids,
            lines,
        })
    }
}

#[cfg(test)]
mod tests;
