//! Has Slurm do the work, shows how far it is, and ends as one machine would.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, bounded};

use super::progress::Parts;
use crate::exit::{self, Result, SETUP, Stop};
use crate::files::{self, Links};
use crate::process::{self, End, Line};
use crate::signals::Interrupt;
use crate::terminal::{self, Progress, ProgressMode, Screen};

/// What the jobs said who build and merge, and the code of the last one that had to say something.
const BUILT: &str = "build.log";
const MERGED: &str = "merge.log";
const CODE: &str = "exit-code";

/// Bytes that may be in them.
const CAP: u64 = 64 << 20;

/// Wall time between two looks at the parts.
const PAUSE: Duration = Duration::from_secs(1);

/// Submits the jobs in `folder`, waits for them, and prints what they found. Returns the exit code
/// of the same work on one machine.
pub(super) fn submit(folder: &Path, mode: ProgressMode) -> Result<u8> {
    if let Err(error) = Command::new("sbatch").arg("--version").output() {
        let what = "cannot start `sbatch`, which is on the machines of a cluster with Slurm";
        return Err(Stop::new(SETUP, format!("{what}: {error}")));
    }
    let interrupt = Interrupt::listen()?;
    let shown = folder.display();
    // Those of an earlier submission.
    for file in [BUILT, MERGED, CODE] {
        let _ = fs::remove_file(folder.join(file));
    }
    let end = wait(folder, mode, &interrupt)
        .map_err(|error| Stop::new(SETUP, format!("cannot start {shown}/submit.sh: {error}")))?;
    if let (End::Interrupted, Some(signal)) = (end, interrupt.signal()) {
        terminal::tell("the jobs go on; `scancel` followed by their numbers ends them\n");
        return Ok(exit::interrupted(signal));
    }
    let read = |file| files::text(&folder.join(file), CAP, Links::Followed);
    let code = read(CODE).ok().and_then(|code| code.trim().parse().ok());
    let code = code.ok_or_else(|| {
        Stop::new(SETUP, format!("the jobs gave no result; what they said is in {shown}/*.log"))
    })?;
    // If nothing could be built, nothing is merged.
    let said = read(MERGED).or_else(|_| read(BUILT));
    Screen::Stdout.print(&said.unwrap_or_default())?;
    Ok(code)
}

/// Runs the script that submits the jobs and waits for the last one.
fn wait(folder: &Path, mode: ProgressMode, interrupt: &Interrupt) -> std::io::Result<End> {
    let mut command = Command::new(folder.join("submit.sh"));
    command.arg("--wait");
    let progress = &Progress::new(mode, None, "{spinner} waiting for the first result, {elapsed}");
    let (stop, stopped) = bounded::<()>(0);
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut parts = Parts::new(folder);
            while stopped.recv_timeout(PAUSE) == Err(RecvTimeoutError::Timeout) {
                parts.look().show(progress);
            }
        });
        let end = process::run(&mut command, interrupt, None, |line| match line {
            Line::Out(line) | Line::Err(line) => progress.line(&line),
        });
        drop(stop);
        end
    })
}
