//! Reads and writes `facts.json`. A student can upload several versions of their work. The file
//! records which version each submission time and manual score belongs to. It also records the
//! exported grades.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::{Error, Result, stored};

/// Name of the file that records the manual scores and exported grades of a class. The
/// file is in the output folder of the class.
pub const FILE: &str = "facts.json";
/// Schema identifier of the file `facts.json`.
pub const SCHEMA: &str = "lab-class-facts/1";

/// The data that earlier invocations recorded about a class in `facts.json`.
#[derive(Debug, Default)]
pub struct Facts {
    /// The output folder of the class.
    pub(crate) out_folder: PathBuf,
    /// The current data, including changes that have not been written to the file yet.
    pub contents: FactsFile,
    /// The data that is in the file on disk, used to detect changes.
    on_disk: FactsFile,
    /// The output folders whose `facts.json` does not contain [`FormerDigests`] yet. Each is the
    /// folder of the whole class, or of a part of the class that was graded separately (a shard).
    unmigrated_folders: Vec<PathBuf>,
}

/// Maps the current digest of a submission to the digests that an earlier version of the grader
/// computed for it. The inner map is keyed by the folder of the submission.
pub type FormerDigests = BTreeMap<String, BTreeMap<String, String>>;

/// The content of the file `facts.json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct FactsFile {
    /// The instructor can enter a score or a submission time in a table. This map records which
    /// version of the student's work each such entry was meant for.
    ///
    /// The outer key is the student ID, and the inner key identifies the score or the time. The
    /// value is the digest that the student's work had when the grader first saw the entry.
    pub given: BTreeMap<String, BTreeMap<String, String>>,
    /// The past exports, keyed by file name and then by the heading of the grade column.
    pub(crate) exports: BTreeMap<String, BTreeMap<String, ExportHistory>>,
    /// The students who were removed from the student list, keyed by student ID.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) left: BTreeMap<String, Leaver>,
    /// The digests that earlier versions of the grader computed for the submissions. `None` if the
    /// class has not been graded by any version newer than 1.1.
    #[serde(skip_serializing_if = "Option::is_none")]
    former_digests: Option<FormerDigests>,
}

/// Maps a student's ID on the platform to a grade.
pub(crate) type GradesById = BTreeMap<String, String>;

/// The history of the exports to one column of a gradebook.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct ExportHistory {
    /// The most recently exported grade of each student.
    pub(crate) last: GradesById,
    /// The older exported grades of each student, oldest first, without the grade in `last`. The
    /// course platform may still have any of them, or the instructor may import an old file later.
    ///
    /// If a student list from the platform shows one of these grades, that grade has been imported.
    /// All older grades of the student are then removed from this field.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) earlier: BTreeMap<String, Vec<String>>,
    /// The previous exported grade of each student, as version 1.1 of the grader stored it. This
    /// field is read from the file, but never written.
    #[serde(default, skip_serializing)]
    pub(crate) before: GradesById,
    /// For each student, the grade that the platform's latest student list showed, and how often
    /// this grade has changed. If the grade changes, the instructor's answer about overwriting it
    /// no longer applies. The count detects this even if the grade is later changed back.
    pub(crate) cells: BTreeMap<String, (String, u64)>,
}

/// A student who was removed from the student list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Leaver {
    pub(crate) name: Option<String>,
    /// The normalized IDs and names under which the student appeared on the student list.
    pub(crate) aliases: BTreeSet<String>,
    /// The IDs of the uploads that belonged to this student and cannot belong to anyone else.
    pub(crate) uploads: BTreeSet<String>,
}

impl Facts {
    /// Reads `facts.json` from the output folder `out`, and adds the data from the folders in
    /// `merged`. Those folders contain the results for parts of the class that were graded
    /// separately.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>]) -> Result<Self> {
        let read_file = |folder: &Path| {
            stored::read::<FactsFile>(&folder.join(FILE), SCHEMA).map_err(|reason| {
                let remedy = "Restore the file from a backup, or delete it and check the \
                              submission times and exceptions yourself";
                Error::input(format!("cannot read {reason}. {remedy}"))
            })
        };
        let on_disk = read_file(out)?;
        let mut noted = on_disk.clone();
        let mut unmigrated_folders =
            Vec::from_iter(on_disk.former_digests.is_none().then(|| out.to_owned()));
        for shard in merged {
            let FactsFile { given, former_digests, .. } = read_file(shard.as_ref())?;
            unmigrated_folders.extend(former_digests.is_none().then(|| shard.as_ref().to_owned()));
            for (digest, former) in former_digests.into_iter().flatten() {
                let digests = noted.former_digests.get_or_insert_default();
                digests.entry(digest).or_default().extend(former);
            }
            for (id, mut given) in given {
                let combined = noted.given.entry(id).or_default();
                given.append(combined);
                *combined = given;
            }
        }
        Ok(Self { out_folder: out.to_owned(), contents: noted, on_disk, unmigrated_folders })
    }

    /// Replaces `old_digest` with `new_digest` for the summary row `id`. This affects the records
    /// of manual scores and submission times.
    pub fn renew_digest(&mut self, id: &str, old_digest: &str, new_digest: &str) {
        let stated_digests =
            self.contents.given.get_mut(id).into_iter().flat_map(BTreeMap::values_mut);
        for digest in stated_digests.filter(|digest| *digest == old_digest) {
            new_digest.clone_into(digest);
        }
    }

    /// Returns the stored digests that earlier versions of the grader computed for the submissions.
    /// Also returns the output folders in which these digests have not been stored yet.
    pub fn former_digests(&self) -> (FormerDigests, &[PathBuf]) {
        (self.contents.former_digests.clone().unwrap_or_default(), &self.unmigrated_folders)
    }

    /// Records the complete set of digests that earlier versions of the grader computed.
    pub fn set_former_digests(&mut self, digests: FormerDigests) {
        self.contents.former_digests = Some(digests);
    }

    /// Records in `facts.json` that no digests from earlier versions of the grader need to be
    /// converted. Other unsaved changes in `self` are not written to the file.
    pub fn mark_as_current_version(&mut self) -> Result<()> {
        if self.on_disk.former_digests.is_none() {
            self.on_disk.former_digests = Some(FormerDigests::new());
            stored::write(&self.out_folder.join(FILE), SCHEMA, &self.on_disk)?;
        }
        Ok(())
    }

    /// Writes the facts to `facts.json` if they have changed.
    pub fn save(&mut self) -> Result<()> {
        if self.contents != self.on_disk {
            stored::write(&self.out_folder.join(FILE), SCHEMA, &self.contents)?;
            self.on_disk.clone_from(&self.contents);
        }
        Ok(())
    }
}
