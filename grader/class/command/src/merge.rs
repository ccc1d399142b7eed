//! Imports test results from the grades folders of other machines (`--merge`).

use std::path::Path;

use reports::Report;

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::journal::{Journal, JournalEntry, RecordedGrades};
use crate::results::{self, JSON_REPORT};
use crate::{publish, removed_rows, terminal};

/// Imports the results of a shard (the part of a class that another machine has graded). Adds each
/// result of `shard_grades` that is missing from `journal`, and copies its reports from the shard's
/// grades folder `folder`. Skips a result whose report cannot be read.
///
/// Summary rows are copied unchanged, and are later updated like all other rows.
pub(crate) fn import_results(
    folder: &Path,
    shard_grades: &RecordedGrades,
    folders: &ReportFolders,
    journal: &mut Journal,
) -> Result<()> {
    let is_new = |entry: &JournalEntry, grades: &RecordedGrades| match entry.account.as_deref() {
        None | Some("") => grades.get(&entry.row.id).is_none(),
        Some(account) => {
            let local_entry = grades.result(account, &entry.digest);
            let is_for_teammate = |local_entry: &JournalEntry| {
                local_entry.is_same_result(entry) && grades.get(&entry.row.id).is_none()
            };
            !entry.digest.is_empty() && local_entry.is_none_or(is_for_teammate)
        }
    };
    for entry in shard_grades.rows() {
        let from = removed_rows::locate(folder, &entry.row.id);
        if is_new(entry, &journal.grades) && is_report_readable(entry, &from) {
            publish::archive_and_clear(&entry.row.id, &journal.grades, folders)?;
            results::copy(&from, &folders.submission_folder(&entry.row.id))?;
            // Clear the hash, so that the reports are regenerated with the settings and paths of
            // this machine.
            journal.add(JournalEntry { marked: String::new(), ..entry.clone() })?;
        }
    }
    for entry in shard_grades.results() {
        let is_known = entry
            .account
            .as_ref()
            .is_some_and(|account| journal.grades.result(account, &entry.digest).is_some());
        let result_folder = results::storage_folder_for(folder, entry);
        if !is_known && result_folder.is_dir() && is_report_readable(entry, &result_folder) {
            results::copy(&result_folder, &results::storage_folder_for(folders.folder(), entry))?;
            journal.add(JournalEntry { is_other: true, ..entry.clone() })?;
        }
    }
    Ok(())
}

/// Returns whether the report for `entry` in `folder` is readable or is not needed. Prints a
/// warning otherwise.
fn is_report_readable(entry: &JournalEntry, folder: &Path) -> bool {
    let error = entry
        .row
        .status
        .has_report()
        .then(|| Report::read(&folder.join(JSON_REPORT)).err())
        .flatten();
    if let Some(error) = &error {
        terminal::warn(&format!(
            "submission `{}` must be graded again, because its report in the `--merge` folder \
             cannot be read: {error}",
            entry.row.id
        ));
    }
    error.is_none()
}
