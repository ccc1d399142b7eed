//! The grades of a class as a file that a platform's importer accepts.
//!
//! An import overwrites what the platform has, so the file is made only from the platform's own
//! list, and has only the grades that are certain. An empty cell would erase a grade: a student
//! without a certain one has no line.

mod archives;
mod canvas;
mod comments;
pub mod feedback;
mod moodle;
mod record;

use std::collections::BTreeMap;

use reports::class::{Class, Line, List, Platform, Question, Row, Status, Topic};
use reports::csv::safe;
use reports::units::{plural, rounded};

use crate::facts::Facts;
use crate::matching::participant;
use crate::review::Answers;
use crate::{Error, Result, names};
pub(crate) use record::Exported;
use record::{Change, Changes};

/// A greater part of the maximum is no bonus, but points that were meant on another scale.
const MAX_SHARE: f64 = 1.5;

/// A platform that imports grades.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Gradebook {
    /// For Grades > Import
    Canvas,
    /// For an assignment's "Upload grading worksheet"
    Moodle,
}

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
    gradebook: Gradebook,
    record: Exported,
    sheet: Sheet,
    /// The cells of each student's line.
    lines: Vec<Vec<String>>,
}

impl Export {
    /// Notes in `facts` that the file was written.
    pub fn note(&self, facts: &mut Facts) {
        let columns = facts.noted.exports.entry(self.gradebook.file().to_owned()).or_default();
        columns.insert(self.column.clone(), self.record.clone());
    }
}

/// The file without its grades.
#[derive(Debug)]
struct Sheet {
    /// The headings, and a line for each student.
    list: List,
    /// Places of the columns for the platform's ids and for the grades.
    ids: usize,
    grades: usize,
    /// The platform's maximum for the assignment.
    maximum: f64,
}

/// Whether `list` is a platform's own, to which grades can be exported.
pub(crate) fn is_gradebook(list: &List) -> bool {
    canvas::is_gradebook(list) || moodle::is_worksheet(list)
}

impl Gradebook {
    /// All of them.
    pub const ALL: [Self; 2] = [Self::Canvas, Self::Moodle];

    /// The name of its file in the folder of the class's reports.
    pub fn file(self) -> &'static str {
        match self {
            Self::Canvas => "canvas.csv",
            Self::Moodle => "moodle.csv",
        }
    }

    /// The sheet, unless the assignment, its maximum or a student's id is in doubt.
    fn sheet(self, class: &Class) -> Result<Sheet> {
        let (sheet, flag, platform) = match self {
            Self::Canvas => (canvas::sheet(class)?, "canvas", Platform::Canvas),
            Self::Moodle => (moodle::sheet(class)?, "moodle", Platform::Moodle),
        };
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
    pub fn export(self, class: &Class) -> Result<Export> {
        self.export_after(class, &Facts::default(), &Answers::default())
    }

    /// Like [`export`](Self::export), after the exports that `facts` has noted.
    pub fn export_after(self, class: &Class, facts: &Facts, answers: &Answers) -> Result<Export> {
        let sheet = self.sheet(class)?;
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
                    let is_capped = self == Self::Moodle && points > maximum + 0.005;
                    if is_capped {
                        warnings.push(format!(
                            "{id} gets {maximum} points, since Moodle takes no more"
                        ));
                    }
                    let grade = number(if is_capped { maximum } else { points });
                    wanted.push(Change { line, is_absent: is_absent(&own), rows: own, grade });
                }
                Err(why) => left_out.push(format!("{id} ({why})")),
            }
        }
        let Changes { lines, refused, lowered, questions, record } =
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
        let possible = Some(&list.points_possible).filter(|cells| !cells.is_empty());
        Ok(Export {
            text: text(&list.headings, possible.into_iter().chain(&lines)),
            grades: lines.len() as u64,
            column: list.headings[grades].clone(),
            scaled: ((maximum - of).abs() > 0.005).then_some((of, maximum)),
            warnings,
            questions,
            gradebook: self,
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
    // Canvas writes N/A for a student who does not have the assignment.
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

/// The file: UTF-8 with the mark by which Excel knows it, and which both importers pass over.
fn text<'a>(headings: &'a [String], lines: impl IntoIterator<Item = &'a Vec<String>>) -> String {
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for line in [headings].into_iter().chain(lines.into_iter().map(Vec::as_slice)) {
        let cells = line.iter().map(|cell| if cell == "-" { String::new() } else { safe(cell) });
        writer.write_record(cells).expect("a vector takes everything");
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    format!("\u{feff}{}", String::from_utf8_lossy(&bytes))
}

/// Points with at most two decimals, which is all that either platform shows. A product such as
/// 66.745 may be stored as a little less, and must still round up.
fn number(points: f64) -> String {
    rounded(points + 1e-9, 2).to_string()
}

fn maximum(cell: &str) -> Option<f64> {
    cell.replace(',', ".").parse().ok().filter(|points: &f64| *points > 0.0 && points.is_finite())
}

fn place(list: &List, heading: &str) -> Option<usize> {
    list.headings.iter().position(|own| own.eq_ignore_ascii_case(heading))
}

/// `list` with a cell for each heading, whoever has edited the summary.
fn padded(list: &List) -> List {
    with_columns(list, &list.headings.iter().cloned().zip((0..).map(Some)).collect::<Vec<_>>())
}

/// `list` with only these `columns`; one that it lacks is empty.
fn with_columns(list: &List, columns: &[(String, Option<usize>)]) -> List {
    let cells = |cells: &[String]| {
        let cell = |(_, at): &(String, Option<usize>)| cells.get((*at)?).cloned();
        columns.iter().map(|column| cell(column).unwrap_or_default()).collect()
    };
    let line = |line: &Line| Line { id: line.id.clone(), cells: cells(&line.cells) };
    List {
        headings: columns.iter().map(|(heading, _)| heading.clone()).collect(),
        points_possible: cells(&list.points_possible),
        lines: list.lines.iter().map(line).collect(),
    }
}
