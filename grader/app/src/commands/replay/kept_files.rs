//! Keeps the files that a failed replay has left, such as the files of a MapReduce job.

use protocol::Request;
use runner::RunResult;

use crate::commands::run::fresh_log_folder;
use crate::exit::Result;
use crate::plan::BaseConfig;
use crate::session::evidence::save_files;
use crate::session::logs::LogFolder;
use crate::terminal::{self, Screen};

/// Saves the files that a run has left behind in a new log folder, and prints their location. Does
/// nothing if `result` has no such files.
pub(super) fn save_and_print(
    result: &RunResult,
    request: &Request,
    base: &BaseConfig,
    screen: Screen,
) -> Result<()> {
    let Some(evidence) = &result.evidence else { return Ok(()) };
    let logs = LogFolder::prepare(None, || fresh_log_folder(base))?;
    match save_files(evidence, &logs.log_path(&request.test, request.seed)) {
        Ok(Some(folder)) => screen.print(&format!("files of this run: {}\n", folder.display()))?,
        Ok(None) => {}
        Err(error) => terminal::warn(&format!("cannot keep the files of this run: {error}")),
    }
    Ok(())
}
