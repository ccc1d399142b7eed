//! Exceptions that a course grants or decides for single students: a table with a line for each.
//!
//! A line applies to all submissions of its student, but not to a partner. A line that matches no
//! student, or two, is refused. So is an unknown column that seems meant to change a grade, such as
//! `Extra days`. Other unknown columns only cause a warning.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail, ensure};
use jiff::Zoned;
use protocol::{cut, harmless};

use crate::lookup::{Index, Name, key, participant};
use crate::member::{AsMember, Member};
use crate::table::column::{self, Column};
use crate::table::{Points, Row, Table};
use crate::{Error, Result, names};
pub use grader_ledger::policy::Exception;
use handin::time::{Calendar, Meaning};
use reports::suggest::hint;

/// The table of exceptions, read.
#[derive(Debug, Default)]
pub struct Exceptions {
    file: PathBuf,
    lines: Vec<Line>,
    /// Sentences on what was not used.
    pub remarks: Vec<String>,
}

#[derive(Debug)]
struct Line {
    number: u64,
    /// The cells with ids, logins and addresses, the column `id` first.
    ids: Vec<String>,
    /// Whether the first of them is in the column `id`.
    has_id: bool,
    /// The person's name. Beside an id, it only must not be somebody else's.
    person: Option<String>,
    exception: Exception,
}

/// The columns of which one at least must be there.
const COLUMNS: [Column; 4] = [Column::Submitted, Column::Due, Column::Points, Column::Bonus];

/// Parts of a heading whose author expects the column to change a grade.
const WEIGHTY: [&str; 9] =
    ["due", "deadline", "exten", "days", "point", "score", "bonus", "penalt", "submit"];

impl Exceptions {
    /// Reads the exceptions in `file`.
    ///
    /// # Errors
    /// One line that names the file, the line and what is wrong.
    pub fn read(file: &Path, calendar: &Calendar) -> Result<Self> {
        Self::read_for(file, calendar, None)
    }

    /// Like [`read`](Self::read), for a class that is `due` then, so that `+2 days` has a meaning.
    #[doc(hidden)]
    pub fn read_for(file: &Path, calendar: &Calendar, due: Option<&Zoned>) -> Result<Self> {
        let read = Table::read(file).and_then(|table| Self::of(&table, calendar, due));
        let shown = file.display();
        let read = read.with_context(|| format!("cannot read the exceptions in {shown}"));
        let mut this = read.map_err(Error::input)?;
        this.remarks.iter_mut().for_each(|remark| *remark = format!("{shown}: {remark}"));
        Ok(Self { file: file.to_owned(), ..this })
    }

    fn of(table: &Table, calendar: &Calendar, class_due: Option<&Zoned>) -> anyhow::Result<Self> {
        // In a copy of the summary, `score` is ours, and only the standard headings count.
        let is_summary =
            ["status", "score", "of"].iter().all(|it| table.headings.iter().any(|own| own == it));
        let place = |column| if is_summary { table.exactly(column) } else { table.first(column) };
        let [submitted, due, points, bonus] = COLUMNS.map(place);
        let reason = place(Column::Reason);
        let used = [submitted, due, points, bonus, reason];
        let mut remarks = table.remarks.clone();
        remarks.extend(unused(table, &used, is_summary)?);
        let standard = COLUMNS.map(Column::heading).join("`, `");
        ensure!(used[..4].iter().any(Option::is_some), "it has none of the columns `{standard}`");
        let cells = |at| table.rows.iter().map(|row| cell(table, row, at)).collect::<Vec<_>>();
        let times = column::times(&cells(submitted), calendar, Meaning::Submitted)?.into_iter();
        let times = times.zip(column::deadlines(&cells(due), calendar, class_due)?);
        let line = |(row, (submitted, due)): (&Row, _)| {
            let (set, added) = (
                number(cell(table, row, points), ", 0 or more")?,
                number(cell(table, row, bonus), "")?,
            );
            let (points, bonus) = match (set, added) {
                (Some((_, true)), Some(_)) => {
                    bail!("line {} has a bonus twice; keep one", row.line)
                }
                (Some((..0.0, _)), _) => bail!(
                    "line {}: expected a number of points, 0 or more; a column `bonus` takes \
                     some off",
                    row.line
                ),
                (Some((bonus, true)), None) => (None, Some(bonus)),
                _ => (set.map(|it| it.0), added.map(|it| it.0)),
            };
            let reason =
                Some(harmless::line(cell(table, row, reason).1)).filter(|it| !it.is_empty());
            let (ids, has_id) = (ids(table, row), table.cell(row, Column::Id).is_some());
            let exception = Exception { submitted, due, points, bonus, reason };
            Ok(Line { number: row.line, ids, has_id, person: table.name(row), exception })
        };
        let lines = table.rows.iter().zip(times).map(line).collect::<anyhow::Result<_>>()?;
        Ok(Self { file: PathBuf::new(), lines, remarks })
    }

