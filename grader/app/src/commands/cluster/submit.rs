//! Submits the shard jobs to Slurm and shows their progress. The exit code is the same as if the
//! command had run on one machine.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, bounded};

use super::progress::ShardProgress;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::{self, Links};
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal::{self, Progress, ProgressMode, Screen};

/// Name of the file that contains the output of the Slurm build job.
const BUILD_LOG_FILE: &str = "build.log";
/// Name of the file that contains the output of the Slurm job that merges the shards.
const MERGE_LOG_FILE: &str = "merge.log";
/// Name of the file in which the Slurm jobs store the exit code of the whole command.
const EXIT_CODE_FILE: &str = "exit-code";

/// Maximum size in bytes of a job's log file or of the exit code file.
const MAX_FILE_BYTES: u64 = 64 << 20;

/// Interval at which the shards' result files are polled for progress.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Submits the Slurm jobs in `folder`, waits for them, and prints their result. Returns the exit
/// code that the command would have on a single machine.
pub(super) fn submit_jobs(folder: &Path, mode: ProgressMode) -> Result<u8> {
    if let Err(error) = Command::new("sbatch").arg("--version").output() {
        let message = format!(
            "cannot run Slurm's `sbatch` command: {error}. Run this command on a machine that \
             belongs to a Slurm cluster"
        );
        return Err(Stop::new(SETUP, message));
    }
    let interrupt = Interrupt::listen()?;
    let path = folder.display();
    // Remove the logs and the exit code that earlier jobs left in this folder.
    for file in [BUILD_LOG_FILE, MERGE_LOG_FILE, EXIT_CODE_FILE] {
        let _ = fs::remove_file(folder.join(file));
    }
    let end = run_submit_script(folder, mode, &interrupt)
        .map_err(|error| Stop::new(SETUP, format!("cannot run `{path}/submit.sh`: {error}")))?;
    if let (End::Interrupted, Some(signal)) = (end, interrupt.signal()) {
        terminal::tell(
            "the Slurm jobs were not cancelled. To cancel them, run `scancel` with their job IDs\n",
        );
        return Ok(exit::interrupted(signal));
    }
    let read = |file| files::text(&folder.join(file), MAX_FILE_BYTES, Links::Followed);
    let code = read(EXIT_CODE_FILE).ok().and_then(|code| code.trim().parse().ok());
    let code = code.ok_or_else(|| {
        Stop::new(
            SETUP,
            format!("the Slurm jobs did not produce a result. See their output in `{path}/*.log`"),
        )
    })?;
    // If the build failed, there is no merge log, so print the build log instead.
    let log = read(MERGE_LOG_FILE).or_else(|_| read(BUILD_LOG_FILE));
    Screen::Stdout.print(&log.unwrap_or_default())?;
    Ok(code)
}

/// Runs `submit.sh --wait`, which submits the jobs and waits for the last job. Shows the progress
/// of the shards in the meantime.
fn run_submit_script(
    folder: &Path,
    mode: ProgressMode,
    interrupt: &Interrupt,
) -> std::io::Result<End> {
    let mut command = Command::new(folder.join("submit.sh"));
    command.arg("--wait");
    let progress = &Progress::new(mode, None, "{spinner} waiting for the first result, {elapsed}");
    let (stop_sender, stop_receiver) = bounded::<()>(0);
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut shard_progress = ShardProgress::new(folder);
            while stop_receiver.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                shard_progress.poll().update_bar(progress);
            }
        });
        let end = process::run(&mut command, interrupt, None, |line| match line {
            Line::Out(line) | Line::Err(line) => progress.line(&line),
        });
        drop(stop_sender);
        end
    })
}
