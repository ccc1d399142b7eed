//! The file with the runs of one shard, from which the report on the whole session is made.
//!
//! It has a line of JSON for each run, written as the run ends; a shard that is stopped from
//! outside leaves behind what it has. The first line is a [`Head`], the second the [`Plan`], the
//! last an [`End`]. Paths in it are relative to its folder where they lead into it, so that the
//! folder can be moved.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use protocol::{SuiteInfo, harmless};
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use thiserror::Error;

use crate::model::{ComparedRun, Report, Seed};
use crate::outcome::RunOutcome;
use crate::shard::Shard;
use crate::source_check::SourceCheck;
use crate::tally::Session;
use crate::writer::WriteError;

/// Schema of the file.
pub const SCHEMA: &str = "lab-part/2";

/// Most bytes of a line: a run's record and its log have less.
const LINE_CAP: u64 = 32 << 20;

/// Keys of what is used as a path.
const PATHS: [&str; 4] = ["path", "logs", "log", "file"];

/// The subject of a part.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Head {
    /// [`SCHEMA`].
    pub schema: String,
    /// The shard whose runs these are.
    pub shard: Shard,
    /// The session that it belongs to.
    pub session: Session,
}

/// The runs of a session, over all its shards. Its line is the same in every part, so that whoever
/// merges thousands of them has to understand only one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The selected suites and tests, with the limits in force.
    pub suites: Vec<SuiteInfo>,
    /// Runs of each test.
    pub count: u64,
    /// Whether the suites were asked for by name, so that one that is not implemented fails.
    pub is_named: bool,
    /// All that the runs are made with, each under its name: the submission's sources, the toolkit.
    pub made_with: BTreeMap<String, String>,
}

/// A line after the first two.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Line {
    /// A run that ended.
    Run(Box<RunOutcome>),
    /// A check of the sources.
    #[serde(rename = "reading")]
    Check(SourceCheck),
    /// All runs of the shard are made.
    End(End),
}

impl Line {
    pub(crate) fn from_json(json: &[u8]) -> Result<Self, serde_json::Error> {
        // Nearly all lines are runs, so these are read in the fastest way.
        let mut line =
            match json.strip_prefix(br#"{"run":"#).and_then(|rest| rest.strip_suffix(b"}")) {
                Some(run) => RunOutcome::from_json(run).map(|run| Self::Run(Box::new(run))),
                None => from_json(json),
            }?;
        if let Self::Run(run) = &mut line {
            crate::legacy::complete(run);
        }
        Ok(line)
    }
}

/// The results of a shard as a whole, when its last run has ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct End {
    /// Wall seconds from its first start to its last end.
    pub wall_s: f64,
    /// Whether it ended before all of its runs were made.
    pub interrupted: bool,
    /// Runs that were planned here, by the full ids of tests.
    pub planned: BTreeMap<String, u64>,
    /// Full ids of the tests that it gave up.
    pub given_up: Vec<String>,
    /// Runs in whose place a second run counts, by the full ids of the tests that have any.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub disturbed: BTreeMap<String, u64>,
    /// Remarks on the shard as a whole.
    pub notes: Vec<String>,
    /// See [`Report::subjects`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub subjects: Vec<crate::remarks::Note>,
    /// Timelines of some of its runs.
    pub timelines: Vec<RunTimeline>,
}

/// The timeline of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunTimeline {
    /// Full id of the test.
    pub test: String,
    /// Seed of the run.
    pub seed: Seed,
    /// Whether it passed.
    pub passed: bool,
    /// The file.
    pub file: PathBuf,
}

