//! Reads one upload: unpacks it, finds its packages, and reports each doubt about them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use grader_ledger::doubt::Doubt;
use grader_ledger::hand_in::Assumptions;

use super::doubts::Doubts;
use super::finder::{Finder, Found, NoPackage};
use super::search::{Candidate, Place, Search};
use super::untested::{self, Root};
use super::versions;
use crate::unpack::workspace::Workspace;
use crate::upload::{Attempt, Part, Upload};
use crate::{Result, names};

/// All that is needed to read uploads.
#[derive(Debug)]
pub struct Reader<'a, F> {
    pub finder: &'a F,
    /// The answers to assume. For any other doubt, the likeliest value is read.
    pub assumptions: &'a Assumptions,
    /// Whether an upload has one row, however many packages lie side by side in it.
    pub has_one_row: bool,
}

/// What the last attempt of an upload has.
#[derive(Clone, Debug)]
pub struct Contents<S> {
    /// The folder in which the packages were found.
    pub folder: PathBuf,
    /// The folder of which `folder` is a copy with other versions of files, or else the same.
    pub original: PathBuf,
    /// The packages, the likeliest first, or else one entry that says why there is none.
    pub found: Vec<Found<S>>,
    /// Whether they are the student's work, and no untouched starter.
    pub is_work: bool,
    /// The attempt that they came with.
    pub attempt: Attempt,
    /// Sentences on what was supplied and what was left out.
    pub notes: Vec<String>,
    pub doubts: Vec<Doubt>,
    /// The doubt about which of the packages counts.
    pub which_package: Option<Doubt>,
    /// Whether nothing speaks for the first package.
    pub has_row_each: bool,
}

impl<F: Finder> Reader<'_, F> {
    /// Reads `upload`, and unpacks into `workspace` as much as that takes. Links are followed as
    /// long as they stay in `root`.
    pub fn read(
        &self,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Contents<F::Package>> {
        let mut doubts = Doubts::new(self.finder, self.assumptions, names::of_path(&upload.name));
        let mut search = Search::new(self.finder, workspace);
        search.failures.extend(upload.refusal.clone());
        let attempts = upload.attempts();
        let latest = attempts.keys().next_back().copied().unwrap_or_default();
        for parts in attempts.values().rev().filter(|_| upload.refusal.is_none()) {
            search.add(&doubts.without_twins(parts), root)?;
            if !search.work.is_empty() {
                break;
            }
        }
        let mut notes = std::mem::take(&mut search.notes);
        // Single files beside a package belong into that, and not into the starter.
        if search.work.first().is_some_and(|first| !first.place.is_loose)
            && search.work.iter().any(|one| one.place.is_loose)
            && !doubts.was_ruled_on_before(&search.work)
        {
            let first = search.work[0].clone();
            search
                .work
                .retain(|one| !one.place.is_loose || !versions::fit_into(one, &first, self.finder));
        }
        // Without work, a starter as it is counts, or else the innermost complaint.
        let mut best = doubts.among_work(&search.work, latest, &mut notes).or_else(|| {
            search.rest.iter().rfind(|rest| rest.finds.has_any()).or(search.rest.last()).cloned()
        });
        let original = best.as_ref().map(|best| best.place.folder.clone());
        if let Some(best) = &mut best {
            let roots = not_superseded(best, &search, &attempts);
            let untested = untested::below(roots, best, &mut search)?;
            if (!untested.is_empty() || search.failures.is_empty())
                && let Some(version) =
                    doubts.about_untested(&untested, best, upload, !notes.is_empty())
            {
                *best = versions::in_place(best, &version, &search, workspace)?;
            }
        }
        doubts.about_failures(&search.failures, upload);
        let attempt = best.as_ref().map_or(latest, |best| best.place.attempt);
        let is_work = best.as_ref().is_some_and(|best| best.finds.is_work);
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
        let mut has_row_each = !self.has_one_row;
        let which_package = doubts.among_packages(&folder, &mut found, &mut has_row_each);
        Ok(Contents {
            original: original.unwrap_or_else(|| folder.clone()),
            has_row_each: has_row_each && found.len() > 1,
            folder,
            found,
            is_work,
            attempt,
            notes,
            doubts: doubts.all,
            which_package,
        })
    }
}

impl<S> Contents<S> {
    /// The folder of the repository in `upload` that the package at `at` lies in, and the
    /// package's place as it was handed in.
    pub fn repository(&self, upload: &Upload, at: usize) -> Option<(PathBuf, PathBuf)> {
        let is_top =
            |part: &&Part| part.path == self.original && upload.handed_in.platform.is_none();
        let top = &upload.parts.iter().find(is_top)?.path;
        let path = &self.found[at].path;
        let place = path
            .strip_prefix(&self.folder)
            .map_or(path.clone(), |inside| self.original.join(inside));
        Some((crate::git::repository::around(&place, top)?, place))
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
    // On a platform with late marks, each attempt is whole.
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
