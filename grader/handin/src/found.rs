//! Defines the result of searching a folder for a submission.

use std::fmt::Debug;
use std::path::{Path, PathBuf};

/// A submission that can be graded, in any language.
pub trait Gradable: Clone + Debug + Send + Sync {
    /// Returns the folder of the submission.
    fn path(&self) -> &Path;
}

/// A folder that contains a submission, or that was expected to contain one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found<S> {
    /// The path by which the search reached the folder.
    pub path: PathBuf,
    /// The package in the folder, or the reason why there is no package.
    pub package: Result<S, NoPackage>,
}

impl<S> Found<S> {
    /// Converts the package with `convert`, and keeps the path.
    pub fn map<T>(self, convert: impl FnOnce(S) -> T) -> Found<T> {
        Found { path: self.path, package: self.package.map(convert) }
    }

    /// Creates the result for a `folder` that contains no submission, for the given `reason`.
    pub fn nothing(folder: &Path, reason: &str) -> Self {
        let package = Err(NoPackage(format!("no submission in `{}`: {reason}", folder.display())));
        Self { path: folder.to_owned(), package }
    }
}

/// An error message that explains why there is no package to grade.
///
/// It is a plain string because lists of uploads store it. These lists are cloned and compared,
/// which an [`anyhow::Error`] does not support.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NoPackage(pub String);

impl From<anyhow::Error> for NoPackage {
    fn from(error: anyhow::Error) -> Self {
        Self(format!("{error:#}"))
    }
}