impl End {
    /// The end of the shard that `report` is about.
    pub fn of(report: &Report) -> Self {
        let timelines = report.tests().flat_map(|test| {
            let timeline = |seed: Seed, passed: bool, file: &Option<String>| {
                let file = PathBuf::from(file.as_ref()?);
                Some(RunTimeline { test: test.id.clone(), seed, passed, file })
            };
            let compared = move |run: &Option<ComparedRun>, passed: bool| {
                run.as_ref().and_then(|run| timeline(run.seed, passed, &run.timeline))
            };
            let failed = test.failures.iter().flat_map(move |group| {
                let first = group.seeds.first();
                let first = first.and_then(|seed| timeline(*seed, false, &group.timeline));
                [first, compared(&group.other_run, false)]
            });
            failed.chain([compared(&test.passed_run, true)]).flatten()
        });
        Self {
            wall_s: report.totals.wall_s,
            interrupted: report.interrupted,
            planned: report.tests().map(|test| (test.id.clone(), test.planned)).collect(),
            given_up: report
                .tests()
                .filter(|test| test.given_up)
                .map(|test| test.id.clone())
                .collect(),
            disturbed: report
                .tests()
                .filter(|test| test.disturbed_runs > 0)
                .map(|test| (test.id.clone(), test.disturbed_runs))
                .collect(),
            notes: report.notes.clone(),
            subjects: report.subjects.clone(),
            timelines: timelines.collect(),
        }
    }
}

/// Writes a part, line by line.
#[derive(Debug)]
pub struct PartWriter {
    path: PathBuf,
    file: File,
}

impl PartWriter {
    /// Begins the file at `path`; one that was there is replaced.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn create(path: &Path, head: &Head, plan: &Plan) -> Result<Self, WriteError> {
        let failed = |reason| WriteError { path: path.to_owned(), reason };
        let absolute = std::path::absolute(path).map_err(failed)?;
        let writer = Self { file: File::create(&absolute).map_err(failed)?, path: absolute };
        // Both at once: one without the other is no part.
        writer.write(&[json_line(head), json_line(plan)].concat())?;
        Ok(writer)
    }

    /// Adds a line.
    ///
    /// # Errors
    /// When the file does not take it.
    pub fn add(&self, mut line: Line) -> Result<(), WriteError> {
        let folder = self.path.parent().unwrap_or(Path::new(""));
        each_path(&mut line, |path| {
            if let Ok(inside) = path.strip_prefix(folder) {
                *path = inside.to_owned();
            }
        });
        self.write(&json_line(&line))
    }

    fn write(&self, lines: &[u8]) -> Result<(), WriteError> {
        let written = (&self.file).write_all(lines);
        written.map_err(|reason| WriteError { path: self.path.clone(), reason })
    }
}

fn json_line(value: &impl Serialize) -> Vec<u8> {
    let mut line = serde_json::to_vec(value).expect("a part is always JSON");
    line.push(b'\n');
    line
}

/// Lets `change` see each path in `line`.
fn each_path(line: &mut Line, change: impl Fn(&mut PathBuf)) {
    match line {
        Line::Run(run) => run.log.iter_mut().for_each(change),
        Line::End(end) => end.timelines.iter_mut().for_each(|timeline| change(&mut timeline.file)),
        Line::Check(_) => {}
    }
}

/// A part whose head was read. Its file is closed: of thousands, not all can be open.
#[derive(Debug)]
pub struct Part {
    /// The file.
    pub path: PathBuf,
    /// The shard whose runs these are.
    pub shard: Shard,
    /// The session, as this shard saw it.
    pub session: Session,
    /// Bytes of the head and the plan.
    start: u64,
}

/// The lines of a part after its head.
#[derive(Debug)]
pub struct Lines {
    path: PathBuf,
    /// The folder that paths in it start from, absolute.
    folder: PathBuf,
    from: BufReader<File>,
    /// Lines that were read, the first two included.
    count: u64,
}

/// A file cannot be read as a part, or does not fit the other parts.
#[derive(Debug, Error)]
#[error("{} {why}", path.display())]
pub struct PartError {
    /// The file.
    pub path: PathBuf,
    /// Why, as the rest of a sentence that begins with the path.
    pub why: String,
}

impl PartError {
    /// Creates an error about `file`; `why` continues a sentence that begins with its path.
    pub fn new(file: &Path, why: impl Into<String>) -> Self {
        Self { path: file.to_owned(), why: why.into() }
    }

    /// Creates the error for a file that does not fit the others of a merge.
    pub(crate) fn mismatch(file: &Path, why: &str) -> Self {
        Self::new(file, format!("was made in another way: {why}"))
    }
}

