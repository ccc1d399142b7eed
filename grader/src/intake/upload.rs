//! One student's files and folders, and the submissions in them.
//!
//! Archives are unpacked level by level until a submission is found, so a backup inside of one
//! stays packed. Single source files come last.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::HandedIn;

use super::archive::{self, Failure};
use super::extract::{Extraction, Usage, is_clutter};
use super::file_names::without_copy_number;
use super::finder::{Finder, Finds};
use super::workspace::{self, Workspace};
use crate::exit::Result;
use crate::package::NoPackage;
use crate::plan::search::{self, Found};
use crate::plan::submission::Source;

/// Archives inside of each other, and archives in all.
const MAX_NESTING: usize = 4;
const MAX_ARCHIVES: usize = 50;
/// Folders in each other in which archives are looked for.
const MAX_DEPTH: usize = 5;

/// All that one student or group handed in.
#[derive(Clone, Debug)]
pub(crate) struct Upload {
    /// Its name: the platform's id, or the name of its folder or archive.
    pub(crate) name: PathBuf,
    /// Its files and folders.
    pub(crate) parts: Vec<Part>,
    /// The students, where the platform names them.
    pub(crate) people: Vec<Person>,
    /// The platform's facts about it.
    pub(crate) handed_in: HandedIn,
    /// Why nothing of it can be read.
    pub(super) refusal: Option<String>,
}

/// A file or a folder of an upload.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    pub(crate) path: PathBuf,
    /// The name that the student gave it.
    pub(super) name: String,
    /// A number that is higher for a later attempt.
    pub(super) rank: u64,
}

/// A student, as a platform knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Person {
    /// The platform's id, or else the address.
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    /// The school's number for the student.
    pub(crate) number: Option<String>,
}

/// The submissions in an upload.
#[derive(Clone, Debug)]
pub(crate) struct Opened {
    /// The folder in which they were found.
    pub(crate) folder: PathBuf,
    /// The submissions, or else one entry that says why there is none.
    pub(crate) found: Vec<Found<Source>>,
    /// Sentences on what was chosen and what was left out.
    pub(crate) notes: Vec<String>,
}

impl Part {
    pub(crate) fn new(path: PathBuf) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { path, name, rank: 0 }
    }

    fn shown(&self) -> String {
        format!(
            "`{}`",
            harmless::line(&self.path.file_name().unwrap_or_default().to_string_lossy())
        )
    }
}

impl Upload {
    /// An upload without any part.
    pub(crate) fn new(name: PathBuf) -> Self {
        let handed_in = HandedIn::default();
        Self { name, parts: Vec::new(), people: Vec::new(), handed_in, refusal: None }
    }

    /// The upload of the one file or folder at `path`.
    pub(crate) fn of(path: PathBuf) -> Self {
        Self::named(path.file_name().unwrap_or_default().into(), path)
    }

    /// The upload called `name` of the one file or folder at `path`.
    pub(crate) fn named(name: PathBuf, path: PathBuf) -> Self {
        Self { parts: vec![Part::new(path)], ..Self::new(name) }
    }

    /// Adds a part, which came out of the download by `extraction`.
    pub(super) fn add(&mut self, part: Part, is_late: Option<bool>, extraction: Extraction) {
        self.handed_in.notes.extend(extraction.notes());
        self.refusal = self
            .refusal
            .take()
            .or_else(|| extraction.refusal.map(|why| format!("{} {why}", part.shown())));
        if self.parts.iter().all(|other| other.rank <= part.rank) {
            self.handed_in.is_late = is_late;
        }
        self.parts.push(part);
    }

