//! Matches each upload with a row of the student list. This module handles class lists that do not
//! give the path of each student's upload.
//!
//! Names are compared as described in [`lookup`](crate::lookup). If matches are equally close, the
//! column with the most matches has priority. This makes it less likely that a number in the wrong
//! column matches by accident. Personal names are tried last.

use std::collections::{BTreeMap, BTreeSet};

use super::author::Author;
use super::queries::AuthorQueries;
use crate::lookup::{Name, NameIndex, UniqueMatch, key, letters_key, name_keys};
use crate::platform::Identity;
use crate::table::column::Column::{self, Email, Id, Identifier, Login, Number};
use crate::table::{Row, Table};
use crate::{lookup, names};

/// The columns of a student list that can identify a student.
const ID_COLUMNS: [Column; 5] = [Id, Identifier, Number, Login, Email];

/// How a row of the student list is matched with an upload. Each variant contains the index of an
/// `Author`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LineMatch {
    /// The listed student is the author at this index.
    Author(usize),
    /// The listed student is in the same group as the author at this index.
    Partner(usize),
    /// The instructor assigned the upload of the author at this index to the listed student.
    Assigned(usize),
}

impl LineMatch {
    /// Returns the index of the author whose upload the listed student gets.
    pub(crate) fn author(self) -> usize {
        let (Self::Author(index) | Self::Partner(index) | Self::Assigned(index)) = self;
        index
    }
}

/// The result of matching the rows of a student list with the authors of uploads.
#[derive(Debug, Default)]
pub(crate) struct Matches {
    /// The match for each row of the student list, or `None` if the row has no upload.
    pub(crate) lines: Vec<Option<LineMatch>>,
    /// The column that produced the first matches, if these matches used only one column of IDs.
    /// Students who have no upload get their IDs from this column.
    pub(crate) id_column: Option<usize>,
    used_authors: BTreeSet<usize>,
    /// The authors who lost their match because the instructor assigned a different upload to the
    /// same student.
    replaced_authors: BTreeSet<usize>,
}

/// The unambiguous matches between list rows and authors that one column produces.
struct ColumnMatches {
    /// The index of the column. `None` if the matches depend on names.
    id_column: Option<usize>,
    pairs: Vec<UniqueMatch>,
}

fn domain(email: &str) -> String {
    email.rsplit('@').next().unwrap_or_default().to_lowercase()
}

