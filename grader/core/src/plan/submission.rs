//! Finds the package that is the submission.

use std::ops::Deref;
use std::path::{Path, PathBuf};

use anyhow::Error;
use backend::interface::Buildable;
use confine::walk;
use go_labs::plan::course::Course;
pub use go_labs::plan::package::GoPackage;
use go_labs::plan::{TEST, handed_in};
use reports::{remarks, replay};

use crate::exit::{Result, Stop};
use crate::lab::Labs;
use crate::package::Package;
use crate::plan::command::Servers;
use crate::plan::search;
use crate::plan::toolkit::{self, Toolkit};
use crate::settings::GoSettings;

/// Source of the program that makes the runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A package, to be built.
    Package(Package),
    /// A Go package, to be built with its tests.
    Go(GoPackage),
    /// A command whose processes are servers, in any language.
    Command(Servers),
    /// A harness executable that exists.
    Harness(Executable),
}

/// The file of a harness that was built elsewhere, absolute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executable(pub PathBuf);

/// Evaluates `$body` with `$it` as the submission in `$source`. This is the only match on all
/// kinds: `build::backends` says what each of them does.
macro_rules! dispatch {
    ($source:expr, $it:ident => $body:expr) => {
        match $source {
            Source::Package($it) => $body,
            Source::Go($it) => $body,
            Source::Command($it) => $body,
            Source::Harness($it) => $body,
        }
    };
}
pub(crate) use dispatch;

impl Deref for Source {
    type Target = dyn Buildable;

    fn deref(&self) -> &Self::Target {
        dispatch!(self, it => it)
    }
}

impl From<GoPackage> for Source {
    fn from(package: GoPackage) -> Self {
        Self::Go(package)
    }
}

impl Source {
    /// The package that `given` names, or else the package in `folder`. The root of a clone or of
    /// a lab stands for its reference. Anywhere else nobody asked for that: a student in the wrong
    /// folder would be told that everything passes.
    pub fn find(given: Option<&Path>, folder: &Path, toolkit: &Toolkit) -> Result<Self> {
        let place = folder.join(given.unwrap_or(Path::new("")));
        let own = Labs::all().each().filter_map(|lab| lab.folder.as_deref());
        if let Some(lab) = own.filter(|_| given.is_none()).find(|lab| *lab == folder) {
            return Package::read(&lab.join("reference")).map(Self::Package).map_err(Stop::usage);
        }
        if let Some(labs) = GoPackage::find(&place) {
            return Ok(labs.into());
        }
        let below = || among_go_packages(&given.map_or(folder.to_owned(), |it| folder.join(it)));
        let package = match (given, toolkit.reference()) {
            (Some(path), _) if !folder.join(path).exists() => {
                return Err(Stop::usage(format!(
                    "there is no folder {}; to choose a suite, type `grader run SUITE`",
                    folder.join(path).display()
                )));
            }
            (Some(path), _) => {
                named(&folder.join(path)).map_err(|why| below().map_or(why, Error::msg))
            }
            (None, Some(reference)) if toolkit.is_at(folder) => Package::read(&reference),
            _ if !folder.join("Cargo.toml").exists() => {
                return Err(below().map_or_else(|| nothing_in(folder), Stop::no_package));
            }
            _ => Package::read(folder),
        };
        package.map(Self::Package).map_err(Stop::no_package)
    }

    /// The reference solution of the course's own lab, or else those of the toolkit.
    pub fn reference(toolkit: &Toolkit) -> Result<Self> {
        let own = Labs::all().each().filter_map(|lab| Some(lab.folder.as_ref()?.join("reference")));
        match &own.collect::<Vec<_>>()[..] {
            [] => {}
            [one] => return Package::read(one).map(Self::Package).map_err(Stop::usage),
            [first, ..] => {
                let first = first.display();
                let why = format!("the course has several labs; name a reference: -S {first}");
                return Err(Stop::usage(why));
            }
        }
        let Some(reference) = toolkit.reference() else {
            return Err(Stop::usage(format!(
                "no reference solutions in the toolkit at {}: only a clone of it has them; name it \
                 with --toolkit DIR",
                toolkit.root().display()
            )));
        };
        Package::read(&reference).map(Self::Package).map_err(Stop::usage)
    }

