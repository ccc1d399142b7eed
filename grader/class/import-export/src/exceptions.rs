//! Reads the table of exceptions, in which a course gives individual students a different deadline,
//! submission time or score, hand-graded points, or more grace days. The table has one line per
//! student.
//!
//! A line applies to all submissions of its student, but not to the student's partners. A line is
//! rejected if it matches no student. It is also rejected if it matches several students, unless it
//! gives the name of their group's upload. An unknown column is rejected, because its heading
//! may be misspelt.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, ensure};
use jiff::ZonedDateTime;
use protocol::{cut, harmless};

use crate::lookup::{Name, NameIndex, key, participant_number};
use crate::member::Member;
use crate::table::column::{self, Column};
use crate::table::{Points, Row, Table};
use crate::{Error, Result, names};
use class_late_work::time::{Calendar, Meaning};
pub use class_ledger::policy::Exception;
use reports::suggest::hint;

/// The instructor's table of exceptions for individual students, such as deadline extensions and
/// bonus points.
#[derive(Debug, Default)]
pub struct Exceptions {
    file: PathBuf,
    lines: Vec<ExceptionLine>,
    has_hand_graded_column: bool,
}

#[derive(Debug)]
struct ExceptionLine {
    number: u64,
    /// The cells of the line that contain an ID, a login or an email address. The cell in the
    /// column `id` comes first.
    ids: Vec<String>,
    /// Whether the first entry of `ids` comes from the column `id`.
    has_id_cell: bool,
    /// The student's name. If the line also has an ID, the student is looked up by the ID, and the
    /// name is only a check. It is an error if the name belongs to a different student.
    person_name: Option<String>,
    exception: Exception,
    extras: Extras,
}

/// The values in a line that always apply to the whole student. In contrast, an [`Exception`] may
/// apply to only one of the student's packages.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Extras {
    /// Additional days by which the student may be late without a penalty.
    pub grace_days: Option<u64>,
    /// The points for the part of the lab that is graded by hand.
    pub hand_graded: Option<f64>,
}

/// The columns of the table that fill an [`Exception`], and can change a grade.
const EXCEPTION_COLUMNS: [Column; 4] =
    [Column::Submitted, Column::Due, Column::Points, Column::Bonus];

/// Returns the standard headings of all columns that can change a grade. A table of exceptions must
/// have at least one such column.
fn standard_headings() -> Vec<&'static str> {
    let extras = [column::HAND_GRADED, column::EXTRA_GRACE_DAYS];
    EXCEPTION_COLUMNS.map(Column::heading).into_iter().chain(extras).collect()
}

impl Exceptions {
    /// Reads the table of exceptions in `file`. `due` is the deadline of the class, which is needed
    /// to resolve relative extensions such as `+2 days`.
    ///
    /// # Errors
    /// Returns a one-line message with the file, the line number and the problem.
    pub fn read(file: &Path, calendar: &Calendar, due: Option<&ZonedDateTime>) -> Result<Self> {
        let result = Table::read(file).and_then(|table| Self::from_table(&table, calendar, due));
        let file_name = file.display();
        let result =
            result.with_context(|| format!("cannot read the exceptions file `{file_name}`"));
        Ok(Self { file: file.to_owned(), ..result.map_err(Error::input)? })
    }

