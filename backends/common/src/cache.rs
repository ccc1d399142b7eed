//! Folders that are made once and kept for as long as somebody uses them.

use std::fmt::Write;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::{Duration, SystemTime};

use confine::walk;
use sha2::{Digest, Sha256};
use tempfile::TempDir;

/// Name of the program in a folder that is kept.
pub const PROGRAM: &str = "submission";

/// Said by whoever waits for another process that builds the same.
pub const OTHER_BUILDS: &str = "another grader is building, this one waits";

/// Folders that nobody used for this long are removed.
const KEPT: Duration = Duration::from_hours(7 * 24);

/// A name for a folder whose content has this hash: its first 16 hexadecimal digits.
pub fn short_name(hash: Sha256) -> String {
    let mut name = String::new();
    for byte in &hash.finalize()[..8] {
        // Writing to a string cannot fail.
        let _ = write!(name, "{byte:02x}");
    }
    name
}

/// Marks a folder as used just now. Where that fails it is made again sooner than need be.
pub fn touch(folder: &Path) {
    let _ = File::open(folder).and_then(|folder| folder.set_modified(SystemTime::now()));
}

/// Removes the folders in `all` that nobody used for long, unfinished ones included. A folder that
/// cannot be removed stays.
pub fn prune(all: &Path) {
    for entry in walk::entries(all) {
        let used = entry.path.symlink_metadata().and_then(|found| found.modified());
        let old = used.is_ok_and(|used| used.elapsed().is_ok_and(|since| since > KEPT));
        if old {
            let _ = fs::remove_dir_all(entry.path);
        }
    }
}

/// Moves what was made to its place; somebody else may have made the same meanwhile.
pub fn keep(stage: TempDir, folder: &Path) -> io::Result<()> {
    let path = stage.keep();
    match std::fs::rename(&path, folder) {
        Err(_) if folder.join(PROGRAM).is_file() => std::fs::remove_dir_all(&path),
        moved => moved,
    }
}
