//! Takes over the results that other machines have in their grades folders.

use std::path::Path;

use grader_intake::files::reports_of;
use reports::Report;

use crate::exit::Result;
use crate::folders::ReportFolders;
use crate::journal::{Done, Grades, Journal};
use crate::results::{self, JSON};
use crate::{publish, terminal};

/// Adds to `journal` each result in `theirs`, the grades in `folder`, that it lacks. A row is taken
/// as it is there, and is brought up to date like any other.
pub(crate) fn take_results(
    folder: &Path,
    theirs: &Grades,
    folders: &ReportFolders,
    journal: &mut Journal,
) -> Result<()> {
    let is_new = |done: &Done, grades: &Grades| match done.account.as_deref() {
        None | Some("") => grades.get(&done.row.id).is_none(),
        Some(account) => {
            let own = grades.result(account, &done.digest);
            let is_partners =
                |own: &Done| own.is_same_result(done) && grades.get(&done.row.id).is_none();
            !done.digest.is_empty() && own.is_none_or(is_partners)
        }
    };
    for done in theirs.all() {
        let from = folder.join(reports_of(&done.row.id));
        if is_new(done, &journal.grades) && can_be_read(done, &from) {
            publish::shelve(&done.row.id, &journal.grades, folders)?;
            results::copy(&from, &folders.of(&done.row.id))?;
            // Its pages are written again, with this machine's settings and paths.
            journal.add(Done { marked: String::new(), ..done.clone() })?;
        }
    }
    for done in theirs.results() {
        let is_known = done
            .account
            .as_ref()
            .is_some_and(|account| journal.grades.result(account, &done.digest).is_some());
        let shelf = results::shelf_of(folder, done);
        if !is_known && shelf.is_dir() && can_be_read(done, &shelf) {
            results::copy(&shelf, &results::shelf_of(folders.folder(), done))?;
            journal.add(Done { is_other: true, ..done.clone() })?;
        }
    }
    Ok(())
}

fn can_be_read(done: &Done, folder: &Path) -> bool {
    let why =
        done.row.status.has_report().then(|| Report::read(&folder.join(JSON)).err()).flatten();
    if let Some(why) = &why {
        terminal::warn(&format!("{} is graded anew: {why}", done.row.id));
    }
    why.is_none()
}
