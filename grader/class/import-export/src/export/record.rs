//! Decides which grades in a gradebook an export may replace. Without asking, an export replaces
//! only grades that the grader exported earlier. Any other grade may have been entered by hand, or
//! may belong to another assignment.
//!
//! A newer student list shows the grades on the platform, and so reveals which export the
//! instructor imported. From then on, a grade from an older export counts as entered by hand. If a
//! student submitted nothing and has a grade that counts as entered by hand, the export omits the
//! student without asking.

use std::collections::BTreeMap;

use reports::class::{Line, Question, Row, Topic};

use super::{Omission, restrictions};
use crate::answers::{ACCEPT, Answers, confirmation, named_answer};
use crate::facts::{ExportHistory, Facts, GradesById};
use crate::files::{self, Links, MAX_LIST_BYTES};
use crate::platform::Importer;
use crate::sheet::Sheet;
use crate::table::column::is_blank;

/// The answer that leaves the existing grade on the platform unchanged.
const KEEP_ANSWER: &str = "keep";

/// A final grade that the export would write to one line of the gradebook.
pub(crate) struct GradeChange<'a> {
    pub(crate) line: &'a Line,
    pub(crate) rows: Vec<&'a Row>,
    pub(crate) grade: String,
    /// Whether the student submitted nothing.
    pub(crate) is_absent: bool,
    /// Whether `grade` was reduced to the platform's maximum.
    pub(crate) is_capped: bool,
}

/// The result of checking new grades against the grades on the course platform. Contains the lines
/// that may be exported, and the questions for the instructor.
#[derive(Default)]
pub(crate) struct CheckedChanges {
    /// The cells of each exported line, including the new grade.
    pub(crate) lines: Vec<Vec<String>>,
    /// The IDs of the students who are omitted from the export, grouped by reason.
    pub(crate) omitted: BTreeMap<Omission, Vec<String>>,
    /// The students whose grade the platform will skip if an earlier export has been imported since
    /// the student list was downloaded.
    pub(crate) corrected: Vec<String>,
    /// Whether an exported student submitted late.
    pub(crate) has_late_work: bool,
    /// The unanswered questions for the instructor about existing grades, keyed by the ID of the
    /// summary row.
    pub(crate) questions: BTreeMap<String, Question>,
    pub(crate) history: ExportHistory,
}

