//! Exceptions that a course grants or decides for single students: a table with a line for each.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail, ensure};
use jiff::Zoned;
use protocol::{cut, harmless};

use crate::entry::Entry;
use crate::matching::{key, name_keys};
use crate::table::column::{self, Column};
use crate::table::{Points, Row, Table};
use crate::time::{Calendar, Meaning};
use crate::{Error, Result};
use crate::{list, names};
use reports::suggest::hint;

/// The exception for one submission.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Exception {
    /// When it was handed in.
    pub submitted: Option<Zoned>,
    /// When it was due, instead of when all others were.
    pub due: Option<Zoned>,
    /// The points, whatever the tests gave.
    pub points: Option<f64>,
    /// Points that are added, or taken off.
    pub bonus: Option<f64>,
    /// Why, in the course's words.
    pub reason: Option<String>,
}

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
    /// The first cell that says whose it is.
    name: String,
    /// The keys by which it names its student.
    keys: Vec<String>,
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
        let read = Table::read(file).and_then(|table| Self::of(&table, calendar));
        let shown = file.display();
        let read = read.with_context(|| format!("cannot read the exceptions in {shown}"));
        let mut this = read.map_err(Error::input)?;
        this.remarks.iter_mut().for_each(|remark| *remark = format!("{shown}: {remark}"));
        Ok(Self { file: file.to_owned(), ..this })
    }

    fn of(table: &Table, calendar: &Calendar) -> anyhow::Result<Self> {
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
        let times = |at: Option<usize>, meaning| {
            let cells: Vec<_> = table.rows.iter().map(|row| cell(table, row, at)).collect();
            column::times(&cells, calendar, meaning)
        };
        let times =
            times(submitted, Meaning::Submitted)?.into_iter().zip(times(due, Meaning::Due)?);
        let line = |(row, (submitted, due)): (&Row, _)| {
            let (set, added) =
                (number(cell(table, row, points))?, number(cell(table, row, bonus))?);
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
            let (name, keys) = whose(table, row);
            let exception = Exception { submitted, due, points, bonus, reason };
            Ok(Line { number: row.line, name, keys, exception })
        };
        let lines = table.rows.iter().zip(times).map(line).collect::<anyhow::Result<_>>()?;
        Ok(Self { file: PathBuf::new(), lines, remarks })
    }

    /// The exceptions by the ids of the submissions or the students that they are for. `ids` are
    /// those of all rows, `entries` or not.
    ///
    /// # Errors
    /// When one is for nobody, for several, or for somebody who has one already.
    pub fn by_id<S>(
        &self,
        entries: &[Entry<S>],
        ids: &[String],
    ) -> Result<BTreeMap<String, Exception>> {
        let mut known = BTreeMap::<String, Vec<&Entry<S>>>::new();
        for entry in entries.iter().filter(|_| !self.lines.is_empty()) {
            for alias in entry.aliases.iter().cloned().chain([key(&entry.student)]) {
                known.entry(alias).or_default().push(entry);
            }
        }
        let has_addresses = known.keys().any(|alias| alias.contains('@'));
        let mut all = BTreeMap::new();
        for Line { number, name, keys, exception } in &self.lines {
            let wrong = |why: String| Error::input(format!("an exception is for `{name}`: {why}"));
            // An address means its mailbox only where the class has no addresses.
            let keys =
                if has_addresses && name.contains('@') { &keys[..keys.len().min(1)] } else { keys };
            let meant = keys.iter().find_map(|key| known.get(key)).map_or(&[][..], Vec::as_slice);
            let students: BTreeSet<&String> = meant.iter().map(|entry| &entry.student).collect();
            let students = match meant {
                _ if ids.iter().any(|id| names::means(name, id)) => [name].into(),
                [] => {
                    let hint = hint(name, ids.iter().map(String::as_str));
                    let why = "the class has no such submission";
                    return Err(wrong(format!("{why}{hint}; use an id from the summary")));
                }
                [first, ..]
                    if students.len() > 1 && meant.iter().any(|it| it.path != first.path) =>
                {
                    return Err(wrong("that fits several; use an id from the summary".to_owned()));
                }
                _ => students,
            };
            for student in students {
                if all.insert(student.clone(), exception.clone()).is_some() {
                    let (file, why) =
                        (self.file.display(), format!("line {number} names `{name}` again"));
                    return Err(Error::input(format!(
                        "cannot read the exceptions in {file}: {why}"
                    )));
                }
            }
        }
        Ok(all)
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

/// The points in a cell, and whether they have a plus sign.
fn number((place, text): (String, &str)) -> anyhow::Result<Option<(f64, bool)>> {
    if column::is_blank(text) {
        return Ok(None);
    }
    let signed = text.trim_start_matches('\'');
    let digits = signed.strip_prefix(['+', '-', '\u{2212}']).unwrap_or(signed);
    let points = digits.trim_start().parse().map_err(|why| anyhow!("{place}: {why}, not {text:?}"));
    let Points(points) = points?;
    let is_negative = signed.starts_with(['-', '\u{2212}']);
    Ok(Some((if is_negative { -points } else { points }, signed.starts_with('+'))))
}

/// The name by which `row` calls its student, and its keys. A person's name counts only where
/// there is no id.
fn whose(table: &Table, row: &Row) -> (String, Vec<String>) {
    let person = table.name(row).unwrap_or_default();
    let (mut keys, of_name) = (list::aliases(table, row), name_keys(&person));
    keys.truncate(keys.len() - of_name.iter().filter(|key| !key.is_empty()).count());
    let ids = table.exactly(Column::Id).into_iter().chain(table.identifying());
    let id = ids.map(|at| &row.cells[at]).find(|cell| !cell.is_empty() && !person.contains(*cell));
    let name = id.map_or(person.clone(), |id| names::plain(id));
    // An `id` may hold a name as well.
    keys.extend(if keys.is_empty() { of_name } else { name_keys(&name) });
    (table.cell(row, Column::Id).map_or(name, names::plain), keys)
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
