//! Moves the report folder of a row that no longer exists out of `OUT/reports`, so that nobody
//! hands out its reports.
//!
//! A row disappears when its student leaves the list or gets another ID. The row may return, for
//! example if a wrong list was passed once, and another row may need its test result. The folder is
//! therefore kept unchanged in `OUT/ledger/former-rows`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use class_import_export::files::reports_of;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::files::folder_name;
use crate::folders::LEDGER_FOLDER;
use crate::journal::RecordedGrades;

pub(crate) fn archive_root(out: &Path) -> PathBuf {
    out.join(LEDGER_FOLDER).join("former-rows")
}

fn archive_folder(out: &Path, id: &str) -> PathBuf {
    archive_root(out).join(folder_name(id))
}

/// Returns the folder that contains the reports of the row `id` in the grades folder `out`, whether
/// or not the row still exists.
pub(crate) fn locate(out: &Path, id: &str) -> PathBuf {
    let folder = out.join(reports_of(id));
    let archive = archive_folder(out, id);
    if !folder.exists() && archive.is_dir() { archive } else { folder }
}

/// Moves the report folder of the row `id` back to `OUT/reports`, if the folder was archived.
pub(crate) fn bring_back(out: &Path, id: &str) -> Result<()> {
    let current = locate(out, id);
    let target = out.join(reports_of(id));
    if current == target { Ok(()) } else { move_folder(&current, &target) }
}

/// Moves the report folders of removed summary rows from `OUT/reports` to the archive. A removed
/// row is in `grades` but not in `current_ids`. Also moves any archived folder of a row in
/// `current_ids` back to `OUT/reports`.
pub(crate) fn update_folders(
    out: &Path,
    grades: &RecordedGrades,
    current_ids: &BTreeSet<&str>,
) -> Result<()> {
    for id in grades.rows().map(|entry| &*entry.row.id).filter(|id| !current_ids.contains(id)) {
        let folder = out.join(reports_of(id));
        // Skip symlinks. If grader version 1.0 graded the class, `folder` is a symlink, and every
        // invocation would create it again.
        if folder.is_dir() && !folder.is_symlink() {
            move_folder(&folder, &archive_folder(out, id))?;
        }
    }
    // Restore the folders of the current rows only after archiving the others. If the file system
    // ignores case, archiving the removed row `Ann` also moves the folder of the current row `ann`.
    current_ids.iter().try_for_each(|id| bring_back(out, id))
}

fn move_folder(from: &Path, to: &Path) -> Result<()> {
    let try_move = || -> io::Result<()> {
        fs::create_dir_all(to.parent().unwrap_or(to))?;
        if to.exists() {
            fs::remove_dir_all(to)?;
        }
        fs::rename(from, to)
    };
    try_move().map_err(|error| {
        let from = from.display();
        let to = to.display();
        Stop::new(
            WRITE_FAILED,
            format!(
                "cannot move the reports from `{from}` to `{to}`: {error}. Check that the grades \
                 folder is writable, and run the command again"
            ),
        )
    })
}
