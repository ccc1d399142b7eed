//! One version of a student's work, as a reader found it in a download.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use reports::class::HandedIn;
use serde::{Deserialize, Serialize};

use crate::doubt::{Doubt, id_of};
use crate::history::short;
use crate::team::Team;

/// One version of a student's work: an upload, a commit, a working tree, or a copy that the
/// instructor has repaired.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HandIn {
    pub source: Source,
    /// The metadata from the submission platform, such as the upload time or a "late" flag.
    #[serde(default, skip_serializing_if = "HandedIn::is_unknown")]
    pub handed_in: HandedIn,
    /// The remembered submission time. For an upload, it was taken from the student list or the
    /// table of exceptions while the upload was the newest. For a commit, it is the time that was
    /// last computed from a clone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stated_time: Option<Timestamp>,
    /// For a commit, the ID of its git tree.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tree: Option<String>,
    /// For an upload, one hash for each variant that was seen. Each hash covers all files. The
    /// variants differ only in files that are not tested, such as a written report.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub states: BTreeSet<String>,
    /// For an upload, a hash of the uploaded files alone. In contrast, `Work::digest` also covers
    /// files that were added from the starter code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content: Option<String>,
    /// For a working tree, the ID of the commit that was checked out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub head: Option<String>,
    /// The IDs of the [downloads](crate::download) that contained this hand-in. Empty for a repair.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub downloads: BTreeSet<String>,
    /// For an upload or a working tree, the team that made it. See [`crate::team`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub team: Option<Box<Team>>,
    /// The number of the first invocation of `grader class` that saw this hand-in.
    pub first_seen: u64,
    /// The number of the last invocation of `grader class` that saw this hand-in.
    pub last_seen: u64,
    /// For a commit, the number of the last invocation of `grader class` that found the commit on
    /// the graded branch. Otherwise 0.
    #[serde(default)]
    pub last_eligible: u64,
    /// Whether the current download contains this hand-in.
    #[serde(skip)]
    pub is_present: bool,
    /// Whether `--accept-missing` excluded this hand-in after it disappeared from the download.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_withdrawn: bool,
    /// The results of reading the submitted files. If it is unclear which files to use, they are
    /// read again for each set of assumed answers ([`Assumptions`]). The first entry assumes no
    /// answers.
    pub readings: Vec<Reading>,
}

/// The origin of a [`HandIn`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    Upload {
        /// The names of the uploaded files.
        name: String,
        /// The index of this attempt among the student's attempts in the download.
        attempt: u64,
        /// A number that the platform increases with every upload of the class, or 0 if the
        /// platform has no such number.
        serial: u64,
    },
    /// A commit. Its ID is in `HandIn::handed_in`.
    Commit {
        /// The graded folder within the repository. Empty if the whole repository is graded.
        folder: String,
        /// The branch on which the commit was found. `None` for the checked-out branch.
        branch: Option<String>,
    },
    /// The files of a clone as they are on disk, including uncommitted changes.
    WorkingTree,
    /// A copy of a student's work that the instructor has edited.
    Repair {
        /// The name of the repair's folder.
        name: String,
        /// The digest of the work that was copied. Empty if unknown.
        original: String,
        /// The IDs of the questions about the original's files that were unanswered when the
        /// instructor made this copy. They are no longer asked, because the copy is graded instead.
        settles: Vec<String>,
    },
}

impl Default for Source {
    fn default() -> Self {
        Self::Upload { name: String::new(), attempt: 0, serial: 0 }
    }
}

/// The variant of a [`Source`], without its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Upload,
    Commit,
    WorkingTree,
    Repair,
}

/// The answers to assume when it is unclear which files of a submission to use. Maps the ID of each
/// [`Doubt`] to an answer.
pub type Assumptions = BTreeMap<String, String>;

/// The result of reading a submission's files with one set of [`Assumptions`]: the packages that
/// were found, and what remains uncertain about them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Reading {
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub assumptions: Assumptions,
    /// The packages in the hand-in, the most likely first. Never empty.
    pub works: Vec<Work>,
    /// The uncertainties about which files to use. If a choice has a non-empty `answer`, selecting
    /// it causes the files to be read again. A choice with an empty `answer` stands for work that
    /// cannot be tested.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Doubt>,
    /// The question of which package in `works` to grade. Its first choices correspond to the
    /// entries of `works`, in the same order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub which_work: Option<Box<Doubt>>,
    /// Whether each package in `works` has its own row in the class summary, until the instructor
    /// chooses one package.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_row_each: bool,
    /// Notes about files that were added from the starter or left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// A package, or a folder in which a package was expected.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Work {
    /// A hash of the files that are tested, or of all files if there is no package.
    pub digest: String,
    pub kind: WorkKind,
    pub path: String,
    /// The package's folder in the upload. Set only if the class summary shows the package in a row
    /// named `<student>/<folder>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<String>,
    /// The name of the copy of the files that is stored in the grades folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy: Option<String>,
    /// Whether there is no package because the upload could not be read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unreadable: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkKind {
    /// A package with the student's own code.
    #[default]
    Solution,
    /// The starter, with no code changed.
    Starter,
    /// There is no package. The string is the reason.
    Missing(String),
}

