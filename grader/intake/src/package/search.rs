//! Looks through an upload for everything that could be the student's submission.
//!
//! Archives are unpacked level by level, except those that lie inside of a submission.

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

use super::finder::{Finder, Finds, Gradable, digest_of};
use crate::Result;
use crate::file_name::without_copy_number;
use crate::unpack::archive::{self, Failure};
use crate::unpack::extract::{self, Extraction, Usage};
use crate::unpack::workspace::{self, Workspace};
use crate::upload::{Attempt, Part};
use handin::clutter::is_metadata;
use handin::folders::{below, files_below, is_source};

/// Archives inside of each other, and archives in all.
const MAX_NESTING: usize = 4;
const MAX_ARCHIVES: usize = 50;
/// Folders in each other that are looked into first. Deeper ones count only if these have no work:
/// a package's own folders may hold examples and copies.
const USUAL_DEPTH: usize = 5;
/// Bytes of a file that are hashed: as many as an upload may unpack to.
const MAX_HASHED: u64 = 1 << 30;

/// A folder in which a submission may lie.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    pub(crate) folder: PathBuf,
    /// The folder that links may not leave.
    root: PathBuf,
    /// The name of its file or folder in the upload.
    pub(crate) name: String,
    pub(crate) attempt: Attempt,
    /// Whether it has single source files, and no package as the student packed it.
    pub(crate) is_loose: bool,
    rank: u64,
    /// Archives that lie around it.
    nesting: usize,
    /// The time of its newest file, where it came out of an archive.
    pub(crate) modified: i64,
}

/// A place, and what is in it.
#[derive(Clone, Debug)]
pub(crate) struct Candidate<S> {
    pub(crate) place: Place,
    pub(crate) finds: Finds<S>,
}

impl<S: Gradable> Candidate<S> {
    /// A hash of its submissions.
    pub(crate) fn digest(&self, finder: &impl Finder<Package = S>) -> String {
        self.finds.found.iter().map(|one| digest_of(one, finder)).collect()
    }
}

pub(crate) struct Search<'a, F: Finder> {
    pub(crate) finder: &'a F,
    workspace: &'a Workspace,
    usage: Usage,
    archives: usize,
    /// How often each kind of folder was asked for in the workspace.
    written: BTreeMap<&'static str, usize>,
    /// The archives that were unpacked or refused, canonical.
    opened: BTreeSet<PathBuf>,
    /// All places that were looked into.
    pub(crate) places: Vec<Place>,
    pub(crate) notes: Vec<String>,
    /// A sentence for each archive that was not unpacked.
    pub(crate) failures: Vec<String>,
    /// The different pieces of the student's work, the likeliest first.
    pub(crate) work: Vec<Candidate<F::Package>>,
    /// The places without work, the innermost last.
    pub(crate) rest: Vec<Candidate<F::Package>>,
}

impl<'a, F: Finder> Search<'a, F> {
    pub(crate) fn new(finder: &'a F, workspace: &'a Workspace) -> Self {
        let (usage, archives, written, opened, places) = Default::default();
        let (notes, failures, work, rest) = Default::default();
        Self {
            finder,
            workspace,
            usage,
            archives,
            written,
            opened,
            places,
            notes,
            failures,
            work,
            rest,
        }
    }

    /// Looks into the `parts` of one attempt. Links are followed as long as they stay in `root`.
    pub(crate) fn add(&mut self, parts: &[Part], root: &Path) -> Result<()> {
        let (mut places, mut archives, mut files) = (Vec::new(), Vec::new(), Vec::new());
        for part in parts.iter().cloned() {
            let is_outside = part.path.canonicalize().is_ok_and(|real| !real.starts_with(root));
            match () {
                () if is_outside || !part.path.is_file() => {
                    places.push(Place { root: root.to_owned(), ..Place::of(&part, &part.path) });
                }
                () if archive::is_archive(&part.path) => archives.push(part),
                () => files.push(part),
            }
        }
        places.extend(self.gather(&files)?);
        let (mut work, rest): (Vec<_>, Vec<_>) =
            self.levels(places, archives)?.into_iter().partition(|it| it.finds.is_work);
        for Candidate { place, finds } in rest {
            let workspace = self.numbered("laid");
            match self.finder.laid_over_starter(&place.folder, &finds, &workspace)? {
                Some(finds) => {
                    work.push(Candidate { place: Place { is_loose: true, ..place }, finds });
                }
                None => self.rest.push(Candidate { place, finds }),
            }
        }
        work.sort_by_key(|Candidate { place, .. }| (place.order(), Reverse(place.name.clone())));
        for candidate in work {
            if !self.work.iter().any(|known| is_copy(&candidate, known, self.finder)) {
                self.work.push(candidate);
            }
        }
        Ok(())
    }

