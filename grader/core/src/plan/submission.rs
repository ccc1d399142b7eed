//! Locates the submission and determines its kind.

use std::ops::Deref;
use std::path::{Path, PathBuf};

use anyhow::Error;
use confine::walk;
use grader_base::interface::Buildable;
use grader_go::plan::course::Course;
pub use grader_go::plan::package::GoPackage;
use grader_go::plan::{TEST, handed_in};
use protocol::harmless;
use reports::{remarks, replay};

use crate::exit::{Result, Stop};
use crate::files::current_folder;
use crate::lab::Labs;
use crate::package::Package;
use crate::plan::command::ServerSpec;
use crate::plan::search;
use crate::plan::toolkit::{self, Toolkit};
use crate::settings::GoSettings;

/// The submission or prebuilt harness from which the test program is obtained.
///
/// `build::backends` implements the behaviour of each kind of submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A Rust package that must be built.
    Package(Package),
    /// A Go package that must be built together with its tests.
    Go(GoPackage),
    /// A command that starts the submission's servers, which may be written in any language.
    Command(ServerSpec),
    /// A harness executable that is already built.
    Harness(Executable),
}

/// Absolute path of a harness executable that was built elsewhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Executable(pub PathBuf);

impl Deref for Source {
    type Target = dyn Buildable;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Package(package) => package,
            Self::Go(package) => package,
            Self::Command(servers) => servers,
            Self::Harness(executable) => executable,
        }
    }
}

impl From<GoPackage> for Source {
    fn from(package: GoPackage) -> Self {
        Self::Go(package)
    }
}

impl Source {
    /// Finds the submission at `explicit_path`, or in `folder` if no path is given.
    ///
    /// In the root folder of a toolkit clone or of a lab, the default is the reference solution.
    /// Other folders never fall back to the reference, because a student in the wrong folder would
    /// then see all tests pass.
    pub fn find(explicit_path: Option<&Path>, folder: &Path, toolkit: &Toolkit) -> Result<Self> {
        let target_path = folder.join(explicit_path.unwrap_or(Path::new("")));
        let lab_folders = Labs::all().iter().filter_map(|lab| lab.folder.as_deref());
        if let Some(lab) =
            lab_folders.filter(|_| explicit_path.is_none()).find(|lab| *lab == folder)
        {
            return Package::read(&lab.join("reference")).map(Self::Package).map_err(Stop::usage);
        }
        if let Some(labs) = GoPackage::find(&target_path) {
            return Ok(labs.into());
        }
        let go_hint = || {
            suggest_go_packages(&explicit_path.map_or(folder.to_owned(), |path| folder.join(path)))
        };
        let package = match (explicit_path, toolkit.reference_folder()) {
            (Some(path), _) if !folder.join(path).exists() => {
                return Err(Stop::usage(format!(
                    "the submission's folder `{}` does not exist. Check the path. If you meant to \
                     select a suite, use `grader run SUITE`",
                    folder.join(path).display()
                )));
            }
            (Some(path), _) => read_package_at(&folder.join(path))
                .map_err(|error| go_hint().map_or(error, Error::msg)),
            (None, Some(reference)) if toolkit.is_root(folder) => Package::read(&reference),
            _ if !folder.join("Cargo.toml").exists() => {
                let hint = suggest_class(folder).or_else(go_hint);
                return Err(hint.map_or_else(|| no_submission_error(folder), Stop::no_package));
            }
            _ => Package::read(folder),
        };
        package.map(Self::Package).map_err(Stop::no_package)
    }

    /// Returns the reference solution of the course's own lab. If the course defines no lab,
    /// returns the toolkit's reference solutions. If the course defines several labs, returns an
    /// error.
    pub(crate) fn reference(toolkit: &Toolkit) -> Result<Self> {
        let references =
            Labs::all().iter().filter_map(|lab| Some(lab.folder.as_ref()?.join("reference")));
        match &references.collect::<Vec<_>>()[..] {
            [] => {}
            [reference] => return Package::read(reference).map(Self::Package).map_err(Stop::usage),
            [first, ..] => {
                let first = first.display();
                let message = format!(
                    "the course has several labs, and each lab has its own reference solution. \
                     Select one solution, for example with `-S {first}`"
                );
                return Err(Stop::usage(message));
            }
        }
        let Some(reference) = toolkit.reference_folder() else {
            return Err(Stop::usage(format!(
                "the toolkit in `{}` does not contain the reference solutions. Pass a git clone of \
                 the toolkit's repository with `--toolkit DIR`",
                toolkit.root().display()
            )));
        };
        Package::read(&reference).map(Self::Package).map_err(Stop::usage)
    }

    /// Creates a source from the prebuilt harness executable at `path`.
    pub(crate) fn from_harness(path: &Path) -> Result<Self> {
        match path.canonicalize() {
            Ok(file) if file.is_file() => Ok(Self::Harness(Executable(file))),
            _ => Err(Stop::usage(format!(
                "the test program `{}` does not exist, or is not a file. Check the path after \
                 `--harness`",
                path.display()
            ))),
        }
    }

