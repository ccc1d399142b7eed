//! Unpacks one upload, finds its packages, and reports each uncertain fact as a `Doubt`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use class_ledger::doubt::Doubt;
use class_ledger::hand_in::Assumptions;

use super::doubts::DoubtCollector;
use super::finder::{Finder, Found, NoPackage};
use super::search::{Candidate, Location, Search};
use super::untested::{self, SearchRoot};
use super::versions;
use crate::git::repository::find_enclosing;
use crate::unpack::refusal::Refusal;
use crate::unpack::workspace::Workspace;
use crate::upload::{Attempt, Part, Upload};
use crate::{Result, names};
use handin::folders::is_source;

/// Reads uploads, and uses a `Finder` to find the packages in them.
#[derive(Debug)]
pub struct Reader<'a, F> {
    pub finder: &'a F,
    /// The answers to assume when an upload is ambiguous, for example about which package to grade.
    /// If a question has no assumed answer, the most likely answer is used.
    pub assumptions: &'a Assumptions,
    /// Whether an upload gets a single row in the summary, even if it contains several packages.
    pub has_one_row: bool,
}

/// The packages and notes that were read from an upload. The packages come from the latest attempt
/// that contains student work, if there is such an attempt.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct UploadContents<S> {
    /// The folder in which the packages were found.
    pub folder: PathBuf,
    /// The folder that the student uploaded. It equals `folder`, unless `folder` is a copy in which
    /// some files were replaced by alternative versions.
    pub(crate) original_folder: PathBuf,
    /// The packages in the upload, starting with the most likely package. If there are none,
    /// contains one entry with the reason.
    pub found: Vec<Found<S>>,
    /// Whether the packages are the student's work, as opposed to the course's unchanged starter
    /// code.
    pub is_work: bool,
    /// Whether some or all of the upload could not be read, such as a damaged archive.
    pub is_unreadable: bool,
    /// The upload attempt that contained the packages.
    pub attempt: Attempt,
    /// Notes that tell the user which files were added and which were skipped.
    pub notes: Vec<String>,
    pub doubts: Vec<Doubt>,
    /// A question for the instructor about which package to grade. It is asked if the upload
    /// contains packages that differ.
    pub which_package: Option<Doubt>,
    /// Whether each package gets a separate row in the summary, because there is no reason to
    /// prefer the first package.
    pub has_row_each: bool,
    /// Whether the folder of a package becomes part of the package's row ID in the summary.
    pub has_folder_in_row_id: bool,
}

impl<F: Finder> Reader<'_, F> {
    /// Reads `upload`, and unpacks archives into `workspace` as needed. Symlinks are followed only
    /// if their target is inside `root`.
    pub fn read(
        &self,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<UploadContents<F::Package>> {
        let mut doubts =
            DoubtCollector::new(self.finder, self.assumptions, names::from_path(&upload.name));
        let mut search = Search::new(self.finder, workspace);
        search.failures.extend(upload.rejection_reason.clone());
        let attempts = upload.attempts();
        let latest = attempts.keys().next_back().copied().unwrap_or_default();
        for parts in attempts.values().rev().filter(|_| upload.rejection_reason.is_none()) {
            search.search_attempt(&doubts.without_duplicates(parts), root)?;
            if !search.with_work.is_empty() {
                break;
            }
        }
        let mut notes = std::mem::take(&mut search.notes);
        // A student may upload a package and, next to it, individual source files that are named
        // after files in the package. Treat these files as alternative versions of the package's
        // files. Do not combine them with the starter code into a separate solution.
        if search.with_work.first().is_some_and(|first| !first.location.has_single_files)
            && search.with_work.iter().any(|candidate| candidate.location.has_single_files)
            && !doubts.was_chosen_before(&search.with_work)
        {
            let first = search.with_work[0].clone();
            search.with_work.retain(|candidate| {
                !candidate.location.has_single_files
                    || !versions::matches_tested_file(candidate, &first, self.finder)
            });
        }
        // If no student work was found, use a package with the unchanged starter code. If there is
        // no package at all, use the most deeply nested folder that was searched. The error message
        // for that folder explains why no package was found.
        let with_starter = search.without_work.iter().rfind(|candidate| candidate.finds.has_any());
        let fallback = with_starter.or(search.without_work.last());
        let chosen = doubts.choose_candidate(&search.with_work, latest, &mut notes);
        let mut best = chosen.or(fallback).cloned();
        let original = best.as_ref().map(|best| best.location.folder.clone());
        if let Some(best) = &mut best {
            let roots = roots_to_search_for_untested(best, &search, &attempts);
            let untested = untested::find_files(roots, best, &mut search)?;
            if (!untested.is_empty() || search.failures.is_empty())
                && let Some(version) =
                    doubts.report_untested(&untested, best, upload, !notes.is_empty())
            {
                *best = versions::copy_with_version(best, &version, &search, workspace)?;
            }
        }
        search.failures.extend(emptied_file(upload));
        doubts.report_failures(&search.failures, upload);
        let failures: Vec<String> = search.failures.iter().map(ToString::to_string).collect();
        let attempt = best.as_ref().map_or(latest, |best| best.location.attempt);
        let is_work = best.as_ref().is_some_and(|best| best.finds.is_work);
        let is_unreadable = !failures.is_empty();
        let (folder, mut found) = match best {
            Some(Candidate { location, finds }) if finds.has_any() || failures.is_empty() => {
                notes.extend(finds.notes.into_iter().chain(failures));
                (location.folder, finds.found)
            }
            _ => {
                let first = upload.parts.first().map(|part| part.path.clone());
                let path = first.unwrap_or_else(|| root.join(&upload.name));
                let package = Err(NoPackage(protocol::cut(&failures.join("; "))));
                (path.clone(), vec![Found { path, package }])
            }
        };
        let mut has_row_each = !self.has_one_row;
        let which_package = doubts.ask_which_package(&folder, &mut found, &mut has_row_each);
        Ok(UploadContents {
            original_folder: original.unwrap_or_else(|| folder.clone()),
            has_row_each: has_row_each && found.len() > 1,
            has_folder_in_row_id: !self.has_one_row && found.len() > 1,
            folder,
            found,
            is_work,
            is_unreadable,
            attempt,
            notes,
            doubts: doubts.unresolved,
            which_package,
        })
    }
}

