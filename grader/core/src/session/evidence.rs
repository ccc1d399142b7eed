//! Saves the event log, the timeline and the files of failed runs that started processes on the
//! real clock. These runs cannot be repeated, so everything is saved from the failed run itself.
//!
//! | path in the log folder | contents |
//! | --- | --- |
//! | `TEST-SEED.log` | the events of the run, with the process and the time of each |
//! | `TEST-SEED.output` | everything that the processes printed |
//! | `TEST-SEED.timeline` | the timeline for the HTML report |
//! | `TEST-SEED.files/` | the files that the run has left |

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use reports::groups::Key;
use reports::terminal::Options;
use reports::trace::{Selection, columns};
use reports::{Report, Timeline, Trace};
use runner::{Evidence, RunResult};

use crate::files;
use crate::terminal::WIDTH;
use crate::trace::add_outcome;

/// Maximum number of folders with saved files for one test. Each folder belongs to a different
/// failure.
const MAX_FOLDERS_PER_TEST: usize = 3;
/// Maximum total size of the files that are kept in one session, in bytes.
const MAX_SESSION_BYTES: usize = 128 << 20;
/// Name of the file that marks a kept folder as incomplete.
const INCOMPLETE_FILE: &str = "INCOMPLETE.txt";

/// Saves the event logs, the timelines and the files of a session's failed runs, and remembers what
/// it has saved.
#[derive(Debug, Default)]
pub struct EvidenceStore {
    /// Whether timelines are saved.
    pub keeps_timelines: bool,
    /// Whether the files that a failed run leaves behind are saved. These files are useful only to
    /// somebody who debugs on this machine.
    pub keeps_files: bool,
    /// The evidence that was saved for each failed run. The key is the path of the run's log.
    saved: BTreeMap<PathBuf, SavedRun>,
    kept_folders: Vec<KeptFolder>,
}

/// The folder that is kept for one distinct failure of a test.
#[derive(Debug)]
struct KeptFolder {
    test: String,
    /// Identifies the failure by the test step that failed, and by the key of its group.
    failure: (Option<String>, Key),
    /// Path of the log file of the failed run. The folder contains the files of that run.
    log: PathBuf,
    bytes: usize,
}

#[derive(Debug, Default)]
struct SavedRun {
    timeline: Option<PathBuf>,
    folder: Option<PathBuf>,
}

impl EvidenceStore {
    /// Saves the event log, the timeline and the files of a failed run of `test`.
    ///
    /// The file `log` must already contain the run's output. If the run has a trace, any output is
    /// moved to a file with the extension `.output`, and the event log is written to `log`.
    pub(super) fn save(&mut self, test: &str, log: &Path, result: &RunResult) -> io::Result<()> {
        let Some(evidence) = &result.evidence else { return Ok(()) };
        let mut saved = SavedRun::default();
        if let Some(trace) = read_trace(evidence, result) {
            if !result.log.is_empty() {
                fs::rename(log, log.with_extension("output"))?;
            }
            let mut text = Vec::new();
            let options = Options { width: WIDTH, color: false };
            columns::write(&trace, &Selection::default(), options, &mut text)?;
            fs::write(log, text)?;
            if self.keeps_timelines {
                let file = saved.timeline.insert(log.with_extension("timeline"));
                fs::write(file, Timeline::from_trace(&trace).to_bytes())?;
            }
        }
        if let Some(failure) = result.failure().filter(|_| self.keeps_files) {
            let folder = KeptFolder {
                test: test.to_owned(),
                failure: (failure.step.clone(), Key::of(failure)),
                log: log.to_owned(),
                bytes: evidence.files.iter().map(|(_, contents)| contents.len()).sum(),
            };
            if self.make_room(folder)? {
                saved.folder = save_files(evidence, log)?;
            }
        }
        self.saved.insert(log.to_owned(), saved);
        Ok(())
    }

    /// Returns whether the folder `new` fits within the limits on the number and the size of saved
    /// folders. If so, adds it to `kept_folders`.
    ///
    /// If another run of the test had the same failure, that run's folder is deleted first, because
    /// the report now describes the new run.
    fn make_room(&mut self, new: KeptFolder) -> io::Result<bool> {
        let is_same = |old: &KeptFolder| old.test == new.test && old.failure == new.failure;
        if let Some(index) = self.kept_folders.iter().position(is_same) {
            let old = self.kept_folders.swap_remove(index);
            let folder = self.saved.get_mut(&old.log).and_then(|saved| saved.folder.take());
            folder.map_or(Ok(()), fs::remove_dir_all)?;
        }
        let count = self.kept_folders.iter().filter(|old| old.test == new.test).count();
        let bytes: usize = self.kept_folders.iter().map(|old| old.bytes).sum();
        let fits = count < MAX_FOLDERS_PER_TEST && bytes + new.bytes <= MAX_SESSION_BYTES;
        self.kept_folders.extend(fits.then_some(new));
        Ok(fits)
    }

    /// Adds the paths of the saved timelines and folders to the failures of `report`.
    pub(crate) fn add_paths(&self, report: &mut Report) {
        let to_text = |path: &PathBuf| path.to_string_lossy().into_owned();
        let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
        for failure in tests.flat_map(|test| &mut test.failures) {
            if let Some(saved) = failure.log.as_ref().and_then(|log| self.saved.get(Path::new(log)))
            {
                failure.timeline = saved.timeline.as_ref().map(to_text);
                failure.folder = saved.folder.as_ref().map(to_text);
            }
        }
    }
}

/// Returns the trace of a failed run, or `None` if the trace is empty or invalid.
fn read_trace(evidence: &Evidence, result: &RunResult) -> Option<Trace> {
    let mut trace = Trace::from_lines(&evidence.trace[..], "the run's trace").ok()?;
    add_outcome(&mut trace, result);
    (!evidence.trace.is_empty()).then_some(trace)
}

/// Writes the files of `evidence` to a folder next to the file `log`, and returns the folder.
/// Returns `None` if there are no files.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn save_files(evidence: &Evidence, log: &Path) -> io::Result<Option<PathBuf>> {
    if evidence.files.is_empty() {
        return Ok(None);
    }
    let folder = log.with_extension("files");
    // With `--logs DIR`, an earlier session may have left a folder for the same seed.
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    files::write_all(&folder, &evidence.files)?;
    if evidence.is_incomplete {
        let note =
            "Some files of the run were not kept, because they were too large or too many.\n";
        fs::write(folder.join(INCOMPLETE_FILE), note)?;
    }
    Ok(Some(folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_folders_of_failed_runs_are_limited_in_number_and_size() {
        let mut store = EvidenceStore::default();
        let mut fits = |test: &str, check: &str, bytes: usize| {
            let failure = protocol::Failure::check("wrong output").distinguished_by(check);
            let (test, failure) = (test.to_owned(), (None, Key::of(&failure)));
            store.make_room(KeptFolder { test, failure, log: PathBuf::new(), bytes }).unwrap()
        };
        assert!((0..50).all(|_| fits("a", "one", 10)), "a new run replaces the previous run");
        assert!(fits("a", "two", 10) && fits("a", "three", 10));
        assert!(!fits("a", "four", 10));
        assert!(!fits("b", "one", MAX_SESSION_BYTES - 29));
        assert!(fits("b", "one", MAX_SESSION_BYTES - 30));
    }
}
