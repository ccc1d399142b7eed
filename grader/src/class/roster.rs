//! The rows of a class: one for each student in the download or on the list.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use reports::class::{HandedIn, List as StoredList};

use super::entry::{Entry, tell_apart};
use super::journal::Journal;
use super::list::List;
use super::matching::{self, Author, Match, Matches};
use super::names;
use crate::exit::{Result, Stop};
use crate::intake::download::Download;
use crate::intake::finder::Finder;
use crate::intake::repository;
use crate::intake::upload::{Opened, Upload};
use crate::intake::workspace::Workspace;
use crate::package::NoPackage;
use crate::parallel;
use crate::plan::search::{self, Found};
use crate::plan::submission::Source;
use crate::table::Row;
use crate::table::column::Column;

/// The folder for what is unpacked, in that of the class's reports.
const UNPACKED: &str = "submissions";

/// The place and the rules for reading a class.
#[derive(Debug)]
pub(crate) struct Intake {
    /// The download, as it was named.
    pub(crate) path: PathBuf,
    pub(crate) finder: Finder,
    pub(crate) workspace: Workspace,
    /// The folder of the class's reports, canonical if it exists.
    out: PathBuf,
    /// The course's files and folders, canonical, which may lie among the submissions.
    own: Vec<PathBuf>,
}

/// A class, read.
#[derive(Debug)]
pub(crate) struct Roster {
    /// The rows, in the order of the list.
    pub(crate) entries: Vec<Entry>,
    /// The download that they come from.
    pub(crate) download: Download,
    /// The list, for the export of grades.
    pub(crate) list: Option<StoredList>,
    /// The columns of the list by which students were found.
    pub(crate) matched_by: Vec<String>,
    /// Names of those who handed something in and are not on the list.
    pub(crate) unlisted: Vec<String>,
}

impl Intake {
    /// The intake of the download at `path`, whose reports go to `out`.
    pub(crate) fn new(path: &Path, out: &Path, finder: Finder, own: &[&Path]) -> Self {
        let own = own.iter().chain([&out]).filter_map(|path| path.canonicalize().ok()).collect();
        let out = out.canonicalize().unwrap_or_else(|_| out.to_owned());
        let workspace = Workspace::new(&out.join(UNPACKED));
        Self { path: path.to_owned(), finder, workspace, out, own }
    }

    /// Opens `upload`. Its links may lead anywhere in `root`, or else in the folder around it.
    fn open(&self, upload: &Upload, root: Option<&Path>) -> Result<Opened> {
        let around = upload.parts.first().and_then(|part| part.path.parent());
        let workspace = self.workspace.part(&names::of_path(&upload.name));
        upload.open(&self.finder, root.or(around).unwrap_or(&self.path), &workspace)
    }

    /// Refuses a folder that cannot hold a class.
    fn check(&self, download: &Download) -> Result<()> {
        let folder = &*download.folder;
        // A platform puts the single Go files of all students into one folder.
        let has_platform = download.uploads.iter().any(|it| it.handed_in.platform.is_some());
        let is_archive = self.path.is_file();
        let shown = if is_archive { self.path.display() } else { folder.display() };
        if self.finder.is_submission(folder) && !has_platform {
            let why = "name the folder that holds the class, or use `grader run -S`";
            return Err(Stop::usage(format!("{shown} is a submission itself; {why}")));
        }
        if self.out == folder {
            let why =
                "the reports would end up among the submissions; name another folder with --out";
            return Err(Stop::usage(format!("{shown} holds the class: {why}")));
        }
        Ok(())
    }
}

impl Roster {
    /// Reads the download, and finds those on the `list` in it.
    pub(crate) fn read(intake: &Intake, list: Option<&List>) -> Result<Self> {
        let download = Download::read(&intake.path, &intake.workspace, &intake.own)?;
        let (entries, matched_by, unlisted) = (Vec::new(), Vec::new(), Vec::new());
        let mut this = Self { entries, download, list: None, matched_by, unlisted };
        let lines = match list {
            Some(list) if list.has_paths() => this.add_by_paths(intake, list)?,
            _ => this.add_all(intake, list)?,
        };
        if this.entries.is_empty() {
            let why = "expected a platform's download, or a folder or an archive for each student";
            let shown = intake.path.display();
            return Err(Stop::usage(format!("there are no submissions in {shown}: {why}")));
        }
        tell_apart(&mut this.entries);
        let student = |at: &usize| this.entries[*at].student.clone();
        this.list = list.map(|list| list.stored(lines.iter().map(student)));
        Ok(this)
    }

