//! Stores past sessions on this machine. Each session has a folder with its report, the timelines
//! that the report refers to, and a short summary for listings.
//!
//! ```text
//! STORE/20261126-100348-3fa9/entry.json
//!                            report.json
//!                            part2.re-election-4711.timeline
//! STORE/failures-1b0c52aa74e9d3f6.json
//! ```
//!
//! The last file is the [`FailureMemory`] of one package, which `cargo test` also updates.
//!
//! A session's folder is created atomically, so any number of `grader` processes can save sessions
//! at the same time. Saving a session also removes the sessions that exceed the age or count limit.
//! Files that `grader` did not write are never removed.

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
use runner::failure_memory::FailureMemory;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
pub use name::SessionRef;
pub(crate) use prune::Retention;

/// Name of the file with a session's summary. A folder counts as a session if it contains this
/// file.
const ENTRY_FILE: &str = "entry.json";
const REPORT_FILE: &str = "report.json";

/// Name prefix of the files that remember the failed tests of a package.
const FAILURES_PREFIX: &str = "failures-";

/// Name prefix of session folders that are still being written.
const UNFINISHED_PREFIX: &str = ".new-";

/// The environment variable that `grader watch` sets for each `grader run` that it starts.
pub const WATCH_VARIABLE: &str = "GRADER_STARTED_BY_WATCH";

/// The folder of past sessions, together with its retention policy.
#[derive(Clone, Debug)]
pub struct HistoryStore {
    folder: PathBuf,
    retention: Retention,
}

/// The summary of a stored session, as `grader history` lists it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct SessionSummary {
    /// ID of the session, which consists of the date, the time (UTC) and four hexadecimal digits.
    pub id: String,
    /// Time at which the session started.
    pub started: Timestamp,
    /// Name of the submission.
    pub submission: String,
    /// Folder of the submission's package. `None` for the built-in reference solution.
    pub path: Option<PathBuf>,
    /// IDs of the suites that were selected to run, without the suites that the submission does not
    /// implement.
    pub suites: Vec<String>,
    /// The totals from the session's report.
    pub totals: Totals,
    /// Whether `grader watch` started the session.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) from_watch: bool,
}

impl HistoryStore {
    /// Creates a store that uses `folder`, or by default a folder in the user's XDG state
    /// directory.
    ///
    /// # Errors
    /// Fails if `folder` is `None` and the home directory is unknown.
    pub(crate) fn new(folder: Option<PathBuf>, retention: Retention) -> Result<Self> {
        let folder = folder.map_or_else(default_folder, Ok)?;
        Ok(Self { folder, retention })
    }

    /// Saves `report` as a new session, and then removes the sessions that exceed the retention
    /// limits.
    ///
    /// # Errors
    /// Fails if a file cannot be written, which leaves the store unchanged, or if an old session
    /// cannot be removed.
    pub fn save(&self, report: &Report) -> io::Result<()> {
        fs::create_dir_all(&self.folder)?;
        let unfinished =
            tempfile::Builder::new().prefix(UNFINISHED_PREFIX).tempdir_in(&self.folder)?;
        let id = unused_session_id(&self.folder, report.started)?;
        let session_folder = self.folder.join(&id);
        let report = copy_timelines(report.clone(), unfinished.path(), &session_folder)?;
        fs::write(unfinished.path().join(REPORT_FILE), reports::json::render(&report))?;
        let entry = serde_json::to_vec_pretty(&SessionSummary::from_report(&report, id))?;
        fs::write(unfinished.path().join(ENTRY_FILE), entry)?;
        fs::rename(unfinished.path(), &session_folder)?;
        // Disable the cleanup of the temporary folder, because the folder has been renamed.
        drop(unfinished.keep());
        self.prune(Timestamp::now())
    }

    /// Returns all stored sessions, newest first. Sessions that cannot be read are skipped.
    pub fn entries(&self) -> Vec<SessionSummary> {
        let folders = walk::entries(&self.folder);
        // Also read the time at which each session was saved. It decides the order of sessions that
        // started in the same second.
        let read = |folder: walk::Entry| {
            let file = folder.path.join(ENTRY_FILE);
            let text = files::bytes(&file, SETTINGS_CAP, Links::Followed).ok()?;
            let entry: SessionSummary = serde_json::from_slice(&text).ok()?;
            let saved_at = fs::metadata(file).and_then(|metadata| metadata.modified()).ok()?;
            (folder.name() == &*entry.id).then_some((saved_at, entry))
        };
        let mut entries: Vec<(SystemTime, SessionSummary)> = folders.filter_map(read).collect();
        entries.sort_by_key(|(saved_at, entry)| Reverse((entry.started, *saved_at)));
        entries.into_iter().map(|(_, entry)| entry).collect()
    }

