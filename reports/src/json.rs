//! Writes the report as JSON and reads it back. The JSON is laid out so that people can read it,
//! too.
//!
//! The schema is `schema/report-1.schema.json` in this crate.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::str;

use confine::files::{self, Links, Unreadable};
use protocol::harmless;
use serde::{Deserialize, Serialize};

use crate::format::Format;
use crate::model::{PropertyReport, Report, SCHEMA_NAME, SCHEMA_VERSION, TestReport, schema_id};
use crate::stored::{ReadError, StoredFile};
use crate::verdict::PropertyVerdict;
use crate::{exploration, old_reports};

/// The output format that the flag `--json` selects.
pub(crate) const FORMAT: Format = Format {
    name: "json",
    help: "Write the full report as JSON",
    render: |report, _| render(report),
    render_ungraded: None,
};

/// JSON objects at this nesting depth or deeper are written on a single line, called a row. Such
/// objects are the parts of a test, for example a failure or a single run. Shallower objects are
/// indented.
const ROW_DEPTH: usize = 6;

/// Reads the report file at `path`. The file must be a regular file, or a descriptor that the shell
/// opened, such as standard input or `<(…)`. Named pipes are rejected, because they may have no
/// writer.
fn read_report_bytes(path: &Path) -> Result<Vec<u8>, Unreadable> {
    let is_descriptor =
        ["/dev/stdin", "/dev/fd", "/proc/self/fd"].iter().any(|prefix| path.starts_with(prefix));
    if !is_descriptor {
        return files::bytes(path, MAX_REPORT_BYTES, Links::Followed);
    }
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_REPORT_BYTES + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > MAX_REPORT_BYTES {
        Err(Unreadable::TooLong(MAX_REPORT_BYTES))
    } else {
        Ok(bytes)
    }
}

/// Serializes the report as JSON with a trailing newline.
pub fn render(report: &Report) -> String {
    let mut json = Vec::new();
    let mut serializer = serde_json::Serializer::with_formatter(&mut json, RowFormatter::default());
    report.serialize(&mut serializer).expect("a report is always JSON");
    json.push(b'\n');
    String::from_utf8(json).expect("JSON is UTF-8")
}

/// Maximum size in bytes of a report file that is read. The report of the largest session is about
/// a tenth of this size.
pub(crate) const MAX_REPORT_BYTES: u64 = 256 << 20;

/// Names of the JSON fields that contain file paths. Their values are sanitized when they are
/// displayed, and not when the report is read.
const PATH_FIELDS: [&str; 4] = ["path", "logs", "log", "timeline"];

impl Report {
    /// Reads a report from the JSON file at `path`. The file is untrusted, so its strings are
    /// sanitized. Fields that a later release added are ignored.
    ///
    /// # Errors
    ///
    /// Returns an error if the file cannot be read, is not a report, or uses a newer schema
    /// version. The message contains the path and the reason.
    pub fn read(path: &Path) -> Result<Self, ReadError> {
        let file = StoredFile { kind: "report", path };
        let text = read_report_bytes(path).map_err(|error| file.unreadable(error))?;
        let mut json: serde_json::Value = serde_json::from_slice(&text)
            .map_err(|error| file.invalid(format!("the file is not valid JSON ({error})")))?;
        let Some(schema) = json.get("schema").and_then(|schema| schema.as_str()) else {
            return Err(file.invalid(format!(
                "the file does not contain the field `\"schema\": \"{}\"`",
                schema_id()
            )));
        };
        match file.parse_version(schema, SCHEMA_NAME, SCHEMA_VERSION)? {
            Some(SCHEMA_VERSION) => {}
            None if schema == exploration::SCHEMA => {
                let hint = "the file contains the results of `grader explore`. To reproduce a \
                            failure, run one of the replay commands in the file";
                return Err(file.invalid(hint));
            }
            _ => {
                return Err(file.invalid(format!(
                    "the file has the schema {schema:?}, but this grader expects {:?}",
                    schema_id()
                )));
            }
        }
        harmless::clean_json(&mut json, &PATH_FIELDS);
        let mut report = Self::deserialize(json).map_err(|error| file.invalid(error))?;
        old_reports::upgrade_report(&mut report);
        let inconsistency = report.tests().find_map(find_inconsistency);
        inconsistency.map_or(Ok(report), |reason| Err(file.invalid(reason)))
    }
}