    /// Gives each entry the id under which an earlier version graded it.
    pub(crate) fn keep_ids(&mut self, journal: &Journal) {
        for entry in self.entries.iter_mut().filter(|entry| !entry.former.is_empty()) {
            let student = entry.student.clone();
            entry.keep_id(journal);
            let lines = self.list.iter_mut().filter(|_| entry.student != student);
            for line in lines.flat_map(|list| &mut list.lines).filter(|line| line.id == student) {
                line.id.clone_from(&entry.student);
            }
        }
    }

    /// Adds everybody on the list, then all others who handed something in. Returns the place of
    /// each line's first entry.
    fn add_all(&mut self, intake: &Intake, list: Option<&List>) -> Result<Vec<usize>> {
        let Download { folder, uploads, .. } = &self.download;
        intake.check(&self.download)?;
        let read = |upload: &Upload| Ok(entries(upload, intake.open(upload, None)?, folder));
        let read: Vec<Vec<Entry>> =
            parallel::map(uploads, read).into_iter().collect::<Result<_>>()?;
        let authors = authors(uploads.iter().enumerate());
        let own = |author: &Author<'_>| {
            read[author.at].iter().map(|entry| of_author(entry, author)).collect::<Vec<_>>()
        };
        let Some(list) = list else {
            self.entries = authors.iter().flat_map(own).collect();
            return Ok(Vec::new());
        };
        let matches = Matches::of(&list.table, &authors);
        let mut lines = Vec::new();
        for (row, found) in list.table.rows.iter().zip(&matches.lines) {
            let student = || list.student(row, matches.by.first());
            let entries = match *found {
                Some(Match::Author(at)) => own(&authors[at]),
                Some(Match::Partner(at)) => {
                    let partner = |entry| of_partner(entry, &authors[at], student());
                    read[authors[at].at].iter().map(partner).collect()
                }
                None => vec![absent(student(), folder)],
            };
            lines.push(self.entries.len());
            self.entries.extend(entries.into_iter().map(|entry| list.describe(entry, row)));
        }
        for (_, author) in authors.iter().enumerate().filter(|(at, _)| !matches.has(*at)) {
            self.unlisted.push(shown(author));
            self.entries.extend(own(author));
        }
        self.matched_by = matches.by;
        Ok(lines)
    }

    /// Adds the submissions that the list names by their paths, and no others. Returns the place of
    /// each line's entry.
    fn add_by_paths(&mut self, intake: &Intake, list: &List) -> Result<Vec<usize>> {
        let Download { folder, uploads, .. } = &self.download;
        let mut places = BTreeMap::new();
        for (at, upload) in uploads.iter().enumerate() {
            let paths = upload.parts.iter().map(|part| part.path.clone());
            places.extend(paths.chain([folder.join(&upload.name)]).map(|path| (path, at)));
        }
        let given = |row: &Row| {
            let path = names::with_slashes(folder, list.table.cell(row, Column::Path)?);
            let is_down = |part| matches!(part, Component::Normal(_) | Component::CurDir);
            let is_inside = Path::new(&path).components().all(is_down);
            Some((names::folder(folder, &path).components().collect::<PathBuf>(), is_inside))
        };
        let given: Vec<Option<(PathBuf, bool)>> = list.table.rows.iter().map(given).collect();
        let around = |path: &Path| path.ancestors().find_map(|up| places.get(up).copied());
        let named: BTreeSet<usize> =
            given.iter().flatten().filter_map(|it| around(&it.0)).collect();
        let others = authors(uploads.iter().enumerate().filter(|(at, _)| !named.contains(at)));
        let matches = Matches::of(&list.without_paths(), &others);
        let lines: Vec<_> = list.table.rows.iter().zip(&given).zip(&matches.lines).collect();
        let entries = parallel::map(&lines, |&((row, given), found)| {
            let (upload, root, name) = match (given, found) {
                (Some((path, is_inside)), _) => {
                    let name = names::of_path(path.strip_prefix(folder).unwrap_or(path));
                    // A path out of the class is meant by the list's author; a link, by a student.
                    let real = path.canonicalize().ok().filter(|_| !is_inside);
                    let mut upload = match (places.get(path), &real) {
                        (Some(at), None) => uploads[*at].clone(),
                        _ => {
                            Upload::named(name.clone().into(), real.clone().unwrap_or(path.clone()))
                        }
                    };
                    let platforms = around(path).map(|at| uploads[at].handed_in.clone());
                    upload.handed_in = platforms.unwrap_or_default();
                    (upload, real.unwrap_or(folder.clone()), name)
                }
                (None, Some(Match::Author(at) | Match::Partner(at))) => {
                    (others[*at].upload.clone(), folder.clone(), list.student(row, None))
                }
                (None, None) => {
                    return Ok(list.describe(absent(list.student(row, None), folder), row));
                }
            };
            let mut opened = intake.open(&upload, Some(&root))?;
            opened.found = vec![search::only(&opened.folder, opened.found)];
            let student = list.id(row).unwrap_or(name);
            let mut entry = entries(&upload, opened, folder).remove(0);
            if let [person] = &upload.people[..] {
                entry = of_author(&entry, &Author { at: 0, upload: &upload, person: Some(person) });
            }
            Ok(list
                .describe(Entry { id: student.clone(), student, former: Vec::new(), ..entry }, row))
        });
        self.entries = entries.into_iter().collect::<Result<_>>()?;
        let mut ids = BTreeSet::new();
        if let Some(twin) = self.entries.iter().find(|entry| !ids.insert(&entry.id)) {
            return Err(list.wrong(format!("two submissions are called {}", twin.id)));
        }
        let unlisted = others.iter().enumerate().filter(|(at, _)| !matches.has(*at));
        self.unlisted = unlisted.map(|(_, author)| shown(author)).collect();
        self.matched_by = ["`path`".to_owned()].into_iter().chain(matches.by).collect();
        Ok((0..self.entries.len()).collect())
    }
}

