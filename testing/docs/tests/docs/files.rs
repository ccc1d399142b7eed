//! Finds the Markdown files of this repository.

use std::fs;
use std::path::{Path, PathBuf};

/// Folders that the search for Markdown files skips. Their files are either not our documentation,
/// or are copied to another location before people read them.
const SKIPPED_FOLDERS: [&str; 4] = ["target", "node_modules", "templates", "fixtures"];

/// Returns the root folder of the repository.
pub(crate) fn repository_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("two folders up")
}

/// Returns all Markdown files in `folder` and its subfolders, sorted by path.
pub(crate) fn markdown_files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder");
    let mut entries: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    entries.sort();
    let mut pages = Vec::new();
    for path in entries {
        let name = path.file_name().expect("a name").to_string_lossy();
        if path.is_dir() && !name.starts_with('.') && !SKIPPED_FOLDERS.contains(&&*name) {
            pages.extend(self::markdown_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    pages
}
