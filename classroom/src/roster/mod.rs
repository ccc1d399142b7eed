//! The rows of a class: one for each student in the download or on the list.

mod by_paths;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use reports::class::{HandedIn, List as StoredList, Platform, Question, Topic};

use crate::alternatives::{Alternative, Alternatives, Asker, Origin, Standing};
use crate::entry::{Entry, Graded, tell_apart};
use crate::intake::download::{Download, Hints};
use crate::intake::finder::{Finder, Found, Gradable, NoPackage, digest_of};
use crate::intake::pattern::NamePattern;
use crate::intake::upload::{Attempt, Opened, Opener, Upload};
use crate::intake::workspace::Workspace;
use crate::intake::{archive, content, repository};
use crate::lateness::Late;
use crate::list::List;
use crate::matching::{self, Author, Match, Matches};
use crate::owners::{self, Owners};
use crate::review::{Answers, doubt};
use crate::time::Calendar;
use crate::{Error, Result, names, parallel};

/// The folder for what is unpacked, in that of the class's reports.
pub const UNPACKED: &str = "submissions";

/// Said of a student on the list who has no upload.
const ABSENT: &str = "nothing was handed in";

/// The place and the rules for reading a class.
#[derive(Debug)]
pub struct Intake<F> {
    /// The download, as it was named.
    pub path: PathBuf,
    /// The rules by which submissions are found.
    pub finder: F,
    /// The folder for all that is unpacked.
    pub workspace: Workspace,
    /// The course's pattern for the names of files, if it has one.
    pub pattern: Option<NamePattern>,
    /// How times are read.
    pub calendar: Calendar,
    /// The rules for late work.
    pub late: Option<Late>,
    /// The instructor's answers.
    pub answers: Answers,
    /// The folder of the class's reports, canonical if it exists.
    out: PathBuf,
    /// The course's files and folders, canonical, which may lie among the submissions.
    own: Vec<PathBuf>,
}

/// A class, read.
#[derive(Debug)]
pub struct Roster<S> {
    /// The rows, in the order of the list.
    pub entries: Vec<Entry<S>>,
    /// The download that they come from.
    pub download: Download,
    /// The list, for the export of grades.
    pub list: Option<StoredList>,
    /// The columns of the list by which students were found.
    pub matched_by: Vec<String>,
    /// Names of those who handed something in and are not on the list.
    pub unlisted: Vec<String>,
    /// Ids of the rows that an answer has removed or given to a student.
    pub settled: BTreeSet<String>,
}

impl<F: Finder> Intake<F> {
    /// The intake of the download at `path`, whose reports go to `out`. The course's `own` files
    /// and folders are nobody's work.
    pub fn new(path: &Path, out: &Path, finder: F, calendar: Calendar, own: &[&Path]) -> Self {
        let own = own.iter().chain([&out]).filter_map(|path| path.canonicalize().ok()).collect();
        let out = out.canonicalize().unwrap_or_else(|_| out.to_owned());
        let workspace = Workspace::of_class(&out.join(UNPACKED));
        let (path, pattern, late, answers) = (path.to_owned(), None, None, Answers::default());
        Self { path, finder, workspace, pattern, calendar, late, answers, out, own }
    }

