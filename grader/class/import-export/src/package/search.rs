//! Searches an upload for everything that could be the student's submission.
//!
//! Nested archives are unpacked level by level. Archives inside a package with student work are not
//! searched for further submissions.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read};
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::thread;

use confine::walk;
use protocol::harmless;
use xxhash_rust::xxh3::Xxh3Default;

use super::finder::{Finder, Gradable, SearchResult, question_digest};
use crate::file_name::without_copy_number;
use crate::unpack::archive;
use crate::unpack::extract::{self, Extraction, Usage};
use crate::unpack::refusal::Refusal;
use crate::unpack::workspace::{self, Workspace};
use crate::upload::{Attempt, Part};
use crate::{Result, stored_keys};
use handin::clutter::{is_metadata, is_toolkit_archive};
use handin::folders::{below, files_below, is_source};

/// Maximum depth of archives that are nested inside each other.
const MAX_NESTING: usize = 4;
/// Maximum number of archives that are unpacked for one upload.
const MAX_ARCHIVES: usize = 50;
/// How many folder levels are searched for submissions at first. Deeper levels are searched only if
/// this finds no student work, because the subfolders of a package may contain examples and copies.
const INITIAL_SEARCH_DEPTH: usize = 5;
/// Maximum number of bytes of a file that are hashed. This equals the limit on the unpacked size of
/// an upload.
const MAX_HASHED_BYTES: u64 = 1 << 30;

/// A folder that may contain a submission.
#[derive(Clone, Debug, Default)]
pub(crate) struct Location {
    pub(crate) folder: PathBuf,
    /// Symlinks are followed only if their target is inside this folder.
    root: PathBuf,
    /// The name of the uploaded file or folder that this location comes from.
    pub(crate) name: String,
    pub(crate) attempt: Attempt,
    /// Whether the submission consists of loose source files, instead of a complete package.
    pub(crate) has_single_files: bool,
    rank: u64,
    /// The number of archives in which this folder is nested.
    nesting: usize,
    /// The Unix timestamp of the newest file, if the folder was unpacked from an archive. Otherwise
    /// 0.
    pub(crate) modified: i64,
}

/// A folder of an upload, together with the submissions that were found in it.
#[derive(Clone, Debug)]
pub(crate) struct Candidate<S> {
    pub(crate) location: Location,
    pub(crate) finds: SearchResult<S>,
}

impl<S: Gradable> Candidate<S> {
    /// Returns the concatenated digests of the submissions in this candidate.
    pub(crate) fn digest(&self, finder: &impl Finder<Package = S>) -> String {
        self.finds.found.iter().map(|found| question_digest(found, finder)).collect()
    }
}

/// The state of the search for submissions in one upload.
pub(crate) struct Search<'a, F: Finder> {
    pub(crate) finder: &'a F,
    workspace: &'a Workspace,
    usage: Usage,
    archive_count: usize,
    /// How many working folders have been requested so far, keyed by their purpose, such as
    /// `files`. The count gives each new folder a unique path.
    folder_counts: BTreeMap<&'static str, usize>,
    /// The canonical paths of the archives that were already unpacked or rejected.
    opened_archives: BTreeSet<PathBuf>,
    /// All folders that were searched for submissions.
    pub(crate) locations: Vec<Location>,
    pub(crate) notes: Vec<String>,
    /// The reasons why parts of the upload could not be read, such as a damaged archive.
    pub(crate) failures: Vec<Refusal>,
    /// The searched folders that contain student work, without duplicates. The folder that most
    /// likely contains the latest solution comes first.
    pub(crate) with_work: Vec<Candidate<F::Package>>,
    /// The searched folders that contain no student work. Among the folders from one upload
    /// attempt, the most deeply nested one is last.
    pub(crate) without_work: Vec<Candidate<F::Package>>,
}

impl<'a, F: Finder> Search<'a, F> {
    pub(crate) fn new(finder: &'a F, workspace: &'a Workspace) -> Self {
        Self {
            finder,
            workspace,
            usage: Usage::default(),
            archive_count: 0,
            folder_counts: BTreeMap::new(),
            opened_archives: BTreeSet::new(),
            locations: Vec::new(),
            notes: Vec::new(),
            failures: Vec::new(),
            with_work: Vec::new(),
            without_work: Vec::new(),
        }
    }

