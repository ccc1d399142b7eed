//! Manages a job's files in the folder that the coordinator and the workers share.
//!
//! | name | contents |
//! | --- | --- |
//! | `mr-out-Y` | the output of reduce task `Y` |
//! | `mr-job-…/` | the job folder, with all files except the output; removed when the job ends |
//! | `mr-job-…/mr-X-Y` | the pairs of map task `X` for reduce task `Y`, a [run](crate::sort::run) |
//! | `mr-job-…/attempt-…/` | the files that one worker writes while it runs one task |
//! | `mr-job.lock` | a lock file that is held while the job runs |
//!
//! A worker writes each file in the folder of its attempt, and then renames the file to its final
//! path. The file therefore appears completely or not at all, and two workers that run the same
//! task do not interfere with each other.
//!
//! Each job folder has a unique name, so a worker that outlives its job cannot affect the next job.
//! The worker's renames fail, because its job folder no longer exists.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use contracts::mapreduce::output_file;
use tempfile::TempDir;

use crate::error::{Error, IoContext, Result};
use crate::lock::LockFile;

/// Prefix of the name of each job's temporary folder.
const JOB_FOLDER_PREFIX: &str = "mr-job-";
const LOCK_FILE: &str = "mr-job.lock";

/// Checks that `folder` exists and can be read.
pub(crate) fn check_readable(folder: &Path) -> Result<()> {
    fs::read_dir(folder).with_path("open the folder", folder).map(drop)
}

/// A job's temporary folder and its lock on the shared folder. The coordinator or the sequential
/// runner owns this value. Dropping the value removes the temporary folder.
#[derive(Debug)]
pub(crate) struct JobFolder {
    shared_folder: PathBuf,
    /// Path of the job's temporary folder, inside the shared folder.
    temp_folder: PathBuf,
    _lock: LockFile,
}

impl JobFolder {
    /// Locks the shared `folder`, removes the files of earlier jobs (including their output), and
    /// creates a temporary folder for the new job. Fails if one of the job's `inputs` would be
    /// removed.
    pub(crate) fn open(folder: &Path, inputs: &[PathBuf]) -> Result<Self> {
        check_readable(folder)?;
        let lock = LockFile::try_acquire(&folder.join(LOCK_FILE))
            .with_path("write to the folder", folder)?;
        let Some(lock) = lock else {
            let folder = folder.display();
            return Err(Error::Other(format!(
                "another job is running in the folder `{folder}`. Wait until that job finishes, or \
                 choose a different output folder"
            )));
        };
        let old_paths = find_leftovers(folder)?;
        if let Some(input) = inputs.iter().find(|input| is_within_any(input, &old_paths)) {
            let input = input.display();
            return Err(Error::Other(format!(
                "the input file `{input}` would be deleted, because it is in the output folder and \
                 its path looks like a file of an earlier job. Choose a different output folder"
            )));
        }
        for path in old_paths {
            let is_folder = path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir());
            let result = if is_folder { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };
            result.with_path("remove an earlier job's file or folder", &path)?;
        }
        let temp_folder = tempfile::Builder::new().prefix(JOB_FOLDER_PREFIX).tempdir_in(folder);
        let temp_folder = temp_folder.with_path("write to the folder", folder)?.keep();
        Ok(Self { shared_folder: folder.to_owned(), temp_folder, _lock: lock })
    }

    /// Returns the folder that the coordinator and the workers share.
    pub(crate) fn shared_folder(&self) -> &Path {
        &self.shared_folder
    }

    /// Returns the name of the job's temporary folder, which is inside the shared folder.
    pub(crate) fn name(&self) -> &OsStr {
        self.temp_folder.file_name().unwrap_or_default()
    }

    /// Moves the intermediate files to the shared folder, so that the user can inspect them after
    /// the job.
    pub(crate) fn keep_intermediate(&self) -> Result<()> {
        for entry in fs::read_dir(&self.temp_folder).with_path("read", &self.temp_folder)?.flatten()
        {
            if is_task_file_name(&entry.file_name()) {
                let destination = self.shared_folder.join(entry.file_name());
                fs::rename(entry.path(), &destination).with_path("write", &destination)?;
            }
        }
        Ok(())
    }

    /// Removes the output files of a job whose output is incomplete.
    pub(crate) fn remove_output(&self, reduces: u32) {
        for reduce in 0..reduces {
            let _ = fs::remove_file(self.shared_folder.join(output_file(reduce)));
        }
    }

    /// Renames the job's temporary folder, so that the workers can no longer change any of the
    /// job's files.
    pub(crate) fn close(&self) {
        let _ = fs::rename(&self.temp_folder, self.closed_path());
    }

    fn closed_path(&self) -> PathBuf {
        let mut path = self.temp_folder.clone().into_os_string();
        path.push("-over");
        path.into()
    }
}

