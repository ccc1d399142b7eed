//! The grades of a class as a file that a platform's importer accepts.
//!
//! An import overwrites what the platform has, so the file is made only from the platform's own
//! list, and has only the grades that are certain. An empty cell would erase a grade: a student
//! without a certain one has no line.

mod archives;
mod comments;
pub mod feedback;
mod record;

use std::collections::BTreeMap;
use std::path::Path;

use reports::class::{Class, Line, Question, Row, Status, Topic};
use reports::units::plural;

use crate::answers::Answers;
use crate::facts::{Exported, Facts};
use crate::lookup::participant;
use crate::platform::Importer;
use crate::sheet::{Sheet, number, text};
use crate::{Error, Result, names};
use feedback::{Feedback, Lines};
use record::{Change, Changes};

/// A greater part of the maximum is no bonus, but points that were meant on another scale.
const MAX_SHARE: f64 = 1.5;

/// The file for a platform, and what there is to say about it.
#[derive(Debug)]
pub struct Export {
    /// The file's content.
    pub text: String,
    /// The number of grades in it.
    pub grades: u64,
    /// The heading of their column.
    pub column: String,
    /// The points that the class has and those that the assignment has, if they differ.
    pub scaled: Option<(f64, f64)>,
    /// Sentences on who was left out, capped or lowered.
    pub warnings: Vec<String>,
    /// The open question of each row that is left out because of what the platform has, by its id.
    pub questions: BTreeMap<String, Question>,
    importer: &'static Importer,
    record: Exported,
    sheet: Sheet,
    /// The cells of each student's line.
    lines: Vec<Vec<String>>,
}

impl Export {
    /// Notes in `facts` that the file was written.
    pub fn note(&self, facts: &mut Facts) {
        let columns = facts.noted.exports.entry(self.importer.file()).or_default();
        columns.insert(self.column.clone(), self.record.clone());
    }

    /// The feedback on `class`, whose reports are in the folder `out`. If the file has a column
    /// of comments, it gets those, too.
    pub fn add_feedback(&mut self, class: &Class, out: &Path) -> Feedback {
        let lines = Lines { importer: self.importer, sheet: &self.sheet, cells: &self.lines };
        let readers = lines.readers(class);
        let mut feedback = feedback::pack(&lines, class, &readers, out);
        if let Some(comments) = comments::of(&lines, class, &readers, out) {
            let has_any = comments.kept.len() < readers.len();
            if comments.kept.is_empty() {
                self.text = comments.worksheet;
            } else if has_any {
                feedback.worksheet = Some(comments.worksheet);
            }
            feedback.kept_comments = comments.kept;
        }
        feedback
    }
}

impl Importer {
    /// The name of its file in the folder of the class's reports.
    pub fn file(&self) -> String {
        format!("{}.csv", self.name)
    }

    /// The sheet, unless the assignment, its maximum or a student's id is in doubt.
    fn checked_sheet(&self, class: &Class) -> Result<Sheet> {
        let sheet = (self.sheet)(class)?;
        let Self { name: flag, platform, .. } = *self;
        let users = class.submissions.iter().filter(|row| row.handed_in.platform == Some(platform));
        let users: BTreeMap<&str, &str> =
            users.filter_map(|row| Some((&*row.id, row.handed_in.user.as_deref()?))).collect();
        for Line { id, cells } in &sheet.list.lines {
            let cell = &cells[sheet.ids];
            let number = cell.strip_prefix("Participant ").unwrap_or(cell);
            let why = match users.get(&**id) {
                _ if number.parse::<u64>().is_err() => format!("`{cell}` is no id of {platform}'s"),
                Some(user) if participant(user) != participant(cell) => {
                    format!("the download has the id {user} for the student who has `{cell}`")
                }
                _ => continue,
            };
            return Err(Error::input(format!(
                "--export {flag}: {why}; download the list of this assignment again, and do not \
                 save it from a spreadsheet"
            )));
        }
        Ok(sheet)
    }

    /// The first file for `class`. It is refused unless the assignment, its maximum and the
    /// platform's ids are certain.
    pub fn export(&'static self, class: &Class) -> Result<Export> {
        self.export_after(class, &Facts::default(), &Answers::default())
    }

