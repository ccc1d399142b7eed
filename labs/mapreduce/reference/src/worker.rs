//! Implements the worker, which requests tasks from the coordinator and runs them.

use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use contracts::mapreduce::{self, Application, Workplace, output_file};

use crate::error::{Error, IoContext, Result};
use crate::files::{FileWriter, Segment};
use crate::folder::{Attempt, intermediate_file};
use crate::rpc::frame::{self, FrameError};
use crate::rpc::message::{
    Answer, Call, Greeting, HANDSHAKE_TIMEOUT, Hello, MAGIC, MapTask, PROTOCOL_VERSION, ReduceTask,
    Report,
};
use crate::rpc::{address, build};
use crate::run;
use crate::sort::collector::Collector;
use crate::sort::groups::Groups;
use crate::tasks::Task;

/// Maximum time that a worker waits for the coordinator's socket. Users often start the worker and
/// the coordinator at the same time.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum length, in bytes, of the error message that a worker reports to the coordinator.
const MAX_REASON_BYTES: usize = 8 * 1024;

/// Configuration options for a worker.
#[derive(Clone, Debug)]
pub struct WorkerOptions {
    /// Approximate memory limit of the worker in bytes, not counting the contents of one input
    /// file. Data beyond this limit is written to temporary files.
    pub memory: usize,
    /// Name of the worker's application, or an empty string if the application has no name. The
    /// coordinator does not let workers with different application names join the same job.
    pub application: String,
}

impl WorkerOptions {
    /// Default memory limit of a process in bytes (64 MiB).
    pub const MEMORY: usize = 64 << 20;
}

impl Default for WorkerOptions {
    fn default() -> Self {
        Self { memory: Self::MEMORY, application: String::new() }
    }
}

/// The reason why a worker stopped without an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// The coordinator reported that the job has ended.
    JobOver,
    /// The coordinator closed the connection, so the job has either finished or failed.
    CoordinatorGone,
    /// No coordinator was listening at the socket during the one second that the worker waited.
    NeverReached,
}

/// Runs the reference worker with the default options. This function has the type
/// [`contracts::mapreduce::Worker`].
///
/// # Errors
/// See [`work`].
pub fn worker(app: Arc<dyn Application>, workplace: Workplace) -> Result<(), mapreduce::Error> {
    work(app.as_ref(), &workplace, &WorkerOptions::default())?;
    Ok(())
}

/// Requests tasks from the coordinator and runs them until the job ends.
///
/// If the coordinator is not listening yet, waits up to one second for it.
///
/// # Errors
/// Returns an error if a task fails on this worker and makes the job fail, or if the communication
/// with the coordinator fails. A closed connection alone is not an error. Also returns an error if
/// the coordinator rejects this worker, because the worker has a different build, folder or
/// application.
pub fn work(
    app: &dyn Application,
    workplace: &Workplace,
    options: &WorkerOptions,
) -> Result<Ended, Error> {
    let Some(coordinator) = connect(&workplace.socket)? else { return Ok(Ended::NeverReached) };
    let Some(job_folder) = handshake(&coordinator, workplace, options)? else {
        return Ok(Ended::CoordinatorGone);
    };
    let mut runner = TaskRunner {
        app,
        shared_folder: &workplace.folder,
        job_folder: &job_folder,
        memory_limit: options.memory,
        groups: Groups::default(),
    };
    let mut report = None;
    let mut failure = None;
    loop {
        let answer = request_task(&coordinator, report.take(), &workplace.socket)?;
        // Discard the error of the previous task if the job continues, because the error did not
        // affect the job.
        let last_error = failure.take();
        let (task, result) = match (answer, last_error) {
            (None | Some(Answer::Failed), Some(error)) => return Err(error),
            (None, None) => return Ok(Ended::CoordinatorGone),
            (Some(Answer::Done), _) | (Some(Answer::Failed), None) => return Ok(Ended::JobOver),
            (Some(Answer::Map(task)), _) => (Task::Map(task.number), runner.map(&task)),
            (Some(Answer::Reduce(task)), _) => (Task::Reduce(task.number), runner.reduce(&task)),
        };
        report = Some(match result {
            Ok(()) => Report::Finished(task),
            Err(error) => {
                let reason = error.to_string();
                // If the job's folder no longer exists, the job has ended and every task fails. Do
                // not treat such a failure as an error of this worker.
                failure = job_folder.exists().then_some(error);
                Report::Failed(
                    task,
                    reason[..reason.floor_char_boundary(MAX_REASON_BYTES)].to_owned(),
                )
            }
        });
    }
}