impl Part {
    /// Reads the head of the part at `path`, and the line with its plan.
    ///
    /// # Errors
    /// When it cannot be read, or is no part, or one of another schema.
    pub fn open(path: &Path) -> Result<(Self, Vec<u8>), PartError> {
        let error = |why: String| PartError::new(path, why);
        let cannot = |reason: io::Error| error(format!("cannot be read: {reason}"));
        // A pipe may have nobody who writes to it.
        if !path.metadata().map_err(cannot)?.is_file() {
            return Err(error("is not a regular file".to_owned()));
        }
        let mut from = BufReader::new(File::open(path).map_err(cannot)?);
        let head = line(&mut from).map_err(cannot)?.unwrap_or_default();
        let Head { schema, shard, session } = from_json(&head).map_err(|_| {
            error("is no part of a session: `grader run --shard` writes them".to_owned())
        })?;
        if schema != SCHEMA {
            return Err(error(format!("has the schema {schema}, and this version reads {SCHEMA}")));
        }
        let plan = line(&mut from).map_err(cannot)?.unwrap_or_default();
        let start = (head.len() + plan.len()) as u64 + 2;
        Ok((Self { path: path.to_owned(), shard, session, start }, plan))
    }

    /// Reads the line with its plan.
    ///
    /// # Errors
    /// When it is none.
    pub fn plan(&self, line: &[u8]) -> Result<Plan, PartError> {
        from_json(line).map_err(|reason| self.error(&format!("is damaged in line 2: {reason}")))
    }

    /// Opens the file again, to read what follows its head.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn lines(&self) -> Result<Lines, PartError> {
        let opened = File::open(&self.path).and_then(|mut file| {
            file.seek(SeekFrom::Start(self.start))?;
            Ok(BufReader::new(file))
        });
        let from = opened.map_err(|reason| self.error(&format!("cannot be read: {reason}")))?;
        let folder = self.path.parent().unwrap_or(Path::new(""));
        // The report may be read from elsewhere.
        let folder = std::path::absolute(folder.join(".")).unwrap_or_else(|_| folder.to_owned());
        Ok(Lines { path: self.path.clone(), folder, from, count: 2 })
    }

    /// Whether it has all runs of its shard.
    pub fn is_whole(&self) -> bool {
        let Ok(mut lines) = self.lines() else { return false };
        loop {
            match lines.read() {
                Ok(Some(Line::End(end))) => return !end.interrupted,
                Ok(Some(_)) => {}
                Ok(None) | Err(_) => return false,
            }
        }
    }

    /// An error about the file.
    pub fn error(&self, why: &str) -> PartError {
        PartError { path: self.path.clone(), why: why.to_owned() }
    }
}

impl Lines {
    /// The next line; none after the last whole one.
    ///
    /// # Errors
    /// When it cannot be read or is damaged.
    pub fn read(&mut self) -> Result<Option<Line>, PartError> {
        let next = line(&mut self.from);
        let next = next.map_err(|reason| self.error(format!("cannot be read: {reason}")))?;
        let Some(next) = next else { return Ok(None) };
        self.count += 1;
        let mut line =
            Line::from_json(&next).map_err(|reason| self.damaged(&reason.to_string()))?;
        each_path(&mut line, |path| *path = self.folder.join(&*path));
        Ok(Some(line))
    }

    /// The error that the line that was read last cannot be right.
    pub fn damaged(&self, why: &str) -> PartError {
        self.error(format!("is damaged in line {}: {why}", self.count))
    }

    fn error(&self, why: String) -> PartError {
        PartError { path: self.path.clone(), why }
    }
}

/// As [`harmless::from_json`], but the text is parsed three times as fast: by code that is compiled
/// with `serde_json`, which is optimized, as this crate is not.
fn from_json<T: DeserializeOwned>(json: &[u8]) -> Result<T, serde_json::Error> {
    let text = std::str::from_utf8(json).map_err(serde_json::Error::custom)?;
    let mut value: Value = text.parse()?;
    harmless::clean_json(&mut value, &PATHS);
    T::deserialize(value)
}

/// The next line of `from`; none where the file ends, or was cut off within a line.
fn line(from: &mut BufReader<File>) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    from.take(LINE_CAP).read_until(b'\n', &mut line)?;
    match line.pop() {
        Some(b'\n') => Ok(Some(line)),
        Some(_) if line.len() as u64 + 1 == LINE_CAP => {
            Err(io::Error::other("it has a line that is too long"))
        }
        _ => Ok(None),
    }
}
