//! Defines the messages that the coordinator and the workers exchange.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::tasks::Task;

/// Version of the handshake messages [`Hello`] and [`Greeting`]. The other messages need no
/// version, because the handshake ensures that the coordinator and the worker are the same build.
pub(crate) const PROTOCOL_VERSION: u32 = 1;

/// The first message that a worker sends after it connects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// Identifies the sender as a worker. Must equal [`MAGIC`].
    pub(crate) magic: [u8; 8],
    /// The worker's handshake version. Must equal [`PROTOCOL_VERSION`].
    pub(crate) protocol: u32,
    /// Hash of the worker's executable, which identifies the [build](super::build).
    pub(crate) build: u64,
    /// Device and inode number of the worker's folder. Paths cannot be compared, because different
    /// paths can refer to the same folder.
    pub(crate) folder: (u64, u64),
    /// Name of the worker's application, or an empty string if the application has no name.
    pub(crate) application: String,
}

/// Magic bytes that distinguish a worker from any other program that connects to the socket.
pub(crate) const MAGIC: [u8; 8] = *b"mapreduc";

/// The coordinator's response to a worker's [`Hello`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Greeting {
    /// The worker is accepted. Contains the name of the job's temporary folder, which is inside the
    /// shared folder.
    Welcome(Vec<u8>),
    /// The worker is rejected. Contains the reason.
    Refused(String),
}

/// A worker's request for its next task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Call {
    /// The outcome of the worker's previous task, or `None` in the worker's first call.
    pub(crate) report: Option<Report>,
}

/// The outcome of a task, which a worker reports to the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Report {
    /// The task is done, and its output files exist.
    Finished(Task),
    /// The task failed. The string is the error message.
    Failed(Task, String),
}

/// The coordinator's response to a [`Call`], which gives the worker its next instruction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// The worker must run this map task.
    Map(MapTask),
    /// The worker must run this reduce task.
    Reduce(ReduceTask),
    /// There are no more tasks, because the job's output is complete.
    Done,
    /// There are no more tasks, because the job has failed.
    Failed,
}

/// The data that a worker needs to run a map task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MapTask {
    /// The 0-based number of the map task.
    pub(crate) number: u32,
    /// Name of the input file as specified in the job.
    pub(crate) name: String,
    /// Absolute path of the input file. The path is sent as bytes, because it may not be valid
    /// UTF-8.
    pub(crate) path: Vec<u8>,
    /// Total number of reduce tasks in the job.
    pub(crate) reduces: u32,
}

/// The data that a worker needs to run a reduce task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReduceTask {
    /// The 0-based number of the reduce task.
    pub(crate) number: u32,
    /// Total number of map tasks in the job.
    pub(crate) maps: u32,
}

/// Maximum time that the coordinator and a worker wait for each other's handshake message. The
/// timeout is long so that it does not expire on a busy machine.
pub(crate) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(30);
