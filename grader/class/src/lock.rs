//! The right to write to a grades folder, which one call has at a time.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::terminal;

const FILE: &str = ".lock";

/// The lock on a grades folder, which is held until this is dropped.
#[derive(Debug)]
pub struct FolderLock {
    file: File,
    folder: PathBuf,
    /// Whether this call has made the folder.
    is_new: bool,
}

impl FolderLock {
    /// Makes `folder` unless it is there, and locks it. Fails if another call has it.
    pub fn take(folder: &Path) -> Result<Self> {
        let shown = folder.display();
        let is_new = folder.symlink_metadata().is_err();
        let open = || File::options().append(true).create(true).open(folder.join(FILE));
        let file = fs::create_dir_all(folder).and_then(|()| open()).map_err(|error| {
            Stop::new(
                WRITE_FAILED,
                format!("cannot write reports into the folder {shown}: {error}"),
            )
        })?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(Stop::usage(format!(
                    "another grader is writing to {shown}; wait for it, or choose another --out"
                )));
            }
            // Some network file systems have no locks.
            Err(TryLockError::Error(error)) => terminal::warn(&format!(
                "cannot lock {shown}: {error}; see to it that no other grader writes there"
            )),
        }
        Ok(Self { file, folder: folder.to_owned(), is_new })
    }
}

impl Drop for FolderLock {
    fn drop(&mut self) {
        // A call that was refused leaves no empty folder behind.
        if self.is_new && confine::walk::entries(&self.folder).nth(1).is_none() {
            let _ =
                fs::remove_file(self.folder.join(FILE)).and_then(|()| fs::remove_dir(&self.folder));
        }
        // Closing the file is not enough: a process that another thread starts at this moment has
        // it open, and thereby locked, until it executes its program.
        let _ = self.file.unlock();
    }
}
