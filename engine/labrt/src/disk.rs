//! A disk that is slow at a chosen moment: a thread that writes a file is held up in the middle.
//!
//! A write is usually over in an instant, so nobody sees what a crash or a stall in the middle of
//! it leaves behind. Here a test chooses the instant. It sees each call of the C library's `write`
//! for a regular file, which is what the standard library's files use; on Linux only.
//!
//! ```
//! use labrt::disk::{self, Disk, Held};
//!
//! /// Stops half-way through each write.
//! struct Halting;
//!
//! impl Disk for Halting {
//!     fn holds_up(&self, _inode: u64, bytes: usize) -> Option<Held> {
//!         Some(Held { after: bytes / 2, wait: Box::new(std::thread::yield_now) })
//!     }
//! }
//!
//! disk::set(Halting);
//! let file = tempfile::NamedTempFile::new().unwrap();
//! std::fs::write(&file, "all of it arrives").unwrap();
//! assert_eq!(std::fs::read_to_string(&file).unwrap(), "all of it arrives");
//! ```

use std::sync::OnceLock;

/// Decides which writes are held up. It must not write to files itself.
pub trait Disk: Send + Sync {
    /// A thread is about to write so many bytes to the file with this inode number; none when it is
    /// not held up.
    fn holds_up(&self, inode: u64, bytes: usize) -> Option<Held>;
}

/// How a write is held up.
pub struct Held {
    /// How many bytes are written before.
    pub after: usize,
    /// Returns when the rest may be written.
    pub wait: Box<dyn FnOnce()>,
}

static DISK: OnceLock<Box<dyn Disk>> = OnceLock::new();

/// Lets `disk` decide for this process from now on. Only the first call counts.
pub fn set(disk: impl Disk + 'static) {
    let _ = DISK.set(Box::new(disk));
}

/// Returns the disk that decides, if one is set.
pub(crate) fn get() -> Option<&'static dyn Disk> {
    DISK.get().map(AsRef::as_ref)
}
