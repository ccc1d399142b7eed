//! Reads and writes the part of `ledger.json` that identifies a lab and links it to earlier labs.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use reports::class;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, Stop};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::old_classes::earlier_labs::{find_moved, id_from_summary, own_position_in_old_list};
use crate::state::LEDGER_FILE;

/// The formats of `ledger.json` that contain a `StoredTerm`.
const SCHEMAS: [&str; 2] = ["lab-class-ledger/1", "lab-class-ledger/2"];

/// The fields of a lab's `ledger.json` that are needed to grade the later labs of the semester.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredTerm {
    /// A unique ID of the lab. The ID stays the same if the grades folder is copied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) lab_id: Option<String>,
    /// The deadline with which the lab was last graded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) due: Option<jiff::Timestamp>,
    /// The labs that were named with `--earlier` or in the settings. `None` if there was never such
    /// a list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) earlier_labs: Option<Vec<StoredLink>>,
    /// Each student's used and extra grace days from the earlier labs, at the time when this lab
    /// was last graded. Students with no used and no extra days are omitted. `None` if these
    /// numbers were not recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) grace_before_lab: Option<BTreeMap<String, GraceBalance>>,
    /// A hash of each exception that this lab has applied, keyed by the student's ID.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) exceptions: BTreeMap<String, String>,
}

/// The grace days that a student has used, and the extra days that the student was given.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GraceBalance {
    pub(crate) used: u64,
    pub(crate) extra: u64,
}

/// The stored location of an earlier lab's grades folder.
#[derive(Clone, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum StoredLink {
    /// An absolute path, as version 1.3.0 stored it.
    Absolute(PathBuf),
    Movable {
        /// The path of the earlier lab's grades folder, relative to the grades folder that stores
        /// this link.
        relative: PathBuf,
        /// The absolute path of the earlier lab's grades folder. It is used if `relative` no longer
        /// leads there, because the later lab's folder was moved and the earlier lab's folder was
        /// not.
        absolute: PathBuf,
        lab_id: Option<String>,
    },
}

/// The grades folder of an earlier lab. The folder may be missing.
pub(super) struct Link {
    pub(super) folder: PathBuf,
    /// The ID of the lab in `folder`. If the folder is missing, this is the ID that was stored.
    pub(super) lab_id: Option<String>,
}

impl StoredTerm {
    /// Reads only the fields of `StoredTerm` from `ledger.json` in the grades folder `folder`.
    /// Skips the rest of the ledger.
    pub(super) fn read(folder: &Path) -> Result<Self> {
        // `StoredTerm` is parsed separately and is not flattened into this struct, because serde
        // would then copy the whole ledger into a buffer.
        #[derive(Deserialize)]
        struct Header {
            schema: String,
        }

        let path = folder.join(LEDGER_FILE);
        if path.symlink_metadata().is_err() {
            return Ok(Self { lab_id: id_from_summary(folder), ..Self::default() });
        }
        let parse = |bytes: Vec<u8>| {
            let (text, _) = files::decoded(&bytes);
            let header = serde_json::from_str::<Header>(&text);
            header
                .and_then(|header| Ok((header, serde_json::from_str::<Self>(&text)?)))
                .map_err(|error| protocol::harmless::line(&error.to_string()))
        };
        let bytes = files::bytes(&path, JOURNAL_CAP, Links::Followed);
        let reason = match bytes.map_err(|error| format!("the file {error}")).and_then(parse) {
            Ok((header, mut term)) if SCHEMAS.contains(&&*header.schema) => {
                term.lab_id = term.lab_id.or_else(|| id_from_summary(folder));
                return Ok(term);
            }
            Ok(_) => "this version of `grader` does not know the file's format".to_owned(),
            Err(reason) => reason,
        };
        Err(Stop::usage(format!(
            "cannot read `{}`, which lists the earlier labs of the term: {reason}. Restore the \
             file from a backup",
            path.display()
        )))
    }

    /// Returns the folders of the earlier labs. `owner` is the canonical path of the folder from
    /// which `self` was read. `known` lists the grades folders that have been found so far.
    pub(super) fn links(&self, owner: &Path, known: &[PathBuf]) -> Result<Vec<Link>> {
        let stored = self.earlier_labs.as_deref().unwrap_or_default();
        let own_position = own_position_in_old_list(stored, owner).unwrap_or(stored.len());
        let mut links = Vec::new();
        for link in &stored[..own_position] {
            let link = match link {
                StoredLink::Absolute(path) => {
                    Link::to(find_moved(path, owner, known).as_deref().unwrap_or(path))?
                }
                StoredLink::Movable { relative, absolute, lab_id } => {
                    let nearby = join_relative(owner, relative);
                    let is_moved_alone =
                        (!has_summary(&nearby) || nearby == owner) && has_summary(absolute);
                    let link = Link::to(if is_moved_alone { absolute } else { &nearby })?;
                    Link { lab_id: link.lab_id.or_else(|| lab_id.clone()), ..link }
                }
            };
            if link.is_lab(owner, self.lab_id.as_deref()) {
                break;
            }
            links.push(link);
        }
        Ok(links)
    }
}

impl Link {
    pub(super) fn to(folder: &Path) -> Result<Self> {
        Ok(Self { lab_id: StoredTerm::read(folder)?.lab_id, folder: canonical(folder) })
    }

    /// Returns whether the link leads to `folder`, or to another grades folder of the lab with the
    /// ID `lab_id`.
    pub(super) fn is_lab(&self, folder: &Path, lab_id: Option<&str>) -> bool {
        self.folder == folder || (lab_id.is_some() && self.lab_id.as_deref() == lab_id)
    }

    /// Converts the link to a `StoredLink`, to be saved in the grades folder `owner`.
    pub(super) fn to_stored(&self, owner: &Path) -> StoredLink {
        let ancestor = common_ancestor(owner, [&*self.folder]);
        let steps_up = owner.components().count() - ancestor.components().count();
        let steps_down = self.folder.components().skip(ancestor.components().count());
        StoredLink::Movable {
            relative: std::iter::repeat_n(Component::ParentDir, steps_up)
                .chain(steps_down)
                .collect(),
            absolute: self.folder.clone(),
            lab_id: self.lab_id.clone(),
        }
    }
}

/// Returns an ID for a lab that is graded for the first time, into `folder`.
pub(super) fn new_lab_id(folder: &Path) -> String {
    hash(format!("{} {}", folder.display(), jiff::Timestamp::now()).as_bytes())
}

pub(crate) fn hash(bytes: &[u8]) -> String {
    format!("{:016x}", xxh3_64(bytes))
}

/// Appends `relative` to the canonical path `folder`, and resolves each `..`.
fn join_relative(folder: &Path, relative: &Path) -> PathBuf {
    let mut path = folder.to_owned();
    for component in relative.components() {
        if component == Component::ParentDir {
            path.pop();
        } else {
            path.push(component);
        }
    }
    path
}

/// Returns the longest path that `first` and all `others` start with.
pub(crate) fn common_ancestor<'a>(
    first: &'a Path,
    others: impl IntoIterator<Item = &'a Path> + Clone,
) -> &'a Path {
    let is_common = |path: &&Path| others.clone().into_iter().all(|other| other.starts_with(path));
    first.ancestors().find(is_common).unwrap_or(Path::new(""))
}

pub(super) fn has_summary(folder: &Path) -> bool {
    folder.join(class::FILE).is_file()
}

/// Returns the canonical path of `folder`, or its absolute path if the folder is missing.
pub(crate) fn canonical(folder: &Path) -> PathBuf {
    folder.canonicalize().unwrap_or_else(|_| files::absolute(folder))
}
