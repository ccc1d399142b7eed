//! The grades of a class as a file that a platform's importer accepts.

use std::collections::BTreeMap;

use reports::class::{Class, Line, List, Platform, Row, Status};
use reports::csv::safe;
use reports::remarks;
use reports::units::{plural, rounded};

use super::folders::ReportFolders;
use super::names;
use crate::cli::Gradebook;
use crate::exit::{Result, Stop};
use crate::table::column::{Column, is_blank};
use crate::terminal::{self, Screen};

/// The file without its grades.
struct Sheet {
    /// The headings, and a line for each student.
    list: List,
    /// Place of the column for the grades.
    grades: usize,
    /// The platform's maximum for the assignment, if it is known.
    maximum: Option<f64>,
    advice: Option<String>,
}

/// Canvas wants these first, as far as a course uses them.
const CANVAS: [&str; 5] = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"];
/// Moodle wants these somewhere, but for the name.
const MOODLE: [&str; 4] = ["Identifier", "Full name", "Grade", "Last modified (grade)"];
/// Moodle's columns that an import would change, too.
const MOODLE_TEXTS: [&str; 2] = ["Feedback comments", "Online text"];

impl Gradebook {
    /// All of them.
    pub(crate) const ALL: [Self; 2] = [Self::Canvas, Self::Moodle];

    /// The name of its file in the folder of the class's reports.
    pub(crate) fn file(self) -> &'static str {
        match self {
            Self::Canvas => "canvas.csv",
            Self::Moodle => "moodle.csv",
        }
    }

    /// Refuses a class whose students the platform would not recognise.
    pub(crate) fn check(self, class: &Class) -> Result<()> {
        self.sheet(class).map(drop)
    }

    fn sheet(self, class: &Class) -> Result<Sheet> {
        match self {
            Self::Canvas => canvas(class),
            Self::Moodle => moodle(class),
        }
    }

    /// Writes the file, and says who is not in it.
    pub(crate) fn write(self, class: &Class, folders: &ReportFolders) -> Result<()> {
        let Sheet { mut list, grades, maximum, advice } = self.sheet(class)?;
        let of = class.submissions.iter().map(|row| row.score.of).fold(0.0, f64::max);
        let scale = maximum.filter(|_| of > 0.0).map_or(1.0, |maximum| maximum / of);
        let mut rows: BTreeMap<&str, &Row> =
            class.submissions.iter().map(|row| (row.id.as_str(), row)).collect();
        let mut left_out = Vec::new();
        let mut lines = Vec::new();
        if !list.points_possible.is_empty() {
            list.points_possible[grades] = number(maximum.unwrap_or(of));
            lines.push(list.points_possible.clone());
        }
        let first = lines.len();
        for Line { id, mut cells } in list.lines {
            let own = rows.range(id.as_str()..).take_while(|(other, _)| other.starts_with(&id));
            let own: Vec<&Row> =
                own.map(|(_, row)| *row).filter(|row| names::is_in(&row.id, &id)).collect();
            for row in &own {
                rows.remove(row.id.as_str());
            }
            let there = &cells[grades];
            let is_absent = |row: &&Row| row.status == Status::NoSubmission && row.earned.is_none();
            let is_kept = there.eq_ignore_ascii_case("EX")
                || (self::maximum(there).is_some() && own.iter().all(is_absent));
            // An empty cell would erase a grade that the platform has.
            match &own[..] {
                _ if is_kept => left_out.push(format!("{id} (keeps the platform's {there})")),
                [] => left_out.push(format!("{id} (not graded yet)")),
                [one, rest @ ..] if rest.iter().all(|row| row.score == one.score) => {
                    let mut points = one.score.points * scale;
                    if let Some(most) =
                        maximum.filter(|it| self == Self::Moodle && points > *it + 0.005)
                    {
                        terminal::warn(&format!(
                            "{id} gets {most} points, since Moodle takes no more"
                        ));
                        points = most;
                    }
                    cells[grades] = number(points);
                    lines.push(cells);
                }
                _ => left_out
                    .push(format!("{id} (several submissions; set `points` in the exceptions)")),
            }
        }
        left_out.extend(rows.keys().map(|id| format!("{id} (not on the platform's list)")));
        folders.write_summary(self.file(), &text(&list.headings, &lines))?;
        let file = folders.folder().join(self.file());
        if !left_out.is_empty() {
            terminal::warn(&format!("left out of {}: {}", self.file(), left_out.join(", ")));
        }
        let scaled = maximum.filter(|maximum| (maximum - of).abs() > 0.005);
        let scaled = scaled.map(|it| format!(", scaled from {of} points to its {it}"));
        Screen::Stdout.print(&format!(
            "{} to import in {}, in the column `{}`{}{}\n",
            plural((lines.len() - first) as u64, "grade"),
            file.display(),
            list.headings[grades],
            scaled.unwrap_or_default(),
            advice.map(|advice| format!("; {advice}")).unwrap_or_default(),
        ))
    }
}

