//! Runs a submission's coordinator or worker as one process of a MapReduce job.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`wire`] | the messages between a worker's application and the judge |
//! | `remote` | an application that forwards each map or reduce call to the judge |
//! | [`hold`] | pauses a worker while it writes a file |
//! | [`look`] | reports to the judge what the process's threads are waiting for |

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "these processes live outside every world"
)]

pub mod hold;
pub mod look;
mod remote;
pub mod wire;

use std::fs;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::sync::Arc;

use labapi::{Program, Submission};
use labrt::disk;
use labrt::thread::sleep;
use labrt::time::Duration;
use nix::sys::signal::{SigSet, Signal};
use rustix::process::{Resource, Rlimit, setrlimit};
use serde::{Deserialize, Serialize};

use crate::{Application, Coordinator, Error, Job, Worker, Workplace};
use hold::{Hold, PausingDisk};
use look::DumpFolder;
use remote::RemoteApplication;

/// Interval at which the coordinator's process checks whether the job is done.
const DONE_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Error message for a worker that must run the `credit` application, if the submission does not
/// provide that application.
const MISSING_CREDIT_APP: &str = "the submission does not provide the `credit` application. \
    Register your application with `Submission::credit`";

/// The unique name of the MapReduce contract.
pub const KIND: &str = "map-reduce";

/// A submission's MapReduce implementation, which consists of a coordinator and a worker.
#[derive(Clone, Copy, Debug)]
pub struct MapReduce {
    /// The function that creates the coordinator. It calls [`Coordinator::make`].
    pub coordinator: fn(Job) -> Result<Box<dyn Coordinator>, Error>,
    /// The main function of a worker process.
    pub worker: Worker,
}

/// Registers a MapReduce implementation in `submission`, together with the optional `credit`
/// application.
pub fn implement(
    submission: Submission,
    map_reduce: MapReduce,
    credit: Option<Arc<dyn Application>>,
) -> Submission {
    let program: Program = Arc::new(move |instructions, judge| {
        serde_json::from_str::<Part>(instructions)?.run(map_reduce, credit.clone(), judge)
    });
    submission.provide(KIND, program)
}

/// The judge's instructions for one coordinator or worker process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Part {
    /// The folder through which the judge requests a dump of the process's threads.
    pub look: DumpFolder,
    /// Whether the process runs as the coordinator or as a worker, with the settings for that role.
    pub role: Role,
}

/// The role of a process in a MapReduce job: coordinator or worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Role {
    /// The process runs the job's coordinator.
    Coordinator(CoordinatorConfig),
    /// The process runs one of the job's workers.
    Worker(Place),
}

/// The settings of a coordinator process. They consist of the fields of a [`Job`] and the path of a
/// file that signals readiness.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CoordinatorConfig {
    /// The job's input files.
    pub files: Vec<PathBuf>,
    /// Number of reduce tasks.
    pub reduces: u32,
    /// The folder for intermediate files and output files.
    pub folder: PathBuf,
    /// Path of the Unix-domain socket on which the coordinator listens.
    pub socket: PathBuf,
    /// Time after which an unfinished task is reassigned to another worker.
    pub reissue_after: Duration,
    /// Path of a file that the coordinator's process creates to signal that workers can be started.
    pub ready: PathBuf,
}

/// The settings of a worker process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Place {
    /// Whether the worker runs the submission's `credit` application. If `false`, the worker
    /// forwards each map and reduce call to the judge.
    pub credit: bool,
    /// The folder for intermediate files and output files.
    pub folder: PathBuf,
    /// Path of the Unix-domain socket on which the coordinator listens.
    pub socket: PathBuf,
    /// Maximum size of a file that the worker can write, in bytes. A write beyond this limit fails,
    /// which simulates a full disk.
    pub disk_bytes: Option<u64>,
    /// Specifies when to pause the worker while it writes a file. If `None`, the worker is never
    /// paused.
    pub hold: Option<Hold>,
}

impl Part {
    /// Runs the coordinator or the worker until it finishes. `judge` is the connection through
    /// which a worker's application can call the judge.
    fn run(
        self,
        map_reduce: MapReduce,
        credit: Option<Arc<dyn Application>>,
        judge: OwnedFd,
    ) -> Result<(), Error> {
        self.look.listen();
        match self.role {
            Role::Coordinator(config) => {
                let ready = config.ready.clone();
                let coordinator = (map_reduce.coordinator)(config.into_job())?;
                fs::write(ready, "")?;
                while !coordinator.done()? {
                    sleep(DONE_POLL_INTERVAL);
                }
                Ok(())
            }
            Role::Worker(config) => {
                if let Some(bytes) = config.disk_bytes {
                    limit_file_size(bytes)?;
                }
                let app: Arc<dyn Application> = if config.credit {
                    credit.ok_or(MISSING_CREDIT_APP)?
                } else {
                    let pausing_disk =
                        config.hold.map(|hold| &*Box::leak(Box::new(PausingDisk::new(hold))));
                    if let Some(pausing_disk) = pausing_disk {
                        disk::set(pausing_disk);
                    }
                    Arc::new(RemoteApplication::new(judge, pausing_disk)?)
                };
                (map_reduce.worker)(app, Workplace { folder: config.folder, socket: config.socket })
            }
        }
    }
}

impl CoordinatorConfig {
    fn into_job(self) -> Job {
        let Self { files, reduces, folder, socket, reissue_after, ready: _ } = self;
        Job { files, reduces, folder, socket, reissue_after }
    }
}

/// Limits the files that this process writes to a size of `bytes`. A write beyond the limit fails,
/// as on a full disk.
fn limit_file_size(bytes: u64) -> Result<(), Error> {
    let mut signals = SigSet::empty();
    signals.add(Signal::SIGXFSZ);
    // Block `SIGXFSZ`, so that a write beyond the limit fails instead of killing the process. New
    // threads inherit the signal mask.
    signals.thread_block()?;
    setrlimit(Resource::Fsize, Rlimit { current: Some(bytes), maximum: Some(bytes) })?;
    Ok(())
}
