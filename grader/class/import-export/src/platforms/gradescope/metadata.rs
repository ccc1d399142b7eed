//! Parses the metadata file of a Gradescope export. The file is read as a stream of YAML events,
//! because it includes the autograder's output for every attempt and can have hundreds of
//! megabytes.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::iter;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use saphyr_parser::{Event, Parser, ScalarStyle};

use class_late_work::time::{Calendar, Meaning};

/// Name of the metadata file, which is next to the submission folders in a Gradescope export.
pub(crate) const METADATA_FILE: &str = "submission_metadata.yml";

/// Maximum length of a YAML value, in bytes. Longer values are discarded, because only short values
/// such as names and times are needed.
const MAX_VALUE_BYTES: usize = 1000;

/// A number of spaces that exceeds the indentation of every key in the metadata file.
const MAX_INDENT: usize = 200;

/// The metadata of one submission in a Gradescope export.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExportEntry {
    /// The name, student ID and email address of each submitter, keyed by Gradescope's field names.
    pub(crate) submitters: Vec<BTreeMap<String, String>>,
    pub(crate) time: Option<Timestamp>,
    /// The times of the other attempts that belong to this submission.
    pub(crate) history: Vec<Timestamp>,
}

/// A YAML mapping or sequence that the parser is currently inside.
struct NestingLevel {
    is_mapping: bool,
    /// The key whose value is parsed next. `None` in a sequence, and in a mapping before the next
    /// key.
    key: Option<String>,
}

/// Reads the metadata `file`, and returns the submissions keyed by folder name.
pub(crate) fn read(file: &Path) -> Result<BTreeMap<String, ExportEntry>> {
    ensure!(file.is_file(), "the metadata file is not a regular file");
    let mut failure = None;
    let lines = BufReader::new(File::open(file)?).split(b'\n');
    let text = lines.map_while(|line| line.map_err(|error| failure = Some(error)).ok());
    let text = text.flat_map(|line| {
        let line = String::from_utf8_lossy(&line);
        let line = line.trim_start_matches('\u{feff}');
        // Older versions of libyaml write the closing quote in the first column if a string ends
        // with a newline. Indent that quote, so that the parser accepts it.
        let indent = if line.trim_end() == "'" { MAX_INDENT } else { 0 };
        iter::repeat_n(' ', indent).chain(line.chars()).chain(['\n']).collect::<Vec<_>>()
    });
    let submissions = parse(text)?;
    failure.map_or(Ok(submissions), |error| Err(error.into()))
}

fn parse(text: impl Iterator<Item = char>) -> Result<BTreeMap<String, ExportEntry>> {
    let (mut submissions, mut anchors) = (BTreeMap::new(), BTreeMap::new());
    let mut levels: Vec<NestingLevel> = Vec::new();
    for event in Parser::new_from_iter(text) {
        let (event, span) = event?;
        let value = match event {
            Event::MappingStart(..) | Event::SequenceStart(..) => {
                let is_mapping = matches!(event, Event::MappingStart(..));
                if let [folder, "submitters", ""] = key_path(&levels)[..] {
                    let submission: &mut ExportEntry =
                        submissions.entry(folder.to_owned()).or_default();
                    submission.submitters.push(BTreeMap::new());
                }
                levels.push(NestingLevel { is_mapping, key: None });
                continue;
            }
            Event::MappingEnd | Event::SequenceEnd => {
                levels.pop();
                String::new()
            }
            Event::Scalar(text, style, anchor, _) => {
                let is_null = style == ScalarStyle::Plain && matches!(&*text, "~" | "null");
                let is_kept = !is_null && text.len() <= MAX_VALUE_BYTES;
                let text = if is_kept { text.into_owned() } else { String::new() };
                if anchor > 0 {
                    anchors.insert(anchor, text.clone());
                }
                text
            }
            Event::Alias(anchor) => anchors.get(&anchor).cloned().unwrap_or_default(),
            _ => continue,
        };
        if let Some(NestingLevel { is_mapping: true, key: key @ None }) = levels.last_mut() {
            // Strip the leading colon, because Ruby writes a symbol as `:name`.
            *key = Some(value.trim_start_matches(':').to_owned());
            continue;
        }
        if !value.is_empty() {
            store_value(&mut submissions, &key_path(&levels), value)
                .with_context(|| format!("line {}", span.start.line()))?;
        }
        if let Some(level) = levels.last_mut() {
            level.key = None;
        }
    }
    Ok(submissions)
}

/// Returns the sequence of keys that leads to the next value in the YAML document.
fn key_path(levels: &[NestingLevel]) -> Vec<&str> {
    levels.iter().map(|level| level.key.as_deref().unwrap_or_default()).collect()
}

fn store_value(
    submissions: &mut BTreeMap<String, ExportEntry>,
    path: &[&str],
    value: String,
) -> Result<()> {
    let time = || {
        let calendar = Calendar { zone: TimeZone::UTC, order: None };
        anyhow::Ok(calendar.resolve(&value.parse()?, Meaning::Submitted)?.timestamp())
    };
    let [folder, subpath @ ..] = path else { return Ok(()) };
    let submission = submissions.entry((*folder).to_owned()).or_default();
    match subpath {
        ["created_at"] | ["created_at", "utc"] => submission.time = Some(time()?),
        ["history", "", "created_at"] | ["history", "", "created_at", "utc"] => {
            submission.history.push(time()?);
        }
        ["submitters", "", key] => {
            if let Some(submitter) = submission.submitters.last_mut() {
                submitter.insert((*key).to_owned(), value);
            }
        }
        _ => {}
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parser_reads_yaml_with_anchors_ruby_objects_and_multiple_documents() {
        let text = "---\r\nsubmission_1:\n  :submitters:\n  - :name: 'Lee, Ann'\n    :sid:\n    \
            :email: ann@example.edu\n  :created_at: &1 2026-12-01 17:34:00.000000000 Z\n  \
            :results:\n    output: |\n      :created_at: never\n      ...\n  :history:\n  \
            - :submitters:\n    - :name: Nobody\n    :created_at: *1\n...\nsubmission_2:\n  \
            :created_at: !ruby/object:ActiveSupport::TimeWithZone\n    utc: *1x\n";
        assert!(parse(text.chars()).is_err(), "an alias without an anchor");
        let submissions =
            parse(text.replace("*1x", "2026-12-02 01:00:00 Z").chars()).expect("metadata");
        let (first, second) = (&submissions["submission_1"], &submissions["submission_2"]);
        let ann = [("email", "ann@example.edu"), ("name", "Lee, Ann")];
        assert_eq!(first.submitters, [ann.map(|(key, value)| (key.into(), value.into())).into()]);
        assert_eq!(first.time, "2026-12-01T17:34Z".parse().ok());
        assert_eq!(first.history, [first.time.expect("a time")]);
        assert_eq!(second.time, "2026-12-02T01:00Z".parse().ok());
    }
}
