//! The folder into which archives and commits are unpacked. It stays, since replay lines name it.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::edits::Edit;
use crate::files;
use crate::{Error, Result};

/// Part of every stamp. Raise it when an archive unpacks to other files than before.
const VERSION: u32 = 2;

/// A folder that is made when something is first put into it.
#[derive(Clone, Debug)]
pub struct Workspace {
    folder: PathBuf,
    /// The folder of the whole workspace, if [edits](super::edits) in it are kept.
    root: Option<PathBuf>,
}

impl Workspace {
    /// The workspace in `folder`.
    pub fn new(folder: &Path) -> Self {
        Self { folder: files::absolute(folder), root: None }
    }

    /// The workspace of a class in `folder`, in which a refill keeps what a person has edited.
    pub(crate) fn of_class(folder: &Path) -> Self {
        Self { root: Some(files::absolute(folder)), ..Self::new(folder) }
    }

    /// The part of it for the student or the archive called `name`.
    #[must_use]
    pub fn part(&self, name: &str) -> Self {
        Self { folder: self.folder.join(files::folder_name(name)), root: self.root.clone() }
    }

    /// The path of its folder.
    pub fn path(&self) -> &Path {
        &self.folder
    }

    /// Whether the folder was last [filled](Self::fill) from a source with this `stamp`.
    pub fn has(&self, stamp: &str) -> bool {
        let begins = format!("[{},", serde_json::json!(format!("{VERSION} {stamp}")));
        fs::read(record_of(&self.folder)).is_ok_and(|record| record.starts_with(begins.as_bytes()))
    }

    /// Lets `fill` fill the empty folder, unless that was done from a source with the same
    /// `stamp`. Returns the folder and what `fill` returned.
    pub fn fill<T: Serialize + DeserializeOwned>(
        &self,
        stamp: &str,
        fill: impl FnOnce(&Path) -> io::Result<T>,
    ) -> Result<(PathBuf, T)> {
        self.try_fill(stamp, fill).map_err(|error| {
            let advice = "see that it has room and can be written, and run the command again";
            let folder = self.folder.display();
            Error::Write(format!("cannot unpack into {folder}: {error}; {advice}"))
        })
    }

    fn try_fill<T: Serialize + DeserializeOwned>(
        &self,
        stamp: &str,
        fill: impl FnOnce(&Path) -> io::Result<T>,
    ) -> io::Result<(PathBuf, T)> {
        let (parent, name) =
            (self.folder.parent().unwrap_or(&self.folder), self.folder.file_name());
        fs::create_dir_all(parent)?;
        let folder = parent.canonicalize()?.join(name.unwrap_or_default());
        let record = record_of(&folder);
        // Shards of one run may unpack the same archive at once. Some file systems have no locks.
        let lock = File::options().append(true).create(true).open(&record)?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            lock.lock()?;
        }
        let stamp = format!("{VERSION} {stamp}");
        // An inventory may follow the first value.
        let bytes = fs::read(&record)?;
        let before = <(String, T)>::deserialize(&mut serde_json::Deserializer::from_slice(&bytes));
        let value = match before {
            Ok((before, value)) if before == stamp && folder.is_dir() => value,
            _ => {
                if let Some(root) = &self.root
                    && let Some(edit) = Edit::of(&self.folder)
                {
                    edit.set_aside(root)?;
                }
                lock.set_len(0)?;
                if folder.exists() {
                    fs::remove_dir_all(&folder)?;
                }
                fs::create_dir(&folder)?;
                let value = fill(&folder)?;
                fs::write(&record, serde_json::to_vec(&(stamp, &value))?)?;
                value
            }
        };
        // A process that another thread starts just now has the file open, too.
        let _ = lock.unlock();
        Ok((folder, value))
    }
}

/// The file that says from which source `folder` was filled.
pub(super) fn record_of(folder: &Path) -> PathBuf {
    folder.with_file_name(format!(".{}.json", folder.file_name().unwrap_or_default().display()))
}

/// A text that changes whenever `file` does.
pub(super) fn stamp(file: &Path) -> String {
    let of = |it: fs::Metadata| (it.ino(), it.len(), it.mtime(), it.ctime(), it.ctime_nsec());
    format!("{:?}", file.metadata().ok().map(of))
}
