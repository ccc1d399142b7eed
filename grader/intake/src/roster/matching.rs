//! Finds the line of the list that belongs to each upload, where the list has no paths.
//!
//! Names are compared by the rule of [`lookup`](crate::lookup). Among equally close matches, the
//! column with most of them comes first, so that a number in the wrong column matches by accident
//! as rarely as it can. Persons' names come last.

use std::collections::{BTreeMap, BTreeSet};

use crate::lookup::{Index, Name, Pair, key, letters, name_keys};
use crate::platform::{GroupIds, Identity, Platform};
use crate::table::column::Column::{self, Email, Id, Identifier, Login, Number};
use crate::table::{Row, Table};
use crate::upload::{Person, Upload};
use crate::{lookup, names, platforms};

/// An upload, with one of the students that the platform names for it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Author<'a> {
    /// Place of the upload in the download.
    pub(crate) at: usize,
    pub(crate) upload: &'a Upload,
    pub(crate) person: Option<&'a Person>,
}

/// The match of one line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Match {
    /// The student is this author.
    Author(usize),
    /// The student is in the group of this author.
    Partner(usize),
    /// The instructor says that this author's upload is the student's.
    Assigned(usize),
}

impl Match {
    /// The place of the author whose upload the line gets.
    pub(crate) fn author(self) -> usize {
        let (Self::Author(at) | Self::Partner(at) | Self::Assigned(at)) = self;
        at
    }
}

impl<'a> Author<'a> {
    /// The platform from which the upload came.
    pub(crate) fn platform(&self) -> Option<&'static Platform> {
        platforms::of(&self.upload.handed_in)
    }

    /// Whether the platform names students in this way.
    pub(crate) fn is_known_by(&self, identity: Identity) -> bool {
        self.platform().is_some_and(|platform| platform.identity == identity)
    }

    /// Whether the platform numbers groups in this way.
    pub(crate) fn has_group_ids(&self, ids: GroupIds) -> bool {
        self.platform().is_some_and(|platform| platform.group_ids == ids)
    }

    /// The names by which the author may be a listed person or group, the likeliest first.
    fn names(&self, folders: &'a [String]) -> Vec<&'a str> {
        let name = self.person.and_then(|person| person.name.as_ref());
        // Brightspace writes "Group - Member", and Blackboard a group in place of the login.
        let group = name.and_then(|name| Some(name.split_once(" - ")?.0));
        let is_other = self.is_known_by(Identity::FileName);
        let login = self.person.and_then(|person| person.number.as_deref()).filter(|_| is_other);
        name.into_iter().chain(folders).map(String::as_str).chain(group).chain(login).collect()
    }

    /// The author's id, with the name where the platform has one.
    pub(crate) fn shown(&self) -> String {
        let Some(person) = self.person else { return names::of_path(&self.upload.name) };
        let id = names::plain(&person.id);
        person
            .name
            .as_ref()
            .filter(|name| **name != id)
            .map_or(id.clone(), |name| format!("{id} ({name})"))
    }
}

/// The matches of a list's lines.
#[derive(Debug, Default)]
pub(crate) struct Matches {
    /// One for each line.
    pub(crate) lines: Vec<Option<Match>>,
    /// The words for each column by which something was matched.
    pub(crate) by: Vec<String>,
    taken: BTreeSet<usize>,
    /// The authors whose student the instructor has given another upload.
    replaced: BTreeSet<usize>,
}

/// The certain matches of lines and authors by one column.
struct Pass {
    by: String,
    pairs: Vec<Pair>,
}

fn domain(email: &str) -> String {
    email.rsplit('@').next().unwrap_or_default().to_lowercase()
}

