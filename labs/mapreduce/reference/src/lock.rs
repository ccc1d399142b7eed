//! Implements a lock file, which at most one process can hold at a time.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// An acquired lock file. Dropping this value removes the file. If the process dies, the operating
/// system releases the lock.
#[derive(Debug)]
pub(crate) struct LockFile {
    path: PathBuf,
    /// The open file, which holds the lock until it is closed.
    _file: File,
}

impl LockFile {
    /// Tries to acquire the lock file at `path`. Returns `None` if the file is already locked.
    pub(crate) fn try_acquire(path: &Path) -> io::Result<Option<Self>> {
        loop {
            let file = OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
            match file.try_lock() {
                Ok(()) => {}
                Err(TryLockError::WouldBlock) => return Ok(None),
                Err(TryLockError::Error(error)) => return Err(error),
            }
            // The previous holder of the lock may have removed the file after this process opened
            // it. In that case, retry with a new file.
            if is_same_file(&file, path)? {
                return Ok(Some(Self { path: path.to_owned(), _file: file }));
            }
        }
    }
}

/// Returns whether `path` refers to the open `file`.
fn is_same_file(file: &File, path: &Path) -> io::Result<bool> {
    let file = file.metadata()?;
    match std::fs::metadata(path) {
        Ok(metadata) => Ok((metadata.dev(), metadata.ino()) == (file.dev(), file.ino())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(error),
    }
}

impl Drop for LockFile {
    fn drop(&mut self) {
        // Ignore errors, because the lock can be acquired again even if the file still exists.
        let _ = std::fs::remove_file(&self.path);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_file_can_be_acquired_again_only_after_release() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("lock");
        let lock = LockFile::try_acquire(&path).expect("a lock").expect("free");
        assert!(LockFile::try_acquire(&path).expect("a look").is_none());
        drop(lock);
        assert!(!path.exists());
        assert!(LockFile::try_acquire(&path).expect("a lock").is_some());
    }

    #[test]
    fn stale_lock_file_can_be_acquired() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("lock");
        std::fs::write(&path, "").expect("written");
        assert!(LockFile::try_acquire(&path).expect("a lock").is_some());
    }

    #[test]
    fn two_threads_never_hold_the_lock_file_at_the_same_time() {
        use std::sync::atomic::{AtomicU32, Ordering};

        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("lock");
        let holders = AtomicU32::new(0);
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for _ in 0..500 {
                        if let Some(_lock) = LockFile::try_acquire(&path).expect("a look") {
                            assert_eq!(holders.fetch_add(1, Ordering::SeqCst), 0);
                            holders.fetch_sub(1, Ordering::SeqCst);
                        }
                    }
                });
            }
        });
    }
}
