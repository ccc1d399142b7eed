//! Saves the logs of failed runs in a folder that the report refers to.

use std::io;
use std::path::{Path, PathBuf};

use runner::RunResult;

use super::evidence::EvidenceStore;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::plan::scoring::TestPatterns;

/// The folder for the logs of failed runs. The default folder is created when the first log is
/// saved.
#[derive(Debug)]
pub struct LogFolder {
    folder: PathBuf,
    /// Whether at least one log has been saved.
    has_logs: bool,
    /// The error message for the first log that could not be written.
    write_error: Option<String>,
    /// Saves the timelines and the files of runs that cannot be repeated.
    pub evidence: EvidenceStore,
    /// The tests for which nothing is saved, because students may get the folder.
    pub hidden_tests: TestPatterns,
}

impl LogFolder {
    /// Uses `explicit_folder` for the logs if it is given, and otherwise the result of
    /// `default_folder`. An explicit folder is created immediately, and must be writable. The
    /// default folder is created only when a log is saved.
    pub fn prepare(
        explicit_folder: Option<PathBuf>,
        default_folder: impl FnOnce() -> PathBuf,
    ) -> Result<Self> {
        let Some(folder) = explicit_folder else {
            return Ok(Self::new(default_folder()));
        };
        let write_check = std::fs::create_dir_all(&folder)
            .and_then(|()| tempfile::tempfile_in(&folder).map(drop));
        write_check.map_err(|error| {
            let folder = folder.display();
            Stop::new(
                WRITE_FAILED,
                format!(
                    "cannot write log files to the folder `{folder}`: {error}. Choose another \
                     folder with `--logs DIR`"
                ),
            )
        })?;
        Ok(Self::new(folder))
    }

    fn new(folder: PathBuf) -> Self {
        let (evidence, hidden_tests) = Default::default();
        Self { folder, has_logs: false, write_error: None, evidence, hidden_tests }
    }

    /// Returns the path of the log folder, which may not exist yet.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the path of the log folder, or `None` if no log has been saved.
    pub(crate) fn folder_if_used(&self) -> Option<&Path> {
        self.has_logs.then_some(self.folder.as_path())
    }

    /// Returns the path of the log file for the run of `test` with `seed`.
    pub fn log_path(&self, test: &str, seed: u64) -> PathBuf {
        self.folder.join(format!("{}.log", run_file_stem(test, seed)))
    }

    /// Writes the log of a failed run of `test` to `file`. Next to the log, also saves the run's
    /// timeline and files (see [`EvidenceStore`]), and any HTML pages from the course's tester.
    pub(crate) fn save(&mut self, test: &str, file: &Path, result: &RunResult) {
        if self.hidden_tests.is_match(test) {
            return;
        }
        let write_result: io::Result<()> = std::fs::create_dir_all(&self.folder).and_then(|()| {
            result.log.write_to(file)?;
            self.evidence.save(test, file, result)?;
            let mut pages = page_files(file).zip(&result.pages);
            pages.try_for_each(|(file, page)| std::fs::write(file, page))
        });
        self.has_logs |= write_result.is_ok();
        if let Err(error) = write_result {
            self.write_error.get_or_insert_with(|| {
                format!("cannot write the log file `{}`: {error}", file.display())
            });
        }
    }

    /// Returns the error message for the first log that could not be written, so that the report
    /// can include it.
    pub(crate) fn write_error(&self) -> Option<&str> {
        self.write_error.as_deref()
    }
}

/// Returns an endless sequence of numbered paths next to `log`, for the HTML pages that the
/// course's tester generates.
pub fn page_files(log: &Path) -> impl Iterator<Item = PathBuf> {
    (1..).map(|number: u32| log.with_extension(format!("tester-{number}.html")))
}

/// Returns the file name, without extension, for the output files of the run of `test` with `seed`.
pub(crate) fn run_file_stem(test: &str, seed: u64) -> String {
    let test = test.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', ".");
    format!("{test}-{seed}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_file_name_replaces_slashes_and_spaces_in_the_test_id() {
        let logs = LogFolder::new("logs".into());
        let file = logs.log_path("part2/../x y", 255);
        assert_eq!(file, Path::new("logs/part2....x.y-255.log"));
    }
}
