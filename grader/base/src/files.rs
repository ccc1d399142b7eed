//! Helper functions and size limits for the files that `grader` reads and writes.
//!
//! Use [`text`] and [`bytes`] to read the files of a submission, and files that the user specifies.
//! Both functions enforce a size limit.

use std::fmt::Write;
use std::fs::Permissions;
use std::io::{self, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

pub use confine::files::{Links, bytes, text};
pub use handin::files::{absolute, decoded, folder_name};
use sha2::{Digest, Sha256};

use crate::exit::{self, SETUP, Stop, WRITE_FAILED};
use crate::machine;

/// Maximum size in bytes of a small input file, such as a `Cargo.toml`, a settings file or a source
/// file that the grader inspects.
pub const SETTINGS_CAP: u64 = 1 << 20;

/// Maximum size in bytes of a class's journal file. This is enough for thousands of students whose
/// scores are recomputed a hundred times.
pub const JOURNAL_CAP: u64 = 1 << 30;
/// Maximum size in bytes of an audit report. This is enough for a corpus of submissions a hundred
/// times as large as this project's corpus.
pub const AUDIT_CAP: u64 = 128 << 20;

/// Maximum size in bytes of the result file that one shard of `grader explore` writes. This is
/// enough for a whole day of runs, even if every run has a different mix of faults.
pub const FOUND_CAP: u64 = 512 << 20;

/// Returns the 1-based number of the line of `text` that contains the byte at `offset`. An offset
/// past the end is treated as the end of `text`.
pub fn line_at(text: &str, offset: usize) -> usize {
    text[..offset.min(text.len())].matches('\n').count() + 1
}

/// Returns the SHA-256 checksum of `contents` as 64 lowercase hexadecimal digits.
pub fn sha256_hex(contents: impl AsRef<[u8]>) -> String {
    Sha256::digest(contents).iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// Returns the current working directory.
pub fn current_folder() -> exit::Result<PathBuf> {
    std::env::current_dir()
        .map_err(|error| Stop::new(SETUP, format!("cannot determine the current folder: {error}")))
}

/// Writes `files` below `folder`, and creates the folders that they need. Each entry is a relative
/// path and the file's contents.
pub fn write_all(folder: &Path, files: &[(impl AsRef<Path>, impl AsRef<[u8]>)]) -> io::Result<()> {
    files.iter().try_for_each(|(path, contents)| {
        let file = folder.join(path);
        std::fs::create_dir_all(file.parent().unwrap_or(folder))?;
        std::fs::write(file, contents)
    })
}

/// Writes `contents` to `file` unless the file already has these contents, and returns whether it
/// wrote. An unchanged file must keep its modification time, because cargo uses that time to decide
/// what to rebuild.
pub fn write_if_changed(file: &Path, contents: impl AsRef<[u8]>) -> io::Result<bool> {
    if std::fs::read(file).is_ok_and(|old_contents| old_contents == contents.as_ref()) {
        return Ok(false);
    }
    replace(file, contents.as_ref(), 0o600)?;
    Ok(true)
}

/// Atomically creates or replaces `file`, with these `contents` and the permissions `mode`. If
/// `file` is a symlink, replaces the symlink and not its target.
pub fn replace(file: &Path, mut contents: impl Read, mode: u32) -> io::Result<()> {
    let mut temp_file = tempfile::NamedTempFile::new_in(file.parent().unwrap_or(Path::new(".")))?;
    io::copy(&mut contents, &mut temp_file)?;
    temp_file.as_file().set_permissions(Permissions::from_mode(mode))?;
    // Close the file before renaming it, because a file that is open for writing cannot be
    // executed.
    Ok(temp_file.into_temp_path().persist(file)?)
}

impl From<handin::Error> for Stop {
    fn from(error: handin::Error) -> Self {
        match error {
            handin::Error::Input(message) => Self::usage(message),
            handin::Error::Write(message) => Self::new(WRITE_FAILED, message),
            handin::Error::Machine { what, why } => machine::fault(what, why),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn write_if_changed_skips_a_file_with_the_same_content() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("file");
        assert!(write_if_changed(&file, "one").expect("written"));
        assert!(!write_if_changed(&file, "one").expect("read"));
        assert!(write_if_changed(&file, "two").expect("written"));
        assert_eq!(std::fs::read_to_string(&file).expect("read"), "two");
    }
}