/// The file: UTF-8 with the mark by which Excel knows it, and which both importers pass over.
fn text(headings: &[String], lines: &[Vec<String>]) -> String {
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for line in [headings].into_iter().chain(lines.iter().map(Vec::as_slice)) {
        let cells = line.iter().map(|cell| if cell == "-" { String::new() } else { safe(cell) });
        writer.write_record(cells).expect("a vector takes everything");
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    format!("\u{feff}{}", String::from_utf8_lossy(&bytes))
}

/// Points with at most two decimals, which is all that either platform shows.
fn number(points: f64) -> String {
    rounded(points, 2).to_string()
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

/// A list with these `headings` for a class without the platform's own: `cells` gives those of a
/// row, if the platform would recognise its student.
fn made_up(class: &Class, headings: &[&str], cells: impl Fn(&Row) -> Option<Vec<String>>) -> List {
    let line = |row: &Row| {
        let id = row.id.split_once('/').map_or(&*row.id, |(student, _)| student).to_owned();
        Some(Line { id, cells: cells(row)? })
    };
    let mut lines: Vec<Line> = class.submissions.iter().filter_map(line).collect();
    lines.dedup_by(|a, b| a.id == b.id);
    let headings = headings.iter().map(|heading| (*heading).to_owned()).collect();
    List { headings, points_possible: Vec::new(), lines }
}

/// The id that `platform` has for the student of `row`.
fn user(row: &Row, platform: Platform) -> Option<String> {
    row.handed_in.user.clone().filter(|_| row.handed_in.platform == Some(platform))
}

fn canvas(class: &Class) -> Result<Sheet> {
    let is_canvas = |list: &&List| {
        ["ID", "Section"].iter().all(|it| place(list, it).is_some())
            && ["Student", "LastName"].iter().any(|it| place(list, it).is_some())
    };
    let own = class.list.as_ref().filter(is_canvas).map(padded);
    let mut list = own.unwrap_or_else(|| {
        made_up(class, &CANVAS, |row| {
            let listed = |wanted| {
                let mut columns = row.columns.iter().filter(|(_, cell)| !cell.is_empty());
                columns
                    .find(|(heading, _)| Column::of(heading) == Some(wanted))
                    .map(|it| it.1.clone())
            };
            let number = listed(Column::Number).or(user(row, Platform::Gradescope));
            let login =
                listed(Column::Login).or(listed(Column::Email)).or(row.handed_in.email.clone());
            let ids = [user(row, Platform::Canvas), number, login];
            let name = row.name.clone().unwrap_or(row.id.clone());
            let cells = [name].into_iter().chain(ids.clone().map(Option::unwrap_or_default));
            ids.iter().any(Option::is_some).then(|| cells.chain([String::new()]).collect())
        })
    });
    if list.lines.is_empty() {
        let why = "--export canvas needs to know Canvas's students: export its gradebook, and name \
                   that file with `grader class --list`";
        return Err(Stop::usage(why));
    }
    // Not every Canvas imports the two parts of a name, as it exports them.
    if let (Some(last), Some(first)) = (place(&list, "LastName"), place(&list, "FirstName")) {
        for Line { cells, .. } in &mut list.lines {
            cells[last] = format!("{}, {}", cells[last], cells[first]);
        }
        CANVAS[0].clone_into(&mut list.headings[last]);
    }
    let (heading, found, advice) = assignment(&list, class)?;
    let maximum = found.and_then(|at| maximum(list.points_possible.get(at)?));
    let has = |heading| place(&list, heading).is_some();
    let mut kept = CANVAS[..2].to_vec();
    // The importer knows the other ids only in this order, and behind both of these.
    if has(CANVAS[2]) {
        kept.extend(&CANVAS[2..4]);
        kept.extend(["Integration ID", "Root Account"].into_iter().filter(|it| has(it)));
    } else if has(CANVAS[3]) {
        kept.push(CANVAS[3]);
    }
    let kept = kept.into_iter().chain([CANVAS[4]]).map(|it| (it.to_owned(), place(&list, it)));
    let columns: Vec<_> = kept.chain([(heading, found)]).collect();
    let mut list = with_columns(&list, &columns);
    "    Points Possible".clone_into(&mut list.points_possible[0]);
    Ok(Sheet { list, grades: columns.len() - 1, maximum, advice })
}

/// The heading for the grades, the gradebook's column that has it, and advice if there is none.
fn assignment(list: &List, class: &Class) -> Result<(String, Option<usize>, Option<String>)> {
    // Canvas puts an assignment's id behind its title.
    let title = |at: &usize| {
        let (title, id) = list.headings[*at].strip_suffix(')')?.rsplit_once(" (")?;
        id.parse::<u64>().ok().map(|id| (title, id))
    };
    let all: Vec<usize> = (0..list.headings.len()).filter(|at| title(at).is_some()).collect();
    let names: Vec<String> = all.iter().map(|at| format!("`{}`", list.headings[*at])).collect();
    let names = remarks::listed(&names.iter().map(String::as_str).collect::<Vec<_>>());
    let column = |at: usize| Ok((list.headings[at].clone(), Some(at), None));
    let Some(wanted) = &class.assignment else {
        let is_open = |at: usize| list.lines.iter().all(|line| is_blank(&line.cells[at]));
        return match all[..] {
            [only] if is_open(only) => column(only),
            _ => {
                let suites = class.suites().join(" ");
                let known = names.map(|names| format!(", such as {names}")).unwrap_or_default();
                let advice = format!(
                    "Canvas will ask which assignment that is, or --assignment says it{known}"
                );
                Ok((if suites.is_empty() { "Lab".to_owned() } else { suites }, None, Some(advice)))
            }
        };
    };
    let is_meant = |at: &&usize| {
        let (title, id) = title(at).unwrap_or_default();
        [title, &id.to_string(), &list.headings[**at]]
            .iter()
            .any(|it| it.eq_ignore_ascii_case(wanted))
    };
    match (&all.iter().filter(is_meant).collect::<Vec<_>>()[..], names) {
        ([at], _) => column(**at),
        (_, None) => Ok((wanted.clone(), None, None)),
        (_, Some(names)) => Err(Stop::usage(format!(
            "--assignment: `{wanted}` is not one assignment of the gradebook, which has {names}; \
             name one by its title or its id"
        ))),
    }
}

fn moodle(class: &Class) -> Result<Sheet> {
    let is_worksheet =
        |list: &&List| [MOODLE[0], MOODLE[2]].iter().all(|it| place(list, it).is_some());
    let own = class.list.as_ref().filter(is_worksheet).map(padded);
    let list = own.unwrap_or_else(|| {
        made_up(class, &MOODLE[..2], |row| {
            let participant = format!("Participant {}", user(row, Platform::Moodle)?);
            Some(vec![participant, row.name.clone().unwrap_or_default()])
        })
    });
    if list.lines.is_empty() {
        let why = "--export moodle needs to know Moodle's participants: download the assignment's \
                   grading worksheet, in English, and name that file with `grader class --list`";
        return Err(Stop::usage(why));
    }
    let kept = list.headings.iter().cloned().zip((0..).map(Some));
    let mut columns: Vec<_> = kept.filter(|(it, _)| !MOODLE_TEXTS.contains(&it.as_str())).collect();
    let missing = MOODLE[2..].iter().filter(|heading| place(&list, heading).is_none());
    columns.extend(missing.map(|heading| ((*heading).to_owned(), None)));
    let maximum =
        place(&list, "Maximum grade").and_then(|at| maximum(list.lines[0].cells.get(at)?));
    let list = List { points_possible: Vec::new(), ..with_columns(&list, &columns) };
    let advice =
        maximum.is_none().then(|| "Moodle's maximum is unknown, so they are not scaled".to_owned());
    Ok(Sheet { grades: place(&list, MOODLE[2]).unwrap_or(0), list, maximum, advice })
}
