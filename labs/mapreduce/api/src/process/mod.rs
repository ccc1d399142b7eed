//! A process of a MapReduce job: a coordinator or a worker of the submission.
//!
//! | module | what |
//! | --- | --- |
//! | [`wire`] | messages between a worker's application and the judge |
//! | `remote` | an application that asks the judge for each call |
//! | [`hold`] | a worker that is held up in the middle of writing a file |
//! | [`look`] | what the process's threads wait for, told to the judge |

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
use hold::{Hold, Holding};
use look::DumpFolder;
use remote::Remote;

/// How often a coordinator's process asks whether the job is done.
const ASK: Duration = Duration::from_millis(50);

/// Error of a worker that should run an application which is not there.
const NO_CREDIT: &str =
    "the submission has no application of its own: add it with `Submission::credit`";

/// The kind of the contract.
pub const KIND: &str = "map-reduce";

/// A MapReduce.
#[derive(Clone, Copy, Debug)]
pub struct MapReduce {
    /// [`Coordinator::make`].
    pub coordinator: fn(Job) -> Result<Box<dyn Coordinator>, Error>,
    /// The worker.
    pub worker: Worker,
}

/// Adds a MapReduce to `submission`, with its application `credit` if it has one.
pub fn implement(
    submission: Submission,
    of: MapReduce,
    credit: Option<Arc<dyn Application>>,
) -> Submission {
    let program: Program = Arc::new(move |instructions, judge| {
        serde_json::from_str::<Part>(instructions)?.play(of, credit.clone(), judge)
    });
    submission.provide(KIND, program)
}

/// Instructions for such a process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Part {
    /// Where the judge asks what its threads wait for.
    pub look: DumpFolder,
    /// Role of the process.
    pub role: Role,
}

/// Role of such a process.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Role {
    /// The job's coordinator.
    Coordinator(CoordinatorConfig),
    /// One of its workers.
    Worker(Place),
}

/// Instructions for a coordinator: a [`Job`], and more.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CoordinatorConfig {
    /// The job's input.
    pub files: Vec<PathBuf>,
    /// How many reduce tasks it has.
    pub reduces: u32,
    /// Where intermediate and output files go.
    pub folder: PathBuf,
    /// Where workers reach it.
    pub socket: PathBuf,
    /// After so long a task goes to another worker.
    pub reissue_after: Duration,
    /// A file that it creates once workers can be started.
    pub ready: PathBuf,
}

/// Instructions for a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Place {
    /// Whether it runs the submission's application `credit`; else it asks the judge for each call.
    pub credit: bool,
    /// Where intermediate and output files go.
    pub folder: PathBuf,
    /// Where it reaches its coordinator.
    pub socket: PathBuf,
    /// The longest file that it can write, in bytes: what is longer meets a full disk.
    pub disk_bytes: Option<u64>,
    /// When it is held up while it writes a file; never, if there is nothing.
    pub hold: Option<Hold>,
}

impl Part {
    /// Plays the role to its end. `judge` is the connection that a worker's application may need.
    fn play(
        self,
        of: MapReduce,
        credit: Option<Arc<dyn Application>>,
        judge: OwnedFd,
    ) -> Result<(), Error> {
        self.look.listen();
        match self.role {
            Role::Coordinator(config) => {
                let ready = config.ready.clone();
                let coordinator = (of.coordinator)(config.job())?;
                fs::write(ready, "")?;
                while !coordinator.done()? {
                    sleep(ASK);
                }
                Ok(())
            }
            Role::Worker(place) => {
                if let Some(bytes) = place.disk_bytes {
                    fill_disk(bytes)?;
                }
                let app: Arc<dyn Application> = if place.credit {
                    credit.ok_or(NO_CREDIT)?
                } else {
                    let holding = place.hold.map(|hold| &*Box::leak(Box::new(Holding::new(hold))));
                    if let Some(holding) = holding {
                        disk::set(holding);
                    }
                    Arc::new(Remote::new(judge, holding)?)
                };
                (of.worker)(app, Workplace { folder: place.folder, socket: place.socket })
            }
        }
    }
}

impl CoordinatorConfig {
    fn job(self) -> Job {
        let Self { files, reduces, folder, socket, reissue_after, ready: _ } = self;
        Job { files, reduces, folder, socket, reissue_after }
    }
}

/// From now on no file that this process writes can become longer than `bytes`: writing on is an
/// error, as on a full disk.
fn fill_disk(bytes: u64) -> Result<(), Error> {
    let mut signals = SigSet::empty();
    signals.add(Signal::SIGXFSZ);
    // Threads inherit it, and with it the write fails instead of ending the process.
    signals.thread_block()?;
    setrlimit(Resource::Fsize, Rlimit { current: Some(bytes), maximum: Some(bytes) })?;
    Ok(())
}