    /// The executable at `path`.
    pub fn harness(path: &Path) -> Result<Self> {
        match path.canonicalize() {
            Ok(file) if file.is_file() => Ok(Self::Harness(Executable(file))),
            _ => Err(Stop::usage(format!("no harness executable at {}", path.display()))),
        }
    }

    /// The one Go package in `folder` or below that the course's files in `tests` are for.
    pub fn handed_in(folder: &Path, tests: &Path, settings: &GoSettings) -> Result<Self> {
        let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
        let course = Course::read(tests, settings, Some(&folder))?;
        let mut package =
            search::only(&folder, handed_in::all(&folder, &folder, &course, handed_in::DEPTH))
                .package
                .map_err(Stop::no_package)?;
        if package.folder == folder && package.labs.is_empty() {
            // Whoever names the package in its place has the rest of the lab around it.
            let is_place = course.is_place(&folder, Path::new("/"));
            package.root = is_place.then(|| course.root_of(&folder, Path::new("/"))).flatten();
        }
        Ok(Self::Go(package))
    }

    /// The package in Rust, if it is one.
    pub fn package(&self) -> Option<&Package> {
        if let Self::Package(package) = self { Some(package) } else { None }
    }

    /// The servers that a command starts, if it has them.
    pub fn servers(&self) -> Option<&Servers> {
        if let Self::Command(servers) = self { Some(servers) } else { None }
    }

    /// The lab in Go, if it is one.
    pub fn go(&self) -> Option<&GoPackage> {
        if let Self::Go(package) = self { Some(package) } else { None }
    }
}

/// Whether `folder` has nothing that may be meant as a submission.
pub fn is_absent(folder: &Path) -> bool {
    !folder.join("Cargo.toml").exists()
        && Servers::own(folder).is_none()
        && among_go_packages(folder).is_none()
}

/// Folders below the one that was named, and in it, where a Go package may be.
const GO_DEPTH: usize = 8;

/// Says which package can be named in place of `folder`, if there are Go packages below it: those
/// with tests, or where a course keeps them elsewhere, all.
fn among_go_packages(folder: &Path) -> Option<String> {
    let with = |ending: &str| -> Vec<String> {
        let has_any = |folder: &PathBuf| {
            walk::entries(folder)
                .any(|file| !file.is_hidden() && file.name().to_string_lossy().ends_with(ending))
        };
        // A package in Rust has a link to the toolkit.
        let is_own = |found: &PathBuf| {
            !found.ancestors().take_while(|above| *above != folder).any(toolkit::is_toolkit)
        };
        let found = search::below(folder, GO_DEPTH).into_iter().filter(has_any).filter(is_own);
        found.map(|folder| replay::line(["-S".into(), folder.into_os_string()])).collect()
    };
    let packages = Some(with(TEST)).filter(|some| !some.is_empty()).unwrap_or_else(|| with(".go"));
    let listed = remarks::listed(&packages.iter().map(String::as_str).collect::<Vec<_>>())?;
    let folder = folder.display();
    Some(format!("{folder} has no Go files itself; name one of the packages in it: {listed}"))
}

/// The package that `path` names: its folder, its `Cargo.toml`, or a folder with one submission
/// below, as a workspace or an unpacked archive is.
fn named(path: &Path) -> anyhow::Result<Package> {
    match path.canonicalize() {
        Ok(folder) if folder.is_dir() => Ok(search::one(&folder, &folder).package?),
        _ => Package::read(path),
    }
}

fn nothing_in(folder: &Path) -> Stop {
    Stop::no_package(format!(
        "no submission in {}: it has no Cargo.toml, no node.toml and no Go files; go to the \
         package's folder or name it with -S DIR; `grader new raft my-raft` makes one",
        folder.display()
    ))
}