impl<S> UploadContents<S> {
    /// Returns the root of the Git repository in `upload` that contains all packages, if there is
    /// such a repository.
    pub fn repository(&self, upload: &Upload) -> Option<PathBuf> {
        let is_top =
            |part: &&Part| part.path == self.original_folder && upload.handed_in.platform.is_none();
        let top = &upload.parts.iter().find(is_top)?.path;
        let mut repositories = self.found.iter().map(|Found { path, .. }| {
            let original_path =
                path.strip_prefix(&self.folder).map(|relative| self.original_folder.join(relative));
            find_enclosing(original_path.as_ref().unwrap_or(path), top)
        });
        let first = repositories.next()??;
        repositories.all(|other| other.as_ref() == Some(&first)).then_some(first)
    }
}

/// Reports a source file with 0 bytes in the last attempt of `upload`, because a platform's faulty
/// storage can empty the files of a download. Without a platform, all files must be empty.
fn emptied_file(upload: &Upload) -> Option<Refusal> {
    let latest = upload.parts.iter().map(|part| part.attempt).max()?;
    let parts = upload.parts.iter().filter(|part| part.attempt == latest);
    let is_empty = |file: &Part| file.path.symlink_metadata().is_ok_and(|data| data.len() == 0);
    let (empty, filled): (Vec<Part>, Vec<Part>) = parts.flat_map(Part::files).partition(is_empty);
    let is_code = |file: &&Part| is_source(file.name.as_ref()) && file.name != "__init__.py";
    let file = empty.iter().find(is_code)?;
    let refusal = Refusal::new("is empty", "has 0 bytes", "");
    (upload.handed_in.platform.is_some() || filled.is_empty())
        .then(|| refusal.about_file(&protocol::harmless::line(&file.name)))
}

/// Returns the files and folders of an upload that must be searched for untested student work.
/// `best` is the part of the upload that is graded.
///
/// Other solutions in the upload are omitted, because the instructor gets a separate question about
/// them. If `best` contains student work, the student's earlier `attempts` are omitted too.
///
/// There is one exception. If `best` consists of individual source files, the student may have
/// uploaded the files one at a time. The result may then include earlier files, unless a later file
/// has the same name.
fn roots_to_search_for_untested<F: Finder>(
    best: &Candidate<F::Package>,
    search: &Search<'_, F>,
    attempts: &BTreeMap<Attempt, Vec<&Part>>,
) -> Vec<SearchRoot> {
    let Location { attempt, folder, has_single_files, .. } = &best.location;
    let is_rival = |location: &Location| {
        location.folder != *folder
            && search.with_work.iter().any(|candidate| candidate.location.folder == location.folder)
    };
    let is_current = |location: &&Location| !best.finds.is_work || location.attempt >= *attempt;
    let locations =
        search.locations.iter().filter(is_current).filter(|location| !is_rival(location));
    let root = |location: &Location| SearchRoot {
        path: location.folder.clone(),
        name: location.name.clone(),
        replaced_names: BTreeSet::new(),
    };
    let mut roots: Vec<SearchRoot> = locations.map(root).collect();
    // The student may have uploaded the files one at a time, so include files from earlier
    // attempts. This is unnecessary if the platform's file names say whether an upload was late, as
    // on Canvas. On such a platform, each attempt contains all of the student's files.
    if *has_single_files && best.finds.is_work && attempt.is_late.is_none() && attempts.len() > 1 {
        let mut names = BTreeSet::new();
        for (other, parts) in attempts.range(..=attempt).rev() {
            let files: Vec<Part> = parts.iter().flat_map(|part| part.files()).collect();
            let remaining =
                files.iter().filter(|file| other != attempt && !names.contains(&file.name));
            roots.extend(remaining.map(|file| SearchRoot {
                path: file.path.clone(),
                name: file.display_name(),
                replaced_names: names.clone(),
            }));
            names.extend(files.into_iter().map(|file| file.name));
        }
    }
    roots
}
