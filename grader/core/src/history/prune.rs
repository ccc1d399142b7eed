//! Removes sessions that are too old or too many.

use std::fs;
use std::io;
use std::time::{Duration, SystemTime};

use confine::walk;
use jiff::{SignedDuration, Timestamp};

use super::{Entry, Store, UNFINISHED};

/// How many sessions stay, and how long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// Days since a session began.
    pub days: u32,
    /// Sessions of all submissions.
    pub sessions: usize,
}

impl Default for Retention {
    fn default() -> Self {
        Self { days: 90, sessions: 200 }
    }
}

/// Age at which an unfinished folder is given up: it will never be finished.
const GIVEN_UP: Duration = Duration::from_hours(24);

impl Store {
    /// Removes sessions that are too old at the moment `now`, and those that are too many.
    ///
    /// # Errors
    /// When a session cannot be removed.
    pub fn prune(&self, now: Timestamp) -> io::Result<()> {
        let kept = SignedDuration::from_hours(24 * i64::from(self.keep.days));
        let oldest = now.checked_sub(kept).unwrap_or(Timestamp::MIN);
        let entries = self.entries();
        let goes = |(place, entry): &(usize, &Entry)| {
            *place >= self.keep.sessions || entry.started < oldest
        };
        for (_, entry) in entries.iter().enumerate().filter(goes) {
            self.remove(entry)?;
        }
        self.remove_unfinished()
    }

    /// Removes a session. One that another grader has removed meanwhile is gone, too.
    ///
    /// # Errors
    /// When it cannot be removed.
    pub fn remove(&self, entry: &Entry) -> io::Result<()> {
        match fs::remove_dir_all(self.folder().join(&entry.id)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Removes the unfinished folders that killed graders have left behind.
    fn remove_unfinished(&self) -> io::Result<()> {
        for folder in walk::entries(self.folder()) {
            let is_old = |changed: SystemTime| changed.elapsed().is_ok_and(|age| age > GIVEN_UP);
            let changed = folder.path.symlink_metadata().and_then(|metadata| metadata.modified());
            let is_unfinished = folder.name().to_string_lossy().starts_with(UNFINISHED);
            if is_unfinished && changed.is_ok_and(is_old) {
                fs::remove_dir_all(folder.path)?;
            }
        }
        Ok(())
    }
}
