//! The repairs of a class: a folder for each in `OUT/repairs`, and `OUT/repairs.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use backend::work::{Files, Rules};
use confine::walk;
use grader_intake::stored;
use grader_intake::unpack::edits::{Hashes, hashes};
use grader_ledger::hand_in::HandIn;
use grader_ledger::ledger::Ledger;
use jiff::Timestamp;
use protocol::harmless;
use reports::class::HandedIn;
use serde::{Deserialize, Serialize};
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::plan::ClassPlan;
use crate::record::REPAIRS;
use crate::{files, terminal};

const FILE: &str = "repairs.json";
const SCHEMA: &str = "lab-class-repairs/1";

/// The facts on which one repair rests.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Repair {
    /// The ids of its rows. Version 1.2 noted for each the list's cells about the upload's time.
    pub(super) rows: BTreeMap<String, BTreeMap<String, String>>,
    /// The digest of the work; empty if that is not known.
    pub(super) upload: String,
    /// The account in the ledger that has the work. Version 1.2 noted none.
    pub(super) account: String,
    /// The time that a table had for the work.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) stated_time: Option<Timestamp>,
    /// The time and the commit of the work that was copied.
    pub(super) handed_in: HandedIn,
    /// The files before they were edited.
    pub(super) files: Hashes,
    /// The ids of the questions about which files count that were open then.
    pub(super) settles: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Noted {
    /// By the names of their folders.
    repairs: BTreeMap<String, Repair>,
    /// A hash of each state that a repair has had here. Another folder of reports that still has
    /// such a state must not bring it back.
    states: BTreeSet<String>,
}

/// The repairs in one folder of reports.
pub(crate) struct Repairs {
    out: PathBuf,
    noted: Noted,
    /// The content of the file.
    stored: Noted,
    /// The repairs about which this call has warned.
    pub(super) warned: BTreeSet<String>,
}

impl Repairs {
    /// The repairs of the class of `plan`, with those of the folders that it takes over or merges.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        let mut this = Self::read(&plan.out)?;
        for other in plan.take_over.iter().chain(&plan.merge) {
            this.take_from(other)?;
        }
        let all = this.out.join(REPAIRS);
        this.noted.repairs.retain(|name, _| {
            let folder = all.join(name);
            if !folder.is_dir() {
                terminal::warn(&format!(
                    "{} is gone, so that repair is withdrawn",
                    folder.display()
                ));
            }
            folder.is_dir()
        });
        Ok(this)
    }

    fn read(out: &Path) -> Result<Self> {
        let stored: Noted = stored::read(&out.join(FILE), SCHEMA).map_err(|why| {
            let remedy = "restore it, or remove it to let each repair rest on today's upload";
            Stop::usage(format!("cannot read {why}; {remedy}"))
        })?;
        Ok(Self {
            out: files::absolute(out),
            noted: stored.clone(),
            stored,
            warned: BTreeSet::new(),
        })
    }

    /// The folder of the repair called `name`.
    pub(super) fn folder(&self, name: &str) -> PathBuf {
        self.out.join(REPAIRS).join(name)
    }

    /// The name of each folder that is there, with its record if it has one.
    pub(super) fn present(&self) -> impl Iterator<Item = (String, Option<&Repair>)> {
        let all = walk::entries(self.out.join(REPAIRS));
        all.filter(|entry| entry.path.is_dir() && !entry.is_hidden()).map(|entry| {
            let name = entry.name().to_string_lossy().into_owned();
            let repair = self.noted.repairs.get(&name);
            (name, repair)
        })
    }

    /// Each repair, with the name of its folder.
    pub(super) fn each(&mut self) -> impl Iterator<Item = (&String, &mut Repair)> {
        self.noted.repairs.iter_mut()
    }

    /// Notes `repair` for the folder `name`.
    pub(super) fn insert(&mut self, name: String, repair: Repair) {
        self.noted.repairs.insert(name, repair);
    }

    /// Puts `files` into the folder `name` in place of what it has, whole or not at all.
    pub(super) fn write(&self, name: &str, files: &Files) -> Result<PathBuf> {
        let (folder, draft) = (self.folder(name), self.folder(&format!(".{name}")));
        let remove = |folder: &Path| match fs::remove_dir_all(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        };
        let written = remove(&draft).and_then(|()| files.write(&draft));
        let moved =
            written.and_then(|()| remove(&folder)).and_then(|()| fs::rename(draft, &folder));
        moved.map_err(|error| {
            Stop::new(WRITE_FAILED, format!("cannot write to {}: {error}", folder.display()))
        })?;
        // Every starter in Rust has a link `toolkit`, which the grader does not need.
        for (path, why) in files.left_out.iter().filter(|(path, _)| !path.ends_with("toolkit")) {
            let (folder, path) = (folder.display(), harmless::line(&path.to_string_lossy()));
            terminal::warn(&format!("{folder} lacks `{path}`, which {why}"));
        }
        Ok(folder)
    }

    /// A hash of the repair `name` as it is now; none if there is no such folder.
    fn state(&self, name: &str) -> Option<String> {
        let folder = Some(self.folder(name)).filter(|folder| folder.is_dir())?;
        let upload = self.noted.repairs.get(name).map(|repair| &repair.upload);
        let facts = json!([name, upload, hashes(&folder)]).to_string();
        Some(format!("{:016x}", xxh3_64(facts.as_bytes())))
    }

    /// Copies each repair in the folder of reports `other` that this class has not seen yet.
    fn take_from(&mut self, other: &Path) -> Result<()> {
        let other = Self::read(other)?;
        for (name, repair) in other.present() {
            let (theirs, ours) = (other.state(&name), self.state(&name));
            if theirs == ours || theirs.is_some_and(|state| self.noted.states.contains(&state)) {
                continue;
            }
            if ours.is_some_and(|state| !other.noted.states.contains(&state)) {
                terminal::warn(&format!(
                    "{} is not taken over, because {} has other edits; delete one of them",
                    other.folder(&name).display(),
                    self.folder(&name).display()
                ));
                continue;
            }
            self.write(&name, &Files::read(&other.folder(&name), Rules::default()))?;
            self.noted.repairs.remove(&name);
            self.noted.repairs.extend(repair.map(|repair| (name.clone(), repair.clone())));
        }
        Ok(())
    }

    /// Stores what was noted, with the time that `ledger` has for the work of each repair.
    pub(crate) fn keep(&mut self, ledger: &Ledger) -> Result<()> {
        for repair in self.noted.repairs.values_mut() {
            let is_original = |one: &&HandIn| {
                one.work().digest == repair.upload
                    && one.handed_in.commit.is_none()
                    && one.handed_in.repaired.is_empty()
            };
            let original =
                ledger.present([&repair.account]).find(is_original).map(|one| one.stated_time);
            if let Some(stated_time) = original {
                repair.stated_time = stated_time;
                repair.rows.values_mut().for_each(BTreeMap::clear);
            }
        }
        let names = self.noted.repairs.keys();
        let states: Vec<String> = names.filter_map(|name| self.state(name)).collect();
        self.noted.states.extend(states);
        if self.noted != self.stored {
            stored::write(&self.out.join(FILE), SCHEMA, &self.noted)?;
            self.stored.clone_from(&self.noted);
        }
        Ok(())
    }
}
