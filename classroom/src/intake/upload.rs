//! One student's files and folders, and the submission in them that counts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use reports::class::{HandedIn, Question};

use super::choice::Choice;
use super::extract::Extraction;
use super::finder::{Finder, Found, NoPackage};
use super::folders::files_below;
use super::kind::Kind;
use super::search::{Candidate, Place, Search};
use super::untested::{self, Root};
use super::versions;
use super::workspace::Workspace;
use crate::alternatives::{Alternatives, Asker};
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
    /// Whether it is the platform's own note on the attempt.
    pub(super) is_receipt: bool,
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
    /// The folder of which `folder` is a copy with other versions of files, if it is one.
    pub(crate) original: Option<PathBuf>,
    /// Whether a later attempt was too late to count.
    pub(crate) has_skipped: bool,
    /// The doubts about the choice that the instructor has not settled yet.
    pub questions: Vec<Question>,
    pub(crate) alternatives: Alternatives,
}

impl Part {
    pub(crate) fn new(path: PathBuf) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { path, name, attempt: Attempt::default(), rank: 0, is_receipt: false }
    }

    /// The files in it, or else itself.
    pub(super) fn files(&self) -> Vec<Self> {
        if self.path.is_dir() && !self.path.is_symlink() {
            return files_below(&self.path).into_iter().map(Self::new).collect();
        }
        vec![self.clone()]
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

    /// The parts of each attempt that could have work.
    fn attempts(&self) -> BTreeMap<Attempt, Vec<&Part>> {
        let mut attempts = BTreeMap::<Attempt, Vec<&Part>>::new();
        for part in &self.parts {
            attempts.entry(part.attempt).or_default().push(part);
        }
        // A receipt quotes what the student typed: code, or in place of files an address.
        for parts in attempts.values_mut().filter(|parts| parts.len() > 1) {
            parts.retain(|part| !part.is_receipt || Kind::of(&part.path) != Kind::Unknown);
        }
        // Some platforms make an attempt of each file, also of a report that follows the work.
        let has_content = |parts: &[&Part]| {
            let mut files = parts.iter().flat_map(|part| part.files());
            files.any(|file| Kind::of(&file.path) != Kind::Document)
        };
        if attempts.len() > 1 && attempts.values().any(|parts| has_content(parts)) {
            attempts.retain(|_, parts| has_content(parts));
        }
        attempts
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
        self.open_with(Asker { answers: self.answers, supposed: None }, upload, root, workspace)
    }

    /// Like [`open`](Self::open), with the answers of `asker`.
    pub(crate) fn open_with(
        &self,
        asker: Asker<'_>,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened<F::Package>> {
        let mut choice = Choice::new(self.finder, asker, names::of_path(&upload.name));
        let mut search = Search::new(self.finder, workspace);
        search.failures.extend(upload.refusal.clone());
        let attempts = upload.attempts();
        let last = attempts.keys().next_back().copied().unwrap_or_default();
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
        let has_skipped = !is_accepted(&last)
            && search.work.iter().any(|it| is_accepted(&it.place.attempt))
            && !choice.was_answered(&search.work);
        let latest = attempts.keys().copied().rfind(|it| has_skipped && is_accepted(it));
        let latest = latest.unwrap_or(last);
        if has_skipped {
            search.work.retain(|it| it.place.attempt <= latest);
            search.places.retain(|it| it.attempt <= latest);
        }
        // Single files beside a package belong into that, and not into the starter.
        if search.work.first().is_some_and(|first| !first.place.is_loose)
            && search.work.iter().any(|it| it.place.is_loose)
            && !choice.was_answered(&search.work)
        {
            let first = search.work[0].clone();
            search
                .work
                .retain(|it| !it.place.is_loose || !versions::fit_into(it, &first, self.finder));
        }
        // Without work, a starter as it is counts, or else the innermost complaint.
        let mut best = choice.among_work(&search.work, latest, &mut notes).or_else(|| {
            search.rest.iter().rfind(|rest| rest.finds.has_any()).or(search.rest.last()).cloned()
        });
        let mut original = None;
        if let Some(best) = &mut best {
            let roots = not_superseded(best, &search, &attempts);
            let untested = untested::below(roots, best, &mut search)?;
            if !untested.is_empty() || search.failures.is_empty() {
                let chosen = choice.ask_about_untested(&untested, best, upload, !notes.is_empty());
                if let Some(version) = chosen {
                    original = Some(best.place.folder.clone());
                    *best = versions::in_place(best, &version, &search, workspace)?;
                }
            }
        }
        choice.ask_about_failures(&search.failures, upload, best.as_ref());
        let attempt = best.as_ref().map_or(latest, |it| it.place.attempt);
        if has_skipped {
            let note = "the latest that is not too late for any points counts";
            notes.insert(0, format!("of {} attempts, {note}", attempts.len()));
        } else if attempts.len() > 1 && attempt == latest {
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
        let ruled_out = choice.among_packages(&folder, &mut found, attempt, self.has_one_row);
        let Choice { questions, alternatives, .. } = choice;
        Ok(Opened {
            folder,
            found,
            notes,
            ruled_out,
            attempt,
            original,
            has_skipped,
            questions,
            alternatives,
        })
    }
}

/// All of an upload that `best` does not replace. It replaces its rivals, about which there is a
/// question, and earlier `attempts`; but single files replace only those of the same name.
fn not_superseded<F: Finder>(
    best: &Candidate<F::Package>,
    search: &Search<'_, F>,
    attempts: &BTreeMap<Attempt, Vec<&Part>>,
) -> Vec<Root> {
    let Place { attempt, folder, is_loose, .. } = &best.place;
    let is_rival = |place: &Place| {
        place.folder != *folder && search.work.iter().any(|work| work.place.folder == place.folder)
    };
    let counts = |place: &&Place| !best.finds.is_work || place.attempt >= *attempt;
    let places = search.places.iter().filter(counts).filter(|place| !is_rival(place));
    let root = |place: &Place| Root {
        path: place.folder.clone(),
        name: place.name.clone(),
        replaced: BTreeSet::new(),
    };
    let mut roots: Vec<Root> = places.map(root).collect();
    // Each attempt on Canvas is whole.
    if *is_loose && best.finds.is_work && attempt.is_late.is_none() && attempts.len() > 1 {
        let mut names = BTreeSet::new();
        for (other, parts) in attempts.range(..=attempt).rev() {
            let files: Vec<Part> = parts.iter().flat_map(|part| part.files()).collect();
            let left = files.iter().filter(|file| other != attempt && !names.contains(&file.name));
            roots.extend(left.map(|file| Root {
                path: file.path.clone(),
                name: file.shown(),
                replaced: names.clone(),
            }));
            names.extend(files.into_iter().map(|file| file.name));
        }
    }
    roots
}
