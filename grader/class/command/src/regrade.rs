//! Sets the test results of a class aside, so that the class is tested again in the same grades
//! folder (`--regrade`). The uploads, answers, repairs and the history of exports stay in place.

use std::path::Path;
use std::{fs, io};

use class_import_export::files::REPORTS;
use reports::class::{self, Class};

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::journal::JOURNAL_FILE;
use crate::state::LEDGER_FILE;
use crate::{removed_rows, results};

/// The subfolder of the grades folder that contains the summary, the journal and the reports from
/// before the last regrading.
pub(crate) const EARLIER_FOLDER: &str = "earlier";

/// Moves the journal and the reports in the grades folder `out` to its subfolder `earlier`. The
/// previous content of that subfolder moves to `earlier/earlier`. `summary` is the class's summary.
pub(crate) fn set_results_aside(out: &Path, summary: Option<&Class>) -> Result<()> {
    if !out.join(LEDGER_FILE).exists() && summary.is_some() {
        return Err(Stop::usage(
            "this grades folder is from version 1.2 or earlier, and must be converted first. Run \
             the command once with the earlier settings and without `--regrade`",
        ));
    }
    move_results(out, summary).map_err(|error| {
        let earlier = out.join(EARLIER_FOLDER);
        let message = format!("cannot move the old results to `{}`: {error}", earlier.display());
        Stop::new(WRITE_FAILED, message)
    })
}

fn move_results(out: &Path, summary: Option<&Class>) -> io::Result<()> {
    let earlier = out.join(EARLIER_FOLDER);
    let new_folder = tempfile::tempdir_in(out)?.keep();
    fs::set_permissions(&new_folder, out.metadata()?.permissions())?;
    allow_missing(fs::rename(&earlier, new_folder.join(EARLIER_FOLDER)))?;
    fs::rename(new_folder, &earlier)?;
    allow_missing(fs::copy(out.join(class::FILE), earlier.join(class::FILE)).map(drop))?;
    // Version 1.0 stored each row's reports directly in the grades folder.
    let rows = summary.iter().flat_map(|class| &class.submissions);
    let old_folders = rows.map(|row| &*row.reports).filter(|folder| !folder.contains('/'));
    for name in [JOURNAL_FILE, REPORTS].into_iter().chain(old_folders) {
        allow_missing(fs::rename(out.join(name), earlier.join(name)))?;
    }
    for folder in [results::storage_root(out), removed_rows::archive_root(out)] {
        allow_missing(fs::remove_dir_all(folder))?;
    }
    Ok(())
}

fn allow_missing(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| (error.kind() == io::ErrorKind::NotFound).ok_or(error))
}
