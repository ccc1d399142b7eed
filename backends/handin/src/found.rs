//! The result of looking for a submission in a folder.

use std::fmt::Debug;
use std::path::{Path, PathBuf};

/// Work that can be graded: a package, in whichever language.
pub trait Gradable: Clone + Debug + Send + Sync {
    /// Its folder.
    fn path(&self) -> &Path;

    /// A hash of all that is taken of a submission, or of the reason why there is none.
    fn digest(found: Result<&Self, &NoPackage>) -> String;
}

/// A folder with a submission, or where one should be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found<S> {
    /// The folder, as it was reached.
    pub path: PathBuf,
    /// The package, or why there is none.
    pub package: Result<S, NoPackage>,
}

impl<S> Found<S> {
    /// Converts the package, and keeps the folder.
    pub fn map<T>(self, change: impl FnOnce(S) -> T) -> Found<T> {
        Found { path: self.path, package: self.package.map(change) }
    }

    /// The `folder` without a submission, because of `why`.
    pub fn nothing(folder: &Path, why: &str) -> Self {
        let package = Err(NoPackage(format!("no submission in {}: {why}", folder.display())));
        Self { path: folder.to_owned(), package }
    }
}

/// Why there is no package to grade, in words. Lists of what was handed in keep it, and these are
/// cloned and compared, which an [`anyhow::Error`] cannot be.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NoPackage(pub String);

impl From<anyhow::Error> for NoPackage {
    fn from(why: anyhow::Error) -> Self {
        Self(format!("{why:#}"))
    }
}
