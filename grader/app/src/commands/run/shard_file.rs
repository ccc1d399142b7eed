//! Makes sure that the result file of a shard describes the latest command.
//!
//! An earlier file may contain hours of work, so it is set aside instead of removed. A command that
//! would repeat the same runs takes the file back, except in a CI job.

use std::fs;
use std::path::{Path, PathBuf};

use reports::Writer;
use reports::part::{self, FailedBuild, Head, Part};
use reports::writer::{self, WriteError};

use crate::cli::CommandPaths;
use crate::exit::{self, Result, Stop};
use crate::grading::Grading;
use crate::plan::BaseConfig;
use crate::session::part::PartFile;
use crate::terminal;

/// Renames the earlier result file of the shard in `paths`, so that `grader merge` does not find
/// that file if this command fails. Removes the file of a failed build, which contains no runs.
pub(in crate::commands) fn set_aside(paths: &CommandPaths) -> Result<()> {
    let Some((shard, path)) = &paths.shard else { return Ok(()) };
    if FailedBuild::read(path).is_some() {
        let write_failed = |reason| exit::write_failed(WriteError { path: path.clone(), reason });
        return writer::withdraw(path).map_err(write_failed);
    }
    match Part::open(path) {
        Ok((part, _)) if part.shard == *shard => {
            rename(path, &backup_path(path, part.session.seed))
        }
        _ => Ok(()),
    }
}

/// Creates the result file of a shard at `path`. If an earlier file contains all runs of the shard,
/// restores that file, prints a note and returns `None`.
pub(super) fn create(
    path: &Path,
    grading: &Grading<'_>,
    session_info: &reports::Session,
    base: &BaseConfig,
) -> Result<Option<PartFile>> {
    let shard = grading.plan.shard;
    let plan = grading.plan_for_all_shards(base)?;
    if has_content(path) {
        let problem = Part::open(path).map_or_else(
            |error| error.to_string(),
            |_| format!("`{}` already contains the results of another shard", path.display()),
        );
        return Err(Stop::usage(format!(
            "{problem}. Delete that file, or choose another file for this shard's results with \
             `--part`"
        )));
    }
    let backup = backup_path(path, session_info.seed);
    // In CI, the submission's author may have committed the earlier file.
    if !protocol::is_ci()
        && let Ok((part, plan_line)) = Part::open(&backup)
        && part.shard == shard
        && part.plan(&plan_line).is_ok_and(|earlier_plan| earlier_plan == plan)
    {
        let is_whole = part.is_whole();
        rename(&backup, path)?;
        if is_whole {
            terminal::tell(&format!(
                "`{}` already contains all results of shard {shard}. To run the shard again, \
                 delete that file\n",
                path.display()
            ));
            return Ok(None);
        }
    }
    let head = Head { schema: part::SCHEMA.to_owned(), shard, session: session_info.clone() };
    PartFile::create(path, &head, &plan).map(Some)
}

/// Stores `stop` as the result of the shard in `paths`, if the submission has caused this error.
/// `grader merge` then reports the error as `grader run` does.
pub(super) fn write_failure(
    paths: &CommandPaths,
    stop: &Stop,
    session: reports::Session,
) -> Result<()> {
    let Some((shard, path)) = &paths.shard else { return Ok(()) };
    if stop.defect().is_none() || has_content(path) {
        return Ok(());
    }
    let details = stop.details.lines().map(str::to_owned).collect();
    let failure = FailedBuild { message: stop.message.clone(), details };
    let head = Head { schema: part::SCHEMA.to_owned(), shard: *shard, session };
    Writer::open(path)
        .and_then(|writer| writer.write(&failure.to_file(&head)))
        .map_err(exit::write_failed)
}

fn has_content(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.len() > 0)
}

/// Returns the path to which the shard file `path` of a session with the base `seed` is set aside.
fn backup_path(path: &Path, seed: u64) -> PathBuf {
    path.with_added_extension(format!("seed-{seed}.old"))
}

fn rename(from: &Path, to: &Path) -> Result<()> {
    fs::rename(from, to)
        .map_err(|reason| exit::write_failed(WriteError { path: to.into(), reason }))
}
