//! Reads and writes part files. A part file stores the runs of one shard, and the part files of all
//! shards are merged into the session's report.
//!
//! The file contains one line of JSON for each run. Each line is written as soon as its run
//! finishes, so a shard that is killed still leaves its finished runs. The first line is a
//! [`Head`], the second is the [`Plan`], and the last is an [`End`]. If the submission cannot be
//! tested, a [`FailedBuild`] is the only line after the head.
//!
//! Paths inside the file's folder are stored as relative paths, so that the folder can be moved.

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
use crate::old_reports;
use crate::outcome::RunOutcome;
use crate::remarks::Note;
use crate::shard::Shard;
use crate::source_check::SourceCheck;
use crate::tally::Session;
use crate::writer::WriteError;

/// Name and version of the schema of a part file.
pub const SCHEMA: &str = "lab-part/2";

/// Maximum length of a line in a part file, in bytes. A run's record and log together are smaller
/// than this limit.
const MAX_LINE_BYTES: u64 = 32 << 20;

/// Names of the JSON fields that contain file paths.
const PATH_FIELDS: [&str; 4] = ["path", "logs", "log", "file"];

/// The first line of a part file, which identifies the shard and the session.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Head {
    /// Name and version of the file's schema. The value is [`SCHEMA`].
    pub schema: String,
    /// The shard whose runs the part file contains.
    pub shard: Shard,
    /// Metadata of the session that the shard belongs to.
    pub session: Session,
}

/// The planned runs of a session, across all its shards.
///
/// The plan's line is identical in every part file, so merging thousands of files requires parsing
/// only one plan.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The selected suites and tests, with their effective limits.
    pub suites: Vec<SuiteInfo>,
    /// Number of runs of each test.
    pub count: u64,
    /// Whether all of `suites` were selected. The value is `true` in every plan that is written,
    /// and in every plan that [`Part::plan`] returns.
    #[serde(rename = "is_named")]
    pub has_only_selected_suites: bool,
    /// The inputs that the runs depend on, such as the submission's sources and the toolkit. The
    /// key is the name of the input.
    pub made_with: BTreeMap<String, String>,
    /// The full IDs of the selected tests that the course hides from students.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hidden: Vec<String>,
    /// A hash of the tests and limits in the course's settings. `None` if the file does not
    /// record the hash.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<String>,
}

/// The reason why a shard could not test the submission, such as a compile error.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FailedBuild {
    /// The error message.
    pub message: String,
    /// The lines of the compiler's output.
    pub details: Vec<String>,
}

impl FailedBuild {
    /// Returns the contents of a part file that consists of `head` and this failure.
    pub fn to_file(&self, head: &Head) -> Vec<u8> {
        [json_line(head), json_line(self)].concat()
    }

    /// Reads the part file at `path`. Returns `None` if the file does not record a failed build.
    pub fn read(path: &Path) -> Option<(Part, Self)> {
        let (part, line) = Part::open(path).ok()?;
        // Check the start first, because a merge must not parse the plans of thousands of files.
        let failure = line.starts_with(br#"{"message":"#).then(|| from_json(&line).ok())??;
        Some((part, failure))
    }
}

/// A line of a part file after the head and the plan.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Line {
    /// The outcome of a finished run.
    Run(Box<RunOutcome>),
    /// The result of a test that checks the source code.
    #[serde(rename = "reading")]
    Check(SourceCheck),
    /// The last line of the file, written after the shard's last run.
    End(End),
}

impl Line {
    pub(crate) fn from_json(json: &[u8]) -> Result<Self, serde_json::Error> {
        // Use a fast path for runs, because nearly all lines are runs.
        let mut line =
            match json.strip_prefix(br#"{"run":"#).and_then(|rest| rest.strip_suffix(b"}")) {
                Some(run) => RunOutcome::from_json(run).map(|run| Self::Run(Box::new(run))),
                None => from_json(json),
            }?;
        if let Self::Run(run) = &mut line {
            old_reports::upgrade_run(run);
        }
        Ok(line)
    }
}

/// The last line of a part file, which summarizes the shard after its last run has finished.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct End {
    /// Wall-clock time in seconds from the start of the shard's first run to the end of its last
    /// run.
    pub wall_s: f64,
    /// Whether the shard stopped before all its planned runs had finished.
    pub interrupted: bool,
    /// Number of runs that were planned for this shard, keyed by full test ID.
    pub planned: BTreeMap<String, u64>,
    /// Full IDs of the tests that the shard abandoned because their runs hung.
    pub given_up: Vec<String>,
    /// Number of runs whose failure did not recur when the seed was repeated, keyed by full test
    /// ID. Tests without such runs are omitted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub disturbed: BTreeMap<String, u64>,
    /// Notes about the whole shard.
    #[serde(flatten, with = "crate::remarks::stored")]
    pub notes: Vec<Note>,
    /// The timeline files that were written for some of the shard's runs.
    pub timelines: Vec<RunTimeline>,
}