    fn from_table(
        table: &Table,
        calendar: &Calendar,
        class_due: Option<&ZonedDateTime>,
    ) -> anyhow::Result<Self> {
        table.reject_late_report()?;
        let [submitted, due, points, bonus] = EXCEPTION_COLUMNS.map(|column| table.first(column));
        let reason = table.first(Column::Reason);
        let extra_grace_days = table.extra_grace_days();
        let hand_graded = table.hand_graded();
        let used_columns = [submitted, due, points, bonus, extra_grace_days, hand_graded, reason];
        reject_unused_columns(table, &used_columns)?;
        let standard = standard_headings().join("`, `");
        ensure!(
            used_columns[..6].iter().any(Option::is_some),
            "the table has none of the columns `{standard}`. Add at least one of these columns"
        );
        let cells = |index| {
            table.rows.iter().map(|row| located_cell(table, row, index)).collect::<Vec<_>>()
        };
        let times = column::times_near(&cells(submitted), calendar, Meaning::Submitted, class_due)?;
        let times = times.into_iter().zip(column::deadlines(&cells(due), calendar, class_due)?);
        let parse_line = |(row, (submitted, due)): (&Row, _)| {
            let number = |index| parse_points(located_cell(table, row, index), table.is_workbook);
            ensure!(
                !located_cell(table, row, points).1.trim_start_matches('\'').starts_with('+'),
                "line {}: the column `points` sets the whole grade. To add points, put the number \
                 in the column `bonus`",
                row.line
            );
            let points = number(points)?;
            let bonus = number(bonus)?;
            let extras = Extras {
                grace_days: parse_days(located_cell(table, row, extra_grace_days))?,
                hand_graded: number(hand_graded)?,
            };
            ensure!(
                points.into_iter().chain(extras.hand_graded).all(|points| points >= 0.0),
                "line {}: the number of points must be 0 or more. To subtract points, put a \
                 negative number in the column `bonus`",
                row.line
            );
            ensure!(
                points.is_none() || extras.hand_graded.is_none(),
                "line {} has both `points` and `{}`, but `points` sets the whole grade. Include \
                 the hand-graded part in `points`, and clear the other cell",
                row.line,
                column::HAND_GRADED
            );
            let reason = Some(harmless::line(located_cell(table, row, reason).1))
                .filter(|text| !text.is_empty());
            let (ids, has_id) = (id_cells(table, row), table.cell(row, Column::Id).is_some());
            let due_cell = located_cell(table, row, table.first(Column::Due)).1;
            let is_due_relative = column::parse_extension(due_cell).is_some();
            let exception = Exception { submitted, due, is_due_relative, points, bonus, reason };
            Ok(ExceptionLine {
                number: row.line,
                ids,
                has_id_cell: has_id,
                person_name: table.name(row),
                exception,
                extras,
            })
        };
        let lines = table.rows.iter().zip(times).map(parse_line).collect::<anyhow::Result<_>>()?;
        let has_hand_graded_column = hand_graded.is_some();
        Ok(Self { file: PathBuf::new(), lines, has_hand_graded_column })
    }

    /// Matches each line of the table with the students in `members`. Returns the exceptions and
    /// the other values of the lines, both keyed by the ID of the student or submission. `ids`
    /// contains the IDs of all rows of the grade summary, including rows that are not in `members`.
    ///
    /// # Errors
    /// Fails if a line matches no student, is ambiguous, or matches a student who already has an
    /// exception. Also fails if two cells of a line refer to different students.
    pub fn by_id(
        &self,
        members: &[Member],
        ids: &[String],
    ) -> Result<(BTreeMap<String, Exception>, BTreeMap<String, Extras>)> {
        let lines = self.lines_by_id(members, ids)?;
        let exceptions = lines.iter().map(|(id, line)| (id.clone(), line.exception.clone()));
        let with_extras = lines.iter().filter(|(_, line)| line.extras != Extras::default());
        let extras = with_extras.map(|(id, line)| (id.clone(), line.extras));
        Ok((exceptions.collect(), extras.collect()))
    }

    /// Returns whether the table has a column for hand-graded points, even an empty one.
    pub fn has_hand_graded_column(&self) -> bool {
        self.has_hand_graded_column
    }

    fn lines_by_id(
        &self,
        members: &[Member],
        ids: &[String],
    ) -> Result<BTreeMap<String, &ExceptionLine>> {
        let mut exceptions = BTreeMap::new();
        if self.lines.is_empty() {
            return Ok(exceptions);
        }
        let students = StudentIndex::new(members, ids);
        for line in &self.lines {
            for student in students.resolve_line(line)? {
                if exceptions.insert(student.to_owned(), line).is_some() {
                    let (file, number, name) =
                        (self.file.display(), line.number, line.identifier());
                    return Err(Error::input(format!(
                        "cannot read the exceptions file `{file}`: line {number} is a second \
                         exception for `{name}`. Use only one line for each student"
                    )));
                }
            }
        }
        Ok(exceptions)
    }
}

impl ExceptionLine {
    /// Returns the first cell that identifies the student of this line.
    fn identifier(&self) -> &str {
        self.ids.first().or(self.person_name.as_ref()).map_or("", String::as_str)
    }
}

/// An index that finds the students of a class by ID, login, email address or name.
struct StudentIndex<'a> {
    entries: &'a [Member],
    /// The IDs of all rows of the grade summary, including rows that are missing from `entries`.
    row_ids: &'a [String],
    /// Maps every ID, alias and name of a student to the student's position in `entries`.
    by_any_identifier: NameIndex,
    /// Maps the personal name of a student to the student's position in `entries`.
    by_name: NameIndex,
    has_emails: bool,
}

