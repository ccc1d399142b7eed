//! Stores a built program in the cache, and detects later damage to the program's files. A damaged
//! program would crash, and the crash would be blamed on the submission.
//!
//! Unlike `grader_core::memo`, this check accepts a folder that was moved or copied. A false alarm
//! would cost a whole build here, instead of one comparison.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use confine::files::Links;
use confine::walk::{Entry, Walk};
use tempfile::TempDir;

/// Name of the file that lists the other files in a program's folder, as they were after the build.
const LISTING_FILE: &str = ".files";

/// Moves the temporary folder `staging` into the cache as `folder`, and replaces a damaged folder.
/// If another process has already put the program there, deletes `staging` instead.
pub fn keep(staging: TempDir, folder: &Path) -> io::Result<()> {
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
    let file = folder.join(LISTING_FILE);
    // Do not follow a symlink, because a sandboxed compiler could write to this folder.
    let _ = fs::remove_file(&file);
    File::create_new(file)?.write_all(list_files(folder).join("\0").as_bytes())
}

/// Returns whether the files below `folder` have been recorded, and have not changed since then.
pub fn is_intact(folder: &Path) -> bool {
    let Ok(listing) = fs::read_to_string(folder.join(LISTING_FILE)) else { return false };
    let recorded: Vec<&str> = listing.split_terminator('\0').collect();
    let current = list_files(folder);
    // Container images and CI caches may cut a time to whole seconds, which is not damage.
    // Each entry ends with its time, so the cut entry without its trailing zeros is a prefix.
    let is_same = |(old, new): (&&str, &String)| old.starts_with(new.trim_end_matches('0'));
    recorded.len() == current.len() && recorded.iter().zip(&current).all(is_same)
}

/// Returns the path, the length and the modification time of each file below `folder`.
fn list_files(folder: &Path) -> Vec<String> {
    let describe = |entry: Entry| {
        let metadata = entry.path.metadata().ok().filter(fs::Metadata::is_file)?;
        let time = format!("{}.{:09}", metadata.mtime(), metadata.mtime_nsec());
        Some(format!("{} {} {time}", entry.relative.display(), metadata.len()))
    };
    let entries = Walk::new(folder, Links::Refused).flatten();
    let mut files: Vec<String> =
        entries.filter(|entry| entry.name() != LISTING_FILE).filter_map(describe).collect();
    files.sort();
    files
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use super::*;

    #[test]
    fn cache_integrity_check_detects_a_file_modified_in_the_same_second() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::create_dir(folder.path().join("objects")).expect("a folder");
        let file = File::create(folder.path().join("objects/a.o")).expect("a file");
        let set_time = |ms| file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_millis(ms));
        set_time(10_250).and_then(|()| record_files(folder.path())).expect("recorded");
        for (ms, expected) in [(10_250, true), (10_000, true), (10_300, false), (1_000, false)] {
            set_time(ms).expect("set");
            assert_eq!(is_intact(folder.path()), expected, "{ms}");
        }
    }
}
