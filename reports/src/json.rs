//! The report as JSON: written for machines and still readable by people, and read back.
//!
//! The schema is `schema/report-1.schema.json` in this crate.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::str;

use confine::files::{self, Links, Unreadable};
use protocol::harmless;
use serde::{Deserialize, Serialize};

use crate::exploration;
use crate::format::Format;
use crate::model::{PropertyReport, Report, SCHEMA_NAME, SCHEMA_VERSION, TestReport, schema_id};
// Versions before 0.3 have it here.
#[doc(hidden)]
pub use crate::stored::ReadError;
use crate::stored::Stored;
use crate::verdict::PropertyVerdict;

/// The format `--json`.
pub const FORMAT: Format = Format {
    name: "json",
    help: "Write the report as JSON to this file. For this and the following options, - means \
           standard output, and messages then go to standard error",
    render: |report, _| render(report),
    render_ungraded: None,
};

/// Depth of what belongs to a test. An object there or below is a row, that is, stays on one line:
/// a spread, a failure, a single run. All above is indented.
const ROW_DEPTH: usize = 6;

/// The bytes of the report at `path`: a regular file, or what a shell has opened for us, such as
/// standard input and `<(…)`. Somebody writes to that; to a pipe with a name maybe nobody does.
fn bytes(path: &Path) -> Result<Vec<u8>, Unreadable> {
    let is_opened =
        ["/dev/stdin", "/dev/fd", "/proc/self/fd"].iter().any(|at| path.starts_with(at));
    if !is_opened {
        return files::bytes(path, READ_CAP, Links::Followed);
    }
    let mut bytes = Vec::new();
    File::open(path)?.take(READ_CAP + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > READ_CAP { Err(Unreadable::TooLong(READ_CAP)) } else { Ok(bytes) }
}

/// The report as JSON, ending in a newline.
pub fn render(report: &Report) -> String {
    let mut json = Vec::new();
    let mut serializer = serde_json::Serializer::with_formatter(&mut json, Rows::default());
    report.serialize(&mut serializer).expect("a report is always JSON");
    json.push(b'\n');
    String::from_utf8(json).expect("JSON is UTF-8")
}

/// Most bytes of a report that is read. That of the largest session has a tenth of them.
pub(crate) const READ_CAP: u64 = 256 << 20;

/// Fields that name files. What they hold is used as it is, and made harmless where it is shown.
const PATHS: [&str; 4] = ["path", "logs", "log", "timeline"];

impl Report {
    /// Reads a report that was written as JSON, by whomever: its texts are made harmless. Fields
    /// that a later release added are ignored.
    ///
    /// # Errors
    ///
    /// When the file cannot be read, is no report, or is one of a later schema; the message names
    /// the file and what is wrong.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let file = Stored { kind: "report", path };
        let text = bytes(path).map_err(|why| file.unreadable(why))?;
        let mut json: serde_json::Value = serde_json::from_slice(&text)
            .map_err(|why| file.invalid(format!("it is not JSON ({why})")))?;
        let Some(schema) = json.get("schema").and_then(|schema| schema.as_str()) else {
            return Err(file.invalid(format!("it has no \"schema\": \"{}\"", schema_id())));
        };
        match file.version(schema, SCHEMA_NAME, SCHEMA_VERSION)? {
            Some(SCHEMA_VERSION) => {}
            None if schema == exploration::SCHEMA => {
                let instead = "it is an exploration; run one of the replay commands in it";
                return Err(file.invalid(instead));
            }
            _ => {
                return Err(
                    file.invalid(format!("its schema is {schema:?}, not {:?}", schema_id()))
                );
            }
        }
        harmless::clean_json(&mut json, &PATHS);
        let report = Self::deserialize(json).map_err(|error| file.invalid(error))?;
        let found = report.tests().find_map(contradiction);
        found.map_or(Ok(report), |reason| Err(file.invalid(reason)))
    }
}

