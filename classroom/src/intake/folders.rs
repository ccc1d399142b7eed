//! Walks the folders of what somebody handed in, within bounds.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use super::extract::{MAX_DEPTH, is_clutter};

/// Once so many folders were looked into, no further one is.
pub const MAX_FOLDERS: usize = 10_000;
/// Entries of a folder that are looked at.
const MAX_ENTRIES: usize = 100_000;

/// Endings of the files that students write.
const SOURCES: [&str; 4] = ["rs", "go", "py", "java"];

/// Whether `file` is called like a source file.
pub(crate) fn is_source(file: &Path) -> bool {
    file.extension().is_some_and(|kind| SOURCES.iter().any(|source| kind == *source))
}

/// `folder` and the folders below it, as far down as `depth` folders; not those that tools make.
pub fn below(folder: &Path, depth: usize) -> Vec<PathBuf> {
    let (mut found, mut open) = (Vec::new(), vec![(folder.to_owned(), 1)]);
    while let Some((next, at)) = open.pop() {
        if at < depth && found.len() + open.len() < MAX_FOLDERS {
            open.extend(folders(&next).unwrap_or_default().into_iter().map(|one| (one, at + 1)));
        }
        found.push(next);
    }
    found.sort();
    found
}

/// The folders in `folder`, by name; not those that tools make. A package is none of those,
/// whatever it is called.
pub fn folders(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut folders = Vec::new();
    for entry in fs::read_dir(folder)?.take(MAX_ENTRIES) {
        let entry = entry?;
        let kind = entry.file_type()?;
        let is_folder = kind.is_dir() || (kind.is_symlink() && entry.path().is_dir());
        if is_folder && !is_made_by_tools(&entry.path(), &entry.file_name()) {
            folders.push(entry.path());
        }
    }
    folders.sort();
    Ok(folders)
}

/// Whether a tool made `folder`, which is called `name`.
pub fn is_made_by_tools(folder: &Path, name: &OsStr) -> bool {
    let is_hidden = || {
        let has_package = folder.join("Cargo.toml").symlink_metadata().is_ok();
        name.as_bytes().starts_with(b".") && !has_package
    };
    name == "target" || name == "__MACOSX" || name == "node_modules" || is_hidden()
}

/// All files and links in `folder` and below it, in the order of their paths. No link is followed,
/// and a folder that cannot be listed stands for its files.
pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let (mut files, mut open) = (Vec::new(), vec![(folder.to_owned(), 0)]);
    let mut left = MAX_ENTRIES;
    while let Some((next, depth)) = open.pop() {
        let entries = fs::read_dir(&next).ok().filter(|_| depth <= MAX_DEPTH && left > 0);
        let Some(entries) = entries else {
            files.push(next);
            continue;
        };
        for entry in entries.flatten().take(left).filter(|it| !is_clutter(&it.file_name())) {
            left -= 1;
            if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                files.push(entry.path());
            } else if !is_made_by_tools(&entry.path(), &entry.file_name()) {
                open.push((entry.path(), depth + 1));
            }
        }
    }
    files.sort();
    files
}
