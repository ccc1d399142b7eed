//! An export is a change to a gradebook. It replaces only the grades that we exported ourselves;
//! any other may have been given by hand, or for another assignment.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::{Line, Question, Row, Topic};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::{Gradebook, Sheet};
use crate::facts::Facts;
use crate::files::{self, LIST_CAP, Links};
use crate::review::{ACCEPT, Answers, answer, doubt};
use crate::table::column::is_blank;

/// The answer by which the platform keeps its grade.
const KEEP: &str = "keep";

/// Grades by the platform's ids.
type Grades = BTreeMap<String, String>;

/// What was exported into one column of a gradebook.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Exported {
    /// Each student's grade in the last export that had one.
    last: Grades,
    /// A hash of the column as the list had it then.
    column: String,
    /// `last` as it was when that list came. The list cannot know of later exports.
    before: Grades,
    /// Each student's cell as the last list had it, and how often it has changed. An answer about
    /// a grade does not hold when that grade is entered again.
    cells: BTreeMap<String, (String, u64)>,
    /// The content of the rows, by their ids.
    uploads: BTreeMap<String, String>,
}

/// A certain grade for a line of the gradebook.
pub(super) struct Change<'a> {
    pub(super) line: &'a Line,
    pub(super) rows: Vec<&'a Row>,
    pub(super) grade: String,
    /// Whether the student handed in nothing.
    pub(super) is_absent: bool,
}

/// The changes that may be made.
pub(super) struct Changes {
    /// The cells of each line, with its new grade.
    pub(super) lines: Vec<Vec<String>>,
    /// Each student who is left out, with the reason.
    pub(super) refused: Vec<String>,
    /// The open questions, by the ids of their rows.
    pub(super) questions: BTreeMap<String, Question>,
    pub(super) record: Exported,
}

impl Changes {
    /// Sorts the `wanted` changes by what the platform has.
    pub(super) fn of(
        gradebook: Gradebook,
        sheet: &Sheet,
        wanted: Vec<Change<'_>>,
        facts: &Facts,
        answers: &Answers,
    ) -> Self {
        let mut record = Exported::of(gradebook, sheet, facts);
        let is_open = |question: &Question| answers.choice(question).is_none();
        let of_assignment = record.ask_about_assignment(sheet, facts).filter(is_open);
        if of_assignment.is_none() {
            record.uploads.clone_from(&facts.noted.uploads);
        }
        let foreign = wanted.iter().filter(|change| record.is_foreign(sheet, change));
        let foreign: Vec<_> = foreign.filter(|change| !change.is_absent).collect();
        let is_most = foreign.len() > 1 && foreign.len() * 2 > wanted.len();
        let for_all = is_most.then(|| ask_to_replace(sheet, &record, &foreign));
        let (mut lines, mut refused, mut questions) = (Vec::new(), Vec::new(), BTreeMap::new());
        for change in &wanted {
            let Line { id, cells } = change.line;
            let (there, is_foreign) = (&cells[sheet.grades], record.is_foreign(sheet, change));
            let asked = of_assignment.clone().or_else(|| {
                let own =
                    || for_all.clone().unwrap_or_else(|| ask_to_replace(sheet, &record, &[change]));
                (is_foreign && !change.is_absent).then(own)
            });
            match asked.map(|asked| (answers.choice(&asked), asked)) {
                Some((None, asked)) => {
                    let why = if of_assignment.is_some() {
                        "it may be for another assignment".to_owned()
                    } else {
                        format!("the platform has {there}")
                    };
                    refused.push(format!("{id} ({why}; `grader class` asks about it)"));
                    questions.extend(change.rows.iter().map(|row| (row.id.clone(), asked.clone())));
                }
                choice
                    if is_foreign
                        && !matches!(&choice, Some((Some(word), _)) if word == ACCEPT) =>
                {
                    refused.push(format!("{id} (keeps the platform's {there})"));
                }
                _ => {
                    let mut cells = cells.clone();
                    cells[sheet.grades].clone_from(&change.grade);
                    record.last.insert(cells[sheet.ids].clone(), change.grade.clone());
                    lines.push(cells);
                }
            }
        }
        Self { lines, refused, questions, record }
    }
}

