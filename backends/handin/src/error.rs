//! The error of reading and writing handed-in work.

use std::fmt::Display;

/// Why a class cannot be read or exported. No error is a student's fault.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A file, a flag or a setting of the course is wrong. The line names the cause and the remedy.
    #[error("{0}")]
    Input(String),
    /// The folder of the class's reports cannot be written.
    #[error("{0}")]
    Write(String),
    /// The machine lacks something, such as git.
    #[error("{what}: {why}")]
    Machine {
        /// The work that could not be done.
        what: String,
        /// The cause and the remedy.
        why: String,
    },
}

/// A value, or an [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    /// An [`Error::Input`]. Where the message is an error, it names the causes, too.
    #[doc(hidden)]
    pub fn input(message: impl Display) -> Self {
        Self::Input(format!("{message:#}"))
    }
}
