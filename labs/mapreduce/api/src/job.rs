//! Defines the interfaces of the MapReduce coordinator and worker.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::{Application, Error};

/// The description of a MapReduce job, which is passed to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// The input files. Each file is the input of one map task.
    pub files: Vec<PathBuf>,
    /// Number of reduce tasks, at least 1.
    pub reduces: u32,
    /// The folder for intermediate files and output files. The coordinator and the workers share
    /// this folder.
    pub folder: PathBuf,
    /// Path of the Unix-domain socket that the coordinator creates and listens on. The coordinator
    /// replaces a stale socket file on which no process listens.
    pub socket: PathBuf,
    /// Time after which an assigned but unfinished task is reassigned to another worker. The course
    /// uses 10 s.
    pub reissue_after: Duration,
}

/// The coordinator of a job, which assigns tasks to workers.
///
/// No reduce task may start before all map tasks have finished. A task that is not finished in time
/// is reassigned to another worker. A late result from the first worker must do no harm.
pub trait Coordinator: Send + Sync + 'static {
    /// Creates the socket and starts serving requests on background threads. Workers can connect as
    /// soon as this function returns.
    ///
    /// # Errors
    /// Fails if an input file cannot be read, the folder is not writable, or another coordinator
    /// listens on the socket. The error message includes the path of the file or socket.
    fn make(job: Job) -> Result<Self, Error>
    where
        Self: Sized;

    /// Returns whether the job's output is complete. The coordinator's process polls this method,
    /// and exits when the result is `true`.
    ///
    /// # Errors
    /// Fails if the job cannot be finished. The process then exits with this error.
    fn done(&self) -> Result<bool, Error>;
}

/// The paths that a worker needs: the shared folder and the coordinator's socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Workplace {
    /// The folder that coordinator and workers share. It is also their current directory.
    pub folder: PathBuf,
    /// Path of the Unix-domain socket on which the coordinator listens.
    pub socket: PathBuf,
}

/// The main function of a worker process: `worker(application, workplace)`.
///
/// The worker repeatedly requests a task from the coordinator, runs the task, and reports that it
/// has finished. While no task is available, the worker waits without spinning. It returns when the
/// job is done or the coordinator is unreachable.
///
/// The output of reduce task `Y` is the file [`output_file`]`(Y)`, with one line `key value` for
/// each call of the reduce function. The file must appear atomically, so that it is never partly
/// written. The intermediate files of map task `X` may be named `mr-X-Y`.
///
/// # Errors
/// Fails if a file cannot be read or written. The error message includes the file's path.
pub type Worker = fn(Arc<dyn Application>, Workplace) -> Result<(), Error>;

/// Returns the name of the output file of reduce task number `reduce`, counted from 0.
pub fn output_file(reduce: u32) -> String {
    format!("mr-out-{reduce}")
}
