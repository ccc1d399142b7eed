//! Defines the error type. Each error message is a single line that identifies the cause, such as
//! the affected file.

use std::io;
use std::path::{Path, PathBuf};

/// The reason why a job, a task or a worker failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An I/O operation on a file, folder or socket failed.
    #[error("cannot {what} `{}`: {source}", path.display())]
    File {
        /// The action that failed, such as "read".
        what: &'static str,
        /// Path of the file, folder or socket.
        path: PathBuf,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// An input file is not valid UTF-8.
    #[error("the input file `{}` is not valid UTF-8. The first invalid byte is at offset {offset} \
             (counted from 0)", file.display())]
    NotUtf8 {
        /// Path of the input file.
        file: PathBuf,
        /// Offset of the first invalid byte in the file.
        offset: usize,
    },
    /// An intermediate file is truncated or corrupt.
    #[error("the intermediate file `{}` is corrupt: {what}", path.display())]
    Damaged {
        /// Path of the damaged file.
        path: PathBuf,
        /// Description of how the file is damaged.
        what: &'static str,
    },
    /// The application's map or reduce function returned an error whose message already contains
    /// the file name or the key.
    #[error("{0}")]
    Application(contracts::mapreduce::Error),
    /// Any other error, described by a one-line message.
    #[error("{0}")]
    Other(String),
}

/// A `Result` whose error type defaults to [`Error`].
pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// Extension trait that adds the failed action and the path to an [`io::Error`].
pub(crate) trait IoContext<T> {
    /// Converts an I/O error to `Error::File`. `action` is a verb phrase, such as "read", that
    /// describes the failed operation on `path`.
    fn with_path(self, action: &'static str, path: &Path) -> Result<T>;
}

impl<T> IoContext<T> for io::Result<T> {
    fn with_path(self, action: &'static str, path: &Path) -> Result<T> {
        self.map_err(|source| Error::File { what: action, path: path.to_owned(), source })
    }
}
