//! Lists and walks untrusted folders, with a limit on the number of entries.
//!
//! An untrusted folder may contain millions of files, or a symlink to itself. A walk therefore
//! reads a limited number of entries, and the caller chooses whether symlinks are followed.

use std::collections::VecDeque;
use std::ffi::OsStr;
use std::fs::{self, FileType};
use std::io;
use std::path::{Path, PathBuf};

use crate::files::Links;

/// Default maximum number of entries that a walk reads. [`Walk::limit`] overrides it.
const MAX_ENTRIES: usize = 1_000_000;

/// A file, folder or symlink that was found while walking a folder.
#[derive(Debug)]
pub struct Entry {
    /// Full path of the entry, which is the root folder joined with [`relative`](Self::relative).
    pub path: PathBuf,
    /// Path of the entry, relative to the root folder of the walk.
    pub relative: PathBuf,
    /// File type of the entry. For a symlink that is followed and is not broken, this is the type
    /// of the target.
    pub kind: FileType,
}

impl Entry {
    /// Returns the file name of the entry.
    pub fn name(&self) -> &OsStr {
        self.relative.file_name().unwrap_or_default()
    }

    /// Returns whether the entry's name begins with a dot.
    pub fn is_hidden(&self) -> bool {
        self.name().as_encoded_bytes().starts_with(b".")
    }

    /// Returns the number of path components below the root folder. A direct child of the root has
    /// depth 1.
    pub fn depth(&self) -> usize {
        self.relative.iter().count()
    }
}

/// The error for a folder that could not be listed completely. The walk continues with the entries
/// that were read before the error.
#[derive(Debug)]
pub struct Unlisted {
    /// Path of the folder that could not be listed, including the root of the walk.
    pub folder: PathBuf,
    /// The I/O error. Its kind is `QuotaExceeded` if the walk has reached its maximum number of
    /// entries.
    pub error: io::Error,
}

impl From<Unlisted> for io::Error {
    fn from(list_error: Unlisted) -> Self {
        list_error.error
    }
}

/// An iterator over all entries below a folder. The order is breadth-first, and sorted by name
/// within each folder.
pub struct Walk<'a> {
    root: &'a Path,
    links: Links,
    should_enter: Box<dyn Fn(&Entry) -> bool + 'a>,
    limit: usize,
    entries_read: usize,
    /// The folders that have not been listed yet, relative to the root.
    pending_folders: VecDeque<PathBuf>,
    pending_entries: VecDeque<Entry>,
}

impl<'a> Walk<'a> {
    /// Creates an iterator over everything below `root`. `root` itself may be a symlink. With
    /// [`Links::Refused`], symlinks below `root` are returned as entries but are not followed.
    pub fn new(root: &'a Path, links: Links) -> Self {
        let (folders, entries) = ([PathBuf::new()].into(), VecDeque::new());
        Self {
            root,
            links,
            should_enter: Box::new(|_| true),
            limit: MAX_ENTRIES,
            entries_read: 0,
            pending_folders: folders,
            pending_entries: entries,
        }
    }

    /// Descends only into the folders for which `should_enter` returns `true`. The other folders
    /// are still returned as entries.
    #[must_use]
    pub fn entering(self, should_enter: impl Fn(&Entry) -> bool + 'a) -> Self {
        Self { should_enter: Box::new(should_enter), ..self }
    }

    /// Sets the maximum total number of entries that the walk reads.
    #[must_use]
    pub fn limit(self, limit: usize) -> Self {
        Self { limit, ..self }
    }

    fn read_folder(&mut self, folder: &Path, relative: &Path) -> io::Result<()> {
        for entry in fs::read_dir(folder)? {
            if self.entries_read == self.limit {
                let message =
                    format!("the folder contains more than {} files and subfolders", self.limit);
                return Err(io::Error::new(io::ErrorKind::QuotaExceeded, message));
            }
            self.entries_read += 1;
            let entry = entry?;
            let (path, mut kind) = (entry.path(), entry.file_type()?);
            if kind.is_symlink() && self.links == Links::Followed {
                kind = path.metadata().map_or(kind, |target| target.file_type());
            }
            self.pending_entries.push_back(Entry {
                path,
                relative: relative.join(entry.file_name()),
                kind,
            });
        }
        Ok(())
    }
}

impl Iterator for Walk<'_> {
    type Item = Result<Entry, Unlisted>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.pending_entries.is_empty() {
            let relative = self.pending_folders.pop_front()?;
            let mut folder = self.root.to_owned();
            folder.extend(&relative);
            let result = self.read_folder(&folder, &relative);
            self.pending_entries
                .make_contiguous()
                .sort_by(|a, b| a.path.as_os_str().cmp(b.path.as_os_str()));
            if let Err(error) = result {
                return Some(Err(Unlisted { folder, error }));
            }
        }
        let entry = self.pending_entries.pop_front()?;
        if entry.kind.is_dir() && (self.should_enter)(&entry) {
            self.pending_folders.push_back(entry.relative.clone());
        }
        Some(Ok(entry))
    }
}

/// Returns an iterator over the direct children of `folder`.
pub fn list(folder: &Path, links: Links) -> Walk<'_> {
    Walk::new(folder, links).entering(|_| false)
}

/// Returns the direct children of `folder`. Read errors are ignored, and symlinks are not followed.
pub fn entries(folder: impl AsRef<Path>) -> std::vec::IntoIter<Entry> {
    list(folder.as_ref(), Links::Refused).flatten().collect::<Vec<_>>().into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe_entries(walk: Walk<'_>) -> Vec<String> {
        let show = |entry: Entry| entry.relative.display().to_string();
        walk.map(|entry| entry.map_or_else(|list_error| list_error.error.to_string(), show))
            .collect()
    }

    #[test]
    fn folder_walk_terminates_on_a_symlink_loop() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path();
        fs::create_dir(root.join("a")).expect("made");
        fs::write(root.join("b"), "").expect("written");
        std::os::unix::fs::symlink("..", root.join("a/up")).expect("linked");
        assert_eq!(describe_entries(Walk::new(root, Links::Refused).limit(3)), ["a", "b", "a/up"]);
        assert_eq!(describe_entries(list(root, Links::Followed)), ["a", "b"]);
        assert_eq!(
            describe_entries(Walk::new(root, Links::Followed).limit(5)),
            [
                "a",
                "b",
                "a/up",
                "a/up/a",
                "a/up/b",
                "the folder contains more than 5 files and subfolders"
            ]
        );
        let missing = root.join("c");
        let list_error = list(&missing, Links::Refused).find_map(Result::err).expect("an error");
        assert_eq!(
            (list_error.folder, list_error.error.kind()),
            (missing, io::ErrorKind::NotFound)
        );
    }
}
