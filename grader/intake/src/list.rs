//! The list of a class: a platform's gradebook or roster, or a table of the course's own.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{self, Class, Line, List as StoredList};

use crate::lookup::{key, letters, mailbox, name_keys, participant};
use crate::member::Member;
use crate::table::column::{self, Column};
use crate::table::{Row, Table};
use crate::{Error, Result, names, platforms};
use grader_ledger::policy::Listing;
use handin::time::{Calendar, Meaning};
use jiff::Zoned;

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
            list.drop_test_accounts();
        }
        Ok(list)
    }

    /// The platform's list that the summary in the folder `out` has kept. Without it, a later call
    /// would export grades by another matching than the first.
    pub fn remembered(out: &Path) -> Option<Self> {
        Self::of_summary(&Class::read(out).ok()?, out)
    }

    /// Like [`remembered`](Self::remembered), for a `summary` that is read already.
    #[doc(hidden)]
    pub fn of_summary(summary: &Class, out: &Path) -> Option<Self> {
        let is_platforms = |list: &StoredList| {
            platforms::importers().iter().any(|importer| (importer.is_own_list)(list))
        };
        let stored = summary.list.clone().filter(is_platforms)?;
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

    /// A platform's own list has the account with which the staff tries the course.
    fn drop_test_accounts(&mut self) {
        let list = self.stored(std::iter::empty());
        let is_own = |importer: &platforms::Importer| (importer.is_own_list)(&list);
        let mut all = platforms::ALL.iter();
        let Some(platform) = all.find(|platform| platform.importer.as_ref().is_some_and(is_own))
        else {
            return;
        };
        let is_test = |row: &&Row| {
            platform.test_accounts.contains(&&*letters(&self.table.name(row).unwrap_or_default()))
        };
        let lines: Vec<u64> = self.table.rows.iter().filter(is_test).map(|row| row.line).collect();
        self.table.rows.retain(|row| !lines.contains(&row.line));
        let remark = |line| format!("line {line} is the platform's test account, and is not used");
        self.table.remarks.extend(lines.iter().map(remark));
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

    /// `member` with what `row` says about them.
    pub(crate) fn describe(&self, mut member: Member, row: &Row) -> Member {
        let table = &self.table;
        let has_paths = table.exactly(Column::Path).is_some();
        let is_the_id = has_paths || self.id(row).is_none_or(|id| id == member.id);
        let named = [Column::Path, Column::Name].map(|column| table.exactly(column));
        let id = table.exactly(Column::Id).filter(|_| is_the_id);
        for (at, (heading, cell)) in table.headings.iter().zip(&row.cells).enumerate() {
            if !named.contains(&Some(at)) && id != Some(at) {
                member.columns.insert(heading.clone(), harmless::line(cell));
            }
        }
        member.aliases.extend(aliases(table, row));
        member.name = table.name(row).or(member.name);
        member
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

/// What the list says about the time of each of the `students`, who have an id and their columns.
/// Times are read only if the class has a `due` time.
pub fn listings(
    students: &[(&str, &BTreeMap<String, String>)],
    calendar: &Calendar,
    due: Option<&Zoned>,
) -> Result<Vec<Listing>> {
    let mut all = vec![Listing::default(); students.len()];
    let headings: BTreeSet<&String> =
        students.iter().flat_map(|(_, columns)| columns.keys()).collect();
    let mut headings = Vec::from_iter(headings);
    // The standard heading goes first, since the first time of handing in counts.
    headings.sort_by_key(|heading| !heading.eq_ignore_ascii_case(Column::Submitted.heading()));
    for heading in headings.into_iter().filter(|_| due.is_some()) {
        let Some(meaning @ (Column::Submitted | Column::Due)) = Column::of(heading) else {
            continue;
        };
        let cells = students.iter().map(|(id, columns)| {
            let place = format!("the list's column `{heading}` for `{id}`");
            (place, columns.get(heading).map_or("", String::as_str))
        });
        let cells: Vec<_> = cells.collect();
        let times = match meaning {
            Column::Due => column::deadlines(&cells, calendar, due),
            _ => column::times(&cells, calendar, Meaning::Submitted),
        };
        for (listing, time) in all.iter_mut().zip(times.map_err(Error::input)?) {
            match meaning {
                // A list may have a due date and an extension.
                Column::Due => listing.due = listing.due.take().max(time),
                _ => listing.submitted = listing.submitted.take().or(time),
            }
        }
    }
    for (listing, (id, columns)) in all.iter_mut().zip(students) {
        let Some((status, until)) = platforms::status(columns) else { continue };
        listing.status = Some(status);
        let Some((until, due)) = until.zip(due) else { continue };
        let until = calendar
            .resolve(&until, Meaning::Due)
            .map_err(|why| Error::input(format!("the list's column `Status` for `{id}`: {why}")))?;
        listing.due = listing.due.take().max(Some(until.max(due.clone())));
    }
    Ok(all)
}
