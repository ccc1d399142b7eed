//! The repairs of a class: a folder for each in `OUT/repairs`, and `OUT/repairs.json`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use backend::work::{Files, Rules};
use classroom::intake::edits::{Hashes, hashes};
use classroom::review::ACCEPT;
use classroom::stored;
use classroom::table::column::Column;
use confine::walk;
use reports::class::{HandedIn, Question, Topic};
use reports::score::Score;
use serde::{Deserialize, Serialize};
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

use crate::Entry;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::grades::Grades;
use crate::plan::ClassPlan;
use crate::{files, terminal};

const FOLDER: &str = "repairs";
const FILE: &str = "repairs.json";
const SCHEMA: &str = "lab-class-repairs/1";

/// The facts on which one repair rests.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Repair {
    /// The ids of its rows, each with the list's cells about the time of the upload.
    pub(super) rows: BTreeMap<String, BTreeMap<String, String>>,
    /// The content of the upload; empty if that is not known.
    pub(super) upload: String,
    /// The folder of the upload, relative to the download or the workspace.
    place: String,
    /// The time and the commit of the work that was copied.
    pub(super) handed_in: HandedIn,
    /// The files before they were edited.
    pub(super) files: Hashes,
    /// The ids of the questions about which files count that were open then.
    pub(super) settles: BTreeSet<String>,
    /// The questions about the upload's time that were open when it was seen last.
    doubts: Vec<Question>,
    /// The repair's score when it was graded last.
    pub(super) score: Option<Score>,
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
pub(super) struct Repairs {
    out: PathBuf,
    noted: Noted,
    /// The content of the file.
    stored: Noted,
}

impl Repair {
    /// A repair of `version`, which is `entry` or one of its commits, and has these `files`.
    pub(super) fn new(entry: &Entry, version: &Entry, mut files: Hashes, plan: &ClassPlan) -> Self {
        // An upload that could not be opened is a file without a name.
        files.remove("");
        let settled = entry.questions.iter().filter(|question| is_about_files(question, plan));
        Self {
            rows: [(entry.id.clone(), time_cells(&entry.columns))].into(),
            upload: entry.content(),
            place: place_of(entry, plan),
            handed_in: version.handed_in.clone(),
            files,
            settles: settled.map(|question| question.id.clone()).collect(),
            doubts: Vec::new(),
            score: None,
        }
    }

    /// Whether it is for `entry`. A partner has the same upload, and so has a row that an answer
    /// has renamed. A student who only handed in the same files has them in another place.
    pub(super) fn is_of(&self, entry: &Entry, plan: &ClassPlan) -> bool {
        self.rows.contains_key(&entry.id)
            || (entry.path.ends_with(&self.place)
                && place_of(entry, plan) == self.place
                && entry.content() == self.upload)
    }

    /// Notes what will be needed when the student of `entry` hands in again.
    pub(super) fn note(&mut self, entry: &Entry, grades: &Grades, plan: &ClassPlan) {
        let cells = self.rows.entry(entry.id.clone()).or_default();
        let is_ahead = entry.questions.iter().any(|question| plan.facts().is_ahead(question));
        if !is_ahead && entry.content() == self.upload {
            *cells = time_cells(&entry.columns);
            let is_of_time = |question: &&Question| {
                matches!(question.topic, Topic::Late | Topic::Time | Topic::Commit)
                    && !is_about_files(question, plan)
            };
            self.doubts = entry.questions.iter().filter(is_of_time).cloned().collect();
        }
        let row = grades.get(&entry.id).map(|done| &done.row);
        let repaired = row.filter(|row| !row.handed_in.repaired.is_empty());
        self.score = repaired.map(|row| row.score).or(self.score);
    }