fn authors<'a>(uploads: impl Iterator<Item = (usize, &'a Upload)>) -> Vec<Author<'a>> {
    let of = |(at, upload): (usize, &'a Upload)| {
        let people = upload.people.iter().map(Some).chain(upload.people.is_empty().then_some(None));
        people.map(move |person| Author { at, upload, person })
    };
    uploads.flat_map(of).collect()
}

fn shown(author: &Author<'_>) -> String {
    let Some(person) = author.person else { return names::of_path(&author.upload.name) };
    person.name.as_ref().map_or(person.id.clone(), |name| format!("{} ({name})", person.id))
}

/// An entry for each submission that was found in `upload`, which lies in the folder `class`.
fn entries(upload: &Upload, opened: Opened, class: &Path) -> Vec<Entry> {
    let Opened { folder, found, notes } = opened;
    let student = names::of_path(&upload.name);
    let in_class = |path: &Path| path.strip_prefix(class).ok().map(names::of_path);
    let handed_in = &upload.handed_in;
    let notes: Vec<String> = handed_in.notes.iter().cloned().chain(notes).collect();
    // Whoever renames the only package has handed in again, and is no other student.
    let is_alone = found.len() == 1;
    let parts = upload.parts.iter().map(|part| &part.path);
    let top = parts.clone().find(|part| **part == folder).filter(|_| handed_in.platform.is_none());
    let entry = |one: Found<Source>| {
        let inside = one.path.strip_prefix(&folder).ok().filter(|_| !is_alone).map(Path::to_owned);
        let id = match &inside {
            Some(inside) => {
                names::of_path(&upload.name.join(inside).components().collect::<PathBuf>())
            }
            None => in_class(&one.path).filter(|_| !is_alone).unwrap_or(student.clone()),
        };
        let by_path = in_class(&one.path).filter(|_| !is_alone || !notes.is_empty());
        let by_folder = in_class(&folder).filter(|_| is_alone);
        let repository = top.and_then(|top| repository::around(&one.path, top)).map(|repository| {
            let inside = one.path.strip_prefix(&repository).ok().filter(|_| !is_alone);
            let inside = inside.map(Path::to_owned).unwrap_or_default();
            (repository, inside)
        });
        let names = parts.clone().filter_map(|part| part.file_name()?.to_str());
        Entry {
            id,
            former: by_folder.into_iter().chain(by_path).collect(),
            aliases: names.map(matching::key).collect(),
            handed_in: HandedIn { notes: notes.clone(), ..handed_in.clone() },
            repository,
            ..Entry::new(student.clone(), one)
        }
    };
    found.into_iter().map(entry).collect()
}