impl Drop for JobFolder {
    fn drop(&mut self) {
        self.close();
        // Ignore errors, because the next job in the shared folder tries again to remove any
        // leftover files.
        let _ = fs::remove_dir_all(self.closed_path());
    }
}

/// Returns the files and folders that earlier jobs left in `folder`.
fn find_leftovers(folder: &Path) -> Result<Vec<PathBuf>> {
    let mut leftovers = Vec::new();
    for entry in fs::read_dir(folder).with_path("read the folder", folder)? {
        let entry = entry.with_path("read the folder", folder)?;
        let is_folder = entry.file_type().is_ok_and(|file_type| file_type.is_dir());
        let name = entry.file_name();
        let is_leftover =
            if is_folder { is_job_folder_name(&name) } else { is_task_file_name(&name) };
        if is_leftover {
            leftovers.push(entry.path());
        }
    }
    Ok(leftovers)
}

/// Returns whether `name` has the prefix of a job's temporary folder.
fn is_job_folder_name(name: &OsStr) -> bool {
    name.as_encoded_bytes().starts_with(JOB_FOLDER_PREFIX.as_bytes())
}

/// Returns whether `name` is the name of an output file (`mr-out-Y`) or an intermediate file
/// (`mr-X-Y`).
fn is_task_file_name(name: &OsStr) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let numbers = name.to_str().and_then(|name| name.strip_prefix("mr-")?.split_once('-'));
    numbers.is_some_and(|(x, y)| (x == "out" || is_number(x)) && is_number(y))
}

/// Returns whether `file` is one of `paths` or is inside one of them, after all paths are
/// canonicalized.
fn is_within_any(file: &Path, paths: &[PathBuf]) -> bool {
    let Ok(file) = file.canonicalize() else { return false };
    paths.iter().any(|other| other.canonicalize().is_ok_and(|other| file.starts_with(other)))
}

/// The folders that one attempt at a task uses. Dropping this value removes the attempt's scratch
/// folder and all unpublished files.
#[derive(Debug)]
pub(crate) struct Attempt<'a> {
    shared_folder: &'a Path,
    job_folder: &'a Path,
    scratch: TempDir,
}

impl<'a> Attempt<'a> {
    /// Starts an attempt by creating a scratch folder in `job_folder`, which is inside
    /// `shared_folder`.
    pub(crate) fn begin(shared_folder: &'a Path, job_folder: &'a Path) -> Result<Self> {
        let scratch = tempfile::Builder::new().prefix("attempt-").tempdir_in(job_folder);
        Ok(Self {
            shared_folder,
            job_folder,
            scratch: scratch.with_path("write to the folder", job_folder)?,
        })
    }

    /// Returns the folder in which the attempt writes its files before it publishes them.
    pub(crate) fn scratch_folder(&self) -> &Path {
        self.scratch.path()
    }