/// Identifies a hand-in in the ledger.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HandInId {
    pub account: String,
    /// See [`HandIn::key`].
    pub key: String,
}

impl HandIn {
    pub fn kind(&self) -> Kind {
        match self.source {
            Source::Upload { .. } => Kind::Upload,
            Source::Commit { .. } => Kind::Commit,
            Source::WorkingTree => Kind::WorkingTree,
            Source::Repair { .. } => Kind::Repair,
        }
    }

    /// Returns the package that is graded by default, before any answer selects other files.
    pub fn work(&self) -> &Work {
        &self.readings[0].works[0]
    }

    /// Returns the packages from all entries of `readings`.
    pub fn works(&self) -> impl Iterator<Item = &Work> {
        self.readings.iter().flat_map(|reading| &reading.works)
    }

    /// Returns the digest that identifies this work when the instructor grades it manually. The
    /// digest stays the same if the instructor repairs the work, or selects other files of the
    /// hand-in.
    pub fn subject(&self) -> &str {
        match &self.source {
            Source::Repair { original, .. } => original,
            _ => &self.work().digest,
        }
    }

    /// Returns the reading under `assumptions`, if the hand-in has been read that way.
    pub(crate) fn reading(&self, assumptions: &Assumptions) -> Option<&Reading> {
        self.readings.iter().find(|reading| reading.assumptions == *assumptions)
    }

    /// Returns the key that identifies the hand-in within its account. An upload with the same
    /// name and the same tested files is the same hand-in.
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

    /// Returns the short ID by which the instructor refers to this hand-in of `account`.
    pub fn label(&self, account: &str) -> String {
        match &self.handed_in.commit {
            Some(commit) if self.kind() == Kind::Commit => short(commit).to_owned(),
            _ => id_of(&[account, &self.key()]),
        }
    }

    /// Returns the file names of an upload, or an empty string for other kinds of hand-ins.
    pub(crate) fn upload_name(&self) -> &str {
        if let Source::Upload { name, .. } = &self.source { name } else { "" }
    }

    /// Returns whether both hand-ins are uploads of the same files, even if the starter has changed
    /// in between and the digests differ.
    pub(crate) fn is_same_upload(&self, other: &Self) -> bool {
        let is_identified = self.serial() > 0 || self.handed_in.time.is_some();
        match (&self.content, &other.content) {
            (Some(content), Some(other_content)) => content == other_content,
            // Version 1.3 did not record the content.
            _ => {
                self.kind() == Kind::Upload
                    && self.source == other.source
                    && self.handed_in.time == other.handed_in.time
                    && (is_identified || !self.states.is_disjoint(&other.states))
            }
        }
    }

    /// Returns whether both hand-ins may be one upload that a platform lists for several partners.
    pub(crate) fn is_copy(&self, other: &Self) -> bool {
        self.kind() == Kind::Upload
            && other.kind() == Kind::Upload
            && self.work().digest == other.work().digest
            && self.serial() == other.serial()
            && self.handed_in.time == other.handed_in.time
    }

    /// Returns the platform's serial number of an upload, or 0 if there is none.
    pub(crate) fn serial(&self) -> u64 {
        if let Source::Upload { serial, .. } = self.source { serial } else { 0 }
    }

    /// Returns the branch on which a commit was found. Returns `None` for the checked-out branch,
    /// and for other kinds of hand-ins.
    pub(crate) fn branch(&self) -> Option<&str> {
        if let Source::Commit { branch, .. } = &self.source { branch.as_deref() } else { None }
    }
}

/// Returns the [key](HandIn::key) of the hand-in for the `folder` of a `commit`.
pub(crate) fn commit_key(commit: &str, folder: &str) -> String {
    format!("commit {commit} {folder}")
}

impl Work {
    pub fn is_solution(&self) -> bool {
        self.kind == WorkKind::Solution
    }

    /// Returns whether there is anything to test.
    pub fn is_package(&self) -> bool {
        self.why_missing().is_none()
    }

    /// Returns the reason why there is nothing to test, or `None` if there is a package.
    pub fn why_missing(&self) -> Option<&str> {
        if let WorkKind::Missing(reason) = &self.kind { Some(reason) } else { None }
    }
}
