//! Finds the submissions in a folder, in whichever language the class hands in.

use std::path::{Path, PathBuf};

use backend::interface::Find;
use go_labs::plan::course::Course;
use go_labs::plan::handed_in;
use grader_intake::package::finder::{self, Finds};
use grader_intake::unpack::workspace::Workspace;
use protocol::harmless;

use super::digests::Digests;
use super::starter::{Overlay, Starters};
use super::{modules, overlay, strays};
use crate::build::manifest::Manifest;
use crate::package::{self, SERVERS};
use crate::plan::search::{self, Found};
use crate::plan::submission::Source;
use crate::plan::toolkit;

/// The kind of submission that a class hands in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lab {
    /// Packages in Rust, or servers in other languages.
    Any,
    /// Packages in Rust.
    Rust,
    /// Go packages, which the course tests.
    Go(Course),
}

impl Lab {
    /// The course's tests, for labs in Go.
    pub fn course(&self) -> Option<&Course> {
        if let Self::Go(course) = self { Some(course) } else { None }
    }

    /// The backends that find its submissions. Where two find one in a folder, the first counts.
    fn backends(&self) -> Vec<&dyn Find<Source>> {
        match self {
            Self::Any => vec![&search::InAnyLanguage, &search::InRust],
            Self::Rust => vec![&search::InRust],
            Self::Go(course) => vec![course],
        }
    }
}

/// The rules by which submissions are found.
#[derive(Debug)]
pub struct Finder {
    pub lab: Lab,
    pub starters: Starters,
    pub digests: Digests,
}

impl finder::Finder for Finder {
    type Package = Source;

    fn is_toolkit(&self, folder: &Path) -> bool {
        toolkit::is_copy(folder)
    }

    fn is_submission(&self, folder: &Path) -> bool {
        self.lab.backends().iter().any(|backend| backend.is_submission(folder))
    }

    /// Leaves out untouched starters if there are other submissions.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Finds<Source> {
        let is_untouched = |one: &Found<Source>| {
            one.package.as_ref().is_ok_and(|source| self.starters.is_untouched(source))
        };
        let (starters, mut others): (Vec<_>, Vec<_>) =
            self.any(folder, root, depth).into_iter().partition(is_untouched);
        // The search ends at a package, and a solution may lie inside of the starter.
        for starter in
            starters.iter().filter(|one| matches!(&one.package, Ok(it) if it.package().is_some()))
        {
            let inside = search::folders(&starter.path).unwrap_or_default();
            let inside = inside.iter().flat_map(|folder| self.any(folder, root, depth));
            others.extend(inside.filter(|one| one.package.is_ok() && !is_untouched(one)));
        }
        // As in Rust, a package within the work is a backup, or an editor's copy of the manifest.
        // An earlier version's class may have a row or an answer for it.
        let is_server = |one: &&Found<Source>| matches!(&one.package, Ok(Source::Command(_)));
        let around: Vec<PathBuf> =
            others.iter().filter(is_server).map(|it| it.path.clone()).collect();
        if !self.digests.are_former() {
            others.retain(|one| {
                let is_inside =
                    one.path.ancestors().skip(1).any(|up| around.iter().any(|it| it == up));
                !(is_inside && one.path.join(SERVERS).exists())
            });
        }
        if others.is_empty() {
            return Finds {
                found: starters,
                is_work: false,
                notes: Vec::new(),
                guesses: Vec::new(),
            };
        }
        let note = |starter: &Found<Source>| {
            let name = starter.path.strip_prefix(folder).unwrap_or(&starter.path);
            let name = harmless::line(&Path::new(".").join(name).to_string_lossy());
            format!("the untouched starter in `{name}` is not graded")
        };
        // An invalid manifest counts as work, so that the student sees its error.
        let is_work = |one: &Found<Source>| match &one.package {
            Ok(source) => !self.is_partial(source),
            Err(_) => has_manifest(&one.path) && self.lab.course().is_none(),
        };
        let is_work = others.iter().any(is_work);
        let mut notes: Vec<String> = starters.iter().map(note).collect();
        let is_below = |one: &Found<Source>| {
            matches!(&one.package, Ok(it) if it.go().is_some()) && one.path != folder
        };
        if others.iter().all(is_below) && handed_in::is_package(folder) {
            notes.push(
                "the Go files at the top are not graded, but those in the lab's folder".into(),
            );
        }
        Finds { found: others, is_work, notes, guesses: Vec::new() }
    }

    fn digest(&self, source: &Source) -> String {
        self.digests.of(source)
    }

    fn tested(&self, source: &Source) -> Vec<PathBuf> {
        strays::tested(source)
    }

    fn overwritten(&self, source: &Source) -> Vec<PathBuf> {
        strays::overwritten(source)
    }

    fn is_auxiliary(&self, file: &Path, top: &Path) -> bool {
        strays::is_auxiliary(file, top)
    }

    fn is_given(&self, file: &Path, top: &Path) -> bool {
        let above = file.ancestors().skip(1).take_while(|up| up.starts_with(top));
        let found = above.flat_map(|up| self.any(up, top, 1));
        let mut starters =
            found.filter_map(|one| one.package.ok()).filter(|one| self.starters.is_untouched(one));
        self.starters.has_copy(file)
            || starters.any(|starter| strays::tested(&starter).iter().any(|own| own == file))
    }

    fn laid_over_starter(
        &self,
        folder: &Path,
        finds: &Finds<Source>,
        workspace: &Workspace,
    ) -> grader_intake::Result<Option<Finds<Source>>> {
        let laid = self.overlay(folder, finds).map(|it| it.write(workspace)).transpose()?;
        Ok(laid.map(|(folder, note)| Finds {
            found: self.any(&folder, &folder, 1),
            is_work: true,
            notes: vec![note],
            guesses: Vec::new(),
        }))
    }
}