/// Checks the invariants of `test` that the renderers rely on. Returns a description of the first
/// violated invariant, or `None` if the test is consistent.
fn find_inconsistency(test: &TestReport) -> Option<String> {
    let TestReport { id, runs, failed, failures, properties, .. } = test;
    if failed > runs {
        return Some(format!(
            "test `{id}` has {failed} failed runs, but only {runs} runs in total"
        ));
    }
    for PropertyReport { property, standing, held, not_observed, violated, .. } in properties {
        if *standing != PropertyVerdict::from_counts(*held, *not_observed, *violated) {
            return Some(format!(
                "in test `{id}`, the property {property:?} has the result `{standing}`, which does \
                 not match its run counts ({held} held, {not_observed} not observed, {violated} \
                 violated)"
            ));
        }
    }
    let last = test.sampled_runs.iter().filter_map(|run| run.failure).max()?;
    let groups = failures.len();
    (last >= groups).then(|| {
        format!(
            "a run of test `{id}` refers to the failure at index {last}, but the test has only \
             {groups} failures"
        )
    })
}

/// A JSON formatter that indents by two spaces per level, but writes each deeply nested object (a
/// row) on a single line.
#[derive(Debug, Default)]
struct RowFormatter {
    /// Number of arrays and objects that are currently open.
    depth: usize,
    /// Nesting depth of the single-line object that is being written, or `None` outside such an
    /// object.
    row_depth: Option<usize>,
    /// Whether the innermost open array or object already contains a value.
    has_value: bool,
}

impl RowFormatter {
    fn open<W: ?Sized + io::Write>(&mut self, writer: &mut W, bracket: &[u8]) -> io::Result<()> {
        self.depth += 1;
        self.has_value = false;
        writer.write_all(bracket)
    }

    fn close<W: ?Sized + io::Write>(&mut self, writer: &mut W, bracket: &[u8]) -> io::Result<()> {
        let in_row = self.row_depth.is_some();
        self.row_depth = self.row_depth.filter(|row| *row < self.depth);
        self.depth -= 1;
        if self.has_value && !in_row {
            self.write_newline(writer)?;
        }
        writer.write_all(bracket)
    }

    fn write_separator<W: ?Sized + io::Write>(
        &mut self,
        writer: &mut W,
        first: bool,
    ) -> io::Result<()> {
        match (first, self.row_depth.is_some()) {
            (true, true) => Ok(()),
            (false, true) => writer.write_all(b", "),
            (true, false) => self.write_newline(writer),
            (false, false) => {
                writer.write_all(b",")?;
                self.write_newline(writer)
            }
        }
    }

    fn write_newline<W: ?Sized + io::Write>(&self, writer: &mut W) -> io::Result<()> {
        writer.write_all(b"\n")?;
        (0..self.depth).try_for_each(|_| writer.write_all(b"  "))
    }
}

impl serde_json::ser::Formatter for RowFormatter {
    fn begin_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.open(writer, b"[")
    }

    fn end_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.close(writer, b"]")
    }

    fn begin_array_value<W: ?Sized + io::Write>(
        &mut self,
        writer: &mut W,
        first: bool,
    ) -> io::Result<()> {
        self.write_separator(writer, first)
    }

    fn end_array_value<W: ?Sized + io::Write>(&mut self, _: &mut W) -> io::Result<()> {
        self.has_value = true;
        Ok(())
    }

    fn begin_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.open(writer, b"{")?;
        if self.depth >= ROW_DEPTH {
            self.row_depth.get_or_insert(self.depth);
        }
        Ok(())
    }

    fn end_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.close(writer, b"}")
    }

    fn begin_object_key<W: ?Sized + io::Write>(
        &mut self,
        writer: &mut W,
        first: bool,
    ) -> io::Result<()> {
        self.write_separator(writer, first)
    }

    fn begin_object_value<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        writer.write_all(b": ")
    }

    fn end_object_value<W: ?Sized + io::Write>(&mut self, _: &mut W) -> io::Result<()> {
        self.has_value = true;
        Ok(())
    }
}