/// `entry` as the row of `student`.
fn renamed(entry: &Entry, student: String) -> Entry {
    let inside = entry.id.strip_prefix(&entry.student).unwrap_or_default();
    Entry { id: format!("{student}{inside}"), student, ..entry.clone() }
}

/// `entry` as the row of one of the students whom the platform names for it.
fn of_author(entry: &Entry, author: &Author<'_>) -> Entry {
    let Some(person) = author.person else { return entry.clone() };
    let mut entry = renamed(entry, names::plain(&person.id));
    let partners = author.upload.people.iter().filter(|other| *other != person);
    let partners: Vec<&str> = partners.map(|it| it.name.as_deref().unwrap_or(&it.id)).collect();
    if !partners.is_empty() {
        entry.handed_in.notes.push(format!("handed in with {}", partners.join(", ")));
    }
    if author.upload.people.first() != Some(person) {
        entry.former.clear();
    }
    let ids = [&person.email, &person.number].into_iter().flatten();
    entry.aliases.extend(ids.flat_map(|id| [matching::key(id), matching::mailbox(id)]));
    entry.aliases.extend(person.name.iter().flat_map(|name| matching::name_keys(name)));
    entry.name.clone_from(&person.name);
    entry.handed_in.email.clone_from(&person.email);
    entry.handed_in.user =
        if person.email.is_some() { person.number.clone() } else { Some(person.id.clone()) };
    entry
}

/// `entry` as the row of `student`, who is in the group of its `author`.
fn of_partner(entry: &Entry, author: &Author<'_>, student: String) -> Entry {
    let mut entry = Entry { former: Vec::new(), ..renamed(entry, student) };
    entry.handed_in.notes.push(format!("handed in by the group {}", shown(author)));
    entry
}

