//! Messages between coordinator and worker.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::tasks::Task;

/// The version of [`Hello`] and [`Greeting`]. All else may change without notice, because the two
/// are the same build when they get that far.
pub(crate) const PROTOCOL: u32 = 1;

/// The first thing that a worker says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// [`MAGIC`].
    pub(crate) magic: [u8; 8],
    /// [`PROTOCOL`].
    pub(crate) protocol: u32,
    /// The worker's [build](super::build).
    pub(crate) build: u64,
    /// The folder where the worker works, by device and inode: the same one may have many names.
    pub(crate) folder: (u64, u64),
    /// The name of the worker's application; empty when it has none.
    pub(crate) application: String,
}

/// Bytes that tell a worker from anything else that connects.
pub(crate) const MAGIC: [u8; 8] = *b"mapreduc";

/// The coordinator's answer to a [`Hello`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Greeting {
    /// The worker may work. Carries the name of the job's own folder, in the folder that all share.
    Welcome(Vec<u8>),
    /// The worker may not work, for this reason.
    Refused(String),
}

/// A worker's call for a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Call {
    /// Report on the task that the worker had.
    pub(crate) report: Option<Report>,
}

/// The outcome of a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Report {
    /// The task is done: the files that it writes are there.
    Finished(Task),
    /// The task cannot be done, for this reason.
    Failed(Task, String),
}

/// The coordinator's answer to a [`Call`]: what the worker is to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// Run a map task.
    Map(MapTask),
    /// Run a reduce task.
    Reduce(ReduceTask),
    /// Nothing: the whole output is there.
    Done,
    /// Nothing: the job has failed.
    Failed,
}

/// A map task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MapTask {
    /// Number of the task, from 0.
    pub(crate) number: u32,
    /// The input's name, as the job was given it.
    pub(crate) name: String,
    /// The input's absolute path, as bytes: a path need not be text.
    pub(crate) path: Vec<u8>,
    /// How many reduce tasks there are.
    pub(crate) reduces: u32,
}

/// A reduce task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ReduceTask {
    /// Number of the task, from 0.
    pub(crate) number: u32,
    /// How many map tasks there were.
    pub(crate) maps: u32,
}

/// How long coordinator and worker wait for each other's first word: long enough for any machine
/// that is merely busy.
pub(crate) const HANDSHAKE: Duration = Duration::from_secs(30);
