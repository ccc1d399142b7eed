//! Reads the student list, which is a platform's gradebook or roster, or a table that the course
//! wrote.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};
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

/// The data in the student list that was used to match students with their uploads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MatchedBy {
    /// The column with this heading.
    Column(String),
    /// The column with this heading, together with the student's name.
    ColumnAndName(String),
    Name,
    Group,
}

impl Display for MatchedBy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Column(heading) => write!(f, "`{heading}`"),
            Self::ColumnAndName(heading) => write!(f, "`{heading}` and name"),
            Self::Name => f.write_str("name"),
            Self::Group => f.write_str("group"),
        }
    }
}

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
        if !list.has_paths() {
            list.drop_repeated_students();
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

    /// Removes rows that repeat a student, because a student in two sections is listed twice. Rows
    /// without any ID are all retained, because two students may have the same name.
    fn drop_repeated_students(&mut self) {
        let table = &mut self.table;
        let is_id = |index: &usize| is_id_heading(&table.headings[*index]);
        let id_columns: Vec<usize> = table.identifying().filter(is_id).collect();
        let (mut seen_keys, mut remarks) = (BTreeSet::new(), Vec::new());
        table.rows.retain(|row| {
            let keys: Vec<String> =
                id_columns.iter().map(|index| names::plain(&row.cells[*index])).collect();
            let is_new = keys.iter().all(String::is_empty) || seen_keys.insert(keys);
            if !is_new {
                remarks.push(format!(
                    "line {} is ignored, because an earlier line lists the same student",
                    row.line
                ));
            }
            is_new
        });
        table.remarks.extend(remarks);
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
        let is_test = |row: &&Row| {
            platform
                .test_accounts
                .contains(&&*letters_key(&self.table.name(row).unwrap_or_default()))
        };
        let lines: Vec<u64> = self.table.rows.iter().filter(is_test).map(|row| row.line).collect();
        self.table.rows.retain(|row| !lines.contains(&row.line));
        let remark = |line| {
            format!("line {line} is ignored, because it lists the course platform's test account")
        };
        self.table.remarks.extend(lines.iter().map(remark));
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
    /// `matched_by` says which column was used to match the other students with their uploads. That
    /// column is preferred, so that all students have the same type of ID, such as a login.
    pub(crate) fn student_id(&self, row: &Row, matched_by: Option<&MatchedBy>) -> String {
        let table = &self.table;
        let is_matched_column = |index: &usize| match matched_by {
            Some(MatchedBy::Column(heading)) => *heading == table.headings[*index],
            _ => false,
        };
        let matched_columns = table.identifying().filter(is_matched_column);
        let id_columns =
            [Column::Id, Column::Login, Column::Email, Column::Identifier, Column::Number];
        let indices =
            matched_columns.chain(id_columns.into_iter().filter_map(|column| table.first(column)));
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