    /// Whether the archive `file` was unpacked or refused already.
    pub(crate) fn has_opened(&self, file: &Path) -> bool {
        !self.opened.is_empty() && file.canonicalize().is_ok_and(|real| self.opened.contains(&real))
    }

    /// Unpacks the archive `file`, which is not searched for submissions. Returns its folder, or
    /// none if it cannot be read whole.
    pub(crate) fn unpack_aside(&mut self, file: &Path) -> Result<Option<PathBuf>> {
        if self.archives >= MAX_ARCHIVES {
            return Ok(None);
        }
        let (folder, done) = self.extract(&Part::new(file.to_owned()))?;
        self.usage = done.usage;
        Ok(done.refusal.is_none().then_some(folder))
    }

    /// A workspace for one more folder of this `kind`. The first is the upload's own, so that
    /// paths in messages read well.
    fn numbered(&mut self, kind: &'static str) -> Workspace {
        let count = self.written.entry(kind).or_default();
        *count += 1;
        match *count {
            1 => self.workspace.clone(),
            number => self.workspace.part(&format!("{kind} {number}")),
        }
    }

    /// Copies single files into one folder, under the names that the student gave them.
    fn gather(&mut self, files: &[Part]) -> Result<Option<Place>> {
        let Some(last) = files.iter().max_by_key(|file| file.rank) else { return Ok(None) };
        let stamp: String = files.iter().map(|file| workspace::stamp(&file.path)).collect();
        let (folder, done) = self.numbered("files").part("files").fill(&stamp, |to| {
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
        let source = files.iter().rfind(|file| is_source(file.name.as_ref())).unwrap_or(last);
        let place = Place { is_loose: true, rank: last.rank, ..Place::of(source, &folder) };
        Ok(self.admit(place, done))
    }

    fn unpack(&mut self, part: &Part, nesting: usize) -> Result<Option<Place>> {
        let (folder, done) = self.extract(part)?;
        Ok(self.admit(Place { nesting, ..Place::of(part, &folder) }, done))
    }

    fn extract(&mut self, part: &Part) -> Result<(PathBuf, Extraction)> {
        self.archives += 1;
        // The first has its own name, so that paths in messages read well.
        let name = match self.archives {
            1 => part.name.clone(),
            number => format!("{number} {}", part.name),
        };
        // The decompressor's aligned buffers leave scraps in the allocator's cache until their
        // thread ends. Rows that were built in such scraps would fragment the heap.
        let usage = self.usage;
        let unpack = |to: &Path| {
            let done =
                thread::scope(|all| all.spawn(|| Extraction::of(&part.path, to, usage)).join());
            done.unwrap_or_else(|panic| resume_unwind(panic))
        };
        self.workspace.part(&name).fill(&workspace::stamp(&part.path), unpack)
    }

    /// `place`, unless the extraction that filled it was refused.
    fn admit(&mut self, place: Place, done: Extraction) -> Option<Place> {
        self.usage = done.usage;
        self.notes.extend(done.notes());
        if let Some(why) = done.refusal {
            self.failures.push(format!("`{}` {why}", place.name));
            return None;
        }
        Some(Place { modified: done.modified, ..place })
    }

    /// Looks into `places`, then into `archives` and those that lie in the places, and so on.
    fn levels(
        &mut self,
        mut places: Vec<Place>,
        mut archives: Vec<Part>,
    ) -> Result<Vec<Candidate<F::Package>>> {
        let mut all = Vec::new();
        for nesting in 1.. {
            for place in places {
                let (finds, depth) = self.look_into(&place);
                // A starter may come with the course's autograder, which is nobody's work.
                let is_autograder = place.folder.join("run_autograder").is_file();
                if is_autograder && !all.is_empty() && !finds.has_any() {
                    continue;
                }
                let is_beside =
                    |part: &Part| !finds.found.iter().any(|it| part.path.starts_with(&it.path));
                let inside = archives_in(&place, depth, finds.is_work).into_iter();
                archives.extend(inside.filter(|it| !finds.is_work || is_beside(it)));
                self.places.push(place.clone());
                all.push(Candidate { place, finds });
            }
            self.opened.extend(archives.iter().filter_map(|part| part.path.canonicalize().ok()));
            let limit = match () {
                () if archives.is_empty() => break,
                () if nesting > MAX_NESTING => {
                    format!("{MAX_NESTING} archives inside of each other")
                }
                () if self.archives + archives.len() > MAX_ARCHIVES => {
                    format!("{MAX_ARCHIVES} archives")
                }
                () => {
                    let unpacked = archives.drain(..).map(|it| self.unpack(&it, nesting));
                    places = unpacked.filter_map(Result::transpose).collect::<Result<_>>()?;
                    continue;
                }
            };
            self.failures.push(format!("there are more than {limit}; hand in one archive"));
            break;
        }
        Ok(all)
    }

    /// The submissions in `copy`, which stands for `place`.
    pub(crate) fn look_again(&self, place: &Place, copy: PathBuf) -> Candidate<F::Package> {
        let place = Place { folder: copy.clone(), root: copy, ..place.clone() };
        Candidate { finds: self.look_into(&place).0, place }
    }

    /// The submissions in `place`, and how deep they were looked for.
    fn look_into(&self, place: &Place) -> (Finds<F::Package>, usize) {
        let finds = self.finder.all(&place.folder, &place.root, USUAL_DEPTH);
        if finds.is_work {
            return (finds, USUAL_DEPTH);
        }
        (self.finder.all(&place.folder, &place.root, extract::MAX_DEPTH), extract::MAX_DEPTH)
    }
}

impl Place {
    /// A key that is less for a place which seems more likely to have the latest work.
    pub(crate) fn order(&self) -> impl Ord + use<> {
        (
            Reverse(self.attempt),
            self.is_loose,
            Reverse(self.rank),
            self.nesting,
            Reverse(self.modified),
        )
    }

    /// The place in `folder` that has the content of `part`.
    fn of(part: &Part, folder: &Path) -> Self {
        Self {
            folder: folder.to_owned(),
            root: folder.to_owned(),
            name: harmless::line(&part.path.file_name().unwrap_or_default().to_string_lossy()),
            attempt: part.attempt,
            is_loose: false,
            rank: part.rank,
            nesting: 0,
            modified: 0,
        }
    }
}

/// Whether `candidate` has the same submissions as `known`, or only single files out of it.
fn is_copy<S: Gradable>(
    candidate: &Candidate<S>,
    known: &Candidate<S>,
    finder: &impl Finder<Package = S>,
) -> bool {
    let sources = |it: &Candidate<S>| -> BTreeSet<u64> {
        let files = files_below(&it.place.folder).into_iter().filter(|file| is_source(file));
        files.map(|file| content_hash(&file)).collect()
    };
    candidate.place.attempt == known.place.attempt
        && (candidate.digest(finder) == known.digest(finder)
            || (candidate.place.is_loose && sources(candidate).is_subset(&sources(known))))
}

/// A hash of the content of `file`, whatever ends its lines. A link or a pipe has none.
pub(crate) fn content_hash(file: &Path) -> u64 {
    let mut hash = Xxh3Default::new();
    let is_plain = file.symlink_metadata().is_ok_and(|metadata| metadata.is_file());
    if let Some(Ok(open)) = is_plain.then(|| File::open(file)) {
        let mut reader = BufReader::new(open.take(MAX_HASHED));
        while let Ok(bytes @ [_, ..]) = reader.fill_buf() {
            bytes.split(|byte| *byte == b'\r').for_each(|piece| hash.update(piece));
            let length = bytes.len();
            reader.consume(length);
        }
    }
    hash.digest()
}

/// The archives in `place`; links are none. If it `has_work`, one under another name is no rival.
fn archives_in(place: &Place, depth: usize, has_work: bool) -> Vec<Part> {
    let is_archive = if has_work { archive::has_ending } else { archive::is_archive };
    let is_inside = |it: &PathBuf| it.canonicalize().is_ok_and(|it| it.starts_with(&place.root));
    let folders = below(&place.folder, depth).into_iter().filter(is_inside);
    let is_file = |entry: &walk::Entry| entry.kind.is_file() && !is_metadata(entry.name());
    let paths = folders.flat_map(walk::entries).filter(is_file).map(|entry| entry.path);
    let mut paths: Vec<PathBuf> =
        paths.filter(|path| is_archive(path)).take(MAX_ARCHIVES + 1).collect();
    paths.sort();
    let part = |path| {
        let part = Part::new(path);
        let (name, copy) = without_copy_number(&part.name, false);
        Part { name, rank: place.rank + copy, attempt: place.attempt, ..part }
    };
    paths.into_iter().map(part).collect()
}
