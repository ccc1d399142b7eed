//! The rows of a class: one for each student in the download or on the list.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use reports::class::{HandedIn, List as StoredList, Platform, Topic};

use crate::alternatives::{Alternative, Alternatives, Asker, Origin, Standing};
use crate::deprecated::opener::{Opened, Opener};
use crate::entry::{Entry, Graded};
use crate::intake::download::Download;
use crate::intake::pattern::NamePattern;
use crate::intake::workspace::Workspace;
use crate::lateness::Late;
use crate::list::List;
use crate::review::Answers;
use crate::time::Calendar;
use crate::{Result, names, parallel};
use class_import_export::member::Member;
use class_import_export::package::finder::{Finder, Found, Gradable, NoPackage, digest_of};
pub use class_import_export::roster::UNPACKED;
use class_import_export::roster::{Inbox, NO_UPLOAD_MESSAGE, RosterReader};
use class_import_export::unpack::archive;
use class_import_export::upload::{Attempt, Upload};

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
}

impl<S: Gradable> Roster<S> {
    /// Reads the download, and finds those on the `list` in it.
    pub fn read(intake: &Intake<impl Finder<Package = S>>, list: Option<&List>) -> Result<Self> {
        let Intake { path, out, own, finder, workspace, calendar, answers, .. } = intake;
        let pattern = intake.pattern.as_ref();
        let class = RosterReader {
            path,
            out_folder: out,
            course_paths: own,
            finder,
            workspace,
            pattern,
            calendar,
            answers,
        }
        .read(list)?;
        let folder = &class.download.folder;
        let inboxes: Vec<(&String, &Inbox)> = class.inboxes.iter().collect();
        let opened = parallel::map(&inboxes, |(account, Inbox { upload, root })| {
            let mut opened = intake.open(upload, root.as_deref())?;
            opened.ruled_out.retain(|_| root.is_none());
            let inside =
                |path: &PathBuf| path.strip_prefix(&opened.folder).map(names::of_path).ok();
            let ruled_out: Vec<String> = opened.ruled_out.iter().filter_map(inside).collect();
            Ok((*account, (entries(upload, opened, folder, finder), ruled_out)))
        });
        let opened = opened.into_iter().collect::<Result<std::collections::BTreeMap<_, _>>>()?;
        let mut all = Vec::new();
        let mut settled = BTreeSet::new();
        for member in &class.members {
            match member.accounts.first().map(|account| &opened[account]) {
                Some((entries, ruled_out)) => {
                    all.extend(entries.iter().map(|entry| of_member(entry, member)));
                    settled
                        .extend(ruled_out.iter().map(|inside| format!("{}/{inside}", member.id)));
                }
                None => all.push(of_member(&absent(member.id.clone(), folder), member)),
            }
        }
        let class_import_export::roster::Roster { download, list, matched_by, unlisted, .. } =
            class;
        Ok(Self { entries: all, download, list, matched_by, unlisted, settled })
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
}

/// The id of the submission at `path`, one of several in the `folder` of `upload`.
fn id_within(upload: &Upload, folder: &Path, path: &Path) -> Option<String> {
    let inside = path.strip_prefix(folder).ok()?;
    Some(names::of_path(&upload.name.join(inside).components().collect::<PathBuf>()))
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
        repositories,
        ..
    } = opened;
    let origin = alternatives.origin.take();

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
    // A renamed package is a new hand-in of the same student.
    let is_alone = found.len() + ruled_out.len() == 1;
    let parts = upload.parts.iter().map(|part| &part.path);
    let entry = |(at, one): (usize, Found<S>)| {
        let id = id_within(upload, &folder, &one.path).or_else(|| in_class(&one.path));
        let id = id.filter(|_| !is_alone).unwrap_or(student.clone());
        let by_path = in_class(&one.path).filter(|_| !is_alone || !notes.is_empty());
        let by_folder = in_class(&folder).filter(|_| is_alone);
        let repository = repositories[at].clone().map(|(repository, place)| {
            let inside = place.strip_prefix(&repository).ok().filter(|_| !is_alone);
            let inside = inside.map_or_default(Path::to_owned);
            (repository, inside)
        });
        let names = parts.clone().filter_map(|part| part.file_name()?.to_str());
        // Before a pattern described them, each file was a student.
        let by_file = names.filter(|_| handed_in.platform == Some(Platform::Other));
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

            handed_in: HandedIn { notes: notes.clone(), ..handed_in.clone() },
            repository,
            ..Entry::new(student.clone(), digest_of(&one, finder), one)
        }
    };
    found.into_iter().enumerate().map(entry).collect()
}

/// `entry` as the row of `member`.
fn of_member<S: Clone>(entry: &Entry<S>, member: &Member) -> Entry<S> {
    let Member { id, aliases, name, columns, handed_in, questions, .. } = member.clone();
    let inside = entry.id.strip_prefix(&entry.student).unwrap_or_default();
    let mut own =
        Entry { id: format!("{id}{inside}"), student: id, aliases, name, columns, ..entry.clone() };
    own.former.retain(|_| member.is_author);
    own.questions.extend(questions);
    own.handed_in.notes.extend(handed_in.notes);
    own.handed_in.user = handed_in.user;
    own.handed_in.email = handed_in.email;
    own
}

fn absent<S: Gradable>(student: String, class: &Path) -> Entry<S> {
    let why = NoPackage(NO_UPLOAD_MESSAGE.to_owned());
    let path = class.join(crate::files::folder_name(&student));
    Entry::new(student, S::digest(Err(&why)), Found { path, package: Err(why) })
}