    /// Searches the `parts` of one upload attempt for submissions. Symlinks are followed only if
    /// their target is inside `root`.
    pub(crate) fn search_attempt(&mut self, parts: &[Part], root: &Path) -> Result<()> {
        let (mut locations, mut archives, mut files) = (Vec::new(), Vec::new(), Vec::new());
        for part in parts.iter().cloned() {
            let is_outside = part.path.canonicalize().is_ok_and(|real| !real.starts_with(root));
            if is_outside || !part.path.is_file() {
                let location = Location::from_part(&part, &part.path);
                locations.push(Location { root: root.to_owned(), ..location });
            } else if archive::is_archive(&part.path) {
                archives.push(part);
            } else {
                files.push(part);
            }
        }
        locations.extend(self.gather_single_files(&files)?);
        let (mut with_work, without_work): (Vec<_>, Vec<_>) = self
            .search_by_level(locations, archives)?
            .into_iter()
            .partition(|candidate| candidate.finds.is_work);
        for Candidate { location, finds } in without_work {
            let workspace = self.next_workspace("laid");
            match self.finder.overlay_on_starter(&location.folder, &finds, &workspace)? {
                Some(finds) => {
                    let location = Location { has_single_files: true, ..location };
                    with_work.push(Candidate { location, finds });
                }
                None => self.without_work.push(Candidate { location, finds }),
            }
        }
        with_work.sort_by_key(|Candidate { location, .. }| {
            (location.sort_key(), Reverse(location.name.clone()))
        });
        for candidate in with_work {
            if !self.with_work.iter().any(|existing| is_copy(&candidate, existing, self.finder)) {
                self.with_work.push(candidate);
            }
        }
        Ok(())
    }

    /// Returns `true` if the archive `file` was already unpacked or rejected.
    pub(crate) fn has_opened(&self, file: &Path) -> bool {
        !self.opened_archives.is_empty()
            && file.canonicalize().is_ok_and(|real| self.opened_archives.contains(&real))
    }

    /// Unpacks the archive `file` without searching it for submissions. Returns the folder with its
    /// content, or `None` if the archive cannot be unpacked completely.
    pub(crate) fn unpack_without_search(&mut self, file: &Path) -> Result<Option<PathBuf>> {
        if self.archive_count >= MAX_ARCHIVES {
            return Ok(None);
        }
        let (folder, extraction) = self.extract(&Part::new(file.to_owned()))?;
        self.usage = extraction.usage;
        Ok(extraction.refusal.is_none().then_some(folder))
    }

    /// Returns the parent directory for a new working folder. `kind` names the purpose of the
    /// folder, such as `files`. The first folder for each purpose is created directly in the
    /// upload's workspace, so that paths in messages are shorter. Later ones get a numbered
    /// subdirectory.
    fn next_workspace(&mut self, kind: &'static str) -> Workspace {
        let count = self.folder_counts.entry(kind).or_default();
        *count += 1;
        match *count {
            1 => self.workspace.clone(),
            number => self.workspace.part(&format!("{kind} {number}")),
        }
    }

    /// Copies the loose `files` of an upload into one folder, under the names that the student gave
    /// them.
    fn gather_single_files(&mut self, files: &[Part]) -> Result<Option<Location>> {
        let Some(last) = files.iter().max_by_key(|file| file.rank) else { return Ok(None) };
        let stamp: String = files.iter().map(|file| workspace::stamp(&file.path)).collect();
        let (folder, extraction) =
            self.next_workspace("files").part("files").fill(&stamp, |to| {
                Extraction::new(self.usage, false).run(to, |extraction| {
                    for file in files {
                        extraction.usage.add_file(file.path.metadata()?.len())?;
                        let name = Path::new(&file.name).file_name().or(file.path.file_name());
                        fs::copy(&file.path, to.join(name.unwrap_or_default()))?;
                    }
                    Ok(())
                })
            })?;
        let source = files.iter().rfind(|file| is_source(file.name.as_ref())).unwrap_or(last);
        let location = Location {
            has_single_files: true,
            rank: last.rank,
            ..Location::from_part(source, &folder)
        };
        Ok(self.record_extraction(location, extraction))
    }