/// Connects to the coordinator. Returns `None` if no coordinator listens at `socket` within
/// `CONNECT_TIMEOUT`.
fn connect(socket: &Path) -> Result<Option<UnixStream>> {
    let deadline = Instant::now() + CONNECT_TIMEOUT;
    loop {
        match address::connect(socket) {
            Ok(connection) => return Ok(Some(connection)),
            Err(error) if !is_not_listening(&error) => {
                return Err(error).with_path("connect to", socket);
            }
            Err(_) if Instant::now() >= deadline => return Ok(None),
            Err(_) => thread::sleep(Duration::from_millis(10)),
        }
    }
}

/// Returns whether the connection `error` means that no process is listening at the socket.
fn is_not_listening(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused)
}

/// Sends a `Hello` to the coordinator, and returns the path of the job's temporary folder. Returns
/// `None` if the coordinator has closed the connection.
fn handshake(
    coordinator: &UnixStream,
    workplace: &Workplace,
    options: &WorkerOptions,
) -> Result<Option<PathBuf>> {
    let Workplace { folder, socket } = workplace;
    let metadata = folder.metadata().with_path("read the folder", folder)?;
    let hello = Hello {
        magic: MAGIC,
        protocol: PROTOCOL_VERSION,
        build: build::executable_hash()?,
        folder: (metadata.dev(), metadata.ino()),
        application: options.application.clone(),
    };
    let exchange_greetings = || {
        coordinator.set_read_timeout(Some(HANDSHAKE_TIMEOUT))?;
        frame::send(coordinator, &hello)?;
        let greeting = frame::receive(coordinator)?;
        coordinator.set_read_timeout(None)?;
        Ok(greeting)
    };
    let socket = socket.display();
    match exchange_greetings() {
        Ok(Greeting::Welcome(job_folder_name)) => {
            Ok(Some(folder.join(OsStr::from_bytes(&job_folder_name))))
        }
        Ok(Greeting::Refused(reason)) => Err(Error::Other(format!(
            "the coordinator at `{socket}` refused this worker: {reason}"
        ))),
        Err(FrameError::Closed) => Ok(None),
        Err(error) => {
            let reason = format!(
                "the handshake with the program at the socket `{socket}` failed: {error}. Check \
                 that this program is a coordinator of the same build as the worker"
            );
            Err(Error::Other(reason))
        }
    }
}

/// Sends `report` to the coordinator and requests the next task. Returns `None` if the coordinator
/// has closed the connection.
fn request_task(
    coordinator: &UnixStream,
    report: Option<Report>,
    socket: &Path,
) -> Result<Option<Answer>> {
    let result =
        frame::send(coordinator, &Call { report }).and_then(|()| frame::receive(coordinator));
    match result {
        Ok(answer) => Ok(Some(answer)),
        Err(FrameError::Closed) => Ok(None),
        Err(error) => {
            let socket = socket.display();
            Err(Error::Other(format!(
                "lost the connection to the coordinator at `{socket}`: {error}"
            )))
        }
    }
}

/// Holds the application, the folders and the memory that a worker needs to run tasks.
struct TaskRunner<'a> {
    app: &'a dyn Application,
    /// The folder that the coordinator and all workers share.
    shared_folder: &'a Path,
    /// The job's temporary folder, inside the shared folder.
    job_folder: &'a Path,
    memory_limit: usize,
    /// In-memory buffer for key-value pairs. The buffer is reused for each map task.
    groups: Groups,
}

impl TaskRunner<'_> {
    fn map(&mut self, task: &MapTask) -> Result<()> {
        let attempt = Attempt::begin(self.shared_folder, self.job_folder)?;
        let scratch = attempt.scratch_folder();
        let mut collector =
            Collector::new(task.reduces, self.memory_limit, scratch, &mut self.groups);
        let path = Path::new(OsStr::from_bytes(&task.path));
        run::map(self.app, &task.name, path, &mut collector)?;
        collector.write_files(|reduce| scratch.join(intermediate_file(task.number, reduce)))?;
        (0..task.reduces).try_for_each(|reduce| attempt.publish_intermediate(task.number, reduce))
    }

    fn reduce(&self, task: &ReduceTask) -> Result<()> {
        let attempt = Attempt::begin(self.shared_folder, self.job_folder)?;
        let runs = (0..task.maps).map(|map| attempt.intermediate_path(map, task.number));
        let runs = runs.map(Segment::whole_file).collect();
        let mut output =
            FileWriter::create(attempt.scratch_folder().join(output_file(task.number)))?;
        run::reduce(self.app, runs, attempt.scratch_folder(), &mut output)?;
        output.finish()?;
        attempt.publish_output(task.number)
    }
}
