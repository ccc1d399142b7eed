//! The file with the facts on which a class's stated times, exceptions and exports rest.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::{Error, Result, stored};

/// The file, in the folder of the class's reports.
pub const FILE: &str = "facts.json";
/// The schema of that file.
pub const SCHEMA: &str = "lab-class-facts/1";

/// What a class has noted in earlier calls.
#[derive(Debug, Default)]
pub struct Facts {
    /// The folder of the class's reports.
    pub(crate) out: PathBuf,
    pub noted: Noted,
    /// The content of the file.
    stored: Noted,
    /// The folders among the class's and its shards' that have no [`FormerDigests`] yet.
    unmarked: Vec<PathBuf>,
}

/// The digests that an earlier version gave to work, by today's digest and the work's folder.
pub type FormerDigests = BTreeMap<String, BTreeMap<String, String>>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Noted {
    /// The digest of today's work in each row that has any, by its id.
    pub uploads: BTreeMap<String, String>,
    /// For each row, the content that first came with each time and with each setting of points.
    pub given: BTreeMap<String, BTreeMap<String, String>>,
    /// The exports, by file and column.
    pub exports: BTreeMap<String, BTreeMap<String, Exported>>,
    /// The students who have left the list, by their ids.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub left: BTreeMap<String, Leaver>,
    /// None in a class that only version 1.1 or earlier has graded.
    #[serde(skip_serializing_if = "Option::is_none")]
    former_digests: Option<FormerDigests>,
}

/// Grades by the platform's ids.
pub(crate) type Grades = BTreeMap<String, String>;

/// What was exported into one column of a gradebook.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Exported {
    /// Each student's grade in the last export that had one.
    pub(crate) last: Grades,
    /// Each student's grades in the exports before, oldest first, which the platform may still get
    /// or have. Once a list shows one of them, those before it are forgotten.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) earlier: BTreeMap<String, Vec<String>>,
    /// The only earlier grades that version 1.1 kept.
    #[serde(default, skip_serializing)]
    pub(crate) before: Grades,
    /// Each student's cell as the last list had it, and how often it has changed. An answer about
    /// a grade does not hold when that grade is entered again.
    pub(crate) cells: BTreeMap<String, (String, u64)>,
    /// The content of the rows, by their ids.
    pub(crate) uploads: BTreeMap<String, String>,
}

/// A student who has left.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Leaver {
    pub(crate) name: Option<String>,
    /// The keys by which the list named the student.
    pub(crate) aliases: BTreeSet<String>,
    /// The ids of the uploads that were the student's, and can be nobody else's.
    pub(crate) uploads: BTreeSet<String>,
}

impl Facts {
    /// Reads what the class in the folder `out` and its `merged` shards have noted.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>]) -> Result<Self> {
        let read = |folder: &Path| {
            stored::read::<Noted>(&folder.join(FILE), SCHEMA).map_err(|why| {
                let remedy = "restore it, or remove it and check the times and exceptions yourself";
                Error::input(format!("cannot read {why}; {remedy}"))
            })
        };
        let stored = read(out)?;
        let mut noted = stored.clone();
        let mut unmarked = Vec::from_iter(stored.former_digests.is_none().then(|| out.to_owned()));
        for shard in merged {
            let Noted { given, former_digests, .. } = read(shard.as_ref())?;
            unmarked.extend(former_digests.is_none().then(|| shard.as_ref().to_owned()));
            for (today, former) in former_digests.into_iter().flatten() {
                let all = noted.former_digests.get_or_insert_default();
                all.entry(today).or_default().extend(former);
            }
            for (id, mut given) in given {
                let own = noted.given.entry(id).or_default();
                given.append(own);
                *own = given;
            }
        }
        Ok(Self { out: out.to_owned(), noted, stored, unmarked })
    }

    /// Replaces the digest `former` by `today` wherever something about the row `id` rests on it.
    pub fn renew_digest(&mut self, id: &str, former: &str, today: &str) {
        let given = self.noted.given.get_mut(id).into_iter().flat_map(BTreeMap::values_mut);
        let exports = self.noted.exports.values_mut().flat_map(BTreeMap::values_mut);
        let exported = exports.filter_map(|export| export.uploads.get_mut(id));
        for digest in given.chain(exported).filter(|digest| *digest == former) {
            today.clone_into(digest);
        }
    }

    /// Whether no upload was ever noted, as in a class of version 1.0.
    pub fn is_new(&self) -> bool {
        self.stored.uploads.is_empty()
    }

    /// The former digests so far, and the folders of reports for which none were ever noted.
    pub fn former_digests(&self) -> (FormerDigests, &[PathBuf]) {
        (self.noted.former_digests.clone().unwrap_or_default(), &self.unmarked)
    }

    /// Notes all former digests.
    pub fn note_former_digests(&mut self, all: FormerDigests) {
        self.noted.former_digests = Some(all);
    }

    /// Stores what was noted.
    pub fn keep(&mut self) -> Result<()> {
        if self.noted != self.stored {
            stored::write(&self.out.join(FILE), SCHEMA, &self.noted)?;
            self.stored.clone_from(&self.noted);
        }
        Ok(())
    }
}
