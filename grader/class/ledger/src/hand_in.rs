//! What a student handed in at one time, as a reader has reported it.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use reports::class::HandedIn;
use serde::{Deserialize, Serialize};

use crate::doubt::Doubt;

/// An upload, an attempt, a commit, a working tree or a repair.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HandIn {
    pub source: Source,
    /// The platform's facts, such as its time or its late mark.
    #[serde(default, skip_serializing_if = "HandedIn::is_unknown")]
    pub handed_in: HandedIn,
    /// The time that a table had for it while it was the newest. For a commit, it is the time that
    /// counted when the clone last had it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stated_time: Option<Timestamp>,
    /// For a commit, git's id of its files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tree: Option<String>,
    /// For an upload, a hash of all its files in each state that a download has had. The states
    /// differ only in files that are not tested, such as a report.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub states: BTreeSet<String>,
    /// The numbers of the first and the last download that had it.
    pub first_seen: u64,
    pub last_seen: u64,
    /// The number of the last download in which it was a commit that could count, or 0.
    #[serde(default)]
    pub last_eligible: u64,
    /// Whether today's download has it.
    #[serde(skip)]
    pub is_present: bool,
    /// Whether the instructor has said that it does not count, with `--accept-missing`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_withdrawn: bool,
    /// The ways in which it was read. The first rests on no assumption.
    pub readings: Vec<Reading>,
}

/// The kind of a [`HandIn`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    Upload {
        /// The names of its files.
        name: String,
        /// The number of the attempt in its download, from 0.
        attempt: u64,
        /// A number that the platform raises with each upload of the class; 0 if it has none.
        serial: u64,
    },
    /// The commit that `handed_in` names.
    Commit {
        /// The folder in the repository to which it is confined.
        folder: String,
        /// The branch on which it was found; none for the one that is checked out.
        branch: Option<String>,
    },
    /// The files of a repository as they lie.
    WorkingTree,
    /// The instructor's edited copy of other work.
    Repair {
        /// The name of its folder.
        name: String,
        /// The digest of the work that was copied; empty if that is not known.
        original: String,
        /// The ids of the doubts about files that were open when it was made.
        settles: Vec<String>,
    },
}

impl Default for Source {
    fn default() -> Self {
        Self::Upload { name: String::new(), attempt: 0, serial: 0 }
    }
}

/// Answers that a reader is told to assume, by the ids of their doubts.
pub type Assumptions = BTreeMap<String, String>;

/// What a reader found in a hand-in under some [`Assumptions`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Reading {
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub assumptions: Assumptions,
    /// The packages that lie side by side, the likeliest first. There is at least one entry.
    pub works: Vec<Work>,
    /// The doubts about which files count. A choice without an answer stands for work that cannot
    /// be tested, and any other for another reading.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Doubt>,
    /// The doubt about which of `works` counts. Its first choices stand for them, in order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub which_work: Option<Box<Doubt>>,
    /// Whether each of `works` has a row of its own until one is chosen.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_row_each: bool,
    /// Sentences on what was supplied and what was left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// A package, or the place where one should be.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Work {
    /// A hash of all that is tested. Without a package, it is a hash of all files.
    pub digest: String,
    pub kind: WorkKind,
    pub path: String,
    /// Its folder within the upload, if its row is named after that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// The name under which the class keeps a copy of its files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkKind {
    /// A package with the student's own code.
    #[default]
    Solution,
    /// A starter in which no code was changed.
    Starter,
    /// No package, for this reason.
    Missing(String),
}

/// The address of a hand-in in the ledger.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HandInId {
    pub account: String,
    pub key: String,
}

impl HandIn {
    /// The work that counts if nothing is assumed.
    pub fn work(&self) -> &Work {
        &self.readings[0].works[0]
    }

    /// The works in all its readings.
    pub fn works(&self) -> impl Iterator<Item = &Work> {
        self.readings.iter().flat_map(|reading| &reading.works)
    }

    /// The digest on which a statement about it rests. That stays the same when the work is
    /// repaired, or when a ruling lets other files of the hand-in count.
    pub fn subject(&self) -> &str {
        match &self.source {
            Source::Repair { original, .. } => original,
            _ => &self.work().digest,
        }
    }

    /// The reading under `assumptions`, if it was made.
    pub fn reading(&self, assumptions: &Assumptions) -> Option<&Reading> {
        self.readings.iter().find(|reading| reading.assumptions == *assumptions)
    }

    /// Its key within its account. The same files under the same name are the same hand-in.
    pub fn key(&self) -> String {
        let digest = &self.work().digest;
        match &self.source {
            Source::Upload { name, .. } => format!("upload {name} {digest}"),
            Source::Commit { folder, .. } => {
                commit_key(self.handed_in.commit.as_deref().unwrap_or_default(), folder)
            }
            Source::WorkingTree => format!("files {digest}"),
            Source::Repair { name, .. } => format!("repair {name} {digest}"),
        }
    }
}

/// The [key](HandIn::key) of the `folder` of a `commit`.
pub(crate) fn commit_key(commit: &str, folder: &str) -> String {
    format!("commit {commit} {folder}")
}

impl Work {
    pub fn is_solution(&self) -> bool {
        self.kind == WorkKind::Solution
    }

    /// Whether there is anything to test.
    pub fn is_package(&self) -> bool {
        self.why_missing().is_none()
    }

    /// Why there is nothing to test, if there is nothing.
    pub fn why_missing(&self) -> Option<&str> {
        if let WorkKind::Missing(why) = &self.kind { Some(why) } else { None }
    }
}
