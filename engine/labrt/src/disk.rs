//! Simulates a slow disk by stalling a thread in the middle of a file write.
//!
//! A write normally finishes almost instantly, so a crash or stall rarely leaves a partly written
//! file. This module lets a test choose where a write stalls. It intercepts every call to the C
//! library's `write` on a regular file, which is the function that `std::fs` uses.
//!
//! ```
//! use labrt::disk::{self, Disk, Held};
//!
//! /// Stalls halfway through each write.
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

/// Decides which file writes are stalled. An implementation must not write to files itself.
pub trait Disk: Send + Sync {
    /// Called before a thread writes `bytes` bytes to the file with the inode number `inode`.
    /// Returns how to stall the write, or `None` to let it proceed normally.
    fn holds_up(&self, inode: u64, bytes: usize) -> Option<Held>;
}

/// Describes where a file write stalls, and when it continues.
pub struct Held {
    /// Number of bytes that are written before the write stalls.
    pub after: usize,
    /// Callback that blocks until the remaining bytes may be written.
    pub wait: Box<dyn FnOnce()>,
}

static DISK: OnceLock<Box<dyn Disk>> = OnceLock::new();

/// Installs `disk` to control the file writes of this process. Only the first call has an effect.
pub fn set(disk: impl Disk + 'static) {
    let _ = DISK.set(Box::new(disk));
}

/// Returns the `Disk` that was installed with `set`, if any.
pub(crate) fn installed_disk() -> Option<&'static dyn Disk> {
    DISK.get().map(AsRef::as_ref)
}
