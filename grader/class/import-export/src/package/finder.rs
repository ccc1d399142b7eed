//! Defines the trait through which the caller specifies what a submission is.

use std::path::{Path, PathBuf};

pub use handin::{Found, Gradable, NoPackage};

use crate::Result;
use crate::unpack::workspace::Workspace;

/// The rules for finding submissions in folders.
pub trait Finder: Sync {
    /// The type of submission that this finder returns.
    type Package: Gradable;

    /// Returns `true` if `folder` itself is a submission.
    fn is_submission(&self, folder: &Path) -> bool;

    /// Returns `true` if `folder` is a copy of the grader's own source code, and therefore not a
    /// student's work.
    fn is_toolkit(&self, folder: &Path) -> bool;

    /// Returns the submissions in `folder` and in its subfolders, at most `depth` levels down.
    /// Symlinks are followed only if their target is inside `root`.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> SearchResult<Self::Package>;

    /// Returns the digest that identifies the content of `package` in the records of the class.
    fn digest(&self, package: &Self::Package) -> String;

    /// Returns the canonical paths of the source files of `package` that the tests run.
    fn tested_files(&self, package: &Self::Package) -> Vec<PathBuf>;

    /// Returns the files of `package` in which the student wrote code, but which the course
    /// overwrites with its own files before testing. These files are not tested. The instructor
    /// also cannot choose to test them in place of another file.
    fn overwritten_files(&self, package: &Self::Package) -> Vec<PathBuf>;

    /// Returns `true` if `file` in the folder `top` is a test, a tool or a library, and therefore
    /// not a solution.
    fn is_auxiliary(&self, file: &Path, top: &Path) -> bool;

    /// Returns `true` if `file` in the folder `top` is an unchanged file from the starter code that
    /// the course gave to the students.
    fn is_starter_file(&self, file: &Path, top: &Path) -> bool;

    /// Builds a complete package for a student who uploaded only individual source files. The
    /// package is a copy of the course's starter code in `workspace`. The student's files from
    /// `folder` replace the corresponding files in the copy.
    ///
    /// `finds` is the result of searching `folder`. Returns `None` if no package is built, for
    /// example because none of the files belongs in the starter code.
    fn overlay_on_starter(
        &self,
        folder: &Path,
        finds: &SearchResult<Self::Package>,
        workspace: &Workspace,
    ) -> Result<Option<SearchResult<Self::Package>>>;
}

/// The result of searching one folder for submissions.
#[derive(Clone, Debug)]
pub struct SearchResult<S> {
    /// The submissions that were found. If there are none, contains one entry with the reason.
    pub found: Vec<Found<S>>,
    /// Whether the submissions are the student's work. False for the course's unchanged starter
    /// code, and for an incomplete package.
    pub is_work: bool,
    /// Notes that tell the user which files were chosen and which were skipped.
    pub notes: Vec<String>,
}

impl<S> SearchResult<S> {
    /// Returns `true` if at least one submission was found.
    pub(crate) fn has_any(&self) -> bool {
        self.found.iter().any(|entry| entry.package.is_ok())
    }
}

/// Returns a digest of `found`, for use in the ID of a question for the instructor. If `found` is
/// not a valid package, the digest is a hash of its files. The ID then does not depend on the
/// wording of the error message.
pub(crate) fn question_digest<F: Finder>(found: &Found<F::Package>, finder: &F) -> String {
    match &found.package {
        Ok(package) => finder.digest(package),
        Err(_) => crate::unpack::content::hash(&found.path),
    }
}
