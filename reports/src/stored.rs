//! Why a stored report, timeline or class summary cannot be read.

use std::fmt::Display;
use std::path::Path;

use confine::files::Unreadable;
use thiserror::Error;

/// A file is not what it should be. The message names the file and the fault.
#[derive(Debug, Error)]
#[error("{0}")]
pub struct ReadError(String);

/// A file that is being read.
pub(crate) struct Stored<'a> {
    /// The expected kind of file: "report".
    pub(crate) kind: &'static str,
    pub(crate) path: &'a Path,
}

impl Stored<'_> {
    /// Creates the error for a file whose bytes cannot be read.
    pub(crate) fn unreadable(&self, why: Unreadable) -> ReadError {
        ReadError(format!("the {} {} {why}", self.kind, self.path.display()))
    }

    /// Creates the error for a file that is damaged or holds something else.
    pub(crate) fn invalid(&self, why: impl Display) -> ReadError {
        ReadError(format!("{} is not a {}: {why}", self.path.display(), self.kind))
    }

    /// Parses the version in a `schema` such as `lab-report/1`; none if it has another `name`.
    ///
    /// # Errors
    /// When the version is later than `newest`.
    pub(crate) fn version(
        &self,
        schema: &str,
        name: &str,
        newest: u32,
    ) -> Result<Option<u32>, ReadError> {
        let version = schema.strip_prefix(name).and_then(|it| it.strip_prefix('/')?.parse().ok());
        if version <= Some(newest) {
            return Ok(version);
        }
        let (path, kind) = (self.path.display(), self.kind);
        Err(ReadError(format!(
            "{path} is a {kind} of schema {schema}, and this version reads up to {name}/{newest}: \
             use a newer version"
        )))
    }
}
