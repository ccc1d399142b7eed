//! Defines the layout of the grades folder (`OUT`), and writes the report files in it.
//!
//! ```text
//! OUT/ledger.json               every upload, commit and repair seen so far
//! OUT/ledger/                   copies of their files, and reports that belong to no row
//! OUT/journal.jsonl             the test results and the summary rows
//! OUT/answers.json              the instructor's answers to questions
//! OUT/facts.json                digests of the students' work, and the past exports
//! OUT/summary.csv               the class summary, with one line per submission
//! OUT/summary.json              the class summary in JSON
//! OUT/index.html                the class overview for instructors, with --html
//! OUT/canvas.csv, moodle.csv    the grades exported for a platform
//! OUT/canvas-feedback.zip       the students' reports for Canvas; also moodle-feedback.zip
//! OUT/moodle-comments.csv       our comments, if moodle.csv would overwrite other comments
//! OUT/copy-of-groups            the teams file; also copy-of-late-report
//! OUT/inputs.json               the paths of these two files and of the student list
//! OUT/submissions/              unpacked archives and commits
//! OUT/repairs/, repairs.json    the instructor's repairs, and their metadata
//! OUT/edits/                    unpacked folders with edits that could not become repairs
//! OUT/earlier/                  the summary and the reports from before the last --regrade
//! OUT/reports/ann/report.json   the full report, for the instructor
//! OUT/reports/ann/report.txt
//! OUT/reports/ann/report.html   the full report in HTML, with --html
//! OUT/reports/ann/student.txt   the report without hidden tests, for the student
//! OUT/reports/ann/student.html
//! OUT/reports/ann/group.txt     the report without personal data, for a group; also .html
//! OUT/reports/ann/logs/         logs of failing runs
//! ```
//!
//! The reports are in the separate folder `reports/`, because students choose their folder names,
//! and such a name could collide with one of our files.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use class_import_export::files::{REPORTS, reports_of};
use reports::Writer;

use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::folder_name;

/// The grades folder, which contains the summary of the class and a folder of reports for each
/// submission.
#[derive(Clone, Debug)]
pub struct ReportFolders {
    folder: PathBuf,
}

/// Name of a subfolder of the grades folder. The subfolder contains copies of the submitted files,
/// and the reports that belong to no row of the class summary.
pub(crate) const LEDGER_FOLDER: &str = "ledger";

impl ReportFolders {
    /// Creates `folder` if it does not exist, and checks that it is writable.
    pub fn prepare(folder: &Path) -> Result<Self> {
        let folder = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
        let write_check =
            fs::create_dir_all(&folder).and_then(|()| tempfile::tempfile_in(&folder).map(drop));
        write_check.map_err(|error| {
            let folder = folder.display();
            Stop::new(
                WRITE_FAILED,
                format!("cannot write reports to the folder `{folder}`: {error}"),
            )
        })?;
        Ok(Self { folder })
    }

    /// Returns the path of the grades folder.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Atomically writes `text` to `file` in the report folder of the submission `id`.
    pub(crate) fn write(&self, id: &str, file: &str, text: &str) -> Result<()> {
        let folder = self.submission_folder(id);
        fs::create_dir_all(&folder).map_err(|error| {
            let folder = folder.display();
            Stop::new(WRITE_FAILED, format!("cannot create the folder `{folder}`: {error}"))
        })?;
        write_atomically(&folder.join(file), text.as_bytes())
    }

    /// Returns the path of `file` in the report folder of the submission `id`.
    pub(crate) fn file(&self, id: &str, file: &str) -> PathBuf {
        self.submission_folder(id).join(file)
    }

    /// Returns the path of the report folder of the submission `id`.
    pub(crate) fn submission_folder(&self, id: &str) -> PathBuf {
        self.folder.join(reports_of(id))
    }

    /// Removes the report folder of the submission `id`, with all files from an earlier grading.
    pub(crate) fn clear(&self, id: &str) -> Result<()> {
        remove_subfolder(&self.folder.join(REPORTS), &folder_name(id)).map_err(|error| {
            let folder = self.submission_folder(id);
            let folder = folder.display();
            Stop::new(
                WRITE_FAILED,
                format!("cannot delete the old reports in the folder `{folder}`: {error}"),
            )
        })
    }

    /// Writes `text` to `file` at the top level of the grades folder.
    pub fn write_summary(&self, file: &str, text: &str) -> Result<()> {
        self.write_bytes(file, text.as_bytes())
    }

    /// Writes binary `content` to `file` at the top level of the grades folder.
    pub(crate) fn write_bytes(&self, file: &str, content: &[u8]) -> Result<()> {
        write_atomically(&self.folder.join(file), content)
    }
}

/// Removes the folder `name` in `parent` if it exists. Rejects a `name` that is not a single path
/// component, because such a path could lead to the reports of other students.
fn remove_subfolder(parent: &Path, name: &str) -> io::Result<()> {
    if Path::new(name).file_name() != Some(OsStr::new(name)) {
        let message = format!("{name:?} is not a valid folder name");
        return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
    }
    match fs::remove_dir_all(parent.join(name)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn write_atomically(path: &Path, content: &[u8]) -> Result<()> {
    let write_result = Writer::open(path).and_then(|writer| writer.write(content));
    write_result.map_err(exit::write_failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_student_id_gets_a_unique_and_safe_folder_name() {
        assert_eq!(folder_name("ann"), "ann");
        assert_eq!(folder_name("Bob Smith"), "Bob Smith");
        let long = "𐐀".repeat(60);
        let mut ids = vec!["a/b", "a-b", "../x", "..", "", ".", "x\ny", &long];
        let (longer, longest) = ("l".repeat(300), "l".repeat(301));
        ids.extend([longer.as_str(), &longest]);
        // A student who knows how folder names are derived could choose the derived name of another
        // student as an ID.
        let derived_name = folder_name("a/b");
        ids.push(&derived_name);
        let names: Vec<String> = ids.iter().map(|id| folder_name(id)).collect();
        let distinct_names: std::collections::BTreeSet<&String> = names.iter().collect();
        assert_eq!(distinct_names.len(), names.len(), "{names:?}");
        assert!(
            names
                .iter()
                .all(|name| !name.contains('/') && !name.starts_with('.') && name.len() < 200)
        );
        assert!(names.iter().all(|name| !name.is_empty()));
    }

    #[test]
    fn remove_subfolder_deletes_only_the_named_subfolder() {
        let parent = tempfile::tempdir().expect("a folder");
        let reports = parent.path().join("reports");
        fs::create_dir_all(reports.join("ann")).expect("made");
        fs::create_dir(reports.join("bob")).expect("made");
        for name in ["", ".", "..", "ann/", "../reports", "/"] {
            remove_subfolder(&reports, name).expect_err(name);
        }
        assert!(reports.join("ann").is_dir() && reports.join("bob").is_dir());
        remove_subfolder(&reports, "ann").expect("removed");
        remove_subfolder(&reports, "ann").expect("nothing to remove");
        assert!(!reports.join("ann").exists() && reports.join("bob").is_dir());
    }
}
