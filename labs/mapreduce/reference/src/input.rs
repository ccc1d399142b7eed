//! Validates the input files of a job before the job starts.

use std::fs::File;
use std::path::{Path, PathBuf};

use crate::error::{Error, IoContext, Result};

/// The name and path of a validated input file.
#[derive(Clone, Debug)]
pub(crate) struct InputFile {
    /// Name of the file as specified in the job. The application's map function receives this name.
    /// Bytes that are not valid UTF-8 are converted to replacement characters.
    pub(crate) name: String,
    /// Absolute path of the file, so that the path is valid in every worker's working directory.
    pub(crate) path: PathBuf,
}

/// Checks that all `files` can be read, and returns them with absolute paths.
pub(crate) fn validate_all(files: &[PathBuf]) -> Result<Vec<InputFile>> {
    files.iter().map(|file| validate_file(file)).collect()
}

fn validate_file(file: &Path) -> Result<InputFile> {
    let metadata = file.metadata().with_path("read the input file", file)?;
    // Accept only regular files. A pipe can be read only once, but several workers may run the same
    // task.
    if !metadata.is_file() {
        let problem =
            if metadata.is_dir() { "is a folder, not a file" } else { "is not a regular file" };
        return Err(Error::Other(format!("the input `{}` {problem}", file.display())));
    }
    File::open(file).with_path("read the input file", file)?;
    let path = std::path::absolute(file)
        .with_path("determine the absolute path of the input file", file)?;
    Ok(InputFile { name: file.to_string_lossy().into_owned(), path })
}