impl Exported {
    /// The record for the column of `sheet`, as its list can know it.
    fn of(gradebook: Gradebook, sheet: &Sheet, facts: &Facts) -> Self {
        let mut this = match facts.noted.exports.get(gradebook.file()) {
            Some(columns) => columns.get(sheet.column()).cloned().unwrap_or_default(),
            None => Self { last: in_file(gradebook, sheet, facts), ..Self::default() },
        };
        let cells = sheet.list.lines.iter().map(|line| line.cells[sheet.grades].as_str());
        let column = format!("{:016x}", xxh3_64(cells.collect::<Vec<_>>().join("\0").as_bytes()));
        if this.column != column {
            (this.column, this.before) = (column, this.last.clone());
        }
        for Line { cells, .. } in &sheet.list.lines {
            let there = &cells[sheet.grades];
            let (cell, changes) = this.cells.entry(cells[sheet.ids].clone()).or_default();
            *changes += u64::from(cell != there);
            cell.clone_from(there);
        }
        this
    }

    /// Whether `change` would replace a grade that is not ours.
    fn is_foreign(&self, sheet: &Sheet, change: &Change<'_>) -> bool {
        let (id, there) = (&change.line.cells[sheet.ids], &change.line.cells[sheet.grades]);
        let points = |cell: &str| cell.replace(',', ".").parse::<f64>().ok();
        let is_there = |grade: &String| {
            points(grade)
                .zip(points(there))
                .is_some_and(|(ours, there)| (ours - there).abs() < 0.006)
        };
        let ours = [Some(&change.grade), self.last.get(id), self.before.get(id)];
        !is_blank(there) && !ours.into_iter().flatten().any(is_there)
    }

    /// Asks if most uploads differ from those of the last export, as for the next assignment.
    fn ask_about_assignment(&self, sheet: &Sheet, facts: &Facts) -> Option<Question> {
        let today = &facts.noted.uploads;
        // A row may have another id by now.
        let kept: BTreeSet<&String> = today.values().collect();
        let changed = self.uploads.values().filter(|content| !kept.contains(content));
        let (changed, column) = (changed.count(), sheet.column());
        let text = format!(
            "{changed} of {} uploads differ from those of the last export: are they still for the \
             column `{column}`? If not, name today's list and assignment, and another --out.",
            self.uploads.len()
        );
        let contents = today.iter().flat_map(|(id, content)| [id.as_str(), content]);
        let facts: Vec<&str> = [column].into_iter().chain(contents).collect();
        let is_most = changed > 1 && changed * 2 > self.uploads.len();
        is_most.then(|| doubt(Topic::Gradebook, &facts, &text, "they are for that column"))
    }
}

impl Sheet {
    fn column(&self) -> &str {
        &self.list.headings[self.grades]
    }
}

/// Asks whether `changes` replace what the platform has.
fn ask_to_replace(sheet: &Sheet, record: &Exported, changes: &[&Change<'_>]) -> Question {
    let column = sheet.column();
    let text = match changes {
        [Change { line, grade, .. }] => format!(
            "The column `{column}` has {}, which is not what was exported last: does {grade} \
             replace it?",
            line.cells[sheet.grades]
        ),
        _ => format!(
            "The column `{column}` has {} grades that are not those exported last, so it may be \
             another assignment's: are they replaced?",
            changes.len()
        ),
    };
    let fact = |Change { line, grade, .. }: &&Change<'_>| {
        let id = &line.cells[sheet.ids];
        let (there, changes) = &record.cells[id];
        format!("{id} {there} {changes} {grade}\0")
    };
    let cells: String = changes.iter().map(fact).collect();
    let mut asked =
        doubt(Topic::Gradebook, &[column, &cells], &text, "replace what the platform has");
    asked.answers.insert(0, answer(KEEP, "keep what the platform has"));
    asked
}

/// The grades for the column of `sheet` in the exported file. Version 1.0 kept no other record.
fn in_file(gradebook: Gradebook, sheet: &Sheet, facts: &Facts) -> Grades {
    let file = Some(facts.out.join(gradebook.file())).filter(|_| facts.out.is_dir());
    let bytes = file.and_then(|file| files::bytes(&file, LIST_CAP, Links::Followed).ok());
    let text = files::decoded(&bytes.unwrap_or_default()).0;
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    if reader.headers().ok().and_then(|headings| headings.get(sheet.grades)) != Some(sheet.column())
    {
        return Grades::new();
    }
    let grade = |line: csv::StringRecord| {
        Some((line.get(sheet.ids)?.to_owned(), line.get(sheet.grades)?.to_owned()))
    };
    reader.into_records().flatten().filter_map(grade).collect()
}
