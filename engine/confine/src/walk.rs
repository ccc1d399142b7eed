//! Lists and walks folders that others may have made, within bounds.
//!
//! A folder may hold millions of files, or a link to itself. So a walk reads a limited number of
//! entries, and its caller says whether links are followed.

use std::collections::VecDeque;
use std::ffi::OsStr;
use std::fs::{self, FileType};
use std::io;
use std::path::{Path, PathBuf};

use crate::files::Links;

/// The entries that a walk reads, unless it gets another [limit](Walk::limit).
const MAX_ENTRIES: usize = 1_000_000;

/// A file, folder or link that a walk has found.
#[derive(Debug)]
pub struct Entry {
    /// The walk's root, joined with [`relative`](Self::relative).
    pub path: PathBuf,
    /// Its path below the root.
    pub relative: PathBuf,
    /// Its type. For a link that is followed and leads somewhere, that of its target.
    pub kind: FileType,
}

impl Entry {
    /// The last part of its path.
    pub fn name(&self) -> &OsStr {
        self.relative.file_name().unwrap_or_default()
    }

    /// Whether its name begins with a dot.
    pub fn is_hidden(&self) -> bool {
        self.name().as_encoded_bytes().starts_with(b".")
    }

    /// The number of its path's parts below the root: 1 for an entry of the root itself.
    pub fn depth(&self) -> usize {
        self.relative.iter().count()
    }
}

/// A folder that could not be listed whole. The walk goes on with what it has read.
#[derive(Debug)]
pub struct Unlisted {
    /// The folder, joined to the walk's root.
    pub folder: PathBuf,
    /// The cause, of the kind `QuotaExceeded` if the walk has reached its limit.
    pub error: io::Error,
}

impl From<Unlisted> for io::Error {
    fn from(unlisted: Unlisted) -> Self {
        unlisted.error
    }
}

/// All entries below a folder: breadth first, and by name within each folder.
pub struct Walk<'a> {
    root: &'a Path,
    links: Links,
    enters: Box<dyn Fn(&Entry) -> bool + 'a>,
    limit: usize,
    read: usize,
    /// The folders that are still to be listed, relative to the root.
    folders: VecDeque<PathBuf>,
    found: VecDeque<Entry>,
}

impl<'a> Walk<'a> {
    /// Walks `root`, which itself may be a link. With [`Links::Refused`], a link below it is an
    /// entry like a file.
    pub fn new(root: &'a Path, links: Links) -> Self {
        let (folders, found) = ([PathBuf::new()].into(), VecDeque::new());
        Self {
            root,
            links,
            enters: Box::new(|_| true),
            limit: MAX_ENTRIES,
            read: 0,
            folders,
            found,
        }
    }

    /// Looks only into the folders that `enters` accepts. The others are still entries.
    #[must_use]
    pub fn entering(self, enters: impl Fn(&Entry) -> bool + 'a) -> Self {
        Self { enters: Box::new(enters), ..self }
    }

    /// Reads at most `limit` entries in all.
    #[must_use]
    pub fn limit(self, limit: usize) -> Self {
        Self { limit, ..self }
    }

    fn list(&mut self, folder: &Path, relative: &Path) -> io::Result<()> {
        for entry in fs::read_dir(folder)? {
            if self.read == self.limit {
                let why = format!("more than {} files", self.limit);
                return Err(io::Error::new(io::ErrorKind::QuotaExceeded, why));
            }
            self.read += 1;
            let entry = entry?;
            let (path, mut kind) = (entry.path(), entry.file_type()?);
            if kind.is_symlink() && self.links == Links::Followed {
                kind = path.metadata().map_or(kind, |target| target.file_type());
            }
            self.found.push_back(Entry { path, relative: relative.join(entry.file_name()), kind });
        }
        Ok(())
    }
}

impl Iterator for Walk<'_> {
    type Item = Result<Entry, Unlisted>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.found.is_empty() {
            let relative = self.folders.pop_front()?;
            let mut folder = self.root.to_owned();
            folder.extend(&relative);
            let listed = self.list(&folder, &relative);
            self.found.make_contiguous().sort_by(|a, b| a.path.as_os_str().cmp(b.path.as_os_str()));
            if let Err(error) = listed {
                return Some(Err(Unlisted { folder, error }));
            }
        }
        let entry = self.found.pop_front()?;
        if entry.kind.is_dir() && (self.enters)(&entry) {
            self.folders.push_back(entry.relative.clone());
        }
        Some(Ok(entry))
    }
}

/// The entries of `folder` alone.
pub fn list(folder: &Path, links: Links) -> Walk<'_> {
    Walk::new(folder, links).entering(|_| false)
}

/// The entries of `folder` alone, as far as it can be read. No link is followed.
pub fn entries(folder: impl AsRef<Path>) -> std::vec::IntoIter<Entry> {
    list(folder.as_ref(), Links::Refused).flatten().collect::<Vec<_>>().into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(walk: Walk<'_>) -> Vec<String> {
        let show = |entry: Entry| entry.relative.display().to_string();
        walk.map(|entry| entry.map_or_else(|unlisted| unlisted.error.to_string(), show)).collect()
    }

    #[test]
    fn a_loop_of_links_is_left_alone_or_ends_at_the_limit() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path();
        fs::create_dir(root.join("a")).expect("made");
        fs::write(root.join("b"), "").expect("written");
        std::os::unix::fs::symlink("..", root.join("a/up")).expect("linked");
        assert_eq!(shown(Walk::new(root, Links::Refused).limit(3)), ["a", "b", "a/up"]);
        assert_eq!(shown(list(root, Links::Followed)), ["a", "b"]);
        assert_eq!(
            shown(Walk::new(root, Links::Followed).limit(5)),
            ["a", "b", "a/up", "a/up/a", "a/up/b", "more than 5 files"]
        );
        let missing = root.join("c");
        let unlisted = list(&missing, Links::Refused).find_map(Result::err).expect("an error");
        assert_eq!((unlisted.folder, unlisted.error.kind()), (missing, io::ErrorKind::NotFound));
    }
}
