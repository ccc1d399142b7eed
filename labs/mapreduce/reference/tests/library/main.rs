//! Tests the coordinator and the workers through the library API, the way a submission's harness
//! uses them. The workers are threads here, so a test can pause them at an exact point.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "MapReduce lives outside every world"
)]

mod duplicates;
mod gates;
mod results;
mod sockets;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use contracts::mapreduce::{Application, Job, Workplace};
use mapreduce::{Coordinator, Error};
use testkit::{Folder, names};

/// A timeout that no test reaches, even on a slow machine.
const LONG_TIMEOUT: Duration = Duration::from_mins(10);

/// A temporary folder that contains a job's input files. The coordinator and the workers use its
/// subfolder `shared` for their shared files.
struct TestDir(Folder);
testkit::deref_to_folder!(TestDir, 0);

impl TestDir {
    fn new() -> Self {
        let dir = Self(Folder::default());
        fs::create_dir(dir.shared_folder()).expect("made");
        dir
    }

    fn shared_folder(&self) -> PathBuf {
        self.root().join("shared")
    }

    fn socket_path(&self) -> PathBuf {
        self.root().join("mr.sock")
    }

    /// Returns a job with one reduce task. Its reissue timeout is so long that no task is assigned
    /// twice.
    fn job(&self, files: Vec<PathBuf>) -> Job {
        Job {
            files,
            reduces: 1,
            folder: self.shared_folder(),
            socket: self.socket_path(),
            reissue_after: LONG_TIMEOUT,
        }
    }

    fn spawn_worker(&self, app: Arc<dyn Application>) -> JoinHandle<Result<(), String>> {
        let workplace = Workplace { folder: self.shared_folder(), socket: self.socket_path() };
        thread::spawn(move || mapreduce::worker(app, workplace).map_err(|error| error.to_string()))
    }

    /// Returns the names of all files in the shared folder, followed by the names of any socket
    /// files.
    fn job_files(&self) -> Vec<String> {
        let mut files = names(&self.shared_folder());
        files.extend(names(self.root()).into_iter().filter(|name| name.contains("sock")));
        files
    }

    /// Returns the sorted lines of all files in the shared folder.
    fn output_lines(&self) -> Vec<String> {
        read_output_lines(&self.shared_folder())
    }
}

/// Returns the sorted lines of all files in `folder`.
fn read_output_lines(folder: &Path) -> Vec<String> {
    let mut lines = Vec::new();
    for name in names(folder) {
        let text = fs::read_to_string(folder.join(name)).expect("text");
        lines.extend(text.lines().map(str::to_owned));
    }
    lines.sort();
    lines
}

/// Waits for the job to finish, and returns the job's error if it failed. Panics on timeout.
fn wait_for_job(coordinator: &Coordinator) -> Result<(), Error> {
    assert!(coordinator.wait(LONG_TIMEOUT)?, "the job hangs");
    Ok(())
}