    fn unpack(&mut self, part: &Part, nesting: usize) -> Result<Option<Location>> {
        let (folder, extraction) = self.extract(part)?;
        let location = Location { nesting, ..Location::from_part(part, &folder) };
        Ok(self.record_extraction(location, extraction))
    }

    fn extract(&mut self, part: &Part) -> Result<(PathBuf, Extraction)> {
        self.archive_count += 1;
        // Do not add a number to the name of the first archive, so that paths in messages are
        // easier to read.
        let name = match self.archive_count {
            1 => part.name.clone(),
            number => format!("{number} {}", part.name),
        };
        // Unpack on a separate thread to avoid heap fragmentation. The decompressor allocates
        // aligned buffers, which leaves small free blocks in the allocator's per-thread cache until
        // the thread exits. A long-lived thread would reuse these scattered blocks for the class's
        // results, which stay in memory.
        let usage = self.usage;
        let unpack = |to: &Path| {
            let result = thread::scope(|scope| {
                scope.spawn(|| Extraction::unpack_archive(&part.path, to, usage)).join()
            });
            result.unwrap_or_else(|panic| resume_unwind(panic))
        };
        self.workspace.part(&name).fill(&workspace::stamp(&part.path), unpack)
    }

    /// Records the result of the `extraction` that unpacked an archive into `location`. Returns the
    /// location, or `None` if the archive was rejected.
    fn record_extraction(
        &mut self,
        location: Location,
        extraction: Extraction,
    ) -> Option<Location> {
        self.usage = extraction.usage;
        self.notes.extend(extraction.notes());
        if let Some(reason) = extraction.refusal {
            self.failures.push(reason.about_file(&location.name));
            return None;
        }
        Some(Location { modified: extraction.modified, ..location })
    }

    /// Searches the `locations`, then unpacks and searches the `archives` and any archives found in
    /// the locations. Repeats this for each level of nesting.
    fn search_by_level(
        &mut self,
        mut locations: Vec<Location>,
        mut archives: Vec<Part>,
    ) -> Result<Vec<Candidate<F::Package>>> {
        let mut candidates = Vec::new();
        for nesting in 1.. {
            for location in locations {
                let (finds, depth) = self.find_submissions(&location);
                // Skip the folder with the course's automatic grading script. The starter code may
                // include this folder, but it is not student work.
                let is_autograder = location.folder.join("run_autograder").is_file();
                if is_autograder && !candidates.is_empty() && !finds.has_any() {
                    continue;
                }
                let is_beside = |part: &Part| {
                    !finds.found.iter().any(|found| part.path.starts_with(&found.path))
                };
                let inner_archives = archives_in(&location, depth, finds.is_work).into_iter();
                archives.extend(inner_archives.filter(|part| !finds.is_work || is_beside(part)));
                self.locations.push(location.clone());
                candidates.push(Candidate { location, finds });
            }
            self.opened_archives
                .extend(archives.iter().filter_map(|part| part.path.canonicalize().ok()));
            let (key, limit) = match () {
                () if archives.is_empty() => break,
                () if nesting > MAX_NESTING => (
                    stored_keys::archives_too_deep(MAX_NESTING),
                    format!("{MAX_NESTING} levels of nested archives"),
                ),
                () if self.archive_count + archives.len() > MAX_ARCHIVES => (
                    stored_keys::too_many_archives(MAX_ARCHIVES),
                    format!("{MAX_ARCHIVES} archives"),
                ),
                () => {
                    let unpacked = archives.drain(..).map(|part| self.unpack(&part, nesting));
                    locations = unpacked.filter_map(Result::transpose).collect::<Result<_>>()?;
                    continue;
                }
            };
            let problem = format!("the upload contains more than {limit}");
            let advice = "submit all files in a single archive";
            self.failures.push(Refusal::new(&key, &problem, advice));
            break;
        }
        Ok(candidates)
    }

    /// Searches `copy`, which is a modified copy of the folder of `location`, for submissions.
    pub(crate) fn search_copy(&self, location: &Location, copy: PathBuf) -> Candidate<F::Package> {
        let copy_location = Location { folder: copy.clone(), root: copy, ..location.clone() };
        Candidate { finds: self.find_submissions(&copy_location).0, location: copy_location }
    }

