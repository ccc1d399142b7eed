//! Reads the student list, which is a platform's gradebook or roster, or a table that the course
//! wrote.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{self, Class, Line, List as StoredList};

use crate::lookup::{key, letters_key, mailbox, name_keys, participant_number};
use crate::member::Member;
use crate::table::column::{self, Column};
use crate::table::{Row, Table};
use crate::{Error, Result, names, platforms, stored_keys};
use class_late_work::time::{Calendar, Meaning};
use class_ledger::policy::Listing;
use jiff::ZonedDateTime;

/// A parsed student list.
#[derive(Debug)]
pub struct List {
    /// The path of the student list file, as the user specified it.
    pub file: PathBuf,
    /// The headings and rows of the student list.
    pub table: Table,
}

impl List {
    /// Reads the student list in `file`.
    pub fn read(file: &Path) -> Result<Self> {
        let mut list = Self { file: file.to_owned(), table: Table::default() };
        list.table = Table::read(file).map_err(|reason| list.input_error(reason))?;
        list.table.reject_late_report().map_err(|reason| list.input_error(reason))?;
        if list.table.rows.is_empty() {
            return Err(list.input_error("the file contains no students or submissions"));
        }
        list.reject_misspelt_headings()?;
        if !list.has_paths() {
            list.drop_repeated_students()?;
            list.drop_test_accounts();
        }
        Ok(list)
    }

    /// Returns the student list that an earlier invocation stored in `summary`, the summary in the
    /// output folder `out`. Returns `None` unless there is a stored list and it came from a course
    /// platform.
    ///
    /// The instructor may export the grades later without passing the list again. The stored list
    /// ensures that students are then matched with uploads in the same way as before.
    pub fn from_summary(summary: &Class, out: &Path) -> Option<Self> {
        let is_platform_list = |list: &StoredList| {
            platforms::importers().iter().any(|importer| (importer.recognizes_list)(list))
        };
        let stored_list = summary.list.clone().filter(is_platform_list)?;
        let lines = stored_list.lines.into_iter().map(|line| line.cells);
        let lines = [stored_list.points_possible]
            .into_iter()
            .chain(lines)
            .filter(|cells| !cells.is_empty());
        let table = Table::from_lines(&stored_list.headings, lines).ok()?;
        Some(Self { file: out.join(class::FILE), table })
    }

    /// Returns the error that rejects this student list for the given `reason`.
    pub(crate) fn input_error(&self, reason: impl Display) -> Error {
        Error::input(format!("cannot use the student list `{}`: {reason:#}", self.file.display()))
    }

    /// Returns whether the list was stored by an earlier invocation, and not passed to this one.
    pub fn is_stored(&self) -> bool {
        self.file.ends_with(class::FILE)
    }

    /// Returns whether the list is Moodle's worksheet for a group assignment.
    pub fn is_group_assignment(&self) -> bool {
        ["Identifier", "Group"].iter().all(|name| self.table.headings.contains(&(*name).to_owned()))
    }

    /// Fails if an unknown heading is one typo away from a heading that changes grades.
    fn reject_misspelt_headings(&self) -> Result<()> {
        for heading in
            self.table.headings.iter().filter(|name| Column::from_heading(name).is_none())
        {
            let is_similar =
                |known: &&str| strsim::damerau_levenshtein(known, &heading.to_lowercase()) == 1;
            if let Some(known) =
                ["team", "extension", "deadline", "submitted"].into_iter().find(is_similar)
            {
                return Err(self.input_error(format!(
                    "the column `{heading}` would be ignored. Rename it to `{known}`, or remove it"
                )));
            }
        }
        Ok(())
    }

    /// Removes rows that repeat a student, because a student in two sections is listed twice. Rows
    /// without any ID are all retained, because two students may have the same name.
    fn drop_repeated_students(&mut self) -> Result<()> {
        let table = &self.table;
        let is_id = |index: &usize| is_id_heading(&table.headings[*index]);
        let mut first_rows = BTreeMap::new();
        let mut repeated = BTreeSet::new();
        for row in &table.rows {
            let ids =
                table.identifying().filter(is_id).map(|index| names::plain(&row.cells[index]));
            let ids: Vec<String> = ids.collect();
            if ids.iter().all(String::is_empty) {
                continue;
            }
            let first = *first_rows.entry(ids).or_insert(row);
            let differs = |column| table.cell(first, column) != table.cell(row, column);
            if [Column::Group, Column::Submitted, Column::Due].into_iter().any(differs) {
                return Err(self.input_error(format!(
                    "lines {} and {} give one student different teams or times. Keep only one of \
                     the lines",
                    first.line, row.line
                )));
            }
            repeated.extend((first.line != row.line).then_some(row.line));
        }
        self.table.rows.retain(|row| !repeated.contains(&row.line));
        Ok(())
    }