    /// Finds the single Go package in or below `folder` that matches the course's test files in
    /// `tests`. If `tests` is the submission's own folder, the submission's own tests are used.
    pub(crate) fn find_go_upload(
        folder: &Path,
        tests: &Path,
        settings: &GoSettings,
    ) -> Result<Self> {
        let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
        let course = Course::read(tests, settings, Some(&folder));
        // `tests` may also be the root of the repository, with `folder` as one of its packages.
        let is_tested_package = |course: &Course| course.folder.join(&course.package) == folder;
        let is_own_folder = |tests: PathBuf| {
            tests == folder || tests == folder.join("src") || tests.join("src") == folder
        };
        if (tests.canonicalize().is_ok_and(is_own_folder)
            || course.as_ref().is_ok_and(is_tested_package))
            && let Some(labs) = GoPackage::find(&folder)
        {
            return Ok(labs.into());
        }
        let course = course?;
        let found = handed_in::all(&folder, &folder, &course, handed_in::DEPTH);
        if found.len() > 1
            && current_folder().is_ok_and(|current| current == folder)
            && let Some(hint) = suggest_class(&folder)
        {
            return Err(Stop::no_package(hint));
        }
        let mut package =
            search::require_single(&folder, found).package.map_err(Stop::no_package)?;
        if package.folder == folder && package.labs.is_empty() {
            // `folder` is the graded package itself. If the package is inside a copy of the lab's
            // folder tree, the other files of the lab are in the surrounding folders.
            let is_inside_lab = course.is_place(&folder, Path::new("/"));
            package.root = is_inside_lab.then(|| course.root_of(&folder, Path::new("/"))).flatten();
        }
        Ok(Self::Go(package))
    }

    /// Returns the Rust package, or `None` for other kinds of submission.
    pub fn package(&self) -> Option<&Package> {
        if let Self::Package(package) = self { Some(package) } else { None }
    }

    /// Returns the description of the servers that a command starts, or `None` for other kinds of
    /// submission.
    pub fn servers(&self) -> Option<&ServerSpec> {
        if let Self::Command(servers) = self { Some(servers) } else { None }
    }

    /// Returns the Go package, or `None` for other kinds of submission.
    pub fn go_package(&self) -> Option<&GoPackage> {
        if let Self::Go(package) = self { Some(package) } else { None }
    }
}

/// Returns whether `folder` has no `Cargo.toml`, no `node.toml` and no Go packages.
pub fn has_no_submission(folder: &Path) -> bool {
    !folder.join("Cargo.toml").exists()
        && ServerSpec::from_manifest(folder).is_none()
        && suggest_go_packages(folder).is_none()
}

/// Maximum folder depth at which Go packages are searched for, including the starting folder.
const MAX_GO_SEARCH_DEPTH: usize = 8;

/// Returns an error message that lists the Go packages below `folder`, so that the user can choose
/// one. Returns `None` if there are no Go packages.
///
/// The message lists the packages that have tests. If no package has tests, because the course
/// stores them elsewhere, it lists all packages.
fn suggest_go_packages(folder: &Path) -> Option<String> {
    let packages_with = |suffix: &str| -> Vec<String> {
        let has_matching_file = |folder: &PathBuf| {
            walk::entries(folder)
                .any(|file| !file.is_hidden() && file.name().to_string_lossy().ends_with(suffix))
        };
        // Skip folders inside the toolkit, because a Rust package contains a symlink to the
        // toolkit.
        let is_outside_toolkit = |candidate: &PathBuf| {
            !candidate
                .ancestors()
                .take_while(|ancestor| *ancestor != folder)
                .any(toolkit::is_toolkit)
        };
        let found = search::below(folder, MAX_GO_SEARCH_DEPTH)
            .into_iter()
            .filter(has_matching_file)
            .filter(is_outside_toolkit);
        found.map(|folder| replay::line(["-S".into(), folder.into_os_string()])).collect()
    };
    let packages = Some(packages_with(TEST))
        .filter(|tested| !tested.is_empty())
        .unwrap_or_else(|| packages_with(".go"));
    let package_list = remarks::listed(&packages.iter().map(String::as_str).collect::<Vec<_>>())?;
    let folder = folder.display();
    Some(format!(
        "the folder `{folder}` contains Go packages only in its subfolders. Select a package with \
         one of these options: {package_list}"
    ))
}

/// Reads the Rust package at `path`. The path may be the package's folder, its `Cargo.toml`, or a
/// folder that contains exactly one submission, such as a workspace or an unpacked archive.
fn read_package_at(path: &Path) -> anyhow::Result<Package> {
    match path.canonicalize() {
        Ok(folder) if folder.is_dir() => Ok(search::find_single(&folder).package?),
        _ => Package::read(path),
    }
}

/// Returns an error message that suggests `grader class`, if the current folder `folder` contains
/// several submissions.
fn suggest_class(folder: &Path) -> Option<String> {
    let uploads = search::uploads_in(folder);
    let [first, _, ..] = &uploads[..] else { return None };
    Some(format!(
        "the folder `{}` seems to contain {} submissions. To grade all of them, run `grader class \
         .`. To select one of them, pass it with `-S`, as in `-S {}`",
        folder.display(),
        uploads.len(),
        shell_word(first)
    ))
}

/// Returns the error for the current folder `folder`, which is not a submission.
fn no_submission_error(folder: &Path) -> Stop {
    let advice = match &search::uploads_in(folder)[..] {
        [archive] if folder.join(archive).is_file() => format!(
            "If the archive in this folder is one submission, pass it with `-S {0}`. If it \
             contains the submissions of a class, run `grader class {0}`",
            shell_word(archive)
        ),
        [subfolder] => format!(
            "Change to your submission's folder, or pass that folder with `-S`, as in `-S {}`",
            shell_word(subfolder)
        ),
        _ => "Change to your submission's folder, or pass that folder with `-S DIR`. To create a \
              new submission, run `grader new raft my-raft`"
            .to_owned(),
    };
    Stop::no_package(format!(
        "no submission in `{}`: the folder contains no `Cargo.toml`, no `node.toml` and no Go \
         files. {advice}",
        folder.display()
    ))
}

/// Quotes `path` for a shell, and removes control characters.
fn shell_word(path: &Path) -> String {
    harmless::line(&replay::line([path.as_os_str().to_owned()]))
}
