//! Files that the command reads and writes.
//!
//! [`text`] and [`bytes`] are the only way in which a submission's files are read, and those that a
//! person names.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use encoding_rs::{Encoding, UTF_8, UTF_16LE, WINDOWS_1252};
use xxhash_rust::xxh3::xxh3_64;

pub(crate) use confine::files::{Links, bytes, text};

use crate::exit::{self, SETUP, Stop};

/// Bytes of a `Cargo.toml`, of a settings file, of the formatter's settings.
pub(crate) const SETTINGS_CAP: u64 = 1 << 20;
/// Bytes of a list of submissions: a hundred thousand students with long names.
pub(crate) const LIST_CAP: u64 = 32 << 20;

/// Bytes of a class's journal: a class of thousands, rescored a hundred times.
pub(crate) const JOURNAL_CAP: u64 = 1 << 30;
/// Bytes of an audit: a corpus a hundred times as large as ours.
pub(crate) const AUDIT_CAP: u64 = 128 << 20;

/// Bytes of what a shard of an exploration found: a day of runs, each of another mix.
pub(crate) const FOUND_CAP: u64 = 512 << 20;

/// The line of `text` in which the byte number `at` is, from 1. The end of the text is in its last.
pub(crate) fn line_at(text: &str, at: usize) -> usize {
    text[..at.min(text.len())].matches('\n').count() + 1
}

/// The current folder.
pub(crate) fn current_folder() -> exit::Result<PathBuf> {
    std::env::current_dir()
        .map_err(|error| Stop::new(SETUP, format!("cannot find the current folder: {error}")))
}

/// Where reports name a path: absolute, so that a replay works from anywhere.
pub(crate) fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Bytes of a folder's name, as far as it is the submission's. File systems take 255.
const MAX_NAME: usize = 120;

/// The name of the folder for a submission: its id, as far as that makes a good one.
pub(crate) fn folder_name(id: &str) -> String {
    let good = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | ' ');
    let mut name: String = id.chars().map(|c| if good(c) { c } else { '-' }).collect();
    name.truncate(name.floor_char_boundary(MAX_NAME));
    let name = name.trim_matches(['.', ' ', '-']).to_owned();
    // What was changed might have become another's; and so might what looks as if it were
    // changed.
    if name == id && !id.is_empty() && !ends_in_hash(id) {
        return name;
    }
    format!("{name}-{:016x}", xxh3_64(id.as_bytes()))
}

/// Whether `name` looks like one that ends in a hash.
fn ends_in_hash(name: &str) -> bool {
    name.rsplit_once('-')
        .is_some_and(|(_, end)| end.len() == 16 && end.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// The text of a file that a person saved: UTF-8, or UTF-16 as Windows writes it. Anything else is
/// read as Windows-1252, and the flag says that this is a guess.
pub(crate) fn decoded(bytes: &[u8]) -> (String, bool) {
    let encoding = match bytes {
        [1..=255, 0, 1..=255, 0, ..] => UTF_16LE,
        _ if Encoding::for_bom(bytes).is_some() || str::from_utf8(bytes).is_ok() => UTF_8,
        _ => WINDOWS_1252,
    };
    // A mark at the beginning overrules the encoding.
    (encoding.decode(bytes).0.into_owned(), encoding == WINDOWS_1252)
}

/// Writes `contents` to `file` unless they are there already, since cargo compares times; whether
/// it did.
pub(crate) fn write_if_changed(file: &Path, contents: impl AsRef<[u8]>) -> io::Result<bool> {
    if std::fs::read(file).is_ok_and(|old| old == contents.as_ref()) {
        return Ok(false);
    }
    let folder = file.parent().unwrap_or(Path::new("."));
    let mut new = tempfile::NamedTempFile::new_in(folder)?;
    new.write_all(contents.as_ref())?;
    new.persist(file)?;
    Ok(true)
}

/// Makes a pipe with a name, which nobody writes to.
#[cfg(test)]
pub(crate) fn make_pipe(path: &Path) {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let mode = Mode::RUSR | Mode::WUSR;
    mknodat(CWD, path, FileType::Fifo, mode, 0).expect("a pipe");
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