    /// Removes the test account that the course staff uses, if the student list comes from a
    /// platform.
    fn drop_test_accounts(&mut self) {
        let list = self.to_stored(std::iter::empty());
        let is_source = |importer: &platforms::Importer| (importer.recognizes_list)(&list);
        let mut candidates = platforms::ALL.iter();
        let Some(platform) =
            candidates.find(|platform| platform.importer.as_ref().is_some_and(is_source))
        else {
            return;
        };
        let is_test = |name: String| platform.test_accounts.contains(&&*letters_key(&name));
        let rows = std::mem::take(&mut self.table.rows).into_iter();
        self.table.rows = rows.filter(|row| !self.table.name(row).is_some_and(is_test)).collect();
    }

    /// Returns `true` if the student list specifies the path of each submission.
    ///
    /// A column with the heading `path` is always used. A column with a synonym as its heading,
    /// such as `repository`, may contain URLs. Such a column is used only if it has no URLs and
    /// there is no column `path`.
    pub fn has_paths(&self) -> bool {
        let is_url =
            |row: &Row| self.table.cell(row, Column::Path).is_some_and(|cell| cell.contains(':'));
        self.table.exactly(Column::Path).is_some()
            || (self.table.first(Column::Path).is_some() && !self.table.rows.iter().any(is_url))
    }

    /// Returns a copy of the table for matching students with uploads by ID or name. Rows that
    /// already specify the path of a submission are cleared in the copy, so that they cannot match.
    pub(crate) fn rows_without_paths(&self) -> Table {
        let mut table = self.table.clone();
        for row in table.rows.iter_mut().filter(|row| self.table.cell(row, Column::Path).is_some())
        {
            row.cells.fill(String::new());
        }
        table
    }

    /// Returns the cell of `row` in the column `id`, or `None` if that cell is missing or empty.
    pub(crate) fn id(&self, row: &Row) -> Option<String> {
        let id = &row.cells[self.table.exactly(Column::Id)?];
        (!id.is_empty()).then(|| names::plain(id))
    }

    /// Returns an ID for the student in `row`. This ID is used if no upload provides one.
    ///
    /// `id_column` is the column that was used to match the other students with their uploads. That
    /// column is preferred, so that all students have the same type of ID, such as a login.
    pub(crate) fn student_id(&self, row: &Row, id_column: Option<usize>) -> String {
        let table = &self.table;
        let id_columns =
            [Column::Id, Column::Login, Column::Email, Column::Identifier, Column::Number];
        let indices = id_column
            .into_iter()
            .chain(id_columns.into_iter().filter_map(|column| table.first(column)));
        let id = indices.map(|index| row.cells[index].clone()).find(|cell| !cell.is_empty());
        let id = id
            .or_else(|| table.name(row))
            .unwrap_or_else(|| stored_keys::unnamed_student(row.line));
        names::plain(id.trim_prefix("Participant "))
    }

    /// Returns `member` with the name, aliases and other cells from the student's `row` added.
    pub(crate) fn add_row_details(&self, mut member: Member, row: &Row) -> Member {
        let table = &self.table;
        let has_paths = table.exactly(Column::Path).is_some();
        let is_member_id = has_paths || self.id(row).is_none_or(|id| id == member.id);
        let skipped_columns = [Column::Path, Column::Name].map(|column| table.exactly(column));
        let id_column = table.exactly(Column::Id).filter(|_| is_member_id);
        for (index, (heading, cell)) in table.headings.iter().zip(&row.cells).enumerate() {
            if !skipped_columns.contains(&Some(index)) && id_column != Some(index) {
                member.columns.insert(heading.clone(), harmless::line(cell));
            }
        }
        member.aliases.extend(row_aliases(table, row));
        member.name = table.name(row).or(member.name);
        member
    }