impl Finder {
    /// Whether `source` is a starter in which no source file was changed.
    pub fn is_starter(&self, source: &Source) -> bool {
        self.starters.is_untouched(source)
    }

    fn any(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        let mut all: Vec<Found<Source>> = Vec::new();
        for backend in self.lab.backends() {
            let is_new = |one: &Found<Source>| all.iter().all(|other| other.path != one.path);
            let mut found = backend.all(folder, root, depth);
            found.retain(|one| all.is_empty() || (one.package.is_ok() && is_new(one)));
            all.extend(found);
        }
        all
    }

    /// The package that the files in `folder` make with a starter, if `finds` there has no whole
    /// package of the student's.
    fn overlay(&self, folder: &Path, finds: &Finds<Source>) -> Option<Overlay> {
        let untouched: Vec<&Path> = match &finds.found[..] {
            _ if folder.is_symlink() || finds.is_work => return None,
            [Found { package: Ok(source), path }] if self.is_partial(source) => {
                let in_rust = || modules::of_files(path, &[], &self.starters);
                return self.completed(source).or_else(in_rust);
            }
            _ if self.lab.course().is_some() => return None,
            [Found { package: Err(_), path }] if path.join(Manifest::FILE).exists() => return None,
            [Found { package: Err(_), .. }] => Vec::new(),
            all => all.iter().map(|one| one.path.as_path()).collect(),
        };
        let in_any = || overlay::of_files(folder, &untouched, &self.starters);
        modules::of_files(folder, &untouched, &self.starters)
            .or_else(|| (self.lab == Lab::Any).then(in_any)?)
    }

    /// `source` with the files that it lacks, where it is not in Rust and lacks any.
    fn completed(&self, source: &Source) -> Option<Overlay> {
        match source {
            Source::Command(servers) if servers.is_own => {
                overlay::complete(servers, &self.starters)
            }
            Source::Go(package) => overlay::of_go_lab(package, self.starters.of_go_lab()?),
            _ => None,
        }
    }

    /// Whether `source` lacks files which the starter has.
    pub(super) fn is_partial(&self, source: &Source) -> bool {
        match source.package() {
            Some(package) => modules::is_partial(&package.path, &self.starters),
            None => self.completed(source).is_some(),
        }
    }
}

/// Whether `folder` has the manifest of a submission, be it valid or not.
fn has_manifest(folder: &Path) -> bool {
    package::may_be_submission(folder) || folder.join(SERVERS).symlink_metadata().is_ok()
}