    /// Finds its submissions, and unpacks into `workspace` as much as that takes. Links are
    /// followed as long as they stay in `root`.
    ///
    /// # Errors
    /// When the workspace cannot be written.
    pub(crate) fn open(
        &self,
        finder: &Finder,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened> {
        let first = self.parts.first().map_or(root.join(&self.name), |part| part.path.clone());
        let (usage, notes) = (Usage::default(), Vec::new());
        let mut search = Search { finder, workspace, usage, archives: 0, notes, failures: vec![] };
        search.failures.extend(self.refusal.clone());
        let (mut places, mut archives, mut files) = (Vec::new(), Vec::new(), Vec::new());
        for part in search.latest(&self.parts).into_iter().filter(|_| self.refusal.is_none()) {
            let is_outside = part.path.canonicalize().is_ok_and(|real| !real.starts_with(root));
            match () {
                () if is_outside || !part.path.is_file() => {
                    let (folder, root) = (part.path.clone(), root.to_owned());
                    places.push(Place { folder, root, age: (part.rank, 0), name: part.shown() });
                }
                () if archive::is_archive(&part.path) => archives.push(part),
                () => files.push(part),
            }
        }
        places.extend(search.gather(&files)?);
        let best = search.levels(places, archives)?;
        let Search { mut notes, failures, .. } = search;
        let (folder, found) = match best {
            Some((place, finds)) if finds.has_any() || failures.is_empty() => {
                notes.extend(finds.notes.into_iter().chain(failures));
                (place.folder, finds.found)
            }
            _ => {
                let package = Err(NoPackage(protocol::cut(&failures.join("; "))));
                (first.clone(), vec![Found { path: first, package }])
            }
        };
        Ok(Opened { folder, found, notes })
    }
}

/// A folder in which a submission may lie.
struct Place {
    folder: PathBuf,
    /// The folder that links may not leave.
    root: PathBuf,
    /// The rank of its part and the time of its newest file: the highest is the latest attempt.
    age: (u64, i64),
    name: String,
}

struct Search<'a> {
    finder: &'a Finder,
    workspace: &'a Workspace,
    usage: Usage,
    archives: usize,
    notes: Vec<String>,
    /// A sentence for each archive that was not unpacked.
    failures: Vec<String>,
}

