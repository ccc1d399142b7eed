//! Compares the actual output of a job with the expected output key by key, to explain a failure.

use std::collections::{BTreeMap, BTreeSet};

use mapreduce_api::output_file;

use super::output::{JobOutput, NO_NEWLINE_MARK};

/// Maximum number of wrong keys that a failure shows.
const MAX_SHOWN_KEYS: usize = 2;
/// Maximum number of characters of one output line that a failure shows.
const MAX_SHOWN_CHARS: usize = 60;
/// The search for an output line's key looks only at this many characters at the start of the line.
const MAX_KEY_CHARS: usize = 100;

/// The differences between the actual and the expected output of a job.
#[derive(Debug)]
pub(super) struct Comparison {
    /// The keys whose output is wrong, in sorted order.
    pub(super) wrong_keys: Vec<WrongKey>,
    /// The actual lines that do not start with any expected key.
    pub(super) unknown_lines: Vec<OutputLine>,
    /// The sorted expected keys of each reduce task that has keys.
    pub(super) keys_by_task: BTreeMap<u32, BTreeSet<String>>,
    /// The reduce tasks whose output file exists.
    pub(super) existing_files: BTreeSet<u32>,
}

/// A key whose output line is missing, wrong, repeated or in the wrong file.
#[derive(Debug)]
pub(super) struct WrongKey {
    pub(super) key: String,
    pub(super) expected: OutputLine,
    /// All actual lines that start with the key.
    pub(super) actual: Vec<OutputLine>,
}

/// A line in the output file of the reduce task number `task`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OutputLine {
    pub(super) task: u32,
    pub(super) text: String,
}

impl Comparison {
    pub(super) fn new(actual: &JobOutput, expected: &JobOutput) -> Self {
        let mut actual_by_key = BTreeMap::<&str, Vec<OutputLine>>::new();
        let mut unknown_lines = Vec::new();
        for line in all_lines(actual) {
            match find_key(&line.text, &expected.keys) {
                Some(key) => actual_by_key.entry(key).or_default().push(line),
                None => unknown_lines.push(line),
            }
        }
        let mut wrong_keys = Vec::new();
        let mut keys_by_task = BTreeMap::<u32, BTreeSet<String>>::new();
        for line in all_lines(expected) {
            let Some(key) = find_key(&line.text, &expected.keys) else { continue };
            keys_by_task.entry(line.task).or_default().insert(key.into());
            let actual = actual_by_key.remove(key).unwrap_or_default();
            if actual != std::slice::from_ref(&line) {
                wrong_keys.push(WrongKey { key: key.into(), expected: line, actual });
            }
        }
        wrong_keys.sort_by(|a, b| a.key.cmp(&b.key));
        let existing_files = actual.files.keys().copied().collect();
        Self { wrong_keys, unknown_lines, keys_by_task, existing_files }
    }

    pub(super) fn key_count(&self) -> usize {
        self.keys_by_task.values().map(BTreeSet::len).sum()
    }

    /// Describes the differences with a count and a few examples.
    pub(super) fn describe(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.wrong_keys.is_empty() {
            let (wrong, all) = (self.wrong_keys.len(), self.key_count());
            lines.push(format!("the output is wrong for {wrong} of {all} keys, for example:"));
        }
        let shown_keys = if self.unknown_lines.is_empty() { MAX_SHOWN_KEYS } else { 1 };
        for WrongKey { expected, actual, .. } in self.wrong_keys.iter().take(shown_keys) {
            lines.push(format!("expected in {}", expected.describe()));
            let found = actual.iter().take(2);
            lines.extend(found.map(|line| format!("actually in {}", line.describe())));
            if actual.is_empty() {
                let has_file = self.existing_files.contains(&expected.task);
                let what = if has_file { "no line for this key" } else { "the file is missing" };
                lines.push(format!("actually in {}: {what}", output_file(expected.task)));
            }
        }
        if let Some(line) = self.unknown_lines.first() {
            let count = self.unknown_lines.len();
            lines.push(format!("lines without a known key: {count}, first in {}", line.describe()));
        }
        lines
    }
}

impl OutputLine {
    /// Returns whether the file ends in the middle of this line.
    pub(super) fn is_cut_off(&self) -> bool {
        self.text.ends_with(NO_NEWLINE_MARK)
    }

    fn describe(&self) -> String {
        format!("{}: `{}`", output_file(self.task), shorten(&self.text))
    }
}

fn all_lines(output: &JobOutput) -> impl Iterator<Item = OutputLine> {
    output.files.iter().flat_map(|(&task, lines)| {
        lines.iter().map(move |text| OutputLine { task, text: text.clone() })
    })
}

/// Returns the longest of `keys` with which `line` starts. The key may be in quotes, and any
/// punctuation may follow it, so that a line in a wrong format is still recognized.
fn find_key<'a>(line: &str, keys: &'a BTreeSet<String>) -> Option<&'a str> {
    let line = line.trim_start_matches(|c: char| !c.is_alphanumeric());
    let separators = line.char_indices().take(MAX_KEY_CHARS).filter(|(_, c)| !c.is_alphanumeric());
    separators.filter_map(|(end, _)| keys.get(&line[..end])).last().map(String::as_str)
}

/// Shortens `text` for a failure message, and makes control characters such as tabs visible.
pub(super) fn shorten(text: &str) -> String {
    let mut short = String::new();
    for (index, c) in text.chars().enumerate() {
        match c {
            _ if index == MAX_SHOWN_CHARS => return short + "…",
            c if c.is_control() => short.extend(c.escape_debug()),
            c => short.push(c),
        }
    }
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comparison_shows_the_expected_and_actual_line_for_each_wrong_key() {
        let output = |lines: &[&str]| JobOutput {
            files: [(3, lines.iter().map(|line| (*line).to_owned()).collect())].into(),
            keys: ["Equifax", "Experian", "Yellow Banana"].map(String::from).into(),
        };
        let expected = output(&["Equifax 1", "Experian 2", "Yellow Banana 3"]);
        let actual = output(&["Equifax 1", "Yellow Banana\t3"]);
        assert_eq!(
            Comparison::new(&actual, &expected).describe(),
            [
                "the output is wrong for 2 of 3 keys, for example:",
                "expected in mr-out-3: `Experian 2`",
                "actually in mr-out-3: no line for this key",
                "expected in mr-out-3: `Yellow Banana 3`",
                "actually in mr-out-3: `Yellow Banana\\t3`",
            ]
        );
    }
}