    /// Reads the report of a stored session.
    ///
    /// # Errors
    /// Fails if the report cannot be read.
    pub fn read_report(&self, entry: &SessionSummary) -> Result<Report> {
        let file = self.folder.join(&entry.id).join(REPORT_FILE);
        Report::read(&file).map_err(|error| Stop::new(SETUP, error.to_string()))
    }

    /// Returns the memory for the failed tests of the package in the folder `package`.
    pub fn failure_memory(&self, package: &Path) -> FailureMemory {
        let package = package.canonicalize().unwrap_or_else(|_| package.to_owned());
        let hash = xxh3_64(package.as_os_str().as_encoded_bytes());
        FailureMemory(
            files::absolute(&self.folder).join(format!("{FAILURES_PREFIX}{hash:016x}.json")),
        )
    }

    /// Returns the memories of all packages.
    pub fn failure_memories(&self) -> Vec<FailureMemory> {
        let is_memory = |entry: &walk::Entry| {
            let name = entry.name().to_string_lossy();
            let hash = name.strip_circumfix(FAILURES_PREFIX, ".json");
            hash.is_some_and(|hash| hash.len() == 16 && u64::from_str_radix(hash, 16).is_ok())
        };
        walk::entries(&self.folder).filter(is_memory).map(|file| FailureMemory(file.path)).collect()
    }

    /// Returns the folder in which the sessions are stored.
    pub fn folder(&self) -> &Path {
        &self.folder
    }
}

impl SessionSummary {
    fn from_report(report: &Report, id: String) -> Self {
        Self {
            id,
            started: report.started,
            submission: report.submission.name.clone(),
            path: report.submission.path.as_ref().map(PathBuf::from),
            suites: attempted_suites(report).map(|suite| suite.id.clone()).collect(),
            totals: report.totals,
            from_watch: std::env::var_os(WATCH_VARIABLE).is_some(),
        }
    }
}

/// Returns the suites in which at least one test ran or was planned. Suites of labs that the
/// submission does not implement are skipped.
fn attempted_suites(report: &Report) -> impl Iterator<Item = &SuiteReport> {
    let is_attempted = |test: &TestReport| {
        test.runs > 0 || (test.planned > 0 && test.verdict != TestVerdict::NotImplemented)
    };
    report.suites.iter().filter(move |suite| suite.tests.iter().any(is_attempted))
}

fn default_folder() -> Result<PathBuf> {
    let state = Xdg::new().ok().and_then(|folders| folders.state_dir());
    let state = state.ok_or_else(|| {
        Stop::new(
            SETUP,
            "cannot choose a folder for the session history, because `HOME` is not set. Set \
             `HOME`, or pass a folder with `--history DIR`",
        )
    })?;
    Ok(state.join("grader").join("history"))
}

/// Generates a session ID that is not yet used in `store`.
fn unused_session_id(store: &Path, started: Timestamp) -> io::Result<String> {
    let time = started.to_zoned_datetime(TimeZone::UTC).strftime("%Y%m%d-%H%M%S").to_string();
    loop {
        let suffix = runner::secret::seed()? & 0xffff;
        let id = format!("{time}-{suffix:04x}");
        if !store.join(&id).exists() {
            return Ok(id);
        }
    }
}

/// Copies the timeline files of `report` into `folder`, which is later renamed to `final_folder`.
/// Returns the report with its timeline paths pointing into `final_folder`. A timeline whose file
/// no longer exists is dropped.
fn copy_timelines(mut report: Report, folder: &Path, final_folder: &Path) -> io::Result<Report> {
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for timeline in tests.flat_map(TestReport::timelines_mut) {
        let Some(file) = timeline.take().map(PathBuf::from) else { continue };
        let Some(name) = file.file_name().filter(|_| file.is_file()) else { continue };
        fs::copy(&file, folder.join(name))?;
        *timeline = Some(final_folder.join(name).to_string_lossy().into_owned());
    }
    Ok(report)
}
