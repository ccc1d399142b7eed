//! Keeps `/proc/self` readable for a confined program.

use std::fs::File;
use std::io;
use std::sync::Mutex;

/// Keeps `/proc/self`, or a file in it, readable until this process exits. A confined program must
/// call this function before it reads such a path.
///
/// Landlock grants access to inodes, not to paths. When memory is low, the kernel may evict an
/// inode of `/proc` and later create a new inode that landlock does not recognize. This function
/// keeps the file open, which prevents the eviction.
///
/// # Errors
/// Fails if `path` does not exist or is not readable.
pub fn hold(path: &str) -> io::Result<()> {
    static OPEN_FILES: Mutex<Vec<File>> = Mutex::new(Vec::new());
    let file = File::open(path)?;
    OPEN_FILES.lock().unwrap_or_else(std::sync::PoisonError::into_inner).push(file);
    Ok(())
}