impl<'a> StudentIndex<'a> {
    fn new(entries: &'a [Member], row_ids: &'a [String]) -> Self {
        let mut by_any_identifier = NameIndex::default();
        for (index, entry) in entries.iter().enumerate() {
            let aliases = entry.aliases.iter().cloned().chain([key(&entry.id)]);
            by_any_identifier.add(index, Name::new(&entry.id, aliases.collect()));
            let columns = entry.columns.iter();
            let ids =
                columns.filter(|(name, _)| Column::from_heading(name).is_some_and(is_id_column));
            let identifiers = [&entry.name, &entry.handed_in.email, &entry.handed_in.user];
            for text in ids.map(|(_, cell)| cell).chain(identifiers.into_iter().flatten()) {
                by_any_identifier.add(index, Name::new(text, Vec::new()));
            }
        }
        let name = |entry: &Member| Name::from_person(entry.name.as_ref().unwrap_or(&entry.id));
        let by_name = NameIndex::from_names(entries.iter().map(name));
        let mut aliases = entries.iter().flat_map(|entry| entry.aliases.iter().chain([&entry.id]));
        let has_emails = aliases.any(|alias| alias.contains('@'));
        Self { entries, row_ids, by_any_identifier, by_name, has_emails }
    }

    /// Returns the IDs of the students that match `names` in `index`. The set is empty if no
    /// student matches.
    fn find(&self, index: &NameIndex, names: &[Name]) -> BTreeSet<&'a str> {
        let positions = index.find(names).into_iter().flat_map(|matches| matches.positions);
        positions.map(|position| self.entries[position].id.as_str()).collect()
    }

    /// Returns the IDs of the students that match the text in `cell`.
    fn find_by_cell(&self, cell: &str) -> BTreeSet<&'a str> {
        let mut names = vec![Name::from_id(cell)];
        // If `cell` is an email address and the students' addresses are known, compare only the
        // whole address. Otherwise, also try the part before the `@`, a participant number, and a
        // personal name.
        if !(self.has_emails && cell.contains('@')) {
            let number = cell.starts_with("Participant ").then(|| participant_number(cell));
            let number = Name::new("", number.into_iter().collect());
            names.extend([Name::from_mailbox(cell), number, Name::from_person(cell)]);
        }
        self.find(&self.by_any_identifier, &names)
    }

    /// Returns the IDs that `line` applies to. The result is either the ID of one row of the grade
    /// summary, or the IDs of the matching students.
    fn resolve_line(&self, line: &'a ExceptionLine) -> Result<BTreeSet<&'a str>> {
        let name = line.identifier();
        let input_error = |reason: &str| {
            Error::input(format!("cannot apply the exception for `{name}`: {reason}"))
        };
        let is_row = self.row_ids.iter().any(|id| names::refers_to(name, id));
        let row_students =
            self.entries.iter().filter(|entry| is_row && names::refers_to(name, &entry.id));
        let mut row_students: BTreeSet<&str> =
            row_students.map(|entry| entry.id.as_str()).collect();
        if is_row && row_students.is_empty() {
            row_students.insert(name);
        }
        let mut matched = self.find_by_cell(name);
        // `name` may be both the ID of a row in the grade summary and, for example, the student
        // number of another student. Use only the summary row if `name` comes from the column `id`,
        // or if `find_by_cell` did not find the student of that row. Otherwise keep all matches,
        // because `name` could mean any of them.
        if is_row && (line.has_id_cell || matched.is_disjoint(&row_students)) {
            matched.clone_from(&row_students);
        }
        let mut first = name;
        let ids = line.ids.iter().skip(1).map(|cell| (cell, self.find_by_cell(cell)));
        let mut other_cells: Vec<_> = ids.collect();
        let has_match =
            !matched.is_empty() || other_cells.iter().any(|(_, found)| !found.is_empty());
        if let Some(person) =
            line.person_name.as_ref().filter(|_| has_match && !line.ids.is_empty())
        {
            other_cells.push((person, self.find(&self.by_name, &[Name::from_person(person)])));
        }
        for (cell, found) in other_cells.into_iter().filter(|(_, found)| !found.is_empty()) {
            if matched.is_empty() {
                (first, matched) = (cell, found);
            } else if matched.is_disjoint(&found) {
                return Err(input_error(&format!(
                    "line {} refers to two different students, `{first}` and `{cell}`. Correct or \
                     clear one of the two cells",
                    line.number
                )));
            } else {
                matched.retain(|student| found.contains(student));
            }
        }
        if matched.is_empty() {
            // A similar number belongs to an unrelated student.
            let ids = self.row_ids.iter().filter(|id| id.parse::<u64>().is_err());
            let hint = hint(name, ids.map(String::as_str));
            let reason = "no student or submission in the class has this ID or name";
            return Err(input_error(&format!(
                "{reason}{hint}. Use an ID from the column `id` of summary.csv"
            )));
        }
        if matched.is_subset(&row_students) {
            return Ok([name].into());
        }
        // If `name` is the name of a group's upload, the exception applies to all members of the
        // group. If `name` is the personal name or ID of one member, it does not apply to the
        // group.
        let is_group = || {
            let members = self.entries.iter().filter(|entry| matched.contains(&*entry.id));
            members.map(|entry| entry.upload_paths.first()).collect::<BTreeSet<_>>().len() == 1
                && self.find(&self.by_name, &[Name::from_person(name)]).is_empty()
                && matched.iter().all(|student| key(student) != key(name))
        };
        if matched.len() > 1 && !is_group() {
            return Err(input_error(
                "this ID or name matches several students. Use an ID from the column `id` of \
                 summary.csv",
            ));
        }
        Ok(matched)
    }
}