    /// Converts the student list to the form that the summary stores. `students` yields the student
    /// ID for each row.
    pub(crate) fn to_stored(&self, students: impl Iterator<Item = String>) -> StoredList {
        let sanitize = |cells: &[String]| cells.iter().map(|cell| harmless::line(cell)).collect();
        let line = |(row, id): (&Row, String)| Line { id, cells: sanitize(&row.cells) };
        StoredList {
            headings: self.table.headings.clone(),
            points_possible: sanitize(&self.table.points_possible),
            lines: self.table.rows.iter().zip(students).map(line).collect(),
        }
    }
}

pub(crate) fn is_id_heading(heading: &str) -> bool {
    !matches!(
        Column::from_heading(heading),
        Some(Column::Name | Column::FirstName | Column::LastName)
    )
}

/// Returns the IDs and the name of the student in `row`, normalized for comparison. Each may appear
/// in several forms, such as an email address with and without its domain. The IDs come first.
pub(crate) fn row_aliases(table: &Table, row: &Row) -> Vec<String> {
    let ids = table.identifying().filter(|index| is_id_heading(&table.headings[*index]));
    let keys = |index: usize| {
        let cell = &row.cells[index];
        let number = cell.starts_with("Participant ").then(|| participant_number(cell));
        [key(cell), mailbox(cell), number.unwrap_or_default()]
    };
    let names = name_keys(&table.name(row).unwrap_or_default());
    ids.flat_map(keys).chain(names).filter(|key| !key.is_empty()).collect()
}

/// Returns the submission time, deadline and status that the student list gives for each student.
/// Each entry of `students` is an ID and the student's cells, keyed by heading.
///
/// Times are read only if the class has a deadline (`due`).
pub fn listings(
    students: &[(&str, &BTreeMap<String, String>)],
    calendar: &Calendar,
    due: Option<&ZonedDateTime>,
) -> Result<Vec<Listing>> {
    let mut listings = vec![Listing::default(); students.len()];
    let headings: BTreeSet<&String> =
        students.iter().flat_map(|(_, columns)| columns.keys()).collect();
    let mut headings = Vec::from_iter(headings);
    // Several columns may contain a submission time, and the first time that is found is used. Move
    // the column with the standard heading `submitted` to the front, so that it has priority.
    headings.sort_by_key(|heading| !heading.eq_ignore_ascii_case(Column::Submitted.heading()));
    for heading in headings.into_iter().filter(|_| due.is_some()) {
        let Some(meaning @ (Column::Submitted | Column::Due)) = Column::from_heading(heading)
        else {
            continue;
        };
        let cells = students.iter().map(|(id, columns)| {
            let location = format!("column `{heading}` of the student list, student `{id}`");
            (location, columns.get(heading).map_or("", String::as_str))
        });
        let cells: Vec<_> = cells.collect();
        let times = match meaning {
            Column::Due => column::deadlines(&cells, calendar, due),
            _ => column::times_near(&cells, calendar, Meaning::Submitted, due),
        };
        for (listing, time) in listings.iter_mut().zip(times.map_err(Error::input)?) {
            match meaning {
                // Use the later deadline, because a list may have both a due date and an extension.
                Column::Due => listing.due = listing.due.take().max(time),
                _ => listing.submitted = listing.submitted.take().or(time),
            }
        }
    }
    for (listing, (id, columns)) in listings.iter_mut().zip(students) {
        let Some((status, until)) = platforms::status(columns) else { continue };
        listing.status = Some(status);
        let Some(until) = until.filter(|_| due.is_some()) else { continue };
        let until = calendar.resolve(&until, Meaning::Due).map_err(|reason| {
            Error::input(format!("column `Status` of the student list, student `{id}`: {reason}"))
        })?;
        listing.due = listing.due.take().max(Some(until));
    }
    Ok(listings)
}

/// Returns the name of a student's group from the student's `cells` in the student list.
pub fn group_name(cells: &BTreeMap<String, String>) -> Option<String> {
    let (_, cell) =
        cells.iter().find(|(heading, _)| Column::from_heading(heading) == Some(Column::Group))?;
    crate::table::is_group_name(cell).then(|| crate::names::plain(cell))
}
