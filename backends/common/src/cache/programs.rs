//! Stores a built program in the cache, and detects later damage to the program's files. A damaged
//! program would crash, and the crash would be blamed on the submission.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use confine::walk;
use tempfile::TempDir;

/// Name of the file that lists the other files in a program's folder, as they were after the build.
const LISTING_FILE: &str = ".files";

/// Moves the temporary folder `staging` into the cache as `folder`, and replaces a damaged folder.
/// If another process has already put the program there, deletes `staging` instead.
pub fn keep(staging: TempDir, folder: &Path) -> io::Result<()> {
    let listing = list_files(staging.path());
    File::create_new(staging.path().join(LISTING_FILE))?.write_all(listing.as_bytes())?;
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

/// Returns whether [`keep`] has stored a program in `folder`, and the files directly in that folder
/// have not changed since then.
pub fn is_intact(folder: &Path) -> bool {
    fs::read_to_string(folder.join(LISTING_FILE)).is_ok_and(|listing| listing == list_files(folder))
}

/// Returns the name, the length and the modification time of each file in `folder`. The time is in
/// whole seconds, because container images and CI caches may drop the fraction.
fn list_files(folder: &Path) -> String {
    let describe = |entry: walk::Entry| {
        let metadata = entry.path.metadata().ok().filter(fs::Metadata::is_file)?;
        let name = entry.path.file_name().filter(|name| *name != LISTING_FILE)?;
        Some(format!("{} {} {}\n", name.display(), metadata.len(), metadata.mtime()))
    };
    let mut lines: Vec<String> = walk::entries(folder).filter_map(describe).collect();
    lines.sort();
    lines.concat()
}
