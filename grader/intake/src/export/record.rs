//! An export is a change to a gradebook. It replaces only the grades that we exported ourselves;
//! any other may have been given by hand, or for another assignment.
//!
//! A later list shows which of our exports was imported. From then on, a grade from an export
//! before that one is treated like a grade that was given by hand. If a student handed in nothing
//! and has such a grade, the export leaves the student out and does not ask.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::{Line, Question, Row, Topic};

use crate::answers::{ACCEPT, Answers, answer, doubt, id_of};
use crate::facts::{Exported, Facts, Grades};
use crate::files::{self, LIST_CAP, Links};
use crate::names::Ids;
use crate::platform::Importer;
use crate::sheet::Sheet;
use crate::table::column::is_blank;

/// The answer by which the platform keeps its grade.
const KEEP: &str = "keep";

/// A certain grade for a line of the gradebook.
pub(crate) struct Change<'a> {
    pub(crate) line: &'a Line,
    pub(crate) rows: Vec<&'a Row>,
    pub(crate) grade: String,
    /// Whether the student handed in nothing.
    pub(crate) is_absent: bool,
}

/// The changes that may be made.
pub(crate) struct Changes {
    /// The cells of each line, with its new grade.
    pub(crate) lines: Vec<Vec<String>>,
    /// Each student who is left out, with the reason.
    pub(crate) refused: Vec<String>,
    /// Each student who gets less than was exported or than the platform has, with both grades.
    pub(crate) lowered: Vec<String>,
    /// Each student who gets 0, and does not have that on the platform yet.
    pub(crate) zeros: Vec<String>,
    /// The open questions, by the ids of their rows.
    pub(crate) questions: BTreeMap<String, Question>,
    pub(crate) record: Exported,
}

impl Changes {
    /// Sorts the `wanted` changes by what the platform has.
    pub(crate) fn of(
        importer: &Importer,
        sheet: &Sheet,
        wanted: Vec<Change<'_>>,
        facts: &Facts,
        answers: &Answers,
    ) -> Self {
        let mut record = Exported::of(importer, sheet, facts);
        let of_assignment = record.ask_about_assignment(sheet, facts, answers);
        if of_assignment.is_none() {
            record.uploads.clone_from(&facts.noted.uploads);
        }
        let foreign = wanted.iter().filter(|change| record.is_foreign(sheet, change));
        let foreign = foreign.filter(|change| !change.is_absent && of_assignment.is_none());
        let mut decisions = record.decide(sheet, &foreign.collect::<Vec<_>>(), &wanted, answers);
        let (mut lines, mut refused, mut lowered, mut questions) =
            (Vec::new(), Vec::new(), Vec::new(), BTreeMap::new());
        let mut zeros = Vec::new();
        for change in &wanted {
            let Line { id, cells } = change.line;
            let (there, is_foreign) = (&cells[sheet.grades], record.is_foreign(sheet, change));
            match of_assignment.clone().map(Err).or_else(|| decisions.remove(&**id)) {
                Some(Err(asked)) => {
                    let why = if of_assignment.is_some() {
                        "it may be for another assignment".to_owned()
                    } else {
                        format!("the platform has {there}")
                    };
                    refused.push(format!("{id} ({why}; `grader class` asks about it)"));
                    questions.extend(change.rows.iter().map(|row| (row.id.clone(), asked.clone())));
                }
                choice if is_foreign && !matches!(&choice, Some(Ok(word)) if word == ACCEPT) => {
                    refused.push(format!("{id} (keeps the platform's {there})"));
                }
                _ => {
                    let last = record.add(&cells[sheet.ids], &change.grade);
                    let before = is_foreign.then_some(there).into_iter().chain(&last);
                    lowered.extend(before.filter_map(|before| change.lowering(before)).take(1));
                    if change.grade == "0" && !is_same(there, "0") {
                        zeros.push(change.student());
                    }
                    let mut cells = cells.clone();
                    cells[sheet.grades].clone_from(&change.grade);
                    lines.push(cells);
                }
            }
        }
        Self { lines, refused, lowered, zeros, questions, record }
    }
}

impl Change<'_> {
    /// "502 (Bob Ohm)".
    fn student(&self) -> String {
        let id = &self.line.id;
        let name = self.rows.iter().find_map(|row| row.name.as_ref()).filter(|name| *name != id);
        name.map_or_else(|| id.clone(), |name| format!("{id} ({name})"))
    }

    /// The student and both grades, if the new grade is less than `before`.
    fn lowering(&self, before: &str) -> Option<String> {
        let from = points(before)?;
        let to = points(&self.grade)?;
        (from > to).then(|| format!("{} from {from} to {to}", self.student()))
    }
}

impl Exported {
    /// The record for the column of `sheet`, as its list can know it.
    fn of(importer: &Importer, sheet: &Sheet, facts: &Facts) -> Self {
        let mut this = match facts.noted.exports.get(&importer.file()) {
            Some(columns) => columns.get(sheet.column()).cloned().unwrap_or_default(),
            None => Self { last: in_file(importer, sheet, facts), ..Self::default() },
        };
        for (id, grade) in std::mem::take(&mut this.before) {
            if this.last.get(&id) != Some(&grade) {
                this.earlier.insert(id, vec![grade]);
            }
        }
        for Line { cells, .. } in &sheet.list.lines {
            let (id, there) = (&cells[sheet.ids], &cells[sheet.grades]);
            let (cell, changes) = this.cells.entry(id.clone()).or_default();
            *changes += u64::from(cell != there);
            cell.clone_from(there);
            let seen = this.grades(id).position(|grade| is_same(grade, there));
            if let Some((seen, earlier)) = seen.zip(this.earlier.get_mut(id)) {
                earlier.drain(..seen);
            }
        }
        this.earlier.retain(|_, grades| !grades.is_empty());
        this
    }

