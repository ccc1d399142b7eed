//! Computes the expected output of a job, reads the actual output, and compares the two.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use confine::files::{self, Links};
use labkit::Failure;
use mapreduce_api::{Application, Error, Listed, bucket, output_file};

/// Maximum size of an output file that is read, in bytes. The limit is far above the output size of
/// any test job.
const MAX_OUTPUT_FILE_BYTES: u64 = 64 << 20;
/// Maximum number of missing or unexpected lines that a failure message lists.
const MAX_SHOWN_LINES: usize = 5;
/// Maximum number of characters of one output line that a failure message shows.
const MAX_SHOWN_CHARS: usize = 80;

/// The sorted lines of each existing output file, indexed by the number of the reduce task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct JobOutput(BTreeMap<u32, Vec<String>>);

impl JobOutput {
    /// Computes the expected output by running `app` sequentially in memory. Each element of
    /// `inputs` is a file name and the contents of that file.
    pub(super) fn expected(
        app: &dyn Application,
        inputs: &[(String, String)],
        reduces: u32,
    ) -> Result<Self, Error> {
        let mut values = BTreeMap::<String, Vec<String>>::new();
        for (file, contents) in inputs {
            app.map(file, contents, &mut |key, value| {
                values.entry(key.to_owned()).or_default().push(value.to_owned());
            })?;
        }
        let mut lines: BTreeMap<u32, Vec<String>> =
            (0..reduces).map(|reduce| (reduce, Vec::new())).collect();
        for (key, values) in &values {
            let line = format!("{key} {}", app.reduce(key, &mut Listed::new(values))?);
            lines.entry(bucket(key, reduces)).or_default().push(line);
        }
        for lines in lines.values_mut() {
            lines.sort();
        }
        Ok(Self(lines))
    }

    /// Reads the output files `mr-out-0` to `mr-out-(reduces - 1)` from `folder`. Missing files are
    /// skipped.
    ///
    /// # Errors
    /// Returns a failure with the file name if an output file is unreadable, too large or not a
    /// regular file.
    pub(super) fn read(folder: &Path, reduces: u32) -> Result<Self, Failure> {
        let mut outputs = BTreeMap::new();
        for reduce in 0..reduces {
            let name = output_file(reduce);
            let file = folder.join(&name);
            if file.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
                continue;
            }
            let text = files::bytes(&file, MAX_OUTPUT_FILE_BYTES, Links::Followed);
            let text = text.map_err(|reason| Failure::check(format!("{name} {reason}")))?;
            let text = String::from_utf8_lossy(&text);
            let mut lines: Vec<String> =
                text.split_inclusive('\n').map(strip_newline_or_mark).collect();
            lines.sort();
            outputs.insert(reduce, lines);
        }
        Ok(Self(outputs))
    }

    /// Describes how the actual output `self` differs from `expected`. Returns `None` if there is
    /// no difference. A missing file is treated like an empty file.
    pub(super) fn difference(&self, expected: &Self) -> Option<String> {
        if self.non_empty_files().eq(expected.non_empty_files()) {
            return None;
        }
        let (actual_lines, expected_lines) = (self.all_lines(), expected.all_lines());
        let missing: Vec<_> = expected_lines.difference(&actual_lines).copied().collect();
        let unexpected: Vec<_> = actual_lines.difference(&expected_lines).copied().collect();
        let file_exists = |reduce| self.0.contains_key(reduce);
        let missing_file = expected.non_empty_files().find(|(reduce, _)| !file_exists(*reduce));
        let mut text = missing_file.map_or_else(String::new, |(&reduce, _)| {
            format!("the output file `{}` does not exist", output_file(reduce))
        });
        if missing.is_empty() && unexpected.is_empty() {
            append_clause(&mut text, &self.describe_misplaced_line(expected));
        }
        append_line_list(&mut text, "missing", &missing);
        append_line_list(&mut text, "unexpected", &unexpected);
        Some(text)
    }

    /// Returns the name of the first existing output file that differs from the same file in
    /// `expected`. Returns `None` if all existing files match.
    pub(super) fn first_incomplete_file(&self, expected: &Self) -> Option<String> {
        let differs =
            |(reduce, lines): &(&u32, &Vec<String>)| expected.0.get(reduce) != Some(*lines);
        self.0.iter().find(differs).map(|(&reduce, _)| output_file(reduce))
    }

    fn non_empty_files(&self) -> impl Iterator<Item = (&u32, &Vec<String>)> {
        self.0.iter().filter(|(_, lines)| !lines.is_empty())
    }

    fn all_lines(&self) -> BTreeSet<&str> {
        self.0.values().flatten().map(String::as_str).collect()
    }

    /// Describes the first line that is in the wrong output file. If there is no such line, reports
    /// that a line is duplicated.
    fn describe_misplaced_line(&self, expected: &Self) -> String {
        for (reduce, lines) in &self.0 {
            let expected_lines = expected.0.get(reduce);
            let misplaced_line = lines.iter().find(|line| {
                expected_lines.is_none_or(|expected_lines| !expected_lines.contains(line))
            });
            if let Some(line) = misplaced_line {
                let correct_file = expected.0.iter().find(|(_, lines)| lines.contains(line));
                let correct_file =
                    correct_file.map_or_else(String::new, |(&reduce, _)| output_file(reduce));
                let file = output_file(*reduce);
                return format!(
                    "the line `{}` is in `{file}`, but belongs in `{correct_file}`",
                    truncate_line(line)
                );
            }
        }
        "an output line occurs more than once".into()
    }
}

