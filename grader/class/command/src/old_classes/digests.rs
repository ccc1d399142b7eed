//! Computes the digests (content hashes) that identify the submissions of a class.
//!
//! Stored grades, answers, submission times and exports refer to these digests. Versions up to 1.1
//! computed them differently. Those versions also hashed clutter, such as build output, and hashed
//! an error message if the files could not be read. When a class from such a version is first
//! opened, each submission therefore keeps its legacy digest until its content changes.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::time::SystemTime;

use class_import_export::facts::{Facts, FormerDigests};

use crate::build;
use crate::plan::submission::Source;

/// Names of the files whose presence shows that a folder already contains the grading records of a
/// class.
const CLASS_MARKER_FILES: [&str; 2] = ["journal.jsonl", "answers.json"];

/// Computes the submission digests of one class, and stores the digests from older toolkit
/// versions.
#[derive(Debug, Default)]
pub struct Digests {
    legacy: Mutex<FormerDigests>,
    /// The time at which an older toolkit version last wrote the grading records of the class. This
    /// is `Some` only the first time that a newer version opens these records.
    pub legacy_write_time: Option<SystemTime>,
}

impl Digests {
    /// Creates a `Digests` value with the legacy digests that are stored in a class's `facts`.
    pub fn new(facts: &Facts) -> Self {
        let (legacy, unmarked_folders) = facts.former_digests();
        let markers = unmarked_folders
            .iter()
            .flat_map(|folder| CLASS_MARKER_FILES.map(|name| folder.join(name)));
        Self {
            legacy: Mutex::new(legacy),
            legacy_write_time: markers.filter_map(modified_time).max(),
        }
    }

    /// Returns the digest of `source`. If an older toolkit version computed a different digest for
    /// the same content, returns that legacy digest.
    pub(super) fn digest(&self, source: &Source) -> String {
        let current = build::digest(Ok(source));
        let folder = source.path().to_string_lossy().into_owned();
        let legacy_time =
            self.legacy_write_time.filter(|time| !has_undetected_change(source, *time));
        let legacy_digest = legacy_time.map(|_| build::digest_by(|hash| source.former_hash(hash)));
        let mut by_current = self.lock_legacy();
        if let Some(legacy_digest) = legacy_digest {
            by_current
                .entry(current.clone())
                .or_default()
                .entry(folder.clone())
                .or_insert(legacy_digest);
        }
        // Fall back to the legacy digest of the same content in another folder, because the class
        // may have been moved.
        let stored_digest = by_current
            .get(&current)
            .and_then(|by_folder| by_folder.get(&folder).or(by_folder.values().next()));
        stored_digest.cloned().unwrap_or(current)
    }

    /// Returns whether the class was created by an older toolkit version.
    pub(super) fn is_legacy_class(&self) -> bool {
        self.legacy_write_time.is_some() || !self.lock_legacy().is_empty()
    }

    /// Returns the legacy digests that must be persisted, because they differ from the current
    /// digests.
    pub fn legacy_to_persist(&self) -> FormerDigests {
        let mut by_current = self.lock_legacy().clone();
        by_current.retain(|current, by_folder| by_folder.values().any(|legacy| legacy != current));
        by_current
    }

    fn lock_legacy(&self) -> MutexGuard<'_, FormerDigests> {
        self.legacy.lock().expect("nothing panics under the lock")
    }
}

/// Returns whether a file of `source` was modified after `time` in a way that the legacy digest
/// cannot show. The legacy digest shows no changes if it hashes a read error instead of the files.
fn has_undetected_change(source: &Source, time: SystemTime) -> bool {
    source.servers().is_some_and(|servers| {
        let is_new = |file: &PathBuf| modified_time(servers.folder.join(file)) > Some(time);
        servers.legacy_hash_inputs().is_err() && servers.files_as_saved().taken.keys().any(is_new)
    })
}

fn modified_time(file: impl AsRef<Path>) -> Option<SystemTime> {
    file.as_ref().metadata().and_then(|metadata| metadata.modified()).ok()
}