/// Fails if a column has values that would be ignored, unless its heading marks them as notes.
fn reject_unused_columns(table: &Table, used_columns: &[Option<usize>]) -> anyhow::Result<()> {
    let is_lost = |index: &usize| {
        !used_columns.contains(&Some(*index))
            && table.identifying().all(|other| other != *index)
            && !table.headings[*index].to_lowercase().starts_with("note")
            && table.rows.iter().any(|row| !column::is_blank(&row.cells[*index]))
    };
    let lost = (0..table.headings.len()).filter(is_lost).map(|index| &*table.headings[index]);
    let lost: Vec<&str> = lost.collect();
    ensure!(
        lost.is_empty(),
        "these columns would be ignored: `{}`. Use the headings `{}` and `reason`, each only \
         once. For your own notes, use a heading such as `note: room`",
        lost.join("`, `"),
        standard_headings().join("`, `")
    );
    Ok(())
}

/// Returns the location of a cell, for error messages, and the text of the cell. The cell is in
/// `row` and in the column at `index`. Both strings are empty if `index` is `None`.
fn located_cell<'a>(table: &Table, row: &'a Row, index: Option<usize>) -> (String, &'a str) {
    let location = |index: usize| format!("line {}, `{}`", row.line, table.headings[index]);
    index.map_or((String::new(), ""), |index| (location(index), &row.cells[index]))
}

/// Parses the points in a cell, which may have a sign. Returns `None` for a blank cell.
fn parse_points(
    (location, text): (String, &str),
    is_workbook: bool,
) -> anyhow::Result<Option<f64>> {
    if column::is_blank(text) {
        return Ok(None);
    }
    let signed = text.trim_start_matches('\'');
    let digits = signed.trim_prefix(['+', '-', '\u{2212}']);
    let points = digits.trim_start().parse();
    let Points(points) = points
        .map_err(|_| anyhow!("{location}: expected a number of points, but found {text:?}"))?;
    // A workbook stores 85 % as 0.85, and the library that reads it does not report the format.
    ensure!(
        !(is_workbook && points > 0.0 && points < 1.0),
        "{location}: the cell stores {text}, so it may be a percentage. Enter points instead. If \
         you mean {text} points, save the table as a CSV file"
    );
    Ok(Some(if signed.starts_with(['-', '\u{2212}']) { -points } else { points }))
}

/// Parses a whole number of days, such as `2`, `+2 days` or a spreadsheet's `2.0`. Returns `None`
/// for a blank cell.
fn parse_days((location, text): (String, &str)) -> anyhow::Result<Option<u64>> {
    if column::is_blank(text) {
        return Ok(None);
    }
    let lower = text.trim_start_matches(['\'', '=', '+']).to_lowercase();
    let number = ["days", "day", "d", ".0"].iter().find_map(|suffix| lower.strip_suffix(suffix));
    let days = number.unwrap_or(&lower).trim().parse::<u16>().map_err(|_| {
        anyhow!("{location}: expected a whole number of days (0 or more), but found {text:?}")
    })?;
    Ok(Some(days.into()))
}

/// Returns `true` if `column` identifies a student by something other than the personal name.
fn is_id_column(column: Column) -> bool {
    column.identifies() && !matches!(column, Column::Name | Column::FirstName | Column::LastName)
}

