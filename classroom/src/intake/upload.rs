//! One student's files and folders, and the submission in them that counts.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use reports::class::{HandedIn, Question};

use super::choice::{Choice, contents};
use super::extract::Extraction;
use super::finder::{Finder, Found, NoPackage};
use super::search::{Candidate, Search};
use super::workspace::Workspace;
use crate::lateness::Late;
use crate::review::Answers;
use crate::{Result, names};

/// All that one student or group handed in.
#[derive(Clone, Debug)]
pub struct Upload {
    /// Its name: the platform's id, or the name of its folder or archive.
    pub name: PathBuf,
    /// Its files and folders.
    pub parts: Vec<Part>,
    /// The students, where the platform names them.
    pub(crate) people: Vec<Person>,
    /// The platform's facts about it.
    pub handed_in: HandedIn,
    /// Why nothing of it can be read.
    pub(super) refusal: Option<String>,
}

/// A file or a folder of an upload.
#[derive(Clone, Debug)]
pub struct Part {
    /// Where it lies.
    pub path: PathBuf,
    /// The name that the student gave it.
    pub(super) name: String,
    pub(super) attempt: Attempt,
    /// A number that is probably higher for a later file: Canvas's id, or that of a copy.
    pub(super) rank: u64,
}

/// The platform's facts about one attempt, by which a later one is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Attempt {
    pub(crate) number: u64,
    pub(crate) time: Option<Timestamp>,
    pub(crate) is_late: Option<bool>,
}

/// A student, as a platform knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Person {
    /// The platform's id, or else the address.
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    /// The school's number or login for the student.
    pub(crate) number: Option<String>,
}

/// All that is needed to open uploads.
#[derive(Debug)]
pub struct Opener<'a, F> {
    /// The rules by which submissions are found.
    pub finder: &'a F,
    /// The answers to earlier questions.
    pub answers: &'a Answers,
    /// The rules for late work, if there are any.
    pub late: Option<&'a Late>,
    /// Whether an upload has one row, however many submissions lie side by side in it.
    pub has_one_row: bool,
}

/// The submissions in an upload.
#[derive(Clone, Debug)]
pub struct Opened<S> {
    /// The folder in which they were found.
    pub folder: PathBuf,
    /// The submissions, or else one entry that says why there is none.
    pub found: Vec<Found<S>>,
    /// Sentences on what was chosen and what was left out.
    pub notes: Vec<String>,
    /// The folders of the submissions beside them that the instructor has ruled out.
    pub(crate) ruled_out: Vec<PathBuf>,
    pub(crate) attempt: Attempt,
    pub(crate) questions: Vec<Question>,
}

impl Part {
    pub(crate) fn new(path: PathBuf) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { path, name, attempt: Attempt::default(), rank: 0 }
    }

    pub(super) fn shown(&self) -> String {
        names::of_path(self.path.file_name().unwrap_or_default().as_ref())
    }
}

impl Upload {
    /// An upload without any part.
    pub(crate) fn new(name: PathBuf) -> Self {
        let handed_in = HandedIn::default();
        Self { name, parts: Vec::new(), people: Vec::new(), handed_in, refusal: None }
    }

    /// The upload called `name` of the one file or folder at `path`.
    pub fn named(name: PathBuf, path: PathBuf) -> Self {
        Self { parts: vec![Part::new(path)], ..Self::new(name) }
    }

    /// Adds a part, which came out of the download by `extraction`.
    pub(super) fn add(&mut self, part: Part, extraction: Extraction) {
        self.handed_in.notes.extend(extraction.notes());
        self.refusal = self
            .refusal
            .take()
            .or_else(|| extraction.refusal.map(|why| format!("`{}` {why}", part.shown())));
        self.handed_in.is_late = self.handed_in.is_late.max(part.attempt.is_late);
        self.handed_in.time = self.handed_in.time.max(part.attempt.time);
        self.parts.push(part);
    }
}

impl<F: Finder> Opener<'_, F> {
    /// Finds the submissions of `upload`, and unpacks into `workspace` as much as that takes. Links
    /// are followed as long as they stay in `root`.
    pub fn open(
        &self,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened<F::Package>> {
        let name = names::of_path(&upload.name);
        let mut choice = Choice { answers: self.answers, name, questions: Vec::new() };
        let mut search = Search::new(self.finder, workspace);
        search.failures.extend(upload.refusal.clone());
        let mut attempts = BTreeMap::<Attempt, Vec<&Part>>::new();
        for part in &upload.parts {
            attempts.entry(part.attempt).or_default().push(part);
        }
        // Some platforms make an attempt of each file, also of a report that follows the work.
        if attempts.len() > 1 && attempts.values().any(|parts| !contents(parts).is_empty()) {
            attempts.retain(|_, parts| !contents(parts).is_empty());
        }
        let latest = attempts.keys().next_back().copied().unwrap_or_default();
        let is_accepted = |it: &Attempt| {
            self.late.zip(it.time).is_none_or(|(late, time)| late.at(time).off < 1.0)
        };
        let has_accepted = attempts.keys().any(is_accepted);
        for (attempt, parts) in attempts.iter().rev().filter(|_| upload.refusal.is_none()) {
            search.add(&choice.without_twins(parts), root)?;
            let has_work = search.work.iter().any(|it| it.place.attempt == *attempt);
            if has_work && (is_accepted(attempt) || !has_accepted) {
                break;
            }
        }
        let mut notes = std::mem::take(&mut search.notes);
        let best = match choice.among_work(&search.work, latest, &mut notes) {
            Some(work) => Some(work),
            None => choice.without_work(&search, !notes.is_empty()),
        };
        if best.as_ref().is_some_and(|it| it.place.is_loose && it.place.attempt == latest) {
            choice.ask_about_earlier_files(&attempts);
        }
        choice.ask_about_failures(&search.failures, upload);
        let attempt = best.as_ref().map_or(latest, |it| it.place.attempt);
        if attempts.len() > 1 && attempt == latest {
            notes.insert(0, format!("of {} attempts, the latest counts", attempts.len()));
        }
        let (folder, mut found) = match best {
            Some(Candidate { place, finds }) if finds.has_any() || search.failures.is_empty() => {
                notes.extend(finds.notes.into_iter().chain(search.failures));
                (place.folder, finds.found)
            }
            _ => {
                let first = upload.parts.first().map(|part| part.path.clone());
                let path = first.unwrap_or_else(|| root.join(&upload.name));
                let package = Err(NoPackage(protocol::cut(&search.failures.join("; "))));
                (path.clone(), vec![Found { path, package }])
            }
        };
        let ruled_out = choice.among_packages(&folder, &mut found, self.has_one_row);
        Ok(Opened { folder, found, notes, ruled_out, attempt, questions: choice.questions })
    }
}
