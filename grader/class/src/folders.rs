//! Where the reports on each submission go.
//!
//! ```text
//! OUT/ledger.json               every hand-in that the class has seen
//! OUT/ledger/                   their files, and the reports on results that no row shows
//! OUT/journal.jsonl             the results, and the rows
//! OUT/answers.json              the instructor's answers to questions
//! OUT/facts.json                the content on which times, exceptions and exports rest
//! OUT/summary.csv               the class, a line for each submission
//! OUT/summary.json              the same for machines
//! OUT/index.html                the class as a page, for its instructors, where pages are wanted
//! OUT/canvas.csv, moodle.csv    the grades, for a platform that they are exported to
//! OUT/canvas-feedback.zip       the students' pages for it; also moodle-feedback.zip
//! OUT/moodle-comments.csv       our comments, if moodle.csv would replace somebody else's
//! OUT/submissions/              archives and commits, unpacked
//! OUT/repairs/, repairs.json    the instructor's repairs, and the uploads that they rest on
//! OUT/edits/                    unpacked folders with edits that could not become repairs
//! OUT/earlier/                  the summary of a grading that was taken over
//! OUT/reports/ann/report.json   everything, for the teacher
//! OUT/reports/ann/report.txt
//! OUT/reports/ann/report.html   the same as a page, where pages are wanted
//! OUT/reports/ann/student.txt   the same without what is hidden, for the student
//! OUT/reports/ann/student.html
//! OUT/reports/ann/group.txt     the same without what is personal, for a group; also .html
//! OUT/reports/ann/logs/         logs of failing runs
//! ```
//!
//! People choose what their folders are called, so nothing of ours lies beside those.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use grader_intake::files::{REPORTS, reports_of};
use reports::Writer;

use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::folder_name;

/// The folder of the class's reports.
#[derive(Clone, Debug)]
pub struct ReportFolders {
    folder: PathBuf,
}

/// The folder for what the ledger keeps besides its file, in that of the class's reports.
pub(crate) const LEDGER: &str = "ledger";

impl ReportFolders {
    /// Makes the folder, unless it is there, and finds out whether it can be written.
    pub fn prepare(folder: &Path) -> Result<Self> {
        let folder = std::path::absolute(folder).unwrap_or_else(|_| folder.to_owned());
        let prepared =
            fs::create_dir_all(&folder).and_then(|()| tempfile::tempfile_in(&folder).map(drop));
        prepared.map_err(|error| {
            let folder = folder.display();
            Stop::new(
                WRITE_FAILED,
                format!("cannot write reports into the folder {folder}: {error}"),
            )
        })?;
        Ok(Self { folder })
    }

    /// The folder.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Writes a file on the submission `id`, whole or not at all.
    pub fn write(&self, id: &str, file: &str, text: &str) -> Result<()> {
        let folder = self.of(id);
        fs::create_dir_all(&folder).map_err(|error| {
            let folder = folder.display();
            Stop::new(WRITE_FAILED, format!("cannot create the folder {folder}: {error}"))
        })?;
        write(&folder.join(file), text.as_bytes())
    }

    /// A file on the submission `id`.
    pub fn file(&self, id: &str, file: &str) -> PathBuf {
        self.of(id).join(file)
    }

    /// The folder for the reports on the submission `id`.
    pub(crate) fn of(&self, id: &str) -> PathBuf {
        self.folder.join(reports_of(id))
    }

    /// Removes what an earlier grading of the submission `id` left.
    pub fn clear(&self, id: &str) -> Result<()> {
        remove_inside(&self.folder.join(REPORTS), &folder_name(id)).map_err(|error| {
            let folder = self.of(id);
            let folder = folder.display();
            Stop::new(WRITE_FAILED, format!("cannot empty the folder {folder}: {error}"))
        })
    }

    /// Writes a file on the class.
    pub fn write_summary(&self, file: &str, text: &str) -> Result<()> {
        self.write_bytes(file, text.as_bytes())
    }

    /// Writes a file on the class that need not be text.
    pub(crate) fn write_bytes(&self, file: &str, content: &[u8]) -> Result<()> {
        write(&self.folder.join(file), content)
    }
}

/// Removes the folder `name` in `parent`, if it is there. A name that leads anywhere else is
/// refused: reports on others may lie there.
fn remove_inside(parent: &Path, name: &str) -> io::Result<()> {
    if Path::new(name).file_name() != Some(OsStr::new(name)) {
        let why = format!("{name:?} is not the name of a folder");
        return Err(io::Error::new(io::ErrorKind::InvalidInput, why));
    }
    match fs::remove_dir_all(parent.join(name)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

fn write(path: &Path, content: &[u8]) -> Result<()> {
    let written = Writer::open(path).and_then(|writer| writer.write(content));
    written.map_err(exit::write_failed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_id_has_a_folder_of_its_own() {
        assert_eq!(folder_name("ann"), "ann");
        assert_eq!(folder_name("Bob Smith"), "Bob Smith");
        let long = "𐐀".repeat(60);
        let mut ids = vec!["a/b", "a-b", "../x", "..", "", ".", "x\ny", &long];
        let (longer, longest) = ("l".repeat(300), "l".repeat(301));
        ids.extend([longer.as_str(), &longest]);
        // Whoever knows how they are made calls a folder like somebody else's.
        let taken = folder_name("a/b");
        ids.push(&taken);
        let names: Vec<String> = ids.iter().map(|id| folder_name(id)).collect();
        let different: std::collections::BTreeSet<&String> = names.iter().collect();
        assert_eq!(different.len(), names.len(), "{names:?}");
        assert!(
            names
                .iter()
                .all(|name| !name.contains('/') && !name.starts_with('.') && name.len() < 200)
        );
        assert!(names.iter().all(|name| !name.is_empty()));
    }

    #[test]
    fn only_a_folder_of_its_own_is_ever_removed() {
        let parent = tempfile::tempdir().expect("a folder");
        let reports = parent.path().join("reports");
        fs::create_dir_all(reports.join("ann")).expect("made");
        fs::create_dir(reports.join("bob")).expect("made");
        for name in ["", ".", "..", "ann/", "../reports", "/"] {
            remove_inside(&reports, name).expect_err(name);
        }
        assert!(reports.join("ann").is_dir() && reports.join("bob").is_dir());
        remove_inside(&reports, "ann").expect("removed");
        remove_inside(&reports, "ann").expect("nothing to remove");
        assert!(!reports.join("ann").exists() && reports.join("bob").is_dir());
    }
}
