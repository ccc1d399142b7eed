//! Where the files lie that failures of a lab in Go name.
//!
//! A failure names a file of the tested package by its name, and any other from the lab's folder.
//! An annotation needs the path from the submission's folder, which may hold several labs.

use std::path::{Path, PathBuf};

use confine::files::Links;
use confine::walk::Walk;
use reports::Report;

/// No course has more files and folders.
const MOST_ENTRIES: usize = 20_000;

/// Returns `report` with each place in Go named from the submission's folder. A place is dropped if
/// no file there fits it, or several do.
pub(super) fn from_submission(report: &Report) -> Report {
    let mut report = report.clone();
    let Some(root) = report.submission.path.as_deref().map(Path::new) else { return report };
    let mut sources = None;
    for suite in &mut report.suites {
        // The course of such a suite is the import path of its package.
        let package = Path::new(&suite.course).file_name().unwrap_or_default();
        for failure in suite.tests.iter_mut().flat_map(|test| &mut test.failures) {
            let place = failure.location.as_deref().and_then(|place| place.split_once(".go:"));
            let Some((stem, line)) = place else { continue };
            let file = PathBuf::from(format!("{stem}.go"));
            if !root.join(&file).is_file() {
                let sources: &Vec<PathBuf> = sources.get_or_insert_with(|| files_in(root));
                let file = if stem.contains('/') { file } else { Path::new(package).join(file) };
                let mut fitting = sources.iter().filter(|source| source.ends_with(&file));
                let only = fitting.next().filter(|_| fitting.next().is_none());
                failure.location = only.map(|source| format!("{}:{line}", source.display()));
            }
        }
    }
    report
}

fn files_in(root: &Path) -> Vec<PathBuf> {
    let walk = Walk::new(root, Links::Refused).entering(|entry| !entry.is_hidden());
    walk.limit(MOST_ENTRIES).flatten().map(|entry| entry.relative).collect()
}