    /// The exceptions by the ids of the submissions or the students that they are for. `ids` are
    /// those of all rows, `entries` or not.
    ///
    /// # Errors
    /// When one is for nobody, for several, or for somebody who has one already, or when its
    /// columns name two students.
    pub fn by_id<S>(
        &self,
        entries: &[impl AsMember<S>],
        ids: &[String],
    ) -> Result<BTreeMap<String, Exception>> {
        let mut all = BTreeMap::new();
        if self.lines.is_empty() {
            return Ok(all);
        }
        let members: Vec<Cow<'_, Member>> = entries.iter().map(AsMember::as_member).collect();
        let students = Students::of(&members, ids);
        for line in &self.lines {
            for student in students.meant_by(line)? {
                if all.insert(student.to_owned(), line.exception.clone()).is_some() {
                    let (file, number, name) = (self.file.display(), line.number, line.name());
                    return Err(Error::input(format!(
                        "cannot read the exceptions in {file}: line {number} names `{name}` again"
                    )));
                }
            }
        }
        Ok(all)
    }
}

impl Line {
    /// The first cell that says whose it is.
    fn name(&self) -> &str {
        self.ids.first().or(self.person.as_ref()).map_or("", String::as_str)
    }
}

/// The students of a class, by all that a line may call them.
struct Students<'a> {
    entries: &'a [Cow<'a, Member>],
    /// The ids of all rows, also of those that are no longer among the entries.
    rows: &'a [String],
    /// The places of the entries, by everything that they are known by.
    by_any: Index,
    /// The places of the entries, by their persons' names alone.
    by_name: Index,
    has_addresses: bool,
}

