//! Describes the interface of a course's Raft, and decides whether a lab is meant to be a Raft.

use std::path::Path;

use serde::Deserialize;

use super::lab::{Lab, base_name};
use crate::plan::is_test;
use crate::scenarios::RAFT;

/// The names and features of a Raft that are needed to run scenarios on it. The type `Lab` in
/// `judge/player/lab.go` documents most fields.
#[derive(Clone, Debug, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts about a course's tester")]
pub(super) struct RaftInterface {
    pub(super) constructor: String,
    pub(super) copy_method: String,
    pub(super) kill_method: String,
    /// Whether scenarios take snapshots.
    pub(super) has_snapshots: bool,
    /// Whether the course's tester takes snapshots through methods that scenarios cannot call.
    pub(super) has_unsupported_snapshots: bool,
    pub(super) asks_to_install: bool,
    pub(super) reads_snapshot: bool,
}

/// Returns whether the graded package of `lab` is meant to be a Raft. Only the package name and the
/// tester's files are checked, so the result is the same with and without a submission.
pub(super) fn is_raft(lab: &Lab) -> bool {
    let graded_package = Path::new(&lab.graded_package);
    let testers = lab.files.iter().filter(|(path, file)| {
        let is_tester = is_test(path) || file.text.contains("\"testing\"");
        path.parent() == Some(graded_package)
            && is_tester
            && (file.is_from_course || !lab.has_course)
    });
    let tester_contains = |word: &&str| testers.clone().any(|(_, file)| file.text.contains(word));
    base_name(graded_package).to_string_lossy().to_lowercase().starts_with("raft")
        || [".Start(", ".GetState()", "chan ApplyMsg"].iter().all(tester_contains)
}

/// Returns the contract kinds that scenarios can test in `lab`, based on a quick text search.
/// Returns `None` if the lab is not a Raft, and an empty list if the Raft has no stable storage.
pub(super) fn explorable_contracts(lab: &Lab) -> Option<Vec<String>> {
    let has_storage = || lab.files.values().any(|file| file.text.contains("Persist"));
    is_raft(lab).then(|| has_storage().then(|| RAFT.to_owned()).into_iter().collect())
}