impl CheckedChanges {
    /// Compares the `wanted` changes with the grades on the platform, and decides which changes are
    /// exported. Nothing is exported if there is a `scale_question`.
    pub(crate) fn check(
        importer: &Importer,
        sheet: &Sheet,
        wanted: &[GradeChange<'_>],
        scale_question: Option<&Question>,
        facts: &Facts,
        answers: &Answers,
    ) -> Self {
        let history = ExportHistory::load(importer, sheet, facts);
        let foreign = wanted.iter().filter(|change| history.replaces_foreign_grade(sheet, change));
        let foreign = foreign.filter(|change| !change.is_absent && scale_question.is_none());
        let mut decisions =
            history.resolve_conflicts(sheet, &foreign.collect::<Vec<_>>(), wanted, answers);
        let mut checked = Self { history, ..Self::default() };
        let mut locked = Vec::new();
        for change in wanted {
            let Line { id, cells } = change.line;
            let is_foreign = checked.history.replaces_foreign_grade(sheet, change);
            let is_new = !is_same_grade(&cells[sheet.grade_column], &change.grade);
            match scale_question.cloned().map(Err).or_else(|| decisions.remove(&**id)) {
                Some(Err(question)) => checked.omit(change, Some(question)),
                choice
                    if is_foreign && !matches!(&choice, Some(Ok(answer)) if answer == ACCEPT) =>
                {
                    checked.omit(change, None);
                }
                _ if is_new && sheet.locked.contains(id) => locked.push(change),
                _ if change.is_capped
                    && let Some(question) = restrictions::ask_about_cap(sheet, answers) =>
                {
                    checked.omit(change, Some(question));
                }
                _ => checked.add_line(importer, sheet, change),
            }
        }
        let lock_questions = restrictions::ask_about_locks(sheet, &locked, answers);
        for (change, question) in locked.into_iter().zip(lock_questions) {
            checked.omit(change, question);
        }
        checked
    }

    /// Leaves `change` out of the export. Without a `question`, the grade on the platform stays.
    fn omit(&mut self, change: &GradeChange<'_>, question: Option<Question>) {
        let mut reason = Omission::KeepsPlatformGrade;
        if let Some(question) = question {
            self.questions.extend(change.rows.iter().map(|row| (row.id.clone(), question.clone())));
            reason = Omission::UnderReview;
        }
        self.omitted.entry(reason).or_default().push(change.line.id.clone());
    }

    /// Adds `change` to the export and to the history.
    fn add_line(&mut self, importer: &Importer, sheet: &Sheet, change: &GradeChange<'_>) {
        let mut cells = change.line.cells.clone();
        let id = &cells[sheet.id_column];
        let existing = &cells[sheet.grade_column];
        self.history.record_grade(id, &change.grade);
        let is_new = !is_same_grade(existing, &change.grade);
        let is_unseen = |grade: &String| *grade != change.grade && !is_same_grade(grade, existing);
        if importer.skips_changed_grades
            && is_new
            && self.history.exported_grades(id).any(is_unseen)
        {
            self.corrected.push(change.student_label());
        }
        self.has_late_work |= change.rows.iter().any(|row| row.days_late > Some(0));
        let grade = if is_new && change.grade == "0" { importer.zero } else { &change.grade };
        grade.clone_into(&mut cells[sheet.grade_column]);
        self.lines.push(cells);
    }
}

impl GradeChange<'_> {
    /// Returns the student's ID and name for messages, such as "502 (Bob Ohm)".
    fn student_label(&self) -> String {
        let id = &self.line.id;
        let name = self.rows.iter().find_map(|row| row.name.as_ref()).filter(|name| *name != id);
        name.map_or_else(|| id.clone(), |name| format!("{id} ({name})"))
    }
}

impl ExportHistory {
    /// Loads the export history for the grade column of `sheet`, and updates the history with the
    /// grades that the student list currently shows.
    fn load(importer: &Importer, sheet: &Sheet, facts: &Facts) -> Self {
        let mut history = match facts.contents.exports.get(&importer.file()) {
            Some(columns) => columns.get(sheet.grade_heading()).cloned().unwrap_or_default(),
            None => {
                Self { last: grades_in_exported_file(importer, sheet, facts), ..Self::default() }
            }
        };
        for (id, grade) in std::mem::take(&mut history.before) {
            if history.last.get(&id) != Some(&grade) {
                history.earlier.insert(id, vec![grade]);
            }
        }
        for Line { cells, .. } in &sheet.list.lines {
            let (id, existing) = (&cells[sheet.id_column], &cells[sheet.grade_column]);
            let (cell, change_count) = history.cells.entry(id.clone()).or_default();
            *change_count += u64::from(cell != existing);
            cell.clone_from(existing);
            let imported_index =
                history.exported_grades(id).position(|grade| is_same_grade(grade, existing));
            if let Some((index, earlier)) = imported_index.zip(history.earlier.get_mut(id)) {
                earlier.drain(..index);
            }
        }
        history.earlier.retain(|_, grades| !grades.is_empty());
        history
    }

    /// Returns the grades that were exported for the student `id`, oldest first. The platform may
    /// currently have any of them, because the instructor may not have imported every export.
    fn exported_grades(&self, id: &str) -> impl Iterator<Item = &String> {
        self.earlier.get(id).into_iter().flatten().chain(self.last.get(id))
    }

    /// Records that `grade` is exported for the student `id`.
    fn record_grade(&mut self, id: &str, grade: &str) {
        let last = self.last.insert(id.to_owned(), grade.to_owned());
        if let Some(last) = last.filter(|last| last != grade) {
            self.earlier.entry(id.to_owned()).or_default().push(last);
        }
    }

    /// Returns `true` if `change` would overwrite a grade that did not come from the grader, such
    /// as a grade that was entered by hand. Returns `false` if the old and new grades are equal.
    fn replaces_foreign_grade(&self, sheet: &Sheet, change: &GradeChange<'_>) -> bool {
        let (id, existing) =
            (&change.line.cells[sheet.id_column], &change.line.cells[sheet.grade_column]);
        let mut known_grades = self.exported_grades(id).chain([&change.grade]);
        !is_blank(existing) && !known_grades.any(|grade| is_same_grade(grade, existing))
    }