impl<'a> Students<'a> {
    fn of(entries: &'a [Cow<'a, Member>], rows: &'a [String]) -> Self {
        let mut by_any = Index::default();
        for (at, entry) in entries.iter().enumerate() {
            let aliases = entry.aliases.iter().cloned().chain([key(&entry.id)]);
            by_any.add(at, Name::new(&entry.id, aliases.collect()));
            let columns = entry.columns.iter();
            let ids = columns.filter(|(name, _)| Column::of(name).is_some_and(is_id));
            let own = [&entry.name, &entry.handed_in.email, &entry.handed_in.user];
            for text in ids.map(|(_, cell)| cell).chain(own.into_iter().flatten()) {
                by_any.add(at, Name::new(text, Vec::new()));
            }
        }
        let name = |entry: &Cow<'_, Member>| Name::person(entry.name.as_ref().unwrap_or(&entry.id));
        let by_name = Index::of(entries.iter().map(name));
        let mut aliases = entries.iter().flat_map(|entry| entry.aliases.iter().chain([&entry.id]));
        let has_addresses = aliases.any(|alias| alias.contains('@'));
        Self { entries, rows, by_any, by_name, has_addresses }
    }

    /// The students whom `names` fit in `index`; none if they fit nobody.
    fn find(&self, index: &Index, names: &[Name]) -> BTreeSet<&'a str> {
        let places = index.find(names).into_iter().flat_map(|fit| fit.places);
        places.map(|at| self.entries[at].id.as_str()).collect()
    }

    /// The students whom `cell` fits.
    fn called(&self, cell: &str) -> BTreeSet<&'a str> {
        let mut names = vec![Name::id(cell)];
        // An address means its mailbox only where the class has no addresses.
        if !(self.has_addresses && cell.contains('@')) {
            let number = cell.starts_with("Participant ").then(|| participant(cell));
            let number = Name::new("", number.into_iter().collect());
            names.extend([Name::mailbox(cell), number, Name::person(cell)]);
        }
        self.find(&self.by_any, &names)
    }

    /// The id of the row, or those of the students, that `line` is for.
    fn meant_by(&self, line: &'a Line) -> Result<BTreeSet<&'a str>> {
        let name = line.name();
        let wrong = |why: &str| Error::input(format!("an exception is for `{name}`: {why}"));
        let is_row = self.rows.iter().any(|id| names::means(name, id));
        let of_row = self.entries.iter().filter(|entry| is_row && names::means(name, &entry.id));
        let mut of_row: BTreeSet<&str> = of_row.map(|entry| entry.id.as_str()).collect();
        if is_row && of_row.is_empty() {
            of_row.insert(name);
        }
        let mut meant = self.called(name);
        // In another column than `id`, a row's id may be another student's number.
        if is_row && (line.has_id || meant.is_disjoint(&of_row)) {
            meant.clone_from(&of_row);
        }
        let mut first = name;
        let ids = line.ids.iter().skip(1).map(|cell| (cell, self.called(cell)));
        let mut others: Vec<_> = ids.collect();
        let has_fit = !meant.is_empty() || others.iter().any(|(_, fit)| !fit.is_empty());
        if let Some(person) = line.person.as_ref().filter(|_| has_fit && !line.ids.is_empty()) {
            others.push((person, self.find(&self.by_name, &[Name::person(person)])));
        }
        for (cell, fit) in others.into_iter().filter(|(_, fit)| !fit.is_empty()) {
            if meant.is_empty() {
                (first, meant) = (cell, fit);
            } else if meant.is_disjoint(&fit) {
                return Err(wrong(&format!(
                    "line {} names two students, `{first}` and `{cell}`; correct or empty one cell",
                    line.number
                )));
            } else {
                meant.retain(|student| fit.contains(student));
            }
        }
        if meant.is_empty() {
            let hint = hint(name, self.rows.iter().map(String::as_str));
            let why = "the class has no such submission";
            return Err(wrong(&format!("{why}{hint}; use an id from the summary")));
        }
        if meant.is_subset(&of_row) {
            return Ok([name].into());
        }
        // The name of a group's upload stands for all members, but a member's own name does not.
        let is_group = || {
            let members = self.entries.iter().filter(|entry| meant.contains(&*entry.id));
            members.map(|entry| entry.places.first()).collect::<BTreeSet<_>>().len() == 1
                && self.find(&self.by_name, &[Name::person(name)]).is_empty()
                && meant.iter().all(|student| key(student) != key(name))
        };
        if meant.len() > 1 && !is_group() {
            return Err(wrong("that fits several; use an id from the summary"));
        }
        Ok(meant)
    }
}

/// A remark on the columns that are not `used`.
///
/// # Errors
/// When one of them looks as if it should change a grade.
fn unused(
    table: &Table,
    used: &[Option<usize>],
    is_summary: bool,
) -> anyhow::Result<Option<String>> {
    let identifying: Vec<usize> = table.identifying().collect();
    let is_unused = |at: &usize| !used.contains(&Some(*at)) && !identifying.contains(at);
    let is_filled = |at: &usize| table.rows.iter().any(|row| !column::is_blank(&row.cells[*at]));
    let standard = COLUMNS.map(Column::heading);
    let mut names = Vec::new();
    for at in (0..table.headings.len()).filter(is_unused) {
        let (heading, lower) = (&table.headings[at], table.headings[at].to_lowercase());
        let is_weighty = WEIGHTY.iter().any(|part| lower.contains(part))
            || standard
                .iter()
                .any(|it| it.len() > 3 && strsim::damerau_levenshtein(it, &lower) < 2);
        // Beside a column with the standard heading, one that means as much is a note.
        let is_spare = Column::of(heading).is_some_and(|column| table.exactly(column).is_some());
        ensure!(
            !is_weighty || is_summary || is_spare || !is_filled(&at),
            "the column `{heading}` would not be used; call it one of `{}`, or remove it",
            standard.join("`, `")
        );
        names.push(format!("`{heading}`"));
    }
    Ok((!names.is_empty()).then(|| format!("columns that are not used: {}", names.join(", "))))
}

