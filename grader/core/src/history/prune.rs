//! Removes the stored sessions that exceed the age limit or the count limit.

use std::collections::HashMap;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::time::{Duration, SystemTime};

use confine::walk;
use jiff::{SignedDuration, Timestamp};

use super::{HistoryStore, SessionSummary, UNFINISHED_PREFIX};

/// Limits on the number and the age of stored sessions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Retention {
    /// Maximum age of a session in days, measured from its start.
    pub(crate) max_days: u32,
    /// Maximum number of stored sessions of each submission. The sessions of `grader watch` are
    /// counted separately, because every saved file adds a session.
    pub(crate) max_sessions: usize,
}

impl Default for Retention {
    fn default() -> Self {
        Self { max_days: 90, max_sessions: 200 }
    }
}

/// Age after which an unfinished session folder is considered abandoned and is removed.
const MAX_UNFINISHED_AGE: Duration = Duration::from_hours(24);

impl HistoryStore {
    /// Removes the sessions that are too old at the time `now`, and the oldest sessions beyond the
    /// count limit. Also removes the failure memories that exceed the age limit.
    ///
    /// # Errors
    /// Fails if a session cannot be removed.
    pub(crate) fn prune(&self, now: Timestamp) -> io::Result<()> {
        let max_age = SignedDuration::from_hours(24 * i64::from(self.retention.max_days));
        let cutoff = now.checked_sub(max_age).unwrap_or(Timestamp::MIN);
        let mut counts = HashMap::new();
        for entry in self.entries() {
            let count = counts.entry((entry.path.clone(), entry.from_watch)).or_insert(0);
            *count += 1;
            if *count > self.retention.max_sessions || entry.started < cutoff {
                self.remove(&entry)?;
            }
        }
        for memory in self.failure_memories() {
            if fs::metadata(&memory.0).is_ok_and(|file| file.mtime() < cutoff.as_second()) {
                memory.forget()?;
            }
        }
        self.remove_unfinished()
    }

    /// Removes a session. Also succeeds if another `grader` process has already removed the
    /// session.
    ///
    /// # Errors
    /// Fails if the session's folder cannot be removed.
    pub fn remove(&self, entry: &SessionSummary) -> io::Result<()> {
        match fs::remove_dir_all(self.folder().join(&entry.id)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Removes old unfinished session folders, which `grader` leaves behind if it is killed while
    /// saving.
    fn remove_unfinished(&self) -> io::Result<()> {
        for folder in walk::entries(self.folder()) {
            let is_old =
                |modified: SystemTime| modified.elapsed().is_ok_and(|age| age > MAX_UNFINISHED_AGE);
            let modified = folder.path.symlink_metadata().and_then(|metadata| metadata.modified());
            let is_unfinished = folder.name().to_string_lossy().starts_with(UNFINISHED_PREFIX);
            if is_unfinished && modified.is_ok_and(is_old) {
                fs::remove_dir_all(folder.path)?;
            }
        }
        Ok(())
    }
}
