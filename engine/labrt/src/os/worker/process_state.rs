//! Detects whether a run has changed the parts of the process that a snapshot does not cover.

use std::env;
use std::ffi::OsString;
use std::path::PathBuf;

use crate::os::memory::page_bytes;

/// Number of file descriptors that are checked. The kernel always assigns the lowest free number.
const CHECKED_FILE_COUNT: usize = 128;

/// Maximum amount of memory that a worker may have touched. The memory stays in use, and counts
/// toward the memory limit of the next run.
const MAX_TOUCHED_BYTES: usize = 64 << 20;

/// The state in the C library and in the kernel that safe Rust can change.
#[derive(PartialEq, Eq)]
pub(super) struct ProcessState {
    variables: Vec<(OsString, OsString)>,
    working_dir: Option<PathBuf>,
    is_file_open: [bool; CHECKED_FILE_COUNT],
}

impl ProcessState {
    /// Reads the current state. Returns `None` if the kernel does not report it.
    pub(super) fn read() -> Option<Self> {
        let mut files: [libc::pollfd; CHECKED_FILE_COUNT] =
            std::array::from_fn(|fd| libc::pollfd { fd: fd as u16 as _, events: 0, revents: 0 });
        // SAFETY: The pointer and the length describe a valid array.
        let is_reported = unsafe { libc::poll(files.as_mut_ptr(), files.len() as _, 0) } >= 0;
        is_reported.then(|| Self {
            variables: env::vars_os().collect(),
            working_dir: env::current_dir().ok(),
            is_file_open: files.map(|file| file.revents & libc::POLLNVAL == 0),
        })
    }

    /// Returns whether the process still has this state, and still uses little memory.
    pub(super) fn is_unchanged(&self) -> bool {
        touched_bytes() <= MAX_TOUCHED_BYTES && Self::read().as_ref() == Some(self)
    }
}

/// Estimates the memory that this process has touched from its page faults. The peak memory that
/// the kernel reports is no use here, because it includes the parent's memory before `exec`.
fn touched_bytes() -> usize {
    // SAFETY: `rusage` consists of integers, and `getrusage` writes only to that variable.
    let usage = unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_SELF, &raw mut usage);
        usage
    };
    (usage.ru_minflt as usize).saturating_mul(page_bytes())
}
