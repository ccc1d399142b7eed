//! The folder into which archives and commits are unpacked. It stays, since replay lines name it.

use std::fs::{self, File, TryLockError};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::files;
use crate::{Error, Result};

/// Part of every stamp. Raise it when an archive unpacks to other files than before.
const VERSION: u32 = 2;

/// A folder that is made when something is first put into it.
#[derive(Clone, Debug)]
pub struct Workspace(PathBuf);

impl Workspace {
    /// The workspace in `folder`.
    pub fn new(folder: &Path) -> Self {
        Self(files::absolute(folder))
    }

    /// The part of it for the student or the archive called `name`.
    #[must_use]
    pub fn part(&self, name: &str) -> Self {
        Self(self.0.join(files::folder_name(name)))
    }

    /// The path of its folder.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Whether the folder was last [filled](Self::fill) from a source with this `stamp`.
    pub fn has(&self, stamp: &str) -> bool {
        let name = self.path().file_name().unwrap_or_default();
        let record = fs::read(self.path().with_file_name(format!(".{}.json", name.display())));
        let begins = format!("[{},", serde_json::json!(format!("{VERSION} {stamp}")));
        record.is_ok_and(|record| record.starts_with(begins.as_bytes()))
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
            let folder = self.0.display();
            Error::Write(format!("cannot unpack into {folder}: {error}; {advice}"))
        })
    }

    fn try_fill<T: Serialize + DeserializeOwned>(
        &self,
        stamp: &str,
        fill: impl FnOnce(&Path) -> io::Result<T>,
    ) -> io::Result<(PathBuf, T)> {
        let (parent, name) = (self.0.parent().unwrap_or(&self.0), self.0.file_name());
        fs::create_dir_all(parent)?;
        let name = name.unwrap_or_default();
        let folder = parent.canonicalize()?.join(name);
        let record = folder.with_file_name(format!(".{}.json", name.display()));
        // Shards of one run may unpack the same archive at once. Some file systems have no locks.
        let lock = File::options().append(true).create(true).open(&record)?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            lock.lock()?;
        }
        let stamp = format!("{VERSION} {stamp}");
        let before = serde_json::from_slice::<(String, T)>(&fs::read(&record)?);
        let value = match before {
            Ok((before, value)) if before == stamp && folder.is_dir() => value,
            _ => {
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

/// A text that changes whenever `file` does.
pub(super) fn stamp(file: &Path) -> String {
    let of = |it: fs::Metadata| (it.ino(), it.len(), it.mtime(), it.ctime(), it.ctime_nsec());
    format!("{:?}", file.metadata().ok().map(of))
}
