//! Manages cache folders, which are created once and removed after a week without use.

use std::fmt::Write;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::{Duration, SystemTime};

use confine::walk;
use sha2::{Digest, Sha256};
use tempfile::TempDir;

/// File name of the built program inside a cache folder.
pub const PROGRAM: &str = "submission";

/// Message to print while a build waits for the build of another `grader` process.
pub const OTHER_BUILDS: &str = "waiting for another `grader` process to finish its build";

/// A cache folder is removed if it has not been used for this long.
const MAX_UNUSED_AGE: Duration = Duration::from_hours(7 * 24);

/// Returns the first 16 hexadecimal digits of `hash`, for use as the name of a cache folder.
pub fn short_name(hash: Sha256) -> String {
    let mut name = String::new();
    for byte in &hash.finalize()[..8] {
        // Writing to a string cannot fail.
        let _ = write!(name, "{byte:02x}");
    }
    name
}

/// Marks a cache folder as recently used by updating its modification time. Errors are ignored,
/// because the worst result is that the folder is removed early and created again.
pub fn touch(folder: &Path) {
    let _ = File::open(folder).and_then(|folder| folder.set_modified(SystemTime::now()));
}

/// Removes the folders in `cache_root` that have not been used for a week, including incomplete
/// folders. Errors during removal are ignored.
pub fn prune(cache_root: &Path) {
    for entry in walk::entries(cache_root) {
        let last_used = entry.path.symlink_metadata().and_then(|metadata| metadata.modified());
        let is_expired = last_used
            .is_ok_and(|last_used| last_used.elapsed().is_ok_and(|age| age > MAX_UNUSED_AGE));
        if is_expired {
            let _ = fs::remove_dir_all(entry.path);
        }
    }
}

/// Moves the temporary folder `staging` into the cache as `folder`. If another process has already
/// put the program there, deletes `staging` instead.
pub fn keep(staging: TempDir, folder: &Path) -> io::Result<()> {
    let path = staging.keep();
    match std::fs::rename(&path, folder) {
        Err(_) if folder.join(PROGRAM).is_file() => std::fs::remove_dir_all(&path),
        result => result,
    }
}
