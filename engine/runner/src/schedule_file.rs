//! Publishes the CPU time and the waiting time of a run's threads in a file that the run's judge
//! reads. A second file contains the time that the run has lost to the machine's load.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use protocol::Schedule;
use protocol::lost_time::LostTime;
use tempfile::TempDir;

/// A file with the scheduling statistics of a run's threads. The file is in a folder that is
/// read-only for the run.
#[derive(Debug)]
pub(crate) struct ScheduleFile {
    folder: TempDir,
    file: PathBuf,
}

impl ScheduleFile {
    /// Creates a folder for the schedule file inside `temp`.
    pub(crate) fn new(temp: &Path) -> io::Result<Self> {
        let folder = confine::place::open_folder("schedule-", temp)?;
        let file = folder.path().join("schedule.json");
        Ok(Self { folder, file })
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn file(&self) -> &Path {
        &self.file
    }

    /// Atomically replaces the file's content with `schedule`. If that fails, the old content
    /// remains, and its timestamp shows that it is outdated.
    pub(crate) fn write(&self, schedule: &Schedule) {
        self.replace(&self.file, &serde_json::to_vec(schedule).unwrap_or_default());
    }

    /// Atomically replaces the file that tells the judge how long the machine's load has delayed
    /// the run.
    pub(crate) fn write_lost_time(&self, lost_time: LostTime) {
        let text = serde_json::to_vec(&lost_time).unwrap_or_default();
        self.replace(&LostTime::file(&self.file), &text);
    }

    fn replace(&self, file: &Path, text: &[u8]) {
        let new_file = self.folder.path().join("new");
        let _ = fs::write(&new_file, text)
            // Make the file readable by all users, because the run has a different user ID and the
            // umask may exclude it.
            .and_then(|()| fs::set_permissions(&new_file, Permissions::from_mode(0o644)))
            .and_then(|()| fs::rename(&new_file, file));
    }
}
