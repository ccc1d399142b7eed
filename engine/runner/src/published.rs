//! What the scheduler gave to the processes of a run, published for its judge.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use protocol::Schedule;
use tempfile::TempDir;

/// The file, in a folder that the run can only read.
#[derive(Debug)]
pub(crate) struct Published {
    folder: TempDir,
    file: PathBuf,
}

impl Published {
    /// In `temp`.
    pub(crate) fn new(temp: &Path) -> io::Result<Self> {
        let folder = confine::place::open_folder("schedule-", temp)?;
        let file = folder.path().join("schedule.json");
        Ok(Self { folder, file })
    }

    /// The folder.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// The file.
    pub(crate) fn file(&self) -> &Path {
        &self.file
    }

    /// Replaces it as a whole. Where that fails, the old one stands, and is seen to be old.
    pub(crate) fn write(&self, schedule: &Schedule) {
        let new = self.folder.path().join("new");
        let text = serde_json::to_vec(schedule).unwrap_or_default();
        let _ = fs::write(&new, text)
            // The run has another user id, which our umask may shut out.
            .and_then(|()| fs::set_permissions(&new, Permissions::from_mode(0o644)))
            .and_then(|()| fs::rename(&new, &self.file));
    }
}
