//! Creates and removes the private temporary folder of a run.
//!
//! A killed run cannot clean up its files. A run with real processes is killed when it times out,
//! or when the grader does not need its result. The process that monitors the run therefore removes
//! the folder.

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

use confine::Job;
use confine::owner::name_prefix;

use crate::remove::remove_folder;

/// Maximum number of attempts to remove a run's folder. Retries are needed because a killed process
/// may write files until the kernel has terminated it.
const MAX_REMOVE_ATTEMPTS: u32 = 20;
const RETRY_DELAY: Duration = Duration::from_millis(5);

/// The temporary folder of a run, which is removed on drop.
pub(crate) struct ScratchFolder(PathBuf);

impl ScratchFolder {
    /// Creates a folder inside `temp`. The folder is owned by the user of `job`.
    pub(crate) fn new(temp: &Path, job: Option<&Job>) -> io::Result<Self> {
        let private = Permissions::from_mode(0o700);
        let folder = tempfile::Builder::new()
            .prefix(&name_prefix("run"))
            .permissions(private)
            .tempdir_in(temp)?;
        job.map_or(Ok(()), |job| job.transfer_ownership(folder.path()))?;
        Ok(Self(folder.keep()))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for ScratchFolder {
    fn drop(&mut self) {
        for _ in 0..MAX_REMOVE_ATTEMPTS {
            match remove_folder(&self.0) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => sleep(RETRY_DELAY),
                _ => return,
            }
        }
    }
}