    /// Asks whether to overwrite grades that did not come from the grader. `wanted` contains all
    /// grade changes of the export, and `foreign` contains those that would overwrite such a grade.
    ///
    /// Returns the instructor's answer for each change in `foreign`, keyed by student ID. If there
    /// is no answer yet, the value is the question. If most changes in `wanted` need an answer, a
    /// single question is asked for all of them.
    fn resolve_conflicts<'a>(
        &self,
        sheet: &Sheet,
        foreign: &[&GradeChange<'a>],
        wanted: &[GradeChange<'_>],
        answers: &Answers,
    ) -> BTreeMap<&'a str, Result<String, Question>> {
        let column = sheet.grade_heading();
        let fact = |GradeChange { line, grade, .. }: &&GradeChange<'_>| {
            let id = &line.cells[sheet.id_column];
            let (existing, changes) = &self.cells[id];
            format!("{id} {existing} {changes} {grade}\0")
        };
        let part = |change: &&GradeChange<'_>| {
            let text = format!(
                "The gradebook column `{column}` already contains the grade {}, which did not come \
                 from the last export. Should the new grade {} replace the existing grade?",
                change.line.cells[sheet.grade_column], change.grade
            );
            replacement_question(&[column, &fact(change)], &text)
        };
        let parts: Vec<Question> = foreign.iter().map(part).collect();
        let shared =
            answers.combine(&parts, &[column, &foreign.iter().map(fact).collect::<String>()]);
        let open = shared.open(foreign).len();
        let combined = (open > 1 && open * 2 > wanted.len()).then(|| {
            let text = format!(
                "The gradebook column `{column}` already contains {open} grades that did not come \
                 from the last export, so the column may belong to another assignment. Should the \
                 new grades replace the existing grades?"
            );
            Question { id: shared.id, ..replacement_question(&[], &text) }
        });
        let decisions = shared.choices.into_iter().zip(parts);
        let decisions =
            decisions.map(|(choice, question)| choice.ok_or(combined.clone().unwrap_or(question)));
        foreign.iter().map(|change| change.line.id.as_str()).zip(decisions).collect()
    }
}

fn replacement_question(facts: &[&str], text: &str) -> Question {
    let mut question = confirmation(
        Topic::Gradebook,
        facts,
        text,
        "replace-grade",
        "replace the grade on the platform",
    );
    question
        .answers
        .insert(0, named_answer(KEEP_ANSWER, "keep-grade", "keep the grade on the platform"));
    question
}

fn parse_points(cell: &str) -> Option<f64> {
    cell.replace(',', ".").parse().ok()
}

/// Returns `true` if two cells contain the same grade, at the precision that a platform displays.
fn is_same_grade(first: &str, second: &str) -> bool {
    parse_points(first)
        .zip(parse_points(second))
        .is_some_and(|(first, second)| (first - second).abs() < 0.006)
}

/// Reads the grades from the CSV file that the previous export wrote. Returns no grades if that
/// file is for a different grade column than `sheet`. This is needed because version 1.0 of the
/// grader stored no other record of its exports.
fn grades_in_exported_file(importer: &Importer, sheet: &Sheet, facts: &Facts) -> GradesById {
    let file = facts.out_folder.is_dir().then(|| facts.out_folder.join(importer.old_file()));
    let bytes = file.and_then(|file| files::bytes(&file, MAX_LIST_BYTES, Links::Followed).ok());
    let text = files::decoded(&bytes.unwrap_or_default()).0;
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    if reader.headers().ok().and_then(|headings| headings.get(sheet.grade_column))
        != Some(sheet.grade_heading())
    {
        return GradesById::new();
    }
    let grade = |line: csv::StringRecord| {
        Some((line.get(sheet.id_column)?.to_owned(), line.get(sheet.grade_column)?.to_owned()))
    };
    reader.into_records().flatten().filter_map(grade).collect()
}
