//! Preserves the digests (content hashes) by which versions up to 1.1 identified submissions.
//!
//! Stored grades, answers, submission times and exports refer to these digests. Versions up to 1.1
//! computed them differently. Those versions also hashed clutter, such as build output, and hashed
//! an error message if the files could not be read. When a class from such a version is first
//! opened, each submission therefore keeps its legacy digest until its content changes.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::SystemTime;

use class_import_export::facts::{Facts, FormerDigests};
use confine::files::Unreadable;
use confine::walk::Walk;
use grader_base::interface::add;
use grader_core::build::sources::Sources;
use grader_core::plan::command::ServerSpec;
use grader_core::plan::submission::Source;
use sha2::Sha256;

use crate::build;
use crate::exit::Result;
use crate::files::{self, Links};
use crate::intake::finder::Finder;

/// Names of the files whose presence shows that a folder already contains the grading records of a
/// class.
const CLASS_MARKER_FILES: [&str; 2] = ["journal.jsonl", "answers.json"];

/// The digests that versions up to 1.1 computed for the submissions of one class. Empty if a later
/// version first graded the class.
#[derive(Debug, Default)]
pub(crate) struct OldDigests {
    legacy: Mutex<FormerDigests>,
    /// The time at which an older toolkit version last wrote the grading records of the class. This
    /// is `Some` only the first time that a newer version opens these records.
    legacy_write_time: Option<SystemTime>,
}

impl OldDigests {
    /// Reads the legacy digests that are stored in a class's `facts`.
    pub(crate) fn new(facts: &Facts) -> Self {
        let (legacy, unmarked_folders) = facts.former_digests();
        let markers = unmarked_folders
            .iter()
            .flat_map(|folder| CLASS_MARKER_FILES.map(|name| folder.join(name)));
        Self {
            legacy: Mutex::new(legacy),
            legacy_write_time: markers.filter_map(modified_time).max(),
        }
    }

    /// Returns whether version 1.1 or earlier was the last to grade the class.
    pub(super) fn is_from_version_1_1(&self) -> bool {
        self.legacy_write_time.is_some()
    }

    /// Makes `finder` find and identify submissions as versions up to 1.1 did, if such a version
    /// first graded the class.
    pub(crate) fn apply_to(self: &Arc<Self>, finder: &mut Finder) {
        if self.is_from_version_1_1() || !self.lock_legacy().is_empty() {
            let digests = Arc::clone(self);
            finder.digest = Box::new(move |source| digests.digest(source));
            // The class's grades may contain a row or an instructor's answer for such a package.
            finder.finds_nested_servers = true;
        }
    }

    /// Returns whether `legacy` is a digest that an older version computed for the submission with
    /// the `current` digest.
    pub(crate) fn has_legacy_digest(&self, current: &str, legacy: &str) -> bool {
        let by_current = self.lock_legacy();
        by_current.get(current).is_some_and(|by_folder| by_folder.values().any(|old| old == legacy))
    }

    /// Returns the digest of `source`. If an older toolkit version computed a different digest for
    /// the same content, returns that legacy digest.
    fn digest(&self, source: &Source) -> String {
        let current = build::digest(source);
        let folder = source.path().to_string_lossy().into_owned();
        let legacy_time =
            self.legacy_write_time.filter(|time| !has_undetected_change(source, *time));
        let legacy_digest = legacy_time.map(|_| build::digest_by(|hash| legacy_hash(source, hash)));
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

    /// Adds the legacy digests that differ from the current digests to `facts`.
    pub(crate) fn add_to(&self, facts: &mut Facts) {
        let mut by_current = self.lock_legacy().clone();
        by_current.retain(|current, by_folder| by_folder.values().any(|legacy| legacy != current));
        facts.set_former_digests(by_current);
    }

    /// Records in `facts.json` that the class has no legacy digests, if that is the case. A preview
    /// (`--no-run`) needs this, because it saves answers but no digests. The next invocation would
    /// otherwise conclude from the saved answers that version 1.1 created the grades folder. It
    /// would then compute different digests and question IDs.
    pub(crate) fn mark_new_class(&self, facts: &mut Facts) -> Result<()> {
        if !self.is_from_version_1_1() {
            facts.mark_as_current_version()?;
        }
        Ok(())
    }

    fn lock_legacy(&self) -> MutexGuard<'_, FormerDigests> {
        self.legacy.lock().expect("nothing panics under the lock")
    }
}