/// Identifies a run and the file that contains its timeline.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunTimeline {
    /// Full ID of the test.
    pub(crate) test: String,
    /// Seed of the run.
    pub(crate) seed: Seed,
    /// Whether the run passed.
    pub(crate) passed: bool,
    /// Path of the timeline file.
    pub(crate) file: PathBuf,
}

impl End {
    /// Builds the last line of a part file from the shard's `report`.
    pub fn from_report(report: &Report) -> Self {
        let timelines = report.tests().flat_map(|test| {
            let timeline = |seed: Seed, passed: bool, file: &Option<String>| {
                let file = PathBuf::from(file.as_ref()?);
                Some(RunTimeline { test: test.id.clone(), seed, passed, file })
            };
            let compared_timeline = move |run: &Option<ComparedRun>, passed: bool| {
                run.as_ref().and_then(|run| timeline(run.seed, passed, &run.timeline))
            };
            let failed = test.failures.iter().flat_map(move |group| {
                let first = group.seeds.first();
                let first = first.and_then(|seed| timeline(*seed, false, &group.timeline));
                [first, compared_timeline(&group.other_run, false)]
            });
            failed.chain([compared_timeline(&test.passed_run, true)]).flatten()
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
            timelines: timelines.collect(),
        }
    }
}

/// Writes a part file line by line.
#[derive(Debug)]
pub struct PartWriter {
    path: PathBuf,
    file: File,
}

impl PartWriter {
    /// Creates the part file at `path`, and writes its head and its plan. An existing file is
    /// replaced.
    ///
    /// # Errors
    /// Returns an error if the file cannot be written.
    pub fn create(path: &Path, head: &Head, plan: &Plan) -> Result<Self, WriteError> {
        let write_error = |reason| WriteError { path: path.to_owned(), reason };
        let absolute = std::path::absolute(path).map_err(write_error)?;
        let writer = Self { file: File::create(&absolute).map_err(write_error)?, path: absolute };
        // Write the head and the plan in one call, because a file with only the head is not a valid
        // part file.
        writer.write(&[json_line(head), json_line(plan)].concat())?;
        Ok(writer)
    }

    /// Appends `line` to the file. Paths inside the file's folder are made relative.
    ///
    /// # Errors
    /// Returns an error if the write fails.
    pub fn add(&self, mut line: Line) -> Result<(), WriteError> {
        let folder = self.path.parent().unwrap_or(Path::new(""));
        for_each_path(&mut line, |path| {
            if let Ok(relative) = path.strip_prefix(folder) {
                *path = relative.to_owned();
            }
        });
        self.write(&json_line(&line))
    }

    fn write(&self, lines: &[u8]) -> Result<(), WriteError> {
        let result = (&self.file).write_all(lines);
        result.map_err(|reason| WriteError { path: self.path.clone(), reason })
    }
}

fn json_line(value: &impl Serialize) -> Vec<u8> {
    let mut line = serde_json::to_vec(value).expect("a part is always JSON");
    line.push(b'\n');
    line
}

/// Calls `change` on each file path in `line`.
fn for_each_path(line: &mut Line, change: impl Fn(&mut PathBuf)) {
    match line {
        Line::Run(run) => run.log.iter_mut().for_each(change),
        Line::End(end) => end.timelines.iter_mut().for_each(|timeline| change(&mut timeline.file)),
        Line::Check(_) => {}
    }
}

/// A part file whose head has been read. The file is not kept open, because a merge may involve
/// thousands of files.
#[derive(Debug)]
pub struct Part {
    /// Path of the part file.
    pub path: PathBuf,
    /// The shard whose runs the part file contains.
    pub shard: Shard,
    /// The session metadata that this shard recorded.
    pub session: Session,
    /// Byte offset of the first line after the head and the plan.
    body_offset: u64,
}

/// A reader for the lines of a part file that follow the head and the plan.
#[derive(Debug)]
pub struct Lines {
    path: PathBuf,
    /// Absolute path of the folder against which relative paths in the file are resolved.
    folder: PathBuf,
    reader: BufReader<File>,
    /// Number of lines that have been read, including the head and the plan.
    line_count: u64,
}

/// The error for a file that cannot be read as a part file, or that is incompatible with the other
/// merged files.
#[derive(Debug, Error)]
#[error("`{}` {why}", path.display())]
pub struct PartError {
    /// Path of the file that caused the error.
    pub(crate) path: PathBuf,
    /// The reason for the error, phrased as the rest of a sentence that starts with the file's
    /// path.
    pub(crate) why: String,
}

impl PartError {
    /// Creates an error about `file`. `why` is the rest of a sentence that starts with the file's
    /// path.
    pub(crate) fn new(file: &Path, why: impl Into<String>) -> Self {
        Self { path: file.to_owned(), why: why.into() }
    }

