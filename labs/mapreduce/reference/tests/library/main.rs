//! Coordinator and workers through the library, as a submission's harness uses them. Here they are
//! threads, which can be held up exactly where a test wants them.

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

/// Longer than any test takes on any machine.
const LONG: Duration = Duration::from_mins(10);

/// A folder with a job's inputs and, in `shared`, what its processes share.
struct TestDir(Folder);
testkit::deref_to_folder!(TestDir, 0);

impl TestDir {
    fn new() -> Self {
        let dir = Self(Folder::default());
        fs::create_dir(dir.shared()).expect("made");
        dir
    }

    fn shared(&self) -> PathBuf {
        self.root().join("shared")
    }

    fn socket(&self) -> PathBuf {
        self.root().join("mr.sock")
    }

    /// A job with one reduce task that hands nothing out twice.
    fn job(&self, files: Vec<PathBuf>) -> Job {
        Job { files, reduces: 1, folder: self.shared(), socket: self.socket(), reissue_after: LONG }
    }

    fn worker(&self, app: Arc<dyn Application>) -> JoinHandle<Result<(), String>> {
        let workplace = Workplace { folder: self.shared(), socket: self.socket() };
        thread::spawn(move || mapreduce::worker(app, workplace).map_err(|error| error.to_string()))
    }

    /// The names of all files that the processes share, and that they talk by.
    fn files(&self) -> Vec<String> {
        let mut files = names(&self.shared());
        files.extend(names(self.root()).into_iter().filter(|name| name.contains("sock")));
        files
    }

    /// The lines of all output, sorted.
    fn output(&self) -> Vec<String> {
        output(&self.shared())
    }
}

/// The lines of all output in `folder`, sorted.
fn output(folder: &Path) -> Vec<String> {
    let mut lines = Vec::new();
    for name in names(folder) {
        let text = fs::read_to_string(folder.join(name)).expect("text");
        lines.extend(text.lines().map(str::to_owned));
    }
    lines.sort();
    lines
}

/// Waits until the job has ended.
fn ended(coordinator: &Coordinator) -> Result<(), Error> {
    assert!(coordinator.wait(LONG)?, "the job hangs");
    Ok(())
}
