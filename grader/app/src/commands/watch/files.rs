//! Detects changes to the files of a submission.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};
use std::{fs, mem};

use confine::files::Links;
use confine::walk::{self, Walk};

use crate::terminal;

/// Interval at which the submission's files are polled for changes. File system notifications would
/// save nothing for so few files, and they do not work on network folders.
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// Maximum number of files that are polled for changes.
const MAX_WATCHED_FILES: usize = 20_000;

/// The modification time and the size in bytes of each watched file.
type FileSnapshot = BTreeMap<PathBuf, (Option<SystemTime>, u64)>;

/// The files of a submission, and its settings file.
pub(super) struct WatchedFiles {
    folder: PathBuf,
    settings: Option<PathBuf>,
    /// The files and folders that a round writes. If they were watched, a round would stop itself.
    outputs: Vec<PathBuf>,
    /// The files at the start of the latest round.
    tested: FileSnapshot,
    /// The files at the latest poll.
    polled: FileSnapshot,
    polled_at: Instant,
}

impl WatchedFiles {
    pub(super) fn new(folder: &Path, settings: Option<&Path>, outputs: Vec<PathBuf>) -> Self {
        let mut files = Self {
            folder: folder.canonicalize().unwrap_or_else(|_| folder.to_owned()),
            settings: settings.map(Path::to_owned),
            outputs,
            tested: FileSnapshot::new(),
            polled: FileSnapshot::new(),
            polled_at: Instant::now(),
        };
        files.accept_changes();
        files
    }

    pub(super) fn warn_if_too_many(&self) {
        if self.tested.len() == MAX_WATCHED_FILES {
            terminal::warn(&format!(
                "only the first {MAX_WATCHED_FILES} files of the submission are watched. Move \
                 large folders that are not part of your code out of the submission"
            ));
        }
    }

    /// Treats the current files as tested, so that only later changes are reported.
    pub(super) fn accept_changes(&mut self) {
        self.tested = self.snapshot();
    }

    /// Returns `true` once for each change to the files.
    ///
    /// The files must be the same in two consecutive polls, because an editor empties a file before
    /// writing it, and a checkout takes time.
    pub(super) fn poll(&mut self) -> bool {
        if self.polled_at.elapsed() < POLL_INTERVAL {
            return false;
        }
        let current = self.snapshot();
        let previous = mem::replace(&mut self.polled, current);
        self.polled_at = Instant::now();
        let has_changed = self.polled == previous && self.polled != self.tested;
        if has_changed {
            self.tested = previous;
        }
        has_changed
    }

    /// Returns a snapshot of the files. Hidden files, outputs and cargo's `target` folder are
    /// skipped.
    fn snapshot(&self) -> FileSnapshot {
        let outputs: Vec<PathBuf> = self.outputs.iter().flat_map(fs::canonicalize).collect();
        let is_watched = |entry: &walk::Entry| {
            entry.name() != "target" && !entry.is_hidden() && !outputs.contains(&entry.path)
        };
        let entries = Walk::new(&self.folder, Links::Refused).entering(is_watched);
        let stamp = |path: PathBuf| {
            let metadata =
                fs::symlink_metadata(&path).ok().filter(|metadata| !metadata.is_dir())?;
            Some((path, (metadata.modified().ok(), metadata.len())))
        };
        let explicit_paths = self.settings.iter().chain([&self.folder]).cloned();
        explicit_paths
            .chain(entries.flatten().filter(is_watched).map(|entry| entry.path))
            .filter_map(stamp)
            .take(MAX_WATCHED_FILES)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watch_detects_source_changes_but_ignores_outputs_and_target_and_git_folders() {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |file: &str, text: &str| {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a parent")).expect("made");
            fs::write(path, text).expect("written");
        };
        write("src/lib.rs", "one");
        let outputs = ["src/../report.json", "logs"].map(|name| folder.path().join(name));
        let files = WatchedFiles::new(folder.path(), None, outputs.into());
        assert_eq!(files.tested.len(), 1);
        for ignored in ["target/debug/x", ".git/index", "report.json", "logs/1.log"] {
            write(ignored, "new");
        }
        assert_eq!(files.snapshot(), files.tested);
        write("src/lib.rs", "longer");
        assert_ne!(files.snapshot(), files.tested);
    }
}
