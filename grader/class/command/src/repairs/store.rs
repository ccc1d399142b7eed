//! Stores the repairs (submissions edited by the instructor) of a class. Each repair has a folder
//! in `OUT/repairs`, and its metadata is in `OUT/repairs.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use class_import_export::stored;
use class_import_export::unpack::edits::{Hashes, hashes};
use class_ledger::hand_in::HandIn;
use class_ledger::ledger::Ledger;
use confine::walk;
use grader_base::work::{Files, Rules};
use jiff::Timestamp;
use protocol::harmless;
use reports::class::HandedIn;
use serde::{Deserialize, Serialize};
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::plan::ClassPlan;
use crate::record::REPAIRS_FOLDER;
use crate::{files, terminal};

const REPAIRS_FILE: &str = "repairs.json";
const SCHEMA: &str = "lab-class-repairs/1";

/// The metadata of one repair, which describes the original submission that the instructor copied.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Repair {
    /// The summary rows that the repair belongs to, keyed by row ID. Each value contains the upload
    /// time as it was written in the student list, keyed by column. Only toolkit version 1.2
    /// recorded these times.
    pub(super) rows: BTreeMap<String, BTreeMap<String, String>>,
    /// The digest of the original submission. Empty if the original is not known.
    pub(super) upload: String,
    /// The student's account in the ledger (the record of all submissions) that contains the
    /// original submission. Empty for repairs that toolkit version 1.2 created.
    pub(super) account: String,
    /// The submission time that the student list or the exceptions table specified for the original
    /// submission.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) stated_time: Option<Timestamp>,
    /// The submission time and the commit of the original submission.
    pub(super) handed_in: HandedIn,
    /// The hashes of the files before the instructor edited them.
    pub(super) files: Hashes,
    /// IDs of the questions for the instructor that the repair answers. These questions ask which
    /// files to grade, and were unanswered when the repair was created.
    pub(super) settles: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct RepairsFile {
    /// The metadata of each repair, keyed by the name of the repair's folder.
    repairs: BTreeMap<String, Repair>,
    /// A hash of every version of every repair that this grades folder has contained. An import
    /// from another grades folder skips these versions, so that it cannot undo a later edit or
    /// deletion.
    states: BTreeSet<String>,
}

/// The repairs (submissions edited by the instructor) in one grades folder.
pub(crate) struct Repairs {
    out_folder: PathBuf,
    current: RepairsFile,
    /// The content of `repairs.json` when it was last read or written.
    stored: RepairsFile,
}

