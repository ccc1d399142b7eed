//! How far shards are, from the files that they write: a line for each run, or each submission.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use confine::walk;
use protocol::SuiteKind;
use reports::part::Part;

use crate::class::journal;
use crate::terminal::{Progress, counter, style};

/// The parts in a folder, as far as they were read.
pub(super) struct Parts {
    folder: PathBuf,
    /// For each file, the bytes of its whole lines, and how many these are.
    read: BTreeMap<PathBuf, (u64, u64)>,
    /// Results of all shards, and what these are; none for a class.
    all: Option<(u64, &'static str)>,
}

impl Parts {
    pub(super) fn new(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), read: BTreeMap::new(), all: None }
    }

    /// Reads what is new. What cannot be read now may be there next time.
    pub(super) fn look(&mut self) -> &Self {
        for path in walk::entries(&self.folder).map(|entry| entry.path) {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if !name.starts_with("part-") || name.ends_with(".logs") {
                continue;
            }
            let file = if path.is_dir() { path.join(journal::FILE) } else { path };
            if self.all.is_none() {
                self.all = match Kind::of(&file) {
                    Kind::Journal => None,
                    Kind::Runs => runs(&file).map(|runs| (runs, "runs")),
                    Kind::Findings => shards(&file).map(|shards| (shards, "shards")),
                };
            }
            let (start, lines) = self.read.get(&file).copied().unwrap_or_default();
            if let Ok(read) = read_on(&file, start, lines) {
                self.read.insert(file, read);
            }
        }
        self
    }

    /// Shows on the bar how many results there are.
    pub(super) fn show(&self, progress: &Progress) {
        let Some(bar) = &progress.bar else { return };
        let done = self.results();
        match self.all {
            _ if done == 0 => {}
            Some((all, _)) if done >= all => {
                bar.set_style(style("{spinner} all shards are made, and are merged, {elapsed}"));
            }
            Some((all, what)) => {
                bar.set_length(all);
                bar.set_style(style(&counter(what)));
            }
            None => bar.set_style(style("{spinner} {pos} submissions graded, {elapsed}")),
        }
        bar.set_position(done);
        bar.tick();
    }

    fn results(&self) -> u64 {
        let results = |(file, (_, lines)): (&PathBuf, &(u64, u64))| match Kind::of(file) {
            // After the terms of the class.
            Kind::Journal => lines.saturating_sub(1),
            // After the version and the plan.
            Kind::Runs => lines.saturating_sub(2),
            Kind::Findings => u64::from(*lines > 0),
        };
        self.read.iter().map(results).sum()
    }
}

/// What the file of a shard has.
enum Kind {
    /// A line for each submission of a class.
    Journal,
    /// A line for each run of a session.
    Runs,
    /// All that an exploration or an audit found, written at its end.
    Findings,
}

impl Kind {
    fn of(file: &Path) -> Self {
        match file.extension() {
            _ if file.ends_with(journal::FILE) => Self::Journal,
            Some(extension) if extension == "json" => Self::Findings,
            _ => Self::Runs,
        }
    }
}

/// Counts the lines of `file` beyond the first `start` bytes, which have `lines`. A shorter file is
/// a new one: its shard was started again.
fn read_on(file: &Path, mut start: u64, mut lines: u64) -> io::Result<(u64, u64)> {
    let mut from = BufReader::new(File::open(file)?);
    if from.get_ref().metadata()?.len() < start {
        (start, lines) = (0, 0);
    }
    from.seek(SeekFrom::Start(start))?;
    let mut line = Vec::new();
    while from.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
        start += line.len() as u64;
        lines += 1;
        line.clear();
    }
    Ok((start, lines))
}

/// Runs of the whole session to which the part `file` belongs.
fn runs(file: &Path) -> Option<u64> {
    let (part, plan) = Part::open(file).ok()?;
    let plan = part.plan(&plan).ok()?;
    let suites = plan.suites.iter();
    let run = suites.filter(|suite| suite.implemented && suite.kind == SuiteKind::Runs);
    Some(run.map(|suite| suite.tests.len() as u64).sum::<u64>() * plan.count)
}

/// The number of shards, from the name of a part.
fn shards(file: &Path) -> Option<u64> {
    file.file_stem()?.to_str()?.rsplit_once("-of-")?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn whole_lines_count_once_and_a_new_file_from_its_beginning() {
        let folder = tempfile::tempdir().expect("a folder");
        let journal = folder.path().join("part-1-of-2").join(journal::FILE);
        fs::create_dir(journal.parent().expect("a folder")).expect("made");
        let mut parts = Parts::new(folder.path());
        let mut count = |text: &str| {
            fs::write(&journal, text).expect("written");
            parts.look().results()
        };
        assert_eq!(count("terms\n"), 0);
        assert_eq!(count("terms\nann\nbo"), 1);
        assert_eq!(count("terms\nann\nbob\ncy\n"), 3);
        assert_eq!(count("terms\nann\n"), 1);
    }
}