/// Adds `source` to `hash` with the algorithm of version 1.1.
///
/// For a rejected Rust or Go submission, that version hashed the error message. The messages have
/// changed, so this function cannot reproduce the stored digest. The conversion of the submission's
/// row replaces that digest.
fn legacy_hash(source: &Source, hash: &mut Sha256) {
    match source {
        Source::Package(package) => match Sources::read(&package.path) {
            Err(refusals) => refusals.iter().for_each(|refusal| add(hash, refusal.to_string())),
            Ok(_) => source.hash(hash),
        },
        Source::Go(package) => grader_go::build::hash_as_version_1_1(package, hash),
        Source::Command(servers) => {
            add(hash, &servers.command);
            add(hash, format!("{:?}", servers.build));
            for part in legacy_hash_inputs(servers).unwrap_or_else(|error| vec![error.into()]) {
                add(hash, part);
            }
        }
        Source::Harness(_) => source.hash(hash),
    }
}

/// Returns the file paths and contents that version 1.1 hashed to identify `servers`. If reading
/// fails, returns the error that version 1.1 hashed instead. The errors are never shown, and must
/// not be reworded.
fn legacy_hash_inputs(servers: &ServerSpec) -> Result<Vec<Vec<u8>>, String> {
    let mut entries = Vec::new();
    for entry in Walk::new(&servers.folder, Links::Refused).entering(|entry| entry.name() != ".git")
    {
        let entry = entry
            .map_err(|error| format!("cannot read {}: {}", error.folder.display(), error.error))?;
        entries.extend((!entry.kind.is_dir() && entry.name() != ".git").then_some(entry));
        if entries.len() > 10_000 {
            return Err(format!("there are over 10000 files in {}", servers.folder.display()));
        }
    }
    entries.sort_by(|a, b| a.relative.cmp(&b.relative));
    let (mut parts, mut remaining_bytes) = (Vec::new(), 256 << 20);
    for entry in entries {
        let content = files::bytes(&entry.path, remaining_bytes, Links::Refused)
            .map_err(|error| format!("{} {}", entry.path.display(), legacy_read_error(&error)))?;
        remaining_bytes -= content.len() as u64;
        parts.extend([entry.relative.into_os_string().into_encoded_bytes(), content]);
    }
    Ok(parts)
}

/// Returns the error message of version 1.1 for a file that cannot be read. That version included
/// the message in the hash of a submission, so these strings must not be reworded. They are never
/// shown.
fn legacy_read_error(error: &Unreadable) -> String {
    match error {
        Unreadable::NoFile => "is not a regular file".to_owned(),
        Unreadable::Link => "is a symbolic link; hand in the file itself".to_owned(),
        Unreadable::TooLong(limit) if *limit > 0 && limit.is_multiple_of(1 << 20) => {
            format!("is longer than {} MiB", limit >> 20)
        }
        Unreadable::TooLong(limit) => format!("is longer than {} KiB", limit >> 10),
        Unreadable::NoText => "is not UTF-8 text".to_owned(),
        Unreadable::Refused(error) => format!("cannot be read: {error}"),
    }
}

/// Returns whether a file of `source` was modified after `time` in a way that the legacy digest
/// cannot show. The legacy digest shows no changes if it hashes a read error instead of the files.
fn has_undetected_change(source: &Source, time: SystemTime) -> bool {
    source.servers().is_some_and(|servers| {
        let is_new = |file: &PathBuf| modified_time(servers.folder.join(file)) > Some(time);
        legacy_hash_inputs(servers).is_err() && servers.files_as_saved().taken.keys().any(is_new)
    })
}

fn modified_time(file: impl AsRef<Path>) -> Option<SystemTime> {
    file.as_ref().metadata().and_then(|metadata| metadata.modified()).ok()
}