fn absent(student: String, class: &Path) -> Entry {
    let package = Err(NoPackage("nothing was handed in".to_owned()));
    Entry::new(
        student.clone(),
        Found { path: class.join(crate::files::folder_name(&student)), package },
    )
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::fs;
    use std::os::unix::ffi::OsStrExt;
    use std::os::unix::fs::symlink;

    use super::*;
    use crate::files;
    use crate::intake::finder::Lab;
    use crate::intake::starter::Starters;

    /// Where no class lies.
    const NOWHERE: &str = "/nowhere";
    const SUBMISSION: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";

    fn class(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        for (file, text) in files {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
        folder
    }

    fn read(list: Option<&Path>, folder: &Path, out: &Path, lab: &Lab) -> Result<Vec<Entry>> {
        let finder = Finder { lab: lab.clone(), starters: Starters::default() };
        let list = list.map(List::read).transpose()?;
        let intake = Intake::new(folder, out, finder, &[]);
        Ok(Roster::read(&intake, list.as_ref())?.entries)
    }

    fn of_folder(folder: &Path, out: &Path, lab: &Lab) -> Result<Vec<Entry>> {
        read(None, folder, out, lab)
    }

    fn of_list(list: &Path, folder: &Path, lab: &Lab) -> Result<Vec<Entry>> {
        read(Some(list), folder, NOWHERE.as_ref(), lab)
    }

    fn found(folder: &Path) -> Vec<(String, Option<String>)> {
        let entries = of_folder(folder, NOWHERE.as_ref(), &Lab::Any).expect("a class");
        entries.into_iter().map(|entry| (entry.id, entry.package.err().map(|why| why.0))).collect()
    }

    #[test]
    fn every_submission_is_found_and_every_folder_without_one() {
        let class = class(&[
            ("ann/Cargo.toml", SUBMISSION),
            ("ann/target/x/Cargo.toml", SUBMISSION),
            ("bob smith/lab3/raft/Cargo.toml", SUBMISSION),
            ("bob smith/lab3/tool/Cargo.toml", "[package]\nname = 'tool'\n"),
            ("cy/notes.txt", ""),
            ("dee/Cargo.toml", "[workspace]\nmembers = ['raft']\n"),
            ("dee/raft/Cargo.toml", SUBMISSION),
            ("eve/Cargo.toml", "[workspace]\n"),
            ("fay/a/Cargo.toml", SUBMISSION),
            ("fay/b/Cargo.toml", SUBMISSION),
        ]);
        let found = found(class.path());
        let ids: Vec<&str> = found.iter().map(|(id, _)| id.as_str()).collect();
        assert_eq!(ids, ["ann", "bob smith", "cy", "dee", "eve", "fay/a", "fay/b"]);
        assert!(found[0].1.is_none() && found[1].1.is_none() && found[3].1.is_none());
        assert!(found[2].1.as_ref().is_some_and(|why| why.ends_with("there is no Cargo.toml")));
        assert!(found[4].1.as_ref().is_some_and(|why| why.contains("has no [package]")));
    }

    #[test]
    fn where_only_rust_counts_a_command_for_servers_does_not() {
        let class = class(&[
            ("ann/Cargo.toml", SUBMISSION),
            ("ann/node.toml", "command = 'cheat'"),
            ("bob/node.toml", "command = 'python3 raft.py'"),
        ]);
        let of = |lab: &Lab| {
            let entries = of_folder(class.path(), NOWHERE.as_ref(), lab).expect("a class");
            let package = |entry: &Entry| matches!(entry.package, Ok(Source::Package(_)));
            entries.iter().map(package).collect::<Vec<_>>()
        };
        assert_eq!(of(&Lab::Rust), [true, false]);
        assert_eq!(of(&Lab::Any), [false, false]);
    }

    #[test]
    fn odd_names_are_shown_plainly_and_links_out_are_refused() {
        let elsewhere = class(&[("raft/Cargo.toml", SUBMISSION)]);
        let class = class(&[("new\nline/Cargo.toml", SUBMISSION), ("real/Cargo.toml", SUBMISSION)]);
        let odd = class.path().join(OsStr::from_bytes(b"b\xffd"));
        fs::create_dir(&odd).expect("made");
        fs::write(odd.join("Cargo.toml"), SUBMISSION).expect("written");
        symlink(elsewhere.path().join("raft"), class.path().join("stolen")).expect("linked");
        symlink(class.path().join("real"), class.path().join("twin")).expect("linked");
        let found = found(class.path());
        let ids: Vec<&str> = found.iter().map(|(id, _)| id.as_str()).collect();
        assert_eq!(ids, ["b\\xffd", "new\\nline", "real", "stolen", "twin"]);
        let out = "is a symbolic link out of the folder of the submissions";
        assert_eq!(found[3].1.as_deref(), Some(out));
        assert_eq!(found[4].1, None);
    }

    #[test]
    fn whose_link_leads_nowhere_has_a_row() {
        let class = class(&[("ann/Cargo.toml", SUBMISSION), ("notes.txt", "")]);
        let path = |name: &str| class.path().join(name);
        symlink("/nowhere/bob", path("bob")).expect("linked");
        symlink("notes.txt", path("notes")).expect("linked");
        let found = found(class.path());
        let ids: Vec<&str> = found.iter().map(|(id, _)| id.as_str()).collect();
        assert_eq!(ids, ["ann", "bob"]);
        assert!(found[1].1.as_ref().is_some_and(|why| why.contains("No such file")), "{found:?}");
    }

    #[test]
    fn two_that_print_alike_are_told_apart() {
        let class = class(&[("b\\xffd/Cargo.toml", SUBMISSION), ("ann/Cargo.toml", SUBMISSION)]);
        let odd = class.path().join(OsStr::from_bytes(b"b\xffd"));
        fs::create_dir(&odd).expect("made");
        fs::write(odd.join("Cargo.toml"), SUBMISSION).expect("written");
        let ids = || found(class.path()).into_iter().map(|(id, _)| id).collect::<Vec<_>>();
        let first = ids();
        assert_eq!(first[0], "ann");
        assert!(first[1..].iter().all(|id| id.starts_with("b\\xffd #")), "{first:?}");
        assert_ne!(first[1], first[2]);
        assert_eq!(ids(), first);
    }

    #[test]
    fn nothing_in_a_folder_keeps_a_class_waiting() {
        let class = class(&[
            ("pipe/x", ""),
            ("endless/x", ""),
            ("sparse/x", ""),
            ("odd/Cargo.toml", "[package]\nname = 'a\0'\n"),
            ("summary.csv/Cargo.toml", SUBMISSION),
            ("journal.jsonl/x", ""),
        ]);
        let manifest = |of: &str| class.path().join(of).join("Cargo.toml");
        files::make_pipe(&manifest("pipe"));
        symlink("/dev/zero", manifest("endless")).expect("linked");
        let sparse = fs::File::create(manifest("sparse")).expect("made");
        sparse.set_len(3 << 30).expect("sparse");
        let found = found(class.path());
        let why = |of: &str| {
            let (_, why) = found.iter().find(|(id, _)| id == of).expect(of);
            why.clone().unwrap_or_default()
        };
        for (of, reason) in [
            ("pipe", "its Cargo.toml is not a regular file"),
            ("endless", "its Cargo.toml is a symbolic link; hand in the file itself"),
            ("sparse", "its Cargo.toml is longer than 1 MiB"),
            ("odd", "its Cargo.toml is not valid"),
            ("journal.jsonl", "no Cargo.toml"),
        ] {
            assert!(why(of).contains(reason), "{of}: {}", why(of));
        }
        assert_eq!(why("summary.csv"), "");
        assert_eq!(found.len(), 6);
    }

    #[test]
    fn a_list_names_its_submissions_and_whose_they_are() {
        let class = class(&[
            ("a/Cargo.toml", SUBMISSION),
            ("list.csv", "name,path,email\n\"Ann, A.\",a,ann@x\nBob,b,bob@x\n"),
            ("semicolons.csv", "name;path;email\nAnn, A.;a;ann@x\nBob;b;bob@x\n"),
            ("twice.csv", "path\na\na\n"),
            ("none.csv", "room\na\n"),
        ]);
        let list = |file: &str| of_list(&class.path().join(file), class.path(), &Lab::Any);
        let entries = list("list.csv").expect("a list");
        assert_eq!(entries[0].name.as_deref(), Some("Ann, A."));
        assert_eq!(entries[0].columns["email"], "ann@x");
        assert!(entries[0].package.is_ok() && entries[1].package.is_err());
        assert_eq!(list("semicolons.csv").expect("a list"), entries);
        assert!(
            list("twice.csv").expect_err("twice").message.ends_with("two submissions are called a")
        );
        assert!(list("none.csv").expect_err("none").message.contains("no column says whose"));
    }

    #[test]
    fn who_has_no_id_in_the_list_is_called_like_the_folder() {
        let class = class(&[("list.csv", "path,id\nann,17\ndee,\n")]);
        let entries =
            of_list(&class.path().join("list.csv"), class.path(), &Lab::Any).expect("a list");
        assert_eq!((&*entries[0].id, &*entries[1].id), ("17", "dee"));
    }

    #[test]
    fn who_looks_like_another_has_a_name_of_its_own_and_reports_have_none() {
        let class = class(&[
            ("ann/Cargo.toml", SUBMISSION),
            ("ann /Cargo.toml", SUBMISSION),
            ("a\u{200d}nn/Cargo.toml", SUBMISSION),
            (".hidden/Cargo.toml", SUBMISSION),
            (".git/config", ""),
            ("grades/reports/ann/report.txt", ""),
        ]);
        let out = class.path().join("grades");
        let entries = of_folder(class.path(), &out, &Lab::Any).expect("a class");
        let ids: Vec<String> = entries.into_iter().map(|entry| entry.id).collect();
        assert_eq!(ids.len(), 4, "{ids:?}");
        assert_eq!(ids.iter().filter(|id| id.contains(" #")).count(), 3, "{ids:?}");
        assert!(ids.contains(&".hidden".to_owned()), "{ids:?}");
        let inside = of_folder(class.path(), class.path(), &Lab::Any).expect_err("among them");
        assert!(inside.message.ends_with("name another folder with --out"), "{}", inside.message);
    }

    #[test]
    fn a_folder_that_is_no_class_is_refused() {
        let one = class(&[("Cargo.toml", SUBMISSION)]);
        assert!(
            of_folder(one.path(), NOWHERE.as_ref(), &Lab::Any)
                .expect_err("one")
                .message
                .contains("is a submission itself")
        );
        let empty = class(&[]);
        assert!(
            of_folder(empty.path(), NOWHERE.as_ref(), &Lab::Any)
                .expect_err("empty")
                .message
                .contains("there are no submissions in")
        );
        let gone = empty.path().join("gone");
        assert!(
            of_folder(&gone, NOWHERE.as_ref(), &Lab::Any)
                .expect_err("gone")
                .message
                .contains("cannot read the class")
        );
    }
}
