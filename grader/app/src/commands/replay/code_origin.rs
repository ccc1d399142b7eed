//! Makes sure that a replay runs the submission that the user intends. This matters if the
//! submission's path comes from a report or from another machine.

use std::path::{Path, PathBuf};

use reports::replay::COURSE_SETTINGS;

use crate::cli::{GlobalArgs, ReplayArgs};
use crate::exit::Result;
use crate::files::current_folder;
use crate::package;
use crate::plan::submission::Source;
use crate::terminal;

/// Prints the folder of `source`, the submission whose path was read from a report. Prints nothing
/// if the current folder is inside the submission's folder.
pub(super) fn print_source_folder(source: &Source) -> Result<()> {
    let current_dir = current_folder()?;
    if !current_dir.starts_with(source.path()) {
        let remedy = package::enclosing_submission(&current_dir)
            .map_or("", |_| ". To replay the code in the current folder instead, add `-S .`");
        terminal::tell(&format!(
            "note: this replay runs the code in `{}`{remedy}\n",
            source.path().display()
        ));
    }
    Ok(())
}

/// Removes absolute paths that do not exist on this machine from the arguments. This lets a replay
/// command from another machine, such as a CI job, work in a submission's folder.
///
/// Only commands with `--was` are changed. That flag marks a command that the grader printed. In a
/// command that the user typed, a wrong path is still an error.
pub(crate) fn remove_foreign_paths(args: &mut ReplayArgs, global: &mut GlobalArgs) -> Result<()> {
    let is_foreign = |path: &mut PathBuf| path.is_absolute() && !path.exists();
    let current_dir = current_folder()?;
    // Start the search for a package in `src`, because a Go course has its module there.
    if args.was.is_none() || package::enclosing_submission(&current_dir.join("src")).is_none() {
        return Ok(());
    }
    let submission = &mut args.submission;
    let options = [
        ("-S", &mut submission.submission),
        ("--tests", &mut submission.go.tests),
        ("--starter", &mut submission.starter.starter),
        ("--toolkit", &mut global.toolkit),
        ("--config", &mut global.config),
    ];
    for (option, path) in options {
        let Some(foreign) = path.take_if(is_foreign) else { continue };
        let fallback = if foreign.ends_with(COURSE_SETTINGS) && Path::new(COURSE_SETTINGS).is_file()
        {
            *path = Some(COURSE_SETTINGS.into());
            "Using the course's settings file in the current folder instead"
        } else if option == "-S" {
            "Using the code in the current folder instead"
        } else {
            "The replay ignores this option"
        };
        terminal::warn(&format!(
            "the path in `{option} {}` does not exist on this machine. {fallback}",
            foreign.display()
        ));
    }
    Ok(())
}
