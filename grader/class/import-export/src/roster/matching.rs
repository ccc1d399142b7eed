//! Matches each upload with a row of the student list. This module handles class lists that do not
//! give the path of each student's upload.
//!
//! Names are compared as described in [`lookup`](crate::lookup). If matches are equally close, the
//! column with the most matches has priority. This makes it less likely that a number in the wrong
//! column matches by accident. Personal names are tried last.

use std::collections::{BTreeMap, BTreeSet};

use crate::list::MatchedBy;
use crate::lookup::{Name, NameIndex, UniqueMatch, key, letters_key, name_keys};
use crate::platform::{GroupIds, Identity, Platform};
use crate::table::column::Column::{self, Email, Id, Identifier, Login, Number};
use crate::table::{Row, Table};
use crate::upload::{Person, Upload};
use crate::{lookup, names, platforms, stored_keys};

/// An upload, paired with one of the students that the platform lists as its owners.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Author<'a> {
    /// The index of this upload among all uploads that were downloaded from the platform.
    pub(crate) upload_index: usize,
    pub(crate) upload: &'a Upload,
    pub(crate) person: Option<&'a Person>,
}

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

impl<'a> Author<'a> {
    /// Returns the platform that the upload came from.
    pub(crate) fn platform(&self) -> Option<&'static Platform> {
        platforms::for_upload(&self.upload.handed_in)
    }

    /// Returns `true` if `identity` is the way in which the upload's platform identifies students,
    /// for example by email address.
    pub(crate) fn is_identified_by(&self, identity: Identity) -> bool {
        self.platform().is_some_and(|platform| platform.identity == identity)
    }

    /// Returns `true` if the upload's platform assigns IDs to group uploads in the given way. For
    /// example, `GroupIds::OfMember` means that a group's upload has the ID of one member.
    pub(crate) fn has_group_ids(&self, ids: GroupIds) -> bool {
        self.platform().is_some_and(|platform| platform.group_ids == ids)
    }

    /// Returns the names under which the author may appear in the student list, as a person or as a
    /// group. The most likely name comes first.
    fn candidate_names(&self, folders: &'a [String]) -> Vec<&'a str> {
        let name = self.person.and_then(|person| person.name.as_ref());
        // Also try group names. Brightspace writes "Group - Member" as the name, and Blackboard
        // writes the group in place of the login.
        let group = name.and_then(|name| Some(name.split_once(" - ")?.0));
        let is_from_pattern = self.is_identified_by(Identity::FileName);
        let login =
            self.person.and_then(|person| person.school_id.as_deref()).filter(|_| is_from_pattern);
        name.into_iter().chain(folders).map(String::as_str).chain(group).chain(login).collect()
    }

    /// Returns the author's ID for messages, followed by the author's name if the platform provides
    /// a name.
    pub(crate) fn label(&self) -> String {
        let (id, name) = self.id_and_name();
        name.map_or(id.clone(), |name| format!("{id} ({name})"))
    }

    /// Returns `true` if `label` is the [`label`](Self::label) of an author with this `id`.
    ///
    /// This check is needed because `Roster::unlisted` contains only labels and no IDs. That field
    /// is in the public API of the `classroom` crate, so it cannot change.
    pub(crate) fn is_label_of(label: &str, id: &str) -> bool {
        label == id || label.starts_with(&format!("{id} ("))
    }

    /// Returns a string that identifies the author in saved files. Unlike the label, its format
    /// must never change (see [`stored_keys`]).
    pub(crate) fn key(&self) -> String {
        let (id, name) = self.id_and_name();
        stored_keys::author(&id, name)
    }

    /// Returns the author's ID, and the author's name unless it equals the ID.
    fn id_and_name(&self) -> (String, Option<&str>) {
        let Some(person) = self.person else { return (names::of_path(&self.upload.name), None) };
        let id = names::plain(&person.id);
        let name = person.name.as_deref().filter(|name| *name != id);
        (id, name)
    }
}

/// The result of matching the rows of a student list with the authors of uploads.
#[derive(Debug, Default)]
pub(crate) struct Matches {
    /// The match for each row of the student list, or `None` if the row has no upload.
    pub(crate) lines: Vec<Option<LineMatch>>,
    /// The columns that produced at least one match.
    pub(crate) matched_by: Vec<MatchedBy>,
    used_authors: BTreeSet<usize>,
    /// The authors who lost their match because the instructor assigned a different upload to the
    /// same student.
    replaced_authors: BTreeSet<usize>,
}

