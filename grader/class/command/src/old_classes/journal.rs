//! Converts the journal of version 1.0, and restores the row IDs that earlier versions used.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use class_import_export::files::reports_of;
use class_import_export::names;
use class_import_export::roster::Roster;
use class_import_export::unpack::archive;
use class_ledger::hand_in::HandIn;
use class_ledger::ledger::Ledger;
use reports::Report;
use reports::class::Platform;
use reports::counts::SuiteCounts;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::journal::{JournalEntry, RecordedGrades};
use crate::record::Recorder;
use crate::results::{DETAILS_FILE, JSON_REPORT};
use crate::{policy, terminal};

/// Converts the rows of a journal file from schema version 1 to the current format. In version 1,
/// the reports are next to the journal file. This function creates symlinks to the reports instead
/// of moving them, so that paths in reports and scripts stay valid.
pub(super) fn convert_version_1_rows(grades: &mut RecordedGrades, out: &Path) -> Result<()> {
    let old_entries: Vec<JournalEntry> =
        grades.rows().filter(|_| grades.is_version_1).cloned().collect();
    for mut entry in old_entries {
        let link = out.join(reports_of(&entry.row.id));
        if entry.marked.is_empty() {
            entry.cause.clone_from(&entry.row.reason);
            // If `link` is a real folder and not a symlink, delete it, because its reports are
            // outdated. The current version of the grader created the folder when the student had
            // no submission. Later, an old version graded a submission of this student.
            if !link.is_symlink() {
                for file in ["report.txt", "student.txt", DETAILS_FILE] {
                    let _ = fs::remove_file(link.join(file));
                }
                let _ = fs::remove_dir(&link);
            }
        }
        if link.symlink_metadata().is_err() && out.join(&entry.row.reports).is_dir() {
            let link_result = fs::create_dir_all(link.parent().unwrap_or(out))
                .and_then(|()| symlink(Path::new("..").join(&entry.row.reports), &link));
            link_result.map_err(|error| {
                let advice = "Copy the grades folder to a file system that supports symbolic links";
                Stop::new(
                    WRITE_FAILED,
                    format!(
                        "cannot create the symbolic link `{}`: {error}. {advice}",
                        link.display()
                    ),
                )
            })?;
        }
        if !entry.can_be_rescored() {
            match Report::read(&link.join(JSON_REPORT)) {
                Ok(report) => entry.counts = SuiteCounts::from_report(&report),
                Err(error) => terminal::warn(&format!(
                    "cannot recompute the points of submission `{}`, because its report cannot be \
                     read: {error}. Restore the report from a backup",
                    entry.row.id
                )),
            }
        }
        grades.insert(entry);
    }
    Ok(())
}

/// Changes the students' IDs back to the IDs under which an earlier version of the grader stored
/// their grades. Such an ID is the path of the submitted package, or of the folder that contains
/// the package. It can also be the name of an uploaded file, if the course had not configured a
/// pattern for file names when the earlier version ran.
pub(super) fn restore_former_ids(
    roster: &mut Roster,
    recorder: &Recorder,
    ledger: &Ledger,
    grades: &RecordedGrades,
) {
    let graded_ids = || grades.rows().filter(|entry| entry.has_work()).map(|entry| &entry.row.id);
    for index in (0..roster.members.len()).filter(|_| graded_ids().next().is_some()) {
        let member = &roster.members[index];
        if !member.is_author || grades.get(&member.id).is_some() {
            continue;
        }
        let upload = &recorder.inboxes[&member.accounts[0]].upload;
        let works = ledger.present(&member.accounts[..1]).map(HandIn::work);
        let paths = works.filter(|work| work.folder.is_none()).map(|work| Path::new(&work.path));
        let paths = paths.filter(|_| grades.is_version_1 || member.handed_in.platform.is_some());
        let paths = paths.chain(upload.parts.iter().map(|part| part.path.as_path()));
        let mut former_ids: Vec<String> = paths
            .filter_map(|path| path.strip_prefix(&recorder.folder).ok())
            .map(names::from_path)
            .collect();
        if member.handed_in.platform == Some(Platform::Other) {
            let stems =
                former_ids.iter().rev().filter_map(|name| archive::stem(name).map(str::to_owned));
            former_ids.extend(stems.collect::<Vec<_>>());
        }
        // Version 1.0 used the package's folder in the row ID, even if the student had only one
        // submission.
        let nested_ids: Vec<&String> =
            graded_ids().filter(|id| grades.is_version_1 && names::is_in(id, &member.id)).collect();
        former_ids
            .extend(nested_ids.first().filter(|_| nested_ids.len() == 1).map(|id| (*id).clone()));
        if let Some(id) =
            former_ids.iter().find(|id| grades.get(id).is_some_and(JournalEntry::has_work))
        {
            policy::rename_member(roster, index, id);
        }
    }
}
