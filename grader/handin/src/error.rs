//! Defines the error type for reading submissions and writing the results of a class.

use std::fmt::Display;

/// The reason why a class cannot be read or exported. These errors are never a student's fault.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file, flag or setting of the course is invalid. The message gives the cause and how to fix
    /// it.
    #[error("{0}")]
    Input(String),
    /// A file or folder cannot be written, such as the folder into which uploads are unpacked.
    #[error("{0}")]
    Write(String),
    /// Something that is required, such as git, is missing on this machine.
    #[error("{what}: {why}")]
    Machine {
        /// The operation that failed.
        what: String,
        /// The cause of the failure, and how to fix it.
        why: String,
    },
}

/// A `Result` whose error type defaults to [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    /// Creates an [`Error::Input`]. If `message` is itself an error, the text includes its chain of
    /// causes.
    pub fn input(message: impl Display) -> Self {
        Self::Input(format!("{message:#}"))
    }
}
