//! The interface through which a caller says what a submission is.

use std::path::{Path, PathBuf};

pub use handin::{Found, Gradable, NoPackage};

use crate::Result;
use crate::unpack::workspace::Workspace;
use handin::folders::files_below;

/// The rules by which submissions are found in folders.
pub trait Finder: Sync {
    /// The kind of work that it finds.
    type Package: Gradable;

    /// Whether `folder` is a submission itself.
    fn is_submission(&self, folder: &Path) -> bool;

    /// Whether `folder` is a copy of the toolkit, which is nobody's work.
    fn is_toolkit(&self, folder: &Path) -> bool;

    /// The submissions in `folder` and at most `depth` folders down. Links are followed as long as
    /// they stay in `root`.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> Finds<Self::Package>;

    /// The digest by which the class knows `package`.
    fn digest(&self, package: &Self::Package) -> String {
        Self::Package::digest(Ok(package))
    }

    /// The source files of `package` that its tests run, canonical.
    fn tested(&self, package: &Self::Package) -> Vec<PathBuf> {
        files_below(package.path())
    }

    /// The files of `package` in which the student has written code, but which a file of the
    /// course replaces. They are not tested, and are no other version of a tested file.
    #[doc(hidden)]
    fn overwritten(&self, _package: &Self::Package) -> Vec<PathBuf> {
        Vec::new()
    }

    /// Whether `file` in the folder `top` is a test, a tool or a library, and so no solution.
    fn is_auxiliary(&self, _file: &Path, _top: &Path) -> bool {
        false
    }

    /// Whether `file` in the folder `top` is a starter's, unchanged.
    fn is_given(&self, _file: &Path, _top: &Path) -> bool {
        false
    }

    /// Not asked: [`tested`](Self::tested) says more. Finders for version 1.0 implement it.
    #[doc(hidden)]
    fn has_single_files(&self, _folder: &Path, _finds: &Finds<Self::Package>) -> bool {
        false
    }

    /// The package that the single files in `folder`, where `finds` were made, make with the
    /// starter, written to `workspace`. Returns none if no file has a place in it.
    fn laid_over_starter(
        &self,
        folder: &Path,
        finds: &Finds<Self::Package>,
        workspace: &Workspace,
    ) -> Result<Option<Finds<Self::Package>>>;
}

/// The submissions in one folder.
#[derive(Clone, Debug)]
pub struct Finds<S> {
    /// The submissions, or else one entry that says why there is none.
    pub found: Vec<Found<S>>,
    /// Whether they are the student's work, and no untouched starter or part of a package.
    pub is_work: bool,
    /// Sentences on what was chosen and what was left out.
    pub notes: Vec<String>,
    /// A clause for each choice that was a guess.
    pub guesses: Vec<String>,
}

impl<S> Finds<S> {
    /// Whether there is any submission.
    pub fn has_any(&self) -> bool {
        self.found.iter().any(|one| one.package.is_ok())
    }
}

/// The digest of what was `found`: see [`Finder::digest`].
pub fn digest_of<F: Finder>(found: &Found<F::Package>, finder: &F) -> String {
    let package = found.package.as_ref();
    package.map_or_else(|why| F::Package::digest(Err(why)), |package| finder.digest(package))
}