    /// Returns the path of the file that contains the pairs of map task `map` for reduce task
    /// `reduce`.
    pub(crate) fn intermediate_path(&self, map: u32, reduce: u32) -> PathBuf {
        self.job_folder.join(intermediate_file(map, reduce))
    }

    /// Moves a finished intermediate file from the scratch folder to the job's folder.
    pub(crate) fn publish_intermediate(&self, map: u32, reduce: u32) -> Result<()> {
        self.publish(&intermediate_file(map, reduce), self.job_folder)
    }

    /// Moves a finished output file from the scratch folder to the shared folder.
    pub(crate) fn publish_output(&self, reduce: u32) -> Result<()> {
        self.publish(&output_file(reduce), self.shared_folder)
    }

    fn publish(&self, name: &str, folder: &Path) -> Result<()> {
        let destination = folder.join(name);
        fs::rename(self.scratch_folder().join(name), &destination).with_path("write", &destination)
    }
}

/// Returns the name of the intermediate file that map task `map` writes for reduce task `reduce`.
pub(crate) fn intermediate_file(map: u32, reduce: u32) -> String {
    format!("mr-{map}-{reduce}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn task_file_pattern_matches_only_output_and_intermediate_files() {
        for name in ["mr-out-0", "mr-out-12", "mr-3-4", "mr-10-0"] {
            assert!(is_task_file_name(OsStr::new(name)), "{name}");
        }
        for name in ["mr-out-", "mr-out-1.txt", "mr-out", "mr--1", "mr-a-1", "my-out-1", "mr-1"] {
            assert!(!is_task_file_name(OsStr::new(name)), "{name}");
        }
    }

    fn sorted_file_names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).expect("a folder").flatten();
        let mut names: Vec<_> =
            entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn job_cleanup_deletes_only_files_created_by_jobs() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path();
        for file in ["mr-out-7", "mr-0-0", "mr-out-7.txt", "book.txt"] {
            fs::write(path.join(file), "x").expect("written");
        }
        fs::create_dir_all(path.join("mr-job-dead/attempt-1")).expect("made");
        let job = JobFolder::open(path, &[path.join("book.txt")]).expect("room");
        fs::create_dir(path.join(job.name()).join("attempt-2")).expect("made");
        drop(job);
        assert_eq!(sorted_file_names(path), ["book.txt", "mr-out-7.txt"]);
    }

    #[test]
    fn job_refuses_to_start_if_cleanup_would_delete_an_input_file() {
        for name in ["mr-out-0", "mr-job-texts/book.txt"] {
            let folder = tempfile::tempdir().expect("a folder");
            fs::create_dir(folder.path().join("mr-job-texts")).expect("created");
            let input = folder.path().join(name);
            fs::write(&input, "x").expect("written");
            let other_name = folder.path().join(".").join(name);
            let error = JobFolder::open(folder.path(), &[other_name]).expect_err("refused");
            assert!(error.to_string().contains(name), "{error}");
            assert!(input.exists());
        }
    }

    #[test]
    fn second_job_in_the_same_folder_is_rejected() {
        let folder = tempfile::tempdir().expect("a folder");
        let first = JobFolder::open(folder.path(), &[]).expect("room");
        let error = JobFolder::open(folder.path(), &[]).expect_err("refused");
        assert!(error.to_string().contains("another job is running"), "{error}");
        assert!(folder.path().join(first.name()).exists());
    }

    #[test]
    fn worker_cannot_publish_output_after_the_job_has_ended() {
        let folder = tempfile::tempdir().expect("a folder");
        let job = JobFolder::open(folder.path(), &[]).expect("room");
        let path = folder.path().join(job.name());
        let attempt = Attempt::begin(folder.path(), &path).expect("an attempt");
        fs::write(attempt.scratch_folder().join("mr-out-0"), "late").expect("written");
        drop(job);
        attempt.publish_output(0).expect_err("too late");
        drop(attempt);
        assert_eq!(sorted_file_names(folder.path()), [""; 0]);
    }
}
