//! Stores a folder of built files in the cache, and detects later damage to the files.
//!
//! A listing in the folder contains the checksum of each file. Executables at the top of the folder
//! are the exception, because reading them would slow down every command. The module `repair`
//! checks an executable after a failure.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use confine::files::{self, Links};
use confine::walk::{self, Entry, Walk};
use tempfile::TempDir;

use super::checksums::{checksum, record_checksum, replace_file};
use super::repair::restart_if_damaged;

/// Name of the file that lists the other files in a folder, as they were after the build.
const LISTING_FILE: &str = ".files";

/// Maximum size of a listing, in bytes.
const MAX_LISTING_BYTES: u64 = 64 << 20;

/// The end of a complete listing.
const END_MARKER: &str = "\0end";

/// Moves the temporary folder `staging` into the cache as `folder`, and replaces a damaged folder.
/// If another process has already put the program there, deletes `staging` instead.
pub fn keep(staging: TempDir, folder: &Path) -> io::Result<()> {
    // A program that was linked to a damaged library would have a valid checksum.
    restart_if_damaged();
    executables(staging.path()).try_for_each(|file| record_checksum(&file))?;
    record_files(staging.path())?;
    if folder.exists() && !is_intact(folder) {
        // If the removal fails, the rename reports the error.
        let _ = fs::remove_dir_all(folder);
    }
    let path = staging.keep();
    match fs::rename(&path, folder) {
        Err(_) if is_intact(folder) => fs::remove_dir_all(&path),
        result => result,
    }
}

/// Records the current state of all files below `folder`, for [`is_intact`].
pub fn record_files(folder: &Path) -> io::Result<()> {
    let describe =
        |file: &PathBuf| Some(format!("\0{} {}", fingerprint(folder, file)?, file.to_str()?));
    let listing: String = regular_files(folder).iter().filter_map(describe).collect();
    replace_file(&folder.join(LISTING_FILE), &(listing + END_MARKER))
}

/// Returns whether the files below `folder` have been recorded, and have not changed since then.
/// Files that were added later are ignored.
pub fn is_intact(folder: &Path) -> bool {
    let is_unchanged = |entry: &str| {
        entry.split_once(' ').is_some_and(|(recorded, file)| {
            fingerprint(folder, file.as_ref()).is_some_and(|current| current == recorded)
        })
    };
    let listing = files::text(&folder.join(LISTING_FILE), MAX_LISTING_BYTES, Links::Refused);
    let entries = listing.as_deref().ok().and_then(|listing| listing.strip_suffix(END_MARKER));
    entries.is_some_and(|entries| entries.split('\0').skip(1).all(is_unchanged))
}

/// Removes `folder` if its files have changed since [`record_files`]. A folder without a record is
/// kept, because another process may be filling it.
pub fn remove_if_damaged(folder: &Path) {
    if folder.join(LISTING_FILE).exists() && !is_intact(folder) {
        let _ = fs::remove_dir_all(folder);
    }
}

/// Returns the relative paths of the files below `folder`, without the listing.
fn regular_files(folder: &Path) -> Vec<PathBuf> {
    let is_listed =
        |entry: &Entry| entry.kind.is_file() && entry.relative != Path::new(LISTING_FILE);
    Walk::new(folder, Links::Refused)
        .flatten()
        .filter(is_listed)
        .map(|entry| entry.relative)
        .collect()
}

/// Returns the text that represents the contents of `file` in the listing of `folder`.
fn fingerprint(folder: &Path, file: &Path) -> Option<String> {
    let path = folder.join(file);
    if is_top_level_executable(folder, file) {
        Some(format!("length:{}", path.metadata().ok()?.len()))
    } else {
        Some(format!("{:016x}", checksum(&path).ok()?))
    }
}

/// Returns the paths of the executables at the top of `folder`.
pub(super) fn executables(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let files = walk::entries(folder).filter(|entry| entry.kind.is_file());
    files.filter(|file| is_top_level_executable(folder, file.name().as_ref())).map(|file| file.path)
}

fn is_top_level_executable(folder: &Path, file: &Path) -> bool {
    let is_executable = |metadata: fs::Metadata| metadata.permissions().mode() & 0o100 != 0;
    file.iter().count() == 1
        && file.extension().is_none()
        && folder.join(file).metadata().is_ok_and(is_executable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folder_is_not_intact_after_a_file_or_its_listing_is_changed_or_removed() {
        let damages: [fn(&Path) -> io::Result<()>; 3] = [
            |file| fs::write(file, vec![0; fs::read(file)?.len()]),
            |file| fs::write(file, ""),
            |file| fs::remove_file(file),
        ];
        for (index, damage) in damages.iter().enumerate() {
            for file in ["objects/a b.o", LISTING_FILE] {
                let folder = tempfile::tempdir().expect("a folder");
                crate::files::write_all(folder.path(), &[("objects/a b.o", "code")])
                    .expect("written");
                record_files(folder.path()).expect("recorded");
                fs::write(folder.path().join("added"), "").expect("written");
                assert!(is_intact(folder.path()));
                damage(&folder.path().join(file)).expect("damaged");
                assert!(!is_intact(folder.path()), "damage {index} of {file}");
            }
        }
    }
}