/// The unambiguous matches between list rows and authors that one column produces.
struct ColumnMatches {
    matched_by: MatchedBy,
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
        let groups = table.groups(letters_key);
        let listed = table.rows.iter().filter_map(|row| table.name(row));
        let listed: BTreeSet<String> = listed.flat_map(|name| name_keys(&name)).collect();
        let mut folders = folder_names(authors);
        for names in &mut folders {
            // If the whole folder name is the name of a group or a student on the student list, do
            // not try parts of the name. For example, `team-1` then means the group `team-1` and
            // not the student with the ID 1.
            let whole = names.first().map(|name| letters_key(name));
            if whole.is_some_and(|whole| groups.contains_key(&whole) || listed.contains(&whole)) {
                names.truncate(1);
            }
        }
        let names: Vec<Vec<&str>> = authors
            .iter()
            .zip(&folders)
            .map(|(author, folders)| author.candidate_names(folders))
            .collect();
        let mut id_counts = BTreeMap::<&str, usize>::new();
        for person in authors.iter().filter_map(|author| author.person) {
            *id_counts.entry(&person.id).or_default() += 1;
        }
        let queries_for = |identity, name: &dyn Fn(&Person) -> Option<Name>| -> Vec<Vec<Name>> {
            let to_query = |(author, names): (&Author<'_>, &Vec<&str>)| {
                // Some platforms number groups and students independently, so a group and a student
                // may have the same ID.
                let is_shared = author.person.is_some_and(|person| id_counts[&*person.id] > 1);
                let is_group = |name: &&str| {
                    let name = letters_key(name);
                    groups.contains_key(&name) || (is_shared && !listed.contains(&name))
                };
                let applies = author.is_identified_by(identity)
                    && !(author.has_group_ids(GroupIds::Separate) && names.iter().any(is_group));
                author.person.filter(|_| applies).and_then(name).into_iter().collect()
            };
            authors.iter().zip(&names).map(to_query).collect()
        };
        let id = |person: &Person| Some(Name::from_id(&person.id));