    /// Returns the submissions in `location`, and the folder depth that was searched.
    fn find_submissions(&self, location: &Location) -> (SearchResult<F::Package>, usize) {
        let finds = self.finder.all(&location.folder, &location.root, INITIAL_SEARCH_DEPTH);
        if finds.is_work {
            return (finds, INITIAL_SEARCH_DEPTH);
        }
        (self.finder.all(&location.folder, &location.root, extract::MAX_DEPTH), extract::MAX_DEPTH)
    }
}

impl Location {
    /// Returns a sort key for this location. The location that most likely contains the latest work
    /// has the smallest key.
    pub(crate) fn sort_key(&self) -> impl Ord + use<> {
        (
            Reverse(self.attempt),
            self.has_single_files,
            Reverse(self.rank),
            self.nesting,
            Reverse(self.modified),
        )
    }

    /// Creates the location for `folder`, which contains the content of `part`.
    fn from_part(part: &Part, folder: &Path) -> Self {
        Self {
            folder: folder.to_owned(),
            root: folder.to_owned(),
            name: harmless::line(&part.path.file_name().unwrap_or_default().to_string_lossy()),
            attempt: part.attempt,
            rank: part.rank,
            ..Self::default()
        }
    }
}

/// Returns `true` if `candidate` is a duplicate of `existing` from the same upload attempt. A
/// duplicate has the same submissions as `existing`, or consists only of loose files that
/// `existing` also contains.
fn is_copy<S: Gradable>(
    candidate: &Candidate<S>,
    existing: &Candidate<S>,
    finder: &impl Finder<Package = S>,
) -> bool {
    let sources = |entry: &Candidate<S>| -> BTreeSet<u64> {
        let files = files_below(&entry.location.folder).into_iter().filter(|file| is_source(file));
        files.map(|file| content_hash(&file)).collect()
    };
    candidate.location.attempt == existing.location.attempt
        && (candidate.digest(finder) == existing.digest(finder)
            || (candidate.location.has_single_files
                && sources(candidate).is_subset(&sources(existing))))
}

/// Returns a hash of the content of `file` that ignores the line ending style. A symlink or a named
/// pipe is hashed like an empty file.
pub(crate) fn content_hash(file: &Path) -> u64 {
    let mut hash = Xxh3Default::new();
    let is_regular_file = file.symlink_metadata().is_ok_and(|metadata| metadata.is_file());
    if let Some(Ok(handle)) = is_regular_file.then(|| File::open(file)) {
        let mut reader = BufReader::new(handle.take(MAX_HASHED_BYTES));
        while let Ok(bytes @ [_, ..]) = reader.fill_buf() {
            bytes.split(|byte| *byte == b'\r').for_each(|piece| hash.update(piece));
            let length = bytes.len();
            reader.consume(length);
        }
    }
    hash.digest()
}

/// Returns the archives in `location`, not including symlinks. If the folder contains student work
/// (`has_work`), only files with an archive extension are considered.
fn archives_in(location: &Location, depth: usize, has_work: bool) -> Vec<Part> {
    let is_archive = if has_work { archive::has_extension } else { archive::is_archive };
    let is_inside =
        |folder: &PathBuf| folder.canonicalize().is_ok_and(|real| real.starts_with(&location.root));
    let folders = below(&location.folder, depth).into_iter().filter(is_inside);
    let is_file = |entry: &walk::Entry| entry.kind.is_file() && !is_metadata(entry.name());
    let paths = folders.flat_map(walk::entries).filter(is_file).map(|entry| entry.path);
    let mut paths: Vec<PathBuf> = paths
        .filter(|path| is_archive(path) && !is_toolkit_archive(path))
        .take(MAX_ARCHIVES + 1)
        .collect();
    paths.sort();
    let part = |path| {
        let part = Part::new(path);
        let (name, copy_number) = without_copy_number(&part.name, false);
        Part { name, rank: location.rank + copy_number, attempt: location.attempt, ..part }
    };
    paths.into_iter().map(part).collect()
}