    pub(crate) fn opener(&self, has_one_row: bool) -> Opener<'_, F> {
        let Self { finder, answers, late, .. } = self;
        Opener { finder, answers, late: late.as_ref(), has_one_row }
    }

    /// Opens `upload`, whose links may lead anywhere in the folder around it. One with a `root` of
    /// its own was named by a path, and has one row.
    fn open(&self, upload: &Upload, root: Option<&Path>) -> Result<Opened<F::Package>> {
        let (upload, root, late) = (upload.clone(), root.map(Path::to_owned), self.late.clone());
        let origin = Origin { upload, root, late, has_skipped: false, notes: Vec::new() };
        self.open_with(origin, Asker { answers: &self.answers, supposed: None })
    }

    fn open_with(&self, origin: Origin, asker: Asker<'_>) -> Result<Opened<F::Package>> {
        let Origin { upload, root, late, .. } = &origin;
        let around = upload.parts.first().and_then(|part| part.path.parent());
        let own = if *late == self.late { "" } else { " by its own time" };
        let name = asker.folder(&(names::of_path(&upload.name) + own));
        let opener = Opener { late: late.as_ref(), ..self.opener(root.is_some()) };
        let root = root.as_deref().or(around).unwrap_or(&self.path);
        let mut opened = opener.open_with(asker, upload, root, &self.workspace.part(&name))?;
        let (has_skipped, notes) = (opened.has_skipped, opened.notes.clone());
        opened.alternatives.origin = Some(Box::new(Origin { has_skipped, notes, ..origin }));
        Ok(opened)
    }

    /// `entry` with the submission that its upload has by the rules of `origin` and the answers of
    /// `asker`, before commits are chosen.
    pub(crate) fn read_again(
        &self,
        entry: &Entry<F::Package>,
        origin: &Origin,
        asker: Asker<'_>,
    ) -> Result<Entry<F::Package>> {
        let opened = self.open_with(origin.clone(), asker)?;
        let notes = opened.notes.clone();
        let mut all = entries(&origin.upload, opened, &self.path, &self.finder);
        let inside = entry.id.strip_prefix(&entry.student);
        let same = all.iter().position(|it| it.id.strip_prefix(&it.student) == inside);
        let mut read = all.swap_remove(same.unwrap_or(0));
        let others = entry.handed_in.notes.iter().filter(|note| !origin.notes.contains(note));
        let notes = notes.into_iter().chain(others.cloned()).collect();
        let (user, email) = (entry.handed_in.user.clone(), entry.handed_in.email.clone());
        let whose = entry.questions.iter().filter(|question| question.topic == Topic::Student);
        read.questions.extend(whose.cloned());
        let Entry { path, package, digest, repository, questions, alternatives, .. } = read;
        let handed_in = HandedIn { user, email, notes, ..read.handed_in };
        let (later, same) = (Vec::new(), entry.clone());
        Ok(Entry {
            path,
            package,
            digest,
            handed_in,
            repository,
            later,
            questions,
            alternatives,
            ..same
        })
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
            return Err(Error::input(format!("{shown} is a submission itself; {why}")));
        }
        if self.out == folder {
            let why =
                "the reports would end up among the submissions; name another folder with --out";
            return Err(Error::input(format!("{shown} holds the class: {why}")));
        }
        Ok(())
    }
}

impl<S: Gradable> Roster<S> {
    /// Reads the download, and finds those on the `list` in it.
    pub fn read(intake: &Intake<impl Finder<Package = S>>, list: Option<&List>) -> Result<Self> {
        let ids = |list: &List| list.table.rows.iter().filter_map(|row| list.id(row)).collect();
        let hints = Hints {
            own: &intake.own,
            pattern: intake.pattern.as_ref(),
            calendar: &intake.calendar,
            users: list.map(ids).unwrap_or_default(),
            table: list.map(|list| &list.table),
        };
        let download = Download::read(&intake.path, &intake.workspace, &intake.finder, &hints)?;
        let (entries, matched_by, unlisted, settled) = Default::default();
        let mut this = Self { entries, download, list: None, matched_by, unlisted, settled };
        let lines = match list {
            Some(list) if list.has_paths() => this.add_by_paths(intake, list)?,
            _ => this.add_all(intake, list)?,
        };
        if this.entries.is_empty() {
            let why = "expected a platform's download, or a folder or an archive for each student";
            let shown = intake.path.display();
            return Err(Error::input(format!("there are no submissions in {shown}: {why}")));
        }
        tell_apart(&mut this.entries);
        this.ask_about_loose_files(&intake.answers);
        let student = |at: &usize| this.entries[*at].student.clone();
        this.list = list.map(|list| list.stored(lines.iter().map(student)));
        Ok(this)
    }

    /// Gives each entry the id under which an earlier version graded it.
    pub fn keep_ids(&mut self, graded: &dyn Graded) {
        for entry in self.entries.iter_mut().filter(|entry| !entry.former.is_empty()) {
            let student = entry.student.clone();
            entry.keep_id(graded);
            let lines = self.list.iter_mut().filter(|_| entry.student != student);
            for line in lines.flat_map(|list| &mut list.lines).filter(|line| line.id == student) {
                line.id.clone_from(&entry.student);
            }
        }
    }

    /// Asks about each student without an upload who is named in a file that was passed over.
    fn ask_about_loose_files(&mut self, answers: &Answers) {
        let is_absent = |it: &&mut Entry<S>| it.package.as_ref().is_err_and(|why| why.0 == ABSENT);
        for file in &self.download.loose {
            let stem = file.rsplit_once('.').map_or(&**file, |(stem, _)| stem);
            let words = stem.split(['_', '-', ' ', '.']).chain([stem]).map(matching::key);
            let (keys, letters): (BTreeSet<String>, _) = (words.collect(), matching::letters(stem));
            for entry in self.entries.iter_mut().filter(is_absent) {
                let is_within = |alias: &String| alias.len() > 3 && letters.contains(alias);
                let has_word = keys.iter().any(|key| key.len() > 2 && entry.aliases.contains(key));
                if has_word || entry.aliases.iter().any(is_within) {
                    let text = format!(
                        "Nothing was handed in but `{file}`, which is no archive or source file by \
                         its name: is it worth nothing?"
                    );
                    let asked =
                        doubt(Topic::Upload, &[&entry.id, file], &text, "let the score stand");
                    let content = content::of(&self.download.folder.join(file));
                    answers.settle(answers.resting_on(asked, &[&content]), &mut entry.questions);
                }
            }
        }
    }