impl Repairs {
    /// Loads the repairs from the grades folder of `plan`, and imports the repairs from the
    /// `--merge` folders. Drops each repair whose folder has been deleted.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        let mut repairs = Self::read(&plan.out_folder)?;
        for other in &plan.merge {
            repairs.import_from(other)?;
        }
        let repairs_folder = repairs.out_folder.join(REPAIRS_FOLDER);
        repairs.current.repairs.retain(|name, _| {
            let folder = repairs_folder.join(name);
            if !folder.is_dir() {
                terminal::warn(&format!(
                    "the repair folder `{}` no longer exists, so that repair is no longer used",
                    folder.display()
                ));
            }
            folder.is_dir()
        });
        Ok(repairs)
    }

    fn read(out: &Path) -> Result<Self> {
        let stored: RepairsFile =
            stored::read(&out.join(REPAIRS_FILE), SCHEMA).map_err(|error| {
                let remedy = "Restore the file, or delete it. If you delete the file, `grader` \
                              assumes that each repair is based on the student's current upload";
                Stop::usage(format!("cannot read {error}. {remedy}"))
            })?;
        Ok(Self { out_folder: files::absolute(out), current: stored.clone(), stored })
    }

    /// Returns the path of the folder of the repair `name`.
    pub(super) fn folder(&self, name: &str) -> PathBuf {
        self.out_folder.join(REPAIRS_FOLDER).join(name)
    }

    /// Returns the name of each folder in `OUT/repairs`, with the repair's metadata if there is
    /// any.
    pub(super) fn existing_folders(&self) -> impl Iterator<Item = (String, Option<&Repair>)> {
        let entries = walk::entries(self.out_folder.join(REPAIRS_FOLDER));
        entries.filter(|entry| entry.path.is_dir() && !entry.is_hidden()).map(|entry| {
            let name = entry.name().to_string_lossy().into_owned();
            let repair = self.current.repairs.get(&name);
            (name, repair)
        })
    }

    /// Returns the folder name and the mutable metadata of each repair.
    pub(super) fn repairs_mut(&mut self) -> impl Iterator<Item = (&String, &mut Repair)> {
        self.current.repairs.iter_mut()
    }

    /// Sets the metadata of the repair in the folder `name`.
    pub(super) fn insert(&mut self, name: String, repair: Repair) {
        self.current.repairs.insert(name, repair);
    }

    /// Replaces the content of the repair folder `name` with `files`, and returns the folder's
    /// path. The files are written to a temporary folder first, so that the repair is never
    /// partially written.
    pub(super) fn write(&self, name: &str, files: &Files) -> Result<PathBuf> {
        let (folder, temp_folder) = (self.folder(name), self.folder(&format!(".{name}")));
        let remove = |folder: &Path| match fs::remove_dir_all(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result,
        };
        let replace = || {
            remove(&temp_folder)?;
            files.write(&temp_folder)?;
            remove(&folder)?;
            fs::rename(&temp_folder, &folder)
        };
        replace().map_err(|error| {
            let message = format!("cannot write the repair folder `{}`: {error}", folder.display());
            Stop::new(WRITE_FAILED, message)
        })?;
        // Do not warn about the `toolkit` symlink, because every Rust starter contains it and the
        // grader does not need it.
        for (path, reason) in files.left_out.iter().filter(|(path, _)| !path.ends_with("toolkit")) {
            let (folder, path) = (folder.display(), harmless::line(&path.to_string_lossy()));
            terminal::warn(&format!(
                "`{path}` was not copied to the repair folder `{folder}`, because the file {reason}"
            ));
        }
        Ok(folder)
    }

    /// Returns a hash of the current state of the repair `name`, or `None` if its folder does not
    /// exist.
    fn state_hash(&self, name: &str) -> Option<String> {
        let folder = Some(self.folder(name)).filter(|folder| folder.is_dir())?;
        let upload = self.current.repairs.get(name).map(|repair| &repair.upload);
        let facts = json!([name, upload, hashes(&folder)]).to_string();
        Some(format!("{:016x}", xxh3_64(facts.as_bytes())))
    }

    /// Copies the repairs from the grades folder `other`. Skips a repair if this grades folder has
    /// had the same version of the repair before. Fails if the folders have conflicting edits.
    fn import_from(&mut self, other: &Path) -> Result<()> {
        let other = Self::read(other)?;
        for (name, repair) in other.existing_folders() {
            let (other_state, local_state) = (other.state_hash(&name), self.state_hash(&name));
            if other_state == local_state
                || other_state.is_some_and(|state| self.current.states.contains(&state))
            {
                continue;
            }
            if local_state.is_some_and(|state| !other.current.states.contains(&state)) {
                return Err(Stop::usage(format!(
                    "the repairs in `{}` and `{}` have different edits. Delete the repair folder \
                     that you do not want",
                    other.folder(&name).display(),
                    self.folder(&name).display()
                )));
            }
            self.write(&name, &Files::read(&other.folder(&name), Rules::default()))?;
            self.current.repairs.remove(&name);
            self.current.repairs.extend(repair.map(|repair| (name.clone(), repair.clone())));
        }
        Ok(())
    }

    /// Saves the metadata to `repairs.json` if it has changed. Before that, updates the
    /// `stated_time` of each repair from the original submission in `ledger`.
    pub(crate) fn save(&mut self, ledger: &Ledger) -> Result<()> {
        for repair in self.current.repairs.values_mut() {
            let is_original = |hand_in: &&HandIn| {
                hand_in.work().digest == repair.upload
                    && hand_in.handed_in.commit.is_none()
                    && hand_in.handed_in.repaired.is_empty()
            };
            if let Some(original) = ledger.present([&repair.account]).find(is_original) {
                repair.stated_time = original.stated_time;
                repair.rows.values_mut().for_each(BTreeMap::clear);
            }
        }
        let names = self.current.repairs.keys();
        let states: Vec<String> = names.filter_map(|name| self.state_hash(name)).collect();
        self.current.states.extend(states);
        if self.current != self.stored {
            stored::write(&self.out_folder.join(REPAIRS_FILE), SCHEMA, &self.current)?;
            self.stored.clone_from(&self.current);
        }
        Ok(())
    }
}
