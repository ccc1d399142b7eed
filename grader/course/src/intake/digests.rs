//! The digests by which a class knows its submissions.
//!
//! Grades, answers, times and exports rest on them. Up to version 1.1, clutter counted as work, and
//! an error was hashed in place of files that could not be read. So when a class of that time is
//! first opened, each submission keeps its former digest for as long as its work stays the same.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::time::SystemTime;

use grader_intake::facts::{Facts, FormerDigests};

use crate::build;
use crate::plan::submission::Source;

/// The files that show that a class was begun in a folder.
const SIGNS: [&str; 2] = ["journal.jsonl", "answers.json"];

/// The digests of one class.
#[derive(Debug, Default)]
pub struct Digests {
    former: Mutex<FormerDigests>,
    /// When an earlier version last wrote to the class, if this call is the first since.
    pub left_at: Option<SystemTime>,
}

impl Digests {
    /// The digests of the class that has noted `facts`.
    pub fn new(facts: &Facts) -> Self {
        let (former, unmarked) = facts.former_digests();
        let signs = unmarked.iter().flat_map(|folder| SIGNS.map(|sign| folder.join(sign)));
        Self { former: Mutex::new(former), left_at: signs.filter_map(modified).max() }
    }

    /// The digest of `source`.
    pub(super) fn of(&self, source: &Source) -> String {
        let today = build::digest(Ok(source));
        let place = source.path().to_string_lossy().into_owned();
        let former = self.left_at.filter(|at| !has_changed_unseen(source, *at));
        let former = former.map(|_| build::digest_by(|hash| source.former_hash(hash)));
        let mut all = self.former();
        if let Some(former) = former {
            all.entry(today.clone()).or_default().entry(place.clone()).or_insert(former);
        }
        // The class may have been moved.
        let known = all.get(&today).and_then(|it| it.get(&place).or(it.values().next()));
        known.cloned().unwrap_or(today)
    }

    /// Whether an earlier version began the class.
    pub(super) fn are_former(&self) -> bool {
        self.left_at.is_some() || !self.former().is_empty()
    }

    /// The former digests that have to be kept.
    pub fn kept(&self) -> FormerDigests {
        let mut all = self.former().clone();
        all.retain(|today, former| former.values().any(|former| former != today));
        all
    }

    fn former(&self) -> MutexGuard<'_, FormerDigests> {
        self.former.lock().expect("nothing panics under the lock")
    }
}

/// Whether a file of `source` is newer than `time`, while its former digest says nothing of files.
fn has_changed_unseen(source: &Source, time: SystemTime) -> bool {
    source.servers().is_some_and(|servers| {
        let is_new = |file: &PathBuf| modified(servers.folder.join(file)) > Some(time);
        servers.former_files().is_err() && servers.files_as_saved().taken.keys().any(is_new)
    })
}

fn modified(file: impl AsRef<Path>) -> Option<SystemTime> {
    file.as_ref().metadata().and_then(|about| about.modified()).ok()
}