    /// Adds everybody on the list, then all others who handed something in. Returns the place of
    /// each line's first entry.
    fn add_all(
        &mut self,
        intake: &Intake<impl Finder<Package = S>>,
        list: Option<&List>,
    ) -> Result<Vec<usize>> {
        let Download { folder, uploads, .. } = &self.download;
        intake.check(&self.download)?;
        let opened = parallel::map(uploads, |upload| {
            let opened = intake.open(upload, None)?;
            let id = |path: &PathBuf| id_within(upload, &opened.folder, path).unwrap_or_default();
            let ruled_out: Vec<String> = opened.ruled_out.iter().map(id).collect();
            Ok((entries(upload, opened, folder, &intake.finder), ruled_out))
        });
        let (read, ruled_out): (Vec<_>, Vec<_>) = opened.into_iter().collect::<Result<_>>()?;
        let authors = authors(uploads.iter().enumerate());
        let own = |author: &Author<'_>, question: Option<&Question>| -> Vec<Entry<S>> {
            read[author.at].iter().map(|entry| asking(of_author(entry, author), question)).collect()
        };
        let mut rule_out = |at: usize, student: &str| {
            let name = names::of_path(&uploads[at].name);
            self.settled.extend(ruled_out[at].iter().map(|id| id.replacen(&name, student, 1)));
        };
        let Some(list) = list else {
            for author in &authors {
                let entries = own(author, owners::without_list(author, &intake.answers).as_ref());
                rule_out(author.at, &entries[0].student);
                self.entries.extend(entries);
            }
            return Ok(Vec::new());
        };
        let (table, answers) = (&list.table, &intake.answers);
        let mut matches = Matches::of(table, &authors);
        let students: Vec<_> =
            table.rows.iter().map(|row| list.student(row, matches.by.first())).collect();
        let has_path = &vec![false; students.len()];
        let owners = Owners { table, students: &students, has_path, authors: &authors, answers };
        let of_authors = owners.settle(&mut matches);
        let of_lines = owners.settle_partners(&mut matches);
        let mut lines = Vec::new();
        for (line, (row, student)) in table.rows.iter().zip(&students).enumerate() {
            let entries = match matches.lines[line] {
                Some(Match::Author(at)) => own(&authors[at], of_authors[at].as_ref()),
                Some(found) => {
                    let author = &authors[found.author()];
                    let asked = of_authors[found.author()].as_ref();
                    let partner =
                        |entry| asking(of_partner(entry, author, found, student.clone()), asked);
                    read[author.at].iter().map(partner).collect()
                }
                None => vec![asking(absent(student.clone(), folder), of_lines[line].as_ref())],
            };
            if let Some(found) = matches.lines[line] {
                rule_out(authors[found.author()].at, &entries[0].student);
            }
            lines.push(self.entries.len());
            self.entries.extend(entries.into_iter().map(|entry| list.describe(entry, row)));
        }
        let taken = matches.taken();
        for (at, author) in authors.iter().enumerate() {
            let entries = own(author, of_authors[at].as_ref());
            if taken.contains(&at) {
                self.settled.extend(entries.into_iter().map(|entry| entry.id));
            } else {
                self.unlisted.push(author.shown());
                self.entries.extend(entries);
            }
        }
        self.matched_by = matches.by;
        Ok(lines)
    }
}

fn authors<'a>(uploads: impl Iterator<Item = (usize, &'a Upload)>) -> Vec<Author<'a>> {
    let of = |(at, upload): (usize, &'a Upload)| {
        let people = upload.people.iter().map(Some).chain(upload.people.is_empty().then_some(None));
        people.map(move |person| Author { at, upload, person })
    };
    uploads.flat_map(of).collect()
}

/// The id of the submission at `path`, one of several in the `folder` of `upload`.
fn id_within(upload: &Upload, folder: &Path, path: &Path) -> Option<String> {
    let inside = path.strip_prefix(folder).ok()?;
    Some(names::of_path(&upload.name.join(inside).components().collect::<PathBuf>()))
}

fn asking<S>(mut entry: Entry<S>, question: Option<&Question>) -> Entry<S> {
    entry.questions.extend(question.cloned());
    entry
}

