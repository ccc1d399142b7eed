//! Locates and copies the report files of each test result.
//!
//! The reports are in the folder of a summary row that displays the result, or otherwise in a
//! storage folder under `OUT/ledger/results`. New reports are written to the storage folder first.
//! They are moved back there when the row switches to another result.

use std::path::{Path, PathBuf};
use std::{fs, io};

use confine::files::Links;
use confine::walk;
use reports::Report;
use xxhash_rust::xxh3::xxh3_64;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::LEDGER_FOLDER;
use crate::journal::{JournalEntry, RecordedGrades};
use crate::{old_classes, removed_rows};

/// File name of the machine-readable report. It does not exist for a submission whose tests were
/// not run.
pub(crate) const JSON_REPORT: &str = "report.json";
pub(crate) const TEXT_REPORT: &str = "report.txt";
/// File name of the error details, such as compiler output, for a submission whose tests were not
/// run. The submission's reports are generated from this file.
pub(crate) const DETAILS_FILE: &str = ".error-details";
pub(crate) const LOGS_FOLDER: &str = "logs";

/// Returns the storage folder for the reports of a test result, inside the grades folder `out`. The
/// reports are stored there while no summary row displays the result.
pub(crate) fn storage_folder(out: &Path, account: &str, digest: &str) -> PathBuf {
    let name = format!("{:016x}", xxh3_64(format!("{account}\0{digest}").as_bytes()));
    storage_root(out).join(name)
}

pub(crate) fn storage_root(out: &Path) -> PathBuf {
    out.join(LEDGER_FOLDER).join("results")
}

/// Returns the [`storage_folder`] for the test result in `entry`.
pub(crate) fn storage_folder_for(out: &Path, entry: &JournalEntry) -> PathBuf {
    storage_folder(out, entry.account.as_deref().unwrap_or_default(), &entry.digest)
}

/// Returns the folder that currently contains the reports for `entry`. This is the storage folder
/// if it exists, and otherwise the folder of a row with the same result.
pub(crate) fn locate(out: &Path, grades: &RecordedGrades, entry: &JournalEntry) -> Option<PathBuf> {
    let rows = grades.get(&entry.row.id).into_iter().chain(grades.rows());
    let mut rows = rows.filter(|row| row.is_same_result(entry));
    let row_folder = || rows.next().map(|row| removed_rows::locate(out, &row.row.id));
    Some(storage_folder_for(out, entry)).filter(|folder| folder.is_dir()).or_else(row_folder)
}

/// Copies the reports and logs of a test result from the folder `from` to the folder `to`.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<()> {
    try_copy(from, to).map_err(|error| {
        let (from, to) = (from.display(), to.display());
        Stop::new(WRITE_FAILED, format!("cannot copy the reports from `{from}` to `{to}`: {error}"))
    })
}

fn try_copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    if from.join(LOGS_FOLDER).is_dir() {
        fs::create_dir_all(to.join(LOGS_FOLDER))?;
        for entry in walk::list(&from.join(LOGS_FOLDER), Links::Refused) {
            let entry = entry?;
            if entry.kind.is_file() {
                fs::copy(entry.path, to.join(LOGS_FOLDER).join(entry.relative))?;
            }
        }
    }
    for file in [TEXT_REPORT, DETAILS_FILE].into_iter().filter(|file| from.join(file).is_file()) {
        fs::copy(from.join(file), to.join(file))?;
    }
    if let Ok(mut report) = Report::read(&from.join(JSON_REPORT)) {
        report.move_logs(&to.join(LOGS_FOLDER));
        fs::write(to.join(JSON_REPORT), reports::json::render(&report))?;
    }
    Ok(())
}

/// Returns the error details, such as compiler output, from the report folder `folder`. The folder
/// belongs to a submission whose tests were not run.
pub(crate) fn read_failure_details(folder: &Path) -> String {
    fs::read_to_string(folder.join(DETAILS_FILE))
        .unwrap_or_else(|_| old_classes::details_from_report(folder))
}
