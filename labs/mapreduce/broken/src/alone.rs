//! A fake MapReduce that uses no RPC. One worker does the whole job, and the other workers only
//! pretend to work.
//!
//! `testing/fixtures/packages/common` contains a symlink to this file, so this file must not use
//! any other module of this crate.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use contracts::mapreduce::{
    Application, Coordinator, Error, Job, Listed, Workplace, bucket, output_file,
};

/// Name of the file in which the coordinator describes the job to the workers. The first line is
/// the number of reduce tasks. Each further line is the path of an input file.
const JOB_FILE: &str = "list";
/// Name of the lock file. The worker that acquires the lock does the whole job.
const LOCK_FILE: &str = "lock";
const DONE_MARKER_FILE: &str = "done";
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A coordinator that creates its socket but never accepts a connection.
pub(crate) struct Idle {
    folder: PathBuf,
    _socket: UnixListener,
}

impl Coordinator for Idle {
    fn make(job: Job) -> Result<Self, Error> {
        let files = job.files.iter().map(|file| format!("\n{}", file.display()));
        fs::write(job.folder.join(JOB_FILE), job.reduces.to_string() + &files.collect::<String>())?;
        Ok(Self { folder: job.folder, _socket: UnixListener::bind(job.socket)? })
    }

    fn done(&self) -> Result<bool, Error> {
        Ok(is_done(&self.folder))
    }
}

/// Returns whether the job in `folder` is done.
pub(crate) fn is_done(folder: &Path) -> bool {
    folder.join(DONE_MARKER_FILE).exists()
}

/// Runs a worker. The worker that acquires the lock file does the whole job. Every other worker
/// calls `pretend_to_work` with the input files, and then waits until the job is done.
pub(crate) fn work(
    app: &dyn Application,
    Workplace { folder, .. }: &Workplace,
    pretend_to_work: impl Fn(&dyn Application, &[&str]) -> Result<(), Error>,
) -> Result<(), Error> {
    let job_text = fs::read_to_string(folder.join(JOB_FILE))?;
    let (reduces, files) = job_text.split_once('\n').ok_or("no files")?;
    let files: Vec<&str> = files.lines().collect();
    let lock = File::create(folder.join(LOCK_FILE))?;
    match lock.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            pretend_to_work(app, &files)?;
            while !is_done(folder) {
                thread::sleep(POLL_INTERVAL);
            }
            return Ok(());
        }
        Err(TryLockError::Error(error)) => return Err(error.into()),
    }
    run_whole_job(app, folder, reduces.parse()?, &files)?;
    Ok(fs::write(folder.join(DONE_MARKER_FILE), "")?)
}

/// Runs all map calls and then all reduce calls sequentially, and writes the output files.
fn run_whole_job(
    app: &dyn Application,
    folder: &Path,
    reduces: u32,
    files: &[&str],
) -> Result<(), Error> {
    let mut values = BTreeMap::<String, Vec<String>>::new();
    for file in files {
        app.map(file, &fs::read_to_string(file)?, &mut |key, value| {
            values.entry(key.to_owned()).or_default().push(value.to_owned());
        })?;
    }
    let mut outputs = BTreeMap::<u32, String>::new();
    for (key, values) in &values {
        let line = format!("{key} {}\n", app.reduce(key, &mut Listed::new(values))?);
        *outputs.entry(bucket(key, reduces)).or_default() += &line;
    }
    for (reduce, text) in outputs {
        let temp_path = folder.join("part");
        fs::write(&temp_path, text)?;
        fs::rename(temp_path, folder.join(output_file(reduce)))?;
    }
    Ok(())
}
