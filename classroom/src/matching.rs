//! Finds the line of the list that belongs to each upload, where the list has no paths.
//!
//! Columns are tried whole, the one with most matches first, so that a number in the wrong column
//! matches by accident as rarely as it can. Names come last, and only where they are unique.

use std::collections::{BTreeMap, BTreeSet};

use reports::class::Platform;
use unicode_normalization::UnicodeNormalization;

use crate::intake::upload::{Person, Upload};
use crate::names;
use crate::table::column::Column::{self, Email, Group, Id, Identifier, Login, Number};
use crate::table::{Row, Table};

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

impl Author<'_> {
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

/// A key for each line, and for each author the keys to try.
struct Pass<'a> {
    by: String,
    lines: Vec<Vec<String>>,
    authors: &'a [Vec<String>],
}

/// An id as it is compared: spreadsheets drop zeros in front, and people change capitals.
pub(crate) fn key(text: &str) -> String {
    let text = names::seen(&names::plain(text)).to_lowercase();
    let text = text.trim_start_matches('\'');
    let whole = text.strip_suffix(".0").unwrap_or(text);
    let is_number = !whole.is_empty() && whole.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { format!("0{}", whole.trim_start_matches('0')) } else { text.to_owned() }
}

/// The part of an address before the `@`.
pub(crate) fn mailbox(text: &str) -> String {
    text.split_once('@').map_or_else(String::new, |(mailbox, _)| key(mailbox))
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

/// The number in Moodle's "Participant 12".
pub(crate) fn participant(text: &str) -> String {
    key(text.trim_start_matches(|letter: char| !letter.is_ascii_digit()))
}

/// A name as it is compared: only its letters, without accents.
pub(crate) fn letters(text: &str) -> String {
    text.nfd().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The keys of a person's name, in each order of its words that keeps neighbours together.
pub(crate) fn name_keys(name: &str) -> Vec<String> {
    let words = name.split([' ', ',', '_']).filter(|word| !word.is_empty()).take(10);
    let words: Vec<String> = words.map(letters).collect();
    (0..words.len()).map(|at| words[at..].concat() + &words[..at].concat()).collect()
}

impl Matches {
    /// Matches the lines of `table` with `authors`.
    pub(crate) fn of(table: &Table, authors: &[Author<'_>]) -> Self {
        let mut this = Self { lines: vec![None; table.rows.len()], ..Self::default() };
        let folders = folder_names(authors);
        let name = |(author, folders): (&Author<'_>, &Vec<String>)| {
            let name = author.person.and_then(|person| person.name.as_ref());
            // Brightspace writes "Group - Member", and Blackboard a group in place of the login.
            let group = name.and_then(|name| Some(name.split_once(" - ")?.0));
            let is_other = author.upload.handed_in.platform == Some(Platform::Other);
            let login = author.person.and_then(|it| it.number.as_deref()).filter(|_| is_other);
            let names = name.into_iter().chain(folders).map(String::as_str);
            names.chain(group).chain(login).map(letters).collect()
        };
        let names: Vec<Vec<String>> = authors.iter().zip(&folders).map(name).collect();
        let groups = groups(table);
        let mut users = BTreeMap::<&str, usize>::new();
        for person in authors.iter().filter_map(|author| author.person) {
            *users.entry(&person.id).or_default() += 1;
        }
        let listed = table.rows.iter().filter_map(|row| table.name(row));
        let listed: BTreeSet<String> = listed.flat_map(|name| name_keys(&name)).collect();
        let of = |platform, key: &dyn Fn(&Person) -> Option<String>| -> Vec<Vec<String>> {
            let keys = |(author, names): (&Author<'_>, &Vec<String>)| {
                // Moodle numbers its groups apart from its participants, so two may share a number.
                let is_shared = author.person.is_some_and(|person| users[&*person.id] > 1);
                let is_of_a_group = |name: &String| {
                    groups.contains_key(name) || (is_shared && !listed.contains(name))
                };
                let is_group = platform == Platform::Moodle && names.iter().any(is_of_a_group);
                let is_meant = author.upload.handed_in.platform == Some(platform) && !is_group;
                author.person.filter(|_| is_meant).and_then(key).into_iter().collect()
            };
            authors.iter().zip(&names).map(keys).collect()
        };
        let id = |person: &Person| Some(key(&person.id));
        let (canvas, moodle) = (of(Platform::Canvas, &id), of(Platform::Moodle, &id));
        let emails = of(Platform::Gradescope, &|it| it.email.as_deref().map(key));
        let numbers = of(Platform::Gradescope, &|it| it.number.as_deref().map(key));
        let folders: Vec<Vec<String>> =
            folders.iter().map(|names| names.iter().map(|name| key(name)).collect()).collect();
        let any = [Id, Identifier, Number, Login, Email];
        this.apply(passes(table, &[Id], key, &canvas));
        this.apply(passes(table, &[Identifier], participant, &moodle));
        this.apply(passes(table, &any, key, &emails));
        let is_canvas = table.all(Number).next().is_some() && table.all(Id).next().is_some();
        let before = this.taken.len();
        this.apply(passes(table, &any[usize::from(is_canvas)..4], key, &numbers));
        // A login is the mailbox only at the school, and not against another student id.
        let (has_numbers, school) = (this.taken.len() > before, usual_domain(authors));
        let mailboxes = of(Platform::Gradescope, &|it| {
            let email = it.email.as_deref().filter(|email| domain(email) == school);
            email.filter(|_| !has_numbers || it.number.is_none()).map(mailbox)
        });
        this.apply(passes(table, &[Id, Identifier, Login], key, &mailboxes));
        // A platform's ids are complete: whoever is left has dropped the course.
        let has_ids = !this.taken.is_empty();
        this.by_mailbox_and_name(table, authors);
        let others: Vec<Vec<String>> = authors.iter().map(other_keys).collect();
        this.apply(passes(table, &any, key, &others));
        this.apply(passes(table, &[Email, Login], mailbox, &others));
        this.apply(passes(table, &any, key, &folders));
        this.apply(passes(table, &[Email, Login, Identifier], mailbox, &folders));
        this.add_groups(&groups, authors, &names);
        let unknown = |(author, names): (&Author<'_>, Vec<String>)| {
            if has_ids && author.person.is_some() { Vec::new() } else { names }
        };
        let names: Vec<Vec<String>> = authors.iter().zip(names).map(unknown).collect();
        let lines = table.rows.iter().map(|row| name_keys(&table.name(row).unwrap_or_default()));
        this.apply(vec![Pass { by: "name".to_owned(), lines: lines.collect(), authors: &names }]);
        this
    }

    /// Matches where a login is the mailbox and the names agree, too. Together they outweigh a
    /// student id that was typed in another form.
    fn by_mailbox_and_name(&mut self, table: &Table, authors: &[Author<'_>]) {
        let keys = |author: &Author<'_>| {
            let person = author.person?;
            Some(format!("{} {}", mailbox(person.email.as_ref()?), letters(person.name.as_ref()?)))
        };
        let authors: Vec<Vec<String>> =
            authors.iter().map(|it| keys(it).into_iter().collect()).collect();
        let pass = |at: usize| {
            let keys = |row: &Row| {
                let login = row.cells[at].split('@').next().map(key).unwrap_or_default();
                let names = name_keys(&table.name(row).unwrap_or_default());
                names.iter().map(|name| format!("{login} {name}")).collect()
            };
            let by = format!("`{}` and name", table.headings[at]);
            Pass { by, lines: table.rows.iter().map(keys).collect(), authors: &authors }
        };
        if authors.iter().any(|keys| !keys.is_empty()) {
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

    fn apply(&mut self, passes: Vec<Pass<'_>>) {
        let mut all: Vec<_> = passes.into_iter().map(|pass| (pass.pairs(), pass.by)).collect();
        all.sort_by_key(|(pairs, _)| usize::MAX - pairs.len());
        for (pairs, by) in all {
            for (line, author) in pairs {
                if self.lines[line].is_none() && self.taken.insert(author) {
                    self.set(line, Match::Author(author), &by);
                }
            }
        }
    }

    fn set(&mut self, line: usize, found: Match, by: &str) {
        self.lines[line] = Some(found);
        if !self.by.iter().any(|known| known == by) {
            self.by.push(by.to_owned());
        }
    }

    /// Gives an upload that is called like a group to those of its members who have none. Sharing a
    /// group is not enough: it may be a tutorial.
    fn add_groups(
        &mut self,
        groups: &BTreeMap<String, Vec<usize>>,
        authors: &[Author<'_>],
        names: &[Vec<String>],
    ) {
        for (at, names) in names.iter().enumerate() {
            let may_be_group = authors[at].person.is_some() || !self.taken.contains(&at);
            // A folder that is called by a bare number could be anybody's.
            let is_name =
                |name: &&String| authors[at].person.is_some() || name.contains(char::is_alphabetic);
            let members = names
                .iter()
                .filter(is_name)
                .find_map(|name| groups.get(name))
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

impl Pass<'_> {
    /// The lines and authors that have a key in common which no other has.
    fn pairs(&self) -> Vec<(usize, usize)> {
        let mut lines = BTreeMap::<&str, BTreeSet<usize>>::new();
        for (line, keys) in self.lines.iter().enumerate() {
            for key in keys.iter().filter(|key| !key.is_empty()) {
                lines.entry(key).or_default().insert(line);
            }
        }
        // For each line its authors, by how much was cut off their names.
        let mut claims = BTreeMap::<usize, Vec<(usize, usize)>>::new();
        for (author, keys) in self.authors.iter().enumerate() {
            let found =
                keys.iter().enumerate().find_map(|(at, key)| Some((at, lines.get(&**key)?)));
            if let Some((at, found)) = found.filter(|(_, found)| found.len() == 1) {
                let claims = claims.entry(found.first().copied().unwrap_or(0)).or_default();
                claims.push((at.min(1), author));
            }
        }
        let only = |(line, mut claims): (usize, Vec<(usize, usize)>)| {
            claims.sort_unstable();
            claims.get(1).is_none_or(|next| next.0 > claims[0].0).then_some((line, claims[0].1))
        };
        claims.into_iter().filter_map(only).collect()
    }
}

fn passes<'a>(
    table: &Table,
    columns: &[Column],
    key: fn(&str) -> String,
    authors: &'a [Vec<String>],
) -> Vec<Pass<'a>> {
    let pass = |at: usize| Pass {
        by: format!("`{}`", table.headings[at]),
        lines: table.rows.iter().map(|row| vec![key(&row.cells[at])]).collect(),
        authors,
    };
    let is_useful = authors.iter().any(|keys| !keys.is_empty());
    columns.iter().filter(|_| is_useful).flat_map(|column| table.all(*column)).map(pass).collect()
}

/// The keys of an author whom a pattern of file names describes. Some schools put a login or a
/// number beside the name.
fn other_keys(author: &Author<'_>) -> Vec<String> {
    let is_other = author.upload.handed_in.platform == Some(Platform::Other);
    let Some(person) = author.person.filter(|_| is_other) else { return Vec::new() };
    let words = person.name.iter().filter(|it| !it.contains(" - ")).flat_map(|it| it.split(' '));
    let ids = words.filter(|word| word.len() > 3 && word.contains(|it: char| it.is_ascii_digit()));
    let own = [&person.number, &person.email].into_iter().flatten().map(String::as_str);
    own.chain(ids).map(key).chain(person.email.as_deref().map(mailbox)).collect()
}

/// The lines of each group, by the letters of its name.
pub(crate) fn groups(table: &Table) -> BTreeMap<String, Vec<usize>> {
    let mut groups = BTreeMap::<String, Vec<usize>>::new();
    for (line, row) in table.rows.iter().enumerate() {
        let name = letters(table.cell(row, Group).unwrap_or_default());
        // Moodle has a sentence for those without a group.
        if !name.is_empty() && !name.ends_with("unabletomakesubmissions") {
            groups.entry(name).or_default().push(line);
        }
    }
    groups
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
