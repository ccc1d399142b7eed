//! The metadata of Gradescope's export. With the autograder's output for every attempt it can have
//! hundreds of megabytes, so it is read as a stream of events.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::iter;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use saphyr_parser::{Event, Parser, ScalarStyle};

use handin::time::{Calendar, Meaning};

/// The file, beside a folder for each submission.
pub(crate) const METADATA: &str = "submission_metadata.yml";

/// Bytes of a value that is kept: a name or a time.
const MAX_VALUE_BYTES: usize = 1000;

/// More spaces than any key of the file is indented by.
const MAX_INDENT: usize = 200;

/// The facts about one submission.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ExportEntry {
    /// Name, student id and address of each who handed it in, by Gradescope's keys.
    pub(crate) submitters: Vec<BTreeMap<String, String>>,
    pub(crate) time: Option<Timestamp>,
    /// The times of its other attempts.
    pub(crate) history: Vec<Timestamp>,
}

/// A mapping or a sequence that is being read.
struct Level {
    is_mapping: bool,
    /// The key whose value comes next; empty in a sequence.
    key: Option<String>,
}

/// The submissions in `file`, by the names of their folders.
pub(crate) fn read(file: &Path) -> Result<BTreeMap<String, ExportEntry>> {
    ensure!(file.is_file(), "it is not a regular file");
    let mut failure = None;
    let lines = BufReader::new(File::open(file)?).split(b'\n');
    let text = lines.map_while(|line| line.map_err(|error| failure = Some(error)).ok());
    let text = text.flat_map(|line| {
        let line = String::from_utf8_lossy(&line);
        let line = line.trim_start_matches('\u{feff}');
        // Older versions of libyaml close a text that ends in a newline in the first column.
        let indent = if line.trim_end() == "'" { MAX_INDENT } else { 0 };
        iter::repeat_n(' ', indent).chain(line.chars()).chain(['\n']).collect::<Vec<_>>()
    });
    let all = parse(text)?;
    failure.map_or(Ok(all), |error| Err(error.into()))
}

fn parse(text: impl Iterator<Item = char>) -> Result<BTreeMap<String, ExportEntry>> {
    let (mut all, mut anchors) = (BTreeMap::new(), BTreeMap::new());
    let mut levels: Vec<Level> = Vec::new();
    for event in Parser::new_from_iter(text) {
        let (event, span) = event?;
        let value = match event {
            Event::MappingStart(..) | Event::SequenceStart(..) => {
                let is_mapping = matches!(event, Event::MappingStart(..));
                if let [folder, "submitters", ""] = path(&levels)[..] {
                    let submission: &mut ExportEntry = all.entry(folder.to_owned()).or_default();
                    submission.submitters.push(BTreeMap::new());
                }
                levels.push(Level { is_mapping, key: None });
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
        if let Some(Level { is_mapping: true, key: key @ None }) = levels.last_mut() {
            // Ruby writes a symbol with a colon before it.
            *key = Some(value.trim_start_matches(':').to_owned());
            continue;
        }
        if !value.is_empty() {
            record(&mut all, &path(&levels), value)
                .with_context(|| format!("line {}", span.start.line()))?;
        }
        if let Some(level) = levels.last_mut() {
            level.key = None;
        }
    }
    Ok(all)
}

/// The keys that lead to the value that comes next.
fn path(levels: &[Level]) -> Vec<&str> {
    levels.iter().map(|level| level.key.as_deref().unwrap_or_default()).collect()
}

fn record(all: &mut BTreeMap<String, ExportEntry>, path: &[&str], value: String) -> Result<()> {
    let time = || {
        let calendar = Calendar { zone: TimeZone::UTC, order: None };
        anyhow::Ok(calendar.resolve(&value.parse()?, Meaning::Submitted)?.timestamp())
    };
    let [folder, inside @ ..] = path else { return Ok(()) };
    let submission = all.entry((*folder).to_owned()).or_default();
    match inside {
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
    fn ruby_writes_anchors_objects_and_several_documents() {
        let text = "---\r\nsubmission_1:\n  :submitters:\n  - :name: 'Lee, Ann'\n    :sid:\n    \
            :email: ann@example.edu\n  :created_at: &1 2026-12-01 17:34:00.000000000 Z\n  \
            :results:\n    output: |\n      :created_at: never\n      ...\n  :history:\n  \
            - :submitters:\n    - :name: Nobody\n    :created_at: *1\n...\nsubmission_2:\n  \
            :created_at: !ruby/object:ActiveSupport::TimeWithZone\n    utc: *1x\n";
        assert!(parse(text.chars()).is_err(), "an alias without an anchor");
        let all = parse(text.replace("*1x", "2026-12-02 01:00:00 Z").chars()).expect("metadata");
        let (one, two) = (&all["submission_1"], &all["submission_2"]);
        let ann = [("email", "ann@example.edu"), ("name", "Lee, Ann")];
        assert_eq!(one.submitters, [ann.map(|(key, value)| (key.into(), value.into())).into()]);
        assert_eq!(one.time, "2026-12-01T17:34Z".parse().ok());
        assert_eq!(one.history, [one.time.expect("a time")]);
        assert_eq!(two.time, "2026-12-02T01:00Z".parse().ok());
    }
}
