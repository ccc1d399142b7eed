//! Finds the submissions in a folder, in whichever language the class hands in.

use std::path::Path;

use classroom::intake::finder::{self, Finds, NoPackage, Submission};
use classroom::intake::workspace::Workspace;
use go_labs::plan::course::Course;
use go_labs::plan::handed_in;
use protocol::harmless;

use super::starter::{Laid, Starters, rust_files};
use crate::build;
use crate::build::manifest::{Manifest, inherited_edition};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::package::{self, Package};
use crate::plan::command::Servers;
use crate::plan::search::{self, Found};
use crate::plan::submission::{GoPackage, Source};
use crate::plan::toolkit;

/// The kind of submission that a class hands in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Lab {
    /// Packages in Rust, or servers in other languages.
    Any,
    /// Packages in Rust.
    Rust,
    /// Go packages, which the course tests.
    Go(Course),
}

/// The rules by which submissions are found.
#[derive(Debug)]
pub(crate) struct Finder {
    pub(crate) lab: Lab,
    pub(crate) starters: Starters,
}

impl Submission for Source {
    fn path(&self) -> &Path {
        self.path()
    }

    fn digest(found: Result<&Self, &NoPackage>) -> String {
        build::digest(found)
    }
}

impl finder::Finder for Finder {
    type Submission = Source;

    fn is_toolkit(&self, folder: &Path) -> bool {
        toolkit::is_copy(folder)
    }

    fn is_submission(&self, folder: &Path) -> bool {
        let has_package = || folder.join(Manifest::FILE).is_file() && Package::read(folder).is_ok();
        match &self.lab {
            Lab::Any => has_package() || Servers::own(folder).is_some(),
            Lab::Rust => has_package(),
            Lab::Go(_) => handed_in::is_package(folder),
        }
    }

    /// Leaves out untouched starters if there are other submissions.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Finds<Source> {
        let is_untouched = |one: &Found<Source>| {
            one.package.as_ref().is_ok_and(|source| self.starters.is_untouched(source))
        };
        let (starters, mut others): (Vec<_>, Vec<_>) =
            self.any(folder, root, depth).into_iter().partition(is_untouched);
        // The search ends at a package, and a solution may lie inside of the starter.
        for starter in starters.iter().filter(|one| matches!(one.package, Ok(Source::Package(_)))) {
            let inside = search::folders(&starter.path).unwrap_or_default();
            let inside = inside.iter().flat_map(|folder| self.any(folder, root, depth));
            others.extend(inside.filter(|one| one.package.is_ok() && !is_untouched(one)));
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
        // Whoever spoiled the Cargo.toml is told so, whatever else there is.
        let is_work = |one: &Found<Source>| match &one.package {
            Ok(source) => !self.is_partial(source),
            Err(_) => package::may_be_submission(&one.path) && !matches!(self.lab, Lab::Go(_)),
        };
        let is_work = others.iter().any(is_work);
        let mut notes: Vec<String> = starters.iter().map(note).collect();
        let is_below =
            |one: &Found<Source>| matches!(one.package, Ok(Source::Go(_))) && one.path != folder;
        if others.iter().all(is_below) && handed_in::is_package(folder) {
            notes.push(
                "the Go files at the top are not graded, but those in the lab's folder".into(),
            );
        }
        Finds { found: others, is_work, notes, guesses: Vec::new() }
    }

    fn has_single_files(&self, folder: &Path, finds: &Finds<Source>) -> bool {
        let found = self.single_files(folder, finds);
        found.is_some_and(|(folder, starters)| !rust_files(folder, &starters).files.is_empty())
    }

    fn laid_over_starter(
        &self,
        folder: &Path,
        finds: &Finds<Source>,
        workspace: &Workspace,
    ) -> classroom::Result<Option<Finds<Source>>> {
        let Some((folder, starters)) = self.single_files(folder, finds) else { return Ok(None) };
        let written = rust_files(folder, &starters);
        let laid = self.starters.lay_over(folder, written, workspace)?;
        Ok(laid.map(|Laid { folder, note, guesses }| Finds {
            found: self.any(&folder, &folder, 1),
            is_work: true,
            notes: vec![note],
            guesses,
        }))
    }
}

impl Finder {
    fn any(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        let packages =
            || search::all(folder, root, depth).into_iter().map(|one| one.map(Source::Package));
        match &self.lab {
            Lab::Any => {
                let servers = search::servers(folder, root, depth);
                // Where there are both, the servers count, as in `grader run`.
                let is_new = |one: &Found<Source>| {
                    let is_there = servers.iter().any(|other| other.path == one.path);
                    servers.is_empty() || (one.package.is_ok() && !is_there)
                };
                let packages: Vec<_> = packages().filter(is_new).collect();
                servers.into_iter().chain(packages).collect()
            }
            Lab::Rust => packages().collect(),
            Lab::Go(course) => {
                let source = |one: Found<GoPackage>| one.map(Source::Go);
                handed_in::all(folder, root, course, depth + 1).into_iter().map(source).collect()
            }
        }
    }

    /// The folder with single Rust files, if `finds` in `folder` has no whole package of the
    /// student's; and the untouched starters in it.
    fn single_files<'a>(
        &self,
        folder: &'a Path,
        finds: &'a Finds<Source>,
    ) -> Option<(&'a Path, Vec<&'a Path>)> {
        let paths = || finds.found.iter().map(|one| one.path.as_path()).collect();
        match &finds.found[..] {
            _ if matches!(self.lab, Lab::Go(_)) || folder.is_symlink() || finds.is_work => None,
            [Found { package: Ok(source), path }] if self.is_partial(source) => {
                Some((path, vec![]))
            }
            [Found { package: Err(_), path }] if path.join(Manifest::FILE).exists() => None,
            [Found { package: Err(_), .. }] => Some((folder, Vec::new())),
            _ => Some((folder, paths())),
        }
    }

    /// Whether `source` is a package that lacks files which the starter has.
    fn is_partial(&self, source: &Source) -> bool {
        let lacks_module = |package: &Package| self.starters.has_missing_module(&package.path);
        lacks_library(source) || matches!(source, Source::Package(it) if lacks_module(it))
    }
}

/// Whether it is a `Cargo.toml` without the library that it names: a platform has flattened the
/// folders, or only some files were handed in.
pub(super) fn lacks_library(source: &Source) -> bool {
    let Source::Package(Package { path, .. }) = source else { return false };
    let text = files::text(&path.join(Manifest::FILE), SETTINGS_CAP, Links::Refused);
    let manifest = Manifest::parse(&text.unwrap_or_default(), inherited_edition(path));
    manifest.is_ok_and(|manifest| path.join(manifest.library).symlink_metadata().is_err())
}