/// Returns the non-empty cells of `row` that contain an ID, a login or an email address. The cell
/// in the column `id` comes first.
fn id_cells(table: &Table, row: &Row) -> Vec<String> {
    let id_column = table.first(Column::Id);
    let is_other = |index: &usize| {
        Some(*index) != id_column
            && Column::from_heading(&table.headings[*index]).is_some_and(is_id_column)
    };
    let cells = id_column.into_iter().chain(table.identifying().filter(is_other));
    cells.map(|index| names::plain(&row.cells[index])).filter(|cell| !cell.is_empty()).collect()
}

/// Returns the exception for the submission `id`. If the submission has no exception itself,
/// returns the exception for the nearest folder that contains the submission.
pub fn for_submission<'a>(
    exceptions: &'a BTreeMap<String, Exception>,
    id: &str,
) -> Option<&'a Exception> {
    let matching = exceptions.iter().filter(|(name, _)| names::refers_to(name, id));
    matching.max_by_key(|(name, _)| name.len()).map(|(_, exception)| exception)
}

/// Fails if an exception, such as a deadline extension, has disappeared. `before` lists the
/// submissions that had an exception in an earlier invocation. Losing an exception would change the
/// points, and the instructor may simply have forgotten to pass the exceptions file.
pub fn check_none_removed(
    exceptions: &BTreeMap<String, Exception>,
    before: &[String],
) -> Result<()> {
    let missing_ids = before.iter().filter(|id| for_submission(exceptions, id).is_none());
    let missing_ids: Vec<&str> = missing_ids.map(String::as_str).collect();
    if missing_ids.is_empty() {
        return Ok(());
    }
    let names = cut(&missing_ids.join(", "));
    Err(Error::input(format!(
        "these students had an exception earlier but have none now, so their points would change: \
         {names}. Pass the exceptions file with --exceptions. To withdraw an exception, keep its \
         line in the file with only the student's ID"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exceptions(names: &[&str]) -> BTreeMap<String, Exception> {
        let to_entry = |name: &&str| {
            let reason = Some((*name).to_owned());
            ((*name).to_owned(), Exception { reason, ..Exception::default() })
        };
        names.iter().map(to_entry).collect()
    }

    #[test]
    fn exception_lookup_prefers_the_most_specific_submission_id() {
        let exceptions = exceptions(&["ann", "ann/b", "'@bob"]);
        let reason =
            |id: &str| for_submission(&exceptions, id).and_then(|found| found.reason.as_deref());
        assert_eq!(reason("ann/a"), Some("ann"));
        assert_eq!(reason("ann/b"), Some("ann/b"));
        assert_eq!(reason("@bob"), Some("'@bob"));
        assert_eq!(reason("anna"), None);
    }

    #[test]
    fn parser_accepts_several_spellings_of_the_extra_grace_days_column() {
        for (heading, cell, expected) in [
            ("extra-grace-days", "2", Ok(Some(2))),
            ("Extra grace days", "+2 days", Ok(Some(2))),
            ("additional_late_days", "2.0", Ok(Some(2))),
            ("Slip days (extra)", "0", Ok(Some(0))),
            ("extra grace", "-", Ok(None)),
            ("extra-grace-days", "-1", Err("expected a whole number of days")),
            ("extra-grace-days", "1.5", Err("expected a whole number of days")),
            ("grace days", "2", Err("these columns would be ignored: `grace days`")),
        ] {
            let lines = [vec!["ann".to_owned(), cell.to_owned()]].into_iter();
            let table = Table::from_lines(&["id".into(), heading.into()], lines).expect("a table");
            let calendar = Calendar { zone: jiff::tz::TimeZone::UTC, order: None };
            match (Exceptions::from_table(&table, &calendar, None), expected) {
                (Ok(read), Ok(days)) => assert_eq!(read.lines[0].extras.grace_days, days),
                (Err(error), Err(part)) => assert!(error.to_string().contains(part), "{error}"),
                (read, _) => panic!("{heading}, {cell}: {read:?}"),
            }
        }
    }

    #[test]
    fn error_lists_students_who_were_removed_from_the_exceptions_table() {
        let current = exceptions(&["ann"]);
        let before = ["ann", "bob", "cy"].map(str::to_owned);
        check_none_removed(&current, &before[..1]).expect("it is there");
        let error = check_none_removed(&current, &before).expect_err("two are missing");
        assert!(error.to_string().contains("points would change: bob, cy. "), "{error}");
    }
}
