//! Unpacks the toolkit sources that are embedded in the `grader` executable.
//!
//! Each version is unpacked once, to `grader/toolkit-VERSION-HASH` in the user's XDG data
//! directory, and is built in the XDG cache directory. Both folders may be deleted at any time.

use std::collections::BTreeSet;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use flate2::read::GzDecoder;
use toml::{Table, Value};

use crate::files::write_if_changed;
use crate::memo::Memo;

/// The data that `grader/build.rs` embeds in the executable. The executable passes the data to this
/// crate at run time, so that a change to the data does not recompile this crate.
#[derive(Clone, Copy, Default)]
pub struct Embedded {
    /// The toolkit's Cargo workspace and the manual, as a gzip-compressed tar archive.
    pub archive: &'static [u8],
    /// A hash of `archive`, in hexadecimal.
    pub archive_hash: &'static str,
    /// The abbreviated ID of the git commit, or an empty string if the commit is unknown.
    pub commit: &'static str,
}

static EMBEDDED: OnceLock<Embedded> = OnceLock::new();

/// Makes the executable's embedded data available to this crate. Call this first in `main`.
pub fn register(data: Embedded) {
    EMBEDDED.get_or_init(|| data);
}

/// Returns the registered data. The data is empty in the unit tests of the command's libraries.
pub(crate) fn data() -> Embedded {
    EMBEDDED.get().copied().unwrap_or_default()
}

/// Returns the folder name for the embedded toolkit. The name includes a hash, so it differs for
/// each archive.
pub fn folder_name() -> String {
    format!("toolkit-{}-{}", env!("CARGO_PKG_VERSION"), data().archive_hash)
}

/// Writes the files of the embedded archive to `root`. Unchanged files are not touched, because
/// cargo compares modification times. Other files are replaced atomically, so another `grader`
/// process may unpack at the same time.
pub fn unpack(root: &Path) -> io::Result<()> {
    for (file, contents) in differing_files(root)? {
        std::fs::create_dir_all(file.parent().unwrap_or(root))?;
        write_if_changed(&file, contents)?;
    }
    Ok(())
}

/// Like [`unpack`], but reads every file. This also finds damage that has changed no metadata.
/// Errors are ignored, because the build that needs the files reports them.
pub(crate) fn restore(root: &Path) {
    let _ = std::fs::remove_file(root.join(MEMO_FILE));
    let _ = unpack(root);
}

/// Name of the file that records that the unpacked files were compared with the archive.
const MEMO_FILE: &str = ".verified.json";

/// Returns `true` if `root` contains all files of the embedded archive, unchanged.
pub fn matches_folder(root: &Path) -> bool {
    differing_files(root).is_ok_and(|files| files.is_empty())
}

/// Returns the path and the correct contents of each embedded file that is missing or different in
/// `root`. If no file differs, later calls skip the comparison until a file changes.
fn differing_files(root: &Path) -> io::Result<Vec<(PathBuf, Vec<u8>)>> {
    let memo_file = root.join(MEMO_FILE);
    let memo = Memo::new(memo_file.clone());
    if memo.load() == Some(folder_name()) {
        return Ok(Vec::new());
    }
    let mut files: Vec<_> =
        files()?.into_iter().map(|(path, contents)| (root.join(path), contents)).collect();
    let all_paths: Vec<PathBuf> = files.iter().map(|(file, _)| file.clone()).collect();
    files.retain(|(file, contents)| !has_contents(file, contents));
    if files.is_empty() {
        memo.store(folder_name(), all_paths.clone(), Vec::new());
        // A memo accepts missing inputs. A file that was deleted right after its comparison would
        // therefore never be restored.
        if !all_paths.iter().all(|file| file.exists()) {
            let _ = std::fs::remove_file(memo_file);
        }
    }
    Ok(files)
}

/// Returns `true` if `file` has the given `contents`. `Cargo.lock` may list fewer packages, because
/// cargo removes the packages that the embedded workspace does not use.
fn has_contents(file: &Path, contents: &[u8]) -> bool {
    std::fs::read(file).is_ok_and(|actual| {
        actual == contents || (file.ends_with(LOCK_FILE) && is_lock_subset(&actual, contents))
    })
}

/// Name of cargo's lock file.
const LOCK_FILE: &str = "Cargo.lock";

/// Returns `true` if every package in the lock file `part` is also in the lock file `whole`.
fn is_lock_subset(part: &[u8], whole: &[u8]) -> bool {
    match (locked_packages(part), locked_packages(whole)) {
        (Some(part), Some(whole)) => part.is_subset(&whole),
        _ => false,
    }
}

/// Parses a lock file and returns the name, version and checksum of each package.
fn locked_packages(lock: &[u8]) -> Option<BTreeSet<[String; 3]>> {
    let lock: Table = std::str::from_utf8(lock).ok()?.parse().ok()?;
    let packages = lock.get("package")?.as_array()?.iter();
    let package_id = |package: &Value| {
        let text = |key| package.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
        ["name", "version", "checksum"].map(text)
    };
    Some(packages.map(package_id).collect())
}

/// Returns the files of the embedded archive, as pairs of the path in the workspace and the
/// contents.
pub fn files() -> io::Result<Vec<(PathBuf, Vec<u8>)>> {
    let mut archive = tar::Archive::new(GzDecoder::new(data().archive));
    let read = |entry: io::Result<tar::Entry<'_, _>>| {
        let mut entry = entry?;
        let mut contents = Vec::new();
        entry.read_to_end(&mut contents)?;
        Ok((entry.path()?.into_owned(), contents))
    };
    archive.entries()?.map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_file_check_accepts_a_subset_but_rejects_other_versions() {
        let lock = |version: &str| format!("[[package]]\nname = 'a'\nversion = '{version}'\n");
        let whole = lock("1") + &lock("2");
        assert!(is_lock_subset(lock("2").as_bytes(), whole.as_bytes()));
        assert!(!is_lock_subset(lock("3").as_bytes(), whole.as_bytes()));
        assert!(!is_lock_subset(b"[[package", whole.as_bytes()));
    }
}