    /// Gives `entry`, which has later work, the time of the upload that was repaired, and the
    /// questions about that time in place of those about the later work.
    pub(super) fn restore_time(&self, entry: &mut Entry, plan: &ClassPlan) {
        entry.questions.retain(|it| matches!(it.topic, Topic::Student | Topic::Exception));
        let is_open = |question: &&Question| plan.intake.answers.choice(question).is_none();
        entry.questions.extend(self.doubts.iter().filter(is_open).cloned());
        let HandedIn { platform, user, email, origin, .. } = std::mem::take(&mut entry.handed_in);
        entry.handed_in =
            HandedIn { platform, user, email, origin, notes: Vec::new(), ..self.handed_in.clone() };
        for (heading, then) in self.rows.get(&entry.id).into_iter().flatten() {
            // Moodle may have granted an extension since.
            let cell = entry.columns.get_mut(heading).filter(|cell| !cell.contains("Extension"));
            if let Some(cell) = cell {
                cell.clone_from(then);
            }
        }
    }
}

/// Whether a repair settles `question`. A question about a time stays.
fn is_about_files(question: &Question, plan: &ClassPlan) -> bool {
    let mut choices = question.answers.iter().map(|answer| answer.choice.as_str());
    match question.topic {
        Topic::Upload | Topic::Untested => !plan.facts().is_ahead(question),
        Topic::Commit => choices.any(|choice| ![ACCEPT, "written"].contains(&choice)),
        _ => false,
    }
}

/// The cells among `columns` that say when work came, or that Moodle calls it late.
pub(super) fn time_cells(columns: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let mut cells = columns.clone();
    cells
        .retain(|heading, _| heading == "Status" || Column::of(heading) == Some(Column::Submitted));
    cells
}

fn place_of(entry: &Entry, plan: &ClassPlan) -> String {
    let tops = [plan.intake.workspace.path(), &plan.intake.path];
    let inside = |top: &&Path| entry.path.strip_prefix(top.canonicalize().ok()?).ok();
    tops.iter().find_map(inside).unwrap_or(&entry.path).to_string_lossy().into_owned()
}

impl Repairs {
    /// Reads the repairs of the class whose reports are in `out`.
    pub(super) fn read(out: &Path) -> Result<Self> {
        let stored: Noted = stored::read(&out.join(FILE), SCHEMA).map_err(|why| {
            let remedy = "restore it, or remove it to let each repair rest on today's upload";
            Stop::usage(format!("cannot read {why}; {remedy}"))
        })?;
        Ok(Self { out: files::absolute(out), noted: stored.clone(), stored })
    }

    /// The folder of the repair called `name`.
    pub(super) fn folder(&self, name: &str) -> PathBuf {
        self.out.join(FOLDER).join(name)
    }

    /// The name of each folder that is there, with its record if it has one.
    pub(super) fn present(&self) -> impl Iterator<Item = (String, Option<&Repair>)> {
        let all = walk::entries(self.out.join(FOLDER));
        all.filter(|entry| entry.path.is_dir() && !entry.is_hidden()).map(|entry| {
            let name = entry.name().to_string_lossy().into_owned();
            let repair = self.noted.repairs.get(&name);
            (name, repair)
        })
    }

    /// The folder of the repair for `entry`, and its record, if there is one.
    pub(super) fn of(&self, entry: &Entry, plan: &ClassPlan) -> Option<(PathBuf, &Repair)> {
        let mut all =
            self.present().filter_map(|(name, repair)| Some((self.folder(&name), repair?)));
        all.find(|(_, repair)| repair.is_of(entry, plan))
    }

    /// Each repair with its folder. Those whose folders were deleted are withdrawn first.
    pub(super) fn each(&mut self) -> impl Iterator<Item = (PathBuf, &mut Repair)> {
        let all = self.out.join(FOLDER);
        self.noted.repairs.retain(|name, _| {
            let folder = all.join(name);
            if !folder.is_dir() {
                let folder = folder.display();
                terminal::warn(&format!("{folder} is gone, so that repair is withdrawn"));
            }
            folder.is_dir()
        });
        self.noted.repairs.iter_mut().map(move |(name, repair)| (all.join(name), repair))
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
            let (folder, path) = (folder.display(), super::listed(&[path.display().to_string()]));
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
    pub(super) fn take_from(&mut self, other: &Path) -> Result<()> {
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

    /// Stores what was noted.
    pub(super) fn keep(&mut self) -> Result<()> {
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
