//! Locks a grades folder, so that only one `grader` process writes to it at a time.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::terminal;

const LOCK_FILE: &str = ".lock";

/// An exclusive lock on a grades folder. The lock is released on drop.
#[derive(Debug)]
pub(crate) struct FolderLock {
    file: File,
    folder: PathBuf,
    /// Whether this process created the grades folder.
    is_new: bool,
}

impl FolderLock {
    /// Creates `folder` if it does not exist, and locks it. Fails if another process holds the
    /// lock.
    pub(crate) fn acquire(folder: &Path) -> Result<Self> {
        let path = folder.display();
        let is_new = folder.symlink_metadata().is_err();
        let open = || File::options().append(true).create(true).open(folder.join(LOCK_FILE));
        let file = fs::create_dir_all(folder).and_then(|()| open()).map_err(|error| {
            Stop::new(WRITE_FAILED, format!("cannot write reports to the folder `{path}`: {error}"))
        })?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(Stop::usage(format!(
                    "another `grader` process is writing to the folder `{path}`. Wait until that \
                     process finishes, or choose a different folder with `--out`"
                )));
            }
            // Only warn, because some network file systems do not support locks.
            Err(TryLockError::Error(error)) => terminal::warn(&format!(
                "cannot lock the folder `{path}`: {error}. Make sure that no other `grader` \
                 process writes to this folder at the same time"
            )),
        }
        Ok(Self { file, folder: folder.to_owned(), is_new })
    }
}

impl Drop for FolderLock {
    fn drop(&mut self) {
        // Remove the folder if this process created it and it contains only the lock file, so that
        // a rejected command leaves no empty folder behind.
        if self.is_new && confine::walk::entries(&self.folder).nth(1).is_none() {
            let _ = fs::remove_file(self.folder.join(LOCK_FILE))
                .and_then(|()| fs::remove_dir(&self.folder));
        }
        // Unlock explicitly, because closing the file is not enough. A subprocess that another
        // thread is spawning at this moment inherits the open file, and holds the lock until it
        // calls `exec`.
        let _ = self.file.unlock();
    }
}