    /// Our grades that the platform may have for its student `id`, oldest first.
    fn grades(&self, id: &str) -> impl Iterator<Item = &String> {
        self.earlier.get(id).into_iter().flatten().chain(self.last.get(id))
    }

    /// Notes that `grade` is exported for `id`. Returns the last grade, if that was another.
    fn add(&mut self, id: &str, grade: &str) -> Option<String> {
        let last =
            self.last.insert(id.to_owned(), grade.to_owned()).filter(|last| last != grade)?;
        self.earlier.entry(id.to_owned()).or_default().push(last.clone());
        Some(last)
    }

    /// Whether `change` would replace a grade that is not ours.
    fn is_foreign(&self, sheet: &Sheet, change: &Change<'_>) -> bool {
        let (id, there) = (&change.line.cells[sheet.ids], &change.line.cells[sheet.grades]);
        let mut ours = self.grades(id).chain([&change.grade]);
        !is_blank(there) && !ours.any(|grade| is_same(grade, there))
    }

    /// Asks if most uploads differ from those of the last export, as for the next assignment.
    fn ask_about_assignment(
        &self,
        sheet: &Sheet,
        facts: &Facts,
        answers: &Answers,
    ) -> Option<Question> {
        let (today, column) = (&facts.noted.uploads, sheet.column());
        let leavers: Ids<'_> = facts.noted.left.keys().map(String::as_str).collect();
        let before: Vec<_> = self.uploads.iter().filter(|(id, _)| !leavers.cover(id)).collect();
        // A row may have another id by now.
        let kept: BTreeSet<&String> = today.values().collect();
        let changed: Vec<_> = before.iter().filter(|(_, old)| !kept.contains(old)).collect();
        let is_most = |count: usize| count > 1 && count * 2 > before.len();
        if !is_most(changed.len()) {
            return None;
        }
        let text = format!(
            "{} of {} uploads differ from those of the last export: are they still for the \
             column `{column}`? If not, name today's list and assignment, and another --out.",
            changed.len(),
            before.len()
        );
        let ask =
            |facts: &[&str]| doubt(Topic::Gradebook, facts, &text, "they are for that column");
        let contents = today.iter().flat_map(|(id, content)| [id.as_str(), content]);
        let all: Vec<&str> = [column].into_iter().chain(contents).collect();
        // Where a row is gone, any of today's uploads may have taken its place.
        let any = id_of(&all);
        let part = |(id, old): &&(&String, &String)| {
            ask(&[column, id, old, today.get(*id).unwrap_or(&any)])
        };
        let shared = answers.share(&changed.iter().map(part).collect::<Vec<_>>(), &all);
        is_most(shared.open(&changed).len()).then(|| Question { id: shared.id, ..ask(&[]) })
    }

    /// The choice or the open question for each of the `foreign` among the `wanted` changes, by
    /// the student's id. If they are most, one question stands for all.
    fn decide<'a>(
        &self,
        sheet: &Sheet,
        foreign: &[&Change<'a>],
        wanted: &[Change<'_>],
        answers: &Answers,
    ) -> BTreeMap<&'a str, Result<String, Question>> {
        let column = sheet.column();
        let fact = |Change { line, grade, .. }: &&Change<'_>| {
            let id = &line.cells[sheet.ids];
            let (there, changes) = &self.cells[id];
            format!("{id} {there} {changes} {grade}\0")
        };
        let part = |change: &&Change<'_>| {
            let text = format!(
                "The column `{column}` has {}, which is not what was exported last: does {} \
                 replace it?",
                change.line.cells[sheet.grades], change.grade
            );
            ask_to_replace(&[column, &fact(change)], &text)
        };
        let parts: Vec<Question> = foreign.iter().map(part).collect();
        let shared =
            answers.share(&parts, &[column, &foreign.iter().map(fact).collect::<String>()]);
        let open = shared.open(foreign).len();
        let for_all = (open > 1 && open * 2 > wanted.len()).then(|| {
            let text = format!(
                "The column `{column}` has {open} grades that are not those exported last, so it \
                 may be another assignment's: are they replaced?"
            );
            Question { id: shared.id, ..ask_to_replace(&[], &text) }
        });
        let decisions = shared.choices.into_iter().zip(parts);
        let decisions = decisions.map(|(choice, own)| choice.ok_or(for_all.clone().unwrap_or(own)));
        foreign.iter().map(|change| change.line.id.as_str()).zip(decisions).collect()
    }
}

fn ask_to_replace(facts: &[&str], text: &str) -> Question {
    let mut asked = doubt(Topic::Gradebook, facts, text, "replace what the platform has");
    asked.answers.insert(0, answer(KEEP, "keep what the platform has"));
    asked
}

fn points(cell: &str) -> Option<f64> {
    cell.replace(',', ".").parse().ok()
}

/// Whether two cells have the same grade, as far as a platform shows it.
fn is_same(one: &str, other: &str) -> bool {
    points(one).zip(points(other)).is_some_and(|(one, other)| (one - other).abs() < 0.006)
}

/// The grades for the column of `sheet` in the exported file. Version 1.0 kept no other record.
fn in_file(importer: &Importer, sheet: &Sheet, facts: &Facts) -> Grades {
    let file = Some(facts.out.join(importer.file())).filter(|_| facts.out.is_dir());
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