impl Search<'_> {
    /// Of the parts with one name, those of the latest attempt.
    fn latest(&mut self, parts: &[Part]) -> Vec<Part> {
        let mut attempts = BTreeMap::<&str, Vec<&Part>>::new();
        for part in parts {
            attempts.entry(archive::stem(&part.name).unwrap_or(&part.name)).or_default().push(part);
        }
        let mut latest = Vec::new();
        for same in attempts.values() {
            let rank = same.iter().map(|part| part.rank).max().unwrap_or(0);
            let (last, earlier): (Vec<&Part>, Vec<_>) = same.iter().partition(|it| it.rank == rank);
            if !earlier.is_empty() {
                self.note_latest(earlier.len() + 1, &last[0].shown());
            }
            latest.extend(last.into_iter().cloned());
        }
        latest
    }

    fn note_latest(&mut self, attempts: usize, name: &str) {
        self.notes.push(format!("of {attempts} attempts, the latest counts: {name}"));
    }

    /// Copies single files into one folder, under the names that the student gave them.
    fn gather(&mut self, files: &[Part]) -> Result<Option<Place>> {
        let Some(rank) = files.iter().map(|file| file.rank).max() else { return Ok(None) };
        let stamp: String = files.iter().map(|file| workspace::stamp(&file.path)).collect();
        let (folder, done) = self.workspace.part("files").fill(&stamp, |to| {
            Extraction::new(self.usage, false).run(to, |done| {
                for file in files {
                    done.usage.add_file(file.path.metadata()?.len())?;
                    let name = Path::new(&file.name).file_name().or(file.path.file_name());
                    fs::copy(&file.path, to.join(name.unwrap_or_default()))
                        .map_err(Failure::Disk)?;
                }
                Ok(())
            })
        })?;
        Ok(self.place(folder, done, rank, "the upload".to_owned()))
    }

    fn unpack(&mut self, part: &Part) -> Result<Option<Place>> {
        self.archives += 1;
        // The first has its own name, so that paths in messages read well.
        let name = match self.archives {
            1 => part.name.clone(),
            number => format!("{number} {}", part.name),
        };
        let unpack = |to: &Path| Extraction::of(&part.path, to, self.usage);
        let (folder, done) =
            self.workspace.part(&name).fill(&workspace::stamp(&part.path), unpack)?;
        Ok(self.place(folder, done, part.rank, part.shown()))
    }

    fn place(
        &mut self,
        folder: PathBuf,
        done: Extraction,
        rank: u64,
        name: String,
    ) -> Option<Place> {
        self.usage = done.usage;
        self.notes.extend(done.notes());
        if let Some(why) = done.refusal {
            self.failures.push(format!("{name} {why}"));
            return None;
        }
        Some(Place { root: folder.clone(), folder, age: (rank, done.modified), name })
    }

    /// Looks into `places`, then into `archives` and those that lie in the places, and so on.
    /// Returns the best that was found.
    fn levels(
        &mut self,
        mut places: Vec<Place>,
        mut archives: Vec<Part>,
    ) -> Result<Option<(Place, Finds)>> {
        let (mut work, mut rest) = (Vec::new(), Vec::new());
        for nesting in 0.. {
            places.sort_by(|a, b| (a.age, &a.name).cmp(&(b.age, &b.name)));
            for place in places {
                let finds = self.finder.all(&place.folder, &place.root);
                let is_beside =
                    |part: &Part| !finds.found.iter().any(|it| part.path.starts_with(&it.path));
                let inside = self.latest(&archives_in(&place));
                archives.extend(inside.into_iter().filter(|it| !finds.is_work || is_beside(it)));
                if finds.is_work { &mut work } else { &mut rest }.push((place, finds));
            }
            let (later, earlier): (Vec<_>, Vec<_>) =
                archives.into_iter().partition(|part| is_later(part.rank, &work));
            self.notes.extend(earlier.iter().map(|part| format!("{} is not used", part.shown())));
            let limit = if nesting == MAX_NESTING {
                Some(format!("{MAX_NESTING} archives inside of each other"))
            } else {
                (self.archives + later.len() > MAX_ARCHIVES)
                    .then(|| format!("{MAX_ARCHIVES} archives"))
            };
            if let Some(limit) = limit.filter(|_| !later.is_empty()) {
                self.failures.push(format!("there are more than {limit}; hand in one archive"));
                break;
            } else if later.is_empty() {
                break;
            }
            let unpacked = later.iter().map(|archive| self.unpack(archive));
            places = unpacked.filter_map(Result::transpose).collect::<Result<_>>()?;
            archives = Vec::new();
        }
        self.choose(work, rest)
    }

    /// The latest of the places with `work`, among which single files in the `rest` may be; or else
    /// a starter as it is; or the innermost complaint.
    fn choose(
        &mut self,
        mut work: Vec<(Place, Finds)>,
        mut rest: Vec<(Place, Finds)>,
    ) -> Result<Option<(Place, Finds)>> {
        for at in (0..rest.len()).rev() {
            let (place, finds) = &rest[at];
            if !is_later(place.age.0, &work) {
                if self.finder.has_single_files(&place.folder, finds) {
                    self.notes.push(format!("the single files in {} are not used", place.name));
                }
            } else if let Some(laid) =
                self.finder.laid_over_starter(&place.folder, finds, self.workspace)?
            {
                work.push((rest.remove(at).0, laid));
            }
        }
        work.sort_by_key(|(place, _)| place.age);
        if let [_, .., (last, _)] = &work[..] {
            self.note_latest(work.len(), &last.name);
        }
        let with_any = rest.iter().rposition(|(_, finds)| finds.has_any());
        Ok(work.pop().or_else(|| Some(rest.swap_remove(with_any.or(rest.len().checked_sub(1))?))))
    }
}

/// Whether a part of this `rank` is a later attempt than all `work` that was found.
fn is_later(rank: u64, work: &[(Place, Finds)]) -> bool {
    work.iter().all(|(place, _)| place.age.0 < rank)
}

/// The archives in `place`; links are none.
fn archives_in(place: &Place) -> Vec<Part> {
    let is_inside = |it: &PathBuf| it.canonicalize().is_ok_and(|it| it.starts_with(&place.root));
    let folders = search::below(&place.folder, MAX_DEPTH).into_iter().filter(is_inside);
    let entries = folders.flat_map(|folder| fs::read_dir(folder).into_iter().flatten().flatten());
    let is_file = |entry: &fs::DirEntry| {
        entry.file_type().is_ok_and(|kind| kind.is_file()) && !is_clutter(&entry.file_name())
    };
    let paths = entries.filter(is_file).map(|entry| entry.path());
    let mut paths: Vec<PathBuf> =
        paths.filter(|path| archive::is_archive(path)).take(MAX_ARCHIVES + 1).collect();
    paths.sort();
    let part = |path| {
        let part = Part::new(path);
        let (name, copy) = without_copy_number(&part.name, false);
        Part { name, rank: place.age.0 + copy, ..part }
    };
    paths.into_iter().map(part).collect()
}
