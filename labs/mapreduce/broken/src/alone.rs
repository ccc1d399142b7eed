//! A "MapReduce" without an RPC: one worker does the whole job, and the others only look busy.
//!
//! `testing/fixtures/packages/common` links to this file, so it uses nothing else of this crate.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use contracts::mapreduce::{
    Application, Coordinator, Error, Job, Listed, Workplace, bucket, output_file,
};

/// File that the coordinator leaves for the workers: the number of reduce tasks, and a line for
/// each input file.
const LIST: &str = "list";
/// Locked by the worker that does it all.
const LOCK: &str = "lock";
const DONE: &str = "done";
const PAUSE: Duration = Duration::from_millis(20);

/// It has a socket, and never looks at it.
pub(crate) struct Idle {
    folder: PathBuf,
    _socket: UnixListener,
}

impl Coordinator for Idle {
    fn make(job: Job) -> Result<Self, Error> {
        let files = job.files.iter().map(|file| format!("\n{}", file.display()));
        fs::write(job.folder.join(LIST), job.reduces.to_string() + &files.collect::<String>())?;
        Ok(Self { folder: job.folder, _socket: UnixListener::bind(job.socket)? })
    }

    fn done(&self) -> Result<bool, Error> {
        Ok(is_done(&self.folder))
    }
}

/// Whether the job in this folder is done.
pub(crate) fn is_done(folder: &Path) -> bool {
    folder.join(DONE).exists()
}

/// Does the job, or what `others` do with its files, and waits.
pub(crate) fn work(
    app: &dyn Application,
    Workplace { folder, .. }: &Workplace,
    others: impl Fn(&dyn Application, &[&str]) -> Result<(), Error>,
) -> Result<(), Error> {
    let list = fs::read_to_string(folder.join(LIST))?;
    let (reduces, files) = list.split_once('\n').ok_or("no files")?;
    let files: Vec<&str> = files.lines().collect();
    let lock = File::create(folder.join(LOCK))?;
    match lock.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            others(app, &files)?;
            while !is_done(folder) {
                thread::sleep(PAUSE);
            }
            return Ok(());
        }
        Err(TryLockError::Error(error)) => return Err(error.into()),
    }
    do_all(app, folder, reduces.parse()?, &files)?;
    Ok(fs::write(folder.join(DONE), "")?)
}

/// The job, one call after the other.
fn do_all(app: &dyn Application, folder: &Path, reduces: u32, files: &[&str]) -> Result<(), Error> {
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
        let part = folder.join("part");
        fs::write(&part, text)?;
        fs::rename(part, folder.join(output_file(reduce)))?;
    }
    Ok(())
}
