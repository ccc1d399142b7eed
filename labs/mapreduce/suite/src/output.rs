//! Computes the expected output of a job, and reads the actual output.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use confine::files::{self, Links};
use labkit::Failure;
use mapreduce_api::{Application, Error, Listed, bucket, output_file};

/// Maximum size of an output file that is read, in bytes. The limit is far above the output size of
/// any test job.
const MAX_OUTPUT_FILE_BYTES: u64 = 64 << 20;
/// Text that is appended to the last line of a file if that line has no newline.
pub(super) const NO_NEWLINE_MARK: &str = " (missing its final newline)";

/// The actual or the expected output of a job.
#[derive(Clone, Debug, Default)]
pub(super) struct JobOutput {
    /// The sorted lines of each existing output file, by the number of the reduce task.
    pub(super) files: BTreeMap<u32, Vec<String>>,
    /// All keys of an expected output. Empty for an output that was read from files.
    pub(super) keys: BTreeSet<String>,
}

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
        Ok(Self { files: lines, keys: values.into_keys().collect() })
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
        Ok(Self { files: outputs, keys: BTreeSet::new() })
    }

    /// Returns whether the actual output `self` equals `expected`. A missing file is treated like
    /// an empty file.
    pub(super) fn matches(&self, expected: &Self) -> bool {
        self.non_empty_files().eq(expected.non_empty_files())
    }

    /// Returns the name of the first existing output file that differs from the same file in
    /// `expected`. Returns `None` if all existing files match.
    pub(super) fn first_incomplete_file(&self, expected: &Self) -> Option<String> {
        let differs =
            |(reduce, lines): &(&u32, &Vec<String>)| expected.files.get(reduce) != Some(*lines);
        self.files.iter().find(differs).map(|(&reduce, _)| output_file(reduce))
    }

    fn non_empty_files(&self) -> impl Iterator<Item = (&u32, &Vec<String>)> {
        self.files.iter().filter(|(_, lines)| !lines.is_empty())
    }
}

/// Removes the trailing newline from `line`. If `line` has no newline, appends a note that the line
/// break is missing.
fn strip_newline_or_mark(line: &str) -> String {
    match line.strip_suffix('\n') {
        Some(content) => content.to_owned(),
        None => format!("{line}{NO_NEWLINE_MARK}"),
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
    fn output_reader_rejects_a_path_that_is_not_a_regular_file() {
        let folder = tempfile::tempdir().expect("a folder");
        std::os::unix::fs::symlink("/dev/zero", folder.path().join("mr-out-1")).expect("linked");
        let failure = JobOutput::read(folder.path(), 2).expect_err("refused");
        assert_eq!(failure.message, "mr-out-1 is not a regular file");
    }

    #[test]
    fn output_matches_only_with_the_expected_lines_in_the_expected_files() {
        let matches = |lines, moved| output_with_lines(lines, moved).matches(&expected_output());
        assert!(matches(&["c 1", "a 1", "b 3"], None));
        assert!(!matches(&["a 1", "b 3"], None));
        assert!(!matches(&["a 1", "b 2", "c 1"], None));
        assert!(!matches(&["a 1", "b 3", "c 1", "c 1"], None));
        assert!(!matches(&["a 1", "b 3", "c 1"], Some("b 3")));
    }

    #[test]
    fn output_file_without_a_final_newline_is_incomplete() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join("mr-out-3"), "b 3").expect("written");
        let actual = JobOutput::read(folder.path(), 10).expect("read");
        assert_eq!(actual.files[&3], ["b 3 (missing its final newline)"]);
        assert_eq!(actual.first_incomplete_file(&expected_output()).as_deref(), Some("mr-out-3"));
    }
}
