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

use reports::terminal::Options;
use reports::trace::{Selection, columns};
use reports::{Report, Timeline, Trace};
use runner::{Evidence, RunResult};

use crate::terminal::WIDTH;
use crate::trace::add_outcome;

/// Maximum number of runs of one test whose files are kept.
const MAX_FOLDERS_PER_TEST: usize = 3;
/// Maximum total size of the files that are kept in one session, in bytes.
const MAX_SESSION_BYTES: usize = 128 << 20;
/// Name of the file that marks a kept folder as incomplete.
const INCOMPLETE_FILE: &str = "INCOMPLETE.txt";

/// Saves the evidence of a session's failed runs, and remembers what it has saved.
#[derive(Debug, Default)]
pub struct EvidenceStore {
    /// Whether timelines are saved.
    pub keeps_timelines: bool,
    /// Whether the files of runs are saved. They help only a person who debugs on this machine.
    pub keeps_files: bool,
    /// What was saved for each run, by the path of the run's log.
    saved: BTreeMap<PathBuf, SavedRun>,
    /// Number of folders that were saved, by test ID.
    folder_counts: BTreeMap<String, usize>,
    saved_bytes: usize,
}

#[derive(Debug, Default)]
struct SavedRun {
    timeline: Option<PathBuf>,
    folder: Option<PathBuf>,
}

impl EvidenceStore {
    /// Saves the evidence of a failed run of `test` next to the file `log`, which must contain the
    /// run's output. If the run has a trace, the event log takes the place of that file.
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
                fs::write(file, Timeline::of(&trace).to_bytes())?;
            }
        }
        if self.reserve_space(test, evidence) {
            saved.folder = save_files(evidence, log)?;
        }
        self.saved.insert(log.to_owned(), saved);
        Ok(())
    }

    /// Returns whether the files of `evidence` may be kept. If so, counts them toward the limits.
    fn reserve_space(&mut self, test: &str, evidence: &Evidence) -> bool {
        let bytes: usize = evidence.files.iter().map(|(_, contents)| contents.len()).sum();
        let count = self.folder_counts.entry(test.to_owned()).or_default();
        let has_space =
            *count < MAX_FOLDERS_PER_TEST && self.saved_bytes + bytes <= MAX_SESSION_BYTES;
        if !(self.keeps_files && has_space) {
            return false;
        }
        *count += 1;
        self.saved_bytes += bytes;
        true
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
    for (path, contents) in &evidence.files {
        let file = folder.join(path);
        fs::create_dir_all(file.parent().unwrap_or(&folder))?;
        fs::write(file, contents)?;
    }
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
    fn only_a_few_folders_are_kept_and_only_on_request() {
        let mut evidence = Evidence::default();
        evidence.files.push(("out/mr-out-0".into(), vec![0; 10]));
        assert!(!EvidenceStore::default().reserve_space("a", &evidence));

        let mut store = EvidenceStore { keeps_files: true, ..EvidenceStore::default() };
        let kept = (0..50).filter(|_| store.reserve_space("a", &evidence)).count();
        assert_eq!(kept, MAX_FOLDERS_PER_TEST);
        assert!(store.reserve_space("b", &evidence));
        store.saved_bytes = MAX_SESSION_BYTES - 9;
        assert!(!store.reserve_space("c", &evidence));
    }
}