        let emails =
            queries_for(Identity::Email, &|person| person.email.as_deref().map(Name::from_id));
        let numbers =
            queries_for(Identity::Email, &|person| person.school_id.as_deref().map(Name::from_id));
        let folders: Vec<Vec<Name>> = folders
            .iter()
            .map(|names| names.iter().map(|name| Name::from_id(name)).collect())
            .collect();
        let id_columns = [Id, Identifier, Number, Login, Email];
        result.apply(match_columns(
            table,
            &[Id],
            Name::from_id,
            &queries_for(Identity::Number(Id), &id),
        ));
        let number = |cell: &str| Name::new("", vec![lookup::participant_number(cell)]);
        result.apply(match_columns(
            table,
            &[Identifier],
            number,
            &queries_for(Identity::Number(Identifier), &id),
        ));
        result.apply(match_columns(table, &id_columns, Name::from_id, &emails));
        let has_both_ids = table.all(Number).next().is_some() && table.all(Id).next().is_some();
        let count_before = result.used_authors.len();
        result.apply(match_columns(
            table,
            &id_columns[usize::from(has_both_ids)..4],
            Name::from_id,
            &numbers,
        ));
        // Try the part of an email address before the `@` as a login, but only for addresses at the
        // school's domain. If student IDs have already produced matches, skip the authors who have
        // a student ID.
        let (has_numbers, school) =
            (result.used_authors.len() > count_before, most_common_domain(authors));
        let mailboxes = queries_for(Identity::Email, &|person| {
            let email = person.email.as_deref().filter(|email| domain(email) == school);
            email.filter(|_| !has_numbers || person.school_id.is_none()).map(Name::from_mailbox)
        });
        result.apply(match_columns(table, &[Id, Identifier, Login], Name::from_id, &mailboxes));
        // If at least one author was matched by ID, assume that IDs work for every student on the
        // list. An author who is still unmatched has then probably dropped the course, and must not
        // be matched by name.
        let has_ids = !result.used_authors.is_empty();
        result.match_by_mailbox_and_name(table, authors);
        let others: Vec<Vec<Name>> = authors.iter().map(pattern_ids).collect();
        result.apply(match_columns(table, &id_columns, Name::from_id, &others));
        result.apply(match_columns(table, &[Email, Login], Name::from_mailbox, &others));
        result.apply(match_columns(table, &id_columns, Name::from_id, &folders));
        result.apply(match_columns(
            table,
            &[Email, Login, Identifier],
            Name::from_mailbox,
            &folders,
        ));
        result.match_groups(table, authors, &names);
        let name_query = |(author, names): (&Author<'_>, Vec<&str>)| {
            let is_known = has_ids && author.person.is_some();
            names.into_iter().filter(|_| !is_known).map(Name::from_words).collect()
        };
        let names: Vec<Vec<Name>> = authors.iter().zip(names).map(name_query).collect();
        let lines =
            table.rows.iter().map(|row| Name::from_person(&table.name(row).unwrap_or_default()));
        result.apply(vec![ColumnMatches {
            matched_by: MatchedBy::Name,
            pairs: NameIndex::from_names(lines).unique_matches(&names),
        }]);
        result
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
                let login = row.cells[index].split('@').next().map(key).unwrap_or_default();
                let names = name_keys(&table.name(row).unwrap_or_default());
                Name::new("", names.iter().map(|name| format!("{login} {name}")).collect())
            };
            let matched_by = MatchedBy::ColumnAndName(table.headings[index].clone());
            ColumnMatches {
                matched_by,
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
        let old_len = self.matched_by.len();
        passes.sort_by_key(|pass| usize::MAX - pass.pairs.len());
        let pairs =
            passes.iter().flat_map(|pass| pass.pairs.iter().map(|pair| (*pair, &pass.matched_by)));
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
        for (UniqueMatch { distance, position, query }, label) in pairs {
            let is_open = self.lines[position].is_none() && !disputed.contains(&(distance, query));
            if is_open && self.used_authors.insert(query) {
                self.record_match(position, LineMatch::Author(query), label);
            }
        }
        // Put the column with the most matches first. Students who have no upload get their IDs
        // from the first column in `matched_by`.
        let rank = |label: &MatchedBy| passes.iter().position(|pass| pass.matched_by == *label);
        self.matched_by[old_len..].sort_by_key(rank);
    }

    fn record_match(&mut self, line: usize, found: LineMatch, label: &MatchedBy) {
        self.lines[line] = Some(found);
        if !self.matched_by.contains(label) {
            self.matched_by.push(label.clone());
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
                    self.record_match(line, LineMatch::Partner(index), &MatchedBy::Group);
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
        matched_by: MatchedBy::Column(table.headings[index].clone()),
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

/// Returns the possible IDs of an author whose details were parsed from the upload's file name. The
/// result includes any word in the author's name that looks like an ID, because some schools add a
/// login or a student number to the name.
fn pattern_ids(author: &Author<'_>) -> Vec<Name> {
    let is_from_pattern = author.is_identified_by(Identity::FileName);
    let Some(person) = author.person.filter(|_| is_from_pattern) else { return Vec::new() };
    let words =
        person.name.iter().filter(|name| !name.contains(" - ")).flat_map(|name| name.split(' '));
    let ids = words.filter(|word| word.len() > 3 && word.contains(|c: char| c.is_ascii_digit()));
    let explicit_ids = [&person.school_id, &person.email].into_iter().flatten().map(String::as_str);
    explicit_ids
        .chain(ids)
        .map(Name::from_id)
        .chain(person.email.as_deref().map(Name::from_mailbox))
        .collect()
}

/// Returns, for each author, the names to look up in the student list. The first name is the name
/// of the uploaded folder or archive. An author gets no names if a platform already identifies the
/// student.
///
/// The other names omit prefixes and suffixes that many uploads share. For example, both `lab3-ann`
/// and `ann_lab3a-handin` give `ann`.
fn folder_names(authors: &[Author<'_>]) -> Vec<Vec<String>> {
    let name =
        |author: &Author<'_>| author.person.is_none().then(|| names::of_path(&author.upload.name));
    let full_names: Vec<Option<String>> = authors.iter().map(name).collect();
    let cuts = |name: &'_ str| -> Vec<usize> {
        name.match_indices(['-', '_', ' ', '.']).map(|(index, _)| index).take(10).collect()
    };
    let (mut starts, mut ends) = (BTreeMap::<&str, usize>::new(), BTreeMap::<&str, usize>::new());
    for name in full_names.iter().flatten() {
        for index in cuts(name) {
            *starts.entry(&name[..=index]).or_default() += 1;
            *ends.entry(&name[index..]).or_default() += 1;
        }
    }
    // Strip a prefix or suffix only if many names have it. A rare prefix or suffix is part of the
    // login. For example, `ann-lee` must not become `lee` just because `ann-kim` exists.
    let min_count = full_names
        .iter()
        .flatten()
        .count()
        .div_ceil(3)
        .max(2)
        .min(full_names.iter().flatten().count());
    let shorter = |name: &String| {
        let from = cuts(name).into_iter().filter(|index| starts[&name[..=*index]] >= min_count);
        let from: Vec<usize> = [0].into_iter().chain(from.map(|index| index + 1)).collect();
        let to = cuts(name).into_iter().filter(|index| ends[&name[*index..]] >= min_count);
        let parts = to
            .chain([name.len()])
            .flat_map(|to| from.iter().filter_map(move |from| name.get(*from..to)));
        let mut parts: Vec<String> = parts.map(str::to_owned).collect();
        parts.sort_by_key(|part| usize::MAX - part.len());
        parts
    };
    full_names.iter().map(|name| name.as_ref().map(shorter).unwrap_or_default()).collect()
}

#[cfg(test)]
mod tests;