/// The domain that most addresses of `authors` have.
fn usual_domain(authors: &[Author<'_>]) -> String {
    let mut counts = BTreeMap::<String, usize>::new();
    for email in authors.iter().filter_map(|author| author.person?.email.as_ref()) {
        *counts.entry(domain(email)).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count).unwrap_or_default().0
}

impl Matches {
    /// Matches the lines of `table` with `authors`.
    pub(crate) fn of(table: &Table, authors: &[Author<'_>]) -> Self {
        let mut this = Self { lines: vec![None; table.rows.len()], ..Self::default() };
        let groups = table.groups(letters);
        let listed = table.rows.iter().filter_map(|row| table.name(row));
        let listed: BTreeSet<String> = listed.flat_map(|name| name_keys(&name)).collect();
        let mut folders = folder_names(authors);
        for names in &mut folders {
            // `team-1` is that group, and not the student with the id 1.
            let whole = names.first().map(|name| letters(name));
            if whole.is_some_and(|whole| groups.contains_key(&whole) || listed.contains(&whole)) {
                names.truncate(1);
            }
        }
        let names: Vec<Vec<&str>> =
            authors.iter().zip(&folders).map(|(author, folders)| author.names(folders)).collect();
        let mut users = BTreeMap::<&str, usize>::new();
        for person in authors.iter().filter_map(|author| author.person) {
            *users.entry(&person.id).or_default() += 1;
        }
        let of = |identity, name: &dyn Fn(&Person) -> Option<Name>| -> Vec<Vec<Name>> {
            let own = |(author, names): (&Author<'_>, &Vec<&str>)| {
                // Where groups are numbered apart from students, two may share a number.
                let is_shared = author.person.is_some_and(|person| users[&*person.id] > 1);
                let is_of_a_group = |name: &&str| {
                    let name = letters(name);
                    groups.contains_key(&name) || (is_shared && !listed.contains(&name))
                };
                let is_meant = author.is_known_by(identity)
                    && !(author.has_group_ids(GroupIds::Own) && names.iter().any(is_of_a_group));
                author.person.filter(|_| is_meant).and_then(name).into_iter().collect()
            };
            authors.iter().zip(&names).map(own).collect()
        };
        let id = |person: &Person| Some(Name::id(&person.id));

        let emails = of(Identity::Email, &|person| person.email.as_deref().map(Name::id));
        let numbers = of(Identity::Email, &|person| person.number.as_deref().map(Name::id));
        let folders: Vec<Vec<Name>> =
            folders.iter().map(|names| names.iter().map(|name| Name::id(name)).collect()).collect();
        let any = [Id, Identifier, Number, Login, Email];
        this.apply(passes(table, &[Id], Name::id, &of(Identity::Number(Id), &id)));
        let number = |cell: &str| Name::new("", vec![lookup::participant(cell)]);
        this.apply(passes(table, &[Identifier], number, &of(Identity::Number(Identifier), &id)));
        this.apply(passes(table, &any, Name::id, &emails));
        let has_both_ids = table.all(Number).next().is_some() && table.all(Id).next().is_some();
        let before = this.taken.len();
        this.apply(passes(table, &any[usize::from(has_both_ids)..4], Name::id, &numbers));
        // A login is the mailbox only at the school, and not against another student id.
        let (has_numbers, school) = (this.taken.len() > before, usual_domain(authors));
        let mailboxes = of(Identity::Email, &|person| {
            let email = person.email.as_deref().filter(|email| domain(email) == school);
            email.filter(|_| !has_numbers || person.number.is_none()).map(Name::mailbox)
        });
        this.apply(passes(table, &[Id, Identifier, Login], Name::id, &mailboxes));
        // A platform's ids are complete: whoever is left has dropped the course.
        let has_ids = !this.taken.is_empty();
        this.by_mailbox_and_name(table, authors);
        let others: Vec<Vec<Name>> = authors.iter().map(other_ids).collect();
        this.apply(passes(table, &any, Name::id, &others));
        this.apply(passes(table, &[Email, Login], Name::mailbox, &others));
        this.apply(passes(table, &any, Name::id, &folders));
        this.apply(passes(table, &[Email, Login, Identifier], Name::mailbox, &folders));
        this.add_groups(table, authors, &names);
        let unknown = |(author, names): (&Author<'_>, Vec<&str>)| {
            let is_known = has_ids && author.person.is_some();
            names.into_iter().filter(|_| !is_known).map(Name::words).collect()
        };
        let names: Vec<Vec<Name>> = authors.iter().zip(names).map(unknown).collect();
        let lines = table.rows.iter().map(|row| Name::person(&table.name(row).unwrap_or_default()));
        this.apply(vec![Pass { by: "name".to_owned(), pairs: Index::of(lines).pairs(&names) }]);
        this
    }

    /// Matches where a login is the mailbox and the names agree, too. Together they outweigh a
    /// student id that was typed in another form.
    fn by_mailbox_and_name(&mut self, table: &Table, authors: &[Author<'_>]) {
        let both = |author: &Author<'_>| {
            let person = author.person?;
            let (login, name) =
                (lookup::mailbox(person.email.as_ref()?), letters(person.name.as_ref()?));
            Some(Name::new("", vec![format!("{login} {name}")]))
        };
        let authors: Vec<Vec<Name>> =
            authors.iter().map(|author| both(author).into_iter().collect()).collect();
        let pass = |at: usize| {
            let both = |row: &Row| {
                let login = row.cells[at].split('@').next().map(key).unwrap_or_default();
                let names = name_keys(&table.name(row).unwrap_or_default());
                Name::new("", names.iter().map(|name| format!("{login} {name}")).collect())
            };
            let by = format!("`{}` and name", table.headings[at]);
            Pass { by, pairs: Index::of(table.rows.iter().map(both)).pairs(&authors) }
        };
        if authors.iter().any(|names| !names.is_empty()) {
            self.apply(table.all(Login).chain(table.all(Email)).map(pass).collect());
        }
    }

    /// The places of the authors who are on the list.
    pub(crate) fn taken(&self) -> BTreeSet<usize> {
        let current = self.lines.iter().flatten().map(|found| found.author());
        current.chain(self.replaced.iter().copied()).collect()
    }

    /// Gives `line` the upload of the author `at`, in place of any that it has.
    pub(crate) fn assign(&mut self, line: usize, at: usize) {
        self.replaced.extend(self.lines[line].replace(Match::Assigned(at)).map(Match::author));
    }

    /// Overrules the match of `line`.
    pub(crate) fn set_line(&mut self, line: usize, found: Option<Match>) {
        self.lines[line] = found;
    }

    fn apply(&mut self, mut passes: Vec<Pass>) {
        let known = self.by.len();
        passes.sort_by_key(|pass| usize::MAX - pass.pairs.len());
        let all = passes.iter().flat_map(|pass| pass.pairs.iter().map(|pair| (*pair, &pass.by)));
        let mut all: Vec<_> = all.collect();
        all.sort_by_key(|(pair, _)| pair.distance);
        // A loose match must be unique across the columns, too.
        let (mut lines, mut authors, mut disputed) =
            (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        for &(Pair { distance, place, seeker }, _) in &all {
            let line = *lines.entry((distance, seeker)).or_insert(place);
            let author = *authors.entry((distance, place)).or_insert(seeker);
            if !distance.is_exact() && (line, author) != (place, seeker) {
                disputed.extend([(distance, seeker), (distance, author)]);
            }
        }
        for (Pair { distance, place, seeker }, by) in all {
            let is_open = self.lines[place].is_none() && !disputed.contains(&(distance, seeker));
            if is_open && self.taken.insert(seeker) {
                self.set(place, Match::Author(seeker), by);
            }
        }
        // The column that most students were found by names those without an upload.
        let rank = |by: &String| passes.iter().position(|pass| pass.by == *by);
        self.by[known..].sort_by_key(rank);
    }

    fn set(&mut self, line: usize, found: Match, by: &str) {
        self.lines[line] = Some(found);
        if !self.by.iter().any(|known| known == by) {
            self.by.push(by.to_owned());
        }
    }

    /// Gives an upload that is called like a group to those of its members who have none. Sharing a
    /// group is not enough: it may be a tutorial.
    fn add_groups(&mut self, table: &Table, authors: &[Author<'_>], names: &[Vec<&str>]) {
        let groups: Vec<_> = table.groups(names::plain).into_iter().collect();
        if groups.is_empty() {
            return;
        }
        // Several members may hand in under one name, so names are paired, and not authors.
        let used: Vec<&str> = BTreeSet::from_iter(names.concat()).into_iter().collect();
        let seekers: Vec<_> = used.iter().map(|name| vec![Name::words(name)]).collect();
        let pairs = Index::of(groups.iter().map(|(name, _)| Name::words(name))).pairs(&seekers);
        let groups: BTreeMap<&str, &Vec<usize>> =
            pairs.iter().map(|pair| (used[pair.seeker], &groups[pair.place].1)).collect();
        for (at, names) in names.iter().enumerate() {
            let may_be_group = authors[at].person.is_some() || !self.taken.contains(&at);
            // A folder that is called by a bare number could be anybody's.
            let is_name =
                |name: &&&str| authors[at].person.is_some() || name.contains(char::is_alphabetic);
            let members = names
                .iter()
                .filter(is_name)
                .find_map(|name| groups.get(name).copied())
                .filter(|_| may_be_group);
            for &line in members.into_iter().flatten() {
                if self.lines[line].is_none() {
                    self.set(line, Match::Partner(at), "group");
                    self.taken.insert(at);
                }
            }
        }
    }
}

fn passes(
    table: &Table,
    columns: &[Column],
    name: fn(&str) -> Name,
    authors: &[Vec<Name>],
) -> Vec<Pass> {
    let pass = |at: usize| Pass {
        by: format!("`{}`", table.headings[at]),
        pairs: Index::of(table.rows.iter().map(|row| name(&row.cells[at]))).pairs(authors),
    };
    let is_useful = authors.iter().any(|names| !names.is_empty());
    columns.iter().filter(|_| is_useful).flat_map(|column| table.all(*column)).map(pass).collect()
}

/// The only line of `table` that an instructor can mean by `text`. `students` has each line's id.
pub(crate) fn line_called(table: &Table, students: &[String], text: &str) -> Option<usize> {
    let name = [Name::id(text)];
    let mut index = Index::of(students.iter().map(|student| Name::id(student)));
    if !index.find(&name).is_some_and(|fit| fit.distance.is_exact()) {
        for (line, row) in table.rows.iter().enumerate() {
            table.identifying().for_each(|at| index.add(line, Name::id(&row.cells[at])));
        }
    }
    index.find(&name).filter(|fit| fit.places.len() == 1)?.places.first().copied()
}

/// Finds a line whose path leads to the upload of another line's student, who does not share it.
/// `uploads` has the place of the upload that each line's path leads to. Returns both lines.
pub(crate) fn crossed_path<'t>(
    table: &'t Table,
    authors: &[Author<'_>],
    uploads: &[Option<usize>],
) -> Option<[&'t Row; 2]> {
    let mut owners = BTreeMap::<usize, Vec<usize>>::new();
    for (line, found) in Matches::of(table, authors).lines.into_iter().enumerate() {
        if let Some(found) = found {
            owners.entry(authors[found.author()].at).or_default().push(line);
        }
    }
    uploads.iter().enumerate().find_map(|(line, upload)| {
        let owners = owners.get(upload.as_ref()?)?;
        let is_shared = owners.iter().any(|owner| uploads[*owner] == *upload);
        (!is_shared).then(|| [&table.rows[line], &table.rows[owners[0]]])
    })
}

/// The ids of an author whom a pattern of file names describes. Some schools put a login or a
/// number beside the name.
fn other_ids(author: &Author<'_>) -> Vec<Name> {
    let is_other = author.is_known_by(Identity::FileName);
    let Some(person) = author.person.filter(|_| is_other) else { return Vec::new() };
    let words = person.name.iter().filter(|it| !it.contains(" - ")).flat_map(|it| it.split(' '));
    let ids = words.filter(|word| word.len() > 3 && word.contains(|it: char| it.is_ascii_digit()));
    let own = [&person.number, &person.email].into_iter().flatten().map(String::as_str);
    own.chain(ids).map(Name::id).chain(person.email.as_deref().map(Name::mailbox)).collect()
}

/// For each author whom no platform names, the name of the upload; then that name without
/// beginnings and ends that others have, too: `ann` for `lab3-ann` and for `ann_lab3a-handin`.
fn folder_names(authors: &[Author<'_>]) -> Vec<Vec<String>> {
    let name =
        |author: &Author<'_>| author.person.is_none().then(|| names::of_path(&author.upload.name));
    let all: Vec<Option<String>> = authors.iter().map(name).collect();
    let cuts = |name: &'_ str| -> Vec<usize> {
        name.match_indices(['-', '_', ' ', '.']).map(|(at, _)| at).take(10).collect()
    };
    let (mut starts, mut ends) = (BTreeMap::<&str, usize>::new(), BTreeMap::<&str, usize>::new());
    for name in all.iter().flatten() {
        for at in cuts(name) {
            *starts.entry(&name[..=at]).or_default() += 1;
            *ends.entry(&name[at..]).or_default() += 1;
        }
    }
    // An affix that few have is a part of their logins: `ann-lee` and `ann-kim` are not `lee`.
    let many = all.iter().flatten().count().div_ceil(3).max(2).min(all.iter().flatten().count());
    let shorter = |name: &String| {
        let from = cuts(name).into_iter().filter(|at| starts[&name[..=*at]] >= many);
        let from: Vec<usize> = [0].into_iter().chain(from.map(|at| at + 1)).collect();
        let to = cuts(name).into_iter().filter(|at| ends[&name[*at..]] >= many);
        let parts = to
            .chain([name.len()])
            .flat_map(|to| from.iter().filter_map(move |from| name.get(*from..to)));
        let mut parts: Vec<String> = parts.map(str::to_owned).collect();
        parts.sort_by_key(|part| usize::MAX - part.len());
        parts
    };
    all.iter().map(|name| name.as_ref().map(shorter).unwrap_or_default()).collect()
}

#[cfg(test)]
mod tests;
