//! The list of a class: a platform's gradebook or roster, or a table of the course's own.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{self, Class, Line, List as StoredList};

use crate::entry::Entry;
use crate::matching::{key, mailbox, name_keys, participant};
use crate::table::column::Column;
use crate::table::{Row, Table};
use crate::{Error, Result};
use crate::{export, names};

/// The list, read.
#[derive(Debug)]
pub struct List {
    /// Its file, as it was named.
    pub file: PathBuf,
    /// Its lines.
    pub table: Table,
}

impl List {
    /// Reads the list in `file`.
    pub fn read(file: &Path) -> Result<Self> {
        let mut list = Self { file: file.to_owned(), table: Table::default() };
        list.table = Table::read(file).map_err(|why| list.wrong(why))?;
        if list.table.rows.is_empty() {
            return Err(list.wrong("it lists no submissions"));
        }
        if !list.has_paths() {
            list.drop_repeated_students();
        }
        Ok(list)
    }

    /// The platform's list that the summary in the folder `out` has kept. Without it, a later call
    /// would export grades by another matching than the first.
    pub fn remembered(out: &Path) -> Option<Self> {
        let stored = Class::read(out).ok()?.list.filter(export::is_gradebook)?;
        let lines = stored.lines.into_iter().map(|line| line.cells);
        let lines = [stored.points_possible].into_iter().chain(lines).filter(|it| !it.is_empty());
        let table = Table::of_lines(&stored.headings, lines).ok()?;
        Some(Self { file: out.join(class::FILE), table })
    }

    /// The refusal of the list, because of `why`.
    pub(crate) fn wrong(&self, why: impl Display) -> Error {
        Error::input(format!("cannot read the list {}: {why:#}", self.file.display()))
    }

    /// A student in two sections has two lines. Namesakes without an id cannot be told apart, and
    /// both stay.
    fn drop_repeated_students(&mut self) {
        let table = &mut self.table;
        let is_id = |at: &usize| is_id(&table.headings[*at]);
        let ids: Vec<usize> = table.identifying().filter(is_id).collect();
        let (mut seen, mut remarks) = (BTreeSet::new(), Vec::new());
        table.rows.retain(|row| {
            let keys: Vec<String> = ids.iter().map(|at| names::plain(&row.cells[*at])).collect();
            let is_new = keys.iter().all(String::is_empty) || seen.insert(keys);
            if !is_new {
                remarks.push(format!("line {} repeats a student, and is not used", row.line));
            }
            is_new
        });
        table.remarks.extend(remarks);
    }

    /// Whether it says where each submission lies. Beside `path`, a column such as `repository` is
    /// only copied, and it may hold addresses.
    pub fn has_paths(&self) -> bool {
        let is_address =
            |row: &Row| self.table.cell(row, Column::Path).is_some_and(|it| it.contains(':'));
        self.table.exactly(Column::Path).is_some()
            || (self.table.first(Column::Path).is_some() && !self.table.rows.iter().any(is_address))
    }

    /// The table in which only the lines without a path say whose they are.
    pub(crate) fn without_paths(&self) -> Table {
        let mut table = self.table.clone();
        for row in table.rows.iter_mut().filter(|row| self.table.cell(row, Column::Path).is_some())
        {
            row.cells.fill(String::new());
        }
        table
    }

    /// The cell of `row` under the heading `id`.
    pub(crate) fn id(&self, row: &Row) -> Option<String> {
        let id = &row.cells[self.table.exactly(Column::Id)?];
        (!id.is_empty()).then(|| names::plain(id))
    }

    /// The id of a student whom no upload names. It comes from the column `by` which the others
    /// were matched, so that it is of their kind.
    pub(crate) fn student(&self, row: &Row, by: Option<&String>) -> String {
        let table = &self.table;
        let matched =
            table.identifying().filter(|at| Some(&format!("`{}`", table.headings[*at])) == by);
        let ids = [Column::Id, Column::Login, Column::Email, Column::Identifier, Column::Number];
        let places = matched.chain(ids.into_iter().filter_map(|column| table.first(column)));
        let id = places.map(|at| row.cells[at].clone()).find(|cell| !cell.is_empty());
        let id = id.or_else(|| table.name(row)).unwrap_or_else(|| format!("line {}", row.line));
        names::plain(id.strip_prefix("Participant ").unwrap_or(&id))
    }

    /// `entry` with what `row` says of it.
    pub(crate) fn describe<S>(&self, mut entry: Entry<S>, row: &Row) -> Entry<S> {
        let table = &self.table;
        let has_paths = table.exactly(Column::Path).is_some();
        let is_the_id = has_paths || self.id(row).is_none_or(|id| id == entry.student);
        let named = [Column::Path, Column::Name].map(|column| table.exactly(column));
        let id = table.exactly(Column::Id).filter(|_| is_the_id);
        for (at, (heading, cell)) in table.headings.iter().zip(&row.cells).enumerate() {
            if !named.contains(&Some(at)) && id != Some(at) {
                entry.columns.insert(heading.clone(), harmless::line(cell));
            }
        }
        entry.aliases.extend(aliases(table, row));
        entry.name = table.name(row).or(entry.name);
        entry
    }

    /// The list as the summary keeps it, with the id of the student in each line.
    pub(crate) fn stored(&self, students: impl Iterator<Item = String>) -> StoredList {
        let plain = |cells: &[String]| cells.iter().map(|cell| harmless::line(cell)).collect();
        let line = |(row, id): (&Row, String)| Line { id, cells: plain(&row.cells) };
        StoredList {
            headings: self.table.headings.clone(),
            points_possible: plain(&self.table.points_possible),
            lines: self.table.rows.iter().zip(students).map(line).collect(),
        }
    }
}

fn is_id(heading: &str) -> bool {
    !matches!(Column::of(heading), Some(Column::Name | Column::FirstName | Column::LastName))
}

/// The keys by which `row` names its student, the ids before the name.
pub(crate) fn aliases(table: &Table, row: &Row) -> Vec<String> {
    let ids = table.identifying().filter(|at| is_id(&table.headings[*at]));
    let keys = |at: usize| {
        let cell = &row.cells[at];
        let number = cell.starts_with("Participant ").then(|| participant(cell));
        [key(cell), mailbox(cell), number.unwrap_or_default()]
    };
    let names = name_keys(&table.name(row).unwrap_or_default());
    ids.flat_map(keys).chain(names).filter(|key| !key.is_empty()).collect()
}
