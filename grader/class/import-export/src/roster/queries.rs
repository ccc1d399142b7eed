//! Determines the IDs and names under which each author is looked up in the student list.

use std::collections::{BTreeMap, BTreeSet};

use super::author::Author;
use crate::lookup::{Name, letters_key, name_keys};
use crate::names;
use crate::platform::{GroupIds, Identity};
use crate::table::Table;
use crate::upload::Person;

/// Builds the queries for the authors of a download. Each method returns one entry per author.
pub(super) struct AuthorQueries<'a> {
    pub(super) authors: &'a [Author<'a>],
    /// For each author, the name of the uploaded folder or archive, and shorter forms of that name.
    folders: Vec<Vec<String>>,
    /// For each author, whether the platform's ID belongs to a group and not to a student.
    has_group_id: Vec<bool>,
}

impl<'a> AuthorQueries<'a> {
    pub(super) fn new(table: &Table, authors: &'a [Author<'a>]) -> Self {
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
        let mut id_counts = BTreeMap::<&str, usize>::new();
        for person in authors.iter().filter_map(|author| author.person) {
            *id_counts.entry(&person.id).or_default() += 1;
        }
        let has_group_id = |(author, folders): (&Author<'_>, &Vec<String>)| {
            // Some platforms number groups and students independently, so a group and a student may
            // have the same ID.
            let is_shared = author.person.is_some_and(|person| id_counts[&*person.id] > 1);
            let is_group = |name: &str| {
                let name = letters_key(name);
                groups.contains_key(&name) || (is_shared && !listed.contains(&name))
            };
            author.has_group_ids(GroupIds::Separate)
                && author.candidate_names(folders).into_iter().any(is_group)
        };
        let has_group_id = authors.iter().zip(&folders).map(has_group_id).collect();
        Self { authors, folders, has_group_id }
    }

    /// Returns the `query` for each student whose platform identifies students by `identity`. The
    /// entries of the other authors are empty.
    pub(super) fn for_identity(
        &self,
        identity: Identity,
        query: impl Fn(&Person) -> Option<Name>,
    ) -> Vec<Vec<Name>> {
        let to_query = |(author, has_group_id): (&Author<'_>, &bool)| {
            let applies = author.is_identified_by(identity) && !has_group_id;
            author.person.filter(|_| applies).and_then(&query).into_iter().collect()
        };
        self.authors.iter().zip(&self.has_group_id).map(to_query).collect()
    }

    /// Returns the IDs that a pattern extracted from the file names of the uploads.
    pub(super) fn pattern_ids(&self) -> Vec<Vec<Name>> {
        self.authors.iter().map(pattern_ids).collect()
    }

    /// Returns the names of the uploaded folders and archives, to be compared with IDs.
    pub(super) fn folder_ids(&self) -> Vec<Vec<Name>> {
        let to_ids = |names: &Vec<String>| names.iter().map(|name| Name::from_id(name)).collect();
        self.folders.iter().map(to_ids).collect()
    }

    /// Returns the [names](Author::candidate_names) of persons and groups.
    pub(super) fn candidate_names(&self) -> Vec<Vec<&str>> {
        let pairs = self.authors.iter().zip(&self.folders);
        pairs.map(|(author, folders)| author.candidate_names(folders)).collect()
    }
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
    let name = |author: &Author<'_>| {
        author.person.is_none().then(|| names::from_path(&author.upload.name))
    };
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
    full_names.iter().map(|name| name.as_ref().map_or_default(shorter)).collect()
}
