//! Walks the folders of what somebody handed in, within bounds.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::{self, Walk};

use crate::clutter::{self, is_clutter};

/// Folders in one path.
#[doc(hidden)]
pub const MAX_DEPTH: usize = 40;
/// Once so many folders were looked into, no further one is.
pub const MAX_FOLDERS: usize = 10_000;
/// Entries of an upload that are looked at.
const MAX_ENTRIES: usize = 100_000;

/// Endings of the files that students write.
const SOURCES: [&str; 4] = ["rs", "go", "py", "java"];

/// Whether `file` is called like a source file.
pub fn is_source(file: &Path) -> bool {
    file.extension().is_some_and(|kind| SOURCES.iter().any(|source| kind == *source))
}

/// `folder` and the folders below it, as far down as `depth` folders; not those that tools make.
pub fn below(folder: &Path, depth: usize) -> Vec<PathBuf> {
    let is_wanted = |entry: &walk::Entry| is_folder(entry) && entry.depth() < depth;
    let all = Walk::new(folder, Links::Followed)
        .entering(|entry| is_wanted(entry) && entry.depth() + 1 < depth);
    let inner = all.flatten().filter(is_wanted).take(MAX_FOLDERS).map(|entry| entry.path);
    let mut found: Vec<PathBuf> = inner.chain([folder.to_owned()]).collect();
    found.sort();
    found
}

/// The folders in `folder`, by name; not those that tools make. A package is none of those,
/// whatever it is called.
pub fn folders(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let all: Vec<_> = walk::list(folder, Links::Followed).collect::<Result<_, _>>()?;
    Ok(all.into_iter().filter(is_folder).map(|entry| entry.path).collect())
}

/// Whether `entry` is a folder that no tool has made.
fn is_folder(entry: &walk::Entry) -> bool {
    entry.kind.is_dir() && !is_made_by_tools(&entry.path, entry.name())
}

/// Whether a tool made `folder`, which is called `name`.
pub fn is_made_by_tools(folder: &Path, name: &OsStr) -> bool {
    name == "__MACOSX" || is_hidden(folder, name) || clutter::is_folder(folder, name)
}

/// Whether `folder` has a dot in front of its `name`, and is no package in Rust.
#[doc(hidden)]
pub fn is_hidden(folder: &Path, name: &OsStr) -> bool {
    name.as_bytes().starts_with(b".") && folder.join("Cargo.toml").symlink_metadata().is_err()
}

/// All files and links in `folder` and below it but clutter, in the order of their paths. No link
/// is followed, and a folder that cannot be listed stands for its files.
pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    files_without(folder, is_clutter)
}

/// Like [`files_below`], where `is_skipped` says what clutter is.
#[doc(hidden)]
pub fn files_without(folder: &Path, is_skipped: fn(&walk::Entry) -> bool) -> Vec<PathBuf> {
    let is_shown = |entry: &walk::Entry| !is_hidden(&entry.path, entry.name());
    let all = Walk::new(folder, Links::Refused)
        .limit(MAX_ENTRIES)
        .entering(|entry| is_shown(entry) && !is_skipped(entry) && entry.depth() <= MAX_DEPTH);
    let counts = |entry: &walk::Entry| {
        let is_too_deep = entry.depth() > MAX_DEPTH && is_shown(entry);
        (!entry.kind.is_dir() || is_too_deep) && !is_skipped(entry)
    };
    let paths = all.filter_map(|entry| match entry {
        Ok(entry) => counts(&entry).then_some(entry.path),
        Err(unlisted) => Some(unlisted.folder),
    });
    let mut files: Vec<PathBuf> = paths.collect();
    files.sort();
    files
}