/// An entry for each submission that was found in `upload`, which lies in the folder `class`.
fn entries<S: Gradable>(
    upload: &Upload,
    opened: Opened<S>,
    class: &Path,
    finder: &impl Finder<Package = S>,
) -> Vec<Entry<S>> {
    let Opened {
        folder,
        found,
        notes,
        ruled_out,
        attempt,
        questions,
        mut alternatives,
        original,
        ..
    } = opened;
    let origin = alternatives.origin.take();
    let original = original.as_ref().unwrap_or(&folder);
    let student = names::of_path(&upload.name);
    let in_class = |path: &Path| path.strip_prefix(class).ok().map(names::of_path);
    let timed = |attempt: Attempt| Attempt {
        time: attempt.time.or(upload.handed_in.time),
        is_late: attempt.is_late.or(upload.handed_in.is_late),
        ..attempt
    };
    let Attempt { time, is_late, .. } = timed(attempt);
    let handed_in = &HandedIn { time, is_late, ..upload.handed_in.clone() };
    let notes: Vec<String> = handed_in.notes.iter().cloned().chain(notes).collect();
    // Whoever renames the only package has handed in again, and is no other student.
    let is_alone = found.len() + ruled_out.len() == 1;
    let parts = upload.parts.iter().map(|part| &part.path);
    let top = parts.clone().find(|part| *part == original).filter(|_| handed_in.platform.is_none());
    let entry = |(at, one): (usize, Found<S>)| {
        let id = id_within(upload, &folder, &one.path).or_else(|| in_class(&one.path));
        let id = id.filter(|_| !is_alone).unwrap_or(student.clone());
        let by_path = in_class(&one.path).filter(|_| !is_alone || !notes.is_empty());
        let by_folder = in_class(&folder).filter(|_| is_alone);
        let place = one.path.strip_prefix(&folder).map_or(one.path.clone(), |it| original.join(it));
        let repository = top.and_then(|top| repository::around(&place, top)).map(|repository| {
            let inside = place.strip_prefix(&repository).ok().filter(|_| !is_alone);
            let inside = inside.map(Path::to_owned).unwrap_or_default();
            (repository, inside)
        });
        let names = parts.clone().filter_map(|part| part.file_name()?.to_str());
        // Before a pattern described them, each file was a student.
        let by_file = names.clone().filter(|_| handed_in.platform == Some(Platform::Other));
        let by_file = by_file.rev().map(|name| names::plain(archive::stem(name).unwrap_or(name)));
        let (rows, others): (Vec<_>, Vec<_>) =
            alternatives.all.iter().partition(|it| it.standing == Standing::OwnRow);
        let all = others.into_iter().chain(rows.get(at).copied());
        let all: Vec<_> =
            all.map(|it| Alternative { attempt: timed(it.attempt), ..it.clone() }).collect();
        let is_needed = |it: &&Origin| it.has_skipped || repository.is_some() || !all.is_empty();
        let origin = origin.as_deref().filter(is_needed).cloned().map(Box::new);
        Entry {
            id,
            alternatives: Alternatives { all, origin, ..alternatives.clone() },
            questions: questions.clone(),
            former: by_folder.into_iter().chain(by_path).chain(by_file).collect(),
            aliases: names.map(matching::key).collect(),
            handed_in: HandedIn { notes: notes.clone(), ..handed_in.clone() },
            repository,
            ..Entry::new(student.clone(), digest_of(&one, finder), one)
        }
    };
    found.into_iter().enumerate().map(entry).collect()
}

/// `entry` as the row of `student`.
fn renamed<S: Clone>(entry: &Entry<S>, student: String) -> Entry<S> {
    let inside = entry.id.strip_prefix(&entry.student).unwrap_or_default();
    Entry { id: format!("{student}{inside}"), student, ..entry.clone() }
}

/// `entry` as the row of one of the students whom the platform names for it.
fn of_author<S: Clone>(entry: &Entry<S>, author: &Author<'_>) -> Entry<S> {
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

/// `entry` as the row of `student`, who is in the group of its `author` or was `found` by the
/// instructor.
fn of_partner<S: Clone>(
    entry: &Entry<S>,
    author: &Author<'_>,
    found: Match,
    student: String,
) -> Entry<S> {
    let mut entry = Entry { former: Vec::new(), ..renamed(entry, student) };
    let how = if matches!(found, Match::Assigned(_)) { "as" } else { "by the group" };
    entry.handed_in.notes.push(format!("handed in {how} {}", author.shown()));
    entry
}

fn absent<S: Gradable>(student: String, class: &Path) -> Entry<S> {
    let why = NoPackage(ABSENT.to_owned());
    let path = class.join(crate::files::folder_name(&student));
    Entry::new(student, S::digest(Err(&why)), Found { path, package: Err(why) })
}