/// The cell of `row` in the column `at`, with the words that say where it stands.
fn cell<'a>(table: &Table, row: &'a Row, at: Option<usize>) -> (String, &'a str) {
    let place = |at: usize| format!("line {}, `{}`", row.line, table.headings[at]);
    at.map_or((String::new(), ""), |at| (place(at), &row.cells[at]))
}

/// The points in a cell, and whether they have a plus sign. `range` is said of a bad cell.
fn number((place, text): (String, &str), range: &str) -> anyhow::Result<Option<(f64, bool)>> {
    if column::is_blank(text) {
        return Ok(None);
    }
    let signed = text.trim_start_matches('\'');
    let digits = signed.strip_prefix(['+', '-', '\u{2212}']).unwrap_or(signed);
    let points = digits.trim_start().parse();
    let points =
        points.map_err(|_| anyhow!("{place}: expected a number of points{range}, not {text:?}"));
    let Points(points) = points?;
    let is_negative = signed.starts_with(['-', '\u{2212}']);
    Ok(Some((if is_negative { -points } else { points }, signed.starts_with('+'))))
}

/// Whether `column` says whose a line is, by something else than the person's name.
fn is_id(column: Column) -> bool {
    column.identifies() && !matches!(column, Column::Name | Column::FirstName | Column::LastName)
}

/// The filled cells of `row` in such columns, the column `id` first.
fn ids(table: &Table, row: &Row) -> Vec<String> {
    let first = table.first(Column::Id);
    let is_other =
        |at: &usize| Some(*at) != first && Column::of(&table.headings[*at]).is_some_and(is_id);
    let cells = first.into_iter().chain(table.identifying().filter(is_other));
    cells.map(|at| names::plain(&row.cells[at])).filter(|cell| !cell.is_empty()).collect()
}

/// The exception for the submission `id`: its own, or else that for the nearest folder around it.
pub fn of<'a>(exceptions: &'a BTreeMap<String, Exception>, id: &str) -> Option<&'a Exception> {
    let meant = exceptions.iter().filter(|(name, _)| names::means(name, id));
    meant.max_by_key(|(name, _)| name.len()).map(|(_, exception)| exception)
}

/// Refuses to forget the exceptions for the submissions `before`: their points would change, and
/// perhaps somebody only forgot to name the file.
pub fn check_kept(exceptions: &BTreeMap<String, Exception>, before: &[String]) -> Result<()> {
    let lost = before.iter().filter(|id| of(exceptions, id).is_none());
    let lost: Vec<&str> = lost.map(String::as_str).collect();
    if lost.is_empty() {
        return Ok(());
    }
    let names = cut(&lost.join(", "));
    Err(Error::input(format!(
        "earlier exceptions are missing, and without them points would change: {names}; name their \
         file with --exceptions; a line with nothing but the id takes an exception back"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exceptions(names: &[&str]) -> BTreeMap<String, Exception> {
        let of = |name: &&str| {
            let reason = Some((*name).to_owned());
            ((*name).to_owned(), Exception { reason, ..Exception::default() })
        };
        names.iter().map(of).collect()
    }

    #[test]
    fn the_nearest_exception_counts() {
        let exceptions = exceptions(&["ann", "ann/b", "'@bob"]);
        let reason = |id: &str| of(&exceptions, id).and_then(|found| found.reason.as_deref());
        assert_eq!(reason("ann/a"), Some("ann"));
        assert_eq!(reason("ann/b"), Some("ann/b"));
        assert_eq!(reason("@bob"), Some("'@bob"));
        assert_eq!(reason("anna"), None);
    }

    #[test]
    fn no_exception_is_forgotten() {
        let given = exceptions(&["ann"]);
        let before = ["ann", "bob", "cy"].map(str::to_owned);
        check_kept(&given, &before[..1]).expect("it is there");
        let refused = check_kept(&given, &before).expect_err("two are missing");
        assert!(refused.to_string().contains("points would change: bob, cy; "), "{refused}");
    }
}