/// What contradicts something that every renderer relies on.
fn contradiction(test: &TestReport) -> Option<String> {
    let TestReport { id, runs, failed, failures, properties, .. } = test;
    if failed > runs {
        return Some(format!("{id} has {failed} failed runs of {runs}"));
    }
    for PropertyReport { property, standing, held, not_observed, violated, .. } in properties {
        if *standing != PropertyVerdict::of(*held, *not_observed, *violated) {
            return Some(format!(
                "{id} has {property:?} as {standing}, but of its runs {held} held, {not_observed} \
                 did not observe, {violated} violated it"
            ));
        }
    }
    let last = test.sampled_runs.iter().filter_map(|run| run.failure).max()?;
    let known = failures.len();
    (last >= known).then(|| format!("{id} has a run of failure {last}, but only {known} failures"))
}

/// Lays JSON out with two spaces a level, and its rows on one line each.
#[derive(Debug, Default)]
struct Rows {
    /// Open lists and objects.
    depth: usize,
    /// Depth of the row that is open.
    row: Option<usize>,
    /// Whether the innermost open list or object has a value yet.
    filled: bool,
}

impl Rows {
    fn open<W: ?Sized + io::Write>(&mut self, to: &mut W, bracket: &[u8]) -> io::Result<()> {
        self.depth += 1;
        self.filled = false;
        to.write_all(bracket)
    }

    fn close<W: ?Sized + io::Write>(&mut self, to: &mut W, bracket: &[u8]) -> io::Result<()> {
        let in_row = self.row.is_some();
        self.row = self.row.filter(|row| *row < self.depth);
        self.depth -= 1;
        if self.filled && !in_row {
            self.line(to)?;
        }
        to.write_all(bracket)
    }

    fn next<W: ?Sized + io::Write>(&mut self, to: &mut W, first: bool) -> io::Result<()> {
        match (first, self.row.is_some()) {
            (true, true) => Ok(()),
            (false, true) => to.write_all(b", "),
            (true, false) => self.line(to),
            (false, false) => {
                to.write_all(b",")?;
                self.line(to)
            }
        }
    }

    fn line<W: ?Sized + io::Write>(&self, to: &mut W) -> io::Result<()> {
        to.write_all(b"\n")?;
        (0..self.depth).try_for_each(|_| to.write_all(b"  "))
    }
}

impl serde_json::ser::Formatter for Rows {
    fn begin_array<W: ?Sized + io::Write>(&mut self, to: &mut W) -> io::Result<()> {
        self.open(to, b"[")
    }

    fn end_array<W: ?Sized + io::Write>(&mut self, to: &mut W) -> io::Result<()> {
        self.close(to, b"]")
    }

    fn begin_array_value<W: ?Sized + io::Write>(
        &mut self,
        to: &mut W,
        first: bool,
    ) -> io::Result<()> {
        self.next(to, first)
    }

    fn end_array_value<W: ?Sized + io::Write>(&mut self, _: &mut W) -> io::Result<()> {
        self.filled = true;
        Ok(())
    }

    fn begin_object<W: ?Sized + io::Write>(&mut self, to: &mut W) -> io::Result<()> {
        self.open(to, b"{")?;
        if self.depth >= ROW_DEPTH {
            self.row.get_or_insert(self.depth);
        }
        Ok(())
    }

    fn end_object<W: ?Sized + io::Write>(&mut self, to: &mut W) -> io::Result<()> {
        self.close(to, b"}")
    }

    fn begin_object_key<W: ?Sized + io::Write>(
        &mut self,
        to: &mut W,
        first: bool,
    ) -> io::Result<()> {
        self.next(to, first)
    }

    fn begin_object_value<W: ?Sized + io::Write>(&mut self, to: &mut W) -> io::Result<()> {
        to.write_all(b": ")
    }

    fn end_object_value<W: ?Sized + io::Write>(&mut self, _: &mut W) -> io::Result<()> {
        self.filled = true;
        Ok(())
    }
}