/// Removes the trailing newline from `line`. If `line` has no newline, appends a note that the line
/// break is missing.
fn strip_newline_or_mark(line: &str) -> String {
    match line.strip_suffix('\n') {
        Some(content) => content.to_owned(),
        None => format!("{line} (missing its final newline)"),
    }
}

fn append_line_list(text: &mut String, label: &str, lines: &[&str]) {
    if lines.is_empty() {
        return;
    }
    let quoted_lines: Vec<String> = lines
        .iter()
        .take(MAX_SHOWN_LINES)
        .map(|line| format!("`{}`", truncate_line(line)))
        .collect();
    let plural = if lines.len() == 1 { "line" } else { "lines" };
    let ellipsis = if lines.len() > MAX_SHOWN_LINES { ", …" } else { "" };
    append_clause(
        text,
        &format!("{} {plural} {label}: {}{ellipsis}", lines.len(), quoted_lines.join(", ")),
    );
}

/// Appends `clause` to `text`. If `text` is not empty, inserts a semicolon first.
fn append_clause(text: &mut String, clause: &str) {
    if !text.is_empty() {
        text.push_str("; ");
    }
    text.push_str(clause);
}

fn truncate_line(line: &str) -> String {
    match line.char_indices().nth(MAX_SHOWN_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use mapreduce_api::apps::WordCount;

    use std::fs;

    use super::*;

    fn expected_output() -> JobOutput {
        let inputs = [("one".into(), "b a b".into()), ("two".into(), "c b".into())];
        JobOutput::expected(&WordCount, &inputs, 10).expect("any text will do")
    }

    /// Writes each of `lines` to the output file that `bucket` selects, and reads the output back.
    /// The line `moved` is written to a wrong file.
    fn output_with_lines(lines: &[&str], moved: Option<&str>) -> JobOutput {
        let folder = tempfile::tempdir().expect("a folder");
        let mut files = BTreeMap::<u32, String>::new();
        for line in lines {
            let correct_task = bucket(line.split(' ').next().expect("a key"), 10);
            let task = if moved == Some(line) { (correct_task + 1) % 10 } else { correct_task };
            let text = files.entry(task).or_default();
            *text += line;
            text.push('\n');
        }
        for (reduce, text) in files {
            fs::write(folder.path().join(output_file(reduce)), text).expect("written");
        }
        JobOutput::read(folder.path(), 10).expect("read")
    }

    #[test]
    fn an_output_that_is_no_file_is_named() {
        let folder = tempfile::tempdir().expect("a folder");
        std::os::unix::fs::symlink("/dev/zero", folder.path().join("mr-out-1")).expect("linked");
        let failure = JobOutput::read(folder.path(), 2).expect_err("refused");
        assert_eq!(failure.message, "mr-out-1 is not a regular file");
    }

    #[test]
    fn what_is_expected_is_no_difference() {
        assert_eq!(
            output_with_lines(&["c 1", "a 1", "b 3"], None).difference(&expected_output()),
            None
        );
    }

    #[test]
    fn a_difference_shows_lines() {
        assert_eq!(
            output_with_lines(&["a 1", "b 2"], None).difference(&expected_output()).as_deref(),
            Some(
                "the output file `mr-out-0` does not exist; 2 lines missing: `b 3`, `c 1`; 1 line \
                 unexpected: `b 2`"
            )
        );
        assert_eq!(
            output_with_lines(&["a 1", "b 3", "c 1", "c 1"], None)
                .difference(&expected_output())
                .as_deref(),
            Some("an output line occurs more than once")
        );
        let difference =
            output_with_lines(&["a 1", "b 3", "c 1"], Some("b 3")).difference(&expected_output());
        let expected_end = format!("belongs in `{}`", output_file(bucket("b", 10)));
        assert!(
            difference.as_ref().is_some_and(|text| text.ends_with(&expected_end)),
            "{difference:?}"
        );
    }

    #[test]
    fn a_line_must_have_an_end() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join("mr-out-3"), "b 3").expect("written");
        let actual = JobOutput::read(folder.path(), 10).expect("read");
        assert!(
            actual
                .difference(&expected_output())
                .is_some_and(|text| text.contains("missing its final newline"))
        );
        assert_eq!(actual.first_incomplete_file(&expected_output()).as_deref(), Some("mr-out-3"));
    }
}