/// Returns the most common domain among the email addresses of `authors`.
fn most_common_domain(authors: &[Author<'_>]) -> String {
    let mut counts = BTreeMap::<String, usize>::new();
    for email in authors.iter().filter_map(|author| author.person?.email.as_ref()) {
        *counts.entry(domain(email)).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).unwrap_or_default().0
}

impl Matches {
    /// Matches the rows of `table` with `authors`.
    pub(crate) fn find(table: &Table, authors: &[Author<'_>]) -> Self {
        let mut result = Self { lines: vec![None; table.rows.len()], ..Self::default() };
        let queries = AuthorQueries::new(table, authors);
        result.match_by_platform_number(table, &queries);
        result.match_by_email_and_student_id(table, &queries);
        // If at least one author was matched by ID, assume that IDs work for every student on the
        // list. An author who is still unmatched has then probably dropped the course, and must not
        // be matched by name.
        let has_ids = !result.used_authors.is_empty();
        result.match_by_mailbox_and_name(table, authors);
        result.match_by_file_name(table, &queries);
        result.match_groups(table, authors, &queries.candidate_names());
        result.match_by_personal_name(table, &queries, has_ids);
        result
    }

    /// Matches the authors whose platform assigns a number to each student.
    fn match_by_platform_number(&mut self, table: &Table, queries: &AuthorQueries<'_>) {
        let ids_in = |column| {
            queries.for_identity(Identity::Number(column), |person| Some(Name::from_id(&person.id)))
        };
        self.apply(match_columns(table, &[Id], Name::from_id, &ids_in(Id)));
        let number = |cell: &str| Name::new("", vec![lookup::participant_number(cell)]);
        self.apply(match_columns(table, &[Identifier], number, &ids_in(Identifier)));
    }

    /// Matches the authors whose platform identifies students by their email addresses.
    fn match_by_email_and_student_id(&mut self, table: &Table, queries: &AuthorQueries<'_>) {
        let emails = queries
            .for_identity(Identity::Email, |person| person.email.as_deref().map(Name::from_id));
        self.apply(match_columns(table, &ID_COLUMNS, Name::from_id, &emails));
        let numbers = queries
            .for_identity(Identity::Email, |person| person.school_id.as_deref().map(Name::from_id));
        let has_both_ids = table.all(Number).next().is_some() && table.all(Id).next().is_some();
        let number_columns = &ID_COLUMNS[usize::from(has_both_ids)..4];
        let count_before = self.used_authors.len();
        self.apply(match_columns(table, number_columns, Name::from_id, &numbers));
        // Try the part of an email address before the `@` as a login, but only for addresses at the
        // school's domain. If student IDs have already produced matches, skip the authors who have
        // a student ID.
        let has_numbers = self.used_authors.len() > count_before;
        let school = most_common_domain(queries.authors);
        let mailboxes = queries.for_identity(Identity::Email, |person| {
            let email = person.email.as_deref().filter(|email| domain(email) == school);
            email.filter(|_| !has_numbers || person.school_id.is_none()).map(Name::from_mailbox)
        });
        self.apply(match_columns(table, &[Id, Identifier, Login], Name::from_id, &mailboxes));
    }

    /// Matches the authors by the IDs in the names of their files and folders.
    fn match_by_file_name(&mut self, table: &Table, queries: &AuthorQueries<'_>) {
        let pattern_ids = queries.pattern_ids();
        self.apply(match_columns(table, &ID_COLUMNS, Name::from_id, &pattern_ids));
        self.apply(match_columns(table, &[Email, Login], Name::from_mailbox, &pattern_ids));
        let folders = queries.folder_ids();
        self.apply(match_columns(table, &ID_COLUMNS, Name::from_id, &folders));
        self.apply(match_columns(table, &[Email, Login, Identifier], Name::from_mailbox, &folders));
    }

    /// Matches the authors by their personal names. If `has_ids` is true, skips the authors whom a
    /// platform identifies.
    fn match_by_personal_name(
        &mut self,
        table: &Table,
        queries: &AuthorQueries<'_>,
        has_ids: bool,
    ) {
        let name_query = |(author, names): (&Author<'_>, Vec<&str>)| {
            let is_known = has_ids && author.person.is_some();
            names.into_iter().filter(|_| !is_known).map(Name::from_words).collect()
        };
        let names: Vec<Vec<Name>> =
            queries.authors.iter().zip(queries.candidate_names()).map(name_query).collect();
        let lines =
            table.rows.iter().map(|row| Name::from_person(&table.name(row).unwrap_or_default()));
        self.apply(vec![ColumnMatches {
            id_column: None,
            pairs: NameIndex::from_names(lines).unique_matches(&names),
        }]);
    }

    /// Matches a row with an author if both the login and the personal name agree. The author's
    /// login is the part of the email address before the `@`. Such a match is accepted even if the
    /// student IDs differ, because an ID may have been entered in a different format.
    fn match_by_mailbox_and_name(&mut self, table: &Table, authors: &[Author<'_>]) {
        let author_key = |author: &Author<'_>| {
            let person = author.person?;
            let (login, name) =
                (lookup::mailbox(person.email.as_ref()?), letters_key(person.name.as_ref()?));
            Some(Name::new("", vec![format!("{login} {name}")]))
        };
        let authors: Vec<Vec<Name>> =
            authors.iter().map(|author| author_key(author).into_iter().collect()).collect();
        let pass = |index: usize| {
            let row_key = |row: &Row| {
                let login = row.cells[index].split('@').next().map_or_default(key);
                let names = name_keys(&table.name(row).unwrap_or_default());
                Name::new("", names.iter().map(|name| format!("{login} {name}")).collect())
            };
            ColumnMatches {
                id_column: None,
                pairs: NameIndex::from_names(table.rows.iter().map(row_key))
                    .unique_matches(&authors),
            }
        };
        if authors.iter().any(|names| !names.is_empty()) {
            self.apply(table.all(Login).chain(table.all(Email)).map(pass).collect());
        }
    }

    /// Returns the indices of the authors who were matched with a student on the student list.
    pub(crate) fn matched_authors(&self) -> BTreeSet<usize> {
        let current = self.lines.iter().flatten().map(|found| found.author());
        current.chain(self.replaced_authors.iter().copied()).collect()
    }

    /// Assigns the upload of the author at `index` to the row `line`, replacing any earlier match
    /// of that row.
    pub(crate) fn assign(&mut self, line: usize, index: usize) {
        self.replaced_authors
            .extend(self.lines[line].replace(LineMatch::Assigned(index)).map(LineMatch::author));
    }

    /// Overrides the match of the row `line`.
    pub(crate) fn set_line(&mut self, line: usize, found: Option<LineMatch>) {
        self.lines[line] = found;
    }

    fn apply(&mut self, mut passes: Vec<ColumnMatches>) {
        let is_first = self.used_authors.is_empty();
        passes.sort_by_key(|pass| usize::MAX - pass.pairs.len());
        let pairs = passes.iter().enumerate();
        let pairs = pairs.flat_map(|(rank, pass)| pass.pairs.iter().map(move |pair| (*pair, rank)));
        let mut pairs: Vec<_> = pairs.collect();
        pairs.sort_by_key(|(pair, _)| pair.distance);
        // Reject an approximate match if another column gives an equally good match that
        // contradicts it, for example by pairing the same author with a different row.
        let (mut lines, mut authors, mut disputed) =
            (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        for &(UniqueMatch { distance, position, query }, _) in &pairs {
            let line = *lines.entry((distance, query)).or_insert(position);
            let author = *authors.entry((distance, position)).or_insert(query);
            if !distance.is_exact() && (line, author) != (position, query) {
                disputed.extend([(distance, query), (distance, author)]);
            }
        }
        let mut used_ranks = BTreeSet::new();
        for (UniqueMatch { distance, position, query }, rank) in pairs {
            let is_open = self.lines[position].is_none() && !disputed.contains(&(distance, query));
            if is_open && self.used_authors.insert(query) {
                self.lines[position] = Some(LineMatch::Author(query));
                used_ranks.insert(rank);
            }
        }
        if is_first {
            self.id_column = used_ranks.first().and_then(|rank| passes[*rank].id_column);
        }
    }

    /// If an upload is named after a group, assigns the upload to the group members who have no
    /// upload yet. An upload that is named after one student is not shared with that student's
    /// group, because the group may be a tutorial class whose members submit individually.
    fn match_groups(&mut self, table: &Table, authors: &[Author<'_>], names: &[Vec<&str>]) {
        let groups: Vec<_> = table.groups(names::plain).into_iter().collect();
        if groups.is_empty() {
            return;
        }
        // Match distinct names instead of authors, because several members may upload under the
        // same group name.
        let used_names: Vec<&str> = BTreeSet::from_iter(names.concat()).into_iter().collect();
        let queries: Vec<_> = used_names.iter().map(|name| vec![Name::from_words(name)]).collect();
        let pairs = NameIndex::from_names(groups.iter().map(|(name, _)| Name::from_words(name)))
            .unique_matches(&queries);
        let groups: BTreeMap<&str, &Vec<usize>> =
            pairs.iter().map(|pair| (used_names[pair.query], &groups[pair.position].1)).collect();
        for (index, names) in names.iter().enumerate() {
            let may_be_group =
                authors[index].person.is_some() || !self.used_authors.contains(&index);
            // Ignore a folder name without letters, because a bare number could refer to anyone.
            let is_name = |name: &&&str| {
                authors[index].person.is_some() || name.contains(char::is_alphabetic)
            };
            let members = names
                .iter()
                .filter(is_name)
                .find_map(|name| groups.get(name).copied())
                .filter(|_| may_be_group);
            for &line in members.into_iter().flatten() {
                if self.lines[line].is_none() {
                    self.lines[line] = Some(LineMatch::Partner(index));
                    self.used_authors.insert(index);
                }
            }
        }
    }
}

fn match_columns(
    table: &Table,
    columns: &[Column],
    name: fn(&str) -> Name,
    authors: &[Vec<Name>],
) -> Vec<ColumnMatches> {
    let pass = |index: usize| ColumnMatches {
        id_column: Some(index),
        pairs: NameIndex::from_names(table.rows.iter().map(|row| name(&row.cells[index])))
            .unique_matches(authors),
    };
    let is_useful = authors.iter().any(|names| !names.is_empty());
    columns.iter().filter(|_| is_useful).flat_map(|column| table.all(*column)).map(pass).collect()
}

/// Returns the index of the only row of `table` that matches `text`, which the instructor typed.
/// `students` contains the student ID of each row.
pub(crate) fn find_line(table: &Table, students: &[String], text: &str) -> Option<usize> {
    let name = [Name::from_id(text)];
    let mut index = NameIndex::from_names(students.iter().map(|student| Name::from_id(student)));
    if !index.find(&name).is_some_and(|fit| fit.distance.is_exact()) {
        for (line, row) in table.rows.iter().enumerate() {
            table
                .identifying()
                .for_each(|column| index.add(line, Name::from_id(&row.cells[column])));
        }
    }
    index.find(&name).filter(|fit| fit.positions.len() == 1)?.positions.first().copied()
}

/// Finds a row whose path points to the upload of a different listed student. Returns that row and
/// the row of the upload's owner. If the owner's row points to the same upload, the upload is
/// shared and is not reported.
///
/// `uploads` contains, for each row, the index of the upload that the row's path points to.
pub(crate) fn find_misdirected_path<'t>(
    table: &'t Table,
    authors: &[Author<'_>],
    uploads: &[Option<usize>],
) -> Option<[&'t Row; 2]> {
    let mut owners = BTreeMap::<usize, Vec<usize>>::new();
    for (line, found) in Matches::find(table, authors).lines.into_iter().enumerate() {
        if let Some(found) = found {
            owners.entry(authors[found.author()].upload_index).or_default().push(line);
        }
    }
    uploads.iter().enumerate().find_map(|(line, upload)| {
        let owners = owners.get(upload.as_ref()?)?;
        let is_shared = owners.iter().any(|owner| uploads[*owner] == *upload);
        (!is_shared).then(|| [&table.rows[line], &table.rows[owners[0]]])
    })
}

#[cfg(test)]
mod tests;
