//! Tracks the progress of shards by counting the lines in their result files. A shard writes one
//! line per run, or one line per submission of a class.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use confine::walk;
use protocol::SuiteKind;
use reports::part::Part;

use crate::class::journal;
use crate::terminal::{Progress, counter, style};

/// Tracks how many results the shards have written to their files in one folder.
pub(super) struct ShardProgress {
    folder: PathBuf,
    /// For each result file, the number of bytes and the number of complete lines that have been
    /// read.
    read_positions: BTreeMap<PathBuf, (u64, u64)>,
    /// The expected total number of results, and their unit ("runs" or "shards"). `None` for a
    /// class, or while the total is unknown.
    expected_total: Option<(u64, &'static str)>,
}

impl ShardProgress {
    pub(super) fn new(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), read_positions: BTreeMap::new(), expected_total: None }
    }

    /// Reads the new lines of all result files. An unreadable file is skipped and tried again on
    /// the next call.
    pub(super) fn poll(&mut self) -> &Self {
        for path in walk::entries(&self.folder).map(|entry| entry.path) {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if !name.starts_with("part-") || name.ends_with(".logs") {
                continue;
            }
            let file = if path.is_dir() { path.join(journal::JOURNAL_FILE) } else { path };
            if self.expected_total.is_none() {
                self.expected_total = match ShardFileKind::from_path(&file) {
                    ShardFileKind::Journal => None,
                    ShardFileKind::Runs => total_runs(&file).map(|runs| (runs, "runs")),
                    ShardFileKind::Findings => total_shards(&file).map(|shards| (shards, "shards")),
                };
            }
            let (start, lines) = self.read_positions.get(&file).copied().unwrap_or_default();
            if let Ok(position) = count_new_lines(&file, start, lines) {
                self.read_positions.insert(file, position);
            }
        }
        self
    }

    /// Updates the progress bar with the current number of results.
    pub(super) fn update_bar(&self, progress: &Progress) {
        let Some(bar) = &progress.bar else { return };
        let done = self.result_count();
        match self.expected_total {
            _ if done == 0 => {}
            Some((total, _)) if done >= total => {
                bar.set_style(style(
                    "{spinner} all shards have finished, merging their results, {elapsed}",
                ));
            }
            Some((total, unit)) => {
                bar.set_length(total);
                bar.set_style(style(&counter(unit)));
            }
            None => bar.set_style(style("{spinner} {pos} submissions graded, {elapsed}")),
        }
        bar.set_position(done);
        bar.tick();
    }

    fn result_count(&self) -> u64 {
        let count_in_file =
            |(file, (_, lines)): (&PathBuf, &(u64, u64))| match ShardFileKind::from_path(file) {
                // The first line of a journal contains the grading settings of the class,
                // not a result.
                ShardFileKind::Journal => lines.saturating_sub(1),
                // The first two lines of the file contain the version and the plan, not results.
                ShardFileKind::Runs => lines.saturating_sub(2),
                ShardFileKind::Findings => u64::from(*lines > 0),
            };
        self.read_positions.iter().map(count_in_file).sum()
    }
}

/// The format of a shard's result file.
enum ShardFileKind {
    /// The journal of a class, with one line per submission.
    Journal,
    /// The results of a session, with one line per run.
    Runs,
    /// The findings of an exploration or an audit, which are written all at once when the shard
    /// finishes.
    Findings,
}

impl ShardFileKind {
    fn from_path(file: &Path) -> Self {
        match file.extension() {
            _ if file.ends_with(journal::JOURNAL_FILE) => Self::Journal,
            Some(extension) if extension == "json" => Self::Findings,
            _ => Self::Runs,
        }
    }
}

/// Continues counting the complete lines of `file` from the byte offset `start`, where the count
/// was `lines`. Returns the new offset and the new count.
///
/// If the file is shorter than `start`, its shard was restarted, so counting starts again from
/// zero.
fn count_new_lines(file: &Path, mut start: u64, mut lines: u64) -> io::Result<(u64, u64)> {
    let mut reader = BufReader::new(File::open(file)?);
    if reader.get_ref().metadata()?.len() < start {
        (start, lines) = (0, 0);
    }
    reader.seek(SeekFrom::Start(start))?;
    let mut line = Vec::new();
    while reader.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
        start += line.len() as u64;
        lines += 1;
        line.clear();
    }
    Ok((start, lines))
}

/// Returns the total number of runs in all shards of the session, according to the plan in the
/// shard's result `file`.
fn total_runs(file: &Path) -> Option<u64> {
    let (part, plan) = Part::open(file).ok()?;
    let plan = part.plan(&plan).ok()?;
    let suites = plan.suites.iter();
    let runnable_suites = suites.filter(|suite| suite.implemented && suite.kind == SuiteKind::Runs);
    Some(runnable_suites.map(|suite| suite.tests.len() as u64).sum::<u64>() * plan.count)
}

/// Parses the number of shards from the name of a result file, such as `part-1-of-4.json`.
fn total_shards(file: &Path) -> Option<u64> {
    file.file_stem()?.to_str()?.rsplit_once("-of-")?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn shard_progress_counts_only_complete_lines_of_the_results_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let journal = folder.path().join("part-1-of-2").join(journal::JOURNAL_FILE);
        fs::create_dir(journal.parent().expect("a folder")).expect("made");
        let mut progress = ShardProgress::new(folder.path());
        let mut count = |text: &str| {
            fs::write(&journal, text).expect("written");
            progress.poll().result_count()
        };
        assert_eq!(count("terms\n"), 0);
        assert_eq!(count("terms\nann\nbo"), 1);
        assert_eq!(count("terms\nann\nbob\ncy\n"), 3);
        assert_eq!(count("terms\nann\n"), 1);
    }
}
