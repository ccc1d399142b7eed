//! Past sessions, kept on this machine: each in a folder of its own, which holds its report, the
//! timelines that the report names, and a few words for a list.
//!
//! ```text
//! STORE/20261126-100348-3fa9/entry.json
//!                            report.json
//!                            part2.re-election-4711.timeline
//! ```
//!
//! A folder appears as a whole or not at all, so any number of graders may keep sessions at the
//! same time. When a session is kept, those that are too old or too many are removed, and never
//! anything that is no session.

mod name;
mod prune;

use std::cmp::Reverse;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use confine::walk;
use etcetera::base_strategy::{BaseStrategy, Xdg};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use reports::model::{SuiteReport, TestReport, Totals};
use reports::{Report, TestVerdict};
use serde::{Deserialize, Serialize};

use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
pub use name::Name;
pub(crate) use prune::Retention;

/// The file with the few words; a folder that has it is a session.
const ENTRY: &str = "entry.json";
const REPORT: &str = "report.json";

/// Prefix of the names of folders that are not finished.
const UNFINISHED: &str = ".new-";

/// The store.
#[derive(Clone, Debug)]
pub struct Store {
    folder: PathBuf,
    keep: Retention,
}

/// A session, in a few words.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Entry {
    /// Name of the session: date, time (UTC) and four hexadecimal digits.
    pub id: String,
    /// Time when it began.
    pub started: Timestamp,
    /// Name of the submission.
    pub submission: String,
    /// The folder of its package; none for the built-in reference.
    pub path: Option<PathBuf>,
    /// Ids of the suites that were to be run.
    pub suites: Vec<String>,
    /// Totals of its report.
    pub totals: Totals,
}

impl Store {
    /// The store in this folder, or else in the folder for a person's state.
    ///
    /// # Errors
    /// When no folder is named and there is no home.
    pub fn new(folder: Option<PathBuf>, keep: Retention) -> Result<Self> {
        let folder = folder.map_or_else(default_folder, Ok)?;
        Ok(Self { folder, keep })
    }

    /// Keeps a session, and lets those go that are too old or too many.
    ///
    /// # Errors
    /// When a file cannot be written; the store is then as it was.
    pub fn keep(&self, report: &Report) -> io::Result<()> {
        fs::create_dir_all(&self.folder)?;
        let unfinished = tempfile::Builder::new().prefix(UNFINISHED).tempdir_in(&self.folder)?;
        let id = free_id(&self.folder, report.started)?;
        let place = self.folder.join(&id);
        let report = with_timelines(report.clone(), unfinished.path(), &place)?;
        fs::write(unfinished.path().join(REPORT), reports::json::render(&report))?;
        let entry = serde_json::to_vec_pretty(&Entry::of(&report, id))?;
        fs::write(unfinished.path().join(ENTRY), entry)?;
        fs::rename(unfinished.path(), &place)?;
        // It has another name now, so there is nothing left to remove.
        drop(unfinished.keep());
        self.prune(Timestamp::now())
    }

    /// All sessions, the latest first. What cannot be read is none.
    pub fn entries(&self) -> Vec<Entry> {
        let folders = walk::entries(&self.folder);
        // Several sessions can begin in one second, so it counts when each was kept, too.
        let read = |folder: walk::Entry| {
            let file = folder.path.join(ENTRY);
            let text = files::bytes(&file, SETTINGS_CAP, Links::Followed).ok()?;
            let entry: Entry = serde_json::from_slice(&text).ok()?;
            let kept = fs::metadata(file).and_then(|found| found.modified()).ok()?;
            (folder.name() == &*entry.id).then_some((kept, entry))
        };
        let mut entries: Vec<(SystemTime, Entry)> = folders.filter_map(read).collect();
        entries.sort_by_key(|(kept, entry)| Reverse((entry.started, *kept)));
        entries.into_iter().map(|(_, entry)| entry).collect()
    }

    /// The report of a session.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn report(&self, entry: &Entry) -> Result<Report> {
        let file = self.folder.join(&entry.id).join(REPORT);
        Report::read(&file).map_err(|error| Stop::new(SETUP, error.to_string()))
    }

    /// The folder.
    pub fn folder(&self) -> &Path {
        &self.folder
    }
}

impl Entry {
    fn of(report: &Report, id: String) -> Self {
        Self {
            id,
            started: report.started,
            submission: report.submission.name.clone(),
            path: report.submission.path.as_ref().map(PathBuf::from),
            suites: of_runs(report).map(|suite| suite.id.clone()).collect(),
            totals: report.totals,
        }
    }
}

/// The suites of which a test was to run: not those of labs that the submission leaves out.
fn of_runs(report: &Report) -> impl Iterator<Item = &SuiteReport> {
    let is_meant = |test: &TestReport| {
        test.runs > 0 || (test.planned > 0 && test.verdict != TestVerdict::NotImplemented)
    };
    report.suites.iter().filter(move |suite| suite.tests.iter().any(is_meant))
}

fn default_folder() -> Result<PathBuf> {
    let state = Xdg::new().ok().and_then(|folders| folders.state_dir());
    let state = state.ok_or_else(|| {
        Stop::new(SETUP, "no place for the history: HOME is not set; name one with --history DIR")
    })?;
    Ok(state.join("grader").join("history"))
}

/// A name that no session has.
fn free_id(store: &Path, started: Timestamp) -> io::Result<String> {
    let time = started.to_zoned(TimeZone::UTC).strftime("%Y%m%d-%H%M%S").to_string();
    loop {
        let letters = runner::secret::seed()? & 0xffff;
        let id = format!("{time}-{letters:04x}");
        if !store.join(&id).exists() {
            return Ok(id);
        }
    }
}

/// The report with its timelines copied to `folder`, which is going to be `place`. One that is gone
/// is left out.
fn with_timelines(mut report: Report, folder: &Path, place: &Path) -> io::Result<Report> {
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for timeline in tests.flat_map(TestReport::timelines_mut) {
        let Some(file) = timeline.take().map(PathBuf::from) else { continue };
        let Some(name) = file.file_name().filter(|_| file.is_file()) else { continue };
        fs::copy(&file, folder.join(name))?;
        *timeline = Some(place.join(name).to_string_lossy().into_owned());
    }
    Ok(report)
}
