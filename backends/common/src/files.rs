//! Files that the command reads and writes.
//!
//! [`text`] and [`bytes`] are the only way in which a submission's files are read, and those that a
//! person names.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

pub use confine::files::{Links, bytes, text};
pub use handin::files::{absolute, decoded, folder_name};

use crate::exit::{self, SETUP, Stop};

/// Bytes of a `Cargo.toml`, of a settings file, of the formatter's settings.
pub const SETTINGS_CAP: u64 = 1 << 20;

/// Bytes of a class's journal: a class of thousands, rescored a hundred times.
pub const JOURNAL_CAP: u64 = 1 << 30;
/// Bytes of an audit: a corpus a hundred times as large as ours.
pub const AUDIT_CAP: u64 = 128 << 20;

/// Bytes of what a shard of an exploration found: a day of runs, each of another mix.
pub const FOUND_CAP: u64 = 512 << 20;

/// The line of `text` in which the byte number `at` is, from 1. The end of the text is in its last.
pub fn line_at(text: &str, at: usize) -> usize {
    text[..at.min(text.len())].matches('\n').count() + 1
}

/// The current folder.
pub fn current_folder() -> exit::Result<PathBuf> {
    std::env::current_dir()
        .map_err(|error| Stop::new(SETUP, format!("cannot find the current folder: {error}")))
}

/// Writes `contents` to `file` unless they are there already, since cargo compares times; whether
/// it did.
pub fn write_if_changed(file: &Path, contents: impl AsRef<[u8]>) -> io::Result<bool> {
    if std::fs::read(file).is_ok_and(|old| old == contents.as_ref()) {
        return Ok(false);
    }
    let folder = file.parent().unwrap_or(Path::new("."));
    let mut new = tempfile::NamedTempFile::new_in(folder)?;
    new.write_all(contents.as_ref())?;
    new.persist(file)?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_only_what_changed() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("file");
        assert!(write_if_changed(&file, "one").expect("written"));
        assert!(!write_if_changed(&file, "one").expect("read"));
        assert!(write_if_changed(&file, "two").expect("written"));
        assert_eq!(std::fs::read_to_string(&file).expect("read"), "two");
    }
}
