//! The reports on each result.
//!
//! They lie in the folder of a row that shows the result, or else in `OUT/ledger/results`. There
//! they wait after their runs, and there they go when another result takes their place.

use std::path::{Path, PathBuf};
use std::{fs, io};

use confine::files::Links;
use confine::walk;
use grader_intake::files::reports_of;
use reports::Report;
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::LEDGER;
use crate::journal::{Done, Grades};

/// The report as a machine reads it, and as a text. Work that was not run has only the text.
pub(crate) const JSON: &str = "report.json";
pub(crate) const TEXT: &str = "report.txt";
pub(crate) const LOGS: &str = "logs";

/// The folder in `out` in which the reports on a result wait.
pub(crate) fn shelf(out: &Path, account: &str, digest: &str) -> PathBuf {
    let name = format!("{:016x}", xxh3_64(format!("{account}\0{digest}").as_bytes()));
    out.join(LEDGER).join("results").join(name)
}

/// The [`shelf`] of `done`.
pub(crate) fn shelf_of(out: &Path, done: &Done) -> PathBuf {
    shelf(out, done.account.as_deref().unwrap_or_default(), &done.digest)
}

/// The folder with the reports on `done`, in the class with these `grades` in `out`.
pub(crate) fn locate(out: &Path, grades: &Grades, done: &Done) -> Option<PathBuf> {
    let rows = grades.get(&done.row.id).into_iter().chain(grades.all());
    let mut rows = rows.filter(|row| row.is_same_result(done));
    let of_row = || rows.next().map(|row| out.join(reports_of(&row.row.id)));
    Some(shelf_of(out, done)).filter(|shelf| shelf.is_dir()).or_else(of_row)
}

/// Copies the reports on a result from one folder to another.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<()> {
    try_copy(from, to).map_err(|error| {
        let (from, to) = (from.display(), to.display());
        Stop::new(WRITE_FAILED, format!("cannot copy the reports in {from} to {to}: {error}"))
    })
}

fn try_copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    if from.join(LOGS).is_dir() {
        fs::create_dir_all(to.join(LOGS))?;
        for entry in walk::list(&from.join(LOGS), Links::Refused) {
            let entry = entry?;
            if entry.kind.is_file() {
                fs::copy(entry.path, to.join(LOGS).join(entry.relative))?;
            }
        }
    }
    if from.join(TEXT).is_file() {
        fs::copy(from.join(TEXT), to.join(TEXT))?;
    }
    if let Ok(mut report) = Report::read(&from.join(JSON)) {
        report.move_logs(&to.join(LOGS));
        fs::write(to.join(JSON), reports::json::render(&report))?;
    }
    Ok(())
}

/// What a compiler said about the work without a report whose text is in `folder`.
pub(crate) fn details(folder: &Path) -> String {
    let text = fs::read_to_string(folder.join(TEXT)).unwrap_or_default();
    text.split_once("\n\n").map_or("", |(_heading, details)| details).to_owned()
}