    /// Creates the error for a file that is incompatible with the other files of a merge.
    pub(crate) fn mismatch(file: &Path, reason: &str) -> Self {
        Self::new(
            file,
            format!(
                "cannot be merged, because it was created with different inputs: {reason}. Use the \
                 same seed, options, code and grader version for every shard. For an audit or an \
                 exploration, also pass the same options when you merge"
            ),
        )
    }
}

impl Part {
    /// Reads the head of the part file at `path`. Returns the part and the unparsed line that
    /// contains its plan.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read, is not a part file, or uses another schema.
    pub fn open(path: &Path) -> Result<(Self, Vec<u8>), PartError> {
        let error = |why: String| PartError::new(path, why);
        let read_error = |reason: io::Error| error(format!("cannot be read: {reason}"));
        // Reject pipes and other special files, because a pipe without a writer would block
        // forever.
        if !path.metadata().map_err(read_error)?.is_file() {
            return Err(error("is not a regular file".to_owned()));
        }
        let mut reader = BufReader::new(File::open(path).map_err(read_error)?);
        let head = read_line(&mut reader).map_err(read_error)?.unwrap_or_default();
        let Head { schema, shard, session } = from_json(&head).map_err(|_| {
            error(
                "is not a shard file. Pass the files that `grader run --shard` writes, such as \
                 `part-1-of-2.jsonl`"
                    .to_owned(),
            )
        })?;
        if schema != SCHEMA {
            return Err(error(format!(
                "has the schema `{schema}`, but this grader can only read `{SCHEMA}`. Use the same \
                 grader version for the shards and for the merge"
            )));
        }
        let plan = read_line(&mut reader).map_err(read_error)?.unwrap_or_default();
        let body_offset = (head.len() + plan.len()) as u64 + 2;
        Ok((Self { path: path.to_owned(), shard, session, body_offset }, plan))
    }

    /// Parses the plan from `line`, which is the second line of the part file.
    ///
    /// # Errors
    /// Returns an error if the line is not a valid plan.
    pub fn plan(&self, line: &[u8]) -> Result<Plan, PartError> {
        let plan = from_json(line).map(old_reports::upgrade_plan);
        plan.map_err(|reason| self.error(&format!("is damaged at line 2: {reason}")))
    }

    /// Reopens the file, and returns a reader for the lines after the head and the plan.
    ///
    /// # Errors
    /// Returns an error if the file cannot be read.
    pub fn lines(&self) -> Result<Lines, PartError> {
        let opened = File::open(&self.path).and_then(|mut file| {
            file.seek(SeekFrom::Start(self.body_offset))?;
            Ok(BufReader::new(file))
        });
        let reader = opened.map_err(|reason| self.error(&format!("cannot be read: {reason}")))?;
        let folder = self.path.parent().unwrap_or(Path::new(""));
        // Make the folder absolute, because the report may be read from another working directory.
        let folder = std::path::absolute(folder.join(".")).unwrap_or_else(|_| folder.to_owned());
        Ok(Lines { path: self.path.clone(), folder, reader, line_count: 2 })
    }

    /// Returns whether the file contains all runs of its shard.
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

    /// Creates an error about this part file. `why` is the rest of a sentence that starts with the
    /// file's path.
    pub(crate) fn error(&self, why: &str) -> PartError {
        PartError { path: self.path.clone(), why: why.to_owned() }
    }
}

impl Lines {
    /// Reads and parses the next line. Returns `None` after the last complete line.
    ///
    /// # Errors
    /// Returns an error if the line cannot be read or is damaged.
    pub fn read(&mut self) -> Result<Option<Line>, PartError> {
        let next = read_line(&mut self.reader);
        let next = next.map_err(|reason| self.error(format!("cannot be read: {reason}")))?;
        let Some(next) = next else { return Ok(None) };
        self.line_count += 1;
        let mut line =
            Line::from_json(&next).map_err(|reason| self.damaged(&reason.to_string()))?;
        for_each_path(&mut line, |path| *path = self.folder.join(&*path));
        Ok(Some(line))
    }

    /// Creates an error that reports the most recently read line as damaged.
    pub(crate) fn damaged(&self, why: &str) -> PartError {
        self.error(format!("is damaged at line {}: {why}", self.line_count))
    }

    fn error(&self, why: String) -> PartError {
        PartError { path: self.path.clone(), why }
    }
}

/// Parses and sanitizes JSON like [`harmless::from_json`], but three times as fast in a debug
/// build. This function uses a parser that is compiled as part of `serde_json`. A debug build
/// optimizes `serde_json`, but not this crate.
fn from_json<T: DeserializeOwned>(json: &[u8]) -> Result<T, serde_json::Error> {
    let text = std::str::from_utf8(json).map_err(serde_json::Error::custom)?;
    let mut value: Value = text.parse()?;
    harmless::clean_json(&mut value, &PATH_FIELDS);
    T::deserialize(value)
}

/// Reads the next line from `reader`, without its newline. Returns `None` at the end of the file,
/// or if the file ends in the middle of the line.
fn read_line(reader: &mut BufReader<File>) -> io::Result<Option<Vec<u8>>> {
    let mut line = Vec::new();
    reader.take(MAX_LINE_BYTES).read_until(b'\n', &mut line)?;
    match line.pop() {
        Some(b'\n') => Ok(Some(line)),
        Some(_) if line.len() as u64 + 1 == MAX_LINE_BYTES => {
            Err(io::Error::other("a line in the file is too long"))
        }
        _ => Ok(None),
    }
}
