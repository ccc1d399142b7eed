//! Makes sure that a replay runs the code that its user means.

use std::path::{Path, PathBuf};

use reports::replay::COURSE_SETTINGS;

use crate::cli::{GlobalArgs, ReplayArgs};
use crate::exit::Result;
use crate::files::current_folder;
use crate::package;
use crate::plan::submission::Source;
use crate::terminal;

/// Says which folder a report has chosen, unless the user is in it.
pub(super) fn announce(source: &Source) -> Result<()> {
    let here = current_folder()?;
    if !here.starts_with(source.path()) {
        let remedy = package::around(&here).map_or("", |_| "; for the code here, add -S .");
        terminal::tell(&format!(
            "note: this runs the code in {}{remedy}\n",
            source.path().display()
        ));
    }
    Ok(())
}

/// Lets a line that was printed on another machine, such as in a CI log, work in a submission's
/// folder. Only a printed line has a mark, so a mistyped path stays an error.
pub(crate) fn leave_out_foreign_paths(
    args: &mut ReplayArgs,
    global: &mut GlobalArgs,
) -> Result<()> {
    let is_foreign = |path: &mut PathBuf| path.is_absolute() && !path.exists();
    let here = current_folder()?;
    // A course in Go has its module in `src`.
    if args.was.is_none() || package::around(&here.join("src")).is_none() {
        return Ok(());
    }
    let submission = &mut args.submission;
    let options = [
        ("-S", &mut submission.submission),
        ("--tests", &mut submission.go.tests),
        ("--toolkit", &mut global.toolkit),
        ("--config", &mut global.config),
    ];
    for (option, path) in options {
        let Some(foreign) = path.take_if(is_foreign) else { continue };
        let instead = if foreign.ends_with(COURSE_SETTINGS) && Path::new(COURSE_SETTINGS).is_file()
        {
            *path = Some(COURSE_SETTINGS.into());
            "the one in this folder is used"
        } else if option == "-S" {
            "the code in this folder is used"
        } else {
            "it is left out"
        };
        terminal::warn(&format!(
            "{option} {} is not on this machine; {instead}",
            foreign.display()
        ));
    }
    Ok(())
}