    /// Like [`export`](Self::export), after the exports that `facts` has noted.
    pub fn export_after(
        &'static self,
        class: &Class,
        facts: &Facts,
        answers: &Answers,
    ) -> Result<Export> {
        let sheet = self.checked_sheet(class)?;
        let of = class.submissions.iter().map(|row| row.score.of).fold(0.0, f64::max);
        let mut rows: BTreeMap<&str, &Row> =
            class.submissions.iter().map(|row| (row.id.as_str(), row)).collect();
        let (mut wanted, mut left_out, mut warnings) = (Vec::new(), Vec::new(), Vec::new());
        for line in &sheet.list.lines {
            let id = &line.id;
            let own = rows.range(id.as_str()..).take_while(|(other, _)| other.starts_with(id));
            let own: Vec<&Row> =
                own.map(|(_, row)| *row).filter(|row| names::is_in(&row.id, id)).collect();
            for row in &own {
                rows.remove(row.id.as_str());
            }
            match share(&own, &line.cells[sheet.grades], class.unmatched > 0) {
                Ok(share) => {
                    let (maximum, points) = (sheet.maximum, share * sheet.maximum);
                    let is_capped = !self.takes_bonus && points > maximum + 0.005;
                    if is_capped {
                        warnings.push(format!(
                            "{id} gets {maximum} points, since {} takes no more",
                            self.platform
                        ));
                    }
                    let grade = number(if is_capped { maximum } else { points });
                    wanted.push(Change { line, is_absent: is_absent(&own), rows: own, grade });
                }
                Err(why) => left_out.push(format!("{id} ({why})")),
            }
        }
        let Changes { lines, refused, lowered, zeros, questions, record } =
            Changes::of(self, &sheet, wanted, facts, answers);
        let Sheet { ref list, grades, maximum, .. } = sheet;
        left_out.extend(refused);
        left_out.extend(rows.keys().map(|id| format!("{id} (not on the platform's list)")));
        if !left_out.is_empty() {
            warnings.push(format!("left out of {}: {}", self.file(), left_out.join(", ")));
        }
        if !lowered.is_empty() {
            let grades = plural(lowered.len() as u64, "grade");
            warnings.push(format!("{} lowers {grades}: {}", self.file(), lowered.join(", ")));
        }
        if self.may_skip_zero && !zeros.is_empty() {
            warnings.push(format!(
                "some versions of {} do not import a grade of 0; afterwards, check {}",
                self.platform,
                zeros.join(", ")
            ));
        }
        let possible = Some(&list.points_possible).filter(|cells| !cells.is_empty());
        Ok(Export {
            text: text(&list.headings, possible.into_iter().chain(&lines)),
            grades: lines.len() as u64,
            column: list.headings[grades].clone(),
            scaled: ((maximum - of).abs() > 0.005).then_some((of, maximum)),
            warnings,
            questions,
            importer: self,
            record,
            sheet,
            lines,
        })
    }
}

/// The part of the maximum that the student with the rows `own` gets, or why the platform keeps the
/// grade that is `there`. `has_unmatched` says that an upload may be anybody's.
fn share(own: &[&Row], there: &str, has_unmatched: bool) -> Result<f64, String> {
    let Some(first) = own.first() else { return Err("not graded yet".to_owned()) };
    // N/A stands for a student who does not have the assignment.
    let is_excused = ["EX", "excused", "N/A"].iter().any(|mark| there.eq_ignore_ascii_case(mark));
    // The questions of an earlier export are asked anew.
    let is_held = |row: &&Row| row.questions.iter().any(|asked| asked.topic != Topic::Gradebook);
    let score = first.unrounded.unwrap_or(first.score);
    let share = if score.of > 0.0 { score.points / score.of } else { 0.0 };
    let why = match () {
        () if own.iter().any(is_held) => "under review",
        () if own.iter().any(|row| row.is_outdated) => "not graded again yet",
        () if is_excused => return Err(format!("keeps the platform's {there}")),
        () if is_absent(own) && has_unmatched => "no submission, but an upload has no student yet",
        () if own.iter().any(|row| row.score != first.score) => {
            "several submissions; set `points` in the exceptions"
        }
        () if share > MAX_SHARE => {
            let (points, of) = (first.score.points, first.score.of);
            return Err(format!(
                "{points} of {of} points; an exception counts in the tests' points"
            ));
        }
        () => return Ok(share),
    };
    Err(why.to_owned())
}

/// Whether the student with the rows `own` handed in nothing, and has no points by hand.
fn is_absent(own: &[&Row]) -> bool {
    own.iter().all(|row| row.progress() == Status::NoSubmission && row.earned.is_none())
}
