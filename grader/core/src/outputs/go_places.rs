//! Converts the source locations in the failures of a Go lab to paths relative to the submission.
//!
//! A failure refers to a file of the tested package by its file name, and to any other file by its
//! path from the lab's folder. An annotation in GitHub Actions needs the path from the submission's
//! folder, which may contain several labs.

use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;
use reports::Report;

/// Maximum number of files and folders to scan. No course has more than this.
const MAX_ENTRIES: usize = 20_000;

/// Returns a copy of `report` in which Go source locations are relative to the submission's folder.
/// A location is dropped unless exactly one file matches it.
pub(super) fn resolve_locations(report: &Report) -> Report {
    let mut report = report.clone();
    let Some(root) = report.submission.path.as_deref().map(Path::new) else { return report };
    let mut sources = None;
    for suite in &mut report.suites {
        // For a Go suite, the `course` field contains the import path of the tested package.
        let package = Path::new(&suite.course).file_name().unwrap_or_default();
        for failure in suite.tests.iter_mut().flat_map(|test| &mut test.failures) {
            let location =
                failure.location.as_deref().and_then(|location| location.split_once(".go:"));
            let Some((stem, line)) = location else { continue };
            let file = PathBuf::from(format!("{stem}.go"));
            if !root.join(&file).is_file() {
                let sources: &Vec<PathBuf> = sources.get_or_insert_with(|| list_files(root));
                let file = if stem.contains('/') { file } else { Path::new(package).join(file) };
                let mut matching = sources.iter().filter(|source| source.ends_with(&file));
                let unique_match = matching.next().filter(|_| matching.next().is_none());
                failure.location =
                    unique_match.map(|source| format!("{}:{line}", source.display()));
            }
        }
    }
    report
}

fn list_files(root: &Path) -> Vec<PathBuf> {
    let walk = Walk::new(root, Links::Refused).entering(|entry| !entry.is_hidden());
    walk.limit(MAX_ENTRIES).flatten().map(|entry| entry.relative).collect()
}
