//! Builds the errors for a stored report, timeline or class summary that cannot be read.

use std::fmt::Display;
use std::path::Path;

use confine::files::Unreadable;
use thiserror::Error;

/// The error for a stored file that is unreadable or invalid. The message contains the path and the
/// reason.
#[derive(Debug, Error)]
#[error("{0}")]
pub struct ReadError(String);

/// The kind and the path of a stored file that is being read, for use in error messages.
pub(crate) struct StoredFile<'a> {
    /// The expected kind of file as it appears in error messages, such as "report".
    pub(crate) kind: &'static str,
    pub(crate) path: &'a Path,
}

impl StoredFile<'_> {
    /// Creates the error for a file that cannot be read.
    pub(crate) fn unreadable(&self, reason: Unreadable) -> ReadError {
        ReadError(format!("the {} `{}` {reason}", self.kind, self.path.display()))
    }

    /// Creates the error for a file that is damaged or is not of the expected kind.
    pub(crate) fn invalid(&self, reason: impl Display) -> ReadError {
        ReadError(format!("`{}` is not a valid {}: {reason}", self.path.display(), self.kind))
    }

    /// Parses the version number from a `schema` ID such as `lab-report/1`. Returns `None` if the
    /// ID does not have the form `<name>/<number>`.
    ///
    /// # Errors
    /// Returns an error if the version is greater than `newest`.
    pub(crate) fn parse_version(
        &self,
        schema: &str,
        name: &str,
        newest: u32,
    ) -> Result<Option<u32>, ReadError> {
        let version =
            schema.strip_prefix(name).and_then(|tail| tail.strip_prefix('/')?.parse().ok());
        if version <= Some(newest) {
            return Ok(version);
        }
        let (path, kind) = (self.path.display(), self.kind);
        Err(ReadError(format!(
            "the {kind} `{path}` has the schema `{schema}`, but this grader can only read schemas \
             up to `{name}/{newest}`. Use a newer version of the grader"
        )))
    }
}
